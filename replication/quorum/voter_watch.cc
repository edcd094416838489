#include "replication/quorum/voter_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/diag.h"

namespace weir::replication {
namespace {

constexpr Duration kWatchRound = std::chrono::seconds(1);
constexpr int kRoundsCutOff = 3;                      // more than a node needs to learn of an election
constexpr BrokerId kFirstConfigured = INT32_MIN + 2;  // the Transport's names for the configured addresses

bool is_that_voter(const NodeIdentity& found, const Voter& voter, const NodeIdentity& self) {
  return found.cluster_id == self.cluster_id && voter.is(found.node_id, found.directory_id);
}

}  // namespace

/// Without a leader, a recorded voter can only be replaced by a node that has its directory id.
std::string VoterWatch::stand_in_advice() const {
  if (hooks_.self().leader_id != kNoBroker) return "";
  if (!hooks_.are_recorded()) return ". If a majority is lost for good, see docs/operate/lost-machines.md";
  std::string list;
  for (const Voter& v : hooks_.voters().all()) {
    const Uuid directory = v.directory_id.is_zero() ? Uuid::from_random(1, static_cast<uint64_t>(v.id))
                                                    : v.directory_id;
    list += fmt::format("{}{}@{}:{}", list.empty() ? "" : ",", v.id, v.endpoint.to_string(), directory.to_string());
  }
  return fmt::format(
      ". If a majority is lost for good, format with --initial-controllers {} as docs/operate/lost-machines.md says",
      list);
}

std::optional<VoterProblem> VoterWatch::problem_of(const Voter& voter, const NodeIdentity* found) const {
  const NodeIdentity self = hooks_.self();
  const std::string at = voter.endpoint.to_string();
  const auto problem = [&](const char* kind, std::string text) {
    return VoterProblem{voter.id, kind, std::move(text)};
  };
  if (found == nullptr)
    return problem("down", fmt::format("it does not respond at {}. Start it, or name its new address in "
                                       "controller.quorum.voters or controller.quorum.bootstrap.servers{}",
                                       at, stand_in_advice()));
  if (found->incarnation_id.is_zero()) return std::nullopt;
  if (found->cluster_id != self.cluster_id)
    return problem("other_cluster",
                   fmt::format("the node at {} has another cluster id, {}. Correct that address, or format whichever "
                               "node is new with the id of the other; this node's is {}",
                               at, found->cluster_id, self.cluster_id));
  if (found->node_id != voter.id)
    return problem("other_node", fmt::format("its address {} leads to node {}. Correct the address or its DNS entry",
                                             at, found->node_id));
  if (!voter.is(found->node_id, found->directory_id)) {
    const std::string
        next = self.leader_id == kNoBroker
                   ? "Start the other controllers" + stand_in_advice()
                   : fmt::format(
                         "Run `weir quorum remove {}`, then `weir quorum add -c FILE` with its server.properties",
                         voter.id);
    return problem("other_directory",
                   fmt::format("it no longer has the log directory {}. {}", voter.directory_id.to_string(), next));
  }
  if (found->lacks_metadata)
    return problem(
        "lacks_metadata",
        "its log directory is new or lost records, and it has not caught up with a leader. Start the other "
        "controllers; if no majority has the metadata any more, admit one with `weir quorum admit -c "
        "FILE`, as docs/operate/lost-machines.md says. If no controller has it, restore it from a broker first");
  if (self.leader_id != kNoBroker && found->leader_id != self.leader_id)
    return problem("apart", fmt::format("it does not follow the leader, node {}. Check that it reaches that node's "
                                        "controller listener, and that both are configured with the same voters",
                                        self.leader_id));
  return std::nullopt;
}

VoterWatch::VoterWatch(io::Runtime& runtime, Transport& transport, std::vector<io::Endpoint> configured, Hooks hooks)
    : runtime_(runtime),
      transport_(transport),
      configured_(std::move(configured)),
      hooks_(std::move(hooks)),
      timer_([this] { look(); }) {}

void VoterWatch::start() { runtime_.arm_in(timer_, kWatchRound); }

void VoterWatch::stop() {
  runtime_.disarm(timer_);
  watched_.clear();
}

std::vector<VoterProblem> VoterWatch::problems() const {
  std::vector<VoterProblem> out;
  for (const auto& [id, watched] : watched_)
    if (watched.lasting && hooks_.voters().contains(id)) out.push_back(*watched.lasting);
  return out;
}

VoterProcesses VoterWatch::processes() const {
  const NodeIdentity self = hooks_.self();
  VoterProcesses out;
  for (const Voter& voter : hooks_.voters().all()) {
    const auto watched = watched_.find(voter.id);
    out[voter.id] = watched == watched_.end() ? std::nullopt : watched->second.last_process;
    if (voter.id == self.node_id) out[voter.id] = self.incarnation_id;
  }
  return out;
}

std::vector<Uuid> VoterWatch::reached() const {
  std::vector<Uuid> out;
  for (const auto& [id, watched] : watched_)
    if (watched.last_process && !watched.found) out.push_back(*watched.last_process);
  return out;
}

const io::Endpoint* VoterWatch::found_at(BrokerId id) const {
  const auto watched = watched_.find(id);
  return watched == watched_.end() ? nullptr : watched->second.found_at;
}

void VoterWatch::add_to(QuorumStanding& standing) const {
  const NodeIdentity self = hooks_.self();
  for (const Voter& voter : hooks_.voters().all()) {
    if (voter.id == self.node_id) continue;
    const auto known = watched_.find(voter.id);
    const Watched watched = known == watched_.end() ? Watched() : known->second;
    if (watched.found)
      standing.missing_voter = voter.id;
    else if (!watched.reaches_us)
      standing.unreached_by = voter.id;
    standing.cut_off |= self.leader_id == kNoBroker && watched.rounds_ahead == kRoundsCutOff;
  }
}

void VoterWatch::vouch(BrokerId id, const Uuid& incarnation, std::function<void(bool)> done) {
  if (incarnation.is_zero() || !hooks_.voters().contains(id)) return done(true);
  const auto claim = [this, id, incarnation] {
    Uuid& holder = watched_[id].incarnation;
    if (holder.is_zero()) holder = incarnation;
    return holder == incarnation;
  };
  if (claim()) return done(true);
  ask(id, [claim, done = std::move(done)](const NodeIdentity*) { done(claim()); });
}

void VoterWatch::look() {
  runtime_.arm_in(timer_, kWatchRound);
  const NodeIdentity self = hooks_.self();
  std::erase_if(watched_, [&](const auto& entry) { return !hooks_.voters().contains(entry.first); });
  for (const Voter& voter : hooks_.voters().all()) {
    if (voter.id == self.node_id) {
      judge(voter.id, &self);
    } else if (!std::exchange(watched_[voter.id].asked, true)) {
      ask(voter.id, [this, id = voter.id, asked_at = found_at(voter.id)](const NodeIdentity* found) {
        watched_[id].asked = false;
        if (timer_.armed() && asked_at == found_at(id)) judge(id, found);
      });
    }
  }
}

void VoterWatch::ask(BrokerId id, std::function<void(const NodeIdentity*)> done) {
  ask_identity(transport_, id, Lane::identity, kWatchRound,
               lifetime_.guard([this, id, done = std::move(done)](Result<NodeIdentity> found) {
                 const bool same_node = found && found->node_id == id && found->cluster_id == hooks_.self().cluster_id;
                 watched_[id].incarnation = same_node ? found->incarnation_id : Uuid();
                 if (same_node || (found && found->incarnation_id.is_zero()))
                   watched_[id].last_process = found->incarnation_id;
                 done(found ? &*found : nullptr);
               }));
}

void VoterWatch::judge(BrokerId id, const NodeIdentity* found) {
  const Voter* voter = hooks_.voters().find(id);
  if (voter == nullptr) return;
  Watched& watched = watched_[id];
  const NodeIdentity self = hooks_.self();
  const std::optional<VoterProblem> problem = problem_of(*voter, found);
  watched.absent = problem && (found == nullptr || !is_that_voter(*found, *voter, self));
  if (watched.absent && std::exchange(watched.found_at, nullptr)) hooks_.on_moved();
  if (watched.absent && self.leader_id == kNoBroker && hooks_.are_recorded()) search();
  watched.reaches_us = !problem && (found->reaches.empty() || !hooks_.voters().contains(self.node_id) ||
                                    std::ranges::count(found->reaches, self.incarnation_id) > 0);
  const bool ahead = !problem && found->leader_id != kNoBroker && self.leader_id == kNoBroker;
  watched.rounds_ahead = ahead ? std::min(watched.rounds_ahead + 1, kRoundsCutOff) : 0;
  const std::optional<VoterProblem> before = std::exchange(watched.found, problem);
  if (!problem) {
    if (std::exchange(watched.lasting, std::nullopt)) WEIR_INFO("quorum: node {} can vote again", id);
  } else if (problem == before && std::exchange(watched.lasting, problem) != problem) {
    WEIR_WARN("quorum: node {} cannot vote: {}", id, problem->text);
  }
}

void VoterWatch::search() {
  if (searches_ > 0) return;
  searches_ = configured_.size();
  BrokerId name = kFirstConfigured;
  for (const io::Endpoint& at : configured_) {
    const auto answered = [this, &at](Result<NodeIdentity> found) {
      --searches_;
      const Voter* voter = found ? hooks_.voters().find(found->node_id) : nullptr;
      if (voter == nullptr || voter->endpoint == at || !is_that_voter(*found, *voter, hooks_.self())) return;
      Watched& watched = watched_[voter->id];
      if (!std::exchange(watched.absent, false)) return;
      WEIR_INFO("quorum: voter {} responds at {}, and not at its recorded address {}", voter->id, at.to_string(),
                voter->endpoint.to_string());
      watched.found_at = &at;
      hooks_.on_moved();
    };
    transport_.set_endpoint(name, at);
    ask_identity(transport_, name++, Lane::identity, kWatchRound, lifetime_.guard(answered));
  }
}

}  // namespace weir::replication
