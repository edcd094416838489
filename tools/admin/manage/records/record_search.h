#pragma once
#include <chrono>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "tools/admin/client/consumer.h"
#include "tools/admin/manage/records/record_query.h"

namespace weir::manage {

/// Reads the records that a query asks for, in bounded memory. A long search in order of time pauses between its
/// fetches, so that the brokers serve their producers first. It ends early when the client's `stop` is set.
class RecordSearch {
 public:
  /// A search is long after this.
  static constexpr int64_t kQuickBytes = 8 << 20;

  struct Progress {
    int64_t found = 0, bytes = 0;
    /// The partitions that are searched, and how many there are.
    std::vector<PartitionId> partitions;
    size_t partition_count = 0;
    /// What open transactions hide.
    std::vector<ScanRange> held_back;
    /// It waits for new records.
    bool live = false;
  };
  /// Returning false ends the search.
  using OnRecord = std::function<bool(PartitionId, const wire::RecordView&)>;

  RecordSearch(client::Client& client, RecordQuery query, RecordDecoder& decoder)
      : client_(client), decoder_(decoder), query_(std::move(query)) {}

  /// Calls `on_step` once the query has proved valid, and after each fetch. Errors: invalid_argument, and the client's.
  Status run(OnRecord on_record, std::function<void()> on_step);

  const Progress& progress() const { return progress_; }
  /// How much is read, from 0 to 1.
  double share_done() const;
  /// Continues the search after the last record that was handed out; empty if nothing is left.
  std::string cursor() const { return cursor_text(rest()); }

 private:
  using Clock = std::chrono::steady_clock;
  using Offsets = std::map<TopicPartition, Offset>;

  std::vector<TopicPartition> named(const std::vector<PartitionId>& partitions) const;
  /// `readable` has the ends of what this search may read.
  Result<Offsets> offsets_at(const RecordBound& bound, const Offsets& starts, const Offsets& ends,
                             const Offsets& readable);
  /// Where the last `-count` records of the range begin.
  Result<Offset> offset_of_last(const ScanRange& range, int64_t count);
  Result<std::vector<ScanRange>> plan(const std::vector<PartitionId>& partitions);
  Status scan(std::vector<ScanRange> ranges);
  Status scan_in_order();
  Result<OrderedScan::Fetched> fetch(PartitionId partition, Offset from, int32_t bytes_max);
  Status scan_as_fetched();
  Status follow(const std::vector<PartitionId>& partitions);
  Status follow_new_partitions(client::Consumer& consumer);
  /// Hands out the records of one fetch that lie below `ends`.
  Status poll(client::Consumer& consumer, const std::map<PartitionId, Offset>& ends);

  std::vector<ScanRange> rest() const { return ordered_ ? ordered_->rest() : ranges_; }
  bool accepts(const wire::RecordView& record) const;
  bool emit(PartitionId partition, const wire::RecordView& record);
  bool is_over() const;
  void pause_after(Clock::duration work) const;
  Error stalled(PartitionId partition, Offset offset) const;

  client::Client& client_;
  RecordDecoder& decoder_;
  const RecordQuery query_;
  RecordFilter filter_;
  OnRecord on_record_;
  std::function<void()> on_step_;
  Progress progress_;
  std::vector<ScanRange> ranges_;  // what is left, unless ordered_ has it
  std::optional<OrderedScan> ordered_;
  double offsets_planned_ = 0;
  std::map<PartitionId, Offset> new_from_;  // where the records begin that the plan does not cover
  Status missing_offset_;  // reported after the records of the other partitions, unless these are enough
  bool satisfied_ = false;
};

}  // namespace weir::manage
