#include "broker/diagnosis/status/group_watch.h"

#include <algorithm>

#include "base/util/gather.h"
#include "broker/coordinators/group/group_coordinator.h"
#include "broker/diagnosis/status/group_views.h"

namespace weir::broker {
namespace {

constexpr Duration kGroupsLookSoon = 1500ms, kGroupsLookLater = 5500ms, kLagReadsWait = 300ms;
constexpr size_t kFewOffsets = 2000, kLagReadBytes = 16 << 10, kLagReadsPerSlice = 4;

NodeState::Backlog backlog_state(const std::string& group, const service::BacklogView& b) {
  NodeState::Backlog out{group,
                         std::string(name_of(b.kind)),
                         b.since_ms,
                         b.age_ms,
                         std::string(name_of(b.cause)),
                         b.times,
                         b.records,
                         b.partitions};
  for (const auto& at : b.places) out.places.push_back({at.topic, at.partition, at.offset});
  return out;
}

}  // namespace

void GroupWatch::tick() {
  if (node_.runtime.now() < next_look_ || looks_.served() > 0) return;
  next_look_ = node_.runtime.now() + kGroupsLookSoon;
  if (coordinates_any()) states_.refresh([this] { look([](const auto&) {}); });
}

bool GroupWatch::coordinates_any() const {
  return std::ranges::any_of(node_.groups.led().all(),
                             [](const auto& led) { return led.second->loaded() && !led.second->groups().empty(); });
}

void GroupWatch::begin() {
  using Reads = std::vector<LagTimes::Read>;
  auto plan = [this, cluster = states_.snapshot(), reading = reading_, late = std::exchange(arrived_, {})] {
    view_ = groups_view(cluster);
    lag_times_.take(late);
    return lag_times_.reads_for(view_, reading);
  };
  work_.make<Reads>(std::move(plan), [this](const Reads& reads) {
    if (reads.empty()) return finish();
    node_.runtime.arm_in(late_, kLagReadsWait);
    for (const LagTimes::Read& wanted : reads) reading_.insert(wanted.at);
    reads_.add([this, left = reads, all = Gather<bool>(waiting_.guard([this](bool) { finish(); }))]() mutable {
      for (size_t i = 0; i < kLagReadsPerSlice && !left.empty(); ++i, left.pop_back())
        read(left.back(), [part = all.part()] { part.done(); });
      if (left.empty()) all.seal();
      return !left.empty();
    });
  });
}

void GroupWatch::read(const LagTimes::Read& wanted, const std::function<void()>& done) {
  service::ReadPartition target(wanted.at.first);
  target.read_committed = wanted.committed_only;
  partitions_.read(target, wanted.from, kLagReadBytes, [this, at = wanted.at, done](Result<service::ReadBatches> r) {
    reading_.erase(at);
    if (r) arrived_.emplace_back(at, std::move(*r));
    done();
  });
}

void GroupWatch::finish() {
  node_.runtime.disarm(late_);
  waiting_.renew();
  work_.make<Verdicts>(
      [this, read = std::exchange(arrived_, {})] {
        lag_times_.take(read);
        return judge();
      },
      [this](Verdicts& made) {
        verdicts_.backlogs.swap(made.backlogs);
        next_look_ = node_.runtime.now() + (made.urgent ? kGroupsLookSoon : kGroupsLookLater);
        looked_(made.view);
        looks_.ended([&](const Done& done) { done(made.view); });
      });
}

GroupWatch::Verdicts GroupWatch::judge() {
  lag_times_.apply(view_);
  backlogs_.judge(view_);
  set_own_backlogs(view_);
  Verdicts out;
  size_t offsets = 0;
  for (const service::GroupView& g : view_.groups) {
    if (const auto backlog = backlogs_.backlog_of(g.group_id))
      out.backlogs.push_back(backlog_state(g.group_id, *backlog));
    const bool rests = g.backlog ? g.backlog->kind == service::BacklogKind::idle ||
                                       g.backlog->kind == service::BacklogKind::stopped
                                 : g.members.empty() && g.lag.value_or(0) == 0;
    out.urgent |= g.coordinator == node_.node_id() && !rests;
    offsets += g.offsets.size();
  }
  out.view = std::make_shared<const service::GroupsView>(std::exchange(view_, {}));
  out.urgent &= offsets <= kFewOffsets;
  std::ranges::sort(out.backlogs, {}, &NodeState::Backlog::group_id);
  return out;
}

void GroupWatch::set_own_backlogs(service::GroupsView& view) const {
  for (service::GroupView& g : view.groups)
    if (g.coordinator == node_.node_id()) g.backlog = backlogs_.backlog_of(g.group_id);
}

void GroupWatch::add_verdicts(NodeState& state) const {
  const auto is_own = [this](const std::string& group) {
    const auto led = node_.groups.find(group);
    return led && (*led)->find(group);
  };
  std::ranges::copy_if(verdicts_.backlogs, std::back_inserter(state.backlogs), is_own, &NodeState::Backlog::group_id);
}

}  // namespace weir::broker
