#include "processor/monitor/yaml/yaml_fields.h"

#include <algorithm>
#include <cmath>
#include <set>

#include <fmt/format.h>

#include "base/text/duration.h"
#include "base/text/name_hint.h"
#include "base/text/saved_text.h"
#include "processor/monitor/series/labels.h"
#include "processor/monitor/yaml/yaml_documents.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kListMax = 10'000;

/// Whether series keep a label's name as it is: characters outside ASCII count as letters.
bool is_series_label_name(std::string name) {
  if (!is_utf8_name(name)) return false;
  std::ranges::replace_if(
      name, [](char c) { return static_cast<unsigned char>(c) >= 0x80; }, '_');
  return is_label_name(name);
}

const char* quoting_hint(const YAML::Node& value) {
  if (value.Style() != YAML::EmitterStyle::Flow) return "";
  return value.IsMap() ? "; put a text that begins with `{` in quotes" : "; put a text that begins with `[` in quotes";
}

}  // namespace

void Mistake::add(const YAML::Node& at, std::string text) {
  if (found()) return;
  const YAML::Mark mark = at.IsDefined() ? at.Mark() : YAML::Mark::null_mark();
  text_ = mark.is_null() ? std::move(text) : fmt::format("{}:{}: {}", mark.line + 1, mark.column + 1, text);
}

Result<YAML::Node> parse_yaml(const std::string& text, const char* what) {
  TRY_ASSIGN(const std::vector<YAML::Node> documents, parse_documents(text, what, Documents::first));
  return documents[0];
}

Result<std::string> clean_yaml(std::string_view saved) {
  const std::string text = clean_text(saved);
  TRY(check_utf8(text));
  std::string out;
  bool indenting = true;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool no_break = indenting && text.compare(i, 2, "\u00A0") == 0;
    out += no_break ? (++i, ' ') : text[i];
    indenting = out.back() == '\n' || (indenting && (out.back() == ' ' || out.back() == '-'));
  }
  TRY(check_quotes_closed(out));
  return out;
}

YamlFields::YamlFields(const YAML::Node& map, const char* what, Mistake& mistake)
    : map_(map.IsMap() ? map : YAML::Node(YAML::NodeType::Map)), what_(what), mistake_(mistake) {
  if (!map.IsMap()) mistake_.add(map, fmt::format("{} has to be a mapping: NAME: VALUE", what));
}

YAML::Node YamlFields::node(const char* name) {
  if (std::find(known_.begin(), known_.end(), name) == known_.end()) known_.push_back(name);
  const YAML::Node found = map_[std::string(name)];
  return found.IsDefined() && !found.IsNull() ? found : YAML::Node(YAML::NodeType::Undefined);
}

bool YamlFields::has(const char* name) { return node(name).IsDefined(); }

void YamlFields::mistake(const char* field, std::string text) {
  const YAML::Node at = node(field);
  mistake_.add(at.IsDefined() ? at : map_, std::move(text));
}

void YamlFields::require(const char* name) {
  if (!has(name)) missing_.push_back(name);
}

std::string YamlFields::text(const char* name, std::string otherwise) {
  const YAML::Node v = node(name);
  if (!v.IsDefined()) return otherwise;
  if (v.IsScalar()) return v.Scalar();
  mistake_.add(v, fmt::format("`{}` has to be a string{}", name, quoting_hint(v)));
  return otherwise;
}

bool YamlFields::flag(const char* name, bool otherwise) {
  bool value = false;
  if (has(name) && YAML::convert<bool>::decode(node(name), value)) return value;
  if (has(name)) mistake(name, fmt::format("`{}` has to be true or false", name));
  return otherwise;
}

int64_t YamlFields::duration_ms(const char* name, int64_t otherwise) {
  if (!has(name)) return otherwise;
  const std::string v = text(name);
  if (auto ms = parse_duration(v)) return *ms;
  mistake(name, fmt::format("`{}: {}` is not a duration: write for example 30s, 5m or 1h30m", name, v));
  return otherwise;
}

double YamlFields::number(const char* name, double otherwise) {
  if (!has(name)) return otherwise;
  const std::string v = text(name);
  char* end = nullptr;
  const double parsed = std::strtod(v.c_str(), &end);
  if (!v.empty() && *end == '\0' && std::isfinite(parsed)) return parsed;
  mistake(name, fmt::format("`{}: {}` is not a number", name, v));
  return otherwise;
}

std::vector<YAML::Node> YamlFields::list(const char* name) {
  std::vector<YAML::Node> out;
  const YAML::Node v = node(name);
  if (!v.IsDefined()) return out;
  if (!v.IsSequence() || v.size() > kListMax) {
    mistake_.add(v, fmt::format("`{}` has to be a list of at most {} elements", name, kListMax));
    return out;
  }
  for (const YAML::Node& element : v) out.push_back(element);
  return out;
}

std::vector<std::string> YamlFields::texts(const char* name) {
  std::vector<std::string> out;
  for (const YAML::Node& v : list(name)) {
    if (v.IsScalar())
      out.push_back(v.Scalar());
    else
      mistake_.add(v, fmt::format("`{}` has to be a list of strings", name));
  }
  return out;
}

Labels YamlFields::labels(const char* name) {
  Labels out;
  for (auto& [label, value] : named_texts(name))
    if (!value.empty()) out.push_back({label, std::move(value)});
  return out;
}

std::map<std::string, std::string> YamlFields::named_texts(const char* name) {
  std::map<std::string, std::string> out;
  const YAML::Node v = node(name);
  if (!v.IsDefined()) return out;
  if (!v.IsMap()) mistake_.add(v, fmt::format("`{}` has to be a mapping: NAME: VALUE", name));
  if (!v.IsMap()) return out;
  for (const auto& entry : v) {
    const YAML::Node &key = entry.first, &value = entry.second;
    if (!key.IsScalar() || !is_series_label_name(key.Scalar()))
      mistake_.add(key,
                   fmt::format("`{}` is not a name: use letters, digits and _", key.IsScalar() ? key.Scalar() : ""));
    else if (!value.IsScalar() && !value.IsNull())
      mistake_.add(value, fmt::format("`{}` has to be a string{}", key.Scalar(), quoting_hint(value)));
    else
      out[key.Scalar()] = value.Scalar();
  }
  return out;
}

void YamlFields::done() {
  std::set<std::string> seen;
  for (const auto& entry : map_) {
    const YAML::Node& key = entry.first;
    const std::string name = key.IsScalar() ? key.Scalar() : "";
    if (!seen.insert(name).second) mistake_.add(key, fmt::format("`{}` occurs twice", name));
    if (std::find(known_.begin(), known_.end(), name) != known_.end()) continue;
    mistake_.add(key, fmt::format("{} has no field `{}`{}", what_, name, name_hint(name, known_)));
  }
  for (const std::string& name : missing_) mistake_.add(map_, fmt::format("{} needs `{}`", what_, name));
}

}  // namespace weir::processor::alert
