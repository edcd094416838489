#pragma once
#include <set>
#include <vector>

#include "tools/services/mirror/logs/log_cursor.h"

namespace weir::mirror {

/// How far one partition has gone back. It is stored before each batch is sent.
struct ReturnProgress {
  /// The same position in both logs.
  struct Landmark {
    Offset here = 0, source = 0;
    void fields(auto& v) const { v.field("here", here).field("source", source); }
  };
  struct Batch {
    Offset end = 0;  // here
    int32_t records = 0;
    int64_t last_crc = 0;  // Covers the last record's key and value.
    bool operator==(const Batch&) const = default;
    void fields(auto& v) const { v.field("end", end).field("records", records).field("last_crc", last_crc); }
  };

  Landmark at{};
  std::string topic_id{};  // here
  /// The first one is the cut. Others are where groups stood, and around what others wrote at the source.
  std::vector<Landmark> landmarks{};
  ProducerId producer = kNoProducerId;
  int64_t written = 0;  // records, and so the next sequence
  /// What may have been sent with that sequence; the source takes at most one of them. They can differ, because the
  /// replicas here are compacted at different times.
  std::vector<Batch> sent{};
  int64_t deleted = 0;               // offsets that were deleted here before they could go back
  bool replaced_tombstones = false;  // so the source has records that are not here

  void fields(auto& v) const {
    v.field("at", at).field("landmarks", landmarks).field("producer", producer).field("written", written);
    v.field("sent", sent).field("deleted", deleted).field("topic_id", topic_id);
    v.field("replaced_tombstones", replaced_tombstones);
  }
};

/// Appends a partition's committed records to the source. All runs use one producer id and count its sequence from the
/// stored progress, so the source itself refuses what a deposed run sends again. After an error, make a new one.
class PartitionReturn {
 public:
  struct Rules {
    bool compacted = false;
    /// Set if tombstones since the cut may have expired here: the timestamp for those that take their place.
    std::optional<WallMillis> tombstone_time{};
    bool force = false;  // continue behind the records of others
    size_t batch_bytes_max = 1'000'000;
    std::function<Status(const ReturnProgress&)> save{};
  };

  PartitionReturn(SideLog& source, SideLog& here, ReturnProgress& progress, Rules rules)
      : source_(source), here_(here), progress_(progress), rules_(std::move(rules)) {}

  /// Accounts for what the source has beyond the progress. Errors: policy_violation if others have changed it.
  Status catch_up();
  /// Prepares to write the records below `end`. The `stops` become landmarks.
  Status begin(Offset end, std::set<Offset> stops);
  /// Empty if all records have gone back. Store the progress, which notes the batch, and only then send it.
  Result<Buffer> next_batch();
  /// Takes the source's response to that batch. Succeeds if the source has taken it or another of `sent`, or if the
  /// next one should be smaller.
  Status take(const Result<Offset>& appended);
  /// The source's offset from which a reader gets the records that follow `offset` here.
  Result<Offset> translate(Offset offset);

  /// Whether a translation is too low, because records were removed here after they had gone back.
  bool inexact() const { return inexact_; }
  /// The first change that needed `force`, as a sentence without its period. Empty if there was none.
  const std::string& foreign_change() const { return foreign_change_; }
  size_t bytes_held() const { return cursor_ ? cursor_->bytes_held() : 0; }

 private:
  /// The batch whose response is awaited.
  struct Offer {
    ReturnProgress::Batch planned;
    size_t plain_bytes;
    bool is_first_attempt;
  };

  Result<Buffer> offer_records(Offset stop);
  /// Deletes the keys at the source that are gone here without a trace.
  Status replace_tombstones();
  Buffer offer(const wire::RecordBatchBuilder& builder, ReturnProgress::Batch planned);
  Status refuse_unless_forced(const std::string& what);
  void accept(ReturnProgress::Batch batch, Offset base_offset);
  /// Moves on at the source without a record of ours.
  void pass_over(Offset source_offset);

  SideLog &source_, &here_;
  ReturnProgress& progress_;
  Rules rules_;
  Offset end_ = 0;
  std::set<Offset> stops_;
  std::optional<LogCursor> cursor_;
  std::optional<Offer> offer_;
  std::string foreign_change_;
  bool inexact_ = false;
};

/// "WHAT: CAUSE" for an error of the source. Elsewhere, a denial is followed by advice on the rights in this cluster.
Error source_error(const std::string& what, const Error& error);

}  // namespace weir::mirror
