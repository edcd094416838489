#include "tests/sim/workload/flood_client.h"

#include <algorithm>

#include "base/util/flatten.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/offset_commit.h"
#include "base/wire/record_batch.h"
#include "replication/partition/follower.h"

namespace weir::sim {

void FloodClient::write(const Writing& writing) {
  want(writing.topic);
  for (BrokerId node = 1; node <= 3; ++node) {
    for (int i = 0; i < writing.in_flight; ++i) spawn(run_write(writing, node));
  }
}

bool FloodClient::settled(std::string& why) {
  if (!open_.empty()) why = name() + " has open requests";
  return open_.empty();
}

FloodClient::Figures FloodClient::take_figures(MonoTime now) {
  if (!open_.empty()) figures_.longest = std::max(figures_.longest, now - *open_.begin());
  return std::exchange(figures_, {});
}

template <class Request, class Response>
Script FloodClient::timed(BrokerId node, const Request& request, int16_t version, Response& response) {
  const auto open = open_.insert(runtime().now());
  const Code code = co_await ask(node, Lane::append, request, version, response, 60s);
  figures_.longest = std::max(figures_.longest, runtime().now() - *open);
  ++figures_.requests;
  open_.erase(open);
  co_return code;
}

wire::ProduceRequest FloodClient::next_batches(const Writing& writing, BrokerId node) {
  wire::ProduceRequest request;
  request.acks = writing.acks;
  request.timeout_ms = writing.timeout_ms;
  auto& data = request.topic_data.emplace_back();
  data.name = writing.topic;
  const Topic* known = topic(writing.topic);
  const size_t partitions = known != nullptr ? known->partitions.size() : 0;
  const std::vector<uint8_t> value(writing.record_bytes, static_cast<uint8_t>(random().next()));
  wire::RecordBatchBuilder builder(wire::RecordBatchBuilder::Options{});
  builder.append(runtime().wall_now(), std::nullopt, ConstBytes(value));
  const Buffer batch = builder.build();
  size_t& turn = turns_.try_emplace(node, random().below(1000)).first->second;
  for (size_t seen = 0; seen < partitions && data.partition_data.size() < writing.batches; ++seen) {
    const size_t p = turn++ % partitions;
    if (known->partitions[p].leader == node)
      data.partition_data.push_back({static_cast<PartitionId>(p), BufferChain{batch}});
  }
  return request;
}

Script FloodClient::run_write(Writing writing, BrokerId node) {
  co_await pause(20ms);
  while (!finishing_) {
    const MonoTime began = runtime().now();
    const wire::ProduceRequest request = next_batches(writing, node);
    wire::ProduceResponse response;
    bool failed = false, is_lost = request.topic_data[0].partition_data.empty();
    if (!is_lost) failed = is_lost = co_await timed(node, request, 12, response) != Code::none;
    for (const auto& of_topic : response.responses) {
      for (const auto& partition : of_topic.partition_responses) {
        const auto code = static_cast<Code>(partition.error_code);
        failed = failed || code != Code::none;
        is_lost = is_lost || (code != Code::none && code != Code::request_timed_out);
        if (code != Code::none) continue;
        figures_.bytes += writing.record_bytes;
        Offset& end = acknowledged_[{writing.topic, partition.index}];
        end = std::max(end, partition.base_offset + 1);
      }
    }
    figures_.failed += failed ? 1 : 0;
    if (is_lost) refresh();
    const Duration left = is_lost ? 200ms : began + writing.every - runtime().now();
    if (left > Duration{0}) co_await pause(left);
  }
  co_return Code::none;
}

Script FloodClient::run_commit(std::string topic) {
  wire::OffsetCommitRequest request;
  request.group_id = name();
  request.topics.emplace_back().name = topic;
  request.topics[0].partitions.push_back({0, 0, -1, ""});
  BrokerId coordinator = kNoBroker;
  while (!finishing_) {
    co_await pause(200ms);
    co_await find(Coordinator::group, name(), coordinator);
    wire::OffsetCommitResponse response;
    const Code code = co_await timed(coordinator, request, 9, response);
    if (code == Code::none && response.topics.at(0).partitions.at(0).error_code == 0) {
      ++figures_.bytes;
    } else {
      ++figures_.failed;
      coordinator = kNoBroker;
    }
  }
  co_return Code::none;
}

Script FloodClient::run_reread(std::string topic) {
  constexpr int32_t kFetchBytes = 256 << 10;
  co_await pause(20ms);
  for (Offset position = 0; !finishing_;) {
    wire::FetchRequest request{.max_bytes = kFetchBytes};
    request.topics.emplace_back(wire::FetchRequest::FetchTopic{topic})
        .partitions.push_back({.partition = 0, .fetch_offset = position, .partition_max_bytes = kFetchBytes});
    wire::FetchResponse response;
    co_await timed(1, request, 12, response);
    const auto* data = response.responses.empty() ? nullptr : &response.responses[0].partitions.at(0);
    const Buffer batches = data != nullptr && data->records ? flatten(*data->records) : Buffer();
    figures_.bytes += batches.size();
    position = batches.empty() ? 0 : replication::end_of_batches(batches, position);
    if (batches.empty()) co_await pause(20ms);
  }
  co_return Code::none;
}

}  // namespace weir::sim
