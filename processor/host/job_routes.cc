#include <simdjson.h>

#include "base/text/json_writer.h"
#include "base/util/diag.h"
#include "processor/host/job_host.h"

namespace weir::processor::host {
namespace {

/// Nothing, or how a failed job gets past what broke it: {"skip":1}, {"ignore_errors":true}, {"skip_lost":true}.
Result<ResumeOptions> parse_resume(const std::string& body) {
  const auto bad = [](const char* why) { return Error(ErrorCode::invalid_request, "job", why); };
  ResumeOptions out;
  if (body.empty()) return out;
  simdjson::dom::parser parser;
  simdjson::dom::object fields;
  if (parser.parse(body).get(fields)) return bad("the body must be a JSON object");
  for (const auto [name, value] : fields) {
    if (value.is_null()) continue;
    if (name == "skip" && (value.get(out.skip) || out.skip < 0 || out.skip > 1'000'000'000))
      return bad("'skip' must be an integer from 0 to 1000000000");
    if (name == "ignore_errors" && value.get(out.ignore_errors)) return bad("'ignore_errors' must be true or false");
    if (name == "skip_lost" && value.get(out.skip_lost)) return bad("'skip_lost' must be true or false");
  }
  return out;
}

}  // namespace

void JobHost::add_routes(service::RouteTable& routes) {
  const auto add = [&](const char* method, const char* path, JobCommand::Kind kind, const char* verb) {
    const auto handle = [this, kind, verb](const service::Request& request, const service::Respond& respond) {
      const auto resume = parse_resume(kind == JobCommand::Kind::resume_job ? request.body : "");
      if (!resume) return respond(service::error_reply(resume.error()));
      WEIR_INFO("{} of job {} ({})", verb, request.names[0], request.principal);
      runtime_.post([this, respond, asked = JobCommand{kind, request.names[0], *resume}] {
        command(asked, [respond](const Result<std::string>& said) {
          if (!said) return respond(service::error_reply(said.error()));
          respond(service::json_reply(JsonWriter().begin_object().field("message", *said).end_object().take()));
        });
      });
    };
    routes.add({.method = method,
                .path = path,
                .permission = service::Permission::write,
                .handle = handle,
                .for_commands = true});
  };
  add("POST", "/v1/jobs/NAME/pause", JobCommand::Kind::pause_job, "pause");
  add("POST", "/v1/jobs/NAME/resume", JobCommand::Kind::resume_job, "resume");
  add("DELETE", "/v1/jobs/NAME", JobCommand::Kind::drop_job, "drop");
}

}  // namespace weir::processor::host
