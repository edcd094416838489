#include "broker/coordinators/txn/led_transactions.h"

#include <algorithm>

#include "base/cluster/node_clock.h"
#include "base/wire/records/transaction_log_key.h"
#include "broker/context/faults.h"
#include "broker/context/topic_creator.h"
#include "broker/coordinators/txn/txn_coordinator.h"
#include "broker/coordinators/txn/txn_participant.h"
#include "broker/diagnosis/refusals/client_table.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

using std::chrono::milliseconds;

// Short, because the responses to other requests on the same connection wait, too.
constexpr Duration kMarkersWait = milliseconds(100);
constexpr Duration kBackOffMin = milliseconds(10), kBackOffMax = milliseconds(200);
constexpr Duration kMarkersTimeout = kMarkerCommitTimeout + milliseconds(1000);
constexpr Duration kExpiryInterval = std::chrono::minutes(1);
constexpr size_t kExpiredBytesMax = 64 << 10;  // of the tombstones in one batch

size_t transaction_bytes(const std::string& id) { return sizeof(Transaction) + 96 + id.size(); }

CoordinatorRecord record_of(const std::string& id, const Transaction& txn) {
  return make_record(wire::TransactionLogKey{id}, txn.to_record());
}

/// Aborts cause no error, but are a problem if no commit comes between them.
void tally_outcome(Services& node, const std::string& id, const Transaction& txn) {
  if (txn.state == TxnState::prepare_commit) return node.clients->end_run({}, aborted_transaction(id, ""));
  const auto written = std::ranges::find_if(txn.partitions, [](const auto& tp) { return !tp.topic.starts_with("__"); });
  if (written != txn.partitions.end())
    node.clients->suspect(aborted_transaction(id, written->topic), node.runtime.now());
}

}  // namespace

void LedTransactions::replay(const CoordinatorRecord& record) {
  visit_record<wire::TransactionLogKey, wire::TransactionLogValue>(record, [this](const auto& key, const auto& value) {
    const std::string& id = key.transactional_id;
    std::optional<Transaction> txn = value ? Transaction::from_record(*value) : std::nullopt;
    if (txn && txn->state == TxnState::ongoing)
      ongoing_.try_emplace(id, Open{node().runtime.now(), !loaded()});
    else
      ongoing_.erase(id);
    if (txn && transactions_.insert_or_assign(id, std::move(*txn)).second) node_bytes_ += transaction_bytes(id);
    if (!txn && transactions_.erase(id) > 0) node_bytes_ -= transaction_bytes(id);
  });
}

void LedTransactions::run(const std::string& id, Decide decide, Decided done) {
  step(std::make_shared<Request>(Request{id, std::move(decide), std::move(done)}));
}

void LedTransactions::step(const RequestPtr& request, ProducerId unused_id) {
  const auto known = transactions_.find(request->id);
  const Transaction* txn = known == transactions_.end() ? nullptr : &known->second;
  const TxnDecision decision = request->decide(txn, {node().runtime.wall_now(), unused_id});
  if (decision.needs_id) {
    if (!txn && !has_room_for_id()) return request->done(ErrorCode::policy_violation, {});
    return node().producer_ids.next([this, weak = weak_from_this(), request](Result<ProducerId> id) {
      const auto alive = weak.lock();
      if (!alive || !loaded()) return request->done(ErrorCode::not_coordinator, {});
      id ? step(request, *id) : request->done(ErrorCode::coordinator_not_available, {});
    });
  }
  if (decision.next) {
    const ErrorCode error = write({record_of(request->id, *decision.next)});
    if (error != ErrorCode::none) return request->done(error, {});
    if (decision.next->prepared())
      when_committed([this, id = request->id] { due_.push_back(id), begin_due_markers(); });
    txn = &*decision.next;
  }
  if (decision.error == ErrorCode::concurrent_transactions && !request->waited) return wait(request);
  at_commit([request, error = decision.error, txn = txn ? *txn : Transaction{}](ErrorCode failure) {
    request->done(failure == ErrorCode::none ? error : failure, txn);
  });
}

bool LedTransactions::has_room_for_id() {
  if (std::cmp_less(node_bytes_, node().config.weir_transactional_ids_memory_bytes)) return true;
  if (const MonoTime now = node().runtime.now(); now >= next_warning_) {
    next_warning_ = now + kExpiryInterval;
    WEIR_WARN(
        "new transactional ids are refused: the known ones take {} bytes. Reuse ids, lower "
        "transactional.id.expiration.ms, or raise weir.transactional.ids.memory.bytes",
        node_bytes_);
  }
  return false;
}

