#pragma once
#include <string>
#include <unordered_map>
#include <vector>

#include "processor/ops/batch_builder.h"
#include "processor/ops/kept_columns.h"
#include "processor/ops/late_marks.h"
#include "processor/ops/operator.h"
#include "processor/ops/row_keys.h"
#include "processor/ops/window_rows.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// FOR SYSTEM_TIME AS OF: joins each row of the left input with the version of the right one's row that was valid at
/// its time. The watermark brings both inputs into the order of their times, so one version of each key is enough.
///
/// A late row counts one millisecond after the watermark before it. So a late version is valid from then on, unless a
/// newer one is known, and a late row on the left finds the present version, or none if that is newer than the row.
class TemporalJoin : public Operator {
 public:
  TemporalJoin(const PlanNode& node, int64_t state_bytes_max);
  /// The versions are events of Debezium, which fills in the values that a database has not logged.
  void expect_placeholders() { has_placeholders_ = true; }

  void prepare(int port, const RowBatch& rows, EvalContext& context) override;
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return sides_[0].rows.due(); }
  void watermark(int64_t w, EvalContext& context) override;
  bool can_expire() const override { return true; }
  void expire() override;
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  OperatorStats stats() const override {
    return {0, progress_.refused_rows, budget_.rows + static_cast<int64_t>(versions_.size()), budget_.bytes,
            progress_.late_rows};
  }

 private:
  struct Side {
    Side(const PlanNode& node, int port, WindowRows::Budget& budget);
    RowKeys keys;
    Evaluator time;
    KeptColumns kept;
    WindowRows rows;  // by the time at which they count, as windows of one millisecond
    // Of the current batch.
    std::vector<const Vector*> kept_columns;
    const Vector* times = nullptr;
  };
  struct Version {
    bool exists = false;
    int64_t time = INT64_MIN, lane = INT64_MIN;
    std::string values;
    int64_t last_time = INT64_MIN;  // of the key's last record
    int64_t waiting = 0;            // records that do not count yet
  };
  static int64_t cost(const std::string& key, const Version& v) {
    return static_cast<int64_t>(sizeof(Version) + key.size() + v.values.size()) + 60;
  }
  void hold_version(const RowBatch& rows, size_t i, const std::string& key, int64_t w);
  void take_versions(WindowRows::Window at);
  void join(WindowRows::Window at, EvalContext& context);
  /// Sends the rows joined so far, which point into versions and held rows, and drops the latter.
  void send(EvalContext& context);

  bool outer_, has_placeholders_ = false;
  WindowRows::Budget budget_;
  Side sides_[2];
  std::unordered_map<std::string, Version> versions_;  // by key; never iterated but for checkpoints
  std::vector<WindowRows::Window> joined_;             // to be dropped by send()
  BatchBuilder out_;
  LateMarks late_;
  EventTimeProgress progress_;
};

}  // namespace weir::processor
