#pragma once
#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/util/types.h"
#include "base/wire/messages/weir_node_view.h"

namespace weir::broker {

/// What a coordinator has seen of the comings and goings in one group, for the diagnosis. It is not stored. Pure.
struct Turnover {
  static constexpr size_t kCommittersMax = 256;

  int32_t rebalances = 0;
  /// How often a member has gone that had joined after the last such time. A rolling restart replaces each member only
  /// once, and a group that shrinks replaces none, so either counts as one round.
  int32_t rounds = 0;
  /// Its time is 0 if none is known. It has a poll interval only if all members had stayed for that long.
  wire::WeirNodeViewResponse::GroupState::Departure departure;
  int32_t poll_interval_ms = 0;     // The member that joined last has set this.
  std::vector<int32_t> committers;  // the keys of the clients that commit while the group has no members

  /// Call it after each step of the group, with its members by id.
  template <class Members>
  void follow(const Members& members, std::string_view reason, bool timed_out, WallMillis now) {
    const size_t before = size_;
    size_ = members.size();
    if (size_ > before) {
      joined_ms_ = now;
      committers.clear();
    }
    if (size_ >= before) return;
    constexpr int64_t kSlackMs = 1000;
    const bool stayed = now - joined_ms_ >= poll_interval_ms - kSlackMs;
    departure = {now, timed_out, size_ > 0, std::string(reason), stayed ? poll_interval_ms : 0};
    std::vector<size_t> present;
    present.reserve(size_);
    for (const auto& member : members) present.push_back(std::hash<std::string>()(member.first));
    std::ranges::sort(present);
    const size_t gone = std::erase_if(veterans_, [&](size_t id) { return !std::ranges::binary_search(present, id); });
    if (gone >= before - size_) return;
    ++rounds;
    veterans_ = std::move(present);
  }

  /// Notes a commit while the group has no members: by a consumer that assigns its partitions itself, or by a tool.
  void add_committer(std::string_view client_id, int32_t key, WallMillis now) {
    if (client_id == "weir" || client_id == "weir-dashboard" || client_id.starts_with("adminclient-")) {
      departure = {.time_ms = now, .reason = "its offsets were set by a command"};
      return;
    }
    departure = {};
    if (std::ranges::find(committers, key) != committers.end()) return;
    if (committers.size() == kCommittersMax) committers.erase(committers.begin());
    committers.push_back(key);
  }

 private:
  size_t size_ = 0;
  WallMillis joined_ms_ = 0;
  std::vector<size_t> veterans_;  // hashes of the members that have stayed since the last round
};

}  // namespace weir::broker
