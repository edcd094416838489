#include "base/wire/messages/describe_configs.h"

#include "base/wire/messages/incremental_alter_configs.h"
#include "tests/broker/node_world.h"

namespace weir::broker {
namespace {

constexpr int8_t kTopic = 2, kBroker = 4, kGroup = 32;

wire::DescribeConfigsRequest about(int8_t type, std::string name, std::optional<std::vector<std::string>> keys = {}) {
  wire::DescribeConfigsRequest request;
  request.resources.push_back({type, std::move(name), std::move(keys)});
  return request;
}

TEST(DescribeConfigs, ResourcesThatAreNotThere) {
  NodeWorld w;
  w.create("t");
  auto code = [&](int8_t type, const char* name) {
    const auto result = w.call<wire::DescribeConfigsResponse>(about(type, name), 4).results.at(0);
    EXPECT_EQ(result.error_code == 0, !result.error_message || result.error_message->empty()) << name;
    EXPECT_TRUE(result.error_code == 0 || result.configs.empty());
    return result.error_code;
  };
  EXPECT_EQ(code(kTopic, "t"), 0);
  EXPECT_EQ(code(kTopic, "u"), number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(code(kTopic, "u v"), number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(code(kTopic, ""), number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(code(kBroker, "1"), 0);
  EXPECT_EQ(code(kBroker, ""), 0);
  EXPECT_EQ(code(kBroker, "2"), number(ErrorCode::invalid_request));
  EXPECT_EQ(code(kBroker, "one"), number(ErrorCode::invalid_request));
  EXPECT_EQ(code(kGroup, "g"), 0);
  EXPECT_EQ(code(kGroup, ""), number(ErrorCode::invalid_request));
  EXPECT_EQ(code(77, "x"), number(ErrorCode::invalid_request));
}

TEST(DescribeConfigs, AllKeysOrThoseAskedFor) {
  NodeWorld w;
  w.create("t", 1, {{"retention.ms", "604800000"}});  // the default, set explicitly
  auto configs = [&](std::optional<std::vector<std::string>> keys) {
    return w.call<wire::DescribeConfigsResponse>(about(kTopic, "t", std::move(keys)), 4).results.at(0).configs;
  };
  EXPECT_EQ(configs(std::nullopt).size(), config::topic_keys().size());
  EXPECT_EQ(configs(std::vector<std::string>{}).size(), config::topic_keys().size());
  const auto one = configs(std::vector<std::string>{"retention.ms", "no.such.key"});
  ASSERT_EQ(one.size(), 1u);
  EXPECT_EQ(one[0].name, "retention.ms");
  EXPECT_EQ(one[0].config_source, static_cast<int8_t>(config::Source::topic));
}

TEST(DescribeConfigs, WhatIsToldOfAKey) {
  NodeWorld w;
  wire::IncrementalAlterConfigsRequest alter;
  alter.resources.push_back({kBroker, "1", {{"log.retention.ms", 0, "1000"}}});
  ASSERT_EQ(w.call<wire::IncrementalAlterConfigsResponse>(alter, 1).responses.at(0).error_code, 0);
  const std::vector<std::string> keys{"log.retention.ms", "node.id"};
  auto request = about(kBroker, "1", keys);
  request.resources.push_back(request.resources[0]);  // named twice, described once
  auto results = w.call<wire::DescribeConfigsResponse>(request, 4).results;
  ASSERT_EQ(results.size(), 1u);
  ASSERT_EQ(results[0].configs.size(), 2u);
  for (const auto& c : results[0].configs) {
    const bool retention = c.name == "log.retention.ms";
    EXPECT_EQ(c.value, retention ? "1000" : "1");
    EXPECT_EQ(c.read_only, !retention) << c.name;
    EXPECT_NE(c.config_type, 0) << c.name;
    EXPECT_TRUE(c.synonyms.empty()) << "not asked for";
    EXPECT_FALSE(c.documentation) << "not asked for";
    if (retention) {
      EXPECT_EQ(c.config_source, static_cast<int8_t>(config::Source::dynamic_broker));
    }
  }
  request.include_synonyms = request.include_documentation = true;
  results = w.call<wire::DescribeConfigsResponse>(request, 4).results;
  for (const auto& c : results.at(0).configs) {
    EXPECT_FALSE(c.synonyms.empty());
    EXPECT_FALSE(c.documentation.value_or("").empty());
  }
}

TEST(DescribeConfigs, TheNumberOfGroupsIsLimited) {
  NodeWorld w;
  wire::DescribeConfigsRequest request;
  for (int i = 0; i <= 10'000; ++i) request.resources.push_back({32, std::to_string(i), {{"no.such.key"}}});
  const auto results = w.call<wire::DescribeConfigsResponse>(request, 4).results;
  EXPECT_EQ(results.at(9999).error_code, 0);
  EXPECT_EQ(results.at(10'000).error_code, number(ErrorCode::invalid_request));
}

TEST(DescribeConfigs, SecretsAreNotShown) {
  NodeWorld w(Settings{{"weir.http.token", "s3cret"}});
  auto request = about(kBroker, "1", std::vector<std::string>{"weir.http.token"});
  request.include_synonyms = true;
  const auto token = w.call<wire::DescribeConfigsResponse>(request, 4).results.at(0).configs.at(0);
  EXPECT_TRUE(token.is_sensitive);
  EXPECT_EQ(token.value, std::nullopt);
  ASSERT_FALSE(token.synonyms.empty());
  for (const auto& s : token.synonyms) EXPECT_EQ(s.value, std::nullopt);
}

}  // namespace
}  // namespace weir::broker
