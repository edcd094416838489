#include "processor/monitor/alerting/desk/metric_catalog.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/text/name_hint.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kCatalogNamesMax = 50'000;
constexpr size_t kMeantMax = 3;
/// Only so many names are looked up in the series, and compared letter by letter.
constexpr size_t kCandidatesMax = 20;

/// Whether `longer` is `name` with more words before or after it.
bool extends_name(std::string_view longer, std::string_view name) {
  if (longer.size() <= name.size()) return false;
  const auto separates = [](char c) { return c == '_' || c == ':'; };
  return (longer.ends_with(name) && separates(longer[longer.size() - name.size() - 1])) ||
         (longer.starts_with(name) && separates(longer[name.size()]));
}

/// How many letters the longer name has between the beginning and the end that both share. This is much cheaper than
/// an edit distance.
size_t differing_letters(std::string_view a, std::string_view b) {
  const auto front = static_cast<size_t>(std::ranges::mismatch(a, b).in1 - a.begin());
  a.remove_prefix(front);
  b.remove_prefix(front);
  const auto back = static_cast<size_t>(std::mismatch(a.rbegin(), a.rend(), b.rbegin(), b.rend()).first - a.rbegin());
  return std::max(a.size(), b.size()) - back;
}

}  // namespace

MetricCatalog MetricCatalog::of(const SeriesStore& store, const JobMetrics& jobs, const auth::Rights& reader) {
  MetricCatalog out;
  for (const auto& [name, carriers] : store.index().values(kMetricName))
    if (out.stored.size() < kCatalogNamesMax) out.stored.push_back(name);
  for (const auto& [name, metric] : jobs)
    if (reader.may(auth::Operation::read, auth::ResourceType::topic, metric.topic)) out.of_jobs.emplace(name, metric);
  return out;
}

std::vector<std::string> MetricCatalog::meant_by(const std::string& name, const SeriesSource& source,
                                                 int64_t time_ms) const {
  std::set<std::pair<size_t, std::string_view>> nearest;  // 0: one name extends the other
  const auto consider = [&](std::string_view other) {
    const bool extends = extends_name(other, name) || (name.ends_with(other) && extends_name(name, other));
    const size_t distance = extends ? 0 : differing_letters(name, other);
    if (other == name || (nearest.size() == kCandidatesMax && distance >= nearest.rbegin()->first)) return;
    nearest.emplace(distance, other);
    if (nearest.size() > kCandidatesMax) nearest.erase(std::prev(nearest.end()));
  };
  for (const auto& [other, metric] : of_jobs) consider(other);
  std::ranges::for_each(recorded, consider);
  std::ranges::for_each(stored, consider);

  const auto is_visible = [&](const std::string& other) {
    if (of_jobs.contains(other) || recorded.contains(other)) return true;
    const auto found = source.find({{kMetricName, LabelMatcher::Kind::equal, other}}, 0, time_ms);
    return found && !found->empty();
  };
  std::vector<std::string> meant, similar;
  for (const auto& [distance, other] : nearest) {
    if (distance > 0)
      similar.emplace_back(other);
    else if (meant.size() < kMeantMax && is_visible(std::string(other)))
      meant.emplace_back(other);
  }
  if (!meant.empty()) return meant;
  if (std::string spelt = nearest_name(name, similar); !spelt.empty() && is_visible(spelt)) return {std::move(spelt)};
  return {};
}

}  // namespace weir::processor::monitor
