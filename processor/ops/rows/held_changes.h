#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/keys/group_key.h"
#include "processor/ops/change_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/operator.h"

namespace weir::processor {

/// Stands between a table and a window over rows that change. It holds each record until all partitions have passed the
/// watermark that its own partition had before it. So the changes that a window sees depend only on the logs.
class HeldChanges : public Operator {
 public:
  HeldChanges(const PlanNode& node, int64_t state_bytes_max);

  void prepare(int /*port*/, const RowBatch& /*rows*/, EvalContext& /*context*/) override {}
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override;
  void watermark(int64_t w, EvalContext& context) override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override { return {0, progress_.refused_rows, std::ssize(rows_), bytes_}; }

 private:
  struct Place {
    int64_t watermark, lane;
    auto operator<=>(const Place&) const = default;
  };
  struct Row {
    std::string values;
    uint8_t taken_back;
  };
  static int64_t cost(std::string_view values) { return std::ssize(values) + 100; }
  void hold(Place place, std::string_view values, uint8_t taken_back);

  const int64_t bytes_max_;
  KeptColumns kept_;
  GroupKeyCodec codec_;
  std::multimap<Place, Row> rows_;  // those of one place in the order of their records
  EventTimeProgress progress_;
  int64_t bytes_ = 0;
  ChangeBuilder out_;
  std::vector<uint8_t> scratch_;
};

}  // namespace weir::processor
