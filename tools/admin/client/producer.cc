#include "tools/admin/client/producer.h"

#include "base/util/murmur2.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/produce.h"

namespace weir::client {

Result<PartitionId> Producer::partition_for(const std::string& topic, const std::optional<std::string>& key) {
  TRY_ASSIGN(const TopicMetadata* t, client_.topic(topic));
  const size_t count = t->partitions.size();
  if (count == 0) return Error(ErrorCode::leader_not_available, "client", topic);
  return static_cast<PartitionId>(key ? partition_of_key(as_bytes(*key), count) : turn_++ % count);
}

Status Producer::init() {
  if (options_.acks != -1 || id_ != kNoProducerId) return {};
  return client_.retry([&]() -> Status {
    wire::InitProducerIdRequest request;
    request.transactional_id.reset();
    request.transaction_timeout_ms = 60'000;
    TRY_ASSIGN(auto response,
               (client_.call_any<wire::InitProducerIdRequest, wire::InitProducerIdResponse>(request, 4)));
    TRY(answered(response.error_code, "producer id"));
    id_ = response.producer_id;
    epoch_ = response.producer_epoch;
    return {};
  });
}

Result<ProducerId> Producer::id() {
  TRY(init());
  return id_;
}

Result<Offset> Producer::send(const TopicPartition& to, std::span<const OutRecord> records) {
  TRY(init());
  wire::RecordBatchBuilder::Options options;
  options.compression = options_.compression;
  if (options_.acks == -1) {
    options.producer_id = id_;
    options.producer_epoch = epoch_;
    options.base_sequence = sequences_[to];
  }
  wire::RecordBatchBuilder builder(options);
  std::vector<wire::RecordHeaderView> headers;
  for (const OutRecord& r : records) {
    headers.clear();
    auto bytes = [](const std::optional<std::string>& s) { return s ? std::optional(as_bytes(*s)) : std::nullopt; };
    for (const auto& [name, value] : r.headers) headers.push_back({name, bytes(value)});
    builder.append(r.timestamp, bytes(r.key), bytes(r.value), headers);
  }
  if (builder.empty()) return Error(ErrorCode::invalid_argument, "client", "an empty batch");
  TRY_ASSIGN(const Offset first, send_batch(to, builder.build()));
  // Sequences wrap from 2^31-1 to 0 (KIP-98).
  if (options_.acks == -1)
    sequences_[to] = static_cast<int32_t>((int64_t{sequences_[to]} + builder.count()) & INT32_MAX);
  return first;
}

Result<Offset> Producer::send_batch(const TopicPartition& to, const Buffer& batch) {
  const ClientOptions& client = client_.options();
  Patience patience(options_.delivery_timeout_ms, client.retry_pause_ms_max, client.stop);
  for (;;) {
    const Client::Attempt limited(client_, patience);
    auto result = attempt(to, batch);
    // An earlier attempt had written the batch, but its response was lost.
    if (!result && result.code() == ErrorCode::duplicate_sequence_number) result = Offset{kNoOffset};
    if (result || !error_is_retriable(result.code()) || !patience.pause()) return result;
    client_.forget_leaders();
  }
}

Result<Offset> Producer::attempt(const TopicPartition& to, const Buffer& batch) {
  wire::ProduceRequest request;
  request.acks = options_.acks;
  request.timeout_ms = client_.options().connection.request_timeout_ms;
  auto& topic = request.topic_data.emplace_back();
  topic.name = to.topic;
  auto& partition = topic.partition_data.emplace_back();
  partition.index = to.partition;
  partition.records = BufferChain{batch};
  TRY_ASSIGN(BrokerId id, client_.leader(to));
  TRY_ASSIGN(Connection * c, client_.node(id));
  // Version 12 is the last one with topic names (KIP-516).
  TRY_ASSIGN(auto sent, c->send(request, 12));
  if (options_.acks == 0) return Offset{kNoOffset};
  TRY_ASSIGN(auto response, c->receive<wire::ProduceResponse>(sent));
  if (response.responses.size() != 1 || response.responses[0].partition_responses.size() != 1) {
    return Error(ErrorCode::malformed, "client", "an answer to Produce without the partition");
  }
  const auto& answer = response.responses[0].partition_responses[0];
  TRY(answered(answer.error_code, to.to_string(), answer.error_message));
  return answer.base_offset;
}

}  // namespace weir::client
