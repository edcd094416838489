#include "broker/services/events/history_guard.h"

#include <gmock/gmock.h>

#include <fmt/format.h>

#include "base/cluster/entity_setting.h"
#include "base/util/murmur2.h"
#include "base/wire/messages/create_partitions.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "tests/broker/services/events/event_world.h"

namespace weir::broker {
namespace {

using testing::HasSubstr;

struct HistoryWorld : EventWorld {
  using EventWorld::EventWorld;
  Services& node() { return processes.begin()->second->node; }

  service::Reply call(const std::string& key, EventCall c) {
    c.topic = "orders";
    c.key = key;
    std::optional<service::Reply> reply;
    processes.begin()->second->api.call(std::move(c), [&](service::Reply r) { reply = std::move(r); });
    EXPECT_TRUE(world.run_until([&] { return reply.has_value(); }, 60s));
    return reply.value_or(service::Reply{0, ""});
  }
  service::Reply read(const std::string& key) { return call(key, {}); }
  service::Reply open(const std::string& key) {
    return call(key, {.write = true, .body = R"({"expected_version":-1,"events":[{"type":"Seen","data":1}]})"});
  }

  template <class Response, class Request>
  Response ask_controller(const Request& request, int16_t version) {
    std::optional<Result<Response>> response;
    node().quorum.call(request, version, 5s, [&](Result<Response> r) { response = std::move(r); });
    EXPECT_TRUE(world.run_until([&] { return response.has_value(); }, 60s));
    world.run_for(200ms);
    return **response;
  }
  /// These two return the refusal, or nothing.
  std::string set(const std::string& key, std::optional<std::string> value) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({2, "orders", {{key, static_cast<int8_t>(value ? 0 : 1), value}}});
    return ask_controller<wire::IncrementalAlterConfigsResponse>(request, 1).responses.at(0).error_message.value_or("");
  }
  std::string add_partition() {
    wire::CreatePartitionsRequest request;
    request.topics.push_back({"orders", partitions() + 1, std::nullopt});
    return ask_controller<wire::CreatePartitionsResponse>(request, 2).results.at(0).error_message.value_or("");
  }

  int32_t partitions() { return static_cast<int32_t>(node().image().topic("orders")->partitions.size()); }
  replication::Partition& led(PartitionId partition) {
    EXPECT_TRUE(world.run_until([&] { return leader(partition) >= 0; }, 60s));
    return *cluster.node(leader(partition))->services().replicas.find({"orders", partition});
  }
  /// As a Kafka producer does, with any partitioner.
  void produce(const std::string& key, PartitionId partition) {
    wire::RecordBatchBuilder batch;
    batch.append(node().runtime.wall_now(), as_bytes(key), as_bytes("1"));
    led(partition).produce(batch.build(), -1, 5s, log::PartitionLog::Origin::client,
                           [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); });
    world.run_for(200ms);
  }
  /// As retention does.
  void expire_oldest(PartitionId partition) {
    replication::Partition& p = led(partition);
    p.delete_records(std::min(p.log_start_offset() + 1, p.high_watermark()), 5s, [](const auto&) {});
    world.run_for(200ms);
  }
};

size_t events_in(const service::Reply& reply) {
  size_t count = 0;
  for (size_t at = 0; (at = reply.body.find("time_ms", at)) != std::string::npos; ++at) ++count;
  return count;
}

TEST(HistoryGuard, AfterTheFirstAppendNoChangeCutsAHistory) {
  HistoryWorld w;
  ASSERT_EQ(w.open("a").status, 201);
  EXPECT_EQ(w.node().image().config(replication::ConfigType::topic, "orders"),
            (replication::ConfigMap{{"cleanup.policy", "delete"},
                                    {"retention.bytes", "-1"},
                                    {"retention.ms", "-1"},
                                    {kEntitiesSetting, "whole"}}));
  for (const std::string& refusal :
       {w.set("retention.ms", "1000"), w.set("retention.ms", std::nullopt), w.set("retention.bytes", "1000"),
        w.set("cleanup.policy", "compact"), w.set("remote.log.delete.on.disable", "true"), w.add_partition()})
    EXPECT_THAT(refusal, HasSubstr("weir.entities=partial"));
  EXPECT_EQ(w.set("max.message.bytes", "5000"), "");

  EXPECT_EQ(w.set(kEntitiesSetting, "partial"), "");
  EXPECT_EQ(w.set("retention.ms", "1000000"), "");
  EXPECT_EQ(w.add_partition(), "");
  EXPECT_EQ(w.read("a").status, 200);
}

