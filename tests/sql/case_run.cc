#include "tests/sql/case_run.h"

#include <algorithm>

#include "base/util/check.h"
#include "base/util/rng.h"
#include "base/wire/record_batch.h"
#include "processor/job/core/job_core.h"
#include "processor/job/savepoints/state_match.h"
#include "processor/job/scan/scan_stage.h"
#include "processor/source.h"
#include "processor/sql/binders/binder.h"
#include "processor/table/values.h"

namespace weir::processor {
namespace {

/// Batches that the job's workers read by themselves.
class Stored final : public StoredBatches {
 public:
  explicit Stored(Buffer bytes) : bytes_(std::move(bytes)) {}
  size_t size() const override { return bytes_.size(); }
  Status read(Bytes into) override {
    std::copy_n(bytes_.data(), bytes_.size(), into.data());
    return {};
  }

 private:
  const Buffer bytes_;
};

/// What the leader of a partition gives the job's host for these batches (rows or groups), or their place in a file.
FetchedBatches scanned(const std::shared_ptr<const CompiledJob>& job, const JobCore& core, FetchedBatches batches,
                       SplitMix64& random) {
  if (!core.scan_plan(batches.input)) return batches;
  ScanPlan plan = *core.scan_plan(batches.input);
  if (random.chance(1, 3)) plan.to_windows.clear();
  if (random.chance(1, 3))
    return {batches.input, batches.partition, {}, nullptr, false, std::make_shared<Stored>(batches.bytes)};
  const PartitionProgress& at = core.partitions(batches.input)[static_cast<size_t>(batches.partition)];
  auto rows = ScanStage(job, static_cast<size_t>(batches.input), plan)
                  .scan({batches.partition, at.next_offset, at.end_offset, {batches.bytes}});
  if (!rows) return batches;
  CHECK(check_scanned_rows(*rows, plan, at.next_offset).ok(), "rows that a leader has written");
  return {batches.input, batches.partition, std::move(*rows), nullptr, true};
}

/// The same script as a new job that starts from a savepoint.
Result<std::shared_ptr<const CompiledJob>> successor_of(const CompiledJob& job) {
  TRY_ASSIGN(CompiledJob next, compile("SET 'execution.state-recovery.path' = 's';" + job.sql));
  if (const std::string why = state_mismatch(job, next); !why.empty())
    return Error(ErrorCode::invalid_argument, "savepoint", why);
  return std::make_shared<const CompiledJob>(std::move(next));
}

}  // namespace

Result<std::vector<OutputRow>> run_case(const CaseFile& file, std::shared_ptr<const CompiledJob> job,
                                        const Schedule& schedule) {
  std::shared_ptr<const CompiledJob> other;  // takes turns with `job`
  if (schedule.interruption == Interruption::savepoint) {
    TRY_ASSIGN(other, successor_of(*job));
  }
  auto core = std::make_unique<JobCore>(job);
  std::vector<const std::vector<Lines>*> logs;
  static const std::vector<Lines> kEmpty(1), kOneRecord{{"{}"}};
  for (const InputPlan& input : job->inputs) {
    auto at = file.input.find(input.table.topic);
    const bool values = input.table.topic == kValuesTopic;
    logs.push_back(values ? &kOneRecord : at == file.input.end() ? &kEmpty : &at->second);
    std::vector<PartitionProgress> progress(logs.back()->size());
    for (size_t p = 0; p < progress.size(); ++p) progress[p].end_offset = static_cast<Offset>((*logs.back())[p].size());
    core->set_partitions(static_cast<int>(logs.size()) - 1, progress);
  }
  TRY(core->advance());
  SplitMix64 random(schedule.seed);
  std::vector<OutputRow> out;
  auto take = [&] {
    for (OutputRow& row : core->take_output()) out.push_back(std::move(row));
  };
  take();
  while (!core->finished()) {
    for (size_t i = 0; i < logs.size(); ++i) {
      for (size_t k = 0; k < logs[i]->size(); ++k) {
        size_t p = schedule.seed ? random.below(logs[i]->size()) : k;
        if (schedule.seed && random.chance(1, 3)) continue;
        const Lines& log = (*logs[i])[p];
        PartitionProgress at = core->partitions(static_cast<int>(i))[p];
        if (at.status == PartitionStatus::ended) continue;
        if (schedule.interruption != Interruption::none) {
          const Buffer checkpoint = core->checkpoint();
          if (other) job.swap(other);
          core = std::make_unique<JobCore>(job);
          TRY(core->restore(checkpoint, nullptr, other.get()));
        }
        auto from = static_cast<size_t>(at.next_offset);
        const size_t most = std::max(schedule.batch_rows, log.size() / 40);
        size_t rows = schedule.seed ? 1 + random.below(most) : most;
        wire::RecordBatchBuilder builder({.base_offset = at.next_offset});
        for (size_t r = from; r < std::min(log.size(), from + rows); ++r)
          builder.append(0, std::nullopt, as_bytes(log[r]));
        FetchedBatches batches{static_cast<int>(i), static_cast<PartitionId>(p), builder.build()};
        if (schedule.scanned && random.chance(1, 2)) batches = scanned(job, *core, std::move(batches), random);
        TRY(core->add({std::move(batches)}));
        take();
      }
    }
  }
  return out;
}

}  // namespace weir::processor
