// The requests that bring a schema: to register it, look it up or check it.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/schema/avro_defaults.h"
#include "base/schema/protobuf.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shortened.h"
#include "base/text/url_text.h"
#include "base/util/long_step.h"
#include "broker/services/registry/decision.h"

namespace weir::broker::registry {
namespace {

constexpr size_t kObstaclesMax = 100, kObstacleBytesMax = 1000;
constexpr int kInvalidSchema = 42201;

std::string id_json(SchemaId id) { return fmt::format(R"({{"id":{}}})", id); }

int32_t last_number(const SchemaTable::Versions& versions) { return versions.empty() ? 0 : versions.rbegin()->first; }

}  // namespace

Status Decision::resolve(schema::Reference& reference) {
  stop_if_overdue();
  TRY(take_subject(reference.subject));
  if (reference.name.empty() || reference.name.size() > kSubjectBytesMax || reference.subject.empty()) {
    return refuse(
        kInvalidSchema,
        fmt::format("Invalid schema: a reference needs a subject, and a name of at most {} bytes", kSubjectBytesMax));
  }
  if (!rights_.reads_any({{reference.subject, reference.version}}))
    TRY(rights_.require(auth::Operation::describe, reference.subject));
  if (reference.version != -1) return {};
  if (const auto live = live_versions(reference.subject); !live.empty()) reference.version = live.back();
  return {};
}

Result<Decision::Offer> Decision::offered() {
  TRY_ASSIGN(auto document, JsonFields::parse<VersionDocument>(request_.body, JsonFields::Check::types));
  TRY(refuse_fields({"metadata", "ruleSet", "schemaTagsToAdd", "schemaTagsToRemove"}));
  const auto check_size = [&]() -> Status {
    if (document.schema.size() <= schema::kSchemaBytesMax && document.references.size() <= schema::kReferencedMax)
      return {};
    return refuse(42209, fmt::format("A schema has at most {} KiB and {} references; split it",
                                     schema::kSchemaBytesMax >> 10, schema::kReferencedMax));
  };
  TRY(check_size());
  if (document.schema.empty()) return refuse(kInvalidSchema, "Empty schema: the field \"schema\" must hold its text");
  for (schema::Reference& reference : document.references) TRY(resolve(reference));
  const SchemaTable::Settings settings = table_.settings_for(subject_);
  const bool keeps_text = settings.mode == "IMPORT" && document.id >= 0;
  const bool normalize = flag("normalize") || (settings.normalize.value_or(false) && !keeps_text);
  if (normalize) {
    std::ranges::sort(document.references);
    document.references.erase(std::unique(document.references.begin(), document.references.end()),
                              document.references.end());
  }
  const auto schema = parsed(document);
  if (!schema) return refuse(kInvalidSchema, "Invalid schema: " + schema.error().detail);
  document.subject = subject_;
  document.type = schema::schema_type_of((*schema)->kind());
  std::vector<std::string> texts = schema::protobuf::texts_to_store(
      **schema, {.normalized = normalize, .client_normalizes = flag("normalize"), .imported = keeps_text});
  const SchemaTable::Stored* same_id = keeps_text ? table_.find(document.id) : nullptr;
  const bool is_stored = same_id && std::ranges::count(texts, same_id->content.schema) > 0;
  document.schema = is_stored ? same_id->content.schema : texts.front();
  std::erase(texts, document.schema);
  TRY(check_size());
  return Offer{std::move(document), *schema, std::move(texts), normalize};
}

/// What the registry already has stays acceptable, because producers register their schema each time they start.
/// A subject whose latest version has such a default can still evolve.
Status Decision::check_defaults(const Offer& offer) {
  if (table_.settings_for(subject_).level == "NONE" || !table_.ids_of(offer.document).empty()) return {};
  const Status fit = schema::check_avro_defaults(*offer.parsed);
  if (fit) return {};
  if (const std::vector<int32_t> live = live_versions(subject_); !live.empty()) {
    const auto latest = parsed(table_.document({subject_, live.back()}));
    if (latest && !schema::check_avro_defaults(**latest)) return {};
  }
  return refuse(kInvalidSchema,
                "Invalid schema: " + fit.error().detail + ". Only the compatibility level NONE takes it as it is");
}

Result<std::optional<VersionName>> Decision::find_offer(const Offer& offer, bool with_deleted) const {
  const VersionDocument& wanted = offer.document;
  const std::set<SchemaId> ids = table_.ids_of(wanted);
  std::vector<VersionName> with_references;
  const SchemaTable::Versions& versions = table_.versions_of(subject_);
  for (auto at = versions.rbegin(); at != versions.rend(); ++at) {
    const auto& [number, version] = *at;
    if ((version.deleted && !with_deleted) || (wanted.id >= 0 && wanted.id != version.id) ||
        (wanted.version > 0 && wanted.version != number))
      continue;
    if (ids.contains(version.id)) return std::optional(VersionName{subject_, number});
    if (!table_.find(version.id)->content.references.empty()) with_references.push_back({subject_, number});
  }
  // Classes that are generated from Avro carry their schema with all references written out.
  if (wanted.type != "AVRO" || !wanted.references.empty() || with_references.empty())
    return std::optional<VersionName>();
  for (const VersionName& name : with_references) {
    TRY_ASSIGN(const schema::SchemaPtr stored, parsed(table_.document(name)));
    std::string text = stored->formatted("resolved");
    if (offer.normalized) {
      if (const auto resolved = schema::parse(schema::Kind::avro, text)) text = (*resolved)->text(true);
    }
    if (text == wanted.schema) return std::optional(name);
  }
  return std::optional<VersionName>();
}

Result<std::optional<VersionName>> Decision::find_similar(const Offer& offer, bool with_deleted) const {
  for (const std::string& text : offer.similar) {
    Offer other{offer.document, offer.parsed};
    other.document.schema = text;
    TRY_ASSIGN(auto found, find_offer(other, with_deleted));
    if (found) return found;
  }
  return std::optional<VersionName>();
}

/// Those of the newest version that has any.
Result<std::vector<std::string>> Decision::obstacles_to(const Offer& offer, std::vector<int32_t> versions) const {
  const std::string level = *table_.settings_for(subject_).level;
  std::vector<std::string> out;
  const auto note = [&](const std::string& start, const std::vector<std::string>& obstacles) {
    for (const std::string& obstacle : obstacles)
      if (out.size() < kObstaclesMax) out.push_back(start + ": " + shortened(obstacle, kObstacleBytesMax));
  };
  for (; level != "NONE" && out.empty() && !versions.empty(); versions.pop_back()) {
    stop_if_overdue();
    const VersionDocument old = table_.document({subject_, versions.back()});
    if (old.type != offer.document.type)
      return std::vector{fmt::format("Version {} has the type {}, not {}", old.version, old.type, offer.document.type)};
    TRY_ASSIGN(const schema::SchemaPtr earlier, parsed(old));
    if (!level.starts_with("FORWARD"))
      note(fmt::format("The new schema cannot read version {}", old.version),
           offer.parsed->obstacles_to_reading(*earlier));
    if (!level.starts_with("BACKWARD"))
      note(fmt::format("Version {} cannot read the new schema", old.version),
           earlier->obstacles_to_reading(*offer.parsed));
    if (!level.ends_with("TRANSITIVE")) break;
  }
  return out;
}

Decision::Body Decision::look_up() {
  TRY(rights_.require_allowing_shared(auth::Operation::describe, subject_));
  TRY(find_version("latest", deleted_too_));
  TRY_ASSIGN(Offer offer, offered());
  offer.document.id = -1;
  TRY_ASSIGN(auto found, find_offer(offer, deleted_too_));
  if (!found) {
    TRY_ASSIGN(found, find_similar(offer, deleted_too_));
  }
  return found ? json_of(table_.document(*found)) : refuse(40403, "Schema not found");
}

Decision::Body Decision::check() {
  TRY(rights_.require_allowing_shared(auth::Operation::describe, subject_));
  std::vector<int32_t> versions = live_versions(subject_);
  if (const std::string& version = request_.names.back(); request_.names.size() > 1) {
    const Result<VersionName> name = find_version(version, false);
    if (name) versions = {name->version};
    if (!name && std::exchange(code_, 0) == 42202) return refuse(42202, name.error().detail);
    if (!name && whole_number(version) > 0) return refuse(40402, fmt::format("Version {} not found.", version));
  }
  Result<Offer> offer = offered();
  if (const Status fit = offer ? check_defaults(*offer) : Status(); !fit) offer = fit.error();
  if (!offer && (code_ != kInvalidSchema || !flag("verbose"))) return offer.error();
  TRY_ASSIGN(const auto obstacles, offer ? obstacles_to(*offer, versions) : std::vector{offer.error().detail});
  JsonWriter w;
  w.begin_object().field("is_compatible", obstacles.empty());
  if (flag("verbose")) w.field("messages", obstacles);
  return w.end_object().take();
}

Status Decision::number_new(Offer& offer) {
  VersionDocument& document = offer.document;
  if (document.id >= 0)
    return refuse(42205, fmt::format("Subject {} is not in import mode, so the request must have no id", subject_));
  for (const schema::Reference& to : document.references)
    if (table_.find(VersionName{to.subject, to.version})->deleted)
      return refuse(kInvalidSchema,
                    fmt::format("Invalid schema: version {} of '{}' is deleted", to.version, to.subject));
  if (document.version != last_number(table_.versions_of(subject_)) + 1)
    return refuse(kInvalidSchema, "The version must follow the subject's last one; leave it out");
  TRY(check_defaults(offer));
  TRY_ASSIGN(const auto obstacles, obstacles_to(offer, live_versions(subject_)));
  if (!obstacles.empty()) {
    return refuse(409, fmt::format("Schema being registered is incompatible with an earlier schema for subject \"{}\" "
                                   "({}). {}",
                                   subject_, *table_.settings_for(subject_).level, fmt::join(obstacles, "; ")));
  }
  const std::set<SchemaId> ids = table_.ids_of(document);
  if (ids.empty() && table_.last_id() == INT32_MAX)
    return refuse(42205, "No id is left above the highest imported one");
  document.id = ids.empty() ? table_.last_id() + 1 : *ids.begin();
  // The new version replaces a deleted one with the same schema.
  for (const auto& [number, version] : table_.versions_of(subject_))
    if (version.deleted && version.id == document.id && table_.referrers_of({subject_, number}).empty())
      SchemaTable::put_deletion(records_, {subject_, number}, true);
  return {};
}

Status Decision::number_imported(const VersionDocument& document) {
  if (document.id < 0)
    return refuse(42205, fmt::format("Subject {} is not in read-write mode, so the request needs an id", subject_));
  TRY(rights_.require(auth::Operation::alter, ""));  // ids belong to the whole cluster
  if (table_.find(document.id) && !table_.ids_of(document).contains(document.id))
    return refuse(42205, fmt::format("Id {} belongs to another schema; delete that permanently first", document.id));
  if (const auto* known = table_.find(VersionName{subject_, document.version}); known && known->id != document.id)
    return refuse(42205,
                  fmt::format("Version {} has the id {}; delete it permanently first", document.version, known->id));
  return {};
}

Decision::Body Decision::add() {
  TRY(rights_.require_allowing_shared(auth::Operation::write, subject_));
  TRY_ASSIGN(Offer offer, offered());
  TRY_ASSIGN(const auto found, find_offer(offer, false));
  if (found) return id_json(table_.find(*found)->id);
  TRY_ASSIGN(const auto similar, find_similar(offer, false));
  if (!similar) return add_version(offer);
  // The exact text tells readers more. But an old schema must not become the latest, and its client must not fail.
  if (similar->version == live_versions(subject_).back())
    if (Body added = add_version(offer)) return added;
  records_.clear();
  return id_json(table_.find(*similar)->id);
}

Decision::Body Decision::add_version(Offer& offer) {
  TRY(rights_.require_new_version(subject_));
  TRY(require_writable());
  VersionDocument& document = offer.document;
  const SchemaTable::Versions& versions = table_.versions_of(subject_);
  if (versions.size() >= kVersionsMax || last_number(versions) == INT32_MAX)
    return refuse(42205, fmt::format("A subject has at most {} versions; delete some permanently", kVersionsMax));
  if (document.version <= 0) document.version = last_number(versions) + 1;
  const bool imports = table_.settings_for(subject_).mode == "IMPORT";
  const std::string max_id = query_value(request_.query, "maxId");
  if (!max_id.empty() && !(imports && whole_number(max_id)))
    return refuse(42205, "maxId must be a number, and needs import mode");
  TRY(imports ? number_imported(document) : number_new(offer));
  TRY(require_room(SchemaTable::bytes_of(subject_, document)));
  // Readers get the stored text, which need not be the one that was parsed.
  if (const auto again = parsed(document); !again)
    return refuse(kInvalidSchema, "Invalid schema: " + again.error().detail);
  table_.put_version(records_, document, rights_.user(), whole_number(max_id).value_or(0));
  return id_json(document.id);
}

}  // namespace weir::broker::registry
