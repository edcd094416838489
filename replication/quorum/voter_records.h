#pragma once
#include <map>

#include "base/wire/record_batch.h"
#include "replication/quorum/election.h"

/// Voter sets as Kafka's control records (KIP-853), in the metadata log and in its snapshots.
namespace weir::replication {

/// The listener that a voter's endpoint is named after in records and responses.
inline constexpr const char* kVoterListener = "CONTROLLER";

/// By the epoch and the offset of their records.
using RecordedVoters = std::map<LogEnd, VoterSet>;

/// Appends the KRaftVersionRecord, which precedes the first VotersRecord of a log or snapshot, to a control batch.
void append_kraft_version(wire::RecordBatchBuilder& batch, WallMillis timestamp);
void append_voters(wire::RecordBatchBuilder& batch, WallMillis timestamp, const VoterSet& voters);

/// The VotersRecords in these batches. Errors: those of decoding; malformed if a set is empty, or has a negative or
/// repeated id or a voter without an endpoint.
Result<RecordedVoters> read_voter_records(ConstBytes batches);
/// The inverse: a batch for each.
std::vector<uint8_t> write_voter_records(const RecordedVoters& recorded);

}  // namespace weir::replication
