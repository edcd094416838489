#include "processor/host/run/recent_records.h"

#include <algorithm>
#include <utility>

#include "base/cluster/time_marks.h"
#include "base/views/left_out.h"

namespace weir::processor::host {
namespace {

constexpr int64_t kRecentMs = 30'000, kRecentRecords = 400, kRecentMsMax = 3'600'000;
/// If nearly all records are left out for so long, and are so many, those before them no longer lower the share.
constexpr int64_t kBlindMs = 3000, kBlindRecords = 10;
/// A partition is not named if another has lost this many times as much.
constexpr int64_t kNamedPartitionRatio = 10;

bool is_nearly_all_lost(const RecentRecords::Report& report) {
  return 10 * report.counts.left_out() >= 9 * report.counts.records;
}

}  // namespace

void RecentRecords::continue_from(const JobStatus& last) {
  const service::JobTrendsView& t = last.trends;
  const std::optional<WallMillis> lost_ms = std::max(t.late_last_ms, t.skipped_last_ms);
  if (!reports_.empty() || !lost_ms) return;
  figures_ = t;
  for (const JobStatus::Input& in : last.inputs)
    if (in.left_out_at) partitions_[{in.topic, in.partition}] = {1, *in.left_out_at};
  reports_.push_back(
      {*lost_ms, {std::max(t.late_of_rows, t.skipped_of_rows), t.late_rows, t.skipped_rows}, partitions_});
}

void RecentRecords::add(Report report) {
  const WallMillis now = report.at_ms;
  for (Report& earlier : reports_) pull_back(earlier.at_ms, now);
  for (auto* mark :
       {&figures_.late_since_ms, &figures_.late_last_ms, &figures_.skipped_since_ms, &figures_.skipped_last_ms})
    if (*mark) pull_back(**mark, now);
  // One more loss does not bring back a warning that has ended.
  if ((figures_.late_since_ms || figures_.skipped_since_ms) && !warns(now)) *this = {};
  const RecordCounts counts = report.counts;
  if (counts.records == 0 && counts.left_out() == 0) return;
  reports_.push_back(std::move(report));
  forget_old_reports(now);
  if (counts.late > 0) figures_.late_last_ms = now;
  if (counts.unreadable > 0) figures_.skipped_last_ms = now;
  if (counts.left_out() > 0) sum_up(now);
}

void RecentRecords::forget_old_reports(WallMillis now) {
  int64_t records = 0;
  bool blind = true;
  WallMillis since_ms = now;
  auto kept = reports_.rbegin();
  for (; kept != reports_.rend(); ++kept) {
    const int64_t age_ms = now - kept->at_ms;
    if (age_ms >= (records < kRecentRecords ? kRecentMsMax : kRecentMs)) break;
    if (blind && !is_nearly_all_lost(*kept)) {
      if (records >= kBlindRecords && now - since_ms >= kBlindMs) break;
      blind = false;
    }
    records += kept->counts.records;
    since_ms = kept->at_ms;
  }
  reports_.erase(reports_.begin(), kept.base());
}

void RecentRecords::sum_up(WallMillis now) {
  RecordCounts sum;
  partitions_.clear();
  for (const Report& report : reports_) {
    sum += report.counts;
    for (const auto& [partition, loss] : report.partitions)
      partitions_[partition] = {partitions_[partition].records + loss.records, loss.last};
  }
  figures_.late_rows = sum.late;
  figures_.skipped_rows = sum.unreadable;
  figures_.late_of_rows = figures_.skipped_of_rows = std::max(sum.records, sum.left_out());
  const auto follow = [&](int64_t rows, std::optional<WallMillis>& since) {
    since = rows > 0 && warns(now) ? std::optional(since.value_or(now)) : std::nullopt;
  };
  follow(sum.late, figures_.late_since_ms);
  follow(sum.unreadable, figures_.skipped_since_ms);
}

bool RecentRecords::warns(WallMillis now) const {
  return service::left_out_ratio(figures_, now) > service::kLeftOutRatioMax;
}

void RecentRecords::add_to(JobStatus& status) const {
  service::JobTrendsView& t = status.trends;
  t.late_since_ms = figures_.late_since_ms;
  t.late_last_ms = figures_.late_last_ms;
  t.late_rows = figures_.late_rows;
  t.late_of_rows = figures_.late_of_rows;
  t.skipped_since_ms = figures_.skipped_since_ms;
  t.skipped_last_ms = figures_.skipped_last_ms;
  t.skipped_rows = figures_.skipped_rows;
  t.skipped_of_rows = figures_.skipped_of_rows;
  int64_t most = 0;
  for (const auto& [partition, loss] : partitions_) most = std::max(most, loss.records);
  for (JobStatus::Input& in : status.inputs) {
    const auto loss = partitions_.find({in.topic, in.partition});
    if (loss != partitions_.end() && loss->second.records * kNamedPartitionRatio > most)
      in.left_out_at = loss->second.last;
  }
}

}  // namespace weir::processor::host
