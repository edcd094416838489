#include "broker/status/event_log.h"

#include <algorithm>
#include <utility>

namespace weir::broker {
namespace {

constexpr size_t kTopicsNamed = 3;

std::string list_of(const std::set<std::string>& topics) {
  std::string out;
  size_t named = 0;
  for (const auto& topic : topics) {
    if (named == kTopicsNamed && topics.size() > named + 1)
      return out + " and " + std::to_string(topics.size() - named) + " more topics";
    bool last = named + 1 == topics.size();
    out += (named++ == 0 ? "" : last ? " and " : ", ") + topic;
  }
  return out;
}

}  // namespace

void EventLog::add(service::EventView event) {
  event.seq = next_seq_++;
  single_.push_back(std::move(event));
  if (single_.size() > kept_max_) single_.pop_front();
}

void EventLog::add_partition(WallMillis now, service::EventKind kind, const std::string& change,
                             const TopicPartition& tp) {
  auto open = std::find_if(shared_.rbegin(), shared_.rend(), [&](const Shared& s) {
    return s.view.kind == kind && s.change == change && now - s.view.time_ms < kJoinMs;
  });
  if (open == shared_.rend()) {
    service::EventView view{.seq = next_seq_++, .time_ms = now, .kind = kind};
    view.text = tp.topic + "-" + std::to_string(tp.partition) + ": " + change;
    view.topic = tp.topic;
    view.partition = tp.partition;
    shared_.push_back({std::move(view), change, 1, {tp.topic}});
    if (shared_.size() > kept_max_) shared_.pop_front();
    return;
  }
  ++open->partitions;
  open->topics.insert(tp.topic);
  open->view.partition.reset();
  if (open->topics.size() > 1) open->view.topic.reset();
  open->view.text = std::to_string(open->partitions) + " partitions of " + list_of(open->topics) + ": " + change;
}

std::vector<service::EventView> EventLog::events() const {
  std::vector<service::EventView> out(single_.begin(), single_.end());
  for (const auto& s : shared_) out.push_back(s.view);
  std::sort(out.begin(), out.end(),
            [](const service::EventView& a, const service::EventView& b) { return a.seq < b.seq; });
  return out;
}

}  // namespace weir::broker
