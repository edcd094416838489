#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/alert/evaluation.h"
#include "processor/monitor/alert/rule_file.h"
#include "processor/monitor/notify/notifier.h"

namespace weir::processor::alert {

/// One thing that people or other programs ask for. Any node writes it to the alerts' topic, as `request/ID`, and the
/// leader of the topic carries it out. So a request survives a change of leader. If the leader refuses it, the record
/// `refused/ID` comes before its deletion, with the HTTP status and JSON of the reply, and is itself deleted at once.
struct AlertRequest {
  std::string notifications;    // the configuration of notifications
  std::string apply, text;      // a rule file and its name; without text, the file is deleted
  Silence silence;              // new or changed
  std::string expire_silence;   // id
  std::string acknowledge, by;  // fingerprint
  std::vector<Alert> alerts;    // reported by other programs

  template <class V>
  void fields(V& v) {
    v.field("notifications", notifications);
    v.field("apply", apply);
    v.field("text", text);
    v.field("silence", silence);
    v.field("expire_silence", expire_silence);
    v.field("acknowledge", acknowledge);
    v.field("by", by);
    v.field("alerts", alerts);
  }
};

/// Everything a cluster knows about its alerts: the rule files, the alerts of each rule, and the notifier. A decider
/// like the notifier, with the same contract. Its own records:
///   rules/FILE               the text of a rule file
///   state/RULE/FINGERPRINT   an alert of a rule
///   health/RULE              why the rule cannot be evaluated; empty: it can
class AlertDesk {
 public:
  using Decision = Notifier::Decision;
  static constexpr int64_t kIntervalMs = 500;  // of groups without one
  static constexpr size_t kFilesMax = 1000;

  explicit AlertDesk(CheckExpression check) : check_(check) {}

  void replay(const AlertRecord& record);
  /// Errors: those of the notifier and of parse_rules().
  Result<Decision> request(const AlertRequest& request, int64_t now);

  /// When the next group of rules is due, after `now`; INT64_MAX if there are no rules.
  int64_t next_evaluation_ms(int64_t now) const;
  /// Evaluates the groups that are due at `time_ms`, a value of next_evaluation_ms(). The caller stores the series of
  /// recording rules, which are appended to `recorded`.
  Decision evaluate(int64_t time_ms, Expressions& expressions, std::vector<Series>& recorded);

  struct ActiveRule {
    std::string id;  // in its records
    RuleState state;
    std::string problem;       // why it cannot be evaluated. Its alerts stay as they were.
    bool evaluated = false;    // since it is in force
    int64_t evaluated_ms = 0;  // known only to the leader
  };
  struct ActiveGroup {
    std::string file;
    RuleGroup group;  // its rules are in `rules`
    std::vector<std::unique_ptr<ActiveRule>> rules;
    int64_t interval_ms() const { return group.interval_ms > 0 ? group.interval_ms : kIntervalMs; }
  };
  const std::vector<ActiveGroup>& groups() const { return groups_; }
  const std::map<std::string, std::string>& files() const { return files_; }
  Notifier& notifier() { return notifier_; }
  const Notifier& notifier() const { return notifier_; }

 private:
  void emit(std::string key, std::optional<std::string> value, Decision& out);
  void replay_file(const std::string& file, const std::optional<std::string>& text);
  void replay_state(const std::string& key, const std::optional<std::string>& json);
  void load(const std::string& file, RuleGroup group);
  Result<Decision> apply(const std::string& file, const std::string& text, int64_t now);
  void end_orphans(int64_t now, Decision& out);
  Status evaluate(ActiveRule& rule, int64_t interval_ms, int64_t time_ms, Expressions& expressions,
                  std::vector<Alert>& reports, Decision& out);
  void set_health(ActiveRule& rule, const Status& status, Decision& out);

  CheckExpression check_;
  std::map<std::string, std::string> files_;
  std::vector<ActiveGroup> groups_;             // by file
  std::map<std::string, ActiveRule*> rules_;    // by id
  std::map<std::string, RuleAlerts> orphans_;   // by the id of a rule that is not in force, or not yet
  std::map<std::string, std::string> healths_;  // records of all rules
  Notifier notifier_;
};

/// Adds what `more` decided to `decision`.
void append(AlertDesk::Decision& decision, AlertDesk::Decision more);

}  // namespace weir::processor::alert
