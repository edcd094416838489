#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "tools/admin/copy/catalog.h"

namespace weir::copy {
namespace {

/// Names and metadata of clients need not be UTF-8, which JSON must be. So each byte is the character with its number.
std::string bytes_as_text(std::string_view bytes) {
  std::string out;
  for (const char c : bytes) {
    const auto byte = static_cast<uint8_t>(c);
    if (byte >= 0x80) out += static_cast<char>(0xc0 | byte >> 6);
    out += static_cast<char>(byte >= 0x80 ? byte & 0xbf : byte);
  }
  return out;
}

std::string text_as_bytes(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<uint8_t>(text[i]);
    out += static_cast<char>(byte >= 0x80 && i + 1 < text.size() ? byte << 6 | (text[++i] & 0x3f) : byte);
  }
  return out;
}

void settings_field(JsonFields& v, const char* name, const manage::SettingValues& values) { v.field(name, values); }
void settings_field(JsonWriter& w, const char* name, const manage::SettingValues& values) {
  w.key(name).begin_object();
  for (const auto& [key, value] : values) w.field(key, value);
  w.end_object();
}

struct TopicForm {
  std::string name, id;
  Topic topic;
  void fields(auto& v) const {
    v.field("name", name).field("id", id).field("partitions", topic.partitions);
    v.field("replication_factor", topic.replication_factor).field("mark", topic.mark);
    settings_field(v, "settings", topic.settings);
    settings_field(v, "inherited", topic.inherited);
  }
};

struct AclForm {
  int32_t type = 0, pattern = 0;
  std::string name, principal, host;
  int32_t operation = 0, effect = 0;
  void fields(auto& v) const {
    v.field("resource_type", type).field("pattern_type", pattern).field("resource_name", name);
    v.field("principal", principal).field("host", host).field("operation", operation).field("permission_type", effect);
  }
};

struct EntityForm {
  std::string type;
  std::optional<std::string> name;
  void fields(auto& v) const { v.field("type", type).field("name", name); }
};

struct QuotaForm {
  std::vector<EntityForm> entity;
  std::string key;
  double value = 0;
  void fields(auto& v) const { v.field("entity", entity).field("key", key).field("value", value); }
};

struct OffsetForm {
  TopicPartition tp;
  Offset offset = -1;
  std::string metadata;
  void fields(auto& v) const {
    v.field("topic", tp.topic).field("partition", tp.partition).field("offset", offset).field("metadata", metadata);
  }
};

struct GroupForm {
  std::string name, type;
  manage::SettingValues settings;
  std::vector<OffsetForm> offsets{};
  void fields(auto& v) const {
    settings_field(v.field("name", name).field("type", type).field("offsets", offsets), "settings", settings);
  }
};

struct VersionForm : Subject::Version {
  void fields(auto& v) const { document.fields(v.field("deleted", deleted)); }
};

struct SubjectForm {
  std::string name, compatibility;
  bool normalize = false;
  std::string mode{};
  schema::SchemaId last_id = 0;
  std::vector<VersionForm> versions{};
  void fields(auto& v) const {
    v.field("name", name)
        .field("compatibility", compatibility)
        .field("normalize", normalize)
        .field("mode", mode)
        .field("last_id", last_id)
        .field("versions", versions);
  }
};

struct BreakForm {
  std::string kind, topic_id;
  Break at;
  void fields(auto& v) const {
    v.field("kind", kind).field("topic", at.tp.topic).field("partition", at.tp.partition).field("topic_id", topic_id);
    v.field("backup", at.backup).field("backup_ms", at.backup_ms).field("end", at.end).field("records", at.records);
    v.field("restored", at.restored);
  }
};

struct CatalogForm {
  std::vector<TopicForm> topics;
  std::optional<std::vector<AclForm>> acls;
  std::optional<std::vector<QuotaForm>> quotas;
  std::vector<GroupForm> groups;
  std::vector<SubjectForm> subjects;
  std::optional<bool> open_by_default;
  std::vector<std::string> internal_topic_ids;
  std::optional<int64_t> state_losses;
  std::optional<std::vector<BreakForm>> breaks;
  void fields(auto& v) const {
    v.field("topics", topics)
        .field("acls", acls)
        .field("quotas", quotas)
        .field("groups", groups)
        .field("subjects", subjects)
        .field("open_by_default", open_by_default);
    v.field("internal_topic_ids", internal_topic_ids).field("state_losses", state_losses).field("breaks", breaks);
  }
};

}  // namespace

