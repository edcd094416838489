#include "tools/cli/preview.h"

#include <unistd.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/config/config.h"
#include "base/config/dead_letter_rule.h"
#include "base/text/printable.h"
#include "tools/admin/manage/topic_usage.h"
#include "tools/cli/next_command.h"
#include "tools/cli/table.h"
#include "tools/cli/tier_report.h"

namespace weir::cli {
namespace {

bool ends_tiering(const SettingChange& change) {
  return change.name == "remote.storage.enable" && change.removes_records();
}

bool deletes_tier(client::Client& client, const std::string& topic, const std::vector<SettingChange>& changes) {
  Survey survey(client);
  return std::ranges::any_of(changes, ends_tiering) &&
         (!tiers_of(survey, topic).partitions.empty() || !survey.gaps().empty());
}

/// What these changes of a topic remove, and who depends on it. Empty if they remove nothing.
Result<std::string> removal_from_topic(client::Client& client, const std::string& topic,
                                       const std::vector<SettingChange>& changes, std::string what) {
  Survey survey(client);
  TRY_ASSIGN(const TopicUsage usage, topic_usage(survey, topic));
  const TopicTiers tiers = tiers_of(survey, topic);
  if (std::ranges::any_of(changes, ends_tiering)) {
    const bool is_only_removal = std::ranges::count_if(changes, &SettingChange::removes_records) == 1;
    if (is_only_removal && tiers.partitions.empty() && survey.gaps().empty()) return std::string();
    if (!tiers.partitions.empty())
      what = fmt::format("delete the {} that only the store has{}",
                         count_text(records_only_in_store(tiers, usage), "record"),
                         is_only_removal ? "" : ", and " + what);
  } else if (!tiers.partitions.empty()) {
    what += ", also from the store";
  }
  const std::string users = usage.users_text();
  return users.empty() ? what : fmt::format("{} ({})", what, users);
}

}  // namespace

/// An interactive shell gives each command a process group of its own, and keeps the session. A script does neither,
/// and under `ssh -t` or `docker run -t` the command leads the session.
bool typed_into_shell() {
  return ::isatty(STDIN_FILENO) != 0 && ::isatty(STDOUT_FILENO) != 0 && ::isatty(STDERR_FILENO) != 0 &&
         ::tcgetpgrp(STDIN_FILENO) == ::getpid() && ::getsid(0) != ::getpid();
}

void add_consent_options(Command& command, Consent& consent) {
  command.add_flag("--dry-run", &consent.dry_run, "Only show what would be done");
  command.add_flag("-y,--yes", &consent.yes, "Do not ask for confirmation");
}

Status confirm_if_typed(const std::string& what, bool yes) { return confirm(what, yes || !typed_into_shell()); }

Result<std::vector<SettingChange>> change_settings(client::Client& client, Resource type, const std::string& name,
                                                   const SettingsEdit& edit, Consent consent, bool json) {
  TRY_ASSIGN(auto changes, preview_settings(client, type, name, edit));
  print_settings_without_effect(type, edit.set);
  if (type == Resource::topic) print_settings_without_store(client, edit.set);
  if (edit.set.contains(config::kLetterTopicKey))
    print_unfit_letter_topic(client, edit.set.at(config::kLetterTopicKey));
  Table table({"SETTING", "FROM", "TO"});
  for (const SettingChange& change : changes) {
    const auto cell = [&](const std::optional<std::string>& value, bool is_default) {
      if (!value) return std::string(is_default ? "default" : "(hidden)");
      return (is_default ? "default: " : "") + setting_text(change.name, value);
    };
    table.add({change.name, cell(change.from, change.was_default), cell(change.to, change.is_default)});
  }
  if (!json && !table.empty()) table.print();
  if (std::ranges::any_of(changes, &SettingChange::removes_records)) {
    std::string what = "let retention or compaction remove records that have been kept so far";
    // Scripts change the retention without --yes, but none may delete a tier that way.
    const bool asks = !consent.dry_run && !consent.yes &&
                      (typed_into_shell() || (type == Resource::topic && deletes_tier(client, name, changes)));
    if (type == Resource::topic && (asks || consent.dry_run)) {
      TRY_ASSIGN(what, removal_from_topic(client, name, changes, what));
    }
    std::fflush(stdout);
    if (consent.dry_run && !json && !what.empty()) fmt::print("This would {}.\n", printable(what));
    TRY(confirm(what, !asks || what.empty()));
  }
  if (!consent.dry_run) TRY(alter_settings(client, type, name, edit, changes));
  return changes;
}

void print_unfit_letter_topic(client::Client& client, const std::string& topic) {
  if (topic.empty()) return;
  const auto of_topic = describe_settings(client, Resource::topic, topic);
  if (!of_topic && of_topic.code() != ErrorCode::unknown_topic_or_partition) return;
  if (!client.metadata(std::vector<std::string>{}) || client.brokers().empty()) return;
  const auto of_broker = describe_settings(client, Resource::broker, std::to_string(client.brokers().begin()->first));
  if (!of_broker) return;
  std::optional<bool> takes_letters;
  if (of_topic) takes_letters = setting_value(*of_topic, config::kTakesLettersKey) == "true";
  const std::string why = config::why_no_letters(topic, takes_letters,
                                                 [&](const char* key) { return setting_value(*of_broker, key); });
  if (!why.empty()) fmt::print(stderr, "weir: dead letters will be dropped. {}\n", printable(why));
}

void print_settings_without_effect(Resource type, const SettingValues& values) {
  for (const auto& [name, value] : values) {
    const config::KeyInfo* key = type == Resource::group ? config::find_group_key(name) : config::find_topic_key(name);
    if (const auto warning = key ? config::no_effect_warning(*key, value) : std::nullopt)
      fmt::print(stderr, "weir: {}\n", *warning);
  }
}

std::string setting_text(const std::string& name, const std::optional<std::string>& value) {
  if (!value) return "(hidden)";
  const std::string shown = *shown_value(name, value);
  return shown == *value ? shown : fmt::format("{} ({})", *value, shown);
}

std::string number_cell(const std::optional<int64_t>& number) { return number ? std::to_string(*number) : "-"; }

void print_gaps(const Survey& survey) {
  std::fflush(stdout);
  for (const std::string& gap : survey.gaps()) fmt::print(stderr, "weir: {}\n", printable(runnable(gap)));
}

}  // namespace weir::cli
