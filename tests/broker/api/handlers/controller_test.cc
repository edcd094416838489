#include "base/wire/messages/alter_configs.h"
#include "base/wire/messages/create_partitions.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/messages/update_features.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

constexpr int8_t kTopic = 2, kBroker = 4, kGroup = 32;

struct Answer {
  int16_t code;
  std::string message;
};

/// One key of one resource, in both forms of the API: they agree.
Answer set(NodeWorld& w, int8_t type, const std::string& resource, const std::string& key, const std::string& value) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({type, resource, {{key, 0, value}}});
  const auto answer = w.call<wire::IncrementalAlterConfigsResponse>(request, 1).responses.at(0);
  wire::AlterConfigsRequest old;
  old.resources.push_back({type, resource, {{key, value}}});
  old.validate_only = true;
  EXPECT_EQ(w.call<wire::AlterConfigsResponse>(old, 2).responses.at(0).error_code, answer.error_code) << key;
  return {answer.error_code, answer.error_message.value_or("")};
}

TEST(AlterConfigs, ASettingWithoutEffectIsStoredWithTheOthers) {
  NodeWorld w;
  w.create("t");
  for (auto [key, value] : {std::pair("local.retention.ms", "1000"),
                            {"compression.lz4.level", "12"},
                            {"preallocate", "true"},
                            {"remote.storage.enable", "true"},
                            {"remote.log.delete.on.disable", "true"}}) {
    EXPECT_EQ(set(w, kTopic, "t", key, value).code, 0) << key;
    EXPECT_EQ(w.create(key, 1, {{key, value}, {"retention.ms", "-1"}}), 0) << key;
    EXPECT_EQ(w.node().services().image().config(replication::ConfigType::topic, key),
              (Settings{{key, value}, {"retention.ms", "-1"}}));
  }
}

TEST(AlterConfigs, ATieredTopicsLocalRetentionCannotExceedItsTotalOne) {
  NodeWorld w;
  const std::string month = "2592000000", tiered = "remote.storage.enable";
  const auto invalid = number(ErrorCode::invalid_config);
  EXPECT_EQ(w.create("a", 1, {{tiered, "true"}, {"local.retention.ms", month}}), invalid);
  EXPECT_EQ(w.create("a", 1, {{tiered, "true"}, {"local.retention.ms", "-1"}}), invalid);
  EXPECT_EQ(w.create("a", 1, {{tiered, "true"}, {"local.retention.bytes", "11"}, {"retention.bytes", "10"}}), invalid);
  EXPECT_EQ(w.create("a", 1, {{tiered, "true"}, {"local.retention.ms", month}, {"retention.ms", month}}), 0);

  const auto change = [&](int8_t type, const std::string& name, const std::string& key, const std::string& value) {
    wire::IncrementalAlterConfigsRequest request;
    request.resources.push_back({type, name, {{key, 0, value}}});
    return w.call<wire::IncrementalAlterConfigsResponse>(request, 1).responses.at(0).error_code;
  };
  EXPECT_EQ(change(kTopic, "a", "retention.ms", "1000"), invalid);
  EXPECT_EQ(change(kBroker, "", "log.local.retention.ms", month), 0);
  EXPECT_EQ(w.create("b", 1, {{tiered, "true"}}), invalid) << "both come from the nodes";
  EXPECT_EQ(w.create("b", 1, {{tiered, "true"}, {"retention.ms", "1000"}}), 0) << "the topic has chosen its total";
  EXPECT_EQ(change(kBroker, "", "log.retention.ms", month), 0);
  EXPECT_EQ(w.create("c", 1, {{tiered, "true"}, {"local.retention.ms", month}}), 0);
}

