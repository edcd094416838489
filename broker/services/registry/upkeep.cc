// Deletions, compatibility levels and modes.
#include <array>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <simdjson.h>

#include "base/text/ascii.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/util/long_step.h"
#include "broker/services/registry/decision.h"

namespace weir::broker::registry {
namespace {

constexpr std::array<std::string_view, 7> kLevels{
    "NONE", "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE", "FULL", "FULL_TRANSITIVE"};
constexpr std::array<std::string_view, 4> kModes{"READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT"};

std::string config_json(const SchemaTable::Settings& settings, const char* level_field = "compatibilityLevel",
                        std::optional<SchemaId> max_id = {}) {
  JsonWriter w;
  w.begin_object();
  if (settings.normalize) w.field("normalize", *settings.normalize);
  if (settings.level) w.field(level_field, *settings.level);
  if (max_id) w.field("maxId", *max_id);
  return w.end_object().take();
}

std::string mode_json(const std::string& mode) { return fmt::format(R"({{"mode":"{}"}})", mode); }

bool has_null_mode(const std::string& body) {
  simdjson::dom::parser parser;
  simdjson::dom::element mode;
  return !parser.parse(body)["mode"].get(mode) && mode.is_null();
}

}  // namespace

/// Precondition: `versions` is sorted.
Status Decision::delete_versions(const std::vector<int32_t>& versions) {
  TRY(require_writable());
  const bool permanent = flag("permanent");
  // The id of a deleted version stays readable, so what it refers to must stay, too.
  const auto needs_it = [&](const VersionName& use) {
    return (permanent || !table_.find(use)->deleted) &&
           (use.subject != subject_ || !std::ranges::binary_search(versions, use.version));
  };
  for (const int32_t number : versions) {
    for (const SchemaId id : table_.referrers_of({subject_, number})) {
      if (std::ranges::none_of(table_.find(id)->uses, needs_it)) continue;
      return refuse(42206, fmt::format("Schema {} has a reference to version {} of '{}'; delete its versions {}first",
                                       id, number, subject_, permanent ? "permanently " : ""));
    }
    SchemaTable::put_deletion(records_, {subject_, number}, permanent);
  }
  if (versions == live_versions(subject_) && !table_.settings_of(subject_).empty()) return store({});
  return {};
}

Decision::Body Decision::delete_subject() {
  TRY(rights_.require(auth::Operation::remove, subject_));
  if (table_.versions_of(subject_).empty()) return missing_subject();
  std::vector<int32_t> versions = live_versions(subject_);
  if (flag("permanent") && !versions.empty())
    return refuse(40405, fmt::format("Subject '{}' was not deleted first; do that without permanent=true", subject_));
  if (!flag("permanent") && versions.empty())
    return refuse(40404, fmt::format("Subject '{}' was soft deleted; permanent=true removes it for good", subject_));
  if (versions.empty())
    for (const auto& [number, version] : table_.versions_of(subject_)) versions.push_back(number);
  TRY(delete_versions(versions));
  return JsonWriter().value(versions).take();
}

Decision::Body Decision::delete_version() {
  TRY(rights_.require(auth::Operation::remove, subject_));
  TRY_ASSIGN(const VersionName name, find_version(request_.names.at(1), true));
  const std::string which = fmt::format("Subject '{}' Version {}", subject_, name.version);
  const bool deleted = table_.find(name)->deleted;
  if (flag("permanent") && !deleted)
    return refuse(40407, which + " was not deleted first; do that without permanent=true");
  if (!flag("permanent") && deleted)
    return refuse(40406, which + " was soft deleted; permanent=true removes it for good");
  TRY(delete_versions({name.version}));
  return std::to_string(name.version);
}

Status Decision::store(SchemaTable::Settings settings) {
  if (!subject_.empty() && table_.settings_of(subject_).empty()) TRY(require_room(SchemaTable::bytes_of(subject_)));
  settings.user = rights_.user();
  SchemaTable::put_settings(records_, subject_, settings);
  return {};
}

Decision::Body Decision::get_config() {
  if (!subject_.empty()) TRY(rights_.require_allowing_shared(auth::Operation::describe, subject_));
  if (subject_.empty() && flag("fetchMaxId"))
    return config_json(table_.settings_for(""), "compatibilityLevel", table_.last_id());
  const SchemaTable::Settings own = table_.settings_of(subject_);
  if (subject_.empty() || own.level || own.normalize || flag("defaultToGlobal"))
    return config_json(table_.settings_for(subject_));
  return refuse(40408, fmt::format("Subject '{}' has no compatibility level of its own", subject_));
}

Decision::Body Decision::set_config() {
  SchemaTable::Settings given, own = table_.settings_of(subject_);
  TRY(JsonFields::parse(request_.body, JsonFields::Check::types, [&](JsonFields& in) {
    in.field("compatibilityLevel", given.level).field("compatibility", given.level).field("normalize", given.normalize);
  }));
  TRY(refuse_fields({"alias", "validateFields", "validateRules", "compatibilityGroup", "compatibilityPolicy",
                     "defaultMetadata", "overrideMetadata", "defaultRuleSet", "overrideRuleSet"}));
  if (given.level) own.level = given.level = ascii_upper(*given.level);
  // KafkaJS sets the level after it has registered a schema. That must not fail for a producer if it changes nothing.
  if (rights_.only_writes(subject_) && !given.normalize && given.level == table_.settings_for(subject_).level)
    return config_json(given, "compatibility");
  TRY(rights_.require(auth::Operation::alter_configs, subject_));
  if (given.normalize) own.normalize = given.normalize;
  if (given.empty() || (given.level && std::ranges::count(kLevels, *given.level) == 0))
    return refuse(42203,
                  fmt::format("Invalid compatibility level: \"compatibility\" is one of {}", fmt::join(kLevels, ", ")));
  TRY(require_writable());
  TRY(store(own));
  return config_json(given, "compatibility");
}

Decision::Body Decision::delete_config() {
  TRY(rights_.require(auth::Operation::alter_configs, subject_));
  SchemaTable::Settings own = table_.settings_of(subject_);
  if (!subject_.empty() && !own.level && !own.normalize) return missing_subject();
  TRY(require_writable());
  own.level.reset();
  own.normalize.reset();
  TRY(store(own));
  return config_json(table_.settings_for(subject_));
}

Decision::Body Decision::get_mode() {
  if (!subject_.empty()) TRY(rights_.require_allowing_shared(auth::Operation::describe, subject_));
  if (subject_.empty() || table_.settings_of(subject_).mode || flag("defaultToGlobal"))
    return mode_json(*table_.settings_for(subject_).mode);
  return refuse(40409, fmt::format("Subject '{}' has no mode of its own", subject_));
}

Decision::Body Decision::set_mode() {
  TRY(rights_.require(auth::Operation::alter_configs, subject_));
  std::string mode;
  TRY(JsonFields::parse(request_.body, JsonFields::Check::types, [&](JsonFields& in) { in.field("mode", mode); }));
  mode = ascii_upper(mode);
  const bool clears = has_null_mode(request_.body);
  if (!clears && std::ranges::count(kModes, mode) == 0)
    return refuse(42204, fmt::format("Invalid mode: \"mode\" is one of {}", fmt::join(kModes, ", ")));
  const auto is_in_use = [this](const auto& entry) {
    return (subject_.empty() || entry.first == subject_) && !live_versions(entry.first).empty();
  };
  if (mode == "IMPORT" && table_.settings_for(subject_).mode != mode && !flag("force") &&
      std::ranges::any_of(table_.subjects(), is_in_use))
    return refuse(42205, "Cannot import where there are schemas already; force=true allows it");
  if (const std::string max_id = query_value(request_.query, "maxId"); !max_id.empty()) {
    TRY(rights_.require(auth::Operation::alter, ""));  // ids belong to the whole cluster
    if (!whole_number(max_id)) return refuse(42205, "maxId must be a number");
    table_.put_last_id(records_, *whole_number(max_id));
  }
  SchemaTable::Settings own = table_.settings_of(subject_);
  own.mode = clears ? std::nullopt : std::optional(mode);
  TRY(store(own));
  return clears ? R"({"mode":null})" : mode_json(mode);
}

Status Decision::clear_all_modes() {
  for (const auto& [subject, settings] : table_.settings()) {
    stop_if_overdue();
    if (!settings.mode) continue;
    if (const Status allowed = rights_.require(auth::Operation::alter_configs, subject); !allowed) {
      if (rights_.lists(subject)) return allowed.error();
      return refuse(40301,
                    "recursive=true needs AlterConfigs on the topic of each subject that has a mode; an administrator "
                    "allows it with `weir acl allow`");
    }
    SchemaTable::Settings rest = settings;
    rest.mode.reset();
    SchemaTable::put_settings(records_, subject, rest);
  }
  return {};
}

Decision::Body Decision::delete_mode() {
  TRY(rights_.require(auth::Operation::alter_configs, subject_));
  SchemaTable::Settings own = table_.settings_of(subject_);
  const std::optional<std::string> before = std::exchange(own.mode, std::nullopt);
  if (!before && !subject_.empty()) return missing_subject();
  TRY(subject_.empty() && flag("recursive") ? clear_all_modes() : store(own));
  return mode_json(before.value_or("READWRITE"));
}

}  // namespace weir::broker::registry
