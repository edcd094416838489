#pragma once
#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/util/check.h"

namespace weir {

/// Counts how much of a limited resource each user holds, so that no user can keep the others out. A user may take all
/// of the limit while it is free. Once it is reached, a user who holds less than a share, an eighth of it, still gets
/// more: from a reserve (has_room), or from the largest holder (displaced_by). A single user just has the limit.
class Shares {
 public:
  /// Counts one for each item.
  template <class Items, class UserOf>
  static Shares of(const Items& items, const UserOf& user_of) {
    Shares out;
    for (const auto& item : items) out.take(std::invoke(user_of, item));
    return out;
  }

  void take(std::string_view user, size_t amount = 1) {
    if (amount == 0) return;
    auto found = held_.find(user);
    if (found == held_.end()) found = held_.emplace(user, 0).first;
    found->second += amount;
    total_ += amount;
  }
  void release(std::string_view user, size_t amount = 1) {
    if (amount == 0) return;
    const auto found = held_.find(user);
    CHECK(found != held_.end() && found->second >= amount, "a user releases more than was taken");
    total_ -= amount;
    if ((found->second -= amount) == 0) held_.erase(found);
  }

  size_t total() const { return total_; }
  size_t held(std::string_view user) const {
    const auto found = held_.find(user);
    return found == held_.end() ? 0 : found->second;
  }
  /// Precondition: total() > 0.
  const std::string& largest() const { return std::ranges::max_element(held_, {}, &Held::value_type::second)->first; }

  /// The reserve is as large as the limit, so the total stays within twice the limit.
  bool has_room(std::string_view user, size_t limit, size_t amount = 1) const {
    return total_ + amount <= limit || (held(user) < share_of(limit) && total_ + amount <= 2 * limit);
  }
  /// For a limit that is reached and must not be exceeded: who has to give one up for `user`. Null if nobody has to.
  const std::string* displaced_by(std::string_view user, size_t limit) const {
    return total_ > 0 && held(user) < share_of(limit) && held(largest()) > share_of(limit) ? &largest() : nullptr;
  }

  /// Cuts a log down to `limit` entries by removing the oldest of those users who have most. It waits until the log is
  /// a share too long, so it may be called for every new entry.
  template <class Log, class UserOf>
  static void trim(Log& log, size_t limit, const UserOf& user_of) {
    if (log.size() <= limit + share_of(limit)) return;
    Shares kept = of(log, user_of), removed;
    while (kept.total() > limit) {
      const std::string user = kept.largest();
      kept.release(user);
      removed.take(user);
    }
    Log rest;
    for (auto& entry : log) {
      if (removed.held(user_of(entry)) > 0)
        removed.release(user_of(entry));
      else
        rest.push_back(std::move(entry));
    }
    log.swap(rest);
  }

 private:
  using Held = std::map<std::string, size_t, std::less<>>;
  static size_t share_of(size_t limit) { return std::max<size_t>(1, limit / 8); }

  Held held_;  // no entry is 0
  size_t total_ = 0;
};

}  // namespace weir
