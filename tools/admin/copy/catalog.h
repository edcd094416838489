#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/auth/acl.h"
#include "base/auth/quota.h"
#include "base/schema/registry_client.h"
#include "tools/admin/copy/breaks.h"
#include "tools/admin/copy/topic_pattern.h"
#include "tools/admin/manage/settings.h"
#include "tools/admin/manage/survey.h"

/// What a cluster holds besides its records: how to read it from Kafka or Weir, and how to apply it to another cluster.
/// Calls block, and batch their requests. Reading changes nothing, and applying can be repeated. An error means that
/// the whole step failed; whatever is left out of a step that succeeds is in its notes.
namespace weir::copy {

struct Note {
  enum class Level : uint8_t {
    differs,  // treated differently, or left out on purpose
    missing,  // not copied, for want of a right or because it was refused
    blocks    // a move would lose, repeat or misread records
  };
  Level level = Level::differs;
  std::string kind;  // "topic", "group", "schema", "acl", "quota", "user" or "cluster"
  std::string name;  // may be empty
  std::string text;  // does not repeat the name
  bool may_pass = false;
  auto operator<=>(const Note&) const = default;

  /// The same with its cause.
  Note because(const Error& error) const;
  const char* level_name() const;
  /// "topic orders: TEXT", safe for a terminal.
  std::string line() const;
  void fields(auto& v) const {
    v.field("level", level_name()).field("kind", kind).field("subject", name).field("text", text);
  }
};
using Notes = std::vector<Note>;
/// An error that quotes the first few notes of this level or above, if there are any. Retriable if all may pass.
Status refuse_notes(const Notes& notes, Note::Level from = Note::Level::blocks);

using NameFilter = std::function<bool(const std::string&)>;

struct Topic {
  Uuid id{};  // zero before Kafka 2.8
  int32_t partitions = 0, replication_factor = 0;
  manage::SettingValues settings{};   // its own, without the mark
  manage::SettingValues inherited{};  // the defaults of its cluster that decide which records it takes and keeps
  std::string mark{};                 // weir.copy
  bool operator==(const Topic&) const = default;
};
using Topics = std::map<std::string, Topic>;

/// With one request, and so without settings and marks. Leaves out internal topics.
Result<Topics> list_topics(client::Client& client, const TopicPattern& pattern = {});
/// Adds settings and marks. A topic whose settings cannot be read is taken out, with a note that blocks.
Status read_settings(client::Client& client, Topics& topics, Notes& notes);
/// Both of the above.
Result<Topics> read_topics(client::Client& client, const TopicPattern& pattern, Notes& notes);

/// What one of the nodes has set. Secrets are empty.
Result<manage::SettingValues> read_node_settings(client::Client& client);

/// The cluster that gets the copies.
struct Destination {
  int32_t nodes = 0;  // including those that are down; 0: unknown
  int32_t default_replication_factor = 1;
  manage::SettingValues defaults{};  // by the names of topics' settings
};
Result<Destination> read_destination(client::Client& client);
Destination destination_with(const manage::SettingValues& node_settings);
/// The settings of a topic or group as Weir takes them.
manage::SettingValues adapt_settings(manage::Resource type, const std::string& name,
                                     const manage::SettingValues& values, Notes& notes);
/// The topic to create there. Its `settings` are valid in Weir, and have the effect that the original's have.
Topic adapt_topic(const std::string& name, const Topic& original, const Destination& destination, Notes& notes);
/// Gives the topics of `current` the settings that they have in `wanted`. Their throttles stay.
Status apply_settings(client::Client& client, const Topics& current, const Topics& wanted, Notes& notes);

/// A part has no value if it is unknown, as without an authorizer or without the right to describe it.
struct Access {
  std::optional<std::set<auth::Acl>> acls{};
  std::optional<auth::QuotaTable> quotas{};
  std::optional<bool> open_by_default{};  // allow.everyone.if.no.acl.found
  // These two are not in the JSON form.
  bool acls_hidden = false;       // there may be ACLs, but they cannot be read
  bool trusts_anonymous = false;  // User:ANONYMOUS is a super user
  bool operator==(const Access&) const = default;
};
Result<Access> read_access(client::Client& client, Notes& notes);
/// Why Weir cannot take it, or nothing.
std::optional<std::string> obstacle_to(const auth::Acl& acl);

struct Position {
  Offset offset = 0;
  std::string metadata{};
  bool operator==(const Position&) const = default;
};
struct Group {
  std::string type{};                            // "classic", "consumer", "share" or "streams"; empty if unknown
  bool active = false;                           // it has members; not in the JSON form
  std::map<TopicPartition, Position> offsets{};  // For a share group, these are its start offsets.
  manage::SettingValues settings{};
  bool operator==(const Group&) const = default;
};
using Groups = std::map<std::string, Group>;

struct GroupQuery {
  NameFilter topics{};  // unset: all
  /// Offsets are always committed ones. This also waits for transactions that are about to replace them.
  bool settled = false;
  /// These are asked for even if no node lists them, as happens while a coordinator moves. Only `type` counts.
  const Groups* known = nullptr;
  /// Whether a group that may not be described is only `missing`.
  bool allow_hidden = false;
};
/// Also gives the groups without offsets in these topics. One that cannot be read is left out, with a note that blocks.
Result<Groups> read_groups(client::Client& client, const GroupQuery& query, Notes& notes);
/// Those of the groups whose offsets in these topics an open transaction is about to replace, as far as they tell.
std::set<std::string> groups_with_pending_offsets(client::Client& client, Groups groups, const NameFilter& topics);

enum class Commit : uint8_t {
  /// For topics that have the mark of a copy. Lowers offsets to the copy's end, and does not set back a group that has
  /// read the copy.
  copied,
  /// As an administrator's reset, for any cluster. A group that has members refuses it.
  plain
};
/// Sets the offsets that differ, and the settings. A group whose offsets cannot be set gets a note that blocks.
/// `earlier` is what the last call wanted: what a group of `wanted` has lost since then is removed.
/// With a `mark`, the topics must have that very one, and a partition without a leader is not waited for.
/// `written` gets the offsets that the groups have afterwards, unless they keep their own.
Status apply_groups(client::Client& client, const Groups& wanted, Commit how, Notes& notes, const Groups& earlier = {},
                    const std::string& mark = "", Groups* written = nullptr);

struct Subject {
  struct Version {
    schema::VersionDocument document{};
    bool deleted = false;  // softly
  };
  std::map<int32_t, Version> versions{};
  std::string compatibility{};  // empty: it has no level of its own
  bool normalize = false;
  std::string mode{};  // empty: it has none of its own, or the registry has READWRITE
  /// Only the registry has this: the highest id that was given out or reserved, or 0 if unknown.
  schema::SchemaId last_id = 0;

