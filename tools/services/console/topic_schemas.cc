#include "tools/services/console/topic_schemas.h"

#include <algorithm>

#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/schemas.h"

namespace weir::console {

Result<service::Reply> get_topic_schemas(const schema::RegistryClient& registry, const service::Request& request) {
  TRY_ASSIGN(const auto subjects, manage::subjects_of_topic(registry, request.names[0]));
  JsonWriter w;
  w.begin_object().field("subjects", subjects);
  std::string subject = query_value(request.query, "subject");
  // An outside registry is asked with the node's credentials, and the user's rights are those on the topic.
  if (!subject.empty() && std::ranges::count(subjects, subject) == 0)
    return manage::failed("this topic has no such subject", ErrorCode::not_found);
  if (subjects.empty()) return service::json_reply(w.end_object().take());
  if (subject.empty()) subject = subjects[0];
  TRY_ASSIGN(const auto versions, manage::list_versions(registry, subject));
  w.field("versions", versions);
  if (const auto level = manage::compatibility_of(registry, subject)) w.field("compatibility", *level);
  for (const std::string_view name : {"version", "against"}) {
    const std::string number = query_value(request.query, name);
    if (number.empty() && name == "against") continue;
    if (number.find_first_not_of("0123456789") != std::string::npos) return manage::usage("a version must be a number");
    TRY_ASSIGN(auto version, manage::subject_version(registry, subject, number.empty() ? "latest" : number));
    version.schema = manage::schema_listing(version);
    w.field(name, version);
  }
  return service::json_reply(w.end_object().take());
}

}  // namespace weir::console
