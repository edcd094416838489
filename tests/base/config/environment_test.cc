#include "base/config/environment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>

#include "base/config/config.h"

namespace weir::config {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

EnvironmentSettings read_variables(std::vector<const char*> variables) {
  variables.push_back(nullptr);
  return settings_from_environment(variables.data());
}

/// Why a node with this one variable does not start, or "" if it starts.
std::string refusal_of_variable(const char* variable) {
  Values values;
  for (const std::string& setting : read_variables({variable}).settings)
    values[setting.substr(0, setting.find('='))] = setting.substr(setting.find('=') + 1);
  std::vector<std::string> warnings;
  const auto config = make_broker_config(values, warnings);
  return config ? "" : config.error().detail;
}

}  // namespace

TEST(Environment, UnderscoresMapAsInKafkasImage) {
  EXPECT_THAT(
      read_variables({"KAFKA_NODE_ID=1", "KAFKA_WEIR_A__B=2", "KAFKA_WEIR_A___B=3", "KAFKA_WEIR_A____B_=4"}).settings,
      ElementsAre("node.id=1", "weir.a_b=2", "weir.a-b=3", "weir.a-.b.=4"));
}

TEST(Environment, EverySettingHasAVariable) {
  for (const KeyInfo& key : broker_keys()) {
    std::string variable = "KAFKA_" + key.name + "=x";
    std::transform(variable.begin(), variable.end() - 1, variable.begin(),
                   [](unsigned char c) { return c == '.' ? '_' : std::toupper(c); });
    EXPECT_THAT(read_variables({variable.c_str()}).settings, ElementsAre(key.name + "=x"));
  }
}

TEST(Environment, ValuesStayAsTheyAre) {
  EXPECT_THAT(read_variables({"KAFKA_WEIR_HTTP_TOKEN=a_B=\\n\nnode.id=2", "KAFKA_WEIR_HTTP_LISTENERS="}).settings,
              ElementsAre("weir.http.token=a_B=\\n\nnode.id=2", "weir.http.listeners="));
}

TEST(Environment, OtherPrefixesAreNotRead) {
  const auto found = read_variables({"CLUSTER_ID=x", "MY_KAFKA_NODE_ID=1", "kafka_node_id=1", "KAFKA_NODE_ID", ""});
  EXPECT_THAT(found.settings, IsEmpty());
  EXPECT_THAT(found.ignored, IsEmpty());
}

TEST(Environment, VariablesOfOtherProgramsAreIgnored) {
  const std::string names =
      "VERSION,HEAP_OPTS,LOG4J_OPTS,OPTS,JMX_OPTS,JVM_PERFORMANCE_OPTS,GC_LOG_OPTS,LOG4J_ROOT_LOGLEVEL,LOG4J_LOGGERS,"
      "TOOLS_LOG4J_LOGLEVEL,JMX_HOSTNAME,JMX_PORT,HOME,DEBUG,PORT,PORT_9092_TCP,PORT_9092_TCP_ADDR,SERVICE_HOST,"
      "SERVICE_PORT,0_SERVICE_HOST,UI_PORT,REST_BOOTSTRAP_SERVERS,KRAFT_CLUSTER_ID,"
      "CLUSTER_ID,BOOTSTRAP_SERVERS,BROKERS,CREATE_TOPICS,_";
  for (const std::string& name : split_list(names)) {
    const std::string variable = "KAFKA_" + name + "=tcp://10.0.0.1:9092";
    EXPECT_THAT(read_variables({variable.c_str()}).ignored, ElementsAre("KAFKA_" + name));
  }
}

TEST(Environment, MistakesPreventTheStart) {
  EXPECT_THAT(refusal_of_variable("KAFKA_ADVERTIZED_LISTENERS=A://a:1"), HasSubstr("mean advertised.listeners?"));
  EXPECT_THAT(refusal_of_variable("KAFKA_WEIR_NOTHING_LIKE_IT=1"), HasSubstr("unknown key weir.nothing.like.it"));
  EXPECT_THAT(refusal_of_variable("KAFKA_AUTHORIZER_CLASS_NAME=x"), HasSubstr("authorization is not supported"));
  EXPECT_EQ(refusal_of_variable("KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=9223372036854775807"), "");
}

}  // namespace weir::config
