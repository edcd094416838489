#include "processor/monitor/series/labels.h"

#include <xxhash.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/text/json_text.h"
#include "base/text/utf8.h"

namespace weir::processor {
namespace {

auto place_of(auto& labels, std::string_view name) {
  return std::lower_bound(labels.begin(), labels.end(), name,
                          [](const Label& l, std::string_view n) { return l.name < n; });
}

}  // namespace

std::string_view label_value(const Labels& labels, std::string_view name) {
  auto place = place_of(labels, name);
  return place != labels.end() && place->name == name ? std::string_view(place->value) : std::string_view();
}

void set_label(Labels& labels, std::string_view name, std::string_view value) {
  auto place = place_of(labels, name);
  const bool found = place != labels.end() && place->name == name;
  if (value.empty()) {
    if (found) labels.erase(place);
  } else if (found) {
    place->value = value;
  } else {
    labels.insert(place, Label{std::string(name), std::string(value)});
  }
}

bool is_label_name(std::string_view name) {
  auto letter = [](char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_'; };
  return !name.empty() && letter(name[0]) &&
         std::all_of(name.begin(), name.end(), [&](char c) { return letter(c) || (c >= '0' && c <= '9'); });
}

bool is_utf8_name(std::string_view name) { return !name.empty() && find_invalid_utf8(name) == std::string_view::npos; }

std::string label_name_text(std::string_view name) {
  return is_label_name(name) ? std::string(name) : quoted_text(name);
}

size_t text_bytes(const Labels& labels) {
  size_t bytes = 0;
  for (const Label& l : labels) bytes += l.name.size() + l.value.size();
  return bytes;
}

uint64_t hash_labels(const Labels& labels) {
  uint64_t hash = 0;
  for (const Label& l : labels) {
    hash = XXH3_64bits_withSeed(l.name.data(), l.name.size(), hash);
    hash = XXH3_64bits_withSeed(l.value.data(), l.value.size(), hash);
  }
  return hash;
}

std::string labels_text(const Labels& labels) {
  const std::string name(metric_name(labels));
  std::string without_colons = name;
  std::replace(without_colons.begin(), without_colons.end(), ':', '_');
  bool first = name.empty() || is_label_name(without_colons);
  std::string out = first ? name + '{' : '{' + quoted_text(name);
  for (const Label& l : labels) {
    if (l.name == kMetricName) continue;
    if (!std::exchange(first, false)) out += ", ";
    out += label_name_text(l.name) + "=" + quoted_text(l.value);
  }
  return out + "}";
}

std::string labels_json(const Labels& labels) {
  std::string out = "{";
  for (const Label& l : labels) {
    if (out.size() > 1) out += ',';
    out += json_text(l.name) + ':' + json_text(l.value);
  }
  return out + "}";
}

std::string matcher_text(const LabelMatcher& m) {
  constexpr std::array<std::string_view, 4> kSigns = {"=", "!=", "=~", "!~"};  // by LabelMatcher::Kind
  return label_name_text(m.name) + std::string(kSigns[static_cast<size_t>(m.kind)]) + quoted_text(m.value);
}

std::string quoted_text(std::string_view value) {
  std::string out = "\"";
  for (char c : value) {
    if (c == '"' || c == '\\') out += '\\';
    if (c == '\n')
      out += "\\n";
    else
      out += c;
  }
  return out + "\"";
}

}  // namespace weir::processor
