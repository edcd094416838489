#include "tools/admin/manage/transaction_abort.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wire/messages/api_versions.h"
#include "base/wire/messages/describe_transactions.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/write_txn_markers.h"
#include "tools/admin/manage/errors.h"

namespace weir::manage {
namespace {

using CoordinatorState = wire::DescribeTransactionsResponse::TransactionState;

Error ended_meanwhile(const Transaction& txn) {
  return failed(fmt::format("{} has ended meanwhile; `weir transaction ls` lists the open ones", txn.title()),
                ErrorCode::not_found);
}

Result<client::Connection*> coordinator_of(client::Client& client, const Transaction& txn) {
  return client.coordinator(*txn.transactional_id, client::Client::KeyType::transaction);
}

Result<CoordinatorState> state_at_coordinator(client::Client& client, const Transaction& txn) {
  return client.retry([&]() -> Result<CoordinatorState> {
    TRY_ASSIGN(client::Connection * coordinator, coordinator_of(client, txn));
    const wire::DescribeTransactionsRequest request{{*txn.transactional_id}};
    TRY_ASSIGN(auto response,
               (coordinator->call<wire::DescribeTransactionsRequest, wire::DescribeTransactionsResponse>(request)));
    if (response.transaction_states.size() != 1) return failed("the response names no id", ErrorCode::malformed);
    TRY(client::answered(response.transaction_states[0].error_code, txn.title()));
    return std::move(response.transaction_states[0]);
  });
}

/// From version 5 on, EndTxn checks the producer's epoch and raises it (KIP-890), so it fences the producer and cannot
/// hit a transaction of a later epoch. An older one would let the producer continue and commit the rest of its records.
/// InitProducerId always fences, but Kafka does not check its epoch while a transaction is ongoing.
Status fence_at_coordinator(client::Client& client, const Transaction& txn) {
  TRY_ASSIGN(client::Connection * coordinator, coordinator_of(client, txn));
  TRY_ASSIGN(const auto versions, (coordinator->call<wire::ApiVersionsRequest, wire::ApiVersionsResponse>({}, 0)));
  if (std::ranges::any_of(versions.api_keys, [](const auto& api) {
        return api.api_key == wire::EndTxnRequest::kApiKey && api.max_version >= 5;
      })) {
    const wire::EndTxnRequest request{*txn.transactional_id, txn.producer_id, txn.producer_epoch, false};
    TRY_ASSIGN(const auto response, (coordinator->call<wire::EndTxnRequest, wire::EndTxnResponse>(request, 5)));
    return client::answered(response.error_code, txn.title());
  }
  const wire::InitProducerIdRequest request{txn.transactional_id, *txn.timeout_ms, txn.producer_id, txn.producer_epoch};
  TRY_ASSIGN(const auto response,
             (coordinator->call<wire::InitProducerIdRequest, wire::InitProducerIdResponse>(request, 4)));
  return client::answered(response.error_code, txn.title());
}

/// No request is repeated blindly: the coordinator's state decides before each attempt.
Status abort_at_coordinator(client::Client& client, const Transaction& seen) {
  client::Patience patience(client.options().retry_ms, 200, client.options().stop);
  bool aborting = seen.state != "Ongoing";
  Status sent = failed(seen.title() + " is aborted, but not all of its partitions know yet; `weir health` says why",
                       ErrorCode::request_timed_out);
  const Status unfinished = sent;
  do {
    TRY_ASSIGN(const CoordinatorState now, state_at_coordinator(client, seen));
    const std::string& state = now.transaction_state;
    if (now.transaction_start_time_ms != seen.started_ms) {
      // The producer may have moved on after the abort. Or it was faster, and the abort was that of its next
      // transaction.
      const bool hit_next = state.ends_with("Abort") && now.producer_epoch == seen.producer_epoch + 1;
      return aborting && !hit_next ? Status() : ended_meanwhile(seen);
    }
    if (state == "CompleteAbort") return {};
    if (state.ends_with("Commit"))
      return failed(fmt::format("{} was committed meanwhile", seen.title()), ErrorCode::policy_violation);
    if (state != "Ongoing") {
      aborting = true;
      sent = unfinished;
      continue;
    }
    if (now.producer_id != seen.producer_id || now.producer_epoch != seen.producer_epoch) return ended_meanwhile(seen);
    sent = fence_at_coordinator(client, seen);
    aborting = sent.ok();
    // These two mean that the producer was faster; the next round tells how it has ended.
    const bool overtaken = sent.code() == ErrorCode::producer_fenced || sent.code() == ErrorCode::invalid_txn_state;
    if (!sent && !overtaken && !error_is_retriable(sent.code())) return sent;
    if (sent) sent = unfinished;
  } while (patience.pause());
  return sent;
}

/// The marker has the epochs that the partition knows, so it fences neither the producer nor its coordinator (KIP-664).
Status write_abort_marker(client::Client& client, const Transaction& seen, const TransactionPartition& part) {
  const TransactionChoice choice{"", part.tp.topic, part.tp.partition, seen.producer_id, part.first_offset, {}};
  bool sent = false;
  return client.retry([&]() -> Status {
    Survey survey(client);
    const auto now = find_transaction(survey, choice);
    if (now.code() == ErrorCode::not_found) return sent ? Status() : ended_meanwhile(seen);
    if (!now) return now.error();
    TRY(check_abortable(*now));
    if (now->state != kHanging) {
      return failed(fmt::format("{} is not hanging any more; `weir transaction ls` shows its state", seen.title()),
                    ErrorCode::policy_violation);
    }
    const TransactionPartition& open = now->partitions.front();
    wire::WriteTxnMarkersRequest request;
    request.markers.push_back({seen.producer_id,
                               open.producer_epoch,
                               false,
                               {{part.tp.topic, {part.tp.partition}}},
                               std::max(open.coordinator_epoch, 0)});
    TRY_ASSIGN(const BrokerId leader, client.leader(part.tp));
    sent = true;
    TRY_ASSIGN(const auto response,
               (client.call_node<wire::WriteTxnMarkersRequest, wire::WriteTxnMarkersResponse>(leader, request, 1)));
    for (const auto& marker : response.markers)
      for (const auto& topic : marker.topics)
        for (const auto& p : topic.partitions) TRY(client::answered(p.error_code, part.tp.to_string()));
    return {};
  });
}

}  // namespace

Status check_abortable(const Transaction& txn) {
  if (txn.state == "PrepareCommit") {
    return failed(fmt::format("{} is being committed, so it cannot be aborted. It ends as soon as all its partitions "
                              "take writes; `weir health` says which do not",
                              txn.title()),
                  ErrorCode::policy_violation);
  }
  if (txn.state == kStateUnknown) {
    return failed(fmt::format("{} may be one that is being committed, and its coordinator does not respond; `weir "
                              "health` says which nodes to start",
                              txn.title()),
                  ErrorCode::coordinator_not_available);
  }
  if (txn.state == kHanging || txn.state == "Ongoing" || txn.state.starts_with("Prepare")) return {};
  return failed(fmt::format("{} is not open: its state is {}", txn.title(), txn.state), ErrorCode::not_found);
}

Status abort_transaction(client::Client& client, const Transaction& seen) {
  TRY(check_abortable(seen));
  if (seen.state != kHanging) return abort_at_coordinator(client, seen);
  for (const TransactionPartition& part : seen.partitions) TRY(write_abort_marker(client, seen, part));
  return {};
}

}  // namespace weir::manage
