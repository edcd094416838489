#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/schema/registry_documents.h"
#include "base/service/state_log.h"
#include "base/util/shares.h"
#include "base/util/types.h"

namespace weir::broker::registry {

using schema::SchemaId;
using schema::VersionDocument;

struct VersionName {
  std::string subject;
  int32_t version = 0;
  auto operator<=>(const VersionName&) const = default;
  void fields(auto& v) const { v.field("subject", subject).field("version", version); }
};

/// What the records of `__weir_schemas` describe; README.md has their format. Pure.
class SchemaTable {
 public:
  struct Stored {
    VersionDocument content;     // without subject and version
    std::set<VersionName> uses;  // never empty
  };
  struct Version {
    SchemaId id = 0;
    std::string user;
    WallMillis stored_at = 0;  // the timestamp of its record
    bool deleted = false;
    /// The title of a JSON Schema may have dashes. If the subject is "TOPIC-TITLE" with such a title, this is TOPIC.
    std::string titled_topic{};
  };
  using Versions = std::map<int32_t, Version>;
  /// Each subject has these settings, and the registry has them under the empty name.
  struct Settings {
    std::optional<std::string> level, mode;
    std::optional<bool> normalize;
    std::string user;
    bool empty() const { return !level && !mode && !normalize; }
    void fields(auto& v) const {
      v.field("level", level).field("mode", mode).field("normalize", normalize).field("user", user);
    }
  };
  using Records = std::vector<service::StateRecord>;

  /// Errors: malformed, invalid_request.
  Status replay(const service::StateRecord& record, WallMillis timestamp = 0);
  /// No id up to `reserved` is given out afterwards.
  void put_version(Records& out, const VersionDocument& version, const std::string& user, SchemaId reserved = 0) const;
  void put_last_id(Records& out, SchemaId reserved) const;
  static void put_deletion(Records& out, const VersionName& name, bool permanent);
  static void put_settings(Records& out, const std::string& subject, const Settings& settings);

  /// No subject is without versions.
  const std::map<std::string, Versions>& subjects() const { return subjects_; }
  const std::map<std::string, Settings>& settings() const { return settings_; }
  const Versions& versions_of(const std::string& subject) const;
  /// Null if there is none.
  const Stored* find(SchemaId id) const;
  const Version* find(const VersionName& name) const;
  /// Precondition: the version exists.
  VersionDocument document(const VersionName& name) const;
  /// The ids with the same type, text and references. Only an import makes several.
  std::set<SchemaId> ids_of(const VersionDocument& content) const;
  const std::set<SchemaId>& referrers_of(const VersionName& name) const;
  Settings settings_of(const std::string& subject) const;
  /// With the registry's settings and the defaults filled in.
  Settings settings_for(const std::string& subject) const;

  /// The highest id that was ever used.
  SchemaId last_id() const { return last_id_; }
  size_t schemas() const { return schemas_.size(); }
  /// An estimate of the memory, by user.
  const Shares& bytes() const { return bytes_; }
  static size_t bytes_of(const std::string& subject, const VersionDocument& content = {});
  void check_invariants() const;

 private:
  Status add_version(const VersionName& name, std::string_view json, WallMillis timestamp);
  void remove_version(const VersionName& name);

  std::map<std::string, Versions> subjects_;
  std::map<SchemaId, Stored> schemas_;
  std::set<std::pair<std::string_view, SchemaId>> by_text_;  // refers to `schemas_`
  std::map<VersionName, std::set<SchemaId>> referrers_;
  std::map<std::string, Settings> settings_;
  SchemaId last_id_ = 0;
  Shares bytes_;
};

/// Nothing unless the whole text is a number.
std::optional<int32_t> whole_number(std::string_view text);

}  // namespace weir::broker::registry
