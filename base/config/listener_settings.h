#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "base/config/config.h"

/// Settings that one listener has for itself: listener.name.LISTENER.KEY and listener.name.LISTENER.MECHANISM.KEY.
namespace weir::config {

struct ListenerKey {
  std::string listener, mechanism;  // in lower case; the mechanism may be empty
  const KeyInfo* key;
  /// Under which BrokerConfig::set has its value.
  std::string name() const;
};
/// Nothing if the name has another form, or its key cannot differ between listeners.
std::optional<ListenerKey> listener_key(std::string_view name);

/// The values that are set for a listener, under their plain keys: the mechanism's, else the listener's, else the
/// node's. Defaults are left out.
Values listener_settings(const BrokerConfig& config, std::string_view listener, std::string_view mechanism = {});
/// The same, but a key or certificate that a provider has read from a file is replaced by the setting that names that
/// file, so that its renewal is noticed.
Values listener_settings_with_files(const BrokerConfig& config, std::string_view listener);

}  // namespace weir::config