std::string catalog_json(const Catalog& catalog) {
  CatalogForm form;
  for (const auto& [name, topic] : catalog.topics) form.topics.push_back({name, topic.id.to_string(), topic});
  form.open_by_default = catalog.access.open_by_default;
  form.internal_topic_ids = catalog.internal_topic_ids;
  form.state_losses = catalog.state_losses;
  if (catalog.breaks) {
    form.breaks.emplace();
    for (const Break& at : *catalog.breaks)
      form.breaks->push_back({Break::kKindNames.at(static_cast<size_t>(at.kind)), at.topic_id.to_string(), at});
  }
  if (catalog.access.acls) {
    form.acls.emplace();
    for (const auth::Acl& a : *catalog.access.acls) {
      form.acls->push_back({static_cast<int>(a.type), static_cast<int>(a.pattern), bytes_as_text(a.name),
                            bytes_as_text(a.principal), a.host, static_cast<int>(a.operation),
                            static_cast<int>(a.effect)});
    }
  }
  if (catalog.access.quotas) {
    form.quotas.emplace();
    for (const auto& [entity, values] : *catalog.access.quotas) {
      std::vector<EntityForm> parts;
      parts.reserve(entity.size());
      for (const auto& [type, name] : entity) parts.push_back({type, name ? bytes_as_text(*name) : name});
      for (const auto& [key, value] : values) form.quotas->push_back({parts, key, value});
    }
  }
  for (const auto& [name, group] : catalog.groups) {
    form.groups.push_back({bytes_as_text(name), group.type, group.settings});
    for (const auto& [tp, at] : group.offsets)
      form.groups.back().offsets.push_back({tp, at.offset, bytes_as_text(at.metadata)});
  }
  for (const auto& [name, subject] : catalog.schemas) {
    form.subjects.push_back({name, subject.compatibility, subject.normalize, subject.mode, subject.last_id});
    for (const auto& [number, version] : subject.versions) form.subjects.back().versions.push_back({version});
  }
  return JsonWriter().value(form).take();
}

Result<Catalog> parse_catalog(std::string_view json) {
  const auto damaged = [](const std::string& why) {
    return Error::reason(ErrorCode::malformed, "catalog", "the catalog is damaged: " + why);
  };
  auto form = JsonFields::parse<CatalogForm>(json, JsonFields::Check::types);
  if (!form) return damaged(form.error().detail);
  Catalog out;
  for (TopicForm& entry : form->topics) {
    const auto id = Uuid::parse(entry.id);
    if (!id || entry.name.empty() || entry.topic.partitions < 1)
      return damaged("a topic lacks its name, id or partitions");
    entry.topic.id = *id;
    out.topics[entry.name] = std::move(entry.topic);
  }
  out.access.open_by_default = form->open_by_default;
  out.internal_topic_ids = std::move(form->internal_topic_ids);
  out.state_losses = form->state_losses;
  if (form->breaks) {
    out.breaks.emplace();
    for (BreakForm& entry : *form->breaks) {
      const auto id = Uuid::parse(entry.topic_id);
      if (!id || entry.at.tp.partition < 0 || entry.at.end < 0 || entry.at.records < 0 ||
          entry.at.records > entry.at.end)
        return damaged("a break lacks its topic id or offsets");
      entry.at.topic_id = *id;
      // A kind of a later release counts as a loss, which is the most careful reading.
      for (size_t kind = 0; kind < Break::kKindNames.size(); ++kind)
        if (entry.kind == Break::kKindNames[kind]) entry.at.kind = static_cast<Break::Kind>(kind);
      out.breaks->push_back(std::move(entry.at));
    }
  }
  if (form->acls) {
    out.access.acls.emplace();
    for (const AclForm& a : *form->acls) {
      out.access.acls->insert({static_cast<auth::ResourceType>(a.type), static_cast<auth::Pattern>(a.pattern),
                               text_as_bytes(a.name), text_as_bytes(a.principal), a.host,
                               static_cast<auth::Operation>(a.operation), static_cast<auth::Effect>(a.effect)});
    }
  }
  if (form->quotas) {
    out.access.quotas.emplace();
    for (const QuotaForm& quota : *form->quotas) {
      auth::QuotaEntity entity;
      for (const EntityForm& part : quota.entity) entity[part.type] = part.name ? text_as_bytes(*part.name) : part.name;
      (*out.access.quotas)[entity][quota.key] = quota.value;
    }
  }
  for (const GroupForm& entry : form->groups) {
    Group& group = out.groups[text_as_bytes(entry.name)] = {.type = entry.type, .settings = entry.settings};
    for (const OffsetForm& at : entry.offsets) {
      if (at.offset < 0 || at.tp.partition < 0) return damaged("a group lacks an offset");
      group.offsets[at.tp] = {at.offset, text_as_bytes(at.metadata)};
    }
  }
  for (const SubjectForm& entry : form->subjects) {
    Subject& subject = out.schemas[entry.name] = {{}, entry.compatibility, entry.normalize, entry.mode, entry.last_id};
    for (const Subject::Version& version : entry.versions)
      (subject.versions[version.document.version] = version).document.subject = entry.name;
  }
  return out;
}

}  // namespace weir::copy
