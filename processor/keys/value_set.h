#pragma once
#include <bit>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "base/util/huge_pages.h"
#include "base/util/prefetch.h"
#include "processor/expr/arena.h"

namespace weir::processor {

/// A hash whose low bits depend on all bits of the value: on those of small integers as well as on those of doubles
/// without a fraction, which end in zeros.
inline uint64_t spread_bits(uint64_t v) {
  v = (v ^ v >> 32) * 0x9E3779B97F4A7C15ull;
  return v ^ v >> 32;
}

/// A set of 64-bit values with open addressing.
class ValueSet {
 public:
  /// True if the value is new.
  bool insert(uint64_t v);
  /// Starts to load the memory that insert(v) will need.
  void prefetch(uint64_t v) const {
    if (!slots_.empty()) weir::prefetch(&slots_[spread_bits(v) & (slots_.size() - 1)]);
  }
  size_t size() const { return count_ + has_free_; }
  template <class F>
  void each(F&& f) const {
    if (has_free_) f(kFree);
    for (uint64_t v : slots_)
      if (v != kFree) f(v);
  }

 private:
  static constexpr uint64_t kFree = 0x7FF8DEADBEEF0001;  // marks a free slot; the value itself is kept in has_free_
  uint64_t& slot_for(uint64_t v);
  void grow();
  std::vector<uint64_t> slots_;
  size_t count_ = 0;
  bool has_free_ = false;
};

/// A multiset of reals: the state of PERCENTILE. Up to kCountedMax different values are counted in a hash table. With
/// more, new values are appended and occasionally sorted into runs of (value, count), so that memory use depends on the
/// number of different values. Queries sort too, so even const functions may change the size; `account`, if given,
/// always includes the current bytes(). Zeros are equal, and so are NaNs, which come last.
class ValueBag {
 public:
  using Run = std::pair<double, uint64_t>;

  explicit ValueBag(int64_t* account = nullptr) : account_(account) {}
  ~ValueBag() {
    if (account_) *account_ -= charged_;
  }
  ValueBag(const ValueBag&) = delete;
  ValueBag& operator=(const ValueBag&) = delete;

  void add(double v);
  /// Starts to load the memory that add(v) will need.
  void prefetch(double v) const {
    if (!counts_.empty()) weir::prefetch(&counts_[spread_bits(std::bit_cast<uint64_t>(v)) & (counts_.size() - 1)]);
  }
  void merge(const ValueBag& other);
  /// Restores the next run of a checkpoint. False if it is out of order or has a count of 0.
  bool append_run(double v, uint64_t times);
  uint64_t size() const { return total_; }
  /// Approximate memory use.
  size_t bytes() const { return (2 * distinct_ + runs_.size()) * sizeof(Run) + recent_.size() * 8; }
  /// Interpolates linearly at position (n - 1) * fraction. Precondition: not empty.
  double percentile(double fraction) const;
  /// (value, count) in ascending order.
  std::vector<Run> runs() const;

 private:
  static constexpr size_t kCountedMax = 1024;
  bool counted() const { return runs_.empty(); }  // there are at most kCountedMax different values
  void count(double v, uint64_t times);
  void grow();
  const std::vector<Run>& sorted(std::vector<Run>& scratch) const;
  static void join_equal(std::vector<Run>& runs);
  void compact() const;
  void settle() const;

  std::vector<Run> counts_;  // a hash table of about 2 * distinct_ slots; free ones have a count of 0
  size_t distinct_ = 0;      // used slots
  mutable std::vector<Run> runs_;
  mutable std::vector<double> recent_;
  uint64_t total_ = 0;
  double last_restored_ = 0;
  int64_t* account_;
  mutable int64_t charged_ = 0;  // this bag's share of `*account_`
};

/// Maps strings to ids 0, 1, 2 …
class StringDictionary {
 public:
  uint32_t id_of(std::string_view s) { return id_of(s, hash_of(s)); }
  /// The ids of `n` strings, n <= kBlock. Their memory is loaded in parallel, so this is faster than one by one.
  static constexpr size_t kBlock = 64;
  void ids_of(const std::string_view* strings, size_t n, uint32_t* ids);
  std::string_view text(uint32_t id) const { return texts_[id]; }
  size_t size() const { return texts_.size(); }
  size_t bytes() const { return arena_.used() + texts_.size() * 48; }
  void clear();
  void swap(StringDictionary& other);

 private:
  struct Slot {
    uint32_t tag;      // bits of the hash, and in the lowest byte the size of the text, up to 255
    uint32_t next_id;  // id + 1; 0: free
    uint64_t text;     // the text itself if it fits, which saves a wait for the memory; otherwise its address

    static Slot of(std::string_view s, uint64_t hash, uint32_t next_id);
    bool holds_text() const { return (tag & 0xFF) <= sizeof text; }
  };
  static uint64_t hash_of(std::string_view s);
  uint32_t id_of(std::string_view s, uint64_t hash);
  void grow();
  huge_pages::Vector<Slot> slots_;
  huge_pages::Vector<std::string_view> texts_;
  Arena arena_;
};

}  // namespace weir::processor
