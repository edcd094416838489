#include "broker/context/clock_watch.h"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/node_clock.h"
#include "base/text/diag.h"
#include "base/text/duration.h"
#include "base/wire/messages/weir_node_view.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr Duration kAskForTimeEvery = 5s, kAskForTimeAgain = 1s, kTimeRequestTimeout = 4s;

}  // namespace

void ClockWatch::tick() {
  std::set<BrokerId> others;
  const replication::VoterSet voters = node_.quorum.voters();
  for (const replication::Voter& voter : voters.all()) others.insert(voter.id);
  // A node that is only a controller may have no login for the brokers' listeners.
  if (node_.image().broker(node_.node_id())) {
    for (const auto& [id, broker] : node_.image().brokers)
      if (!broker->fenced) others.insert(id);
  }
  others.erase(node_.node_id());
  std::erase_if(next_request_, [&](const auto& entry) { return !others.contains(entry.first); });
  NodeClock& clock = node_.runtime.clock();
  // Around a step, the others decide which time this node stamps with.
  const bool hurries = clock.other_ms() || clock.has_just_jumped();
  for (const BrokerId other : others) {
    const MonoTime next = next_request_[other];
    if (node_.runtime.now() >= next || (hurries && next != MonoTime::max())) ask(other);
  }

  clock.tick();
  const std::optional<std::string> step = clock_step_text(clock);
  if (std::exchange(was_in_doubt_, step.has_value()) == step.has_value()) return;
  if (step)
    WEIR_WARN("the clock of this node has stepped. {}", *step);
  else
    WEIR_INFO("the clock of this node is steady again");
}

void ClockWatch::ask(BrokerId other) {
  using Request = wire::WeirNodeViewRequest;
  const MonoTime asked_at = node_.runtime.now();
  next_request_[other] = MonoTime::max();
  const auto answered = [this, other, asked_at](const Result<wire::WeirNodeViewResponse>& state) {
    // An address may lead to another node.
    const bool heard = state && state->error_code == 0 && state->node_id == other && state->time_ms > 0;
    const MonoTime now = node_.runtime.now();
    next_request_[other] = now + (state ? kAskForTimeEvery : kAskForTimeAgain);
    if (!heard) return;
    const int64_t ahead_ms = clock_ahead_ms(node_.runtime, state->time_ms, now - asked_at);
    // A clock that is behind may be so by the time that the request took, too.
    const int64_t error_ms = ahead_ms < 0 ? (now - asked_at) / 1ms : 0;
    node_.runtime.clock().hear(other, ahead_ms, state->step_ms, error_ms);
  };
  replication::call<wire::WeirNodeViewResponse>(node_.peers, other, replication::Lane::view,
                                                Request{.wanted = Request::kDamage, .only_time = true}, 0,
                                                kTimeRequestTimeout, lifetime_.guard(answered));
}

int64_t clock_ahead_ms(io::Runtime& runtime, WallMillis theirs_ms, Duration waited) {
  const WallMillis own_ms = runtime.clock().own_ms();
  return theirs_ms - std::clamp<WallMillis>(theirs_ms, own_ms - waited / 1ms, own_ms);
}

std::optional<std::string> clock_step_text(const NodeClock& clock) {
  const int64_t step_ms = clock.recent_step_ms();
  if (step_ms == 0) return std::nullopt;
  return fmt::format(
      "It went {} by {}. Nothing is deleted or expires by the new time until it has lasted for {}. If that time is "
      "wrong, correct it now.",
      step_ms > 0 ? "forward" : "back", duration_text((std::abs(step_ms) + 500) / 1000 * 1000),
      duration_text(NodeClock::kFollowMs + NodeClock::kDoubtMs));
}

}  // namespace weir::broker
