#include "tools/services/console/record_request.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <map>
#include <span>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/base64.h"
#include "base/text/url_text.h"
#include "tools/admin/manage/errors.h"

namespace weir::console {
namespace {

constexpr int64_t kRecordsByDefault = 100;
/// The first three may be repeated.
constexpr auto kRecordParameters = std::to_array<std::string_view>(
    {"partition",   "header", "field",   "key",    "key_base64", "all_partitions", "contains",
     "pattern",     "from",   "to",      "order",  "limit",      "cursor",         "live",
     "uncommitted", "format", "preview", "decode", "key_format", "value_format"});
constexpr auto kWriteParameters = std::to_array<std::string_view>(
    {"key_format", "value_format", "key_message", "value_message"});

class RecordParameters {
 public:
  Status read(std::string_view query, std::span<const std::string_view> names, int repeatable) {
    for (const auto& [name, value] : query_parameters(query)) {
      const auto known = std::ranges::find(names, name);
      if (known == names.end()) {
        return manage::usage(
            fmt::format("there is no parameter `{}`; there are {}", name.substr(0, 100), fmt::join(names, ", ")));
      }
      if (value.empty()) continue;
      if (has(name) && known >= names.begin() + repeatable)
        return manage::usage(fmt::format("`{}` may be given only once", name));
      values_[name].push_back(value);
    }
    return {};
  }

  bool has(const std::string& name) const { return values_.contains(name); }
  std::vector<std::string> all(const std::string& name) const {
    return has(name) ? values_.at(name) : std::vector<std::string>();
  }
  std::string text(const std::string& name) const { return has(name) ? values_.at(name)[0] : ""; }

  /// The index of the value among `choices`; 0 without one.
  Result<size_t> choice(const std::string& name, const std::vector<std::string>& choices) const {
    const auto found = has(name) ? std::ranges::find(choices, text(name)) : choices.begin();
    if (found != choices.end()) return static_cast<size_t>(found - choices.begin());
    return manage::usage(fmt::format("`{}` must be one of {}", name, fmt::join(choices, ", ")));
  }
  Result<bool> flag(const std::string& name) const {
    TRY_ASSIGN(const size_t index, choice(name, {"false", "true", "0", "1"}));
    return index % 2 == 1;
  }
  Result<manage::Form> form(const std::string& name, manage::Form otherwise) const {
    TRY(choice(name, manage::form_names()));
    return manage::form_named(text(name), otherwise);
  }

 private:
  std::map<std::string, std::vector<std::string>> values_;
};

template <class T>
Result<T> parameter_number(std::string_view name, std::string_view text, T min) {
  T number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error == std::errc() && end == text.data() + text.size() && number >= min) return number;
  return manage::usage(fmt::format("`{}` must be a whole number of at least {}, not `{}`", name, min, text));
}

Status read_record_conditions(const RecordParameters& given, manage::RecordQuery& query) {
  for (const std::string& list : given.all("partition")) {
    for (size_t at = 0; at <= list.size();) {
      const std::string_view one = std::string_view(list).substr(at, list.find(',', at) - at);
      TRY_ASSIGN(const PartitionId partition, parameter_number<PartitionId>("partition", one, 0));
      query.partitions.push_back(partition);
      at += one.size() + 1;
    }
  }
  manage::RecordConditions& conditions = query.conditions;
  conditions = {std::nullopt, given.all("header"), given.all("field"), given.text("contains"), given.text("pattern")};
  if (given.has("key")) conditions.key = given.text("key");
  if (given.has("key_base64") && (conditions.key || !decode_base64(given.text("key_base64"), conditions.key.emplace())))
    return manage::usage("`key_base64` must be base64, and takes the place of `key`");
  TRY_ASSIGN(const bool all_partitions, given.flag("all_partitions"));
  if (all_partitions && (!conditions.key || !query.partitions.empty()))
    return manage::usage("`all_partitions` is for a search with `key` and without `partition`");
  return {};
}

}  // namespace

Result<RecordRequest> RecordRequest::parse(const std::string& topic, std::string_view parameters) {
  RecordParameters given;
  TRY(given.read(parameters, kRecordParameters, 3));
  RecordRequest out{.query = {topic}};
  manage::RecordQuery& query = out.query;
  TRY(read_record_conditions(given, query));
  TRY_ASSIGN(const size_t format, given.choice("format", {"json", "progress", "jsonl", "csv"}));
  out.format = static_cast<Format>(format);
  TRY_ASSIGN(out.key_form, given.form("key_format", manage::Form::automatic));
  TRY_ASSIGN(out.value_form, given.form("value_format", manage::Form::automatic));
  TRY_ASSIGN(out.decode, given.flag("decode"));
  if (!given.has("decode")) out.decode = !out.is_download();
  if (given.has("preview")) {
    if (out.is_download()) return manage::usage("a download has whole records, so it takes no `preview`");
    TRY_ASSIGN(out.preview_bytes, parameter_number<size_t>("preview", given.text("preview"), 1));
  }
  TRY_ASSIGN(query.live, given.flag("live"));
  TRY_ASSIGN(query.uncommitted, given.flag("uncommitted"));
  query.cursor = given.text("cursor");
  if (query.live) query.from.kind = manage::RecordBound::Kind::end;
  if (given.has("from")) {
    TRY_ASSIGN(query.from, manage::RecordBound::parse("from", given.text("from")));
  }
  if (given.has("to")) {
    TRY_ASSIGN(query.to, manage::RecordBound::parse("to", given.text("to")));
  }
  if (query.from.kind == query.to.kind && query.from.value > query.to.value)
    return manage::usage("`from` lies after `to`; it is the older end in either order");
  TRY_ASSIGN(const size_t order, given.choice("order", {"newest", "oldest"}));
  const bool forwards = given.has("order") ? order == 1 : given.has("from") || query.live || out.is_download();
  query.order = forwards ? manage::RecordOrder::oldest : manage::RecordOrder::newest;
  if (query.live && (!forwards || given.has("to") || given.has("cursor")))
    return manage::usage("`live` continues with new records, so it takes no `to`, `cursor` or `order=newest`");
  if (given.has("limit")) {
    TRY_ASSIGN(query.limit, parameter_number<int64_t>("limit", given.text("limit"), 1));
  } else if (out.format == Format::json || (out.format == Format::progress && !query.live)) {
    query.limit = kRecordsByDefault;
  }
  return out;
}

Result<WriteRequest> WriteRequest::parse(std::string_view parameters) {
  RecordParameters given;
  TRY(given.read(parameters, kWriteParameters, 0));
  WriteRequest out{{.message = given.text("key_message")}, {.message = given.text("value_message")}};
  TRY_ASSIGN(out.key.form, given.form("key_format", manage::Form::raw));
  TRY_ASSIGN(out.value.form, given.form("value_format", manage::Form::raw));
  return out;
}

}  // namespace weir::console
