#include "broker/status/lag_times.h"

#include <algorithm>

#include "base/io/runtime.h"
#include "base/wire/record_batch.h"

namespace weir::broker {
namespace {

/// The offset that the group reads next: its committed offset, or the log start if that is higher. None without lag.
std::optional<std::pair<TopicPartition, Offset>> position_of(const service::GroupOffsetView& o) {
  if (!o.committed || o.lag.value_or(0) == 0) return std::nullopt;
  return std::pair{TopicPartition{o.topic, o.partition}, std::max(*o.committed, o.log_start.value_or(0))};
}

}  // namespace

struct LagTimes::Filling {
  service::GroupsView view;
  std::function<void(service::GroupsView)> done;
  std::unique_ptr<io::Timer> late;
  size_t open = 0;
};

void LagTimes::fill(service::GroupsView view, std::function<void(service::GroupsView)> done) {
  std::map<Position, Search> before = std::exchange(searches_, {});
  std::map<Position, bool> unread;  // whether it is below the last stable offset
  for (const auto& group : view.groups) {
    for (const auto& o : group.offsets) {
      const auto at = position_of(o);
      if (!at) continue;
      searches_.insert(before.extract(*at));
      const Search& search = searches_.try_emplace(*at, Search{std::nullopt, at->second}).first->second;
      if (!search.found && search.next < o.log_end && !reading_.contains(*at) &&
          reading_.size() + unread.size() < kReadsMax)
        unread[*at] = search.next < o.last_stable;
    }
  }

  auto filling = std::make_shared<Filling>(Filling{std::move(view), std::move(done), {}, 1});
  auto finish = [this, filling] {
    if (!filling->done) return;
    apply(filling->view);
    std::exchange(filling->done, nullptr)(std::move(filling->view));
    // The timer may be the caller, so it is destroyed at the end of the turn.
    node_.runtime.defer([filling] { filling->late.reset(); });
  };
  filling->late = std::make_unique<io::Timer>(finish);
  filling->open += unread.size();
  for (const auto& [at, is_stable] : unread) {
    read(at, searches_.at(at).next, is_stable, [filling, finish] {
      if (--filling->open == 0) finish();
    });
  }
  if (--filling->open == 0) return finish();
  node_.runtime.arm_in(*filling->late, kWait);
}

void LagTimes::read(const Position& at, Offset from, bool committed_only, std::function<void()> done) {
  reading_.insert(at);
  service::ReadTarget target(at.first);
  target.read_committed = committed_only;
  partitions_.read(target, from, kReadBytes, [this, at, done = std::move(done)](Result<service::ReadBatches> r) {
    reading_.erase(at);
    if (const auto known = searches_.find(at); r && known != searches_.end()) {
      Search& search = known->second;
      search.next = service::each_record(r->buffers, search.next, [&](const wire::RecordView& record) {
        if (!search.found) search.found = record.timestamp;
      });
    }
    done();
  });
}

void LagTimes::apply(service::GroupsView& view) {
  for (auto& group : view.groups) {
    for (auto& o : group.offsets) {
      if (o.committed && o.lag == 0) o.lag_ms = 0;
      const auto at = position_of(o);
      if (const auto known = at ? searches_.find(*at) : searches_.end(); known != searches_.end()) {
        const Search& search = known->second;
        if (search.found) o.lag_ms = view.time_ms - std::clamp<WallMillis>(*search.found, 0, view.time_ms - 1);
        if (!search.found && group.lag && search.next >= o.log_end) *group.lag -= *o.lag, o.lag = o.lag_ms = 0;
      }
      if (o.lag_ms) group.lag_ms = std::max(group.lag_ms.value_or(0), *o.lag_ms);
    }
  }
}

}  // namespace weir::broker
