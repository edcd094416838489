#include "broker/status/lag_times.h"

#include <algorithm>

#include "base/io/runtime.h"
#include "base/wire/record_batch.h"

namespace weir::broker {
namespace {

/// The offset that the group reads next: its committed offset, or the log start if that is higher.
std::optional<std::pair<TopicPartition, Offset>> position_of(const service::GroupOffsetView& o,
                                                             const std::map<TopicPartition, Offset>& log_starts) {
  if (!o.committed || o.lag.value_or(0) == 0) return std::nullopt;
  TopicPartition tp{o.topic, o.partition};
  auto start = log_starts.find(tp);
  return std::pair{tp, start == log_starts.end() ? *o.committed : std::max(*o.committed, start->second)};
}

}  // namespace

std::optional<WallMillis> timestamp_at(const BufferChain& buffers, Offset offset) {
  for (const Buffer& bytes : buffers) {
    wire::BatchIterator batches(bytes);
    while (auto batch = batches.next()) {
      if (batch->end_offset() <= offset) continue;
      auto records = wire::RecordIterator::open(*batch);
      if (!records) return std::nullopt;
      while (auto record = records->next()) {
        if (record->offset >= offset) return record->timestamp;
      }
    }
  }
  return std::nullopt;
}

struct LagTimes::Filling {
  service::GroupsView view;
  std::map<TopicPartition, Offset> log_starts;
  std::function<void(service::GroupsView)> done;
  std::unique_ptr<io::Timer> late;
  size_t open = 0;
};

void LagTimes::fill(service::GroupsView view, std::map<TopicPartition, Offset> log_starts,
                    std::function<void(service::GroupsView)> done) {
  std::set<Position> all;
  for (const auto& group : view.groups) {
    for (const auto& o : group.offsets) {
      if (auto at = position_of(o, log_starts)) all.insert(std::move(*at));
    }
  }
  std::erase_if(known_, [&](const auto& e) { return !all.contains(e.first); });
  std::vector<Position> unread;
  for (const Position& at : all) {
    if (!known_.contains(at) && !reading_.contains(at) && reading_.size() + unread.size() < kReadsMax)
      unread.push_back(at);
  }

  auto filling = std::make_shared<Filling>(Filling{std::move(view), std::move(log_starts), std::move(done), {}, 1});
  auto finish = [this, filling] {
    if (!filling->done) return;
    apply(filling->view, filling->log_starts);
    std::exchange(filling->done, nullptr)(std::move(filling->view));
    // The timer may be the caller, so it is destroyed at the end of the turn.
    node_.runtime.defer([filling] { filling->late.reset(); });
  };
  filling->late = std::make_unique<io::Timer>(finish);
  filling->open += unread.size();
  for (const Position& at : unread) {
    read(at, [filling, finish] {
      if (--filling->open == 0) finish();
    });
  }
  if (--filling->open == 0) return finish();
  node_.runtime.arm_in(*filling->late, kWait);
}

void LagTimes::read(const Position& at, std::function<void()> done) {
  reading_.insert(at);
  partitions_.read(at.first, at.second, 1, [this, at, done = std::move(done)](Result<service::ReadBatches> r) {
    reading_.erase(at);
    if (auto time = r ? timestamp_at(r->buffers, at.second) : std::nullopt) known_[at] = *time;
    done();
  });
}

void LagTimes::apply(service::GroupsView& view, const std::map<TopicPartition, Offset>& log_starts) {
  for (auto& group : view.groups) {
    for (auto& o : group.offsets) {
      if (o.committed && o.lag == 0) o.lag_ms = 0;
      if (auto at = position_of(o, log_starts)) {
        if (auto known = known_.find(*at); known != known_.end())
          o.lag_ms = std::max<int64_t>(0, view.time_ms - known->second);
      }
      if (o.lag_ms) group.lag_ms = std::max(group.lag_ms.value_or(0), *o.lag_ms);
    }
  }
}

}  // namespace weir::broker
