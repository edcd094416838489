#include "tools/admin/manage/transactions.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/copy_mark.h"
#include "base/cluster/own_topics.h"
#include "base/text/shell_word.h"
#include "base/wire/messages/describe_producers.h"
#include "base/wire/messages/describe_transactions.h"
#include "base/wire/messages/list_transactions.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/settings.h"
#include "tools/admin/manage/topics.h"

namespace weir::manage {
namespace {

constexpr const char* kCoordinatorsTopic = "__transaction_state";
const std::vector<std::string> kOpenStates = {"Ongoing", "PrepareCommit", "PrepareAbort", "PrepareEpochFence"};

bool is_open_state(const std::string& state) { return std::ranges::count(kOpenStates, state) > 0; }

const TransactionPartition* part_of(const std::vector<TransactionPartition>& parts, const TopicPartition& tp) {
  const auto found = std::ranges::find(parts, tp, &TransactionPartition::tp);
  return found == parts.end() ? nullptr : &*found;
}

const TransactionPartition* write_of(const OpenWrites& writes, int64_t producer, const TopicPartition& tp) {
  const auto found = writes.find(producer);
  return found == writes.end() ? nullptr : part_of(found->second, tp);
}

OpenWrites open_writes(Survey& survey, Survey::Partitions partitions) {
  OpenWrites out;
  survey.ask_leaders(std::move(partitions), [&](BrokerId leader, const auto& led, Survey::Partitions& open) {
    wire::DescribeProducersRequest request;
    for (const TopicPartition& tp : led) entry_for(request.topics, tp.topic).partition_indexes.push_back(tp.partition);
    const auto response = survey.ask<wire::DescribeProducersRequest, wire::DescribeProducersResponse>(leader, request);
    if (!response) return;
    for (const auto& topic : response->topics) {
      for (const auto& p : topic.partitions) {
        const TopicPartition tp{topic.name, p.partition_index};
        if (auth::is_denial(static_cast<ErrorCode>(p.error_code))) {
          open.erase(tp);
          if (!is_unlisted_topic(tp.topic))
            survey.note_gap("a transaction's offsets are known only in topics that this user may read");
        }
        if (p.error_code != 0 || open.erase(tp) == 0) continue;
        for (const auto& producer : p.active_producers) {
          if (producer.current_txn_start_offset < 0) continue;
          out[producer.producer_id].push_back({tp, producer.current_txn_start_offset, std::nullopt,
                                               static_cast<int16_t>(producer.producer_epoch),
                                               producer.coordinator_epoch, producer.last_timestamp});
        }
      }
    }
  });
  return out;
}

/// Asks the coordinators, and finds out whether every transactional id had one that responded.
class CoordinatorPoll {
 public:
  explicit CoordinatorPoll(Survey& survey) : survey_(survey) {}

  /// Collects the open transactions, and the last ones of these producers and of this id.
  Status run(const OpenWrites& writes, const std::string& id) {
    TRY_ASSIGN(const auto nodes, survey_.nodes());
    std::set<PartitionId> covered;
    bool all_responded = true;
    for (const BrokerId node : nodes) {
      // A node lists nothing for a partition that it does not lead yet, so its own view counts, before and after.
      const auto before = led_by(node);
      limited = limited || auth::is_denial(before.code());
      Status collected = before || limited ? Status() : before.error();
      if (collected && (limited || !before->empty())) collected = collect(node, writes, id);
      if (auth::is_denial(collected.code())) return collected;
      all_responded = all_responded && collected;
      if (!collected || limited || before->empty()) continue;
      if (const auto after = led_by(node); after && *after == *before)
        for (const auto& [partition, epoch] : *after) covered.insert(partition);
    }
    complete = limited ? all_responded : covered.size() == partitions_ && (partitions_ > 0 || all_responded);
    return {};
  }

  std::vector<Transaction> found;
  bool complete = false;
  bool limited = false;  // by ACLs, which may hide transactions, too

 private:
  /// The partitions of the coordinators' topic that the node leads, with their epochs.
  Result<std::map<PartitionId, LeaderEpoch>> led_by(BrokerId node) {
    wire::MetadataRequest request;
    request.allow_auto_topic_creation = false;
    request.topics->emplace_back().name = kCoordinatorsTopic;
    TRY_ASSIGN(const auto response, (survey_.ask<wire::MetadataRequest, wire::MetadataResponse>(node, request, 12)));
    std::map<PartitionId, LeaderEpoch> led;
    for (const auto& topic : response.topics) {
      if (static_cast<ErrorCode>(topic.error_code) != ErrorCode::unknown_topic_or_partition)
        TRY(client::answered(topic.error_code, kCoordinatorsTopic));
      partitions_ = std::max(partitions_, topic.partitions.size());
      for (const auto& p : topic.partitions)
        if (p.leader_id == node) led[p.partition_index] = p.leader_epoch;
    }
    return led;
  }

