#include "base/config/environment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>
#include <fstream>

#include "base/config/config.h"
#include "base/config/listener_settings.h"
#include "base/text/split.h"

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

TEST(Environment, EachSpellingOfAListenerAndItsMechanismIsUnderstood) {
  for (const std::string middle : {"SASL__SSL_SCRAM___SHA___256", "SASL_SSL_SCRAM-SHA-256", "SASL_SSL_SCRAM_SHA_256",
                                   "SASL__SSL_SCRAM__SHA__256"}) {
    const std::string variable = "KAFKA_LISTENER_NAME_" + middle + R"(_SASL_JAAS_CONFIG=M required a=\"b\";)";
    const std::string setting = read_variables({variable.c_str()}).settings.at(0);
    const size_t equals = setting.find('=');
    Warnings warnings;
    const auto config = make_broker_config({{setting.substr(0, equals), setting.substr(equals + 1)}}, warnings);
    EXPECT_EQ(listener_settings(*config, "SASL_SSL", "SCRAM-SHA-256")["sasl.jaas.config"], R"(M required a="b";)")
        << middle;
  }
  EXPECT_THAT(read_variables({R"(KAFKA_SASL_JAAS_CONFIG=a="b\"c")"}).settings,
              ElementsAre(R"(sasl.jaas.config=a="b\"c")"));
  EXPECT_THAT(read_variables({"KAFKA_OPTS=-Djava.security.auth.login.config=/a.conf"}).ignored, IsEmpty());
  EXPECT_EQ(jaas_file_of(R"(-Xmx1g -Djava.security.auth.login.config=="file:/a.conf" -Da=b)"), "/a.conf");
}

TEST(Environment, TheImagesVariablesNameFilesOfSecrets) {
  const std::string dir = ::testing::TempDir(), name = "weir-credentials-" + std::to_string(::getpid());
  std::ofstream(dir + name) << "secret\n";
  const std::string secrets = "WEIR_SECRETS_DIR=" + dir, credentials = "KAFKA_SSL_KEYSTORE_CREDENTIALS=" + name;
  const auto found = read_variables({credentials.c_str(), "KAFKA_SSL_KEY_CREDENTIALS=weir-missing", secrets.c_str()});
  std::remove((dir + name).c_str());
  EXPECT_THAT(found.settings, ElementsAre("ssl.keystore.password=secret"));
  EXPECT_THAT(found.warnings, ElementsAre(HasSubstr("weir-missing")));
  EXPECT_THAT(read_variables({"KAFKA_SSL_TRUSTSTORE_FILENAME=ca.p12"}).settings,
              ElementsAre("ssl.truststore.location=/etc/kafka/secrets/ca.p12"));
}

TEST(Environment, MistakesPreventTheStart) {
  EXPECT_THAT(refusal_of_variable("KAFKA_ADVERTIZED_LISTENERS=A://a:1"), HasSubstr("mean advertised.listeners?"));
  EXPECT_THAT(refusal_of_variable("KAFKA_WEIR_NOTHING_LIKE_IT=1"), HasSubstr("unknown key weir.nothing.like.it"));
  EXPECT_EQ(refusal_of_variable("KAFKA_LOG_FLUSH_INTERVAL_MESSAGES=9223372036854775807"), "");
}

}  // namespace weir::config
