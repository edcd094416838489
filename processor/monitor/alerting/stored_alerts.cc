#include "processor/monitor/alerting/stored_alerts.h"

#include <algorithm>
#include <array>

#include <re2/re2.h>

#include "base/util/own_topics.h"
#include "processor/monitor/alert/rule_file.h"
#include "processor/monitor/notify/monitor_receiver.h"
#include "processor/monitor/notify/notify_config.h"

namespace weir::processor::monitor {
namespace {

constexpr const char* kOwnerHeader = "weir.owner";

bool holds_a_file(std::string_view key) { return key.starts_with("rules/") || key == "notifications"; }

Status require_level(const std::string& what_needs, WeirVersion needed, WeirVersion level) {
  if (level >= needed) return {};
  return Error::complete(ErrorCode::unsupported_version, "alerts",
                         what_needs + " weir.version " + std::to_string(needed) + ": " + kLevelAdvice);
}

/// An older node would ignore the whole configuration.
Status check_level_of_receivers(const std::string& text, WeirVersion level) {
  constexpr std::array kSinceLevel0_3 = {"discord", "mattermost", "msteams", "msteamsv2", "opsgenie", "pushover"};
  const auto config = alert::NotifyConfig::parse(text);
  if (!config) return {};
  for (const auto& [name, receiver] : (*config)->receivers) {
    for (const alert::Channel& channel : receiver.channels)
      if (std::ranges::count(kSinceLevel0_3, channel.kind) > 0)
        TRY(require_level("`" + channel.kind + "_configs` needs", kLevel0_3, level));
  }
  return (*config)->has_incidents ? require_level("`incident_receiver` needs", kLevel0_3, level) : Status();
}

/// Fields, variables and texts may have these names, too.
bool calls_newer_function(const Label& text) {
  static const RE2 kCall(R"(\{\{(?:[^}]*[\s(|])?(humanizeUnit|localTime)\b)");
  return RE2::PartialMatch(text.value, kCall);
}

/// An older node would skip the whole file.
Status check_level_of_rules(const std::string& text, WeirVersion level) {
  const auto groups = alert::parse_stored_rules(text, [](const std::string&) { return std::string(); });
  if (!groups) return {};
  for (const alert::RuleGroup& group : *groups) {
    for (const alert::Rule& rule : group.rules) {
      if (rule.windows) TRY(require_level("`windows` needs", kLevel0_6, level));
      if (!rule.records && (std::ranges::any_of(rule.labels, calls_newer_function) ||
                            std::ranges::any_of(rule.annotations, calls_newer_function)))
        TRY(require_level("`humanizeUnit` and `localTime` need", kLevel0_6, level));
    }
  }
  return {};
}

class SavedAlerts final : public service::SavedRecords {
 public:
  SavedAlerts() : SavedRecords(kAlertsTopic) {}

  /// Alerts and notifications are not saved: they follow from the new cluster's metrics.
  Status replay(const TopicPartition& log, const wire::RecordView& record) override {
    const std::string_view key = as_string(*record.key);
    const bool is_saved = holds_a_file(key) || key.starts_with("silence/") || key.starts_with("failed/") ||
                          key.starts_with("disabled/") || key.starts_with(alert::MonitorReceiver::kPrefix);
    return is_saved ? SavedRecords::replay(log, record) : Status();
  }

  Status check_level(const service::SavedEntry& entry, WeirVersion level) const override {
    return check_level_of_record(entry.key, entry.value, level);
  }

  Status restore(const service::SavedEntry& entry, service::StateRestore& cluster) override {
    has_entries_ = true;
    if (!has(entry.key) && marks_a_present_file(entry.key)) return {};
    return SavedRecords::restore(entry, cluster);
  }

  Status finish_restore(service::StateRestore& cluster) override {
    return has_entries_ ? cluster.write(kAlertsTopic, {{kRestoredKey, std::nullopt}}) : Status();
  }

 private:
  /// The mark of a crash must not switch off what the cluster has under the same name.
  bool marks_a_present_file(const std::string& key) const {
    const std::string marked = key.substr(key.find('/') + 1), file = marked.substr(0, marked.find('/'));
    if (key.starts_with("failed/")) return has("rules/" + file) || has(file);
    return key.starts_with("disabled/") && has("notifications");
  }

  bool has_entries_ = false;
};

}  // namespace

Status check_level_of_record(std::string_view key, const std::string& text, WeirVersion level) {
  if (level >= kNewestLevel) return {};
  if (key.starts_with(alert::MonitorReceiver::kPrefix))
    return require_level("a monitor's receivers need", kLevel0_6, level);
  if (key == "notifications") return check_level_of_receivers(text, level);
  return key.starts_with("rules/") ? check_level_of_rules(text, level) : Status();
}

std::unique_ptr<service::SavedState> make_saved_alerts() { return std::make_unique<SavedAlerts>(); }

service::StateRecord state_record(const alert::AlertRecord& record, WeirVersion level) {
  if (!record.value) return {record.key, std::nullopt};
  if (holds_a_file(record.key) && level < kLevel0_3)
    return {record.key,
            Buffer::copy_of(as_bytes(service::with_owner(*record.value, record.owner, service::kYamlComment)))};
  service::StateRecord out{record.key, Buffer::copy_of(as_bytes(*record.value))};
  if (holds_a_file(record.key)) out.headers.emplace_back(kOwnerHeader, service::owner_field(record.owner));
  return out;
}

alert::AlertRecord alert_record_of(const wire::RecordView& stored) {
  alert::AlertRecord out{std::string(as_string(*stored.key)), std::nullopt};
  if (stored.value) out.value = as_string(*stored.value);
  if (!out.value || !holds_a_file(out.key)) return out;
  for (const wire::RecordHeaderView& header : stored.headers()) {
    if (header.key != kOwnerHeader || !header.value) continue;
    out.owner = service::owner_of_field(as_string(*header.value));
    return out;
  }
  out.owner = service::take_owner(*out.value, service::kYamlComment);
  return out;
}

}  // namespace weir::processor::monitor
