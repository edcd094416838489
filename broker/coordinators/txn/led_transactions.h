#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>

#include "base/wire/messages/write_txn_markers.h"
#include "broker/context/delayed_tasks.h"
#include "broker/coordinators/coordinator_runtime.h"
#include "broker/coordinators/txn/transaction.h"

namespace weir::broker {

/// The transactional ids of one partition of `__transaction_state`. Carries out the decisions of transaction.h, writes
/// the markers of prepared transactions until every partition has one, and aborts transactions that time out.
class LedTransactions final : public CoordinatorRuntime {
 public:
  using Decide = std::function<TxnDecision(const Transaction*, const TxnContext&)>;
  /// Gets the transaction as it was right after the decision; an empty one for an unknown id.
  using Decided = std::function<void(ErrorCode, const Transaction&)>;

  /// `node_bytes` counts the memory of all transactional ids on this node. New ones get policy_violation once that has
  /// reached weir.transactional.ids.memory.bytes.
  LedTransactions(Services& node, replication::Partition& partition, size_t& node_bytes)
      : CoordinatorRuntime(node, partition), node_bytes_(node_bytes), tasks_(node.runtime) {}

  /// Decides, writes the result, and calls `done` when that is committed. A request that finds markers being written
  /// waits for them briefly, which saves its client a back-off.
  void run(const std::string& id, Decide decide, Decided done);
  const std::map<std::string, Transaction>& transactions() const { return transactions_; }
  /// Since when this node has known a transaction to be open.
  struct Open {
    MonoTime since;
    bool inherited = false;  // another coordinator has begun it
  };
  const std::map<std::string, Open>& ongoing() const { return ongoing_; }
  /// Whether a transaction may have only some of its markers.
  bool writes_markers() const { return marking_ > 0; }
  /// Begins the markers of decided transactions, unless a backup holds them.
  void begin_due_markers();

  void replay(const CoordinatorRecord& record) override;
  void check_invariants() const;

 private:
  struct Request {
    std::string id;
    Decide decide;
    Decided done;
    bool waited = false;
  };
  using RequestPtr = std::shared_ptr<Request>;
  /// The markers of one prepared transaction.
  struct Markers {
    std::string id;
    std::set<TopicPartition> missing;
    size_t requests = 0;  // in flight
    Duration back_off{};
  };
  using MarkersPtr = std::shared_ptr<Markers>;

  void on_loaded() override;
  void on_timer() override;
  void on_unloaded() override;

  void step(const RequestPtr& request, ProducerId unused_id = kNoProducerId);
  bool has_room_for_id();
  void wait(const RequestPtr& request);
  void resume(const std::string& id);
  void begin_markers(const std::string& id);
  void send_markers(const MarkersPtr& markers);
  void on_markers_written(const MarkersPtr& markers, const Result<wire::WriteTxnMarkersResponse>& response);
  void finish_round(const MarkersPtr& markers);
  bool has_timed_out(const std::string& id) const;
  void expire_ids(WallMillis now);

  size_t& node_bytes_;
  std::map<std::string, Transaction> transactions_;
  std::map<std::string, Open> ongoing_;
  std::vector<std::string> due_;  // decided, and without any marker
  size_t marking_ = 0;
  std::multimap<std::string, RequestPtr> waiting_;  // for the markers of their transaction
  MonoTime next_expiry_, next_warning_;
  DelayedTasks tasks_;
};

}  // namespace weir::broker
