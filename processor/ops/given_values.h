#pragma once
#include <map>
#include <span>
#include <string>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/ops/journal.h"
#include "processor/ops/kept_columns.h"

namespace weir::processor {

/// Decides which rows of a stamp or a lookup get a new value. A row that comes again after a restart gets the one in
/// the journal, and a row that is taken back gets the one that it had.
class GivenValues {
 public:
  using Given = JournalTape::Given;
  /// The first `inputs` columns of the node are those of its input. `tape` is null if the job has no journal.
  GivenValues(const PlanNode& node, size_t inputs, JournalTape* tape, int64_t state_bytes_max);

  /// Begins a batch, and returns the rows whose values the caller has to set. `keys`: by row, or empty. It changes no
  /// state.
  std::span<const uint16_t> find(const RowBatch& rows, std::span<const std::string> keys = {});
  Given& of(size_t row) { return values_[source_[row]]; }
  /// Called before the rows of the last find() are sent on, and after it.
  void note(bool numbered);
  void keep(const RowBatch& rows, KeyAges* ages);

  bool keeps() const { return memory_.keeps; }
  void expire(KeyAges& ages);
  void save(StateWriter& out) const;
  bool load(StateReader& in);
  OperatorStats stats() const { return {0, refused_rows_, std::ssize(kept_), bytes_}; }

 private:
  struct Kept {
    std::string value;
    uint64_t number = 0;
  };
  /// What the batch has done so far to the rows that are equal to one.
  struct Pending {
    size_t taken_back = 0;  // This many of the kept rows were taken back.
    std::vector<uint16_t> added;
  };
  bool find_old(size_t row, Pending& pending);
  static int64_t cost(const std::string& row, const Kept& kept) {
    return std::ssize(row) + std::ssize(kept.value) + 128;
  }

  const ValueMemory memory_;
  JournalTape* const tape_;
  const int64_t bytes_max_;
  const KeptColumns columns_;
  const GroupKeyCodec codec_;
  std::map<std::string, std::vector<Kept>> kept_;  // by the contents of the row
  int64_t bytes_ = 0, refused_rows_ = 0;
  // By row of the batch:
  std::vector<Given> values_;
  std::vector<uint16_t> source_;  // itself, or the row of this batch that it takes back
  std::vector<uint64_t> streams_;
  std::vector<std::string> contents_;
  std::vector<uint16_t> new_rows_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
