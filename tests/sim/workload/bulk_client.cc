#include "tests/sim/workload/bulk_client.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/util/flatten.h"
#include "base/wire/messages/alter_client_quotas.h"
#include "base/wire/messages/alter_partition_reassignments.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/record_batch.h"
#include "replication/partition/follower.h"

namespace weir::sim {
namespace {

constexpr BrokerId kBulkLeader = 1;
constexpr Duration kBulkPatience = 600s;  // the checkers of progress end a run first

/// Counts how often each partition is served while another one waits.
class Overtakings {
 public:
  explicit Overtakings(size_t partitions) : since_(partitions, std::vector<int64_t>(partitions)) {}

  /// Returns the highest count of those that still wait for something below `end`.
  int64_t served(size_t partition, const std::vector<Offset>& positions, Offset end) {
    int64_t most = 0;
    for (size_t waiting = 0; waiting < since_.size(); ++waiting)
      if (waiting != partition && positions[waiting] < end) most = std::max(most, ++since_[waiting][partition]);
    std::ranges::fill(since_[partition], 0);
    return most;
  }

 private:
  std::vector<std::vector<int64_t>> since_;  // by the partition that waits, and the one that was served
};

}  // namespace

bool BulkClient::settled(std::string& why) {
  if (working_ > 0)
    why = fmt::format("{} has written {} bytes and read {}", name(), figures_.written_bytes, figures_.read_bytes);
  return working_ == 0;
}

void BulkClient::begin(Script work) {
  ++working_;
  spawn(count(std::move(work)));
}

Script BulkClient::count(Script work) {
  co_await pause(1ms);  // work begins in a turn of the client's own
  const Code code = co_await work;
  --working_;
  co_return code;
}

template <class Response, class Request, class IsDone>
Script BulkClient::insist(Request request, int16_t version, IsDone is_done) {
  while (true) {
    Response response;
    const Code code = co_await ask(kBulkLeader, Lane::controller, request, version, response);
    if (code == Code::none && is_done(response)) co_return code;
    co_await pause(100ms);
  }
}

Script BulkClient::run_create(Topic topic, std::vector<BrokerId> replicas, int rotation) {
  wire::CreateTopicsRequest request;
  auto& created = request.topics.emplace_back();
  created.name = topic.name;
  created.num_partitions = created.replication_factor = -1;
  if (topic.is_tiered) created.configs.push_back({"remote.storage.enable", "true"});
  for (PartitionId p = 0; p < topic.partitions; ++p) {
    created.assignments.push_back({p, replicas});
    std::ranges::rotate(replicas, replicas.begin() + rotation);
  }
  const auto exists = [](const wire::CreateTopicsResponse& r) {
    const auto code = static_cast<Code>(r.topics.at(0).error_code);
    return code == Code::none || code == Code::topic_already_exists;
  };
  const Code code = co_await insist<wire::CreateTopicsResponse>(request, 7, exists);
  co_return code;
}

Script BulkClient::run_move(Topic topic, std::vector<BrokerId> replicas) {
  wire::AlterPartitionReassignmentsRequest request;
  auto& moved = request.topics.emplace_back();
  moved.name = topic.name;
  for (PartitionId p = 0; p < topic.partitions; ++p) moved.partitions.push_back({p, replicas});
  const auto began = [](const wire::AlterPartitionReassignmentsResponse& r) { return r.error_code == 0; };
  const Code code = co_await insist<wire::AlterPartitionReassignmentsResponse>(request, 1, began);
  co_return code;
}

Script BulkClient::run_grow_metadata(size_t bytes, size_t batch_bytes) {
  constexpr size_t kNameBytes = 200, kRecordBytes = 250;
  const auto stored = [](const wire::AlterClientQuotasResponse& r) { return r.entries.at(0).error_code == 0; };
  for (size_t added = 0; added < bytes;) {
    wire::AlterClientQuotasRequest request;
    for (const size_t end = added + batch_bytes; added < end; added += kRecordBytes) {
      auto& entry = request.entries.emplace_back();
      entry.entity.push_back({"client-id", fmt::format("{:x<{}}", added, kNameBytes)});
      entry.ops.push_back({"producer_byte_rate", 1e6, false});
    }
    co_await insist<wire::AlterClientQuotasResponse>(request, 0, stored);
  }
  co_return Code::none;
}

wire::ProduceRequest BulkClient::batches_for(const Topic& topic) {
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = kBulkPatience / 1ms;
  auto& data = request.topic_data.emplace_back();
  data.name = topic.name;
  const std::vector<uint8_t> value(topic.record_bytes, static_cast<uint8_t>(random().next()));
  wire::RecordBatchBuilder builder(wire::RecordBatchBuilder::Options{});
  builder.append(runtime().wall_now(), std::nullopt, ConstBytes(value));
  const Buffer batch = builder.build();
  for (PartitionId p = 0; p < topic.partitions; ++p) data.partition_data.push_back({p, BufferChain{batch}});
  return request;
}

Script BulkClient::run_write(Topic topic, int requests, Duration pace) {
  for (int sent = 0; sent < requests && !finishing_; ++sent) {
    const wire::ProduceRequest request = batches_for(topic);
    const MonoTime began = runtime().now();
    wire::ProduceResponse response;
    const Code code = co_await ask(kBulkLeader, Lane::append, request, 12, response, kBulkPatience);
    const auto is_written = [](const auto& partition) { return partition.error_code == 0; };
    if (code == Code::none && std::ranges::all_of(response.responses.at(0).partition_responses, is_written)) {
      figures_.written_bytes += topic.record_bytes * static_cast<size_t>(topic.partitions);
      figures_.acknowledged += static_cast<uint64_t>(topic.partitions);
    } else {
      ++figures_.failed_writes;
    }
    figures_.longest_write = std::max(figures_.longest_write, runtime().now() - began);
    if (pace > Duration{0}) co_await pause(pace);
  }
  co_return Code::none;
}

Script BulkClient::run_read(Topic topic, Reading reading) {
  std::vector<Offset> positions(static_cast<size_t>(topic.partitions));
  Overtakings overtakings(positions.size());
  wire::FetchRequest request{.max_wait_ms = 2000, .max_bytes = reading.max_bytes, .session_epoch = 0};
  auto& named = request.topics.emplace_back(wire::FetchRequest::FetchTopic{topic.name}).partitions;
  const auto name = [&](PartitionId p) {
    named.push_back({.partition = p,
                     .fetch_offset = positions.at(static_cast<size_t>(p)),
                     .partition_max_bytes = reading.partition_max_bytes});
  };
  for (PartitionId p = 0; p < topic.partitions; ++p) name(p);
  while (std::ranges::min(positions) < reading.end) {
    // The last records of the backlog are fewer than min_bytes.
    request.min_bytes = std::ranges::max(positions) < reading.end ? reading.min_bytes : 1;
    wire::FetchResponse response;
    const Code code = co_await ask(kBulkLeader, Lane::read, request, 12, response, kBulkPatience);
    if (code != Code::none || response.error_code != 0) {
      ledger().fail("the fetch session of a reader has failed");
      co_return code;
    }
    request.session_id = response.session_id;
    ++request.session_epoch;
    named.clear();
    for (const auto& of_topic : response.responses) {
      for (const auto& data : of_topic.partitions) {
        const Buffer batches = data.records ? flatten(*data.records) : Buffer();
        if (batches.empty()) continue;
        const auto p = static_cast<size_t>(data.partition_index);
        if (load_be<int64_t>(batches.data()) != positions[p]) ledger().fail("a reader got other records than its next");
        const int64_t overtook = overtakings.served(p, positions, reading.end);
        if (positions[p] < reading.end) figures_.most_overtakings = std::max(figures_.most_overtakings, overtook);
        positions[p] = replication::end_of_batches(batches, positions[p]);
        figures_.read_bytes += batches.size();
        name(data.partition_index);
      }
    }
  }
  co_return Code::none;
}

}  // namespace weir::sim
