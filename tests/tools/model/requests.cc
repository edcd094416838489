#include "tests/tools/model/requests.h"

#include <functional>

#include "base/wire/messages/add_offsets_to_txn.h"
#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/offset_commit.h"
#include "base/wire/messages/offset_fetch.h"
#include "base/wire/messages/produce.h"
#include "base/wire/messages/txn_offset_commit.h"
#include "tools/admin/client/consumer.h"

namespace weir::model {
namespace {

using KeyType = client::Client::KeyType;

/// Repeats the request while its error, which `error_of` takes from the response, may be temporary.
template <class Response, class Request, class ErrorOf>
Result<Response> ask_coordinator(client::Client& client, KeyType type, const std::string& key, const Request& request,
                                 int16_t version, ErrorOf error_of) {
  return client.retry([&]() -> Result<Response> {
    TRY_ASSIGN(client::Connection * coordinator, client.coordinator(key, type));
    TRY_ASSIGN(Response response, (coordinator->call<Request, Response>(request, version)));
    TRY(client::answered(std::invoke(error_of, response), key));
    return response;
  });
}

constexpr auto kPartitionError = [](const auto& response) { return response.topics.at(0).partitions.at(0).error_code; };

}  // namespace

Result<std::vector<StoredRecord>> read_partition(client::Client& client, const TopicPartition& tp) {
  TRY_ASSIGN(const auto starts, client.list_offsets({tp}, -2));
  client::Consumer consumer(client, {.max_wait_ms = 0});
  consumer.assign(tp, starts.at(tp));
  std::vector<StoredRecord> records;
  const auto keep = [&](const TopicPartition&, const wire::RecordView& record) {
    StoredRecord& kept = records.emplace_back();
    kept.offset = record.offset;
    if (record.key) kept.key = as_string(*record.key);
    if (record.value) kept.value = as_string(*record.value);
    return true;
  };
  for (client::Patience patience(3000);;) {
    TRY(consumer.poll(keep));
    const client::Consumer::Position& position = consumer.positions().at(tp);
    if (consumer.at_end() && (position.end == position.high_watermark || !patience.pause())) return records;
  }
}

Result<Offset> committed_offset(client::Client& client, const std::string& group, const TopicPartition& tp) {
  wire::OffsetFetchRequest request;
  request.group_id = group;
  request.topics->push_back({tp.topic, {tp.partition}});
  request.require_stable = true;
  const auto error_of = [](const auto& r) { return r.error_code != 0 ? r.error_code : kPartitionError(r); };
  TRY_ASSIGN(const auto response,
             ask_coordinator<wire::OffsetFetchResponse>(client, KeyType::group, group, request, 7, error_of));
  return response.topics[0].partitions[0].committed_offset;
}

Status commit_offset(client::Client& client, const std::string& group, const TopicPartition& tp, Offset offset) {
  wire::OffsetCommitRequest request;
  request.group_id = group;
  request.topics.push_back({.name = tp.topic, .partitions = {{tp.partition, offset}}});
  TRY(ask_coordinator<wire::OffsetCommitResponse>(client, KeyType::group, group, request, 8, kPartitionError));
  return {};
}

Status create_topic(client::Client& client, const manage::NewTopic& topic) {
  TRY_ASSIGN(const auto created, manage::create_topics(client, {topic}));
  return created.at(0).status;
}

Status remove_topics(client::Client& client, const std::vector<std::string>& topics) {
  TRY_ASSIGN(const auto results, client.retry([&] { return manage::delete_topics(client, topics); }));
  client.forget_leaders();
  for (const auto& [topic, deleted] : results)
    if (deleted.code() != ErrorCode::unknown_topic_or_partition) TRY(deleted);
  return {};
}

Result<Transaction> Transaction::begin(client::Client& client, const std::string& id) {
  using Response = wire::InitProducerIdResponse;
  const wire::InitProducerIdRequest request{.transactional_id = id, .transaction_timeout_ms = 600'000};
  TRY_ASSIGN(const Response response,
             ask_coordinator<Response>(client, KeyType::transaction, id, request, 4, &Response::error_code));
  Transaction transaction(client, id);
  transaction.producer_ = response.producer_id;
  transaction.epoch_ = response.producer_epoch;
  return transaction;
}

Status Transaction::write(const TopicPartition& tp, const std::vector<client::OutRecord>& records) {
  const wire::AddPartitionsToTxnRequest add{{}, id_, producer_, epoch_, {{tp.topic, {tp.partition}}}};
  const auto error_of = [](const wire::AddPartitionsToTxnResponse& response) {
    return response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0).partition_error_code;
  };
  TRY(ask_coordinator<wire::AddPartitionsToTxnResponse>(*client_, KeyType::transaction, id_, add, 3, error_of));
  wire::RecordBatchBuilder batch(
      {.producer_id = producer_, .producer_epoch = epoch_, .base_sequence = 0, .transactional = true});
  for (const client::OutRecord& record : records) batch.append(record.timestamp, std::nullopt, as_bytes(*record.value));
  wire::ProduceRequest request{.transactional_id = id_, .acks = -1, .timeout_ms = 10'000};
  request.topic_data.push_back({.name = tp.topic, .partition_data = {{tp.partition, BufferChain{batch.build()}}}});
  return client_->retry([&]() -> Status {
    TRY_ASSIGN(const BrokerId leader, client_->leader(tp));
    TRY_ASSIGN(const auto response,
               (client_->call_node<wire::ProduceRequest, wire::ProduceResponse>(leader, request, 11)));
    return client::answered(response.responses.at(0).partition_responses.at(0).error_code, tp.to_string());
  });
}

Status Transaction::commit_offset(const std::string& group, const TopicPartition& tp, Offset offset) {
  using Added = wire::AddOffsetsToTxnResponse;
  const wire::AddOffsetsToTxnRequest add{id_, producer_, epoch_, group};
  TRY(ask_coordinator<Added>(*client_, KeyType::transaction, id_, add, 3, &Added::error_code));
  wire::TxnOffsetCommitRequest request{id_, group, producer_, epoch_};
  request.topics.push_back({tp.topic, {{tp.partition, offset}}});
  TRY(ask_coordinator<wire::TxnOffsetCommitResponse>(*client_, KeyType::group, group, request, 3, kPartitionError));
  return {};
}

Status Transaction::end(bool commit) {
  using Response = wire::EndTxnResponse;
  const wire::EndTxnRequest request{id_, producer_, epoch_, commit};
  TRY(ask_coordinator<Response>(*client_, KeyType::transaction, id_, request, 4, &Response::error_code));
  return {};
}

}  // namespace weir::model
