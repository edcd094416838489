#pragma once
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/util/error.h"
#include "broker/coordinators/share_state/record_ranges.h"

namespace weir::broker {

/// The group's configs that matter to a share-partition.
struct ShareLimits {
  int32_t locks_max = 2000;  // how far the offsets in flight may reach beyond the start offset
  int32_t deliveries_max = 5;
  Duration lock_duration = std::chrono::seconds(30);
  bool may_renew = true;
  bool dead_letters = false;
};

/// Numbered as in ShareAcknowledge. `gap`: there is no record at that offset.
enum class Acknowledgement : int8_t { gap, accept, release, reject, renew };
struct AcknowledgementBatch {
  Offset first = 0, last = 0;
  std::vector<int8_t> types;  // one for all offsets, or one for each
};

struct AcquiredRange {
  Offset first = 0, last = 0;
  int16_t delivery_count = 0;
};

struct DeadLetter {
  Offset offset = 0;
  int16_t delivery_count = 0;
  bool rejected = false;  // otherwise it has reached the limit of deliveries
};

/// The records of one partition as one share group sees them (KIP-932): a member acquires records for a limited time,
/// and then accepts, releases or rejects each. Released records, and those whose lock runs out, are delivered again up
/// to a limit. A state machine without I/O. Kafka: SharePartition.
class SharePartition {
 public:
  /// A record batch that was read from the log.
  struct Batch {
    Offset base = 0, end = 0;
    bool skipped = false;  // a marker, or part of an aborted transaction
  };
  struct Claim {
    std::string member;
    int64_t records_max = 0;
    bool exact = false;  // otherwise the last batch is acquired whole (KIP-1206)
    /// Unless `exact`, a range ends at the first batch boundary after this many records. 0: no limit.
    int32_t range_records = 0;
  };

  explicit SharePartition(RecordRanges records) : records_(std::move(records)) { records_.advance(); }

  /// Where the next records to deliver are; none if too many are in flight.
  std::optional<Offset> next_offset() const;
  /// Acquires available records of the batches, which were read from the offset `from` that next_offset() gave.
  std::vector<AcquiredRange> acquire(const Claim& claim, Offset from, std::span<const Batch> batches, MonoTime now);
  /// Changes nothing after an error. Errors: invalid_request; invalid_record_state if the member does not hold all the
  /// records.
  ErrorCode acknowledge(const std::string& member, std::span<const AcknowledgementBatch> batches, MonoTime now);
  /// When the next lock runs out, if there is any.
  std::optional<MonoTime> next_expiry() const;

  /// Each of these returns whether anything has changed.
  bool release_all(const std::string& member);
  bool expire_locks(MonoTime now);
  bool skip_to(Offset log_start_offset);

  /// The first records that wait for their dead letters, and the number of all.
  std::vector<DeadLetter> due_letters(size_t count_max) const;
  int64_t archiving() const;
  void letters_done(std::span<const DeadLetter> letters);

  /// How many records have reached the limit of deliveries, and get no dead letter, since the last call.
  int64_t take_given_up() { return std::exchange(given_up_, 0); }
  const RecordRanges& records() const { return records_; }
  void check_invariants() const;
  ShareLimits limits;

 private:
  Delivery discarded() const { return limits.dead_letters ? Delivery::archiving : Delivery::archived; }
  void archive(Offset from, Offset to);
  void release(RecordState& state, int64_t records);
  void apply(Acknowledgement type, Offset from, Offset to, MonoTime now);
  template <class Predicate>
  bool release_if(const Predicate& wanted);

  RecordRanges records_;
  int64_t given_up_ = 0;
};

}  // namespace weir::broker