TEST(HistoryGuard, ATopicsOwnRetentionIsNotOverruled) {
  for (const auto& [key, value, status] :
       {std::tuple("retention.ms", "1000000", 400), {"cleanup.policy", "compact", 410}}) {
    HistoryWorld w;
    ASSERT_EQ(w.set(key, value), "");
    const service::Reply refused = w.open("a");
    EXPECT_EQ(refused.status, status);
    EXPECT_THAT(refused.body, HasSubstr("weir.entities=partial"));
    ASSERT_EQ(w.set(kEntitiesSetting, "partial"), "");
    EXPECT_EQ(w.open("a").status, 201);
  }
}

TEST(HistoryGuard, AReadChangesNoSetting) {
  HistoryWorld w;
  w.produce("a", 0);
  EXPECT_EQ(events_in(w.read("a")), 1U);
  EXPECT_TRUE(w.node().image().config(replication::ConfigType::topic, "orders").empty());
}

TEST(HistoryGuard, ATopicThatHasLostRecordsIsNotMarked) {
  HistoryWorld w;
  w.produce("a", 0);
  w.expire_oldest(0);
  EXPECT_EQ(w.read("a").status, 410);
  EXPECT_EQ(w.open("a").status, 410);
  EXPECT_TRUE(w.node().image().config(replication::ConfigType::topic, "orders").empty());
}

/// Producers, retention and an operator act at random. Returns how many reads were short, and how many were refused.
std::pair<int, int> short_and_refused_reads(uint64_t seed, bool accepts_partial) {
  HistoryWorld w(seed, 3);
  if (accepts_partial) w.set(kEntitiesSetting, "partial");
  SplitMix64 random(seed);
  std::map<std::string, size_t> written;
  int short_reads = 0, refused = 0;
  bool is_harmed = false;
  for (int step = 0; step < 30; ++step) {
    const std::string key = std::to_string(random.below(4));
    const auto own = static_cast<PartitionId>(weir::partition_of_key(as_bytes(key), w.partitions()));
    const auto any = static_cast<PartitionId>(random.below(w.partitions()));
    const uint64_t kind = random.below(20);
    if (kind == 0) w.expire_oldest(any);
    if (kind == 1 || kind == 2) w.add_partition();
    is_harmed = is_harmed || kind <= 3;
    if (kind >= 3 && kind < 18) {
      w.produce(key, kind == 3 ? any : own);
      ++written[key];
    }
    if (kind >= 18 && w.open(key).status == 201) short_reads += written[key]++ > 0;
    const service::Reply reply = w.read(key);
    EXPECT_TRUE(reply.status == 200 || (reply.status == 410 && is_harmed)) << seed << ": " << reply.body;
    refused += reply.status == 410;
    short_reads += reply.status == 200 && events_in(reply) != written[key];
  }
  return {short_reads, refused};
}

TEST(HistoryGuard, AHistoryIsWholeOrTheReadFails) {
  int all_refused = 0, short_if_partial = 0;
  for (uint64_t seed = 1; seed <= 6; ++seed) {
    const auto [short_reads, refused] = short_and_refused_reads(seed, false);
    EXPECT_EQ(short_reads, 0) << seed;
    all_refused += refused;
    if (short_if_partial == 0) short_if_partial = short_and_refused_reads(seed, true).first;
  }
  EXPECT_GT(all_refused, 0);
  EXPECT_GT(short_if_partial, 0) << "without the guard, the model must notice";
}

}  // namespace
}  // namespace weir::broker