  Status collect(BrokerId node, const OpenWrites& writes, const std::string& id) {
    std::vector<wire::ListTransactionsRequest> lists(writes.empty() ? 1 : 2);
    lists[0].state_filters = kOpenStates;
    for (const auto& [producer, parts] : writes) lists[1].producer_id_filters.push_back(producer);
    std::set<std::string> ids;
    for (const auto& request : lists) {
      TRY_ASSIGN(const auto listed,
                 (survey_.ask<wire::ListTransactionsRequest, wire::ListTransactionsResponse>(node, request)));
      TRY(client::answered(listed.error_code, "transactions"));
      for (const auto& t : listed.transaction_states) ids.insert(t.transactional_id);
    }
    const bool guessed = !id.empty() && ids.insert(id).second;
    if (ids.empty()) return {};
    const wire::DescribeTransactionsRequest request{{ids.begin(), ids.end()}};
    TRY_ASSIGN(const auto described,
               (survey_.ask<wire::DescribeTransactionsRequest, wire::DescribeTransactionsResponse>(node, request)));
    for (const auto& t : described.transaction_states) {
      const auto code = static_cast<ErrorCode>(t.error_code);
      if (code == ErrorCode::transactional_id_not_found) continue;
      if (code == ErrorCode::not_coordinator && guessed && t.transactional_id == id) continue;
      TRY(client::answered(t.error_code, t.transactional_id));
      Transaction txn{t.transactional_id, t.producer_id, t.producer_epoch, t.transaction_state, node};
      if (t.transaction_start_time_ms >= 0) txn.started_ms = t.transaction_start_time_ms;
      txn.timeout_ms = t.transaction_timeout_ms;
      for (const auto& topic : t.topics)
        for (const PartitionId index : topic.partitions) txn.partitions.push_back({{topic.topic, index}});
      found.push_back(std::move(txn));
    }
    return {};
  }

