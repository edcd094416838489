#include "base/config/listener_settings.h"

#include <algorithm>

#include "base/text/ascii.h"

namespace weir::config {
namespace {

constexpr std::string_view kListenerPrefix = "listener.name.";

bool differs_by_listener(std::string_view key) {
  return key.starts_with("ssl.") || key.starts_with("sasl.") || key == "connections.max.reauth.ms" ||
         key == "principal.builder.class" || key == "max.connections" || key == "max.connection.creation.rate";
}

std::string spelled_in_keys(std::string_view listener) {
  std::string name = ascii_lower(listener);
  std::ranges::replace(name, '.', '_');
  return name;
}

}  // namespace

std::string ListenerKey::name() const {
  return std::string(kListenerPrefix) + listener + '.' + (mechanism.empty() ? "" : mechanism + '.') + key->name;
}

std::optional<ListenerKey> listener_key(std::string_view name) {
  if (!name.starts_with(kListenerPrefix)) return std::nullopt;
  const std::string rest = ascii_lower(name.substr(kListenerPrefix.size()));
  // The longest key wins. In a container's variables, the '_' of a listener's name may have become a dot.
  for (size_t dot = rest.find('.'); dot != std::string::npos; dot = rest.find('.', dot + 1)) {
    const KeyInfo* key = find_broker_key(std::string_view(rest).substr(dot + 1));
    if (key == nullptr || !differs_by_listener(key->name)) continue;
    ListenerKey out{rest.substr(0, dot), "", key};
    for (const std::string mechanism : {"plain", "scram-sha-256", "scram-sha-512", "oauthbearer", "gssapi"}) {
      if (!out.mechanism.empty() || !out.listener.ends_with('.' + mechanism)) continue;
      out.listener.resize(out.listener.size() - mechanism.size() - 1);
      out.mechanism = mechanism;
    }
    std::ranges::replace(out.listener, '.', '_');
    return out;
  }
  return std::nullopt;
}

Values listener_settings(const BrokerConfig& config, std::string_view listener, std::string_view mechanism) {
  const std::string name = spelled_in_keys(listener);
  Values out;
  for (const KeyInfo& key : broker_keys()) {
    if (!differs_by_listener(key.name)) continue;
    for (const std::string& spelling :
         {key.name, ListenerKey{name, "", &key}.name(), ListenerKey{name, ascii_lower(mechanism), &key}.name()})
      if (const auto found = config.set.find(spelling); found != config.set.end()) out[key.name] = found->second;
  }
  return out;
}

Values listener_settings_with_files(const BrokerConfig& config, std::string_view listener) {
  Values out = listener_settings(config, listener);
  const auto is_set = [&](const char* key) { return out.contains(key) && !out[key].empty(); };
  for (const auto& [content, location] : {std::pair{"ssl.keystore.key", "ssl.key.location"},
                                          {"ssl.keystore.certificate.chain", "ssl.certificate.location"},
                                          {"ssl.truststore.certificates", "ssl.truststore.location"}}) {
    const std::string own = ListenerKey{spelled_in_keys(listener), "", find_broker_key(content)}.name();
    const auto file = config.files.find(config.set.contains(own) ? own : content);
    if (file == config.files.end() || !is_set(content) || is_set(location)) continue;
    out.erase(content);
    out[location] = file->second;
  }
  return out;
}

}  // namespace weir::config
