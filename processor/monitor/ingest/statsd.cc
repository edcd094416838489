#include "processor/monitor/ingest/statsd.h"

#include <simdjson.h>
#include <xxhash.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <iterator>
#include <optional>
#include <utility>

#include "processor/monitor/ingest/pushed_metrics.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor {
namespace {

constexpr std::array<std::pair<double, const char*>, 4> kQuantiles = {
    {{0.5, "0.5"}, {0.9, "0.9"}, {0.95, "0.95"}, {0.99, "0.99"}}};

/// Removes and returns what is before the next `separator`, and the separator itself.
std::string_view take_field(std::string_view& text, char separator) {
  const std::string_view out = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(text.size(), out.size() + 1));
  return out;
}

std::optional<double> number(std::string_view text) {
  if (text.starts_with('+')) text.remove_prefix(1);
  double out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc() || end != text.data() + text.size() || !std::isfinite(out)) return std::nullopt;
  return out;
}

/// The name, then its tags: NAME,TAG=VALUE,… (Telegraf), NAME#TAG=VALUE,… (Librato), NAME;TAG=VALUE;… (Graphite) or
/// NAME[TAG=VALUE,…]REST (SignalFx). Any other text is a name as a whole.
Labels name_and_tags(std::string_view text) {
  Labels whole = {{kMetricName, std::string(text)}};
  const size_t begin = text.find_first_of(",#;[");
  if (begin == std::string_view::npos) return whole;
  std::string_view rest = text.substr(begin + 1);
  std::string_view tags = text[begin] == '[' ? take_field(rest, ']') : std::exchange(rest, {});
  Labels out = {{kMetricName, std::string(text.substr(0, begin)).append(rest)}};
  do {
    std::string_view tag = take_field(tags, text[begin] == ';' ? ';' : ',');
    if (tag.find('=') == std::string_view::npos) return whole;
    std::string name(take_field(tag, '='));
    out.push_back({std::move(name), std::string(tag)});
  } while (!tags.empty());
  return out;
}

/// The series "NAME_count" of a timer "NAME", for example.
Labels with_suffix(Labels labels, std::string_view suffix) {
  for (Label& l : labels)
    if (l.name == kMetricName) l.value += suffix;
  return labels;
}

}  // namespace

