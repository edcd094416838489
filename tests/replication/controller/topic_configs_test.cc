#include "replication/controller/topic_configs.h"

#include <gtest/gtest.h>

#include "tests/replication/controller/controller_world.h"

namespace weir::replication {
namespace {

TEST(TopicConfigs, IncrementalAndOldForm) {
  ControllerWorld w;
  w.create("t", 1, 1);
  wire::IncrementalAlterConfigsRequest r;
  r.resources.push_back({2, "t", {{"retention.ms", 0, "5"}, {"cleanup.policy", 2, "compact"}}});
  w.options.configs.topic_default = [](const MetadataImage&, const std::string& key) -> std::optional<std::string> {
    if (key == "cleanup.policy") return "delete";
    return std::nullopt;
  };
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, 0);
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"),
            (ConfigMap{{"cleanup.policy", "delete,compact"}, {"retention.ms", "5"}}));
  r.resources[0].configs = {{"cleanup.policy", 3, "delete"}, {"retention.ms", 1, std::nullopt}};
  w.did(decide(w.context(), r));
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), (ConfigMap{{"cleanup.policy", "compact"}}));
  wire::AlterConfigsRequest old;
  old.resources.push_back({2, "t", {{"segment.bytes", "9"}}});
  w.did(decide(w.context(), old));
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), (ConfigMap{{"segment.bytes", "9"}}));
  r.resources[0].resource_name = "nope";
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, number(ErrorCode::unknown_topic_or_partition));
}

TEST(TopicConfigs, RecordsOfAStateTopicCannotBeMadeToExpire) {
  ControllerWorld w;
  w.create("__weir_jobs", 1, 1);
  auto code = [&](wire::IncrementalAlterConfigsRequest::AlterableConfig change) {
    wire::IncrementalAlterConfigsRequest r;
    r.resources.push_back({2, "__weir_jobs", {std::move(change)}});
    return static_cast<ErrorCode>(w.did(decide(w.context(), r)).responses[0].error_code);
  };
  EXPECT_EQ(code({"cleanup.policy", 0, "delete"}), ErrorCode::policy_violation);
  EXPECT_EQ(code({"cleanup.policy", 1, std::nullopt}), ErrorCode::policy_violation);
  EXPECT_EQ(code({"cleanup.policy", 2, "delete"}), ErrorCode::policy_violation);
  EXPECT_EQ(code({"retention.ms", 0, "1"}), ErrorCode::policy_violation);
  EXPECT_EQ(code({"retention.bytes", 0, "0"}), ErrorCode::policy_violation);
  EXPECT_EQ(code({"min.insync.replicas", 0, "2"}), ErrorCode::none);
  EXPECT_EQ(code({"max.message.bytes", 0, "1"}), ErrorCode::policy_violation);
  EXPECT_EQ(code({"max.message.bytes", 0, "67108864"}), ErrorCode::none);
  EXPECT_EQ(code({"max.message.bytes", 1, std::nullopt}), ErrorCode::policy_violation);
  wire::AlterConfigsRequest reset;
  reset.resources.push_back({2, "__weir_jobs", {}});
  EXPECT_EQ(w.did(decide(w.context(), reset)).responses[0].error_code, number(ErrorCode::policy_violation));
}

TEST(TopicConfigs, ATrialChangesNothingAndAListHoldsAnItemOnce) {
  ControllerWorld w;
  w.create("t", 1, 1);
  const ConfigMap before{{"cleanup.policy", "delete"}};
  wire::IncrementalAlterConfigsRequest r;
  r.resources.push_back({2, "t", {{"cleanup.policy", 0, "delete"}}});
  w.did(decide(w.context(), r));
  r.resources[0].configs = {{"cleanup.policy", 2, "delete"}};
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, 0);
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), before);
  r.resources[0].configs = {{"retention.ms", 0, "5"}};
  r.validate_only = true;
  EXPECT_EQ(w.did(decide(w.context(), r)).responses[0].error_code, 0);
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), before);
  r.validate_only = false;
  r.resources.push_back(r.resources[0]);
  for (const auto& answer : w.did(decide(w.context(), r)).responses)
    EXPECT_EQ(answer.error_code, number(ErrorCode::invalid_request)) << "named twice";
  EXPECT_EQ(w.builder.state().config(ConfigType::topic, "t"), before);
}

TEST(TopicConfigs, ResourcesThatCannotBeAreRefused) {
  ControllerWorld w;
  w.create("t", 1, 1);
  auto code = [&](ConfigType type, const std::string& name) {
    const auto number_of_type = static_cast<int8_t>(type);
    wire::IncrementalAlterConfigsRequest r;
    r.resources.push_back({number_of_type, name, {{"retention.ms", 0, "5"}}});
    wire::AlterConfigsRequest old;
    old.resources.push_back({number_of_type, name, {{"retention.ms", "5"}}});
    const int16_t answer = w.did(decide(w.context(), r)).responses[0].error_code;
    EXPECT_EQ(w.did(decide(w.context(), old)).responses[0].error_code, answer) << name;
    return answer;
  };
  EXPECT_EQ(code(ConfigType::topic, "t"), 0);
  EXPECT_EQ(code(ConfigType::topic, "not-there"), number(ErrorCode::unknown_topic_or_partition));
  EXPECT_EQ(code(ConfigType::topic, "a/b"), number(ErrorCode::invalid_topic_exception));
  EXPECT_EQ(code(ConfigType::topic, ""), number(ErrorCode::invalid_request));
  EXPECT_EQ(code(ConfigType::broker, "3"), 0);
  EXPECT_EQ(code(ConfigType::broker, ""), 0);  // the defaults of all brokers
  for (const char* name : {"4", "99", "03", "-1", "one", "99999999999"})
    EXPECT_EQ(code(ConfigType::broker, name), number(ErrorCode::invalid_request)) << name;
  EXPECT_EQ(code(ConfigType::group, ""), number(ErrorCode::invalid_request));
}

}  // namespace
}  // namespace weir::replication