TEST(AlterConfigs, AnInvalidSettingIsRefusedByName) {
  NodeWorld w;
  w.create("t");
  for (auto [key, value] : {std::pair("local.retention.ms", "-3"),
                            {"compression.type", "brotli"},
                            {"compression.lz4.level", "18"},
                            {"retention.ms", "abc"},
                            {"no.such.key", "1"}}) {
    const Answer a = set(w, kTopic, "t", key, value);
    EXPECT_EQ(a.code, number(ErrorCode::invalid_config)) << key;
    EXPECT_NE(a.message.find(key), std::string::npos) << a.message;
    EXPECT_EQ(w.create("with", 1, {{key, value}}), number(ErrorCode::invalid_config)) << key;
  }
  EXPECT_EQ(set(w, kTopic, "t", "cleanup.policy", "compact").code, 0) << "Kafka Streams and Connect need it";
  EXPECT_EQ(set(w, kTopic, "t", "retention.ms", "1000").code, 0);
}

TEST(AlterConfigs, BrokersAndGroups) {
  NodeWorld w;
  EXPECT_EQ(set(w, kBroker, "1", "log.retention.ms", "1000").code, 0);
  EXPECT_EQ(set(w, kBroker, "", "log.retention.ms", "1000").code, 0);
  EXPECT_EQ(set(w, kBroker, "1", "cleanup.policy", "delete").code, 0) << "a key of topics, but with its default";
  EXPECT_EQ(set(w, kBroker, "1", "log.cleaner.backoff.ms", "1001").code, 0);
  EXPECT_EQ(set(w, kBroker, "99", "log.retention.ms", "1000").code, number(ErrorCode::invalid_request));
  for (auto [key, value] : {std::pair("log.retention.ms", "abc"),
                            {"node.id", "7"},
                            {"num.network.threads", "3"},
                            {"no.such.key", "1"},
                            {"cleanup.policy", "compact"}}) {
    const Answer a = set(w, kBroker, "1", key, value);
    EXPECT_EQ(a.code, number(ErrorCode::invalid_request)) << key;
    EXPECT_NE(a.message.find(key), std::string::npos) << a.message;
  }
  EXPECT_EQ(set(w, kGroup, "g", "consumer.session.timeout.ms", "45000").code, 0);
  EXPECT_EQ(set(w, kGroup, "g", "consumer.session.timeout.ms", "1").code, number(ErrorCode::invalid_config));
}

TEST(CreateTopics, ValidateOnlyMakesNothing) {
  NodeWorld w;
  wire::CreateTopicsRequest request;
  auto& topic = request.topics.emplace_back();
  topic.name = "t";
  topic.num_partitions = topic.replication_factor = 1;
  request.validate_only = true;
  EXPECT_EQ(w.call<wire::CreateTopicsResponse>(request, 7).topics.at(0).error_code, 0);
  EXPECT_EQ(w.remove("t"), number(ErrorCode::unknown_topic_or_partition));
  wire::CreatePartitionsRequest grow;
  grow.topics.push_back({"t", 2, std::nullopt});
  EXPECT_EQ(w.call<wire::CreatePartitionsResponse>(grow, 3).results.at(0).error_code,
            number(ErrorCode::unknown_topic_or_partition));
}

TEST(CreateTopics, TheNumberOfTopicsIsLimited) {
  NodeWorld w;
  wire::CreateTopicsRequest request;
  for (int i = 0; i <= 10'000; ++i) request.topics.push_back({std::to_string(i), 1, 1});
  EXPECT_EQ(w.call<wire::CreateTopicsResponse>(request, 7).topics.at(0).error_code,
            number(ErrorCode::policy_violation));
}

TEST(UpdateFeatures, AnErrorIsAtTheTopInEveryVersion) {
  NodeWorld w;
  wire::UpdateFeaturesRequest request;
  request.feature_updates.push_back({"no.such.feature", 1, false, 1});
  for (int16_t version : {0, 1, 2}) {
    const auto answer = w.call<wire::UpdateFeaturesResponse>(request, version);
    EXPECT_EQ(answer.error_code, number(ErrorCode::invalid_update_version)) << version;
    EXPECT_TRUE(answer.results.empty());
  }
}

}  // namespace
}  // namespace weir::broker