void StatsdSeries::add(std::string_view packet) {
  while (!packet.empty()) {
    std::string_view line = take_field(packet, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (line.empty() || add_line(line)) continue;
    ++refused_;
    last_refused_ = line.substr(0, 100);
  }
}

/// A flush makes each record once, and the list of known series keeps its labels, too.
size_t StatsdSeries::bytes_of(const Labels& labels, Kind kind) {
  constexpr size_t kSetBytes = 4096;
  const size_t records = kind == Kind::timer ? 2 + kQuantiles.size() : 1;
  return (1 + 2 * records) * memory_bytes({labels, {}, ""}) + sizeof(Series) + (kind == Kind::set ? kSetBytes : 0);
}

/// NAME:VALUE[:VALUE…]|TYPE[|@RATE][|#TAG:VALUE,…]
bool StatsdSeries::add_line(std::string_view line) {
  const std::string_view text = line;
  Labels labels = name_and_tags(take_field(line, ':'));
  std::string_view values = take_field(line, '|');
  const std::string_view type = take_field(line, '|');
  const std::optional<Kind> kind = type == "c"                                  ? std::optional(Kind::counter)
                                   : type == "g"                                ? std::optional(Kind::gauge)
                                   : type == "ms" || type == "h" || type == "d" ? std::optional(Kind::timer)
                                   : type == "s"                                ? std::optional(Kind::set)
                                                                                : std::nullopt;
  if (!kind || values.empty() || labels[0].value.empty()) return false;
  double rate = 1;
  bool dogstatsd = false;  // StatsD itself has no other part than the rate
  while (!line.empty()) {
    std::string_view part = take_field(line, '|');
    if (part.starts_with('@')) rate = number(part.substr(1)).value_or(0);
    dogstatsd |= !part.empty() && !part.starts_with('@');
    if (!part.starts_with('#')) continue;
    for (part.remove_prefix(1); !part.empty();) {
      std::string_view tag = take_field(part, ',');
      std::string name(take_field(tag, ':'));
      labels.push_back({std::move(name), tag.empty() ? "true" : std::string(tag)});
    }
  }
  if (rate <= 0 || rate > 1) return false;
  if (!simdjson::validate_utf8(text)) return false;
  normalize(labels);
  auto found = series_.find(labels);
  if (found == series_.end()) {
    // A quarter is left to the values of timers.
    const size_t bytes = bytes_ + bytes_of(labels, *kind);
    const bool is_full = series_.size() >= kSeriesMax || bytes > bytes_max_ / 4 * 3;
    needs_room_ |= is_full;
    if (is_full || !SeriesStore::accepts(labels)) return false;
    if (std::string_view first = values; *kind != Kind::set && !number(take_field(first, ':'))) return false;
    found = series_.try_emplace(std::move(labels)).first;
    found->second.kind = *kind;
    bytes_ = bytes;
  }
  if (found->second.kind != *kind) return false;
  found->second.idle_flushes = 0;
  bool ok = true;
  while (!values.empty()) ok &= add_value(found->second, take_field(values, ':'), rate, dogstatsd);
  return ok;
}

bool StatsdSeries::add_value(Series& s, std::string_view text, double rate, bool dogstatsd) {
  if (s.kind == Kind::set) {
    s.distinct.add(XXH3_64bits(text.data(), text.size()));
    return true;
  }
  const auto value = number(text);
  if (!value) return false;
  if (s.kind == Kind::gauge) {
    // To StatsD a sign means a change. DogStatsD has no changes, and never sends a `+`.
    s.has_risen |= text.starts_with('+');
    const bool change = text.starts_with('+') || (text.starts_with('-') && (s.has_risen || !dogstatsd));
    s.value = change ? s.value + *value : *value;
    return true;
  }
  s.has_fallen |= *value < 0;
  s.value += *value / rate;
  if (s.kind == Kind::counter) return true;
  s.count += 1 / rate;
  // Reservoir sampling. The hash of a counter is as good as a random number here.
  const uint64_t seen = s.values_seen++;
  const bool has_room = s.values.empty() || (seen == s.values.size() && bytes_ + value_bytes_ < bytes_max_);
  if (s.values.size() < kValuesMax && has_room) {
    s.values.push_back(*value);
    value_bytes_ += 2 * sizeof(double);  // a vector doubles
  } else if (const uint64_t at = XXH3_64bits(&seen, sizeof seen) % (seen + 1); at < s.values.size()) {
    s.values[at] = *value;
  }
  return true;
}

std::vector<MetricRecord> StatsdSeries::flush(int64_t now_ms) {
  const bool keep_gauges = !std::exchange(needs_room_, false);
  for (auto at = series_.begin(); at != series_.end();) {
    Series& s = at->second;
    const bool idle = s.idle_flushes == kIdleFlushesMax;
    s.idle_flushes += idle ? 0 : 1;
    const bool stays = !idle || (s.kind == Kind::gauge && keep_gauges);
    if (!stays) bytes_ -= bytes_of(at->first, s.kind);
    at = stays ? std::next(at) : series_.erase(at);
  }
  value_bytes_ = 0;
  std::vector<MetricRecord> out;
  auto add = [&](Labels of, double value, const char* type) { out.push_back({std::move(of), {now_ms, value}, type}); };
  for (auto& [labels, s] : series_) {
    if (s.kind == Kind::counter) add(labels, s.value, s.has_fallen ? "gauge" : "counter");
    if (s.kind == Kind::gauge) add(labels, s.value, "gauge");
    if (s.kind == Kind::set) add(labels, static_cast<double>(std::exchange(s.distinct, {}).estimate()), "gauge");
    if (s.kind != Kind::timer) continue;
    add(with_suffix(labels, "_sum"), s.value, "summary");
    add(with_suffix(labels, "_count"), s.count, "summary");
    std::sort(s.values.begin(), s.values.end());
    for (const auto& [quantile, name] : kQuantiles) {
      if (s.values.empty()) break;
      const auto rank = static_cast<size_t>(std::ceil(quantile * static_cast<double>(s.values.size())));
      Labels of = labels;
      of.push_back({"quantile", name});
      normalize(of);
      add(std::move(of), s.values[rank - 1], "summary");
    }
    s.values = std::vector<double>();
    s.values_seen = 0;
  }
  return out;
}

}  // namespace weir::processor
