#include "processor/host/run/job_losses.h"

#include <algorithm>
#include <utility>

namespace weir::processor::host {
namespace {

constexpr const char* kLateLoss =
    "They came after the watermark had passed them. Check the senders' clocks, allow more delay in the table's "
    "WATERMARK, or set 'scan.watermark.late-records.topic' to keep them.";
constexpr const char* kUnreadableLoss =
    "They cannot be read, and the job was told to skip such records. Correct their sender or the table's format, or "
    "set 'errors.deadletterqueue.topic.name' instead, to keep them.";
constexpr const char*
    kDeletedLoss = "They were deleted before the job had read them. Raise the retention of its input.";
constexpr const char* kRefusedLoss =
    "The system that it writes to has refused them, and 'errors.tolerance' lets the job continue. The log of the "
    "job's node has the reason.";

/// Returns by how much `highest` has grown.
int64_t raise_to(int64_t& highest, int64_t total) {
  return total > highest ? total - std::exchange(highest, total) : 0;
}

int64_t rows_refused_for_good(const JobInfo& info) {
  int64_t refused = 0;
  for (const JobOutputInfo& output : info.outputs) refused += output.keeps_refused ? 0 : output.refused;
  return refused;
}

RecordCounts without_backlog(const RecordCounts& all, const RecordCounts& backlog) {
  const RecordCounts rest = all - backlog;
  return {std::max<int64_t>(rest.records, 0), std::max<int64_t>(rest.late, 0), std::max<int64_t>(rest.unreadable, 0)};
}

}  // namespace

void JobLosses::begin_run(const JobStatus& last) {
  raise_to(read_, last.rows_in.value_or(0) + last.skipped.value_or(0));
  raise_to(late_, last.late.value_or(0));
  raise_to(skipped_, last.skipped.value_or(0));
  run_ = {};
  recent_.continue_from(last);
}

RecentRecords::PartitionLosses JobLosses::take_partitions(const JobInfo& info) {
  RecentRecords::PartitionLosses out;
  for (size_t i = 0; i < info.inputs.size(); ++i) {
    PartitionId number = 0;
    for (const JobInputInfo::Partition& part : info.inputs[i].partitions) {
      const PartitionProgress& progress = part.progress;
      const PartitionId own = number++;
      if (progress.left_out == 0) continue;
      const PartitionOrigin from = origin_or(progress.origin, info.inputs[i].topic, own);
      const TopicPartition partition{from.topic, from.partition};
      if (const int64_t records = raise_to(run_.left_out[{i, partition}], progress.left_out); records > 0)
        out[partition] = {records, progress.left_out_at};
    }
  }
  return out;
}

std::vector<service::Loss> JobLosses::look(const JobInfo& info, WallMillis now) {
  if (info.state == JobState::created || info.state == JobState::starting) return {};
  const JobStats& stats = info.stats;
  // Only `skipped` tells what an earlier run has seen, and it includes tombstones.
  const int64_t skipped = raise_to(skipped_, stats.rows_skipped);
  const int64_t dropped = std::min(skipped, raise_to(run_.dropped, stats.rows_dropped));
  const RecordCounts added{raise_to(read_, stats.rows_in + stats.rows_skipped), raise_to(late_, stats.rows_late),
                           std::min(skipped, dropped + raise_to(run_.set_aside, stats.rows_set_aside))};
  const RecordCounts backlog = stats.backlog - std::exchange(run_.backlog, stats.backlog);
  const int64_t gone = raise_to(run_.gone, info.records_gone);
  const int64_t refused = raise_to(refused_, rows_refused_for_good(info));
  // A run's first report has the totals of its checkpoint, or of another job's savepoint.
  if (!std::exchange(run_.has_reported, true)) return {};
  recent_.add({now, without_backlog(added, backlog), take_partitions(info)});

  std::vector<service::Loss> out;
  const auto lose = [&](const char* source, int64_t rows, const char* detail, service::Severity severity) {
    if (rows > 0) out.push_back({"job_rows_lost", info.name, source, 0, rows, detail, severity, {.job = info.name}});
  };
  const service::Severity by_share = recent_.warns(now) ? service::Severity::warning : service::Severity::info;
  lose("late", info.keeps_late ? 0 : added.late, kLateLoss, by_share);
  lose("unreadable", dropped, kUnreadableLoss, by_share);
  lose("deleted", gone, kDeletedLoss, service::Severity::warning);
  lose("refused", refused, kRefusedLoss, service::Severity::warning);
  return out;
}

}  // namespace weir::processor::host
