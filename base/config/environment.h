#pragma once
#include <string>
#include <string_view>
#include <vector>

namespace weir::config {

/// The settings that KAFKA_* variables stand for in a container, by the rules of Apache Kafka's image.
struct EnvironmentSettings {
  std::vector<std::string> settings;  // "key=value"
  std::vector<std::string> ignored;   // the names of the variables that are not settings
  std::vector<std::string> warnings;  // about files with passwords that cannot be read
};

/// Reads a null-terminated list of "NAME=value", such as `environ`. Other programs use the prefix, too: Kubernetes for
/// a service named kafka, and Kafka's scripts for the JVM. So an unknown name is ignored, unless it looks like a
/// misspelt setting. That one is kept, and make_broker_config() refuses it. Also reads the files that
/// KAFKA_SSL_*_CREDENTIALS name, in WEIR_SECRETS_DIR or /etc/kafka/secrets.
EnvironmentSettings settings_from_environment(const char* const* variables);

/// Puts these settings before the "key=value" `overrides`, which therefore win, and logs the ignored variables.
void prepend_environment(const char* const* variables, std::vector<std::string>& overrides);

/// The FILE of -Djava.security.auth.login.config=FILE among options for a JVM; empty if there is none.
std::string jaas_file_of(std::string_view java_options);

}  // namespace weir::config
