#pragma once
#include <map>
#include <string>
#include <vector>

#include "processor/job/topic_search.h"
#include "processor/monitor/results/result_series.h"

namespace weir::processor::monitor {

/// The rows of a job whose windows end in (from_ms, to_ms], from its output topic. The windows of a key that end in
/// the same step become one row, so that the result stays small for any range.
///
/// The result has `keys`, `metrics` and `rows`: [{"key":[…],"start_ms","end_ms","windows","mean":[…],"max":[…]}], by
/// key and time. The times are those of the step's last window.
class ResultSearch final : public TopicSearch {
 public:
  /// Keys for whose steps there might be no room are left out, with the caveat "keys".
  static constexpr int64_t kRowsMax = 50'000, kStepsMax = 2000;

  /// Precondition: the range has 1 to kStepsMax steps.
  ResultSearch(ResultTable table, WallMillis from_ms, WallMillis to_ms, int64_t step_ms)
      : TopicSearch(table.topic, from_ms + 1), table_(std::move(table)), to_ms_(to_ms), step_ms_(step_ms) {}

 private:
  struct Sum {
    double sum = 0, max = 0;
    int64_t count = 0;
    void add(std::optional<double> value);
  };
  struct Step {
    service::SeriesRow last;   // a row of the same window replaces it
    std::vector<Sum> earlier;  // by metric
    int64_t windows = 1;
  };
  void read(PartitionId partition, const Buffer& batches, Partition& at) override;
  void add(service::SeriesRow row);
  void write(JsonWriter& out, std::vector<std::string>& caveats) override;

  const ResultTable table_;
  const WallMillis to_ms_;
  const int64_t step_ms_;
  std::map<std::vector<std::string>, std::map<int64_t, Step>> keys_;
  bool keys_left_out_ = false;
};

}  // namespace weir::processor::monitor
