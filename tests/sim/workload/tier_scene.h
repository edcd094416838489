#pragma once
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/flatten.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_records.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/list_offsets.h"
#include "base/wire/messages/produce.h"
#include "base/wire/record_batch.h"
#include "replication/call.h"
#include "replication/tier/tiers.h"
#include "tests/sim/mutations.h"
#include "tests/sim/tier_checkers.h"
#include "tests/sim/workload/mirror_cluster.h"

namespace weir::sim {

/// Three brokers, a controller and a store. The topic `t` is tiered, and an object has about eight of its records.
class TierScene : public ::testing::Test {
 protected:
  using Settings = std::map<std::string, std::string>;
  using Values = std::vector<std::string>;
  using Call = SimStore::Call;
  using Kind = SimStore::Fault::Kind;
  using Fetched = wire::FetchResponse::PartitionData;
  static constexpr auto number = replication::number;
  static constexpr int64_t kEnd = -1, kStart = -2, kNewest = -3, kLocalStart = -4, kLastTiered = -5, kTierEnd = -6;

  explicit TierScene(bool is_folder = false) : store(world, is_folder) {
    diag::set_level(diag::Level::off);
    options.controllers = 1;
    options.store = &store;
    options.config = {{"log.retention.check.interval.ms", "1000"},
                      {"log.segment.delete.delay.ms", "0"},
                      {"log.local.retention.bytes", "4000"},
                      {"min.insync.replicas", "1"},
                      {"num.network.threads", "0"}};
    options.small_limits["log.segment.bytes"] = "2000";
    options.tier_limits = {.object_bytes = 2000, .chunk_bytes = 600, .index_fanout = 3, .late_write_max = 10s};
  }
  void TearDown() override {
    EXPECT_EQ(world.failure(), expected_failure);
    EXPECT_TRUE(set_mutation("").ok());
    if (client) client->shut();
  }

  void boot() {
    cluster.emplace(world, options).start_all();
    tiers.emplace(*cluster).puts_back = false;
    client.emplace(world, ledger, "client", options.nodes);
    ASSERT_TRUE(until([&] {
      const auto is_running = [](const auto& broker) { return !broker.second->fenced; };
      return std::ranges::count_if(node(0).image().brokers, is_running) == options.nodes;
    }));
  }
  /// Also boots, and waits for the tier.
  void begin(const std::vector<BrokerId>& replicas = {1, 2, 3}, const Settings& settings = {}) {
    boot();
    ASSERT_EQ(create("t", replicas, settings), ErrorCode::none);
    ASSERT_TRUE(until([&] { return leader() && leader()->tier(); }));
  }
  bool until(const std::function<bool()>& holds, Duration limit = 90s) {
    for (const MonoTime end = world.now() + limit; !holds(); world.run_for(20ms))
      if (world.failed() || world.now() >= end) return false;
    return true;
  }
  void settle() {
    std::string why;
    EXPECT_TRUE(until([&] { return tiers->settled(why); })) << why;
  }

  // --- what the nodes know
  broker::Services& node(int machine) { return cluster->node(machine)->services(); }
  replication::Partition* leader(const std::string& topic = "t", PartitionId partition = 0) {
    return leading_replica(*cluster, {topic, partition});
  }
  bool is_led_by(BrokerId id) { return leader() && leader()->leader() == id && leader()->high_watermark_known(); }
  wire::Tier tier() { return *leader()->tier(); }
  std::string path_of(const wire::TierObject& object) { return replication::object_path(tier().id, object); }
  size_t objects_in(const Uuid& tier_id) {
    return std::ranges::count_if(store.objects(),
                                 [&](const auto& o) { return o.first.starts_with(tier_id.to_string()); });
  }

