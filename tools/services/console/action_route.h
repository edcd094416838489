#pragma once
#include <string>
#include <utility>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "tools/admin/manage/errors.h"
#include "tools/services/console/client_work.h"

/// What the routes for topics, groups and transactions share.
namespace weir::console {

/// The body of an action. An empty one counts as an empty object. A query is refused, so that a guess such as
/// ?dry_run=true cannot carry the action out.
template <class T>
Result<T> action_body(const service::Request& request) {
  if (!request.query.empty()) return manage::usage("this route takes no query; /v1/openapi.json describes it");
  auto body = JsonFields::parse<T>(request.body.empty() ? "{}" : request.body, JsonFields::Check::names);
  if (!body) return manage::usage(body.error().detail);
  return body;
}

struct NoFields {
  void fields(JsonFields& /*reader*/) const {}
};

/// The handler of an action if it `applies`, or else of its preview.
inline ClientWork::Handler applying(Result<service::Reply> (*serve)(client::Client&, const service::Request&, bool),
                                    bool applies) {
  return [=](client::Client& client, const service::Request& request) { return serve(client, request, applies); };
}

/// An object with the fields that `write` adds.
template <class F>
service::Reply object_reply(const F& write, int status = 200) {
  JsonWriter w;
  write(w.begin_object());
  return service::json_reply(w.end_object().take(), status);
}

}  // namespace weir::console
