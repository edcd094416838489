#pragma once
#include "base/util/result.h"
#include "replication/quorum/quorum_state.h"

/// Decides whether the leader may change the voter set (KIP-853), and returns the set to be recorded. Pure.
///
/// Errors of all of them: not_leader_or_follower; request_timed_out if it may work in a moment; unsupported_version if
/// the set is static; invalid_request if the new set would have no majority that is running. `detail` is for people.
namespace weir::replication {

/// Not for the addresses that stand for all of a machine's.
inline bool is_dialable(const std::string& host) { return !host.empty() && host != "0.0.0.0" && host != "::"; }

/// The node must have caught up as an observer. Errors: duplicate_voter.
Result<VoterSet> add_voter(const QuorumState& quorum, const Voter& voter, MonoTime now);
/// Errors: voter_not_found.
Result<VoterSet> remove_voter(const QuorumState& quorum, BrokerId id, const Uuid& directory_id, MonoTime now);
/// Gives a voter another endpoint, and a directory id if it has none. Errors: voter_not_found.
Result<VoterSet> move_voter(const QuorumState& quorum, const Voter& voter);
/// The upgrade to kraft.version 1: the static set, with the directories from which its voters fetch. A voter that is
/// down gets none, so that it can be removed; if it returns instead, it reports its own.
Result<VoterSet> identify_voters(const QuorumState& quorum, MonoTime now);

}  // namespace weir::replication
