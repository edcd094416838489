#pragma once
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/ops/change_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// ROW_NUMBER() up to a limit without a window: the first rows of each PARTITION BY key, which change as records come.
/// Changes are given once for all records that arrive together: first all rows that go, then all that come. A row that
/// moves to another place or partition is then never there twice, so that the keys of the input still identify it.
class TopRows : public Operator {
 public:
  TopRows(const PlanNode& node, int64_t state_bytes_max);
  /// While set, a row is given even if it replaces an equal one: an earlier host may have written a third between them.
  /// The tables behind other plans have undo notes for that.
  void set_replaying(bool on) { gives_equal_ = on && !takes_back_ && !over_changes_; }

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  void flush(EvalContext& context) override;
  void hold_changes() override { holds_ = !ages_ && !may_drop_keys_; }
  void stop_holding_changes() override { holds_ = false; }
  bool can_expire() const override { return true; }
  void expire() override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, refused_rows_, held_rows_, bytes_}; }

 private:
  /// By place: the bytes of ORDER BY, then the lane and the number of the arrival.
  using Rows = std::map<std::string, std::string>;
  static int64_t cost(const Rows::value_type& row) {
    return static_cast<int64_t>(row.first.size() + row.second.size()) + 100;
  }
  /// One of the first rows: its values and, only with a TTL or gives_equal_, its place. A row that is written again
  /// then counts as changed, and so stays alive in the operators behind this one.
  using First = std::pair<std::string, std::string>;
  struct Coming {
    const std::string* key;
    std::string values;
    size_t number;
  };
  std::vector<First> first_of(const Rows& rows) const;
  void add(Rows& rows, std::string order, int64_t lane, std::string_view values);
  /// Takes back the rows of a partition that have gone, and appends those that have come.
  void compare(const std::string& key, const std::vector<First>& before, const std::vector<First>& now,
               std::vector<Coming>& coming, EvalContext& context);
  void take_back(Rows& rows, const std::string& order, std::string_view values);
  void erase(Rows& rows, Rows::iterator row);
  void give(const std::string& key, const std::string& values, size_t number, bool taken_back, EvalContext& context);

  size_t limit_;
  bool over_changes_, newest_first_, refuses_more_, takes_back_, number_needed_;
  // The last row to arrive replaces the one before it, which nobody needs to know. The state then only spares writing
  // equal rows and settles the order of partitions of the input, so a full state drops keys and refuses no row.
  bool may_drop_keys_;
  bool gives_equal_ = false;
  int64_t bytes_max_;
  RowKeys partition_, order_;
  KeptColumns kept_;
  GroupKeyCodec codec_;
  std::unordered_map<std::string, Rows> groups_;       // by key; never iterated but for checkpoints
  std::map<std::string, std::vector<First>> changed_;  // since the last flush(): the first rows before
  // The partition, values and place of rows that may be taken back, as many may be equal to ORDER BY. Never iterated.
  std::set<std::tuple<const Rows*, std::string_view, std::string_view>> by_values_;
  uint64_t arrivals_ = 0;
  int64_t held_rows_ = 0, bytes_ = 0, refused_rows_ = 0;
  bool holds_ = false;
  ChangeBuilder out_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
