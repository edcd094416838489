#pragma once
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// The members of a consumer group (KIP-848), or of a streams group (KIP-1071) with a task for each partition, which
/// are slow to give up partitions, and leave or vanish now and then. While a member holds a partition, no other may get
/// it. In the end every partition has one owner.
class ConsumerMembers final : public ScriptedClient {
 public:
  enum class Protocol { consumer, streams };
  /// `name` is also the group.
  ConsumerMembers(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, std::string topic,
                  Protocol protocol);
  bool settled(std::string& why) override;

 private:
  /// When a heartbeat was sent and when its response came. Epochs cannot order them: an empty group may be removed, and
  /// then starts over at epoch 1.
  struct Exchange {
    int64_t sent = 0, received = 0;
  };
  struct Member {
    Lane lane;
    std::string id{};
    int32_t epoch = 0;
    BrokerId coordinator = kNoBroker;
    std::set<PartitionId> assigned{};
    std::map<PartitionId, Exchange> held{};  // with the heartbeat in which it got each
    int64_t sent = 0;
  };

  Script run(Member& member);
  Script heartbeat(Member& member);
  Script streams_heartbeat(Member& member);
  /// Takes in a response. `Listed` has `partitions`; null: the assignment has not changed.
  template <class Listed>
  void adopt(Member& member, int32_t epoch, const std::vector<Listed>* assigned);
  /// A member that was removed still holds its partitions until it finds out; only a commit proves that it was not.
  Script check_exclusive(Member& member);
  void start_over(Member& member);

  const std::string topic_;
  const Protocol protocol_;
  Member members_[3] = {{Lane::quorum}, {Lane::fetch}, {Lane::append}};
  int ids_ = 0;
  int64_t clock_ = 0;  // counts heartbeats and responses
};

}  // namespace weir::sim
