#include "processor/monitor/series/node_series.h"

#include <algorithm>
#include <string>

namespace weir::processor {
namespace {

/// A fenced broker may still write. Of other nodes, such as controllers, only their silence tells.
bool is_node_down(const SeriesNodes& nodes, std::string_view node, int64_t silent_ms) {
  constexpr int64_t kSilentMsMin = 30'000;
  const auto broker = std::ranges::find(nodes.fenced, node, [](const auto& b) { return std::to_string(b.first); });
  if (broker == nodes.fenced.end()) return silent_ms > std::max(kSilentMsMin, 3 * nodes.own.interval_ms);
  return broker->second && silent_ms > 2 * nodes.own.interval_ms;
}

/// Other programs use the label `node`, too. StatsD's samples lie on multiples of its interval.
bool is_of_statsd(const SeriesStore& store, SeriesId id, const SeriesNodes::Rounds& statsd) {
  return statsd.interval_ms > 0 && store.topic_of(id) == statsd.topic &&
         store.latest_of(id).time_ms % statsd.interval_ms == 0;
}

}  // namespace

void end_abandoned_series(SeriesStore& store, const SeriesNodes& nodes, int64_t now_ms) {
  const LabelIndex::Values &metrics = store.index().values(kMetricName), &by_node = store.index().values("node");
  const auto starts = metrics.find("process_start_time_seconds");  // each round of a node has it
  if (starts == metrics.end()) return;
  for (const SeriesId start : starts->second.series.ids()) {
    const Sample round = store.latest_of(start);
    const LabelIndex::Refs* labels = store.labels_of(start, store.created(), 0, INT64_MAX);
    if (labels == nullptr || store.topic_of(start) != nodes.own.topic || is_stale(round.value)) continue;
    const auto node = by_node.find(LabelIndex::value_of(*labels, "node"));
    if (node == by_node.end()) continue;
    const bool down = is_node_down(nodes, node->first, now_ms - round.time_ms);
    // The time of the start is rounded to seconds.
    const double gone_ms = down ? static_cast<double>(round.time_ms + nodes.own.interval_ms) : (round.value + 1) * 1000;
    if (!down && static_cast<double>(round.time_ms - nodes.own.interval_ms) <= gone_ms) continue;
    for (const SeriesId id : node->second.series.ids()) {
      const int64_t latest_ms = store.latest_of(id).time_ms;
      if (static_cast<double>(latest_ms) > gone_ms) continue;
      const bool missed_flush = down || now_ms - latest_ms > 2 * nodes.statsd.interval_ms;
      if (store.topic_of(id) == nodes.own.topic || (missed_flush && is_of_statsd(store, id, nodes.statsd)))
        store.end_series(id, down ? now_ms : round.time_ms);
    }
  }
}

}  // namespace weir::processor
