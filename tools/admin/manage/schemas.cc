#include "tools/admin/manage/schemas.h"

#include <algorithm>

#include "base/schema/json_tree.h"
#include "base/text/ascii.h"
#include "base/text/json_fields.h"
#include "base/text/json_text.h"
#include "base/text/url_text.h"
#include "tools/admin/manage/errors.h"

namespace weir::manage {
namespace {

Error not_a_registry() {
  return failed("the response is not that of a schema registry; check its URL", ErrorCode::connection_failed);
}

template <class T>
Result<std::vector<T>> registry_list(const schema::RegistryClient& registry, const std::string& path,
                                     const std::string& query) {
  TRY_ASSIGN(const std::string body, registry.call({"GET", path, query}));
  std::vector<T> list;
  const auto read = [&](JsonFields& in) { in.field("list", list); };
  if (!JsonFields::parse(R"({"list":)" + body + "}", JsonFields::Check::types, read)) return not_a_registry();
  std::ranges::sort(list);
  return list;
}

/// The layout does not depend on lengths, so that a small change stays small.
bool has_list_of_fields(const schema::JsonTree& tree) {
  const bool named = tree.name == "fields" || tree.name == "symbols" || tree.name == "properties" ||
                     tree.name == "definitions" || tree.name == "$defs";
  return (named && !tree.items.empty()) || std::ranges::any_of(tree.items, has_list_of_fields);
}

void append_listing(std::string& out, const schema::JsonTree& tree, size_t indent) {
  if (tree.items.empty()) {
    out += tree.dump();
    return;
  }
  const bool lines = indent == 0 || (indent < 60 && has_list_of_fields(tree));
  out += tree.is_object() ? '{' : '[';
  for (const schema::JsonTree& item : tree.items) {
    if (&item != tree.items.data()) out += lines ? "," : ", ";
    if (lines) out.append("\n").append(indent + 2, ' ');
    if (tree.is_object()) out += json_text(item.name) + ": ";
    append_listing(out, item, indent + 2);
  }
  if (lines) out.append("\n").append(indent, ' ');
  out += tree.is_object() ? '}' : ']';
}

}  // namespace

std::string subject_path(const std::string& subject) { return "/subjects/" + url_encoded(subject); }
std::string compatibility_path(const std::string& subject) {
  return subject.empty() ? "/config" : "/config/" + url_encoded(subject);
}

Result<std::vector<std::string>> list_subjects(const schema::RegistryClient& registry, const std::string& query) {
  return registry_list<std::string>(registry, "/subjects", query);
}

Result<std::vector<int32_t>> list_versions(const schema::RegistryClient& registry, const std::string& subject,
                                           const std::string& query) {
  return registry_list<int32_t>(registry, subject_path(subject) + "/versions", query);
}

Result<std::vector<std::string>> subjects_of_topic(const schema::RegistryClient& registry, const std::string& topic) {
  auto subjects = list_subjects(registry, "subjectPrefix=" + url_encoded(topic + "-"));
  if (subjects.code() == ErrorCode::unsupported_version) return std::vector<std::string>();
  if (!subjects) return subjects;
  std::erase_if(*subjects, [&](const std::string& name) { return name != topic + "-key" && name != topic + "-value"; });
  std::ranges::reverse(*subjects);
  return subjects;
}

Result<schema::VersionDocument> subject_version(const schema::RegistryClient& registry, const std::string& subject,
                                                const std::string& version, const std::string& query) {
  return registry.document({"GET", subject_path(subject) + "/versions/" + url_encoded(version), query});
}

Result<schema::VersionDocument> named_version(const schema::RegistryClient& registry, const std::string& name) {
  const size_t at = name.rfind('@');
  const std::string version = at == std::string::npos ? "" : name.substr(at + 1);
  const bool has_version = version == "latest" || (!version.empty() && std::ranges::all_of(version, is_digit));
  return has_version ? subject_version(registry, name.substr(0, at), version)
                     : subject_version(registry, name, "latest");
}

Result<std::string> compatibility_of(const schema::RegistryClient& registry, const std::string& subject) {
  TRY_ASSIGN(const std::string body, registry.call({"GET", compatibility_path(subject), "defaultToGlobal=true"}));
  std::string level;
  const auto read = [&](JsonFields& in) { in.field("compatibilityLevel", level); };
  if (!JsonFields::parse(body, JsonFields::Check::types, read)) return not_a_registry();
  if (level.empty() && !subject.empty()) return compatibility_of(registry, "");  // it has only other settings
  return level;
}

std::string schema_listing(const schema::VersionDocument& version) {
  std::string out;
  if (const auto tree = schema::parse_json(version.schema, 4 * schema::kDepthMax, ErrorCode::invalid_argument))
    append_listing(out, *tree, 0);
  else
    out = version.schema;
  return out.ends_with('\n') ? out : out + "\n";
}

}  // namespace weir::manage
