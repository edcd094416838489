#include "broker/services/registry/decision.h"

#include <simdjson.h>

#include <fmt/format.h>

#include "base/schema/registry_client.h"
#include "base/service/registry_form.h"
#include "base/text/ascii.h"
#include "base/text/url_text.h"
#include "base/text/utf8.h"

namespace weir::broker::registry {
namespace {

/// Clients send empty objects, lists and texts for features that they do not use.
bool says_nothing(simdjson::dom::element value) {
  if (simdjson::dom::object members; !value.get(members)) {
    for (const auto member : members)
      if (!says_nothing(member.value)) return false;
    return true;
  }
  const std::string json = simdjson::minify(value);
  return json == "null" || json == "false" || json == "[]" || json == "\"\"";
}

}  // namespace

std::span<const Operation> Decision::operations() {
  using enum Operation::Kind;
  static constexpr Operation kAll[] = {
      {"GET", service::kSchemaByIdPath, lasting, &Decision::get_schema},
      {"GET", "/schemas/ids/ID/schema", lasting, &Decision::get_schema_text},
      {"GET", "/schemas/ids/ID/subjects", reads, &Decision::list_subjects_of_id},
      {"GET", "/schemas/ids/ID/versions", reads, &Decision::list_versions_of_id},
      {"GET", "/schemas/types", lasting, &Decision::get_types},
      {"GET", "/schemas", reads, &Decision::list_schemas},
      {"GET", "/contexts", lasting, &Decision::get_contexts},
      {"GET", "/subjects", reads, &Decision::list_subjects},
      {"POST", service::kLookUpPath, lasting, &Decision::look_up},
      {"DELETE", "/subjects/SUBJECT", writes, &Decision::delete_subject},
      {"POST", service::kRegisterPath, writes, &Decision::add},
      {"GET", "/subjects/SUBJECT/versions", reads, &Decision::list_versions},
      {"GET", "/subjects/SUBJECT/versions/VERSION", lasting, &Decision::get_version},
      {"GET", "/subjects/SUBJECT/versions/VERSION/schema", lasting, &Decision::get_version_text},
      {"GET", "/subjects/SUBJECT/versions/VERSION/referencedby", reads, &Decision::list_referrers},
      {"DELETE", "/subjects/SUBJECT/versions/VERSION", writes, &Decision::delete_version},
      {"POST", "/compatibility/subjects/SUBJECT/versions", reads, &Decision::check},
      {"POST", "/compatibility/subjects/SUBJECT/versions/VERSION", reads, &Decision::check},
      {"GET", "/config", reads, &Decision::get_config},
      {"PUT", "/config", writes, &Decision::set_config},
      {"DELETE", "/config", writes, &Decision::delete_config},
      {"GET", "/config/SUBJECT", reads, &Decision::get_config},
      {"PUT", "/config/SUBJECT", writes, &Decision::set_config},
      {"DELETE", "/config/SUBJECT", writes, &Decision::delete_config},
      {"GET", "/mode", reads, &Decision::get_mode},
      {"PUT", "/mode", writes, &Decision::set_mode},
      {"DELETE", "/mode", writes, &Decision::delete_mode},
      {"GET", "/mode/SUBJECT", reads, &Decision::get_mode},
      {"PUT", "/mode/SUBJECT", writes, &Decision::set_mode},
      {"DELETE", "/mode/SUBJECT", writes, &Decision::delete_mode}};
  return kAll;
}

PendingReply Decision::make(const Operation& operation) {
  Body body = decide(operation);
  if (body) return {{200, std::move(*body)}, std::move(records_)};
  const int code = code_ != 0                                  ? code_
                   : auth::is_denial(body.code())              ? 40301
                   : body.code() == ErrorCode::invalid_request ? 400
                                                               : 50001;
  return {service::registry_refusal(code, body.error().detail)};
}

Decision::Body Decision::decide(const Operation& operation) {
  if (std::string_view(operation.path).find("/SUBJECT") != std::string_view::npos) {
    TRY(take_subject(subject_ = request_.names.at(0)));
    if (subject_.empty()) return missing_feature(42208, "contexts");
  }
  return (this->*operation.decide)();
}

Error Decision::refuse(int code, std::string message) {
  code_ = code;
  return {ErrorCode::invalid_argument, "schema registry", std::move(message)};
}

Error Decision::missing_feature(int code, std::string_view what) {
  return refuse(code, fmt::format("Weir's schema registry does not support {}; see docs/use/schemas.md", what));
}

Error Decision::missing_subject() { return refuse(40401, fmt::format("Subject '{}' not found.", subject_)); }

/// Removes the name of the default context.
Status Decision::take_subject(std::string& subject) {
  if (subject.starts_with(":.:") || subject.starts_with(":*:")) subject.erase(0, 3);
  if (subject.starts_with(":.") || subject.starts_with(":*:")) return missing_feature(42208, "contexts");
  if (subject.size() <= kSubjectBytesMax && find_invalid_utf8(subject) == std::string::npos &&
      std::ranges::none_of(subject, [](unsigned char c) { return c < ' ' || c == 0x7f; }))
    return {};
  return refuse(42208,
                fmt::format("A subject has at most {} bytes of UTF-8, and no control characters", kSubjectBytesMax));
}

Status Decision::refuse_fields(std::initializer_list<const char*> names) {
  simdjson::dom::parser parser;
  const auto body = parser.parse(request_.body);
  for (const char* name : names)
    if (simdjson::dom::element value; !body[name].get(value) && !says_nothing(value))
      return missing_feature(42205, name);
  return {};
}

bool Decision::flag(const char* name) const { return equals_ignore_case(query_value(request_.query, name), "true"); }

Status Decision::require_writable() {
  if (!table_.settings_for(subject_).mode->starts_with("READONLY")) return {};
  return refuse(42205, (subject_.empty() ? "The registry" : "Subject " + subject_) +
                           " is in read-only mode; PUT /mode changes that");
}

Status Decision::require_room(size_t bytes) {
  if (table_.bytes().has_room(rights_.user(), table_bytes_max_, bytes)) return {};
  return refuse(42205, "The registry is full: delete subjects permanently, or raise weir.schemas.memory.bytes");
}

std::vector<int32_t> Decision::live_versions(const std::string& subject) const {
  std::vector<int32_t> out;
  for (const auto& [number, version] : table_.versions_of(subject))
    if (!version.deleted) out.push_back(number);
  return out;
}

Result<VersionName> Decision::find_version(const std::string& text, bool with_deleted) {
  const int32_t number = equals_ignore_case(text, "latest") ? -1 : whole_number(text).value_or(0);
  if (number <= 0 && number != -1) {
    return refuse(42202, fmt::format("The specified version '{}' is not a valid version id: give a number from 1 on, "
                                     "or \"latest\"",
                                     text));
  }
  const SchemaTable::Versions& all = table_.versions_of(subject_);
  const std::vector<int32_t> live = live_versions(subject_);
  if (with_deleted ? all.empty() : live.empty()) return missing_subject();
  if (number == -1) return VersionName{subject_, live.empty() ? all.rbegin()->first : live.back()};
  if (all.contains(number) && (with_deleted || !all.at(number).deleted)) return VersionName{subject_, number};
  return refuse(40402, fmt::format("Version {} not found.", number));
}

Result<schema::SchemaPtr> Decision::parsed(const VersionDocument& document) const {
  return schema::parse_with_references(document, [this](const schema::Reference& to) -> Result<VersionDocument> {
    const VersionName name{to.subject, to.version};
    if (table_.find(name)) return table_.document(name);
    return Error(ErrorCode::not_found, "schema registry",
                 fmt::format("it refers to version {} of '{}', which does not exist; register that first", to.version,
                             to.subject));
  });
}

}  // namespace weir::broker::registry
