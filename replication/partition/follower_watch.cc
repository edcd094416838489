#include "replication/partition/follower_watch.h"

#include <algorithm>

namespace weir::replication {
namespace {

constexpr Duration kLeast = 700ms;  // a disk may take this long to write what was fetched
constexpr Duration kMost = 1500ms;

}  // namespace

FollowerWatch::Contact& FollowerWatch::contact(BrokerId follower) {
  auto [it, fresh] = contacts_.try_emplace(follower);
  if (fresh) it->second.pauses = SilenceLimit(kLeast, kMost);
  return it->second;
}

MonoTime FollowerWatch::silent_at(const Contact& c) const {
  return leeway_.deadline(c.idle_from, std::min(c.pauses.limit(), lag_max_));
}

bool FollowerWatch::asked(BrokerId follower, MonoTime now) {
  Contact& c = contact(follower);
  if (leeway_.deadline(c.idle_from, 0s) > c.idle_from + kMost) c.pauses.forgive(now);  // this node was frozen
  if (c.open++ == 0) c.pauses.heard(now);
  return silent_.erase(follower) > 0;
}

void FollowerWatch::answered(BrokerId follower, MonoTime now) {
  auto it = contacts_.find(follower);
  if (it == contacts_.end() || it->second.open == 0 || --it->second.open > 0) return;
  it->second.idle_from = now;
  it->second.pauses.forgive(now);
}

void FollowerWatch::on_traffic(BrokerId follower, MonoTime now) {
  const auto it = contacts_.find(follower);
  if (it != contacts_.end() && it->second.pauses.may_be_queued(now)) it->second.idle_from = now;
}

void FollowerWatch::expect(BrokerId follower, MonoTime now) {
  Contact& c = contact(follower);
  if (c.open == 0 && !silent_.contains(follower)) c.idle_from = now;
}

std::vector<BrokerId> FollowerWatch::fell_silent(MonoTime now) {
  std::vector<BrokerId> out;
  for (const auto& [id, c] : contacts_)
    if (c.open == 0 && now >= silent_at(c) && silent_.insert(id).second) out.push_back(id);
  return out;
}

MonoTime FollowerWatch::next_look() const {
  MonoTime next = MonoTime::max();
  for (const auto& [id, c] : contacts_)
    if (c.open == 0 && !silent_.contains(id)) next = std::min(next, silent_at(c));
  return next;
}

}  // namespace weir::replication
