#include "tools/services/console/panels.h"

#include <strings.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/utf8.h"

namespace weir::console {
namespace {

constexpr std::string_view kPanelKey = "panel/", kPanelOrderKey = "order", kPanelBlanks = " \t\r\n";

Error bad_panel(std::string why) { return {ErrorCode::invalid_argument, "panel", std::move(why)}; }

std::string without_margins(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(kPanelBlanks), text.size()));
  return std::string(text.substr(0, text.find_last_not_of(kPanelBlanks) + 1));
}

bool begins_like_sql(const std::string& query) {
  const std::string word = query.substr(0, query.find_first_of(" \t\r\n*"));
  const auto is_word = [&](const char* keyword) { return ::strcasecmp(word.c_str(), keyword) == 0; };
  return query.starts_with("--") || query.starts_with("/*") ||
         std::ranges::any_of(std::initializer_list<const char*>{"SELECT", "WITH", "CREATE", "SET", "INSERT"}, is_word);
}

/// The beginning of the query, on one line.
std::string title_from(std::string_view query) {
  constexpr size_t kBytes = 80;
  std::string title;
  for (size_t length = 0; !query.empty() && title.size() < kBytes; query.remove_prefix(length)) {
    length = std::max<size_t>(utf8_length(query), 1);
    const std::string_view letter = query.substr(0, length);
    if (letter != " " && printable(letter) == letter)
      title += letter;
    else if (!title.ends_with(' '))
      title += ' ';
  }
  return query.empty() ? title : title + "…";
}

Status check_panel(const Panel& p) {
  if (p.id.empty() || p.id.size() > 64 || p.id.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != p.id.npos)
    return bad_panel("an id has 1 to 64 lowercase letters, digits, `-` and `_`");
  if (p.query.empty() || p.query.size() > Panels::kQueryBytesMax)
    return bad_panel(fmt::format("a panel needs a query of at most {} bytes", Panels::kQueryBytesMax));
  if (p.title.empty() || p.title.size() > Panels::kTitleBytesMax || printable(p.title) != p.title)
    return bad_panel(fmt::format("a title is one line of text, of at most {} bytes", Panels::kTitleBytesMax));
  if (p.language != "promql" && p.language != "sql") return bad_panel("the language is `promql` or `sql`");
  if (p.range.empty() || (p.range == "all" && p.language == "sql") || parse_duration(p.range).value_or(0) >= 1000)
    return {};
  return bad_panel(
      "the range is a time of at least 1s, such as 15m, or `all` for a SELECT; without one, it is the wall's");
}

struct PanelWithUser : Panel {
  template <class V>
  void fields(V& v) const {
    Panel::fields(v);
    v.field("user", user).field("author", author);
  }
};

template <class T>
service::StateRecord panel_record(std::string key, const T& value) {
  return {std::move(key), Buffer::copy_of(as_bytes(JsonWriter().value(value).text()))};
}

}  // namespace

Result<Panel> changed_panel(Panel panel, const PanelChange& change) {
  const bool untitled = panel.title == title_from(panel.query);
  if (change.query) panel.query = without_margins(*change.query);
  if (change.query) panel.language = begins_like_sql(panel.query) ? "sql" : "promql";
  if (change.language) panel.language = *change.language;
  if (change.range) panel.range = *change.range;
  if (change.title || untitled) panel.title = without_margins(change.title.value_or(""));
  if (panel.title.empty()) panel.title = title_from(panel.query);
  TRY(check_panel(panel));
  return panel;
}

Status Panels::replay(std::string_view key, std::optional<std::string_view> value) {
  if (key == kPanelOrderKey) {
    TRY_ASSIGN(order_, JsonFields::parse<Order>(value.value_or("{}")));
    order_.ids.resize(std::min(order_.ids.size(), 2 * kPanelsMax));
    return {};
  }
  if (!key.starts_with(kPanelKey)) return bad_panel("the key is unknown");
  const std::string id(key.substr(kPanelKey.size()));
  if (!value) {
    panels_.erase(id);
    return {};
  }
  TRY_ASSIGN(Panel panel, JsonFields::parse<PanelWithUser>(*value));
  panel.id = id;
  TRY(check_panel(panel));
  // Users' shares, and nodes that add panels at the same moment, can pass kPanelsMax.
  if (size() >= 2 * kPanelsMax && !panels_.contains(id)) return Error(ErrorCode::limit_reached, "panel", "too many");
  panels_[id] = std::move(panel);
  return {};
}

service::StateRecord Panels::put(const Panel& panel) {
  const std::string key = std::string(kPanelKey) + panel.id;
  return panel.user.empty() && panel.author.empty() ? panel_record(key, panel)
                                                    : panel_record(key, PanelWithUser{panel});
}

service::StateRecord Panels::remove(const std::string& id) { return {std::string(kPanelKey) + id, std::nullopt}; }

Result<service::StateRecord> Panels::move(const std::string& id, int64_t position) const {
  if (position < 1 || position > std::ssize(panels_))
    return bad_panel(fmt::format("the position is a number from 1 to {}", size()));
  Order order;
  for (const Panel& panel : list())
    if (panel.id != id) order.ids.push_back(panel.id);
  order.ids.insert(order.ids.begin() + position - 1, id);
  return panel_record(std::string(kPanelOrderKey), order);
}

std::vector<service::StateRecord> Panels::records() const {
  std::vector<service::StateRecord> all = {panel_record(std::string(kPanelOrderKey), order_)};
  for (const auto& [id, panel] : panels_) all.push_back(put(panel));
  return all;
}

Result<Panel> Panels::find(const std::string& id) const {
  if (const auto found = panels_.find(id); found != panels_.end()) return found->second;
  return Error(ErrorCode::not_found, "panel", fmt::format("there is no panel `{}`; `weir panel ls` lists them", id));
}

std::vector<Panel> Panels::list() const {
  std::vector<Panel> all;
  all.reserve(size());
  for (const auto& [id, panel] : panels_) all.push_back(panel);
  std::ranges::stable_sort(all, {}, [&](const Panel& p) {
    return std::pair(std::ranges::find(order_.ids, p.id) - order_.ids.begin(), p.created_ms);
  });
  return all;
}

}  // namespace weir::console
