#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "replication/metadata/weir_version.h"
#include "replication/quorum/identity.h"
#include "replication/quorum/quorum_options.h"
#include "replication/quorum/voter_set.h"

namespace weir::replication {

/// Asks each voter once a second who it is and whether it may vote. Followers fetch, so a wrong address would otherwise
/// go unnoticed until the next election. Every node does this for itself, which works without a leader, too.
///
/// Only a leader can record a new address, and none is elected if most voters have one. So a node without a leader
/// looks for recorded voters at the addresses in its own configuration.
class VoterWatch {
 public:
  struct Hooks {
    std::function<NodeIdentity()> self;
    std::function<const VoterSet&()> voters;  // the transport knows their addresses
    std::function<bool()> are_recorded;
    std::function<void()> on_moved;  // found_at() has changed
  };
  VoterWatch(io::Runtime& runtime, Transport& transport, std::vector<io::Endpoint> configured, Hooks hooks);

  void start();
  void stop();
  /// The problems that have lasted for two rounds, by node id. Each is logged when it begins and when it ends.
  std::vector<VoterProblem> problems() const;
  VoterProcesses processes() const;
  /// The incarnation ids that respond at the other voters' addresses.
  std::vector<Uuid> reached() const;
  /// The configured address at which this voter responds instead of its recorded one; null if there is none.
  const io::Endpoint* found_at(BrokerId id) const;
  /// Fills in what the other voters' responses tell.
  void add_to(QuorumStanding& standing) const;
  /// Finds out whether the process `incarnation` may act as the voter `id`. It may not if another process with that id
  /// answers at the voter's address. `done` is called from within, unless the process has changed.
  void vouch(BrokerId id, const Uuid& incarnation, std::function<void(bool)> done);

 private:
  struct Watched {
    Uuid incarnation;                   // Identifies the process that counts as this voter; zero means unknown.
    std::optional<Uuid> last_process;   // stays while the voter is down
    std::optional<VoterProblem> found;  // in the last round
    std::optional<VoterProblem> lasting;
    const io::Endpoint* found_at = nullptr;
    bool absent = false;  // from the address at which it was last asked
    bool asked = false;
    bool reaches_us = false;
    int rounds_ahead = 0;  // in a row, in which it had a leader and this node had none
  };

  void look();
  void ask(BrokerId id, std::function<void(const NodeIdentity*)> done);
  void judge(BrokerId id, const NodeIdentity* found);
  /// Why `voter` cannot vote, judging by `found`, the answer at its address (null: none); nullopt if it can.
  std::optional<VoterProblem> problem_of(const Voter& voter, const NodeIdentity* found) const;
  std::string stand_in_advice() const;
  void search();

  io::Runtime& runtime_;
  Transport& transport_;
  const std::vector<io::Endpoint> configured_;
  Hooks hooks_;
  io::Timer timer_;
  std::map<BrokerId, Watched> watched_;
  size_t searches_ = 0;  // requests in flight
  Lifetime lifetime_;
};

}  // namespace weir::replication
