#include "processor/host/run/job_losses.h"

#include <algorithm>
#include <utility>

#include "base/util/time_marks.h"

namespace weir::processor::host {
namespace {

/// Fewer rows than this, or fewer than one in so many records, are a trickle.
constexpr int64_t kTrickleRows = 10, kTrickleOneIn = 20;
/// Recent sums are halved after this time, once they cover so many records.
constexpr int64_t kFadeMs = 10'000, kFadeRecords = 1000;

struct LossReason {
  const char* source;
  bool may_trickle;
  const char* detail;
};
constexpr std::array kLossReasons = {
    LossReason{"late", true,
               "They came after the watermark had passed them. Check the senders' clocks, allow more delay in the "
               "table's WATERMARK, or set 'scan.watermark.late-records.topic' to keep them."},
    LossReason{"unreadable", true,
               "They cannot be read, and the job was told to skip such records. Correct their sender or the table's "
               "format, or set 'errors.deadletterqueue.topic.name' instead, to keep them."},
    LossReason{"deleted", false, "They were deleted before the job had read them. Raise the retention of its input."},
    LossReason{"refused", false,
               "The system that it writes to has refused them, and 'errors.tolerance' lets the job continue. The "
               "log of the job's node has the reason."}};
static_assert(kLossReasons.size() == static_cast<size_t>(JobLosses::Reason::count));

/// Returns by how much `highest` has grown.
int64_t raise_to(int64_t& highest, int64_t total) {
  return total > highest ? total - std::exchange(highest, total) : 0;
}

}  // namespace

void JobLosses::begin_run(const JobStatus& last) {
  raise_to(read_, last.rows_in.value_or(0) + last.skipped.value_or(0));
  raise_to(late_, last.late.value_or(0));
  raise_to(skipped_, last.skipped.value_or(0));
  dropped_ = gone_ = 0;
  restored_ = false;
}

int64_t JobLosses::take_new(Reason reason, const JobInfo& info) {
  switch (reason) {
    case Reason::late:
      return info.keeps_late ? 0 : raise_to(late_, info.stats.rows_late);
    case Reason::unreadable:
      return std::min(raise_to(dropped_, info.stats.rows_dropped), raise_to(skipped_, info.stats.rows_skipped));
    case Reason::deleted:
      return raise_to(gone_, info.records_gone);
    case Reason::refused: {
      int64_t refused = 0;
      for (const JobOutputInfo& output : info.outputs) refused += output.keeps_refused ? 0 : output.refused;
      return raise_to(refused_, refused);
    }
    case Reason::count:
      break;
  }
  return 0;
}

std::vector<service::Loss> JobLosses::look(const JobInfo& info, WallMillis now) {
  if (info.state == JobState::created || info.state == JobState::starting) return {};
  // A run's first report has the totals of its checkpoint, or of another job's savepoint.
  const bool counts = std::exchange(restored_, true);
  pull_back(faded_ms_, now);
  if (recently_read_ >= kFadeRecords && now - faded_ms_ >= kFadeMs) {
    faded_ms_ = now;
    recently_read_ /= 2;
    for (int64_t& lost : recently_lost_) lost /= 2;
  }
  if (const int64_t read = raise_to(read_, info.stats.rows_in + info.stats.rows_skipped); counts)
    recently_read_ += read;
  std::vector<service::Loss> out;
  for (size_t r = 0; r < kLossReasons.size(); ++r) {
    const int64_t rows = take_new(static_cast<Reason>(r), info);
    if (rows == 0 || !counts) continue;
    const LossReason& reason = kLossReasons[r];
    const int64_t lost = recently_lost_[r] += rows;
    const bool trickle = reason.may_trickle && (lost < kTrickleRows || lost * kTrickleOneIn < recently_read_);
    out.push_back({"job_rows_lost",
                   info.name,
                   reason.source,
                   0,
                   rows,
                   reason.detail,
                   trickle ? service::Severity::info : service::Severity::warning,
                   {.job = info.name}});
  }
  return out;
}

}  // namespace weir::processor::host
