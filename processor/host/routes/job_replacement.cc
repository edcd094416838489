// The part of JobApi that gives a running job another script. host/README.md says how the job then changes over.
#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/text/json_writer.h"
#include "base/text/shell_word.h"
#include "base/text/url_text.h"
#include "processor/host/routes/job_api.h"
#include "processor/host/table/job_rights.h"
#include "processor/job/savepoints/state_match.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor::host {
namespace {

Error refusal_to_replace(const JobDefinition& job, ErrorCode code, const std::string& why) {
  return {code, "job", fmt::format("job {} is not changed: {}", job.name, why)};
}

/// The old script has to reach a checkpoint that covers all its rows.
Status require_steady(const JobDefinition& job, const JobStatus& status) {
  const auto refuse = [&](const std::string& why) { return refusal_to_replace(job, ErrorCode::policy_violation, why); };
  // A script that has failed right after its first checkpoint goes back to that, as if it had never run.
  if (job.has_ended(status) && status.replacements == job.replacements && status.checkpoints == 1) return {};
  if (job.has_ended(status))
    return refuse(fmt::format("it has failed. Take `weir job savepoint {}`, and start the script from that savepoint",
                              shell_word(job.name)));
  if (job.paused) return refuse(fmt::format("it is paused; run `weir job resume {}` first", shell_word(job.name)));
  if (!job.owns(status) || status.replacements != job.replacements || status.state != JobState::running)
    return refuse("it is not running yet; try again when it is");
  return status.wait ? refuse("it waits for " + status.wait->summary() + "; try again after that") : Status();
}

}  // namespace

const JobDefinition* JobApi::job_to_replace(const std::string& name) const {
  const JobTable::Job* old = table_.find(name);
  const JobStatus& status = table_.status(name);
  const bool has_finished = old && old->definition.has_ended(status) && status.state == JobState::finished;
  return old && !has_finished ? &old->definition : nullptr;
}

void JobApi::replace(const JobDefinition& wanted, const ScriptPtr& script, const Request& request,
                     const Respond& respond) {
  const auto old = [&]() -> Result<JobDefinition> {
    TRY_ASSIGN(JobDefinition job, find(wanted.name, request));
    TRY(table_.handover(job.id).require_free());
    if (job.whole_sql() == wanted.whole_sql()) return job;
    if (node_.weir_version() < kLevel0_7)
      return refusal_to_replace(job, ErrorCode::invalid_argument,
                                std::string("that needs weir.version 7: ") + kLevelAdvice);
    TRY(require_steady(job, table_.status(job.name)));
    return job;
  }();
  if (!old) return respond(service::error_reply(old.error()));
  const Result<ScriptPtr>* present = scripts_.find(old->name);
  if (!present || !*present)
    return respond(service::error_reply(refusal_to_replace(*old, ErrorCode::leader_not_available, "try again")));
  const auto preview = std::make_shared<ReplacementPreview>(ReplacementPreview{old->name});
  const auto compare = [preview, from = **present, to = script]() -> Status {
    TRY_ASSIGN(const ScriptReplacement found, describe_replacement(*from->job, *to->job));
    preview->stays = found.stays;
    for (const std::string& change : found.changes) preview->changes.push_back(hide_url_passwords(change));
    return {};
  };
  scripts_.work(compare, lifetime_.guard([=, this, job = *old](const Status& fits) {
    if (!fits) return respond(service::error_reply(refusal_to_replace(job, fits.code(), fits.error().detail)));
    preview->revision = job.revision;
    if (query_value(request.query, "preview") == "true")
      return respond(service::json_reply(JsonWriter().value(*preview).take()));
    if (job.whole_sql() == wanted.whole_sql()) return await_start(job, request, respond);
    JobDefinition next = replaced(job, wanted);
    if (const JobStatus& status = table_.status(job.name); job.has_ended(status)) next.attempt = status.attempt + 1;
    store_replacement(next, request, respond);
  }));
}

/// The table keeps the first of two replacements that come at once.
void JobApi::store_replacement(const JobDefinition& job, const Request& request, const Respond& respond) {
  WEIR_INFO("job {} gets another script ({})", job.name, request.principal);
  write(record_of(job), respond, [=, this] {
    const JobTable::Job* now = table_.find(job.name);
    if (now && now->definition.id == job.id && now->definition.whole_sql() == job.whole_sql())
      return await_start(job, request, respond);
    respond(service::error_reply(
        refusal_to_replace(job, ErrorCode::already_exists, "somebody else has changed it meanwhile")));
  });
}

}  // namespace weir::processor::host
