#pragma once
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace weir::drill {

struct LeaderChange;

/// How long a quiet client waited for its acknowledgements.
struct Waits {
  int64_t p99_ms = 0, longest_ms = 0;
  template <class V>
  void fields(V& v) const {
    v.field("p99_ms", p99_ms).field("longest_ms", longest_ms);
  }
};
/// The client sends every `every_ms`, but not while it waits. So a long wait also stands for the requests that it has
/// kept from being sent; otherwise a stall would be a single sample, and vanish in the percentile.
Waits waits_of(std::span<const int64_t> took_ms, int64_t every_ms);

/// What the drill `overload` has measured.
struct Overload {
  int64_t producers = 0;
  int64_t bytes = 0, bytes_rate = 0;  // acknowledged to those producers
  int64_t slowest_percent = 0;        // what the slowest of them got, against the mean
  Waits writes, commits;
  std::optional<int64_t> elections;  // none: the quorum did not tell
  int64_t leader_changes = 0, isr_shrinks = 0;
  std::vector<std::string> limits;  // in the words of the diagnosis

  /// Counts the changes of one topic that happened from `from_ms` on.
  void count(std::span<const LeaderChange> changes, int64_t from_ms);
  /// The promises that the cluster has broken, each as a sentence.
  std::vector<std::string> problems() const;
  /// The targets that it has missed. These also depend on what else the machine does.
  std::vector<std::string> notes() const;
  std::string text() const;

  template <class V>
  void fields(V& v) const {
    v.field("producers", producers).field("bytes", bytes).field("bytes_rate", bytes_rate);
    v.field("slowest_percent", slowest_percent).field("writes", writes).field("commits", commits);
    v.field("elections", elections).field("leader_changes", leader_changes).field("isr_shrinks", isr_shrinks);
    v.field("limits", limits);
  }
};

}  // namespace weir::drill
