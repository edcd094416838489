// The requests that show what is stored.
#include <fmt/format.h>

#include <algorithm>

#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "base/util/gather.h"
#include "base/util/long_step.h"
#include "broker/services/registry/decision.h"

namespace weir::broker::registry {

template <class T>
Result<std::vector<T>> Decision::page_of(std::vector<T> all) {
  const auto parameter = [this](const char* name) {
    const std::string text = query_value(request_.query, name);
    return whole_number(text.empty() ? "0" : text);
  };
  const auto offset = parameter("offset"), limit = parameter("limit");
  if (!offset || !limit || *offset < 0) return refuse(400, "offset and limit must be numbers, and offset at least 0");
  all.erase(all.begin(), all.begin() + std::min<ptrdiff_t>(*offset, std::ssize(all)));
  if (*limit > 0 && *limit < std::ssize(all)) all.resize(static_cast<size_t>(*limit));
  return all;
}

template <class T>
Decision::Body Decision::json_page_of(std::vector<T> all) {
  TRY_ASSIGN(all, page_of(std::move(all)));
  return JsonWriter().value(all).take();
}

Decision::Body Decision::text_of(const VersionDocument& document) const {
  const std::string format = query_value(request_.query, "format");
  if (format.empty()) return document.schema;
  TRY_ASSIGN(const schema::SchemaPtr schema, parsed(document));
  return schema->formatted(format);
}

/// An id counts as deleted only if all its versions are.
const SchemaTable::Version& Decision::use_to_describe(const SchemaTable::Stored& stored) const {
  const auto live = std::ranges::find_if(stored.uses, [this](const auto& use) { return !table_.find(use)->deleted; });
  return *table_.find(live == stored.uses.end() ? *stored.uses.begin() : *live);
}

/// Defaults and details are left out, because Confluent's Java client before 6.2 refuses fields that it does not know.
Decision::Body Decision::json_of(const VersionDocument& document, bool tells_deleted) const {
  TRY_ASSIGN(const std::string text, text_of(document));
  JsonWriter w;
  w.begin_object();
  const SchemaTable::Version* version = table_.find(VersionName{document.subject, document.version});
  if (version) w.field("subject", document.subject).field("version", document.version).field("id", document.id);
  if (document.type != "AVRO") w.field("schemaType", document.type);
  if (!document.references.empty()) w.field("references", document.references);
  w.field("schema", text);
  if (details_ || tells_deleted) {
    const SchemaTable::Version& use = version ? *version : use_to_describe(*table_.find(document.id));
    if (details_) w.field("ts", use.stored_at);
    w.field("deleted", use.deleted);
  }
  if (flag("fetchMaxId")) w.field("maxId", table_.last_id());
  return w.end_object().take();
}

Decision::Body Decision::get_types() { return std::string(R"(["JSON","PROTOBUF","AVRO"])"); }

Decision::Body Decision::get_contexts() { return json_page_of<std::string>({"."}); }

bool Decision::is_quick(const Operation& operation) const {
  constexpr size_t kQuickSteps = 32;
  if (operation.decide != &Decision::get_schema || !query_value(request_.query, "format").empty()) return false;
  const SchemaTable::Stored* stored = table_.find(whole_number(request_.names.at(0)).value_or(-1));
  if (!stored) return false;
  if (details_ && stored->uses.size() > kQuickSteps && table_.find(*stored->uses.begin())->deleted) return false;
  return rights_.reads_any(stored->uses, kQuickSteps);
}

Result<const SchemaTable::Stored*> Decision::named_schema() {
  std::string hint = query_value(request_.query, "subject");
  TRY(take_subject(hint));
  const std::string& id = request_.names.at(0);
  const SchemaTable::Stored* stored = table_.find(whole_number(id).value_or(-1));
  if (!stored) return refuse(40403, fmt::format("Schema {} not found", id));
  if (rights_.reads_any(stored->uses)) return stored;
  return refuse(40301, fmt::format("{} may describe no topic that uses schema {}; an administrator allows it with "
                                   "`weir acl allow`",
                                   request_.rights.who().principal, id));
}

Decision::Body Decision::get_schema() {
  TRY_ASSIGN(const auto* stored, named_schema());
  std::string subject = query_value(request_.query, "subject");
  TRY(take_subject(subject));
  auto use = stored->uses.upper_bound({subject, INT32_MAX});
  const bool has_it = use != stored->uses.begin() && (--use)->subject == subject;
  return has_it && rights_.reads_any({*use}, 1) ? json_of(table_.document(*use)) : json_of(stored->content);
}

Decision::Body Decision::get_schema_text() {
  TRY_ASSIGN(const auto* stored, named_schema());
  return text_of(stored->content);
}

Result<std::vector<VersionName>> Decision::uses_of_id() {
  TRY_ASSIGN(const auto* stored, named_schema());
  std::vector<VersionName> out;
  for (const VersionName& use : stored->uses)
    if ((deleted_too_ || !table_.find(use)->deleted) && rights_.lists(use.subject)) out.push_back(use);
  return out;
}

Decision::Body Decision::list_versions_of_id() {
  TRY_ASSIGN(const auto uses, uses_of_id());
  return json_page_of(uses);
}

Decision::Body Decision::list_subjects_of_id() {
  TRY_ASSIGN(const auto uses, uses_of_id());
  std::vector<std::string> subjects(uses.size());
  std::ranges::transform(uses, subjects.begin(), &VersionName::subject);
  return json_page_of(distinct(subjects));
}

std::vector<int32_t> Decision::listed_versions(const std::string& subject) const {
  std::vector<int32_t> out;
  for (const auto& [number, version] : table_.versions_of(subject))
    if (version.deleted ? deleted_too_ || deleted_only_ : !deleted_only_) out.push_back(number);
  return out;
}

Result<std::vector<std::string>> Decision::listed_subjects() {
  std::string prefix = query_value(request_.query, "subjectPrefix");
  TRY(take_subject(prefix));
  std::vector<std::string> out;
  const auto& all = table_.subjects();
  for (auto at = all.lower_bound(prefix); at != all.end() && at->first.starts_with(prefix); ++at) {
    stop_if_overdue();
    const bool wanted = live_versions(at->first).empty() ? deleted_too_ || deleted_only_ : !deleted_only_;
    if (wanted && rights_.lists(at->first)) out.push_back(at->first);
  }
  return out;
}

Decision::Body Decision::list_subjects() {
  TRY_ASSIGN(auto subjects, listed_subjects());
  if (!flag("configured")) return json_page_of(subjects);
  std::string prefix = query_value(request_.query, "subjectPrefix");
  TRY(take_subject(prefix));
  for (const auto& [name, settings] : table_.settings()) {
    stop_if_overdue();
    if (!name.empty() && name.starts_with(prefix) && rights_.lists(name)) subjects.push_back(name);
  }
  return json_page_of(distinct(subjects));
}

Decision::Body Decision::list_schemas() {
  if (!query_value(request_.query, "ruleType").empty()) return missing_feature(42205, "rules");
  TRY_ASSIGN(const auto subjects, listed_subjects());
  const bool latest_only = flag("latestOnly");
  std::vector<VersionName> names;
  for (const std::string& subject : subjects) {
    const std::vector<int32_t> versions = listed_versions(subject);
    for (const int32_t number : versions)
      if (!latest_only || number == versions.back()) names.push_back({subject, number});
  }
  TRY_ASSIGN(names, page_of(std::move(names)));
  JsonWriter w;
  w.begin_array();
  for (const VersionName& name : names) {
    stop_if_overdue();
    TRY_ASSIGN(const std::string json, json_of(table_.document(name), deleted_too_ || deleted_only_));
    if (w.raw(json).text().size() > kListBytesMax)
      return refuse(422, fmt::format("The list has more than {} MiB; use offset and limit", kListBytesMax >> 20));
  }
  return w.end_array().take();
}

Decision::Body Decision::list_versions() {
  TRY(rights_.require_allowing_shared(auth::Operation::describe, subject_));
  TRY(find_version("latest", deleted_too_ || deleted_only_));
  return json_page_of(listed_versions(subject_));
}

Result<VersionName> Decision::named_version() {
  const std::string& version = request_.names.at(1);
  if (!rights_.reads_any({{subject_, whole_number(version).value_or(-1)}}))
    TRY(rights_.require(auth::Operation::describe, subject_));
  return find_version(version, deleted_too_);
}

Decision::Body Decision::get_version() {
  TRY_ASSIGN(const VersionName name, named_version());
  return json_of(table_.document(name));
}

Decision::Body Decision::get_version_text() {
  TRY_ASSIGN(const VersionName name, named_version());
  return text_of(table_.document(name));
}

Decision::Body Decision::list_referrers() {
  TRY(rights_.require_allowing_shared(auth::Operation::describe, subject_));
  TRY_ASSIGN(const VersionName name, find_version(request_.names.at(1), true));
  const auto counts = [this](const VersionName& use) { return deleted_too_ || !table_.find(use)->deleted; };
  std::vector<SchemaId> ids;
  for (const SchemaId id : table_.referrers_of(name))
    if (std::ranges::any_of(table_.find(id)->uses, counts)) ids.push_back(id);
  return json_page_of(ids);
}

}  // namespace weir::broker::registry
