#include "base/config/environment.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <string_view>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/config/config.h"
#include "base/text/diag.h"
#include "base/text/secret_file.h"

namespace weir::config {
namespace {

/// One underscore is a dot, two are an underscore and three are a dash (Kafka: KafkaDockerWrapper.scala).
std::string key_of_variable(std::string_view name) {
  std::string key;
  while (!name.empty()) {
    const size_t underscores = std::min({name.find_first_not_of('_'), name.size(), size_t{3}});
    key += underscores > 0 ? "._-"[underscores - 1] : static_cast<char>(std::tolower(static_cast<uint8_t>(name[0])));
    name.remove_prefix(std::max(underscores, size_t{1}));
  }
  // The number of underscores in a SCRAM mechanism's name is easy to get wrong, and has only one meaning.
  for (const std::string_view spelling : {".scram.sha.", ".scram_sha_"})
    if (const size_t at = key.find(spelling); at != std::string::npos) key.replace(at, spelling.size(), ".scram-sha-");
  return key;
}

/// Kafka's image writes the values into a properties file, in which \" is a quote.
std::string without_escaped_quotes(std::string jaas) {
  const size_t first = jaas.find('"');
  if (first == 0 || first == std::string::npos || jaas[first - 1] != '\\') return jaas;
  for (size_t at = 0; (at = jaas.find("\\\"", at)) != std::string::npos; ++at) jaas.erase(at, 1);
  return jaas;
}

/// The setting for one of the variables with which Kafka's image names files in its directory of secrets.
std::optional<std::string> key_for_secret_file(const std::string& key) {
  if (key == "ssl.keystore.filename" || key == "ssl.truststore.filename")
    return key.substr(0, key.rfind('.')) + ".location";
  if (key == "ssl.keystore.credentials" || key == "ssl.key.credentials" || key == "ssl.truststore.credentials")
    return key.substr(0, key.rfind('.')) + ".password";
  return std::nullopt;
}

std::string directory_of_secrets(const char* const* variables) {
  constexpr std::string_view kVariable = "WEIR_SECRETS_DIR=";
  for (; *variables != nullptr; ++variables)
    if (const std::string_view variable = *variables; variable.starts_with(kVariable) && variable != kVariable)
      return std::string(variable.substr(kVariable.size()));
  return "/etc/kafka/secrets";
}

/// It goes first, so that a variable for the setting itself wins.
void add_secret_file(const std::string& key, const std::string& path, EnvironmentSettings& found) {
  const Result<std::string> value = key.ends_with(".location") ? path : read_secret_file(path);
  if (value)
    found.settings.insert(found.settings.begin(), key + '=' + *value);
  else
    found.warnings.push_back(fmt::format("{} is not set, because {} {}", key, path, value.error().detail));
}

bool is_meant_as_setting(const std::string& key) {
  if (key == "port") return false;  // Kubernetes sets KAFKA_PORT=tcp://…
  if (find_broker_key(key) != nullptr || is_accepted_key(key) || key.starts_with("weir.")) return true;
  const auto similar = nearest_key(key);
  return similar && find_broker_key(*similar) != nullptr;
}

}  // namespace

EnvironmentSettings settings_from_environment(const char* const* variables) {
  constexpr std::string_view kPrefix = "KAFKA_";
  const std::string secrets = directory_of_secrets(variables) + '/';
  EnvironmentSettings found;
  for (; *variables != nullptr; ++variables) {
    const std::string_view variable = *variables;
    const size_t equals = variable.find('=');
    if (!variable.starts_with(kPrefix) || equals == std::string_view::npos) continue;
    const std::string key = key_of_variable(variable.substr(kPrefix.size(), equals - kPrefix.size()));
    const std::string value(variable.substr(equals + 1));
    if (const auto setting = key_for_secret_file(key); setting && !value.empty())
      add_secret_file(*setting, secrets + value, found);
    else if (is_meant_as_setting(key))
      found.settings.push_back(key + '=' + (key.ends_with("sasl.jaas.config") ? without_escaped_quotes(value) : value));
    else if (key != "opts" || jaas_file_of(value).empty())
      found.ignored.emplace_back(variable.substr(0, equals));
  }
  return found;
}

void prepend_environment(const char* const* variables, std::vector<std::string>& overrides) {
  const EnvironmentSettings found = settings_from_environment(variables);
  overrides.insert(overrides.begin(), found.settings.begin(), found.settings.end());
  if (!found.ignored.empty()) WEIR_WARN("variables that are not settings, ignored: {}", fmt::join(found.ignored, ", "));
  for (const std::string& warning : found.warnings) WEIR_WARN("{}", warning);
}

std::string jaas_file_of(std::string_view java_options) {
  constexpr std::string_view kOption = "-Djava.security.auth.login.config=";
  const size_t at = java_options.rfind(kOption);
  if (at == std::string_view::npos) return {};
  std::string_view path = java_options.substr(at + kOption.size());
  for (const std::string_view before : {"=", "\"", "'", "file:"})
    if (path.starts_with(before)) path.remove_prefix(before.size());
  return std::string(path.substr(0, path.find_first_of(" \t\r\n\"'")));
}

}  // namespace weir::config
