#include "web/live/views_json.h"

#include <algorithm>
#include <cstdio>
#include <set>
#include <unordered_map>

#include "base/text/json_writer.h"

namespace weir::web {
namespace {

std::string padded(const char* prefix, uint64_t number, int width) {
  char buffer[64];
  std::snprintf(buffer, sizeof(buffer), "%s%0*llu", prefix, width, static_cast<unsigned long long>(number));
  return buffer;
}

template <class View>
std::string json(const View& view) {
  JsonWriter w;
  return w.value(view).take();
}

template <class T>
void add(std::optional<T>& sum, const std::optional<T>& more) {
  if (more) sum = sum.value_or(T{}) + *more;
}

/// Judges partitions by the metadata and by what is known beyond it: a node that does not respond leads nothing and is
/// in sync with nothing, even while the metadata cannot say so.
class Judge {
 public:
  explicit Judge(const ClusterView& view) {
    for (const auto& topic : view.topics) min_isr_[topic.name] = topic.min_insync_replicas.value_or(1);
    for (const auto& node : view.nodes) {
      if (is_silent(node)) silent_.insert(node.id);
    }
  }
  static bool is_silent(const NodeView& node) { return node.silent_ms.value_or(0) >= kSilentMs; }

  int64_t in_sync(const PartitionView& p) const {
    return std::count_if(p.isr.begin(), p.isr.end(), [&](BrokerId id) { return !silent_.contains(id); });
  }
  PartitionState state(const PartitionView& p) const {
    if (!p.leader || *p.leader < 0 || silent_.contains(*p.leader)) return PartitionState::leaderless;
    auto min_isr = min_isr_.find(p.topic);
    auto replicas = static_cast<int64_t>(p.replicas.size());
    if (in_sync(p) < std::min<int64_t>(min_isr == min_isr_.end() ? 1 : min_isr->second, replicas))
      return PartitionState::under_min_isr;
    return in_sync(p) < replicas ? PartitionState::under_replicated : PartitionState::in_sync;
  }

 private:
  static constexpr int64_t kSilentMs = 1000;  // a single late response does not count as silence
  std::unordered_map<std::string_view, int32_t> min_isr_;
  std::set<BrokerId> silent_;
};

HealthView health(const ClusterView& view) {
  Judge judge(view);
  HealthView out;
  out.nodes = static_cast<int64_t>(view.nodes.size());
  out.topics = static_cast<int64_t>(view.topics.size());
  out.partitions = static_cast<int64_t>(view.partitions.size());
  for (const auto& p : view.partitions) {
    const PartitionState state = judge.state(p);
    out.under_replicated += state != PartitionState::in_sync;
    out.under_min_isr += state == PartitionState::under_min_isr;
    out.leaderless += state == PartitionState::leaderless;
    out.replicas += static_cast<int64_t>(p.replicas.size());
    out.in_sync += judge.in_sync(p);
    add(out.bytes_in_rate, p.bytes_in_rate);
    add(out.records_in_rate, p.records_in_rate);
  }
  for (const auto& n : view.nodes) out.nodes_alive += n.alive && !n.fenced && !Judge::is_silent(n);
  return out;
}

}  // namespace

Items cluster_items(const ClusterView& view) {
  Items items;
  items["meta"] = json(MetaView{view.time_ms, view.cluster_id, view.local_node});
  items["health"] = json(health(view));
  items["quorum"] = json(view.quorum);
  for (const auto& node : view.nodes) items["node/" + std::to_string(node.id)] = json(node);
  for (const auto& event : view.events) items[padded("event/", event.seq, 12)] = json(event);
  return items;
}

Items replication_items(const ClusterView& view) {
  Judge judge(view);
  Items items;
  items["meta"] = json(MetaView{view.time_ms, {}, {}});
  for (const auto& p : view.partitions)
    items[p.topic + padded("/", static_cast<uint32_t>(p.partition), 6)] = json(PartitionItem{p, judge.state(p)});
  return items;
}

Items topic_items(const ClusterView& view) {
  Judge judge(view);
  std::unordered_map<std::string_view, TopicSums> sums;
  for (const auto& p : view.partitions) {
    auto& sum = sums[p.topic];
    if (sum.states.size() <= static_cast<size_t>(p.partition))
      sum.states.resize(static_cast<size_t>(p.partition) + 1, '?');
    sum.states[static_cast<size_t>(p.partition)] = letter_of(judge.state(p));
    add(sum.bytes_in_rate, p.bytes_in_rate);
    add(sum.bytes_out_rate, p.bytes_out_rate);
    add(sum.records_in_rate, p.records_in_rate);
    add(sum.size_bytes, p.size_bytes);
    if (p.log_end && p.log_start) add(sum.records, std::optional<int64_t>(*p.log_end - *p.log_start));
  }
  Items items;
  items["meta"] = json(MetaView{view.time_ms, {}, {}});
  for (const auto& topic : view.topics) items["topic/" + topic.name] = json(TopicItem{topic, sums[topic.name]});
  return items;
}

Items group_items(const GroupsView& view) {
  Items items;
  items["meta"] = json(MetaView{view.time_ms, {}, {}});
  for (const auto& group : view.groups) items["group/" + group.group_id] = json(group);
  return items;
}

Items job_items(const JobsView& view) {
  Items items;
  items["meta"] = json(MetaView{view.time_ms, {}, {}});
  for (const auto& job : view.jobs) items["job/" + job.name] = json(job);
  return items;
}

namespace {
void list_field(JsonWriter& w, const Items& items, std::string_view list, std::string_view prefix) {
  w.key(list).begin_array();
  for (auto it = items.lower_bound(std::string(prefix)); it != items.end() && it->first.starts_with(prefix); ++it) {
    if (it->first != "meta") w.raw(it->second);
  }
  w.end_array();
}
}  // namespace

std::string items_document(const Items& items, std::string_view list, std::string_view prefix) {
  JsonWriter w;
  w.begin_object();
  if (auto meta = items.find("meta"); meta != items.end()) w.key("meta").raw(meta->second);
  list_field(w, items, list, prefix);
  return w.end_object().take();
}

std::string cluster_document(const Items& items) {
  JsonWriter w;
  w.begin_object();
  for (const char* name : {"meta", "health", "quorum"}) {
    if (auto found = items.find(name); found != items.end()) w.key(name).raw(found->second);
  }
  list_field(w, items, "nodes", "node/");
  list_field(w, items, "events", "event/");
  return w.end_object().take();
}

}  // namespace weir::web
