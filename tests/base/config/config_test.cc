#include "base/config/config.h"

#include <gtest/gtest.h>

#include <fstream>
#include <iterator>

#include "tests/source_path.h"

namespace weir::config {

TEST(Properties, JavaRules) {
  auto v = parse_properties("# comment\n! too\na=1\n b : two words \nc three\nd=x\\\n   y\ne\\=f=g\n\na=2\n");
  ASSERT_TRUE(v.ok());
  EXPECT_EQ((*v)["a"], "2");
  EXPECT_EQ((*v)["b"], "two words");
  EXPECT_EQ((*v)["c"], "three");
  EXPECT_EQ((*v)["d"], "xy");
  EXPECT_EQ((*v)["e=f"], "g");
}

TEST(BrokerConfig, DefaultsAndTypes) {
  std::vector<std::string> warnings;
  auto c = make_broker_config(
      {{"node.id", "3"}, {"log.dirs", " /a "}, {"num.io.threads", "8"}, {"background.threads", "2"}}, warnings);
  ASSERT_TRUE(c.ok());
  EXPECT_EQ(c->node_id, 3);
  EXPECT_EQ(c->log_dirs, (std::vector<std::string>{"/a"}));
  EXPECT_TRUE(c->auto_create_topics_enable);
  ASSERT_EQ(warnings.size(), 1u) << "one line for all";
  EXPECT_NE(warnings[0].find("background.threads, num.io.threads"), std::string::npos);
}

TEST(BrokerConfig, ValuesAreKeptInTheirPlainSpelling) {
  Warnings warnings;
  const auto c = make_broker_config({{"auto.create.topics.enable", "FALSE"},
                                     {"unclean.leader.election.enable", " True"},
                                     {"num.partitions", "+03"},
                                     {"log.cleaner.min.cleanable.ratio", "0.25d"},
                                     {"log.cleanup.policy", "compact, delete"},
                                     {"group.consumer.migration.policy", "UPGRADE"}},
                                    warnings);
  ASSERT_TRUE(c.ok()) << c.error().message();
  EXPECT_EQ(c->set, (Values{{"auto.create.topics.enable", "false"},
                            {"unclean.leader.election.enable", "true"},
                            {"num.partitions", "3"},
                            {"log.cleaner.min.cleanable.ratio", "0.25"},
                            {"log.cleanup.policy", "compact,delete"},
                            {"group.consumer.migration.policy", "upgrade"}}));
  EXPECT_TRUE(c->unclean_leader_election_enable);
}

TEST(BrokerConfig, ACommentBehindAValueGetsAWarning) {
  Warnings warnings;
  const auto c = make_broker_config({{"log.segment.bytes", "1073741824 # 1GB"},
                                     {"delete.topic.enable", "false#no"},
                                     {"compression.type", "lz4 # fast"},
                                     {"broker.rack", "a # b"},
                                     {"weir.http.token", "a #b"}},
                                    warnings);
  ASSERT_TRUE(c.ok()) << c.error().message();
  EXPECT_EQ(c->log_segment_bytes, 1 << 30);
  EXPECT_FALSE(c->delete_topic_enable);
  EXPECT_EQ(c->compression_type, "lz4");
  EXPECT_EQ(c->broker_rack, "a # b") << "as in Kafka";
  EXPECT_EQ(c->weir_http_token, "a #b");
  EXPECT_EQ(warnings.size(), 4u);
  EXPECT_FALSE(make_broker_config({{"log.cleanup.policy", "# none"}}, warnings).ok());
}

TEST(BrokerConfig, TheLargestValuesLeaveRoomForArithmetic) {
  Values values;
  for (const KeyInfo& key : broker_keys())
    if (key.type == ValueType::Long) values[key.name] = std::to_string(key.check.high > 0 ? key.check.high : INT64_MAX);
  Warnings warnings;
  const auto c = make_broker_config(values, warnings);
  ASSERT_TRUE(c.ok()) << c.error().message();
  EXPECT_EQ(c->replica_lag_time_max_ms, kLongestMs);
  EXPECT_EQ(c->leader_imbalance_check_interval_seconds, kLongestMs / 1000);
  EXPECT_EQ(c->weir_series_memory_bytes, int64_t{1} << 50);
  EXPECT_EQ(make_topic_config({.file = &c->set}).retention_ms, INT64_MAX);
  static_assert(kLongestMs < INT64_MAX / 1'000'000 / 8);
}

TEST(BrokerConfig, RequestTimeoutIsDescribedAndSaidToHaveNoEffect) {
  ASSERT_NE(find_broker_key("request.timeout.ms"), nullptr);
  EXPECT_EQ(effective_broker_value(*find_broker_key("request.timeout.ms"), {}).value, "30000");
  std::vector<std::string> warnings;
  ASSERT_TRUE(make_broker_config({{"request.timeout.ms", "5"}}, warnings).ok());
  EXPECT_EQ(warnings.size(), 1u);
}

TEST(BrokerConfig, ADefaultRetentionOfZeroIsRefused) {
  std::vector<std::string> warnings;
  for (const char* key : {"log.retention.ms", "log.retention.minutes", "log.retention.hours"}) {
    for (const char* value : {"0", "-0", ""}) EXPECT_FALSE(make_broker_config({{key, value}}, warnings).ok()) << key;
    const Values forever{{key, "-1"}}, longest{{key, "2147483647"}};
    EXPECT_EQ(make_topic_config({.file = &forever}).retention_ms, -1);
    EXPECT_GE(make_topic_config({.file = &longest}).retention_ms, INT32_MAX);
  }
  EXPECT_TRUE(make_broker_config({{"log.retention.ms", "1"}, {"log.retention.hours", "0"}}, warnings).ok());
}

TEST(TopicConfig, AnEmptyCleanupPolicyIsNotTheDefault) {
  const Values broker{{"log.cleanup.policy", ""}}, topic{{"cleanup.policy", ""}};
  for (const Layers& layers : {Layers{.topic = &topic}, Layers{.dynamic_broker = &broker},
                               Layers{.dynamic_default = &broker}, Layers{.file = &broker}})
    EXPECT_TRUE(make_topic_config(layers).cleanup_policy.empty());
}

TEST(TopicConfig, AMisspeltKeyNamesTheNearestOfTopics) {
  EXPECT_EQ(nearest_topic_key("retention.mss"), "retention.ms");
  EXPECT_EQ(nearest_topic_key("log.retention.hours"), std::nullopt) << "a key of brokers";
}

TEST(BrokerConfig, MisspeltKeyNamesTheNearest) {
  std::vector<std::string> warnings;
  auto c = make_broker_config({{"log.retention.hour", "1"}}, warnings);
  ASSERT_FALSE(c.ok());
  EXPECT_NE(c.error().message().find("did you mean log.retention.hours?"), std::string::npos) << c.error().message();
  auto d = make_broker_config({{"num.partitions", "zero"}}, warnings);
  ASSERT_FALSE(d.ok());
  EXPECT_NE(d.error().message().find("num.partitions"), std::string::npos);
  EXPECT_FALSE(make_broker_config({{"num.partitions", "0"}}, warnings).ok());
  // The journal begins with 8 MiB.
  EXPECT_FALSE(make_broker_config({{"weir.journal.bytes", "4194304"}}, warnings).ok());
}

TEST(BrokerConfig, ASecondLogDirectoryIsNotDroppedSilently) {
  std::vector<std::string> warnings;
  auto c = make_broker_config({{"log.dirs", "/a,/b"}}, warnings);
  ASSERT_FALSE(c.ok());
  EXPECT_NE(c.error().message().find("log.dirs"), std::string::npos) << c.error().message();
}

TEST(BrokerConfig, ThePartOfTheTailCacheForUnreadRecordsIsNotLargerThanTheCache) {
  std::vector<std::string> warnings;
  EXPECT_TRUE(make_broker_config({{"weir.tail.cache.bytes", "4194304"}}, warnings).ok()) << "its default may be";
  EXPECT_TRUE(make_broker_config({{"weir.tail.cache.unread.bytes", "67108864"}}, warnings).ok());
  EXPECT_FALSE(make_broker_config({{"weir.tail.cache.unread.bytes", "67108865"}}, warnings).ok());
}

TEST(BrokerConfig, ABadSettingOfSecurityStopsOnlyANodeThatUsesIt) {
  const auto starts = [](const char* key, const char* value) {
    std::vector<std::string> warnings;
    return make_broker_config({{"ssl.key.password", "${vault:a:b}"}, {key, value}}, warnings).ok();
  };
  EXPECT_TRUE(starts("listeners", "PLAINTEXT://:9092"));
  EXPECT_FALSE(starts("listeners", "PLAINTEXT://:9092,ssl://:9094"));
  EXPECT_FALSE(starts("weir.http.listeners", "https://:8443"));
  EXPECT_FALSE(starts("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:SSL"));
}

TEST(BrokerConfig, TheRestOfAWrappedSecretIsNotShown) {
  std::vector<std::string> warnings;
  const auto wrapped = make_broker_config(*parse_properties("ssl.keystore.password=\nHunter2\n"), warnings);
  ASSERT_FALSE(wrapped.ok());
  EXPECT_EQ(wrapped.error().detail.find("Hunter2"), std::string::npos);
  EXPECT_NE(wrapped.error().detail.find("next line"), std::string::npos);
}

TEST(BrokerConfig, WhatIsReadOnlyAtTheStartCannotBeChanged) {
  for (const char* name : {"max.connections", "producer.id.expiration.ms"})
    EXPECT_EQ(find_broker_key(name)->mode, UpdateMode::read_only) << name;
}

TEST(TopicConfig, AKeyWithoutEffectTakesWhatKafkaTakes) {
  auto refusal = [](const char* name, const char* value) {
    Status s = validate(*find_topic_key(name), value);
    EXPECT_TRUE(s.ok() || s.code() == ErrorCode::invalid_config);
    return s.ok() ? "" : s.error().detail;
  };
  EXPECT_EQ(refusal("local.retention.ms", "1000"), "");
  EXPECT_NE(refusal("local.retention.ms", "-3"), "");
  EXPECT_FALSE(no_effect_warning(*find_topic_key("preallocate"), "False"));
  EXPECT_FALSE(no_effect_warning(*find_topic_key("retention.ms"), "1000"));
  const std::string lag = no_effect_warning(*find_topic_key("remote.copy.lag.ms"), "1000").value_or("");
  EXPECT_NE(lag.find("remote.copy.lag.ms"), std::string::npos) << lag;
  EXPECT_NE(lag.find("as soon as they fill an object"), std::string::npos) << lag;
  EXPECT_EQ(refusal("local.retention.ms", "-2"), "");
  EXPECT_EQ(refusal("min.cleanable.dirty.ratio", "0.01"), "");
  EXPECT_NE(refusal("min.cleanable.dirty.ratio", "1.5"), "");
  EXPECT_NE(refusal("min.cleanable.dirty.ratio", "nan"), "");
  EXPECT_EQ(refusal("preallocate", "true"), "");
  EXPECT_NE(refusal("preallocate", "maybe").find("true or false"), std::string::npos);
  // What Kafka Streams and Connect set on their topics.
  for (auto [name, value] : {std::pair("cleanup.policy", "compact"),
                             {"cleanup.policy", "compact,delete"},
                             {"min.compaction.lag.ms", "60000"},
                             {"segment.bytes", "52428800"},
                             {"message.timestamp.type", "CreateTime"},
                             {"retention.ms", "-1"}})
    EXPECT_EQ(refusal(name, value), "") << name;
}

TEST(TopicConfig, KeysWithoutEffectAreDocumented) {
  std::ifstream file(source_path("docs/operate/settings.md"));
  const std::string page{std::istreambuf_iterator<char>(file), {}};
  for (const KeyInfo& key : topic_keys()) {
    if (key.check.kind == Check::Kind::no_effect) {
      EXPECT_NE(page.find("`" + key.name + "`"), std::string::npos) << key.name;
    }
  }
}

TEST(BrokerConfig, ASecretIsMarked) {
  std::vector<std::string> warnings;
  auto c = make_broker_config({{"weir.http.token", "s3cret"}, {"weir.http.allowed.hosts", "weir.example.org, proxy"}},
                              warnings);
  ASSERT_TRUE(c.ok()) << c.error().message();
  EXPECT_EQ(c->weir_http_token, "s3cret");
  EXPECT_EQ(c->weir_http_allowed_hosts, (std::vector<std::string>{"weir.example.org", "proxy"}));
  EXPECT_TRUE(find_broker_key("weir.http.token")->is_secret());
  EXPECT_TRUE(make_broker_config({{"weir.http.token", ""}}, warnings).ok());
}

TEST(TopicConfig, LayersFromMostSpecific) {
  Values file{{"log.retention.hours", "1"}, {"message.max.bytes", "1000"}};
  Values dynamic_default{{"message.max.bytes", "2000"}};
  Values topic{{"max.message.bytes", "3000"}};
  Layers layers{nullptr, nullptr, nullptr, &file};
  EXPECT_EQ(make_topic_config(layers).retention_ms, 3'600'000);
  EXPECT_EQ(make_topic_config(layers).max_message_bytes, 1000);
  layers.dynamic_default = &dynamic_default;
  EXPECT_EQ(make_topic_config(layers).max_message_bytes, 2000);
  layers.topic = &topic;
  EXPECT_EQ(make_topic_config(layers).max_message_bytes, 3000);
  auto synonyms = synonyms_of_topic_key(*find_topic_key("max.message.bytes"), layers);
  ASSERT_EQ(synonyms.size(), 4u);
  EXPECT_EQ(synonyms[0].source, Source::topic);
  EXPECT_EQ(synonyms[3].value, "1048588");
}

TEST(Keys, DefaultsPassTheirOwnChecks) {
  for (auto keys : {broker_keys(), topic_keys()}) {
    for (const KeyInfo& key : keys) {
      bool unset = key.default_text[0] == '\0';
      EXPECT_TRUE(unset || validate(key, key.default_text).ok()) << key.name;
      if (key.synonym[0]) {
        EXPECT_NE(find_broker_key(key.synonym), nullptr) << key.name;
      }
    }
  }
}

}  // namespace weir::config
