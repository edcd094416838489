#include "broker/diagnosis/refusals/client_table.h"

#include <gtest/gtest.h>

namespace weir::broker {
namespace {

struct ClientTableTest : testing::Test {
  static ClientRefusal of(wire::ApiKey api, ErrorCode code, const std::string& topic = "t") {
    ClientRefusal refusal = kafka_refusal(*wire::find_api(static_cast<int16_t>(api)), code);
    refusal.topic = topic;
    return refusal;
  }
  void refuse(const ClientRefusal& refusal, const std::string& id = "app", const std::string& user = "alice") {
    const auto client = table.client(id, {"User:" + user, "h"}, now);
    client->logged_in = true;
    table.refused(client.get(), refusal, now);
  }
  void succeed(const std::string& id = "app") {
    table.client(id, {"User:alice", "h"}, now)
        ->on_success(
            "Produce", [](const ClientRefusal&) { return true; }, now);
  }
  void pass(int seconds) {
    for (int i = 0; i < seconds; ++i) table.tick(now = now + 1s);
  }
  bool lasts() const {
    return std::ranges::any_of(table.runs(), [&](const auto& run) { return run.second->times.lasts(now); });
  }
  /// The seconds until something lasts; -1 for never.
  int repeat(int pause, const std::function<void()>& step) {
    for (int seconds = 0; seconds < 400; seconds += pause, pass(pause)) {
      step();
      if (lasts()) return seconds;
    }
    return -1;
  }

  ClientTable table;
  MonoTime now;
  const ClientRefusal too_large = of(wire::ApiKey::Produce, ErrorCode::message_too_large);
  const ClientRefusal too_few = of(wire::ApiKey::Produce, ErrorCode::not_enough_replicas);
};

TEST_F(ClientTableTest, RejectedRecordsLastDespiteSuccessesAndEndSoon) {
  EXPECT_EQ(repeat(1,
                   [&] {
                     refuse(too_large);
                     succeed();
                   }),
            10);
  pass(8);
  EXPECT_FALSE(lasts());
}

TEST_F(ClientTableTest, SlowRetriesLastAlsoBetweenTheirAttempts) {
  for (const int pause : {10, 60}) {
    EXPECT_EQ(repeat(pause, [&] { refuse(too_large); }), 3 * pause);
    pass(pause + 5);
    EXPECT_TRUE(lasts());
    pass(100);
  }
}

TEST_F(ClientTableTest, BurstsDoNotLastOrDelayWhatDoes) {
  for (const int pause : {40, 60}) {
    for (int i = 0; i < 4; ++i) {
      refuse(too_large);
      pass(1);
    }
    EXPECT_FALSE(lasts());
    pass(pause);
  }
  EXPECT_EQ(repeat(1, [&] { refuse(too_large); }), 10);
}

TEST_F(ClientTableTest, OnlyTheRefusedClientsSuccessEndsARetriedError) {
  EXPECT_EQ(repeat(1,
                   [&] {
                     refuse(too_few);
                     succeed();
                   }),
            -1);
  EXPECT_EQ(repeat(1,
                   [&] {
                     refuse(too_few);
                     succeed("with acks=1");
                   }),
            20);
  table.on_cluster_change({"other"});
  EXPECT_TRUE(lasts());
  table.on_cluster_change({"t"});
  EXPECT_FALSE(lasts());
}

TEST_F(ClientTableTest, AnswersAreOnlyCounted) {
  const auto ask = [&] {
    refuse(of(wire::ApiKey::JoinGroup, ErrorCode::member_id_required));
    refuse(of(wire::ApiKey::CreateTopics, ErrorCode::topic_already_exists));
    refuse(of(wire::ApiKey::DescribeConfigs, ErrorCode::unknown_topic_or_partition));
    refuse(http_refusal({.purpose = service::HttpExchange::Purpose::reads, .status = 400}));
    refuse(http_refusal({.purpose = service::HttpExchange::Purpose::writes, .status = 409}));
  };
  EXPECT_EQ(repeat(5, ask), -1);
  EXPECT_EQ(table.totals().at({"JoinGroup", "MEMBER_ID_REQUIRED"}), 80);
}

TEST_F(ClientTableTest, RandomIdsAndGroupsAreOneRefusal) {
  ClientRefusal denied = of(wire::ApiKey::FindCoordinator, ErrorCode::group_authorization_failed, "");
  EXPECT_EQ(repeat(2, [&] { refuse(denied, denied.group += "x"); }), 10);
}

TEST_F(ClientTableTest, AStrayRequestIsNotBlamed) {
  refuse(too_large);
  refuse(too_large, "stray");
  repeat(1, [&] { refuse(too_large); });
  EXPECT_FALSE(table.runs().begin()->second->ids_vary());
  EXPECT_FALSE(table.client("stray", {"User:alice", "h"}, now)->has_lasting_error(now));
}

TEST_F(ClientTableTest, AProblemKeepsItsStartWhenTheRequestChanges) {
  const MonoTime start = now;
  for (const auto api : {wire::ApiKey::Heartbeat, wire::ApiKey::JoinGroup}) {
    for (int i = 0; i < 20; ++i) {
      refuse(of(api, ErrorCode::group_authorization_failed, ""));
      pass(1);
    }
  }
  for (const auto& [key, run] : table.runs()) EXPECT_EQ(run->began.ns, start.ns);
}

TEST_F(ClientTableTest, AFloodIsBoundedAndHidesNothing) {
  int number = 0;
  const auto flood = [&](const std::string& user) {
    ClientRefusal other = too_large;
    for (int i = 0; i < 1500; ++i) refuse(other, other.topic = std::to_string(++number), user);
  };
  EXPECT_EQ(repeat(10,
                   [&] {
                     refuse(too_large);
                     flood("bob");
                   }),
            30);
  flood("alice");
  EXPECT_TRUE(table.client("app", {"User:alice", "h"}, now)->has_lasting_error(now));
  EXPECT_LE(std::max(table.clients().size(), table.runs().size()), ClientTable::kKeptMax * 5 / 4);
  const auto connected = table.client("idle", {}, now);
  table.tick(now + 2 * ClientTable::kKeptFor);
  EXPECT_EQ(table.clients().size() + table.runs().size(), 1U);
}

TEST_F(ClientTableTest, AListenerFailsUntilSomebodyLogsIn) {
  std::string user;
  EXPECT_EQ(repeat(1, [&] { refuse(connection_refusal(RefusalCause::login_failed, "L", ""), "app", user += "x"); }),
            20);
  table.on_login({"User:carol", "h"}, "L");
  EXPECT_FALSE(lasts());
}

TEST_F(ClientTableTest, AFullListOfTopicsFindsItsOwn) {
  KnownClient client;
  for (uint64_t i = 0; i < 100; ++i) client.add_topic(std::to_string(i), Uuid::from_random(i, i));
  for (uint64_t i = 0; i < 100; ++i) {
    const KnownClient::Topic* expected = i < KnownClient::kTopicsMax ? &client.topics[i] : nullptr;
    EXPECT_EQ(client.find_topic(std::to_string(i), {}), expected);
    EXPECT_EQ(client.find_topic("", Uuid::from_random(i, i)), expected);
  }
}

TEST_F(ClientTableTest, OneLongDelayLasts) {
  refuse(quota_refusal("Produce", "producer_byte_rate", 300s));
  EXPECT_EQ(repeat(1, [] {}), 20);
  pass(40);
  EXPECT_FALSE(lasts());
}

}  // namespace
}  // namespace weir::broker
