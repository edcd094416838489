#include "web/live/views_json.h"

#include <algorithm>
#include <cstdio>
#include <unordered_map>

#include "base/text/json_writer.h"
#include "base/views/partition_judge.h"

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

HealthView health(const ClusterView& view) {
  const PartitionJudge judge(view);
  HealthView out;
  out.nodes = static_cast<int64_t>(view.nodes.size());
  out.topics = static_cast<int64_t>(view.topics.size());
  out.partitions = static_cast<int64_t>(view.partitions.size());
  for (const auto& p : view.partitions) {
    const PartitionState state = judge.state(p);
    out.under_replicated += state != PartitionState::in_sync && state != PartitionState::moving;
    out.moving += p.move.has_value();
    out.under_min_isr += state == PartitionState::under_min_isr;
    out.leaderless += state == PartitionState::leaderless;
    out.replicas += PartitionJudge::replicas(p);
    out.in_sync += judge.in_sync(p);
    add(out.bytes_in_rate, p.bytes_in_rate);
    add(out.records_in_rate, p.records_in_rate);
  }
  for (const auto& n : view.nodes) out.nodes_alive += n.alive && !n.fenced && !is_silent(n);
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
  const PartitionJudge judge(view);
  Items items;
  items["meta"] = json(MetaView{view.time_ms, {}, {}});
  for (const auto& p : view.partitions)
    items[p.topic + padded("/", static_cast<uint32_t>(p.partition), 6)] = json(PartitionItem{p, judge.state(p)});
  return items;
}

Items topic_items(const ClusterView& view) {
  const PartitionJudge judge(view);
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
    if (p.tier) add(sum.tier_bytes, std::optional(p.tier->size_bytes));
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

Items health_items(const DiagnosisView& view) { return {{"diagnosis", json(view)}}; }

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
