#pragma once
#include <deque>
#include <memory>
#include <unordered_map>
#include <vector>

#include "processor/expr/arena.h"
#include "processor/ops/aggregates.h"

namespace weir::processor {

/// The state of some rows, which it frees at its end.
class OwnedState {
 public:
  explicit OwnedState(Aggregates& aggregates) : aggregates_(&aggregates), words_(new uint64_t[aggregates.words()]()) {}
  ~OwnedState() {
    if (words_) aggregates_->release(words_.get());
  }
  OwnedState(OwnedState&&) = default;
  OwnedState& operator=(OwnedState&&) = delete;

  uint64_t* words() { return words_.get(); }
  const uint64_t* words() const { return words_.get(); }
  void add(const OwnedState& other) { aggregates_->merge(words(), other.words()); }

 private:
  Aggregates* aggregates_;
  std::unique_ptr<uint64_t[]> words_;
};

/// The rows before the current one that an OVER clause looks at, as a queue of states whose sum is known at any time.
/// Aggregates can be merged but not taken back, so the older part keeps for each state the sum from there on, and the
/// newer part one sum. A state moves once from the newer to the older part: two merges for each row on average.
///
/// For COUNT(DISTINCT …) those sums would take quadratic memory. If all other aggregates can take rows back without
/// rounding, the frame slides instead: it has no older part, and counts how many of its states have each value.
class Frame {
 public:
  struct Entry {
    int64_t time;
    OwnedState state;
  };
  explicit Frame(Aggregates& aggregates) : aggregates_(aggregates), sum_(std::make_unique<OwnedState>(aggregates)) {}

  /// Adds the newest rows. Without `keep` they can never be dropped.
  void push(int64_t time, OwnedState state, bool keep);
  size_t size() const { return older_.size() + newer_.size(); }
  int64_t oldest_time() const { return older_.empty() ? newer_.front().time : older_.front().time; }
  int64_t newest_time() const { return newer_.empty() ? older_.back().time : newer_.back().time; }
  /// False if the aggregates have outgrown `bytes_max` by far, which leaves the frame useless.
  [[nodiscard]] bool pop_oldest(int64_t bytes_max);
  /// Sets row 0 of `out` to the aggregates `wanted` over all rows in the frame. Strings are copied into `texts`.
  void finish(const std::vector<size_t>& wanted, std::vector<Vector>& out, Arena& texts) const;

  void save(StateWriter& out) const;
  bool load(StateReader& in);

 private:
  bool slides() const { return !counts_.empty(); }
  bool can_slide() const;
  void slide(const OwnedState& state, bool enters);

  Aggregates& aggregates_;
  std::deque<Entry> older_;                                    // each state is the sum from there to the end of older_
  std::deque<Entry> newer_;                                    // each state is that of its own rows
  std::unique_ptr<OwnedState> sum_;                            // of newer_, and of the rows that are not kept
  std::vector<std::unordered_map<uint64_t, int64_t>> counts_;  // by aggregate; they replace DISTINCT in sum_
};

}  // namespace weir::processor
