#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/views/problems.h"
#include "processor/monitor/notify/notifier.h"

namespace weir::processor::alert {

/// An alert for each incident, except those that consist of alerts.
std::vector<Alert> alerts_of_incidents(const service::DiagnosisView& diagnosis);

/// Decides when incidents start and end as alerts. The leader reports them to its notifier, like any others. Every node
/// watches whether that gets committed. If not, it notifies by itself through a spare notifier, which has the
/// configuration and silences that were last committed, and whose records are never written. Pure.
class IncidentAlerts {
 public:
  /// For so long an incident has to be there before it starts, to be gone before it ends, and to be missing from the
  /// log before the spare notifier gets it.
  static constexpr int64_t kSettleMs = 10'000;

  /// Takes every committed record.
  void replay(const AlertRecord& record);
  /// The log will be replayed again, if it can be, and all notifications were withdrawn.
  void reset();
  /// Takes alerts_of_incidents(), every few seconds.
  void look(std::vector<Alert> alerts, int64_t now);

  /// What the leader's notifier has to receive after look().
  std::vector<Alert> reports(const Notifier& notifier, int64_t now) const;
  /// What this node has to send after look(), without committing anything.
  std::vector<Notification> send_directly(int64_t now);
  void finished(const Outcome& outcome, int64_t now) { spare_.finished(outcome, now); }
  const std::optional<service::Owner>& config_owner() const { return config_.owner; }

 private:
  struct Seen {
    Alert alert;
    int64_t first_ms = 0, last_ms = 0;
    int64_t committed_ms = 0;  // when it was last in the log, or too young for that
  };

  std::map<std::string, Seen> seen_;  // by fingerprint
  std::set<std::string> committed_;   // fingerprints of those that fire
  std::optional<int64_t> first_look_ms_;
  Notifier spare_;
  AlertRecord config_;
  bool config_unread_ = false, config_crashes_ = false, withdrawn_ = false;
};

}  // namespace weir::processor::alert