  bool has_settings() const { return !compatibility.empty() || normalize || !mode.empty(); }
};
/// The key is the subject's name. The empty name has the settings of the registry. A subject may have settings ahead of
/// its first version.
using Schemas = std::map<std::string, Subject>;
/// Empty for a cluster without a registry.
Result<Schemas> read_schemas(const schema::RegistryClient& registry, Notes& notes);
/// Takes out the subjects of the topics that do not pass, unless the rest refers to them.
void keep_schemas_of(Schemas& schemas, const NameFilter& topics);
/// Takes out the versions that Weir refuses, and those whose id or number means another schema in `present`.
void drop_unfit_schemas(Schemas& wanted, const Schemas& present, Notes& notes);

struct SchemaRules {
  /// Whether the levels and soft deletions of subjects that exist follow, too. Modes are then left out, because they
  /// would lock out later calls. Otherwise things are only added.
  bool follow = false;
  /// For a source that still gives out ids: Weir's registry continues far above them.
  bool leave_room = false;
};
/// For any registry with Confluent's API. A subject is in IMPORT mode only while it is written.
Status apply_schemas(const schema::RegistryClient& registry, Schemas wanted, const SchemaRules& rules, Notes& notes);
/// The highest id that this registry is known to have given out.
schema::SchemaId highest_schema_id(const Schemas& schemas);
/// Makes Weir's registry continue far above this id of another one. A refusal becomes a note.
Status leave_room_for_schemas(const schema::RegistryClient& registry, schema::SchemaId highest, Notes& notes);

struct Catalog {
  Topics topics{};
  Access access{};
  Groups groups{};
  Schemas schemas{};
  /// No copy has these, so they tell a cluster from one that has lost its disks and kept its id.
  std::vector<std::string> internal_topic_ids{};
  /// The sum of the loss epochs of the logs with jobs, rules and schemas. It rises with each loss of theirs.
  std::optional<int64_t> state_losses{};
  std::optional<Breaks> breaks{};  // Only backups have them, from release 0.5.0 on.
};
/// The form is specified in README.md. Backups hold it, so it may only be added to.
std::string catalog_json(const Catalog& catalog);
/// Errors: malformed.
Result<Catalog> parse_catalog(std::string_view json);

}  // namespace weir::copy
