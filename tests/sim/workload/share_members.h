#pragma once
#include "base/wire/record_batch.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// The members of a share group (KIP-932) on one partition. They accept most records, and release or drop the others.
/// No record may come again after its acceptance was confirmed. In the end every record has been accepted.
/// The exception is poison, which they reject or always release. Each such record must get a dead letter with its
/// value, and no accepted one may.
class ShareMembers final : public ScriptedClient {
 public:
  /// `name` is also the group.
  ShareMembers(SimWorld& world, SimCluster& cluster, Ledger& ledger, const std::string& name, TopicPartition tp);
  bool settled(std::string& why) override;

 private:
  struct Member {
    Lane lane;
    std::string id{};
    BrokerId leader = kNoBroker;
    int32_t session_epoch = 0;
    std::map<Offset, int16_t> acquired{};  // with their delivery counts
  };

  Script run();
  Script keep_alive(Member& member);
  Script consume(Member& member);
  Script fetch(Member& member);
  Script acknowledge(Member& member);
  Script read_letters();
  void take_letter(const wire::RecordView& letter);
  /// The partition's leader epoch as that node knows it; kNoLeaderEpoch if it is down.
  LeaderEpoch epoch_at(BrokerId node);

  SimCluster& cluster_;
  const TopicPartition tp_;
  Member members_[2] = {{Lane::fetch, "first"}, {Lane::append, "second"}};
  std::set<Offset> accepted_;  // perhaps without an answer
  std::set<Offset> lettered_;
  std::map<Offset, std::string> values_;  // as they were fetched
  struct Confirmation {
    LeaderEpoch epoch;  // a deposed leader does not know what its successor has confirmed
    MonoTime at;
  };
  std::map<Offset, Confirmation> confirmed_;
};

}  // namespace weir::sim
