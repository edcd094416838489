#include "processor/host/table/job_savepoint.h"

#include "base/text/base64.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "processor/host/table/script_fields.h"

namespace weir::processor::host {

std::string JobSavepoint::to_json() const {
  std::string encoded;
  append_base64(encoded, checkpoint);
  JsonWriter w;
  w.begin_object().field("job", job).field("id", job_id);
  if (!sql.empty() || owner) write_script(w, sql, owner);
  if (taken_ms > 0) w.field("taken_ms", taken_ms);
  if (!error.empty()) w.field("error", error);
  if (!next_job_id.empty()) w.field("next_job", next_job).field("next_id", next_job_id);
  if (home != kMainHome) w.field("home", home);
  if (request != kNoOffset) w.field("request", request);
  if (!encoded.empty()) w.field("checkpoint", encoded);
  return w.end_object().take();
}

Result<JobSavepoint> JobSavepoint::parse(std::string_view json) {
  JobSavepoint s;
  std::string encoded;
  ScriptFields script;
  (void)JsonFields::parse(json, JsonFields::Check::none, [&](JsonFields& r) {
    script.fields(r);
    r.field("job", s.job).field("id", s.job_id).field("error", s.error);
    r.field("taken_ms", s.taken_ms).field("checkpoint", encoded);
    r.field("next_job", s.next_job).field("next_id", s.next_job_id).field("home", s.home).field("request", s.request);
  });
  TRY(script.read(s.sql, s.owner));
  if (decode_base64(encoded, s.checkpoint) && !s.job.empty() && !s.job_id.empty()) return s;
  return Error(ErrorCode::malformed, "savepoint", "it is not one");
}

}  // namespace weir::processor::host
