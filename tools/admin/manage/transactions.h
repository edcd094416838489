#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/manage/survey.h"

/// Open transactions, as their coordinators and the leaders of their partitions know them (KIP-664).
namespace weir::manage {

/// States besides Kafka's. No coordinator will ever end a hanging transaction. The state is unknown if a coordinator
/// that may know it has not responded.
inline constexpr std::string_view kHanging = "Hanging", kStateUnknown = "Unknown";

struct TransactionPartition {
  TopicPartition tp;
  std::optional<Offset> first_offset{};  // nullopt: it has no record here, or the leader has not responded
  std::optional<Offset> end{};
  int16_t producer_epoch = -1;
  int32_t coordinator_epoch = -1;
  std::optional<int64_t> last_write_ms{};

  /// The records that readers with read_committed cannot see yet.
  std::optional<int64_t> held_back() const;
  template <class V>
  void fields(V& v) const {
    v.field("topic", tp.topic).field("partition", tp.partition).field("first_offset", first_offset);
    v.field("held_back", held_back()).field("last_write_ms", last_write_ms);
  }
};

struct Transaction {
  std::optional<std::string> transactional_id;
  int64_t producer_id = -1;
  int16_t producer_epoch = -1;
  std::string state;
  std::optional<BrokerId> coordinator{};
  std::optional<int64_t> started_ms{};
  std::optional<int32_t> timeout_ms{};
  std::vector<TransactionPartition> partitions{};

  /// "transaction billing-1", or "the transaction of producer 7"
  std::string title() const;
  /// The command that aborts it, without backticks.
  std::string abort_command() const;
  template <class V>
  void fields(V& v) const {
    v.field("transactional_id", transactional_id).field("producer_id", producer_id);
    v.field("producer_epoch", int32_t{producer_epoch}).field("state", state).field("coordinator", coordinator);
    v.field("started_ms", started_ms).field("timeout_ms", timeout_ms).field("partitions", partitions);
  }
};

/// For each producer, the partitions in which it has an open transaction.
using OpenWrites = std::map<int64_t, std::vector<TransactionPartition>>;

/// Joins what the coordinators have said with what the leaders said `before` and `after` that. Only a transaction that
/// was open both times, and that no coordinator had in between, is hanging. `complete`: all coordinators have
/// responded.
std::vector<Transaction> join_transactions(const std::vector<Transaction>& coordinated, bool complete,
                                           const OpenWrites& before, const OpenWrites& after);

/// The open transactions, oldest first; with a topic, those that write to it.
Result<std::vector<Transaction>> list_transactions(Survey& survey, const std::string& topic = "");

/// Names a transaction by its id, or by a partition with the producer or the first offset. Further fields make sure
/// that it is still the one that the user has seen.
struct TransactionChoice {
  std::string transactional_id, topic;
  std::optional<int32_t> partition;
  std::optional<int64_t> producer_id, first_offset, started_ms;
  template <class V>
  void fields(V& v) const {
    v.field("transactional_id", transactional_id).field("topic", topic).field("partition", partition);
    v.field("producer_id", producer_id).field("first_offset", first_offset).field("started_ms", started_ms);
  }
};
/// For an id without an open transaction, this is its last one. Errors: invalid_argument, not_found,
/// transactional_id_not_found.
Result<Transaction> find_transaction(Survey& survey, const TransactionChoice& choice);

}  // namespace weir::manage
