#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "base/wire/record_batch.h"
#include "replication/metadata/metadata_records.h"
#include "replication/quorum/election.h"

/// Metadata snapshots as files, in Kafka's format (KIP-630): record batches that begin with a snapshot header and end
/// with a snapshot footer, both control records. A snapshot is identified by the end of the log that it replaces: it
/// has everything below `offset`, and `epoch` is the epoch of the last record there.
namespace weir::replication {

/// "00000000000000001234-0000000005.checkpoint"
std::string snapshot_file_name(const LogEnd& id);
std::optional<LogEnd> snapshot_of_file(std::string_view name);

/// Makes the file's content, one batch at a time.
class SnapshotEncoder {
 public:
  /// `records` returns the next ones, none at the end. `last_timestamp` is that of the last record below the snapshot.
  /// `voters` are those of the last VotersRecord below it, if there is one; they follow the header in its batch.
  SnapshotEncoder(LogEnd id, WallMillis last_timestamp, std::function<MetadataRecords()> records,
                  std::optional<VoterSet> voters = {})
      : id_(id), last_timestamp_(last_timestamp), records_(std::move(records)), voters_(std::move(voters)) {}
  /// Empty at the end.
  Buffer next();

 private:
  enum class Part : uint8_t { header, records, end };
  template <class Message>
  Buffer control_batch(wire::ControlType type, const Message& message);

  const LogEnd id_;
  const WallMillis last_timestamp_;
  const std::function<MetadataRecords()> records_;
  const std::optional<VoterSet> voters_;
  Part part_ = Part::header;
  Offset next_offset_ = 0;  // batches are numbered within the file
};

/// Whether the file is whole: its checksums, header and footer. Errors: corrupt_message, with the position.
Status check_snapshot(ConstBytes file);
/// Precondition: the file is whole. Errors: those of read_voter_records().
Result<std::optional<VoterSet>> snapshot_voters(ConstBytes file);
/// Calls `each` with the records of one batch after the other. Errors: those of decoding.
Status read_snapshot(ConstBytes file, const std::function<void(const MetadataRecords&)>& each);
/// The records of one batch; none for a control batch.
Result<MetadataRecords> metadata_records(const wire::RecordBatchView& batch);

}  // namespace weir::replication
