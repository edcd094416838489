#pragma once
#include <array>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/keys/key_map.h"
#include "processor/ops/change_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// Joins two tables whose rows may come and go at any time: keeps all rows of both, and gives and takes back what
/// follows from each change. An outer join also takes back the row without a match when the first match comes; a semi
/// or anti join gives the rows on the left alone. Of tables that only grow, an inner or semi join only grows, too.
class TableJoin : public Operator {
 public:
  TableJoin(const PlanNode& node, int64_t state_bytes_max);

  /// All rows of this input have been flushed, and no checkpoint follows. The other input's rows need not wait for any.
  void end_input(int port) { sides_[1 - port].is_kept = ages_ || sides_[port].outer || sides_[port].semi; }

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void unseen(int port, const UnseenRow& row, EvalContext& context) override;
  void flush(EvalContext& context) override;
  bool can_expire() const override { return true; }
  void expire() override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, refused_rows_, held_rows_, bytes_}; }

 private:
  struct Count {
    int64_t times = 0;    // how often the row is there
    int64_t matches = 0;  // rows of the other side that it is joined with; only if the join has a condition
  };
  using Rows = std::map<std::string, Count, std::less<>>;
  struct Group {
    Rows rows;
    int64_t size = 0;  // equal rows included
    bool empty() const { return rows.empty(); }
  };
  struct Side {
    Side(const PlanNode& node, int port);
    RowKeys keys;
    KeptColumns kept;
    GroupKeyCodec codec;
    bool outer;  // rows without a match are given
    bool semi;   // rows with a match are given once
    bool is_kept = true;
    KeyMap<Group> groups;
  };
  /// The values of a row on each side; a side without one gives NULLs.
  using Pair = std::array<std::optional<std::string_view>, 2>;
  struct Change {
    int port;
    bool taken_back, null_key;
    std::string_view key, values;  // in change_bytes_
    uint64_t hash;
  };
  static int64_t cost(std::string_view key, std::string_view values) {
    return static_cast<int64_t>(key.size() + values.size()) + 160;
  }
  /// The key under which a row ages. Its mark says that a match of the row has expired: as in Flink, the row then still
  /// counts as one that has a match.
  static std::string age_key(int port, std::string_view key, std::string_view values) {
    return std::string(1, static_cast<char>(port)).append(key).append(values);
  }
  void mark_partners(int port, std::string_view key);
  void expect_partners(size_t next);
  void apply(const Change& change, EvalContext& context);
  Group* keep(Side& side, const Change& change);
  std::vector<Rows::value_type*> matches_of(const Change& change, Rows& partners, EvalContext& context);
  void count_matches(const Change& change, const Rows::value_type& partner, int64_t before, int64_t now,
                     EvalContext& context);
  void give(uint64_t hash, const Pair& rows, int64_t times, bool taken_back, EvalContext& context);
  /// Sets a row to the columns of a pair. Texts point into `rows`, or into `copies`.
  void fill(const Pair& rows, std::vector<Vector>& columns, size_t at, Arena* copies = nullptr) const;

  int64_t bytes_max_;
  size_t left_columns_, columns_;
  bool gives_pairs_, nulls_equal_;
  Side sides_[2];
  std::optional<Evaluator> condition_;
  BatchBuilder pairs_;           // for which the condition is evaluated
  std::vector<Change> changes_;  // since the last flush()
  Arena change_bytes_;
  int64_t held_rows_ = 0, bytes_ = 0, refused_rows_ = 0;
  ChangeBuilder out_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
