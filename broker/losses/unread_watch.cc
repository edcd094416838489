#include "broker/losses/unread_watch.h"

#include <algorithm>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "broker/group/group_coordinator.h"

namespace weir::broker {
namespace {

constexpr size_t kRemovedQueryBytes = 16 << 10;

struct RemovedList {
  std::vector<RemovedOffsets> partitions;
  template <class V>
  void fields(V& v) const {
    v.field("partitions", partitions);
  }
};

/// A group may still commit, but no longer read this topic.
WallMillis time_of_commit(const Services& node, const service::GroupView& group, const TopicPartition& tp) {
  const auto led = node.groups.find(group.group_id);
  const auto* offsets = led ? (*led)->offsets().of(group.group_id) : nullptr;
  return offsets && offsets->contains(tp) ? offsets->at(tp).commit_timestamp : group.committed_ms.value_or(0);
}

}  // namespace

void UnreadWatch::look_at(const service::GroupsView& view) {
  std::map<std::pair<std::string_view, PartitionId>, int> commits;
  for (const service::GroupView& group : view.groups)
    for (const service::GroupOffsetView& at : group.offsets)
      commits[{at.topic, at.partition}] += at.committed.has_value();
  auto before = std::exchange(readers_, {});
  std::map<BrokerId, std::set<std::string>> suspects;
  for (const service::GroupView& group : view.groups) {
    if (group.coordinator != node_.node_id()) continue;
    for (const service::GroupOffsetView& at : group.offsets) {
      const auto topic = node_.topic(at.topic);
      if (!topic || at.committed.value_or(kNoOffset) < 0) continue;
      auto& readers = readers_[{topic->id, at.partition}];
      readers.insert(before[{topic->id, at.partition}].extract(group.group_id));
      if (!at.log_start || !at.log_end) continue;
      const TopicPartition tp{at.topic, at.partition};
      UnreadRecords& reader = readers[group.group_id];
      reader.look({group.group_id, topic->id, at, view.time_ms, time_of_commit(node_.services(), group, tp),
                   commits[{at.topic, at.partition}] == 1});
      if (reader.suspect()) suspects[node_.leader(tp)].insert(at.topic);
    }
  }
  if (suspects.empty()) return;
  auto levels = node_.services().quorum.cluster_version().nodes;
  for (const auto& [leader, topics] : suspects)
    if (levels[leader] >= kFieldsLevel && asking_[leader] == 0) ask(leader, topics);
}

void UnreadWatch::ask(BrokerId leader, const std::set<std::string>& topics) {
  for (auto topic = topics.begin(); topic != topics.end();) {
    std::string query = "topic=" + *topic++;
    while (topic != topics.end() && query.size() < kRemovedQueryBytes) query += "&topic=" + *topic++;
    ++asking_[leader];
    node_.call(leader, {"GET", kPath, query}, 3s, lifetime_.guard([this, leader](const Result<service::Reply>& reply) {
      --asking_[leader];
      if (!reply || reply->status != 200) return;  // the next look asks again
      if (const auto list = JsonFields::parse<RemovedList>(reply->body))
        for (const RemovedOffsets& removed : list->partitions) judge(removed);
    }));
  }
}

void UnreadWatch::judge(const RemovedOffsets& removed) {
  const auto topic = node_.topic(removed.topic);
  if (!topic) return;
  std::vector<service::Loss> losses;
  for (auto& [group, reader] : readers_[{topic->id, removed.partition}]) {
    const LossAccount* account = book_.find({"records_unread", group});
    if (reader.suspect()) reader.judge(removed, account ? account->acknowledged_ms : 0, losses);
  }
  for (service::Loss& loss : losses) book_.add(std::move(loss), node_.runtime.wall_now());
}

service::Reply UnreadWatch::removed(const service::Request& request) const {
  const auto span = [now = node_.runtime.now()](const log::Removal& removal) {
    return RemovedOffsets::Span{removal.offsets.from, removal.offsets.end, (now - removal.at) / 1ms};
  };
  std::set<std::string> names;
  for (const auto& [parameter, name] : query_parameters(request.query))
    if (parameter == "topic") names.insert(name);
  RemovedList out;
  for (const std::string& name : names) {
    const auto topic = node_.topic(name);
    for (PartitionId p = 0; topic && std::cmp_less(p, topic->partitions); ++p) {
      replication::Partition* led = node_.services().replicas.find(topic->id, p);
      if (!led || !led->leads()) continue;
      RemovedOffsets one{name, p, span(led->log().expired()), span(led->deleted())};
      for (const log::OffsetSpan& missed : led->missed()) one.missed.push_back({missed.from, missed.end});
      std::ranges::sort(one.missed, {}, &RemovedOffsets::Span::from);
      out.partitions.push_back(std::move(one));
    }
  }
  return service::json_reply(JsonWriter().value(out).take());
}

}  // namespace weir::broker
