#include "replication/quorum/voter_changes.h"

#include <fmt/format.h>

namespace weir::replication {
namespace {

Error voter_error(ErrorCode code, std::string why) { return Error(code, "quorum", std::move(why)); }

/// Two sets that differ by one voter have no disjoint majorities, but sets that are further apart do. So the previous
/// change must be committed, and so must a record of this epoch: it keeps the uncommitted change of an earlier leader
/// from coming back (Ongaro, "bug in single-server membership changes", raft-dev, 2015).
Status check_settled(const QuorumState& quorum) {
  if (!quorum.leads()) return voter_error(ErrorCode::not_leader_or_follower, "this node does not lead the quorum");
  if (faults().voters_changed_early) return {};
  if (quorum.high_watermark() <= quorum.progress().epoch_start() || !quorum.may_lead())
    return voter_error(ErrorCode::request_timed_out, "the quorum is changing its leader; try again");
  if (quorum.high_watermark() < quorum.history().end())
    return voter_error(ErrorCode::request_timed_out, "the previous change of voters is not committed yet; try again");
  return {};
}

Status check_changeable(const QuorumState& quorum) {
  TRY(check_settled(quorum));
  if (quorum.history().end() > 0) return {};
  return voter_error(ErrorCode::unsupported_version,
                     "the voters are static (kraft.version is 0); run `weir quorum upgrade` first");
}

Status check_member(const QuorumState& quorum, BrokerId id, const Uuid& directory_id) {
  const Voter* voter = quorum.voters().find(id);
  if (!voter) return voter_error(ErrorCode::voter_not_found, fmt::format("node {} is not a voter", id));
  if (voter->is(id, directory_id)) return {};
  return voter_error(ErrorCode::voter_not_found,
                     fmt::format("voter {} has the directory {}, not {}", id, voter->directory_id.to_string(),
                                 directory_id.to_string()));
}

/// Whether the node is running, and its fetches acknowledge records.
bool takes_part(const QuorumState& quorum, const Voter& voter, MonoTime now) {
  if (voter.is(quorum.self().id, quorum.self().directory_id)) return true;
  const LeaderProgress::Replica* replica = quorum.progress().find(voter);
  return replica && replica->fetched && !replica->joining && replica->last_fetch >= quorum.recently(now);
}

/// Without a running majority, the change could be neither committed nor undone.
Result<VoterSet> if_available(const QuorumState& quorum, VoterSet voters, MonoTime now) {
  const auto running = static_cast<size_t>(
      std::ranges::count_if(voters.all(), [&](const Voter& v) { return takes_part(quorum, v, now); }));
  if (running >= voters.majority()) return voters;
  return voter_error(ErrorCode::invalid_request,
                     fmt::format("only {} of the {} voters would be running, which is not a majority; start or remove "
                                 "the others first",
                                 running, voters.size()));
}

}  // namespace

Result<VoterSet> add_voter(const QuorumState& quorum, const Voter& voter, MonoTime now) {
  TRY(check_changeable(quorum));
  if (const Voter* known = quorum.voters().find(voter.id)) {
    return voter_error(ErrorCode::duplicate_voter,
                       known->is(voter.id, voter.directory_id)
                           ? fmt::format("node {} is a voter already", voter.id)
                           : fmt::format("node {0} is still a voter with its former directory {1}; run `weir quorum "
                                         "remove {0}` first",
                                         voter.id, known->directory_id.to_string()));
  }
  const LeaderProgress::Replica* replica = quorum.progress().find(voter);
  if (!replica || replica->last_fetch < quorum.recently(now)) {
    return voter_error(ErrorCode::request_timed_out,
                       fmt::format("node {} with the directory {} is not fetching the metadata; start it first",
                                   voter.id, voter.directory_id.to_string()));
  }
  if (replica->joining || !replica->caught_up_once || replica->last_caught_up < quorum.recently(now))
    return voter_error(ErrorCode::request_timed_out, fmt::format("node {} is still catching up; try again", voter.id));
  return if_available(quorum, quorum.voters().with(voter), now);
}

Result<VoterSet> remove_voter(const QuorumState& quorum, BrokerId id, const Uuid& directory_id, MonoTime now) {
  TRY(check_changeable(quorum));
  TRY(check_member(quorum, id, directory_id));
  if (quorum.voters().size() == 1)
    return voter_error(ErrorCode::invalid_request, fmt::format("node {} is the last voter; add another first", id));
  return if_available(quorum, quorum.voters().without(id), now);
}

Result<VoterSet> move_voter(const QuorumState& quorum, const Voter& voter) {
  TRY(check_changeable(quorum));
  TRY(check_member(quorum, voter.id, voter.directory_id));
  return quorum.voters().with(voter);
}

Result<VoterSet> identify_voters(const QuorumState& quorum, MonoTime now) {
  TRY(check_settled(quorum));
  std::vector<Voter> voters = quorum.voters().all();
  for (Voter& v : voters) {
    if (!is_dialable(v.endpoint.host))
      return voter_error(ErrorCode::invalid_request,
                         fmt::format("the others cannot reach voter {} at {}; correct controller.quorum.voters", v.id,
                                     v.endpoint.to_string()));
    if (!takes_part(quorum, v, now)) continue;
    v.directory_id = v.id == quorum.self().id ? quorum.self().directory_id : quorum.progress().find(v)->directory_id;
  }
  return if_available(quorum, VoterSet(std::move(voters)), now);
}

}  // namespace weir::replication
