#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/host/select/rows/cluster_tables.h"
#include "processor/job/core/job_core.h"
#include "processor/source.h"

namespace weir::processor::host {

/// A SELECT without I/O, for the node and for `weir sql`. After begin(), the caller gives job() the records of the
/// partitions that have not ended, and calls step(), until job() has finished.
class SelectCore {
 public:
  /// Rows that change are given by step(), or kept for take_final_rows(). Their order applies where ORDER BY has none.
  enum class Changes : uint8_t { given, kept_by_key, kept_by_arrival };
  SelectCore(const std::shared_ptr<const CompiledJob>& query, Changes changes, JobCoreOptions options = {});

  /// Takes the topic of each input. `now` is the processing time of the records that follow.
  Status begin(const std::vector<TopicBounds>& topics, WallMillis now);
  /// Errors: that of unfit(), among others.
  Result<std::vector<OutputRow>> step(WallMillis now);
  /// Also for a query that is stopped before its end.
  Result<std::vector<OutputRow>> take_final_rows();

  JobCore& job() { return job_; }
  bool keeps_rows() const { return changes_ != Changes::given; }
  size_t kept_bytes() const { return kept_bytes_; }
  const std::string& first_left_out() const { return left_out_.first(); }
  const std::optional<UnfitRecord>& unfit() const { return left_out_.unfit(); }

 private:
  struct Kept {
    size_t arrival = 0;
    std::string value;  // empty if it is deleted
  };
  /// Errors: as step().
  Result<std::vector<OutputRow>> take_rows();
  void keep(std::vector<OutputRow>& changes);
  Status keep_held_rows();

  const Changes changes_;
  JobCore job_;
  LeftOut left_out_;
  std::map<std::string, Kept> kept_;     // by key
  std::vector<OutputRow> whole_result_;  // instead, if the steps have given all rows at once, and so in their order
  size_t kept_bytes_ = 0;
};

}  // namespace weir::processor::host
