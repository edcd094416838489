#pragma once
#include <chrono>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/util/result.h"

namespace weir::processor::cassandra {

/// The writes that Cassandra has yet to acknowledge, or may still lose, in the order of their timestamps.
///
/// By default, Cassandra acknowledges a write before it is safe. Its commit log survives the process from the next
/// marker on, which it sets every 100 ms, and the machine from the next sync on, every 10 s.
class RecentWrites {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::milliseconds kSafeAfter{500}, kKeptFor{15'000};
  static constexpr size_t kBytesMax = 16 << 20;

  struct Write {
    std::string row;  // or the key of one to delete
    bool deletes = false;
    int64_t timestamp_us = 0;
    std::optional<Time> completed{};
    Status outcome{};               // invalid_record: it was refused
    std::optional<int> attempts{};  // counted if each needs a timestamp of its own, from `timestamp_us` on
  };

  /// The write stays where it is until it is completed and confirm() is called.
  Write& add(std::string row, bool deletes, int64_t timestamp_us);
  /// The oldest writes that are not completed.
  std::vector<Write*> open(size_t count_max);
  /// Cassandra may have lost them all.
  void reopen();
  /// The process that has completed the writes was still running at that time.
  void confirm(Time alive);

  /// Whether the writes up to that timestamp would survive a kill of Cassandra.
  bool is_safe(int64_t timestamp_us) const {
    return safe_ == writes_.size() || writes_[safe_].timestamp_us > timestamp_us;
  }
  /// After confirm(): none can make room yet.
  bool is_full() const { return bytes_ > kBytesMax; }
  bool empty() const { return writes_.empty(); }

 private:
  std::deque<Write> writes_;
  size_t safe_ = 0, completed_ = 0;  // at least so many, at the front
  size_t bytes_ = 0;
};

}  // namespace weir::processor::cassandra