  Survey& survey_;
  size_t partitions_ = 0;
};

struct Findings {
  std::vector<Transaction> open, coordinated;
  bool complete = false;
};

Result<Findings> investigate(Survey& survey, const std::string& topic, const std::string& id) {
  Survey::Partitions partitions;
  TRY_ASSIGN(const auto metadata,
             survey.client().metadata(topic.empty() ? std::nullopt : std::optional(std::vector{topic})));
  for (const auto& t : metadata.topics) {
    if (!topic.empty()) TRY(survey.client().topic(topic));
    for (const auto& p : t.partitions) partitions.insert({t.name.value_or(""), p.partition_index});
  }
  const OpenWrites before = open_writes(survey, std::move(partitions));
  Findings out;
  bool limited = false;
  do {
    CoordinatorPoll poll(survey);
    TRY(poll.run(before, id));
    out.coordinated = std::move(poll.found);
    out.complete = poll.complete;
    limited = poll.limited;
  } while (!out.complete && survey.pause());
  if (!out.complete) survey.note_gap("some coordinators of transactions do not respond");

  Survey::Partitions written;
  for (const auto& [producer, parts] : before)
    for (const TransactionPartition& part : parts) written.insert(part.tp);
  for (const Transaction& txn : out.coordinated)
    for (const TransactionPartition& part : txn.partitions) written.insert(part.tp);
  out.open = join_transactions(out.coordinated, out.complete && !limited, before, open_writes(survey, written));
  if (limited && std::ranges::count(out.open, kStateUnknown, &Transaction::state) > 0)
    survey.note_gap("telling whether a transaction hangs needs Describe on __transaction_state and on all ids");
  const Offsets ends = survey.offsets(written, Survey::Position::end);
  for (Transaction& txn : out.open)
    for (TransactionPartition& part : txn.partitions) part.end = offset_in(ends, part.tp);
  return out;
}

bool is_chosen(const Transaction& txn, const TransactionChoice& choice) {
  if (!choice.transactional_id.empty() && txn.transactional_id != choice.transactional_id) return false;
  if (choice.producer_id && txn.producer_id != choice.producer_id) return false;
  if (choice.started_ms && txn.started_ms != choice.started_ms) return false;
  if (choice.topic.empty()) return true;
  const TransactionPartition* part = part_of(txn.partitions, {choice.topic, *choice.partition});
  return part != nullptr && (!choice.first_offset || part->first_offset == choice.first_offset);
}

}  // namespace

std::optional<int64_t> TransactionPartition::held_back() const {
  return first_offset && end ? std::optional(std::max<int64_t>(0, *end - *first_offset)) : std::nullopt;
}

std::string Transaction::title() const {
  return transactional_id ? "transaction " + *transactional_id
                          : fmt::format("the transaction of producer {}", producer_id);
}

std::string Transaction::abort_command() const {
  if (transactional_id && (coordinator || partitions.empty()))
    return "weir transaction abort " + shell_word(*transactional_id);
  return fmt::format("weir transaction abort --topic {} --partition {} --producer {}", partitions.front().tp.topic,
                     partitions.front().tp.partition, producer_id);
}

std::vector<Transaction> join_transactions(const std::vector<Transaction>& coordinated, bool complete,
                                           const OpenWrites& before, const OpenWrites& after) {
  std::vector<Transaction> out;
  for (Transaction txn : coordinated) {
    if (!is_open_state(txn.state)) continue;
    for (TransactionPartition& part : txn.partitions)
      if (const TransactionPartition* write = write_of(after, txn.producer_id, part.tp)) part = *write;
    out.push_back(std::move(txn));
  }
  for (const auto& [producer, writes] : after) {
    const auto known = std::ranges::find(coordinated, producer, &Transaction::producer_id);
    const bool has_id = known != coordinated.end();
    Transaction left{has_id ? known->transactional_id : std::nullopt, producer, -1,
                     std::string(has_id || complete ? kHanging : kStateUnknown)};
    // A coordinator that is ending a transaction may have stopped listing a partition whose marker is under way.
    if (has_id && known->state.starts_with("Prepare")) continue;
    for (const TransactionPartition& write : writes) {
      const TransactionPartition* earlier = write_of(before, producer, write.tp);
      if (earlier == nullptr || earlier->first_offset != write.first_offset) continue;
      if (has_id && known->state == "Ongoing" && part_of(known->partitions, write.tp) != nullptr) continue;
      left.producer_epoch = write.producer_epoch;
      left.partitions.push_back(write);
    }
    std::ranges::sort(left.partitions, {}, &TransactionPartition::tp);
    if (!left.partitions.empty()) out.push_back(std::move(left));
  }
  std::ranges::stable_sort(out, {}, &Transaction::started_ms);
  return out;
}

Result<std::vector<Transaction>> list_transactions(Survey& survey, const std::string& topic) {
  TRY_ASSIGN(Findings findings, investigate(survey, topic, ""));
  // The transactions in a copy are the source's: they do not hang, and cannot be aborted here.
  std::map<std::string, bool> copies;
  const auto is_in_copy = [&](const TransactionPartition& part) {
    const auto is_mark = [](const Setting& s) {
      return s.name == kCopySetting && is_inbound_copy(s.value.value_or(""));
    };
    if (!copies.contains(part.tp.topic)) {
      const auto settings = describe_settings(survey.client(), Resource::topic, part.tp.topic);
      copies[part.tp.topic] = settings && std::ranges::any_of(*settings, is_mark);
    }
    return copies[part.tp.topic];
  };
  std::erase_if(findings.open, [&](const Transaction& txn) {
    return txn.state == kHanging && std::ranges::all_of(txn.partitions, is_in_copy);
  });
  std::erase_if(findings.open, [&](const Transaction& txn) {
    return !topic.empty() && std::ranges::none_of(txn.partitions, [&](const auto& p) { return p.tp.topic == topic; });
  });
  return std::move(findings.open);
}

Result<Transaction> find_transaction(Survey& survey, const TransactionChoice& choice) {
  const std::string& id = choice.transactional_id;
  const bool in_partition = !choice.topic.empty() && choice.partition && (choice.producer_id || choice.first_offset);
  if (!in_partition && (id.empty() || !choice.topic.empty() || choice.partition || choice.first_offset)) {
    return usage(
        "name the transaction by its transactional id, or by topic, partition and producer; `weir transaction ls` "
        "lists the open ones");
  }
  if (in_partition) TRY(select_partitions(survey.client(), choice.topic, {*choice.partition}));
  TRY_ASSIGN(Findings findings, investigate(survey, choice.topic, id));
  // The newest comes first: an id stands for its current transaction rather than for the hanging rest of another.
  for (auto txn = findings.open.rbegin(); txn != findings.open.rend(); ++txn) {
    if (!is_chosen(*txn, choice)) continue;
    if (in_partition && !txn->coordinator)
      txn->partitions = {*part_of(txn->partitions, {choice.topic, *choice.partition})};
    return std::move(*txn);
  }
  const auto last = std::ranges::find(findings.coordinated, id, &Transaction::transactional_id);
  if (last != findings.coordinated.end() && is_chosen(*last, choice)) return *last;
  if (const auto gaps = survey.gaps(); !gaps.empty()) {
    return failed(fmt::format("the transaction was not found, but {}; `weir health` says what is wrong", gaps.front()),
                  ErrorCode::coordinator_not_available);
  }
  if (!id.empty() && last == findings.coordinated.end()) {
    return failed(fmt::format("there is no transactional id {}; `weir transaction ls` lists the open transactions", id),
                  ErrorCode::transactional_id_not_found);
  }
  return failed("this transaction is not open, or has ended meanwhile; `weir transaction ls` lists the open ones",
                ErrorCode::not_found);
}

}  // namespace weir::manage
