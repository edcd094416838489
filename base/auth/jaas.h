#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/config/config.h"

/// The JAAS syntax in which Kafka's settings give users and passwords. No error quotes any of the text.
namespace weir::auth {

struct LoginModule {
  std::string name;  // This is the name of the module's Java class.
  config::Values options;
  bool operator==(const LoginModule&) const = default;
};
using LoginModules = std::vector<LoginModule>;

/// A value of sasl.jaas.config: any number of `CLASS required KEY="VALUE" …;`. Errors: invalid_config, with the place.
Result<LoginModules> parse_jaas(std::string_view text);
/// What parse_jaas() reads as these modules.
std::string jaas_text(const LoginModules& modules);
/// The sections `NAME { … };` of a file. Errors as above.
Result<std::map<std::string, LoginModules>> parse_jaas_file(std::string_view text);

/// The options in sasl.jaas.config that apply to a mechanism. As in Kafka, a username and password also serve the
/// mechanisms of other modules. Errors: invalid_config, also for a module that is not PLAIN's, SCRAM's or
/// OAUTHBEARER's.
Result<config::Values> jaas_options(std::string_view text, std::string_view mechanism);

/// If the node has SASL settings, reads the JAAS file that `java_options` (KAFKA_OPTS) names. Its sections KafkaServer
/// and LISTENER.KafkaServer become sasl.jaas.config of the node and of that listener. Errors: invalid_config.
Status add_jaas_file(std::string_view java_options, config::BrokerConfig& config);

}  // namespace weir::auth
