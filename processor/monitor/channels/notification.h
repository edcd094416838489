#pragma once
#include "processor/monitor/alert/alert.h"
#include "processor/monitor/channels/notify_config.h"

namespace weir::processor::alert {

/// An Alertmanager keeps alerts only in memory, so it gets them again within this time, as from Prometheus.
inline constexpr int64_t kResendMs = 60'000;

/// A message about a group of alerts for one channel of a receiver.
struct Notification {
  std::string id;       // the same if it has to be sent again
  std::string channel;  // key of the channel in the notifier's records
  std::string receiver, group_key;
  Channel settings;
  Labels group_labels;
  struct Item {
    Alert alert;
    bool resolved = false;
  };
  std::vector<Item> alerts;
  int64_t give_up_ms = 0;                 // no attempts after this time: the group's next flush decides again
  std::optional<service::Owner> owner{};  // the configuration's
  std::string alertmanager_key{};         // the group's key, exactly as Alertmanager would have it
  bool released_incident_key = false;     // PagerDuty knows the group by Weir's own key, as a stored incident began
  bool of_monitor = false;                // It goes to a MonitorReceiver, and has that one's owner.
};

/// What became of a notification.
struct Outcome {
  std::string channel, id;   // the notification's
  std::string problem;       // why it was not delivered; empty: it was
  bool retrying = false;     // only an attempt has failed, and another outcome follows
  unsigned http_status = 0;  // The reply had this status, if it was delivered.
};

}  // namespace weir::processor::alert
