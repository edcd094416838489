#include "broker/diagnosis/losses/unread_watch.h"

#include <algorithm>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"

namespace weir::broker {
namespace {

constexpr size_t kRemovedQueryBytes = 16 << 10, kFewGroups = 100;

struct RemovedList {
  std::vector<RemovedOffsets> partitions;
  template <class V>
  void fields(V& v) const {
    v.field("partitions", partitions);
  }
};

}  // namespace

UnreadWatch::Suspects UnreadWatch::follow(Readers& all, const service::GroupsView& view,
                                          const replication::MetadataImage& image, BrokerId self) {
  std::map<std::pair<std::string_view, PartitionId>, int> commits;
  for (const service::GroupView& group : view.groups)
    for (const service::GroupOffsetView& at : group.offsets)
      commits[{at.topic, at.partition}] += at.committed.has_value();
  auto before = std::exchange(all, {});
  Suspects suspects;
  for (const service::GroupView& group : view.groups) {
    if (group.coordinator != self) continue;
    for (const service::GroupOffsetView& at : group.offsets) {
      const replication::TopicImage* topic = image.topic(at.topic);
      if (!topic || at.committed.value_or(kNoOffset) < 0 || (at.copied && at.member_id.empty())) continue;
      auto& readers = all[{topic->id, at.partition}];
      readers.insert(before[{topic->id, at.partition}].extract(group.group_id));
      if (!at.log_start || !at.log_end) continue;
      // A group may still commit, but no longer read this topic.
      const WallMillis committed_ms = at.committed_ms > 0 ? at.committed_ms : group.committed_ms.value_or(0);
      UnreadRecords& reader = readers[group.group_id];
      reader.look({group.group_id, topic->id, at, view.time_ms, committed_ms, commits[{at.topic, at.partition}] == 1,
                   group.has_ended});
      if (const auto* placed = reader.suspect() ? image.partition({at.topic, at.partition}) : nullptr)
        suspects[placed->leader].insert(at.topic);
    }
  }
  return suspects;
}

void UnreadWatch::look_at(const std::shared_ptr<const service::GroupsView>& view) {
  if (work_.pending() > 0 || node_.runtime.now() < next_look_) return;
  // Pages and scrapes bring more views than this needs.
  if (view->groups.size() > kFewGroups) next_look_ = node_.runtime.now() + 3s;
  const auto suspects = std::make_shared<Suspects>();
  auto work = [suspects, view, readers = readers_, image = node_.services().replicas.image(), self = node_.node_id()] {
    *suspects = follow(*readers, *view, *image, self);
  };
  work_.run(std::move(work), [this, suspects] {
    for (const auto& [leader, topics] : *suspects)
      if (asking_[leader] == 0) ask(leader, topics);
  });
}

void UnreadWatch::ask(BrokerId leader, const std::set<std::string>& topics) {
  for (auto topic = topics.begin(); topic != topics.end();) {
    std::string query = "topic=" + *topic++;
    while (topic != topics.end() && query.size() < kRemovedQueryBytes) query += "&topic=" + *topic++;
    ++asking_[leader];
    node_.call(leader, {"GET", kPath, query}, 3s, lifetime_.guard([this, leader](const Result<service::Reply>& reply) {
      --asking_[leader];
      if (!reply || reply->status != 200) return;  // the next look asks again
      if (auto list = JsonFields::parse<RemovedList>(reply->body)) judge(std::move(list->partitions));
    }));
  }
}

void UnreadWatch::judge(std::vector<RemovedOffsets> partitions) {
  std::map<std::string, WallMillis> acknowledged;
  for (const auto& [key, entry] : book_.entries)
    if (key.first == "records_unread") acknowledged[key.second] = entry.account.acknowledged_ms;
  const auto losses = std::make_shared<std::vector<service::Loss>>();
  auto work = [losses, acknowledged, readers = readers_, image = node_.services().replicas.image(),
               partitions = std::move(partitions)]() mutable {
    for (const RemovedOffsets& removed : partitions) {
      const replication::TopicImage* topic = image->topic(removed.topic);
      if (!topic) continue;
      for (auto& [group, reader] : (*readers)[{topic->id, removed.partition}])
        if (reader.suspect()) reader.judge(removed, acknowledged[group], *losses);
    }
  };
  work_.run(std::move(work), [this, losses] {
    for (service::Loss& loss : *losses) book_.add(std::move(loss), node_.runtime.wall_now());
  });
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
      RemovedOffsets one{name, p, span(led->expired()), span(led->deleted())};
      for (const log::OffsetSpan& missed : led->missed()) one.missed.push_back({missed.from, missed.end});
      std::ranges::sort(one.missed, {}, &RemovedOffsets::Span::from);
      out.partitions.push_back(std::move(one));
    }
  }
  return service::json_reply(JsonWriter().value(out).take());
}

}  // namespace weir::broker
