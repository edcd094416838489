#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/util/lifetime.h"
#include "processor/host/link/job_bridge.h"
#include "processor/host/select/rows/cluster_tables.h"
#include "processor/host/select/rows/select_core.h"
#include "processor/host/table/script_trial.h"
#include "processor/job/fetch_turns.h"
#include "processor/job/values_source.h"

namespace weir::processor::host {

/// Compiles a SELECT over the records that its topics hold now. Topics whose records do not replace each other are read
/// from `since_ms` on. Errors: invalid_argument with the place in the script; unsupported for what only `weir sql` can
/// do.
Result<processor::CompiledJob> compile_select(const ClusterTables& script, WallMillis since_ms,
                                              const ScriptTrial& trial = {});
/// Makes a table read what its topic holds now, instead of what is to come.
void read_history(processor::Table& table, WallMillis since_ms = 0);

/// What a person can use in a SELECT:
/// {"tables":[{"name","columns":[{"name","type"},…]},…],"topics":["orders",…],"functions":["ABS",…]}.
std::string select_names(const std::vector<std::string>& scripts, const std::set<std::string>& topics,
                         const std::vector<OthersJob>& others = {});
/// In the form of SelectRun's result.
std::string listing_json(const TableListing& listing);

struct SelectLimits {
  size_t rows = 10'000, bytes = 8 << 20;  // of the result
  int64_t state_bytes = 128 << 20;        // of each operator
  Duration time = std::chrono::seconds(30);
};

/// Feeds a SelectCore from the node's partitions, on the thread of `ends.worker`. Works in short steps, so that
/// it can be ended at any time.
class SelectRun {
 public:
  /// The result is {"columns":[{"name","type"},…],"rows":[{…},…],"skipped":N,"first_skipped":"…","misfits":"…",
  /// "late":N,"records":N,"complete":true}. Rows beyond the limits are left out, and `complete` is false. Errors:
  /// unknown_topic_or_partition, limit_reached, request_timed_out, those of JobCore::add(). May destroy the run.
  using Done = std::function<void(Result<std::string>)>;
  SelectRun(BridgeEnds ends, std::shared_ptr<const processor::CompiledJob> query, processor::JobCoreOptions options,
            SelectLimits limits, Done done);

  void start(TableCopier copier);
  /// The record for which the run has failed, if a wider sample may help.
  const std::optional<UnfitRecord>& unfit() const { return select_.unfit(); }

 private:
  struct Partition {
    size_t input;
    PartitionId number;
  };
  /// What was fetched of a partition and waits for the core.
  struct Arrival {
    Partition at;
    std::vector<processor::FetchedBatches> batches;
  };
  void begin();
  void ask_for_turn(Partition at);
  void fetch(Partition at);
  void take_next();
  void fail_as_stalled();
  void step(const Status& last);
  void later(std::function<void()> next);
  /// False if the result is full.
  bool add(std::vector<processor::OutputRow> rows);
  void finish(Result<std::string> result);
  Result<std::string> result();

  io::Runtime& runtime_;
  const std::shared_ptr<const processor::CompiledJob> query_;
  const SelectLimits limits_;
  Done done_;
  BridgeSource topics_source_;
  processor::ValuesSource source_;
  SelectCore select_;
  processor::JobCore& core_ = select_.job();
  WallMillis start_ms_ = 0;                     // the processing time of all records
  std::vector<processor::TopicBounds> topics_;  // by input
  size_t described_ = 0;
  FetchTurns turns_;
  std::deque<Arrival> arrivals_;
  bool working_ = false;  // a step follows
  std::vector<processor::OutputRow> rows_;
  size_t bytes_ = 0;
  bool full_ = false;
  io::Timer timeout_;
  io::Timer stall_{[this] { fail_as_stalled(); }};  // armed while it waits for records
  Lifetime lifetime_;
};

}  // namespace weir::processor::host
