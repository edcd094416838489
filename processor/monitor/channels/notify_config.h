#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/http/http_client.h"
#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/channels/time_interval.h"

namespace weir::processor::alert {

class TemplateSet;

/// One way to reach a receiver: a webhook, a Slack channel, … Its settings are strings. For a secret, they have only
/// the name of the file or environment variable that holds it (secrets.h). Only a monitor's channel has `secrets`.
struct Channel {
  std::string kind;  // "webhook"
  std::string id;    // within its receiver: "webhook[0]"
  using Fields = std::map<std::string, std::string>;
  Fields settings;
  Fields secrets;
  std::map<std::string, std::vector<Fields>> lists;  // a mapping is a list of one
  std::shared_ptr<const TemplateSet> templates;      // null: only the built-in ones
  HttpConfig http;                                   // without the password; files by their names. Mails use its TLS
  std::string authorization_scheme;
  int64_t timeout_ms = 10'000;  // of a request
  bool send_resolved = true;
  int64_t alerts_max = 0;  // in one notification; 0: all
};

struct Receiver {
  std::string name;
  std::vector<Channel> channels;
};

/// A node of the routing tree, including the settings that it inherits.
struct Route {
  std::string key = "{}";               // as in Alertmanager's group keys: `{}/{severity="critical"}`
  std::string alertmanager_key = "{}";  // the same, with the anchors that Alertmanager adds to `match_re`
  std::string receiver;
  Matchers matchers;
  bool continues = false;
  std::set<std::string> group_by;
  bool group_by_all = false;
  int64_t group_wait_ms = 30'000;
  int64_t group_interval_ms = 5 * 60'000;
  int64_t repeat_interval_ms = 4 * 3'600'000;
  std::vector<std::string> mute_times, active_times;
  std::vector<Route> routes;

  /// The routes for an alert: the deepest that match, as in Alertmanager.
  std::vector<const Route*> match(const Labels& labels) const;
  Labels group_labels(const Labels& labels) const;
};

/// Firing alerts that match `source` mute those that match `target`, if the labels in `equal` are equal.
struct InhibitRule {
  Matchers source, target;
  std::vector<std::string> equal;
};

/// An alert that started `starts` times within a period is flapping. That is announced once; then the alert ends only
/// after it has been quiet for a `starts`th of the period.
struct Flapping {
  int64_t starts = 5;  // 0: never
  int64_t within_ms = 3'600'000;
};

/// The key that turns the incidents of the diagnosis into alerts; their name; their Alert::sender.
inline constexpr const char *kIncidentKey = "incident_receiver", *kIncidentAlert = "WeirIncident",
                            *kIncidentSender = "diagnosis";

/// Who is notified about which alerts, and when. Written like Alertmanager's configuration file.
struct NotifyConfig {
  Route route;
  std::map<std::string, Receiver> receivers;
  std::vector<InhibitRule> inhibit_rules;
  std::map<std::string, std::vector<TimeInterval>> time_intervals;
  Flapping flapping;
  int64_t resolve_timeout_ms = 5 * 60'000;  // ends alerts that other programs no longer report
  bool lacks_templates = false;             // it names files in `templates`, and none came with it
  bool has_incidents = false;               // it has kIncidentKey, for which the first of `route.routes` stands

  /// A stored configuration stays in force even if it has a URL or a template that would be refused today; only that
  /// channel fails.
  enum class Origin : uint8_t { applied, stored };
  /// Errors: invalid_argument, with line and column.
  static Result<std::shared_ptr<const NotifyConfig>> parse(const std::string& text, Origin origin = Origin::applied);
  bool in_time(const std::vector<std::string>& names, int64_t time_ms) const;
};

}  // namespace weir::processor::alert
