#include "replication/partition/copy.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/era.h"
#include "base/text/diag.h"
#include "base/util/flatten.h"
#include "base/util/gather.h"
#include "base/wire/record_batch.h"
#include "log/txn_marker.h"
#include "log/validator.h"

namespace weir::replication {
namespace {

constexpr Offset kLongGap = Offset{1} << 30;

/// Markers from the log end on, for the open transactions that began below `below`.
Buffer closing_markers(const log::PartitionLog& log, Offset below, std::vector<ProducerId> commit, WallMillis now) {
  std::vector<log::ProducerInfo> open = log.open_transactions();
  std::erase_if(open, [&](const log::ProducerInfo& p) { return p.txn_first_offset.value_or(below) >= below; });
  std::ranges::sort(commit);
  BufferChain markers;
  markers.reserve(open.size());
  for (Offset next = log.log_end_offset(); const log::ProducerInfo& p : open) {
    markers.push_back(log::make_txn_marker(p.id, p.epoch, {std::ranges::binary_search(commit, p.id)}, now));
    wire::set_base_offset(markers.back().mutable_bytes(), next++);
  }
  return flatten(markers);
}

Buffer empty_batch_at(Offset offset) {
  wire::RecordBatchBuilder batch({.base_offset = offset});
  batch.extend_to(offset);
  return batch.build();
}

Status check_copier(const Partition& partition, const std::string& mark) {
  if (!partition.leads()) return Error(ErrorCode::not_leader_or_follower, "copy");
  if (!mark.empty() && partition.copy_mark() == mark) return {};
  return Error::reason(ErrorCode::policy_violation, "copy",
                       fmt::format("{} does not belong to {}", partition.tp().topic, mark));
}

}  // namespace

void append_copy(Partition& partition, CopyStep step, WallMillis now, Duration timeout,
                 std::function<void(Status)> done) {
  if (Status allowed = check_copier(partition, step.mark); !allowed) return done(std::move(allowed));
  if (partition.log_end_offset() != step.expected_end)
    return done(Error::reason(ErrorCode::offset_out_of_range, "copy",
                              fmt::format("{} ends at offset {}, not at {}", partition.tp().to_string(),
                                          partition.log_end_offset(), step.expected_end)));
  // The partition itself ends each wait, so it still exists then.
  const Gather<Status> all(
      [&partition, mark = std::move(step.mark), start = step.start, timeout, done = std::move(done)](Status status) {
        if (status && start > 0) status = check_copier(partition, mark);
        if (!status || start <= 0) return done(std::move(status));
        partition.delete_records(std::min(start, partition.high_watermark()), timeout,
                                 [done](const Result<Offset>& raised) { done(raised ? Status() : raised.error()); });
      });
  const auto append = [&](Buffer batches) {
    if (!all->ok()) return;
    partition.produce(std::move(batches), -1, timeout, log::PartitionLog::Origin::copy,
                      [part = status_part(all)](const auto& outcome) { part(outcome ? Status() : outcome.error()); });
  };
  // A segment cannot span such a gap, and the one before it must not be empty (log/format.md §14).
  const auto first = log::frame_batch(step.batches, 0);
  const bool leaps = (first ? first->base_offset() : step.skip_to) > step.expected_end + kLongGap;
  if (leaps && (step.batches.empty() || log::validate_copied(step.batches, step.expected_end)))
    append(empty_batch_at(step.expected_end));
  append(std::move(step.batches));
  if (step.skip_to > partition.log_end_offset()) append(empty_batch_at(step.skip_to - 1));
  if (step.end_transactions) append(closing_markers(partition.log(), INT64_MAX, std::move(step.commit), now));
  all.seal();
}

Error refusal_of_copy(const std::string& topic, const std::string& mark) {
  const size_t name_at = mark.find(':') + 1;
  const std::string name = mark.substr(name_at, mark.find(':', name_at) - name_at);
  const std::string
      why = mark.starts_with(kMirrorMark)
                ? fmt::format("the mirror {0} copies it. Use the source cluster, or run `weir mirror cutover {0}`.",
                              name)
            : mark.starts_with(kCutMark)
                ? fmt::format(
                      "it is being cut over. Wait for `weir mirror cutover {}`, or run it again if it was interrupted.",
                      name)
            : mark.starts_with(kBackMark)
                ? fmt::format(
                      "the mirror {0} has handed it back. Use the source cluster, or run `weir mirror stop {0}`.", name)
                : "it is being restored. Wait for `weir restore`, or run it again if it was interrupted.";
  return Error::complete(ErrorCode::policy_violation, "copy", fmt::format("Topic {} is read-only: {}", topic, why));
}

Status end_earlier_eras(log::PartitionLog& log, LeaderEpoch epoch, WallMillis now) {
  const log::EpochEnd earlier = log.epoch_end(era_of(epoch) - 1);
  // Once the log start is in this era, a transaction that began below it may be of this era, too.
  const bool certain = earlier.epoch != kNoLeaderEpoch || epoch == era_of(epoch);
  if (!certain || log.first_unstable_offset().value_or(INT64_MAX) >= earlier.end_offset) return {};
  TRY_ASSIGN(const log::AppendInfo markers, log.append_as_leader(closing_markers(log, earlier.end_offset, {}, now),
                                                                 epoch, log::PartitionLog::Origin::copy));
  if (const int64_t count = markers.end_offset - markers.base_offset; count > 0)
    WEIR_WARN("{}: {} transactions were still open when the copy became writable, and are aborted",
              log.topic_partition().to_string(), count);
  return {};
}

}  // namespace weir::replication
