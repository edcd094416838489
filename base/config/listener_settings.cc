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
  std::string name = ascii_lower(listener);
  std::ranges::replace(name, '.', '_');
  Values out;
  for (const KeyInfo& key : broker_keys()) {
    if (!differs_by_listener(key.name)) continue;
    for (const std::string& spelling :
         {key.name, ListenerKey{name, "", &key}.name(), ListenerKey{name, ascii_lower(mechanism), &key}.name()})
      if (const auto found = config.set.find(spelling); found != config.set.end()) out[key.name] = found->second;
  }
  return out;
}

}  // namespace weir::config
