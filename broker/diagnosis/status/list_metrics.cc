#include "broker/diagnosis/status/list_metrics.h"

#include <algorithm>
#include <functional>

namespace weir::broker {
namespace {

using metrics::Exposition;
using metrics::Metric;
using MetricChoice = std::function<bool(Metric)>;

bool any_metric(Metric) { return true; }

void add_replica(Exposition& out, const ReplicaFigures& r, const replication::TopicImage& topic, const ListFacts& facts,
                 const MetricChoice& wanted) {
  const replication::PartitionImage& image = *topic.partition(r.partition);
  const BrokerId self = facts.self;
  if (std::ranges::count(image.replicas, self) == 0) return;
  const std::string number = std::to_string(r.partition);
  const auto add = [&](Metric metric, int64_t value) {
    if (wanted(metric)) out.add(metric, value, {r.topic, number});
  };
  add(Metric::replica_size, r.size_bytes);
  if (r.compacted_to != kNoOffset) {
    add(Metric::replica_compacted_offset, r.compacted_to);
    add(Metric::replica_dirty, r.dirty_bytes);
  }
  if (!r.leads || image.leader != self) return;
  if (r.high_watermark != kNoOffset) {
    add(Metric::partition_high_watermark, r.high_watermark);
    add(Metric::partition_last_stable_offset, r.last_stable == kNoOffset ? r.high_watermark : r.last_stable);
  }
  add(Metric::partition_log_end_offset, r.log_end);
  add(Metric::partition_log_start_offset, r.log_start);
  if (const replication::TierPtr tier = facts.image->tier({topic.id, r.partition}); tier && r.copy_lag_bytes >= 0) {
    add(Metric::remote_local_start_offset, r.local_start);
    add(Metric::remote_size, tier->end_position - tier->start_position);
    add(Metric::remote_copy_lag, r.copy_lag_bytes);
  }
  add(Metric::partition_consumed, r.bytes_out);
  add(Metric::partition_isr_size, std::ssize(image.isr));
  for (const auto& follower : r.replicas) {
    if (follower.broker == self || !wanted(Metric::replica_lag)) continue;
    const int64_t lag = std::max<int64_t>(0, r.log_end - std::max(follower.durable_end, r.disk_start()));
    out.add(Metric::replica_lag, lag, {r.topic, number, std::to_string(follower.broker)});
  }
}

void add_replicas(Exposition& out, const ListFacts& facts, const MetricChoice& wanted) {
  for (const auto& [name, topic] : facts.image->topics)
    for (size_t p = 0; p < topic->partitions.size(); ++p)
      if (const ReplicaFigures* r = facts.own->replicas.find(name, static_cast<PartitionId>(p)))
        add_replica(out, *r, *topic, facts, wanted);
}

/// Unless a metric is `complete`, a zero is written only once for each group and topic. Sums and maxima stay
/// right.
void add_groups(Exposition& out, const ListFacts& facts, const MetricChoice& complete) {
  if (!facts.groups) return;
  for (const service::GroupView& g : facts.groups->groups) {
    if (g.coordinator != facts.self) continue;
    out.add(Metric::group_members, static_cast<int64_t>(g.members.size()), {g.group_id});
    std::map<Metric, std::string_view> last_topic;
    for (const service::GroupOffsetView& o : g.offsets) {
      const auto add = [&](Metric metric, auto value) {
        if (std::exchange(last_topic[metric], o.topic) != o.topic || value != 0 || complete(metric))
          out.add(metric, value, {g.group_id, o.topic, std::to_string(o.partition)});
      };
      if (o.lag) add(Metric::group_lag, *o.lag);
      if (!o.committed && o.log_end) add(Metric::group_uncommitted, *o.log_end - *o.log_start);
      if (o.lag_ms) add(Metric::group_lag_time, static_cast<double>(*o.lag_ms) / 1000);
    }
  }
}

size_t own_offsets(const ListFacts& facts) {
  if (!facts.groups) return 0;
  size_t count = 0;
  for (const service::GroupView& g : facts.groups->groups) count += g.coordinator == facts.self ? g.offsets.size() : 0;
  return count;
}

}  // namespace

void add_partition_counts(Exposition& out, const ListFacts& facts, const ImageSummary& summary) {
  int64_t damaged = 0;
  facts.own->replicas.each_notable([&](const ReplicaFigures& r) { damaged += r.damaged; });
  out.add(Metric::damaged_replicas, damaged);
  out.add(Metric::under_replicated_partitions, summary.load_of(facts.self).under_replicated);
  out.add(Metric::moving_partitions, summary.load_of(facts.self).moving);
  if (facts.controller) out.add(Metric::offline_partitions, int64_t{summary.load_of(kNoBroker).leaders});
}

void add_all_series(Exposition& out, const ListFacts& facts) {
  add_replicas(out, facts, any_metric);
  add_groups(out, facts, any_metric);
}

void OwnSeries::add(Exposition& out, const ListFacts& facts, const std::set<Metric>& used) {
  for (const Metric metric : used) used_[metric] = facts.now;
  std::erase_if(used_, [&](const auto& e) { return facts.now - e.second > kQuietAfter; });
  const MetricChoice complete = [this](Metric metric) { return used_.contains(metric); };
  const MetricChoice thinned = std::not_fn(complete);
  add_groups(out, facts, own_offsets(facts) > quiet_max_ ? complete : any_metric);

  note_activity(facts);
  const auto before = std::exchange(before_, facts.own);
  const auto had_series = std::exchange(chosen_, std::nullopt);
  const ReplicaTable& replicas = facts.own->replicas;
  if (replicas.size() - active_.size() <= quiet_max_) return add_replicas(out, facts, any_metric);
  if (!used_.empty()) add_replicas(out, facts, complete);
  int64_t other_bytes = replicas.bytes();
  for (const TopicPartition& tp : chosen_.emplace(choose(facts))) {
    // A series that returns begins with the figures of the last round, or its rate would miss the first records.
    const ReplicaFigures* r = had_series && !had_series->contains(tp) ? before->replicas.find(tp.topic, tp.partition)
                                                                      : nullptr;
    const ReplicaFigures* latest = replicas.find(tp.topic, tp.partition);
    other_bytes -= latest->size_bytes;
    if (facts.image->partition(tp)) add_replica(out, r ? *r : *latest, *facts.image->topic(tp.topic), facts, thinned);
  }
  if (thinned(Metric::replica_size)) out.add(Metric::replica_size, other_bytes, {"(quiet)", "all"});
  out.add(Metric::quiet_replicas, static_cast<int64_t>(replicas.size() - chosen_->size()));
}

void OwnSeries::note_activity(const ListFacts& facts) {
  const ReplicaTable& replicas = facts.own->replicas;
  const ReplicaTable::Visit note = [&](const ReplicaFigures& r) {
    const TopicPartition tp{r.topic, r.partition};
    if (active_.size() >= quiet_max_ && !active_.contains(tp) &&
        facts.now - waiting_.try_emplace(tp, facts.now).first->second < kBusyAfter)
      return;
    waiting_.erase(tp);
    active_[tp] = facts.now;
  };
  std::erase_if(waiting_, [&](const auto& e) { return facts.now - e.second > kQuietAfter; });
  replicas.each_notable(note);
  replicas.each_changed(before_->replicas, [&](const ReplicaFigures& r) {
    const ReplicaFigures* was = before_->replicas.find(r.topic, r.partition);
    if (was && (was->log_end != r.log_end || was->bytes_out != r.bytes_out)) note(r);
  });
  std::erase_if(active_, [&](const auto& e) {
    return facts.now - e.second > kQuietAfter || !replicas.find(e.first.topic, e.first.partition);
  });
}

/// The active replicas and, as far as there is room, the others of their topics.
std::set<TopicPartition> OwnSeries::choose(const ListFacts& facts) const {
  std::set<TopicPartition> out;
  for (const auto& [tp, at] : active_) out.insert(out.end(), tp);
  std::string_view last;
  for (const auto& [tp, at] : active_) {
    const auto* topic = std::exchange(last, tp.topic) == tp.topic ? nullptr : facts.image->topic(tp.topic);
    if (!topic || out.size() - active_.size() + topic->partitions.size() > quiet_max_) continue;
    for (PartitionId p = 0; std::cmp_less(p, topic->partitions.size()); ++p)
      if (facts.own->replicas.find(tp.topic, p)) out.insert({tp.topic, p});
  }
  return out;
}

}  // namespace weir::broker
