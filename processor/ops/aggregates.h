#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "processor/aggregates/kernel.h"
#include "processor/keys/value_set.h"
#include "processor/state/checkpoint_version.h"

namespace weir::processor {

/// The aggregates of a GROUP BY in the script that has written a checkpoint, if they are others than now.
struct StoredAggregates {
  std::vector<AggregateCall> calls;
  std::vector<std::optional<size_t>> places;  // of each among the present ones; none: it was removed
};

/// The aggregates of one GROUP BY. A group's state is words() 64-bit words, in which each aggregate has its own
/// (aggregates/kernel.h); zeroed words are the state of no rows. What the words point to is freed only by release().
class Aggregates {
 public:
  /// `texts_in_states`: save() writes the strings of DISTINCT into each state, which then needs no dictionary.
  explicit Aggregates(std::vector<AggregateCall> calls, bool texts_in_states = false);
  Aggregates(const Aggregates&) = delete;  // the states count their memory here

  size_t words() const { return words_; }
  size_t size() const { return calls_.size(); }
  const AggregateCall& call(size_t i) const { return calls_[i]; }
  const std::vector<AggregateCall>& calls() const { return calls_; }
  /// True if rounding depends on the order of the rows. Each lane (ops/operator.h) then keeps its own states, which are
  /// merged in the order of the lanes.
  bool order_matters() const;

  /// Announces the rows [0, n) of a lane, which the following updates are about.
  void arrive(int64_t lane, size_t n);
  /// Adds rows [0, n) to the states of aggregate `i`, skipping null states. `argument` is null for COUNT(*), `filter`
  /// may be null.
  void update(size_t i, const Vector* argument, const Vector* filter, uint64_t* const* states, size_t n);
  void merge(uint64_t* into, const uint64_t* from);
  /// Takes rows out of a state again; `from` is the state of these rows alone. Only if all kernels can do that.
  void take_back(uint64_t* into, const uint64_t* from);
  /// The same two for aggregate `i` alone, whose words begin at word(i).
  void merge(size_t i, uint64_t* into, const uint64_t* from);
  void take_back(size_t i, uint64_t* into, const uint64_t* from);
  size_t word(size_t i) const { return parts_[i].word; }
  void release(uint64_t* state);
  /// Writes the result to `out[row]`. Strings point into the state.
  void finish(size_t i, const uint64_t* state, Vector& out, size_t row) const;

  void save(const uint64_t* state, StateWriter& out) const;
  /// Lets load() read states of these aggregates. One that they lack has the state of no rows.
  void expect_stored(StoredAggregates stored);
  /// False if the bytes are not a valid state. As after update(), the state needs release().
  bool load(uint64_t* state, StateReader& in, StateVersion version = StateVersion::current);

  /// What the states share is checkpointed before them: the strings of DISTINCT, each of which is stored once while the
  /// states hold its id, and the number of rows that have arrived in each lane.
  void save_dictionary(StateWriter& out) const;
  void load_dictionary(StateReader& in, StateVersion version = StateVersion::current);
  /// Takes over the strings of `other`, whose first aggregates are these. `each`, as below, visits its states, which
  /// can then be merged here.
  using Visit = std::function<void(uint64_t*)>;
  void take_texts(const Aggregates& other, const std::function<void(const Visit&)>& each);
  /// Drops all strings. Only when no state uses any.
  void clear_dictionary();
  /// Drops strings that no state uses any more, once the dictionary has grown enough. `each` must call its argument
  /// with every state.
  void sweep_dictionary(const std::function<void(const Visit&)>& each);

  /// Estimated bytes of the sets and strings of all live states; depends only on their contents.
  int64_t external_bytes() const { return external_bytes_ + static_cast<int64_t>(dictionary_.bytes()); }

 private:
  struct Part {
    const AggregateKernel* kernel;
    size_t word;  // the first of its words
    AggregateContext context;
    bool texts;  // DISTINCT on strings
  };

  Part part_of(const AggregateCall& call, size_t word);
  void load(const Part& part, uint64_t* words, StateReader& in, StateVersion version);

  std::vector<AggregateCall> calls_;
  std::optional<StoredAggregates> stored_;
  std::vector<Part> parts_;  // parallel to calls_
  size_t words_ = 0;
  StringDictionary dictionary_;
  size_t swept_bytes_ = 0;
  bool texts_in_states_;
  int64_t external_bytes_ = 0;
  bool counts_rows_ = false;             // a result is defined by the order of arrival
  std::map<int64_t, uint64_t> arrived_;  // by lane: its rows so far, with those of this batch
  int64_t lane_ = 0;                     // of this batch
  uint64_t first_position_ = 0;
};

}  // namespace weir::processor