  // --- requests
  BrokerId any_running() { return cluster->up(0) ? 1 : 2; }
  ErrorCode create(const std::string& name, const std::vector<BrokerId>& replicas, Settings settings = {},
                   int partitions = 1) {
    wire::CreateTopicsRequest request;
    auto& topic = request.topics.emplace_back();
    topic.name = name;
    topic.num_partitions = topic.replication_factor = -1;
    for (PartitionId p = 0; p < partitions; ++p) topic.assignments.push_back({p, replicas});
    settings.emplace("remote.storage.enable", "true");
    for (const auto& [key, value] : settings) topic.configs.push_back({key, value});
    const auto response = client->ask<wire::CreateTopicsResponse>(any_running(), request, 7);
    return response ? static_cast<ErrorCode>(response->topics.at(0).error_code) : response.code();
  }
  ErrorCode configure(const Settings& settings) {
    constexpr int8_t kTopicResource = 2;
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({kTopicResource, "t"});
    for (const auto& [key, value] : settings) request.resources[0].configs.push_back({key, 0, value});
    const auto response = client->ask<wire::IncrementalAlterConfigsResponse>(any_running(), request, 1);
    return response ? static_cast<ErrorCode>(response->responses.at(0).error_code) : response.code();
  }
  ErrorCode delete_below(Offset offset) {
    wire::DeleteRecordsRequest request{.topics = {{"t", {{0, offset}}}}, .timeout_ms = 4000};
    const auto response = client->ask<wire::DeleteRecordsResponse>(leader()->leader(), request, 2);
    return response ? static_cast<ErrorCode>(response->topics.at(0).partitions.at(0).error_code) : response.code();
  }
  void write_one(const TopicPartition& tp, const std::string& value, WallMillis timestamp) {
    ASSERT_TRUE(until([&] { return leader(tp.topic, tp.partition) != nullptr; }));
    wire::RecordBatchBuilder batch;
    batch.append(timestamp, std::nullopt, as_bytes(fmt::format("{:<180}", value)));
    wire::ProduceRequest request{.acks = -1, .timeout_ms = 4500};
    request.topic_data.emplace_back().name = tp.topic;
    request.topic_data[0].partition_data.push_back({tp.partition, BufferChain{batch.build()}});
    const auto response = client->ask<wire::ProduceResponse>(leader(tp.topic, tp.partition)->leader(), request, 12);
    ASSERT_TRUE(response.ok());
    ASSERT_EQ(response->responses.at(0).partition_responses.at(0).error_code, 0);
  }
  /// Writes 50 records a second to `t`, and adds them to `written`.
  void write(int count) {
    for (int i = 0; i < count && !HasFatalFailure(); ++i, world.run_for(20ms))
      write_one({"t", 0}, written.emplace_back(std::to_string(++values_)), client->machine().wall());
  }
  Fetched fetch(Offset from, BrokerId at = kNoBroker, const std::string& rack = "") {
    wire::FetchRequest request;
    request.rack_id = rack;
    request.topics.emplace_back().topic = "t";
    request.topics[0].partitions.push_back({.fetch_offset = from, .partition_max_bytes = 1 << 20});
    const auto response = client->ask<wire::FetchResponse>(at == kNoBroker ? leader()->leader() : at, request, 12);
    return response ? response->responses.at(0).partitions.at(0) : Fetched{.error_code = number(response.code())};
  }
  static Values values_of(const Fetched& fetched) {
    Values values;
    const Buffer bytes = fetched.records ? flatten(*fetched.records) : Buffer();
    wire::BatchIterator batches(bytes);
    while (const auto batch = batches.next()) {
      auto records = wire::RecordIterator::open(*batch);
      const std::string_view value = as_string(*records->next()->value);
      values.emplace_back(value.substr(0, value.find(' ')));
    }
    return values;
  }
  /// As far as a consumer gets within `limit`.
  Values read(Offset from = 0, Duration limit = 20s) {
    Values all;
    until(
        [&] {
          const Fetched fetched = fetch(from + std::ssize(all));
          std::ranges::copy(values_of(fetched), std::back_inserter(all));
          return fetched.error_code == number(ErrorCode::offset_out_of_range) ||
                 (fetched.error_code == 0 && from + std::ssize(all) >= fetched.high_watermark);
        },
        limit);
    return all;
  }
  Values written_from(Offset from) { return {written.begin() + from, written.end()}; }
  wire::ListOffsetsResponse::ListOffsetsPartitionResponse list_offset(int64_t timestamp,
                                                                      const std::string& topic = "t") {
    wire::ListOffsetsRequest request{.replica_id = -1, .timeout_ms = 4000};
    request.topics.push_back({topic, {{.timestamp = timestamp}}});
    const auto response = client->ask<wire::ListOffsetsResponse>(leader(topic)->leader(), request, 11);
    if (!response) return {.error_code = number(response.code())};
    return response->topics.at(0).partitions.at(0);
  }
  /// The new process has nothing in its caches.
  void restart(int machine) {
    cluster->kill(machine);
    ASSERT_TRUE(cluster->start(machine));
    ASSERT_TRUE(until([&] { return cluster->node(machine)->ready() && leader() && leader()->high_watermark_known(); }));
    world.run_for(2s);
  }

  SimWorld world{7};
  SimStore store;
  ClusterOptions options;
  std::optional<SimCluster> cluster;
  std::optional<TierCheckers> tiers;
  Ledger ledger{world};
  std::optional<OutsideClient> client;
  Values written;
  std::string expected_failure;

 private:
  int values_ = 0;
};

}  // namespace weir::sim
