#pragma once
#include <cmath>
#include <cstdint>
#include <cstring>
#include <limits>
#include <string>

#include "base/util/codec.h"
#include "processor/aggregates/call.h"
#include "processor/expr/vector.h"

namespace weir::processor {

class StringDictionary;

/// What a kernel's functions get besides states.
struct AggregateContext {
  const AggregateCall* call;
  int64_t* external_bytes;  // estimated memory that the words of all states point to; kernels keep it up to date
  StringDictionary* texts;  // of DISTINCT
};

/// The rows of one update, all of one lane (ops/operator.h). Row i goes to `states[i]`, where the aggregate's words
/// begin at `word`, and is number `first_position` + i of its lane.
struct AggregateInput {
  const Vector* argument;   // null for COUNT(*)
  const Vector* filter;     // may be null
  uint64_t* const* states;  // null: the row does not count
  size_t count;
  size_t word;
  int64_t lane;
  uint64_t first_position;

  /// Calls f(words, row) for every row that has a state and passes the filter.
  template <class F>
  void each_row(F&& f) const {
    for (size_t i = 0; i < count; ++i)
      if (states[i] && (!filter || (!filter->null[i] && filter->ints[i]))) f(states[i] + word, i);
  }
  /// The same without the rows where the argument is null.
  template <class F>
  void each_value(F&& f) const {
    const uint8_t* null = argument->null.data();
    if (filter) {
      each_row([&](uint64_t* words, size_t i) {
        if (!null[i]) f(words, i);
      });
      return;
    }
    for (size_t i = 0; i < count; ++i)
      if (states[i] && !null[i]) f(states[i] + word, i);
  }
};

inline constexpr size_t kAggregateWordsMax = 4;

/// What the order of a group's rows means to its result.
enum class RowOrder : uint8_t {
  none,     // nothing
  lanes,    // rounding depends on it: each lane keeps its own states, which are merged in the order of the lanes
  arrival,  // the result is defined by it: states remember the lanes and positions of their rows
};

/// How one aggregate is computed for arguments of one kind. A state is `words` 64-bit words; zeroed words are the state
/// of no rows. All can be merged: state(A then B) = merge(state(A), state(B)), apart from the rounding of reals.
struct AggregateKernel {
  size_t words;
  RowOrder order = RowOrder::none;
  void (*update)(const AggregateContext& context, const AggregateInput& input);
  void (*merge)(const AggregateContext& context, uint64_t* into, const uint64_t* from);
  /// Sets row `row` of `out`, which is null. Strings point into the state.
  void (*finish)(const AggregateContext& context, const uint64_t* state, Vector& out, size_t row);
  void (*save)(const AggregateContext& context, const uint64_t* state, StateWriter& out);
  /// Fails the reader if the bytes are not a valid state, which needs release() even then.
  void (*load)(const AggregateContext& context, uint64_t* state, StateReader& in);
  /// Frees what the words point to; null if they point to nothing.
  void (*release)(const AggregateContext& context, uint64_t* state) = nullptr;
  /// Takes rows out of a state again; `from` is the state of these rows alone. Null: the aggregate cannot do that.
  void (*take_back)(const AggregateContext& context, uint64_t* into, const uint64_t* from) = nullptr;
  /// Gives the same results and can take rows back, but needs more memory; null: there is none.
  const AggregateKernel* over_changes = nullptr;
};

/// Lets an aggregate take rows back, in return for memory. False if it cannot.
bool follow_changes(AggregateCall& call);

extern const AggregateKernel kCountKernel;     // of COUNT
extern const AggregateKernel kDistinctKernel;  // of every aggregate with DISTINCT

inline double real_of(uint64_t word) {
  double d;
  std::memcpy(&d, &word, 8);
  return d;
}
inline uint64_t word_of(double d) {
  uint64_t word;
  std::memcpy(&word, &d, 8);
  return word;
}

/// The same for all zeros and for all NaNs, which are equal to DISTINCT.
inline uint64_t distinct_word_of(double d) {
  return word_of(d == 0 ? 0 : std::isnan(d) ? std::numeric_limits<double>::quiet_NaN() : d);
}

/// The object that a word points to, null for the state of no rows.
template <class T>
T*& pointer(uint64_t* word) {
  return *reinterpret_cast<T**>(word);
}
template <class T>
const T* pointer(const uint64_t* word) {
  return *reinterpret_cast<T* const*>(word);
}
/// Estimated bytes of such an object without its contents.
inline constexpr int64_t kObjectBytes = 64;

/// release() of kernels whose first word points to an object with bytes(), or to a string.
template <class T>
void release_object(const AggregateContext& context, uint64_t* s) {
  auto*& object = pointer<T>(s);
  if (object) *context.external_bytes -= kObjectBytes + object->bytes();
  delete object;
  object = nullptr;
}
inline void release_text(const AggregateContext& context, uint64_t* s) {
  auto*& text = pointer<std::string>(s);
  if (text) *context.external_bytes -= kObjectBytes + static_cast<int64_t>(text->size());
  delete text;
  text = nullptr;
}

/// Sets a result in the width of its type.
inline void set_integer(Vector& out, size_t row, int64_t v) {
  out.null[row] = 0, out.ints[row] = wrap_to(out.type.kind, v);
}
inline void set_real(Vector& out, size_t row, double v) {
  out.null[row] = 0;
  out.reals[row] = out.type.kind == TypeKind::float_ ? static_cast<double>(static_cast<float>(v)) : v;
}

/// finish(), save() and load() of kernels with a value and a count.
void finish_value_and_count(const AggregateContext& context, const uint64_t* state, Vector& out, size_t row);
void save_value_and_count(const AggregateContext& context, const uint64_t* state, StateWriter& out);
void load_value_and_count(const AggregateContext& context, uint64_t* state, StateReader& in);

}  // namespace weir::processor
