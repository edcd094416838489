#pragma once
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/monitor/alert/alert.h"
#include "processor/monitor/channels/notify_config.h"

namespace weir::processor::alert {

/// Where the alerts of one monitor's rule file go, besides the routes of the configuration. It is stored apart from
/// that, so that neither changes the other, and so that the configuration never holds these URLs.
struct MonitorReceiver {
  static constexpr size_t kUrlsMax = 10;
  /// The receiver's name, the key of its route and the key of its record are this, and then the monitor's name.
  static constexpr std::string_view kPrefix = "monitor/";

  Route route;
  Receiver receiver;
  std::optional<service::Owner> owner;

  static std::string key_of(const std::string& monitor) { return std::string(kPrefix) + monitor; }
  /// The value of its record.
  static std::string stored(const std::vector<std::string>& urls, const std::optional<service::Owner>& owner);
  /// Null if the record has no URL that can be used.
  static std::shared_ptr<const MonitorReceiver> of_record(const std::string& key, std::string_view value);
};

/// A channel for each URL. Errors: invalid_argument, which does not repeat a URL.
Result<std::vector<Channel>> channels_of_urls(const std::vector<std::string>& urls);

}  // namespace weir::processor::alert
