#include "processor/monitor/ingest/otlp_names.h"

#include <algorithm>
#include <span>
#include <utility>

#include "processor/monitor/series/metric_record.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor {
namespace {

using UnitWord = std::pair<std::string_view, std::string_view>;

constexpr UnitWord kUnitWords[] = {
    {"d", "days"},          {"h", "hours"},        {"min", "minutes"},   {"s", "seconds"},      {"ms", "milliseconds"},
    {"us", "microseconds"}, {"ns", "nanoseconds"}, {"By", "bytes"},      {"KiBy", "kibibytes"}, {"MiBy", "mebibytes"},
    {"GiBy", "gibibytes"},  {"TiBy", "tibibytes"}, {"KBy", "kilobytes"}, {"MBy", "megabytes"},  {"GBy", "gigabytes"},
    {"TBy", "terabytes"},   {"m", "meters"},       {"V", "volts"},       {"A", "amperes"},      {"J", "joules"},
    {"W", "watts"},         {"g", "grams"},        {"Cel", "celsius"},   {"Hz", "hertz"},       {"%", "percent"}};
constexpr UnitWord kPerUnitWords[] = {{"s", "second"}, {"m", "minute"}, {"h", "hour"}, {"d", "day"},
                                      {"w", "week"},   {"mo", "month"}, {"y", "year"}};

/// As it will be in a name.
std::string with_underscores(std::string_view text) {
  Labels name = {{kMetricName, std::string(text)}};
  normalize(name);
  return std::string(metric_name(name));
}

/// The word for a unit, and whether it is a known one. Braces hold a remark, not a unit.
std::pair<std::string, bool> unit_word(std::string_view unit, std::span<const UnitWord> known) {
  if (unit == "1" || unit.find_first_of("{}") != std::string_view::npos) return {};
  while (unit.starts_with(' ')) unit.remove_prefix(1);
  while (unit.ends_with(' ')) unit.remove_suffix(1);
  const auto found = std::ranges::find(known, unit, &UnitWord::first);
  return found == known.end() ? std::pair(with_underscores(unit), false) : std::pair(std::string(found->second), true);
}

}  // namespace

std::string otlp_metric_name(std::string_view name, std::string_view unit, std::string_view type) {
  constexpr size_t kNameReadMax = 2 * SeriesStore::kLabelBytesMax, kUnitReadMax = 256;
  std::string out = with_underscores(name.substr(0, kNameReadMax));
  if (out.empty()) return out;
  const std::string_view last = type == "counter" ? "_total" : type == "gauge" && unit == "1" ? "_ratio" : "";
  if (out.ends_with(last)) out.resize(out.size() - last.size());
  unit = unit.substr(0, kUnitReadMax);
  const size_t slash = std::min(unit.find('/'), unit.size());
  const auto [main, main_known] = unit_word(unit.substr(0, slash), kUnitWords);
  const auto [per, per_known] = unit_word(unit.substr(std::min(slash + 1, unit.size())), kPerUnitWords);
  for (const std::string& word : {main, per.empty() ? per : "per_" + per})
    if ((main_known || per_known) && out.find(word) == std::string::npos) out.append("_").append(word);
  return out.append(last);
}

}  // namespace weir::processor
