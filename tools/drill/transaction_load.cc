#include "tools/drill/transaction_load.h"

#include <algorithm>
#include <charconv>

#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/produce.h"
#include "tools/admin/client/consumer.h"

namespace weir::drill {
namespace {

// The last versions before KIP-890, which work at every transaction.version.
constexpr int16_t kAddVersion = 3, kProduceVersion = 11, kEndVersion = 4;
constexpr auto kTransactionEvery = std::chrono::milliseconds(20);

/// Repeats the request while its error, which `error_of` takes from the response, may be temporary.
template <class Response, class Request, class ErrorOf>
Result<Response> ask_coordinator(client::Client& client, const std::string& id, const Request& request, int16_t version,
                                 ErrorOf error_of) {
  return client.retry([&]() -> Result<Response> {
    TRY_ASSIGN(client::Connection * coordinator, client.coordinator(id, client::Client::KeyType::transaction));
    TRY_ASSIGN(Response response, (coordinator->call<Request, Response>(request, version)));
    TRY(client::answered(std::invoke(error_of, response), "transaction " + id));
    return response;
  });
}

Status produce(client::Client& client, const wire::ProduceRequest& request, const TopicPartition& tp) {
  TRY_ASSIGN(const BrokerId leader, client.leader(tp));
  TRY_ASSIGN(auto response,
             (client.call_node<wire::ProduceRequest, wire::ProduceResponse>(leader, request, kProduceVersion)));
  if (response.responses.size() != 1 || response.responses[0].partition_responses.size() != 1)
    return ErrorCode::malformed;
  return client::answered(response.responses[0].partition_responses[0].error_code, tp.to_string());
}

}  // namespace

TransactionVerdict judge_transactions(const std::vector<Outcome>& outcomes,
                                      const std::vector<std::vector<size_t>>& found) {
  TransactionVerdict verdict;
  std::vector<size_t> partitions(outcomes.size());  // in which each transaction was found
  for (const std::vector<size_t>& numbers : found) {
    size_t next = 0;
    for (size_t number : numbers) {
      if (number < next || number >= outcomes.size())
        ++verdict.out_of_order;
      else
        ++partitions[number], next = number + 1;
    }
  }
  for (size_t n = 0; n < outcomes.size(); ++n) {
    verdict.committed += outcomes[n] == Outcome::committed;
    verdict.aborted += outcomes[n] == Outcome::aborted;
    verdict.lost += outcomes[n] == Outcome::committed && partitions[n] == 0;
    verdict.aborted_seen += outcomes[n] == Outcome::aborted && partitions[n] > 0;
    verdict.partial += partitions[n] > 0 && partitions[n] < found.size();
  }
  return verdict;
}

TransactionLoad::TransactionLoad(Target target) : target_(std::move(target)), thread_([this] { run(); }) {}

TransactionLoad::~TransactionLoad() {
  stop_ = true;
  if (thread_.joinable()) thread_.join();
}

void TransactionLoad::run() {
  client::Client client(client_options(target_, stop_));
  for (Result<Producer> producer = ErrorCode::not_found; !stop_; std::this_thread::sleep_for(kTransactionEvery)) {
    if (!producer && !(producer = init(client))) continue;
    const size_t number = outcomes_.size();
    Status done = write(client, *producer, number);
    const bool commit = done && number % 4 != 3;
    if (done) done = end(client, *producer, commit);
    outcomes_.push_back(!commit ? Outcome::aborted : done ? Outcome::committed : Outcome::unknown);
    if (commit && done) commits_ = true;
    ++producer->sequence;
    if (!done) producer = done.error();
  }
}

Result<TransactionLoad::Producer> TransactionLoad::init(client::Client& client) const {
  using Response = wire::InitProducerIdResponse;
  const wire::InitProducerIdRequest request{.transactional_id = target_.topic, .transaction_timeout_ms = 60'000};
  TRY_ASSIGN(const Response response,
             ask_coordinator<Response>(client, target_.topic, request, 4, &Response::error_code));
  return Producer{response.producer_id, response.producer_epoch};
}

Status TransactionLoad::write(client::Client& client, const Producer& producer, size_t number) const {
  wire::AddPartitionsToTxnRequest add;
  add.v3_and_below_transactional_id = target_.topic;
  add.v3_and_below_producer_id = producer.id;
  add.v3_and_below_producer_epoch = producer.epoch;
  add.v3_and_below_topics.push_back({target_.topic, {}});
  for (PartitionId p = 0; p < target_.partitions; ++p) add.v3_and_below_topics[0].partitions.push_back(p);
  auto first_error = [](const wire::AddPartitionsToTxnResponse& response) {
    for (const auto& topic : response.results_by_topic_v3_and_below)
      for (const auto& p : topic.results_by_partition)
        if (p.partition_error_code != 0) return p.partition_error_code;
    return int16_t{0};
  };
  TRY(ask_coordinator<wire::AddPartitionsToTxnResponse>(client, target_.topic, add, kAddVersion, first_error));
  wire::RecordBatchBuilder batch({.producer_id = producer.id,
                                  .producer_epoch = producer.epoch,
                                  .base_sequence = producer.sequence,
                                  .transactional = true});
  batch.append(-1, std::nullopt, as_bytes(std::to_string(number)));
  for (PartitionId p = 0; p < target_.partitions; ++p) {
    wire::ProduceRequest request{.transactional_id = target_.topic, .acks = -1, .timeout_ms = 1000};
    request.topic_data.push_back({.name = target_.topic, .partition_data = {{p, BufferChain{batch.build()}}}});
    TRY(client.retry([&] { return produce(client, request, {target_.topic, p}); }));
  }
  return {};
}

Status TransactionLoad::end(client::Client& client, const Producer& producer, bool commit) const {
  const wire::EndTxnRequest request{target_.topic, producer.id, producer.epoch, commit};
  TRY(ask_coordinator<wire::EndTxnResponse>(client, target_.topic, request, kEndVersion,
                                            &wire::EndTxnResponse::error_code));
  return {};
}

Result<TransactionVerdict> TransactionLoad::finish(client::Client& client) {
  stop_ = true;
  thread_.join();
  TRY(init(client));  // returns once the last transaction has all its markers
  client::Consumer consumer(client, {.max_wait_ms = 0});
  std::vector<std::vector<size_t>> found(static_cast<size_t>(target_.partitions));
  for (PartitionId p = 0; p < target_.partitions; ++p) consumer.assign({target_.topic, p}, 0);
  while (!consumer.at_end()) {
    TRY(consumer.poll([&](const TopicPartition& tp, const wire::RecordView& record) {
      const std::string_view text = record.value ? as_string(*record.value) : "";
      size_t& number = found[static_cast<size_t>(tp.partition)].emplace_back(SIZE_MAX);
      std::from_chars(text.data(), text.data() + text.size(), number);
      return true;
    }));
  }
  return judge_transactions(outcomes_, found);
}

}  // namespace weir::drill
