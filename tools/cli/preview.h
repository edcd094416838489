#pragma once
#include <cstdio>
#include <optional>
#include <string>

#include "base/text/json_writer.h"
#include "tools/admin/manage/settings.h"
#include "tools/admin/manage/survey.h"
#include "tools/cli/session.h"

/// Shared by the commands that show a change before they make it: topic, config, group and transaction.
namespace weir::cli {

struct Consent {
  bool dry_run = false, yes = false;
};
/// --dry-run and -y/--yes.
void add_consent_options(Command& command, Consent& consent);

/// Whether a person has typed the command into a shell.
bool typed_into_shell();
/// Asks only if the command was typed into a shell, and otherwise consents: scripts run these commands without --yes,
/// also on a terminal.
Status confirm_if_typed(const std::string& what, bool yes);

/// Prints the diff, asks if records may be removed, and applies it. Returns the diff.
Result<std::vector<SettingChange>> change_settings(client::Client& client, Resource type, const std::string& name,
                                                   const SettingsEdit& edit, Consent consent, bool json);

/// Names on stderr the settings of a topic or group that have no effect in Weir.
void print_settings_without_effect(Resource type, const SettingValues& values);
/// Warns if a share group's dead letters cannot go to `topic`, as far as the user may see the settings.
void print_unfit_letter_topic(client::Client& client, const std::string& topic);

/// "604800000 (7d)"
std::string setting_text(const std::string& name, const std::optional<std::string>& value);
/// "-" if it is unknown.
std::string number_cell(const std::optional<int64_t>& number);
/// Tells on stderr what the output lacks.
void print_gaps(const Survey& survey);

template <class T>
Status print_json(const T& document) {
  std::puts(JsonWriter().value(document).text().c_str());
  return {};
}

}  // namespace weir::cli
