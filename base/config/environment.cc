#include "base/config/environment.h"

#include <algorithm>
#include <cctype>
#include <string_view>

#include <fmt/ranges.h>

#include "base/config/config.h"
#include "base/util/diag.h"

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
  return key;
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
  EnvironmentSettings found;
  for (; *variables != nullptr; ++variables) {
    const std::string_view variable = *variables;
    const size_t equals = variable.find('=');
    if (!variable.starts_with(kPrefix) || equals == std::string_view::npos) continue;
    std::string key = key_of_variable(variable.substr(kPrefix.size(), equals - kPrefix.size()));
    if (is_meant_as_setting(key))
      found.settings.push_back(key.append(variable.substr(equals)));
    else
      found.ignored.emplace_back(variable.substr(0, equals));
  }
  return found;
}

void prepend_environment(const char* const* variables, std::vector<std::string>& overrides) {
  const EnvironmentSettings found = settings_from_environment(variables);
  overrides.insert(overrides.begin(), found.settings.begin(), found.settings.end());
  if (!found.ignored.empty()) WEIR_WARN("variables that are not settings, ignored: {}", fmt::join(found.ignored, ", "));
}

}  // namespace weir::config
