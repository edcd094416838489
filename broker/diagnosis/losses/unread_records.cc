#include "broker/diagnosis/losses/unread_records.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/util/check.h"

namespace weir::broker {
namespace {

/// By default, consumers commit every 5 s, and Kafka Streams every 30 s.
constexpr int64_t kReaderAwayMs = 7000, kReaderStuckMs = 33'000;
constexpr int64_t kCommitGapMsMax = 600'000;  // a longer one was a break
constexpr int64_t kReaderLagsMs = 1000;
/// What was removed this long before the first look has been judged by an earlier coordinator.
constexpr int64_t kRemovalJudgedMs = 60'000;

}  // namespace

void UnreadRecords::look(Look next) {
  const service::GroupOffsetView& at = next.at;
  CHECK(at.committed && at.log_start && at.log_end, "a look has a commit and both ends of the log", next.group);
  if (const int64_t gap_ms = last_ ? next.committed_ms - last_->committed_ms : 0; gap_ms > 0)
    patience_ms_ = gap_ms <= kCommitGapMsMax ? gap_ms * 3 / 2 : 0;
  if (!last_ || last_->at.committed != at.committed) {
    // A group that is moved back below the log start has not lost what lies in between.
    const bool back = last_ && at.committed < last_->at.committed;
    next_ = back ? std::max(*at.committed, *at.log_start) : *at.committed;
    if (!last_ || back) unjudged_from_ = next_;
    if (!last_) first_look_ms_ = next.time_ms;
    waits_since_ms_ = next.time_ms;
    record_seen_ = false;
    lagged_ = std::exchange(lags_, last_ && at.committed < last_->at.log_start);
  }
  if (next_ >= *at.log_start && at.lag_ms) {
    record_seen_ = *at.lag_ms > 0;
    if (!record_seen_) {
      next_ = std::max(next_, *at.log_end);
      waits_since_ms_ = next.time_ms;
    }
  }
  lags_ |= next.time_ms - at.lag_ms.value_or(0) < next.committed_ms - kReaderLagsMs;
  if (next.time_ms - std::min(next.committed_ms, waits_since_ms_) >= kReaderAwayMs) stopped_at_ = *at.committed;
  last_ = std::move(next);
  if (!suspect()) unjudged_from_ = next_;
}

void UnreadRecords::judge(const RemovedOffsets& removed, WallMillis acknowledged_ms, std::vector<service::Loss>& out) {
  CHECK(last_.has_value(), "a look comes before the verdict");
  const WallMillis now = last_->time_ms;
  // A reader that rarely commits has not lost what it has fetched. Without any commits, the fetch may be another's.
  const bool has_fetched = last_->at.fetched >= last_->at.log_start && now - last_->committed_ms <= kCommitGapMsMax;
  const bool away = !has_fetched && last_->at.member_id.empty() &&
                    now - last_->committed_ms >= std::max(kReaderAwayMs, patience_ms_);
  // Kafka's console consumer makes up a group for each run.
  const bool unused = away && (last_->has_ended || last_->group.starts_with("console-consumer-"));
  const Offset unjudged = std::exchange(unjudged_from_, next_);
  if (away && acknowledged_ms > last_->committed_ms) return;  // until it returns
  for (const bool expired : {true, false}) {
    const RemovedOffsets::Span& gone = expired ? removed.expired : removed.deleted;
    const Cause cause = !expired ? Cause::request : unused ? Cause::retention_unused : Cause::retention;
    const auto add = [&](Offset from, Offset end) {
      from = std::max(from, gone.from);
      end = std::min(end, gone.end);
      // A single offset may be the marker after the last record that the group has read.
      if (end - from > (record_seen_ ? 0 : 1)) out.push_back(loss(cause, from, end));
    };
    if (away || (!has_fetched && now - waits_since_ms_ >= std::max(kReaderStuckMs, patience_ms_))) {
      if (now - gone.ago_ms > first_look_ms_ - kRemovalJudgedMs) add(next_, *last_->at.log_start);
    } else {
      // A consumer that returns asks for its commit, which may lie before markers.
      for (const RemovedOffsets::Span& missed : removed.missed)
        if (missed.from == stopped_at_ || (missed.from >= unjudged && (last_->alone || lags_ || lagged_)))
          add(std::max(missed.from, unjudged), missed.end);
    }
  }
}

service::Loss UnreadRecords::loss(Cause cause, Offset from, Offset end) const {
  const service::GroupOffsetView& at = last_->at;
  const std::string offsets = fmt::format("offsets {} to {} of {}-{}", from, end - 1, at.topic, at.partition);
  const char* remedy = cause == Cause::retention
                           ? "Start or speed up its consumers, or raise retention.ms and retention.bytes of the topic."
                           : "The group's consumers had ended before.";
  return {.kind = "records_unread",
          .subject = last_->group,
          .source = fmt::format("{}/{}/{}", last_->topic_id.to_string(), at.partition, static_cast<int>(cause)),
          .mark = end,
          .count = end - from,
          .detail = cause == Cause::request ? fmt::format("The {} were deleted on request.", offsets)
                                            : fmt::format("Retention has deleted {}. {}", offsets, remedy),
          .severity = cause == Cause::retention ? service::Severity::warning : service::Severity::info,
          .about = {.topic = at.topic, .group = last_->group}};
}

}  // namespace weir::broker