void LedTransactions::wait(const RequestPtr& request) {
  request->waited = true;
  waiting_.emplace(request->id, request);
  tasks_.after(kMarkersWait, [this, weak = std::weak_ptr(request)] {
    const RequestPtr late = weak.lock();
    if (!late) return;
    const auto [first, last] = waiting_.equal_range(late->id);
    const auto it = std::find_if(first, last, [&](const auto& entry) { return entry.second == late; });
    if (it == last) return;
    waiting_.erase(it);
    step(late);
  });
}

void LedTransactions::resume(const std::string& id) {
  std::vector<RequestPtr> requests;
  for (auto [it, last] = waiting_.equal_range(id); it != last; ++it) requests.push_back(it->second);
  waiting_.erase(id);
  for (const RequestPtr& request : requests) step(request);
}

// --- markers

void LedTransactions::begin_due_markers() {
  if (node().transactions.barrier().holds_markers()) return;
  marking_ += due_.size();
  for (const std::string& id : std::exchange(due_, {})) begin_markers(id);
}

void LedTransactions::begin_markers(const std::string& id) {
  tally_outcome(node(), id, transactions_.at(id));
  auto markers = std::make_shared<Markers>(Markers{id, transactions_.at(id).partitions});
  if (faults().complete_before_markers && markers->missing.size() > 1) markers->missing.erase(markers->missing.begin());
  send_markers(markers);
}

/// Sends one request to each leader.
void LedTransactions::send_markers(const MarkersPtr& markers) {
  const Transaction& txn = transactions_.at(markers->id);
  const replication::MetadataImage& image = node().image();
  std::erase_if(markers->missing, [&](const TopicPartition& tp) { return !image.partition(tp); });  // deleted
  if (faults().leaderless_without_marker)
    std::erase_if(markers->missing, [&](const TopicPartition& tp) { return image.partition(tp)->leader == kNoBroker; });
  std::map<BrokerId, wire::WriteTxnMarkersRequest> requests;
  for (const TopicPartition& tp : markers->missing) {
    const BrokerId leader = image.partition(tp)->leader;
    if (leader == kNoBroker) continue;
    auto& request = requests[leader].markers;
    if (request.empty())
      request.push_back({txn.producer.id,
                         txn.producer.epoch,
                         txn.state == TxnState::prepare_commit,
                         {},
                         coordinator_epoch(),
                         static_cast<int8_t>(txn.version),
                         txn.updated_ms});
    auto& topics = request[0].topics;
    if (topics.empty() || topics.back().name != tp.topic) topics.push_back({tp.topic, {}});
    topics.back().partition_indexes.push_back(tp.partition);
  }
  markers->requests = requests.size();
  if (requests.empty()) return finish_round(markers);
  for (auto& [leader, request] : requests) {
    auto done = guard([this, markers](Result<wire::WriteTxnMarkersResponse> r) { on_markers_written(markers, r); });
    if (leader == node().node_id())
      node().txn_participant.write_markers(request, done);
    else
      replication::call<wire::WriteTxnMarkersResponse>(node().peers, leader, replication::Lane::txn_markers,
                                                       std::move(request), wire::WriteTxnMarkersRequest::kMaxVersion,
                                                       kMarkersTimeout, done);
  }
}

void LedTransactions::on_markers_written(const MarkersPtr& markers,
                                         const Result<wire::WriteTxnMarkersResponse>& response) {
  if (response && response->markers.size() == 1) {
    for (const auto& topic : response->markers[0].topics) {
      for (const auto& p : topic.partitions) {
        // A partition that has seen a later epoch of the producer has ended this transaction already.
        if (p.error_code == 0 || p.error_code == error_number(ErrorCode::invalid_producer_epoch))
          markers->missing.erase({topic.name, p.partition_index});
      }
    }
  }
  // Deferred, since a partition of this node may be calling from the middle of a change of leadership.
  if (--markers->requests == 0) node().runtime.defer(guard([this, markers] { finish_round(markers); }));
}

