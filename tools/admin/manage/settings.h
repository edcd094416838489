#pragma once
#include <map>
#include <string>
#include <vector>

#include "tools/admin/client/client.h"

namespace weir::manage {

/// Types of resources in DescribeConfigs and IncrementalAlterConfigs.
enum class Resource : int8_t { topic = 2, broker = 4, group = 32 };
/// Parses "topic", "broker" or "group", singular or plural. Errors: invalid_argument.
Result<Resource> parse_resource(const std::string& text);

struct Setting {
  std::string name;
  std::optional<std::string> value;
  bool is_default = false, read_only = false, is_secret = false;
  bool is_own = false;  // set for this very resource, so it can be unset
  std::string source, documentation;
  std::optional<std::string> inherited;  // the value that applies if the resource has none of its own, if known
};
/// Empty if the setting is missing or has no value.
std::string setting_value(const std::vector<Setting>& settings, std::string_view name);
/// All settings of a topic, a broker (its id as text, "" for all brokers' defaults) or a group.
Result<std::vector<Setting>> describe_settings(client::Client& client, Resource type, const std::string& name);
/// The same. For a topic, a broker is also asked for the `inherited` values that the topic's description lacks.
Result<std::vector<Setting>> describe_with_defaults(client::Client& client, Resource type, const std::string& name);

/// Splits "KEY=VALUE". Errors: invalid_argument.
Result<std::pair<std::string, std::string>> parse_pair(const std::string& text);

/// Names and values. Times and sizes may have units (base/config/units.h).
using SettingValues = std::map<std::string, std::string>;
Result<SettingValues> parse_settings(const std::vector<std::string>& pairs);
/// The values as the protocol carries them. Errors: invalid_config.
Result<SettingValues> plain_settings(SettingValues values);
/// A value with its unit, such as "7d".
std::optional<std::string> shown_value(const std::string& name, const std::optional<std::string>& value);

struct SettingsEdit {
  SettingValues set{};
  std::vector<std::string> unset{};
  template <class V>
  void fields(V& v) const {
    v.field("set", set).field("unset", unset);
  }
};

struct SettingChange {
  std::string name;
  std::optional<std::string> from, to;  // nullopt: unknown or secret
  bool was_default = false, is_default = false;

  /// Whether retention, compaction or the end of tiering may remove records that were kept so far.
  bool removes_records() const;
  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("from", from).field("to", to);
    v.field("from_text", shown_value(name, from)).field("to_text", shown_value(name, to));
    v.field("was_default", was_default).field("is_default", is_default).field("removes_records", removes_records());
  }
};
/// What `edit`, whose values are plain, would change in `current`.
std::vector<SettingChange> diff_settings(const std::vector<Setting>& current, const SettingsEdit& edit);
/// The same for a resource, after the cluster has checked the edit. Changes nothing.
Result<std::vector<SettingChange>> preview_settings(client::Client& client, Resource type, const std::string& name,
                                                    SettingsEdit edit);
/// Applies all of the edit or none of it, and waits until it is visible. `changes` is its preview.
Status alter_settings(client::Client& client, Resource type, const std::string& name, const SettingsEdit& edit,
                      const std::vector<SettingChange>& changes);

}  // namespace weir::manage
