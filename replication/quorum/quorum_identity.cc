#include <algorithm>
#include <set>
#include <sstream>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/diag.h"
#include "replication/quorum/quorum_driver.h"

// The part of QuorumDriver that keeps this node from acting as a second process with a running node's id, or as a
// second cluster with a running cluster's id.
namespace weir::replication {
namespace {

constexpr const char* kRivalCell = "quorum-rival";
constexpr const char* kOtherVotersCell = "quorum-others";  // as text: the ids of the other static voters
constexpr const char* kVoterListsCell = "quorum-lists";    // as text, once the list has changed: a line for each list
constexpr BrokerId kOwnAddress = INT32_MIN + 1;  // the Transport's name for the address that others have for this node
constexpr Duration kIdentityPatience = std::chrono::seconds(1);
constexpr Duration kRivalsEvery = std::chrono::seconds(2);
/// A cluster that has served for longer may be the one that counts, so a foreign request must not end it.
constexpr Duration kNewCluster = std::chrono::seconds(60);
constexpr Offset kFoundingRecords = 3;  // leader change, kraft.version and voters

constexpr const char* kJoinInstead =
    "To join that cluster, move this node's log directory away, and format a new one: with the cluster's "
    "controller.quorum.voters, or with --no-initial-controllers and controller.quorum.bootstrap.servers";

Error second_cluster() {
  return {ErrorCode::invalid_config, "quorum",
          fmt::format("this node's list of voters makes it found a cluster of its own, but another cluster with the "
                      "same id is running. {}",
                      kJoinInstead)};
}

using VoterIds = std::set<BrokerId>;

VoterIds parse_voter_ids(const std::string& text) {
  VoterIds ids;
  std::istringstream in(text);
  for (BrokerId id = kNoBroker; in >> id; in.ignore()) ids.insert(id);
  return ids;
}

/// Whether a majority of `now` can miss one of `earlier`. `self` has left that list, so it is in no such majority.
bool could_split(const VoterIds& earlier, const VoterIds& now, BrokerId self) {
  const auto shared = std::ranges::count_if(earlier, [&](BrokerId id) { return now.contains(id); });
  const auto needs_of_shared = [shared](const VoterIds& list) {
    const auto size = std::ssize(list);
    return std::max<ptrdiff_t>(0, size / 2 + 1 - (size - shared));
  };
  return needs_of_shared(earlier) + std::max<ptrdiff_t>(needs_of_shared(now), earlier.contains(self)) <= shared;
}

std::string other_voters_text(VoterIds ids, BrokerId self) {
  ids.erase(self);
  return fmt::to_string(fmt::join(ids, ", "));
}

}  // namespace

NodeIdentity QuorumDriver::identity() const {
  NodeIdentity self{.node_id = options_.node_id,
                    .cluster_id = options_.cluster_id,
                    .incarnation_id = options_.incarnation_id,
                    .directory_id = options_.directory_id};
  if (state_) {
    self.leader_id = state_->leader_in_contact();
    self.lacks_metadata = state_->incomplete();
    self.reaches = watch_.reached();
    self.reaches.push_back(self.incarnation_id);
  }
  return self;
}

void QuorumDriver::end_node(const Error& why) {
  if (storage_failed_) return;
  WEIR_ERROR("{}: {}", why.where, why.detail);
  take_no_part();
  if (options_.on_foreign_metadata) options_.on_foreign_metadata(why);
}

/// `at` is where the voters, or another node, expect this node. A process that has just been restarted finds itself.
void QuorumDriver::check_own_address(const io::Endpoint& at) {
  if (runtime_.now() < next_own_check_) return;
  next_own_check_ = runtime_.now() + kIdentityPatience;
  transport_.set_endpoint(kOwnAddress, at);
  ask_identity(transport_, kOwnAddress, Lane::identity, kIdentityPatience,
               lifetime_.guard([this](Result<NodeIdentity> found) {
                 if (found && found->node_id == options_.node_id && found->cluster_id == options_.cluster_id &&
                     found->incarnation_id != options_.incarnation_id)
                   return end_node(duplicate_node(options_.node_id));
                 state_->on_address_checked(runtime_.now());
                 arm();
               }));
}

/// No other node has ever been a voter in this log, so none can lead or campaign in its history.
bool QuorumDriver::leads_alone() const {
  return state_->leads() && state_->is_only_voter() && state_->history().end() <= kFoundingRecords;
}

/// Whether `candidate`, which has records and takes this node for a voter, must have them from another cluster.
bool QuorumDriver::is_rival(BrokerId candidate) const {
  const bool is_new = founded_at_ && runtime_.now() - *founded_at_ <= kNewCluster;
  const bool is_stranger = !state_->history().dynamic() && !state_->voters().contains(candidate) &&
                           !state_->progress().find(candidate);
  return leads_alone() || (state_->leads() && is_new && is_stranger);
}

Status QuorumDriver::check_no_rival() const {
  return logs_.read_cell(kRivalCell).empty() ? Status() : Status(second_cluster());
}

/// Static voters come from a file at each start. Other nodes may still have any list that this node has had, so the
/// majorities of the new list must meet those of all earlier ones.
Result<bool> QuorumDriver::check_static_voters() {
  if (state_->history().dynamic() || options_.voters.size() == 0) return false;
  const BrokerId self = options_.node_id;
  VoterIds now;
  for (const Voter& v : options_.voters.all()) now.insert(v.id);
  const std::string stored(as_string(logs_.read_cell(kVoterListsCell)));
  const std::string last_others(as_string(logs_.read_cell(kOtherVotersCell)));
  std::set<VoterIds> lists;
  std::istringstream lines(stored);
  for (std::string line; std::getline(lines, line);) lists.insert(parse_voter_ids(line));
  const std::string others = other_voters_text(now, self);
  if (lists.empty() && others == last_others) return false;
  if (lists.empty() && !last_others.empty()) lists.insert(parse_voter_ids(fmt::format("{}, {}", self, last_others)));
  const auto rival = std::ranges::find_if(lists, [&](const VoterIds& list) { return could_split(list, now, self); });
  const bool splits = state_->is_voter() && rival != lists.end();
  if (splits && log_->log_end_offset() > 0 && !options_.readmit)
    return Error(ErrorCode::invalid_config, "quorum",
                 fmt::format("this node's metadata comes from a cluster with other voters ({}). A majority of its new "
                             "list could miss a majority of that one, so the cluster could split. Put the list in "
                             "controller.quorum.voters back, and change the voters with `weir quorum upgrade`, `add` "
                             "and `remove`. If no node with that list will ever run again, run `weir quorum admit -c "
                             "FILE` with this node's server.properties",
                             other_voters_text(*rival, self)));
  if (splits) lists.clear();
  lists.insert(now);
  std::string text;
  for (const VoterIds& list : lists) text += fmt::format("{}\n", fmt::join(list, ", "));
  if (text != stored && (lists.size() > 1 || !stored.empty()))
    logs_.write_cell(kVoterListsCell, as_bytes(text), [](const Status&) {});
  if (others != last_others) logs_.write_cell(kOtherVotersCell, as_bytes(others), [](const Status&) {});
  return splits;
}

/// A cluster that was down when this one was founded, or that was founded at the same time, shows only later.
void QuorumDriver::look_for_rivals() {
  if (!leads_alone() || rival_told_ || runtime_.now() < next_rival_check_) return;
  next_rival_check_ = runtime_.now() + kRivalsEvery;
  for (size_t i = 0; i < options_.bootstrap_servers.size(); ++i) {
    if (options_.is_own_listener && options_.is_own_listener(options_.bootstrap_servers[i])) continue;
    ask_identity(transport_, bootstrap_server(i), Lane::identity, kIdentityPatience,
                 lifetime_.guard([this](Result<NodeIdentity> found) {
                   if (!found || !leads_alone() || found->cluster_id != options_.cluster_id) return;
                   if (found->leader_id == kNoBroker || found->incarnation_id == options_.incarnation_id) return;
                   if (found->leader_id != options_.node_id || found->node_id == options_.node_id)
                     on_rival(found->leader_id);
                 }));
  }
}

/// `leader` leads or campaigns elsewhere. The cell keeps a supervisor's restart from serving the second cluster after
/// all.
void QuorumDriver::on_rival(BrokerId leader) {
  if (std::exchange(rival_told_, true)) return;
  WEIR_ERROR("quorum: node {} is a controller of another cluster with this node's cluster id", leader);
  if (!founded_at_ || runtime_.now() - *founded_at_ > kNewCluster) {
    WEIR_ERROR("quorum: this node is a cluster of its own. {}", kJoinInstead);
    return;
  }
  constexpr uint8_t kYes = 1;
  logs_.write_cell(kRivalCell, ConstBytes(&kYes, 1),
                   lifetime_.guard([this](const Status&) { end_node(second_cluster()); }));
}

/// Call this when the log has all that the leader has committed. Static voters are not in the log, so this node would
/// remain the only voter in its own view, and elect itself at the leader's next pause.
void QuorumDriver::check_voters_agree() {
  if (state_->is_only_voter() && state_->history().end() == 0) end_node(second_cluster());
}

}  // namespace weir::replication
