#include "tests/sim/workload/transactor.h"

#include <fmt/format.h>

#include "base/util/bytes.h"
#include "base/wire/messages/add_offsets_to_txn.h"
#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/offset_fetch.h"
#include "base/wire/messages/produce.h"
#include "base/wire/messages/txn_offset_commit.h"
#include "base/wire/record_batch.h"
#include "tests/sim/workload/table.h"

namespace weir::sim {
namespace {
constexpr std::chrono::milliseconds kTransactionTimeout{4000};
constexpr int64_t kDoomed = -1;  // written instead of the count by a transaction that never asks to commit
}  // namespace

Transactor::Transactor(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, Options options)
    : ScriptedClient(world, ledger, name, brokers),
      id_(options.id),
      version2_(options.version2),
      table_(options.table) {
  want(kTopic);
  if (table_) want(table::kTopic);
  spawn(run());
  for (PartitionId p = 0; p < kPartitions; ++p) spawn(read(p));
}

bool Transactor::settled(std::string& why) {
  if (!ended_) return why = name() + " cannot end its work", false;
  for (const Reader& r : readers_) {
    if (r.at_end && r.count == count_) continue;
    why = fmt::format("{} has committed {} transactions; {} are readable, up to offset {} of {}", name(), count_,
                      r.count, r.next, r.high_watermark);
    return false;
  }
  return true;
}

// --- the producer

std::vector<TopicPartition> Transactor::partitions() const {
  std::vector<TopicPartition> all;
  for (PartitionId p = 0; p < kPartitions; ++p) all.push_back({kTopic, p});
  if (table_) all.push_back({table::kTopic, 0});
  return all;
}

Script Transactor::run() {
  while (!ended_) {
    const Code code = co_await live();
    if (code == Code::unknown_server_error) ledger().fail(name() + ": an answer is an unknown error");
    co_await pause(100ms);
  }
  co_return Code::none;
}

Script Transactor::live() {
  const Step initialize = [this] { return init(); }, fetch = [this] { return fetch_count(); };
  const Step commit = [this] { return end(true); }, abort = [this] { return end(false); };
  Code code = co_await retry(initialize);
  if (code == Code::none) code = co_await retry(fetch);
  while (code == Code::none) {
    // The last transaction stays open, and only its timeout ends it.
    const bool last = finishing_, doomed = last || random().chance(1, 4);
    code = co_await write_all(doomed);
    ended_ = last && code == Code::none;
    if (code != Code::none || last) break;
    if (!doomed) {
      in_doubt_ = true;
      code = co_await retry(commit);
      if (code != Code::none) break;
      in_doubt_ = false;
      ++count_;
      if (random().chance(1, 3)) code = co_await retry(fetch);  // its markers may not be written yet
    } else if (random().chance(1, 4)) {
      if (random().chance(1, 4)) co_await pause(kTransactionTimeout);
      break;
    } else {
      code = co_await retry(abort);
      if (code == Code::none && !version2_ && random().chance(1, 4)) {
        co_await pause(100ms);
        const TopicPartition first{kTopic, 0};
        co_await produce(first, true);  // as if the network had held it back
        break;
      }
    }
    co_await pause(200ms);
  }
  co_return code;
}

Script Transactor::write_all(bool doomed) {
  std::vector<Step> steps;
  if (!version2_) steps.emplace_back([this] { return add_partitions(); });
  for (const TopicPartition& tp : partitions()) steps.emplace_back([=, this] { return produce(tp, doomed); });
  if (!version2_) steps.emplace_back([this] { return add_offsets(); });
  steps.emplace_back([this] { return commit_offset(); });
  for (const Step& step : steps) {
    const Code code = co_await retry(step);
    if (code != Code::none) co_return code;
  }
  co_return Code::none;
}

Script Transactor::retry(Step step) {
  for (;;) {
    const Code code = co_await step();
    if (!retriable(code)) co_return code;
    coordinator_ = group_coordinator_ = kNoBroker;
    refresh();
    // Without an epoch per transaction, a request that is still on its way could take effect in the next one.
    if (code == Code::network_exception && !version2_) co_return code;
    co_await pause(100ms);
  }
}

template <class Request, class Response>
Script Transactor::ask_coordinator(Request& request, int16_t version, Response& response) {
  request.transactional_id = name();
  co_await find(Coordinator::transaction, name(), coordinator_);
  const Code code = co_await ask(coordinator_, Lane::quorum, request, version, response);
  co_return code == Code::none ? static_cast<Code>(response.error_code) : code;
}

Script Transactor::init() {
  wire::InitProducerIdRequest request;
  request.transaction_timeout_ms = kTransactionTimeout.count();
  wire::InitProducerIdResponse response;
  const Code code = co_await ask_coordinator(request, 5, response);
  if (code != Code::none) co_return code;
  if (producer_ != kNoProducerId && (response.producer_id != producer_ || response.producer_epoch <= epoch_))
    ledger().fail(fmt::format("{} was producer {} in epoch {}, and becomes {} in epoch {}", name(), producer_, epoch_,
                              response.producer_id, response.producer_epoch));
  producer_ = response.producer_id;
  epoch_ = response.producer_epoch;
  sequences_.clear();
  co_return code;
}

Script Transactor::fetch_count() {
  wire::OffsetFetchRequest request;
  request.group_id = name();
  request.topics->push_back({kTopic, {0}});
  request.require_stable = true;
  wire::OffsetFetchResponse response;
  co_await find(Coordinator::group, name(), group_coordinator_);
  Code code = co_await ask(group_coordinator_, Lane::quorum, request, 7, response);
  if (code == Code::none) code = static_cast<Code>(response.error_code);
  if (code == Code::none) code = static_cast<Code>(response.topics.at(0).partitions.at(0).error_code);
  if (code != Code::none) co_return code;
  const int64_t count = std::max<Offset>(response.topics[0].partitions[0].committed_offset, 0);
  if (count < count_ || count > count_ + in_doubt_)
    ledger().fail(fmt::format("{} has committed {} transactions, but its group's offset is {}", name(), count_, count));
  count_ = count;
  in_doubt_ = false;
  co_return code;
}

Script Transactor::add_partitions() {
  wire::AddPartitionsToTxnRequest request;
  request.v3_and_below_transactional_id = name();
  request.v3_and_below_producer_id = producer_;
  request.v3_and_below_producer_epoch = epoch_;
  for (const TopicPartition& tp : partitions()) {
    auto& topics = request.v3_and_below_topics;
    if (topics.empty() || topics.back().name != tp.topic) topics.emplace_back().name = tp.topic;
    topics.back().partitions.push_back(tp.partition);
  }
  wire::AddPartitionsToTxnResponse response;
  co_await find(Coordinator::transaction, name(), coordinator_);
  const Code code = co_await ask(coordinator_, Lane::quorum, request, 3, response);
  if (code != Code::none) co_return code;
  for (const auto& topic : response.results_by_topic_v3_and_below) {
    const auto error = static_cast<Code>(topic.results_by_partition.at(0).partition_error_code);
    if (error != Code::operation_not_attempted) co_return error;
  }
  co_return Code::unknown_server_error;
}

Script Transactor::add_offsets() {
  wire::AddOffsetsToTxnRequest request{"", producer_, epoch_, name()};
  wire::AddOffsetsToTxnResponse response;
  co_return co_await ask_coordinator(request, 3, response);
}

Script Transactor::produce(TopicPartition tp, bool doomed) {
  wire::RecordBatchBuilder batch(
      {.producer_id = producer_, .producer_epoch = epoch_, .base_sequence = sequences_[tp], .transactional = true});
  uint8_t value[9] = {id_};
  store_be<int64_t>(value + 1, doomed ? kDoomed : count_);
  if (tp.topic == kTopic) {
    batch.append(runtime().wall_now(), std::nullopt, ConstBytes(value));
  } else {
    for (const auto& [key, text] : table::changes(id_, count_, doomed))
      batch.append(runtime().wall_now(), as_bytes(key), text ? std::optional(as_bytes(*text)) : std::nullopt);
  }
  const int32_t records = batch.count();
  wire::ProduceRequest request;
  request.transactional_id = name();
  request.acks = -1;
  request.timeout_ms = 5000;
  request.topic_data.emplace_back().name = tp.topic;
  request.topic_data[0].partition_data.push_back({tp.partition, BufferChain{batch.build()}});
  wire::ProduceResponse response;
  const BrokerId leader = leader_of(tp);
  Code code = co_await ask(leader, Lane::append, request, version2_ ? 12 : 11, response);
  if (code == Code::none) code = static_cast<Code>(response.responses.at(0).partition_responses.at(0).error_code);
  if (code == Code::none) sequences_[tp] += records;
  co_return code;
}

Script Transactor::commit_offset() {
  wire::TxnOffsetCommitRequest request;
  request.transactional_id = request.group_id = name();
  request.producer_id = producer_;
  request.producer_epoch = epoch_;
  request.topics.push_back({kTopic, {{0, count_ + 1}}});
  wire::TxnOffsetCommitResponse response;
  co_await find(Coordinator::group, name(), group_coordinator_);
  const Code code = co_await ask(group_coordinator_, Lane::quorum, request, version2_ ? 5 : 4, response);
  co_return code == Code::none ? static_cast<Code>(response.topics.at(0).partitions.at(0).error_code) : code;
}

Script Transactor::end(bool commit) {
  wire::EndTxnRequest request{"", producer_, epoch_, commit};
  wire::EndTxnResponse response;
  const Code code = co_await ask_coordinator(request, version2_ ? 5 : 4, response);
  if (code == Code::none && version2_) {
    epoch_ = response.producer_epoch;
    sequences_.clear();
  }
  co_return code;
}

// --- the readers

Script Transactor::read(PartitionId partition) {
  Reader& reader = readers_[partition];
  const TopicPartition tp{kTopic, partition};
  for (;;) {
    co_await pause(300ms);
    wire::FetchRequest request;
    request.isolation_level = 1;
    request.topics.emplace_back().topic = kTopic;
    request.topics[0].partitions.push_back({.partition = partition,
                                            .fetch_offset = reader.next,
                                            .partition_max_bytes = random().chance(1, 4) ? 200 : 1 << 20});
    wire::FetchResponse response;
    const bool after_last = ended_;
    const Code code = co_await ask(leader_of(tp), Lane::fetch, request, 12, response);
    if (code != Code::none || response.responses.empty() || response.responses[0].partitions.at(0).error_code != 0) {
      refresh();
      continue;
    }
    const auto& data = response.responses[0].partitions[0];
    std::vector<uint8_t> bytes;
    if (data.records)
      for (const Buffer& b : *data.records) bytes.insert(bytes.end(), b.data(), b.data() + b.size());
    take(partition, bytes, AbortedList(data.aborted_transactions.value_or({})));
    reader.high_watermark = data.high_watermark;
    reader.at_end = after_last && reader.next == data.high_watermark;
  }
}

void Transactor::take(PartitionId partition, ConstBytes bytes, AbortedList aborted) {
  Reader& reader = readers_[partition];
  wire::BatchIterator batches(bytes);
  while (const auto batch = batches.next()) {
    const std::optional<bool> is_aborted = aborted.hides(*batch);
    if (!is_aborted)
      return ledger().fail(
          fmt::format("{}-{} offset {}: {}", kTopic, partition, batch->base_offset(), AbortedList::kDisagreement));
    reader.next = batch->end_offset();
    auto records = wire::RecordIterator::open(*batch);
    const wire::RecordView record = *records->next();
    if (!batch->is_control() && !*is_aborted && record.value->front() == id_) {
      const auto count = load_be<int64_t>(record.value->data() + 1);
      if (count != reader.count++)
        return ledger().fail(
            fmt::format("{}-{} offset {}: {} reads {} where transaction {} should be", kTopic, partition, record.offset,
                        name(), count == kDoomed ? "an aborted record" : std::to_string(count), reader.count - 1));
    }
  }
}

}  // namespace weir::sim
