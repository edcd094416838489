#include "processor/monitor/ingest/otlp_names.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include <fmt/ranges.h>

namespace weir::processor {
namespace {

using UnitWord = std::pair<std::string_view, std::string_view>;

constexpr UnitWord kUnitWords[] = {{"d", "days"},          {"h", "hours"},
                                   {"min", "minutes"},     {"s", "seconds"},
                                   {"ms", "milliseconds"}, {"us", "microseconds"},
                                   {"ns", "nanoseconds"},  {"By", "bytes"},
                                   {"KiBy", "kibibytes"},  {"MiBy", "mebibytes"},
                                   {"GiBy", "gibibytes"},  {"TiBy", "tibibytes"},
                                   {"KBy", "kilobytes"},   {"MBy", "megabytes"},
                                   {"GBy", "gigabytes"},   {"TBy", "terabytes"},
                                   {"m", "meters"},        {"V", "volts"},
                                   {"A", "amperes"},       {"J", "joules"},
                                   {"W", "watts"},         {"g", "grams"},
                                   {"Cel", "celsius"},     {"Hz", "hertz"},
                                   {"%", "percent"},       {"1", ""}};
constexpr UnitWord kPerUnitWords[] = {{"s", "second"}, {"m", "minute"}, {"h", "hour"}, {"d", "day"},
                                      {"w", "week"},   {"mo", "month"}, {"y", "year"}};

std::vector<std::string_view> words_of_name(std::string_view name) {
  const auto in_word = [](unsigned char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= ':') || c >= 0x80;
  };
  std::vector<std::string_view> words;
  for (auto at = name.begin(); (at = std::find_if(at, name.end(), in_word)) != name.end();) {
    const auto end = std::find_if_not(at, name.end(), in_word);
    words.emplace_back(std::exchange(at, end), end);
  }
  return words;
}

/// Braces hold a remark, not a unit.
std::string unit_word(std::string_view unit, std::span<const UnitWord> known) {
  if (unit.find_first_of("{}") != std::string_view::npos) return {};
  while (unit.starts_with(' ')) unit.remove_prefix(1);
  while (unit.ends_with(' ')) unit.remove_suffix(1);
  const auto found = std::ranges::find(known, unit, &UnitWord::first);
  return fmt::format("{}", fmt::join(words_of_name(found == known.end() ? unit : found->second), "_"));
}

}  // namespace

std::string otlp_metric_name(std::string_view name, std::string_view unit, std::string_view type) {
  constexpr size_t kReadMax = 64 << 10;  // far more than a series may have
  std::vector<std::string_view> words = words_of_name(name.substr(0, kReadMax));
  if (words.empty()) return {};
  unit = unit.substr(0, kReadMax);
  const size_t slash = unit.find('/');
  const std::string main = unit_word(unit.substr(0, slash), kUnitWords);
  const std::string per = slash == std::string_view::npos ? "" : unit_word(unit.substr(slash + 1), kPerUnitWords);
  if (!main.empty() && std::ranges::find(words, main) == words.end()) words.emplace_back(main);
  if (!per.empty()) words.insert(words.end(), {"per", per});
  if (type == "counter" || (type == "gauge" && unit == "1")) {
    const std::string_view last = type == "counter" ? "total" : "ratio";
    std::erase(words, last);
    words.push_back(last);
  }
  return fmt::format("{}", fmt::join(words, "_"));
}

std::string otlp_label_name(std::string_view key) {
  const bool digit = !key.empty() && key[0] >= '0' && key[0] <= '9';
  return (digit ? "key_" : key.starts_with('_') && !key.starts_with("__") ? "key" : "") + std::string(key);
}

}  // namespace weir::processor
