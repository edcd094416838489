#pragma once
#include <functional>
#include <string>

#include "base/util/types.h"
#include "base/util/uuid.h"

namespace weir::replication {

/// What comes with a request besides its body.
struct RequestContext {
  int16_t api_version = 0;
};

/// Takes the one response to a request, on the shard's thread, from within the call or later.
template <class Response>
using Reply = std::function<void(Response)>;

struct QuorumOptions {
  Duration fetch_timeout{2'000'000'000};    // controller.quorum.fetch.timeout.ms; shorter on a quiet machine
  Duration election_timeout{500'000'000};   // controller.quorum.election.timeout.ms; randomized to 1 to 2 times this
  Duration request_timeout{2'000'000'000};  // controller.quorum.request.timeout.ms
  Duration fetch_wait_max{120'000'000};     // how long the leader parks a fetch that finds nothing new
  int32_t fetch_bytes = 8 << 20;            // a follower requests at most this much; one batch is always sent
  Duration recovery_wait{30'000'000'000};   // weir.recovery.wait.ms
};

struct SnapshotOptions {
  std::string log_dir;            // where the metadata log's directory is; empty: no snapshots, for a log in memory
  uint64_t log_bytes = 4u << 20;  // metadata.log.max.record.bytes.between.snapshots
  Duration interval{0};           // metadata.log.max.snapshot.interval.ms; 0: only log_bytes counts
};

struct QuorumReplicaView {
  BrokerId id = kNoBroker;
  Uuid directory_id;
  bool voter = false;
  Offset log_end = kNoOffset;  // durable, as known to the leader; -1: no fetch in this epoch
  Offset lag = 0;
  Duration last_fetch_ago{-1};  // negative: never
  Duration last_caught_up_ago{-1};
};

/// Why a voter cannot vote.
struct VoterProblem {
  BrokerId id = kNoBroker;
  std::string kind;  // down, other_cluster, other_node, other_directory, lacks_metadata, apart
  std::string text;  // follows "Node N cannot vote: ", and names the next step
  bool operator==(const VoterProblem&) const = default;
};

/// How far the quorum can rely on this node.
struct QuorumStanding {
  bool caught_up = false;  // it has what the current leader has committed, and has no lost records to make up for
  bool displaced = false;  // the voter with its id has another log directory
  bool cut_off = false;    // it has lacked a leader for a while, although another voter has one
  BrokerId missing_voter = kNoBroker;  // another one that cannot vote
  BrokerId unreached_by = kNoBroker;   // a voter that is not known to reach this one at its address
  Offset log_end_at_start = 0;
};

}  // namespace weir::replication