void LedTransactions::finish_round(const MarkersPtr& markers) {
  const std::string& id = markers->id;
  if (markers->missing.empty() &&
      write({record_of(id, complete(transactions_.at(id), node().runtime.wall_now()))}) == ErrorCode::none) {
    --marking_;
    return resume(id);
  }
  markers->back_off = std::clamp(2 * markers->back_off, kBackOffMin, kBackOffMax);
  tasks_.after(markers->back_off, [this, markers] { send_markers(markers); });
}

// --- time and leadership

void LedTransactions::on_loaded() {
  for (const auto& [id, txn] : transactions_) {
    if (!txn.prepared() || faults().prepared_not_resumed) continue;
    ++marking_;
    tasks_.after({}, [this, id = id] { begin_markers(id); });
  }
}

/// The stored start may come from a wrong clock, so it counts only where nothing else is known.
bool LedTransactions::has_timed_out(const std::string& id) const {
  const auto open = ongoing_.find(id);
  if (open == ongoing_.end() || faults().transaction_never_expires) return false;
  const Transaction& txn = transactions_.at(id);
  return node().runtime.now() - open->second.since > milliseconds(txn.timeout_ms) ||
         (open->second.inherited && node().runtime.sure_now() - txn.started_ms > txn.timeout_ms);
}

void LedTransactions::on_timer() {
  std::vector<std::string> late;
  for (const auto& [id, open] : ongoing_)
    if (has_timed_out(id)) late.push_back(id);
  for (const std::string& id : late) {
    run(
        id,
        [this, id](const Transaction* txn, const TxnContext& c) {
          return has_timed_out(id) ? fence_producer(*txn, c) : TxnDecision{};
        },
        [id](ErrorCode error, const Transaction& txn) {
          if (error == ErrorCode::none && txn.state == TxnState::prepare_abort)
            WEIR_INFO("transaction {} is aborted: it was open for more than its transaction.timeout.ms of {}", id,
                      txn.timeout_ms);
        });
  }
  // If the clock was behind, ids look older than they are, until a whole expiration time has passed.
  const int32_t expiration_ms = node().config.transactional_id_expiration_ms;
  if (const NodeClock& clock = node().runtime.clock(); clock.has_just_jumped() && clock.doubt_ms() > expiration_ms / 10)
    next_expiry_ = node().runtime.now() + milliseconds(expiration_ms);
  if (node().runtime.now() >= next_expiry_) expire_ids(node().runtime.sure_now());
}

void LedTransactions::expire_ids(WallMillis now) {
  const int32_t expiration_ms = node().config.transactional_id_expiration_ms;
  CoordinatorRecords tombstones;
  size_t bytes = 0;
  for (const auto& [id, txn] : transactions_) {
    if (txn.state != TxnState::ongoing && !txn.prepared() && now - txn.updated_ms >= expiration_ms) {
      tombstones.push_back(make_tombstone(wire::TransactionLogKey{id}));
      bytes += id.size();
    }
    if (bytes >= kExpiredBytesMax) break;
  }
  if (write(tombstones) == ErrorCode::none && bytes < kExpiredBytesMax)
    next_expiry_ = node().runtime.now() + std::min<Duration>(kExpiryInterval, milliseconds(expiration_ms));
}

void LedTransactions::on_unloaded() {
  tasks_.clear();
  for (const auto& [id, txn] : transactions_) node_bytes_ -= transaction_bytes(id);
  for (const auto& [id, request] : std::exchange(waiting_, {})) request->done(ErrorCode::not_coordinator, {});
}

void LedTransactions::check_invariants() const {
  size_t ongoing = 0;
  for (const auto& [id, txn] : transactions_) {
    const bool is_ongoing = txn.state == TxnState::ongoing;
    CHECK(txn.producer.id >= 0, "a transactional id without a producer", id);
    CHECK(txn.producer.epoch >= 0, "a producer epoch has overflowed", id);
    CHECK(is_ongoing || txn.prepared() || txn.partitions.empty(), "partitions outside a transaction", id);
    CHECK(txn.prepared() || txn.next_id == kNoProducerId, "the next producer id did not take over", id);
    CHECK(!is_ongoing || ongoing_.contains(id), "a transaction that would never time out", id);
    ongoing += is_ongoing;
  }
  CHECK(ongoing == ongoing_.size(), "an ended transaction would time out", ongoing, ongoing_.size());
}

}  // namespace weir::broker
