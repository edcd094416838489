#include "broker/services/registry/schema_table.h"

#include <charconv>

#include <fmt/format.h>

#include "base/service/registry_form.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/util/check.h"

namespace weir::broker::registry {
namespace {

constexpr size_t kEntryBytes = 500;

Buffer value_of(std::string_view text) { return Buffer::copy_of(as_bytes(text)); }

std::string key_of(const char* kind, const VersionName& name) {
  return fmt::format("{}/{}/{}", kind, name.version, name.subject);
}

/// Removes "a/" from "a/b" and returns "a".
std::string_view take_part(std::string_view& key) {
  const std::string_view part = key.substr(0, key.find('/'));
  key.remove_prefix(std::min(key.size(), part.size() + 1));
  return part;
}

std::string titled_topic_of(std::string_view subject, const VersionDocument& content) {
  const std::string_view named = service::topic_of_subject(subject);
  if (content.type != "JSON" || named.empty() || subject.ends_with("-key") || subject.ends_with("-value")) return {};
  std::string title;
  const auto read = [&](JsonFields& in) { in.field("title", title); };
  if (!JsonFields::parse(content.schema, JsonFields::Check::none, read) || !subject.ends_with("-" + title)) return {};
  const std::string_view topic = subject.substr(0, subject.size() - title.size() - 1);
  return topic.size() < named.size() ? std::string(topic) : std::string();
}

template <class Map>
const typename Map::mapped_type& entry_or_empty(const Map& map, const typename Map::key_type& key) {
  static const typename Map::mapped_type kNone{};
  const auto found = map.find(key);
  return found == map.end() ? kNone : found->second;
}

}  // namespace

std::optional<int32_t> whole_number(std::string_view text) {
  int32_t number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  return error == std::errc() && end == text.data() + text.size() ? std::optional(number) : std::nullopt;
}

void SchemaTable::put_last_id(Records& out, SchemaId reserved) const {
  if (reserved > last_id_) out.push_back({"last-id", value_of(std::to_string(reserved))});
}

void SchemaTable::put_version(Records& out, const VersionDocument& version, const std::string& user,
                              SchemaId reserved) const {
  CHECK(!find(version.id) || ids_of(version).contains(version.id), "an id never gets a second schema", version.id);
  const Version* known = find(VersionName{version.subject, version.version});
  CHECK(!known || known->id == version.id, "a version never gets a second id", version.id);
  put_last_id(out, std::max(version.id, reserved));
  JsonWriter w;
  version.fields(w.begin_object().field("user", user));
  out.push_back({key_of("version", {version.subject, version.version}), value_of(w.end_object().take())});
}

void SchemaTable::put_deletion(Records& out, const VersionName& name, bool permanent) {
  if (permanent) out.push_back({key_of("version", name), std::nullopt});
  out.push_back({key_of("deleted", name), permanent ? std::nullopt : std::optional(value_of("true"))});
}

void SchemaTable::put_settings(Records& out, const std::string& subject, const Settings& settings) {
  out.push_back({"settings/" + subject, std::nullopt});
  if (!settings.empty()) out.back().value = value_of(JsonWriter().value(settings).take());
}

Status SchemaTable::replay(const service::StateRecord& record, WallMillis timestamp) {
  std::string_view rest = record.key;
  const std::string_view kind = take_part(rest), value = record.value ? as_string(record.value->bytes()) : "";
  if (kind == "last-id") {
    last_id_ = std::max(last_id_, whole_number(value).value_or(0));
    return {};
  }
  if (kind == "settings") {
    const std::string subject(rest);
    if (const auto old = settings_.extract(subject)) bytes_.release(old.mapped().user, bytes_of(subject));
    if (!record.value) return {};
    TRY_ASSIGN(settings_[subject], JsonFields::parse<Settings>(value, JsonFields::Check::types));
    bytes_.take(settings_[subject].user, bytes_of(subject));
    return {};
  }
  const auto number = whole_number(take_part(rest));
  if (!number || (kind != "version" && kind != "deleted")) return record.value ? ErrorCode::malformed : ErrorCode::none;
  const VersionName name{std::string(rest), *number};
  if (kind == "deleted") {
    if (find(name)) subjects_[name.subject][name.version].deleted = record.value.has_value();
    return {};
  }
  remove_version(name);
  return record.value ? add_version(name, value, timestamp) : Status();
}

Status SchemaTable::add_version(const VersionName& name, std::string_view json, WallMillis timestamp) {
  VersionDocument content;
  std::string user;
  TRY(JsonFields::parse(json, JsonFields::Check::types,
                        [&](JsonFields& in) { content.fields(in.field("user", user)); }));
  const SchemaId id = content.id;
  if (id < 0 || (find(id) && !ids_of(content).contains(id))) return ErrorCode::malformed;
  last_id_ = std::max(last_id_, id);
  bytes_.take(user, bytes_of(name.subject, content));
  subjects_[name.subject][name.version] = {
      .id = id, .user = user, .stored_at = timestamp, .titled_topic = titled_topic_of(name.subject, content)};
  Stored& stored = schemas_[id];
  if (stored.uses.empty()) {
    stored.content = {"", 0, id, content.type, std::move(content.references), std::move(content.schema)};
    by_text_.emplace(stored.content.schema, id);
    for (const schema::Reference& to : stored.content.references) referrers_[{to.subject, to.version}].insert(id);
  }
  stored.uses.insert(name);
  return {};
}

void SchemaTable::remove_version(const VersionName& name) {
  if (!find(name)) return;
  const Version version = subjects_[name.subject].extract(name.version).mapped();
  if (subjects_[name.subject].empty()) subjects_.erase(name.subject);
  Stored& stored = schemas_.at(version.id);
  bytes_.release(version.user, bytes_of(name.subject, stored.content));
  stored.uses.erase(name);
  if (!stored.uses.empty()) return;
  for (const schema::Reference& to : stored.content.references) {
    const VersionName target{to.subject, to.version};
    referrers_[target].erase(version.id);
    if (referrers_[target].empty()) referrers_.erase(target);
  }
  by_text_.erase({stored.content.schema, version.id});
  schemas_.erase(version.id);
}

const SchemaTable::Versions& SchemaTable::versions_of(const std::string& subject) const {
  return entry_or_empty(subjects_, subject);
}

const std::set<SchemaId>& SchemaTable::referrers_of(const VersionName& name) const {
  return entry_or_empty(referrers_, name);
}

const SchemaTable::Stored* SchemaTable::find(SchemaId id) const {
  return schemas_.contains(id) ? &schemas_.at(id) : nullptr;
}

const SchemaTable::Version* SchemaTable::find(const VersionName& name) const {
  const Versions& versions = versions_of(name.subject);
  return versions.contains(name.version) ? &versions.at(name.version) : nullptr;
}

VersionDocument SchemaTable::document(const VersionName& name) const {
  VersionDocument out = find(find(name)->id)->content;
  out.subject = name.subject;
  out.version = name.version;
  return out;
}

std::set<SchemaId> SchemaTable::ids_of(const VersionDocument& content) const {
  std::set<SchemaId> out;
  for (auto at = by_text_.lower_bound({content.schema, 0}); at != by_text_.end() && at->first == content.schema; ++at) {
    const VersionDocument& known = find(at->second)->content;
    if (known.type == content.type && known.references == content.references) out.insert(at->second);
  }
  return out;
}

SchemaTable::Settings SchemaTable::settings_of(const std::string& subject) const {
  return entry_or_empty(settings_, subject);
}

SchemaTable::Settings SchemaTable::settings_for(const std::string& subject) const {
  Settings own = settings_of(subject);
  const Settings all = settings_of("");
  if (!own.level) own.level = all.level.value_or("BACKWARD");
  if (!own.mode || all.mode == "READONLY_OVERRIDE") own.mode = all.mode.value_or("READWRITE");
  if (!own.normalize) own.normalize = all.normalize;
  return own;
}

size_t SchemaTable::bytes_of(const std::string& subject, const VersionDocument& content) {
  size_t bytes = kEntryBytes + 2 * subject.size() + content.schema.size();
  for (const schema::Reference& to : content.references) bytes += kEntryBytes / 2 + to.name.size() + to.subject.size();
  return bytes;
}

void SchemaTable::check_invariants() const {
  size_t bytes = 0, versions = 0, uses = 0;
  for (const auto& [subject, settings] : settings_) bytes += bytes_of(subject);
  for (const auto& [subject, of_subject] : subjects_) {
    CHECK(!of_subject.empty(), "no subject is without versions", subject);
    versions += of_subject.size();
  }
  for (const auto& [id, stored] : schemas_) {
    CHECK(id <= last_id_, "no id in use can be given out again", id, last_id_);
    CHECK(!stored.uses.empty(), "an id exists only while a version has it", id);
    CHECK(by_text_.contains({stored.content.schema, id}), "a schema is found by its text", id);
    for (const VersionName& use : stored.uses) {
      CHECK(find(use) && find(use)->id == id, "an id lists only its own versions", id, use.subject);
      bytes += bytes_of(use.subject, stored.content);
    }
    uses += stored.uses.size();
    for (const schema::Reference& to : stored.content.references)
      CHECK(referrers_of({to.subject, to.version}).contains(id), "a reference protects its version", id, to.subject);
  }
  CHECK(uses == versions, "every version has a schema", uses, versions);
  CHECK(by_text_.size() == schemas_.size(), "no text outlives its schema", by_text_.size(), schemas_.size());
  CHECK(bytes == bytes_.total(), "the table's memory is counted", bytes, bytes_.total());
}

}  // namespace weir::broker::registry
