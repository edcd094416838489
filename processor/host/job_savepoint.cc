#include "processor/host/job_savepoint.h"

#include <simdjson.h>

#include <fmt/format.h>

#include "base/text/json_text.h"
#include "processor/expr/base64.h"

namespace weir::processor::host {

std::string JobSavepoint::to_json() const {
  std::string out = fmt::format("{{\"job\":{},\"id\":{}", json_text(job), json_text(job_id));
  if (!sql.empty()) out += ",\"sql\":" + json_text(sql);
  if (taken_ms > 0) out += fmt::format(",\"taken_ms\":{}", taken_ms);
  if (!error.empty()) out += ",\"error\":" + json_text(error);
  if (!checkpoint.empty()) {
    out += ",\"checkpoint\":\"";
    processor::append_base64(out, checkpoint);
    out += '"';
  }
  return out + "}";
}

Result<JobSavepoint> JobSavepoint::parse(std::string_view json) {
  simdjson::dom::parser parser;
  simdjson::dom::element e;
  JobSavepoint s;
  const Error bad(ErrorCode::malformed, "savepoint", "it is not one");
  if (parser.parse(json.data(), json.size()).get(e) != simdjson::SUCCESS || !e.is_object()) return bad;
  auto text = [&](const char* name) {
    std::string_view v;
    return e[name].get(v) == simdjson::SUCCESS ? std::string(v) : std::string();
  };
  s.job = text("job"), s.job_id = text("id"), s.sql = text("sql"), s.error = text("error");
  if (e["taken_ms"].get(s.taken_ms) != simdjson::SUCCESS) s.taken_ms = 0;
  if (!processor::decode_base64(text("checkpoint"), s.checkpoint) || s.job.empty() || s.job_id.empty()) return bad;
  return s;
}

}  // namespace weir::processor::host
