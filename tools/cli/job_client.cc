#include "tools/cli/job_client.h"

#include <chrono>
#include <random>
#include <thread>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shell_word.h"
#include "base/text/url_text.h"
#include "base/util/uuid.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/passwords.h"
#include "tools/cli/session.h"

namespace weir::cli {
namespace {

std::string job_path(const JobDetails& job) { return "/v1/jobs/" + url_encoded(job.name); }
std::string job_id_query(const JobDetails& job) { return "id=" + url_encoded(job.id); }

}  // namespace

std::string stored_text(const processor::host::ShownScript& script) {
  const auto known = std::min(script.dialect, static_cast<int64_t>(processor::kNewestDialect));
  return processor::script_to_store(script.text, static_cast<processor::Dialect>(known));
}

Result<std::string> JobClient::call(const client::RouteCall& call) {
  return client::call_route(client_, processor::host::kJobsTopic, call);
}

void JobClient::pause() {
  std::this_thread::sleep_for(std::chrono::milliseconds(pause_ms_));
  pause_ms_ = std::min(pause_ms_ + 5, 100);
}

Result<JobListing> JobClient::list(bool with_scripts, const std::string& job, const std::string& savepoint) {
  const std::string query = fmt::format("scripts={}&job={}&savepoint={}", with_scripts, url_encoded(job),
                                        url_encoded(savepoint));
  TRY_ASSIGN(const std::string body, call({"GET", "/v1/job-details", query}));
  return JsonFields::parse<JobListing>(body);
}

Result<JobDetails> JobClient::find(const std::string& name, bool with_script) {
  TRY_ASSIGN(JobListing found, list(with_script, name));
  if (!found.jobs.empty() && found.jobs[0].name == name) return std::move(found.jobs[0]);
  TRY_ASSIGN(found, list(false));
  std::string names;
  for (const JobDetails& job : found.jobs) names += (names.empty() ? "" : ", ") + job.name;
  return failed(
      fmt::format("there is no job {}; {}", name, names.empty() ? "`weir sql` starts one" : "there are " + names),
      ErrorCode::not_found);
}

Result<JobDetails> JobClient::poll(const JobDetails& job) {
  pause();
  TRY_ASSIGN(JobListing found, list(false, job.name));
  if (!found.jobs.empty() && found.jobs[0].id == job.id) return std::move(found.jobs[0]);
  return failed(fmt::format("job {} was dropped or replaced meanwhile", job.name));
}

Result<JobDetails> JobClient::submit(processor::host::NewJob job, processor::Dialect dialect) {
  std::random_device device;
  const auto draw = [&] { return uint64_t{device()} << 32 | device(); };
  const uint64_t high = draw(), low = draw();
  job.id = Uuid::from_random(high, low).to_string();
  const auto body = call({"POST", "/v1/jobs", fmt::format("wait=false&dialect={}", static_cast<int>(dialect)),
                          JsonWriter().value(job).take()});
  // The script has compiled here, so a node that refuses it is not a usage error.
  if (body.code() == ErrorCode::invalid_argument)
    return failed(fmt::format("job {} is refused by the cluster: {}", job.name, body.error().detail));
  if (!body) return body.error();
  return JsonFields::parse<JobDetails>(*body);
}

Result<processor::host::ReplacementPreview> JobClient::preview_replacement(const processor::host::NewJob& job) {
  const auto body = call({"POST", "/v1/jobs", "replace=true&preview=true", JsonWriter().value(job).take()});
  if (body.code() == ErrorCode::invalid_argument) return failed(body.error().detail);
  if (!body) return body.error();
  return JsonFields::parse<processor::host::ReplacementPreview>(*body);
}

Result<JobDetails> JobClient::replace(const processor::host::NewJob& job, int64_t revision) {
  auto body = call({"POST", "/v1/jobs", fmt::format("wait=false&replace=true&revision={}", revision),
                    JsonWriter().value(job).take()});
  if (body) return JsonFields::parse<JobDetails>(*body);
  // The change that came between may be this one, whose response was lost.
  TRY_ASSIGN(JobDetails now, find(job.name, true));
  if (now.script && now.script->text == processor::hide_passwords(job.sql) && now.revision == revision + 1) return now;
  return body.error();
}

Result<JobDetails> JobClient::change(const JobDetails& job,
                                     const std::optional<processor::host::ResumeOptions>& resume) {
  const auto said = call({"POST", job_path(job) + (resume ? "/resume" : "/pause"),
                          fmt::format("{}&revision={}", job_id_query(job), job.revision),
                          resume ? JsonWriter().value(*resume).take() : ""});
  if (!said && said.code() != ErrorCode::already_exists) return said.error();
  // The change that came between may be this one, whose response was lost.
  TRY_ASSIGN(JobDetails now, poll(job));
  if (!said && (job.handover || now.revision == job.revision || now.paused == resume.has_value())) return said.error();
  return now;
}

Result<JobDetails> JobClient::move(const JobDetails& job, const processor::host::MoveOptions& options) {
  const auto body = call(
      {"POST", job_path(job) + "/move", job_id_query(job) + "&wait=false", JsonWriter().value(options).take()});
  if (body.code() == ErrorCode::not_found && !job.home) return failed("jobs can be moved once all nodes are upgraded");
  if (body.code() == ErrorCode::invalid_argument) return failed(body.error().detail);  // not a usage error
  if (!body) return body.error();
  return JsonFields::parse<JobDetails>(*body);
}

Status JobClient::drop(const JobDetails& job, bool force, int timeout_s) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(timeout_s);
  do {
    const auto said = call({"DELETE", job_path(job), job_id_query(job) + (force ? "&force=true" : "&wait=false")});
    if (!said) return said.code() == ErrorCode::not_found ? Status() : said.error();
    if (const auto left = JsonFields::parse<JobDetails>(*said); !left || !left->paused) return {};
  } while (std::chrono::steady_clock::now() < until);
  TRY_ASSIGN(const JobDetails now, poll(job));
  const auto waits = now.status ? now.status->wait : std::nullopt;
  return failed(
      fmt::format("job {0} has not published its files after {2} s{3}. It is pausing, and is not dropped: try again "
                  "later, or run `weir job resume {1}`; `weir job drop {1} --force` gives the unpublished rows up",
                  job.name, shell_word(job.name), timeout_s, waits ? ": it waits for " + waits->text : ""),
      ErrorCode::request_timed_out);
}

Result<HandoverReply> JobClient::handover(const JobDetails& job, const std::string& step,
                                          const HandoverRequest& request) {
  const auto body = call(
      {"POST", job_path(job) + "/handover/" + step, job_id_query(job), JsonWriter().value(request).take()});
  if (body.code() == ErrorCode::not_found && !job.home)
    return failed("jobs can be handed over once all nodes are upgraded");
  if (body.code() == ErrorCode::invalid_argument) return failed(body.error().detail);  // not a usage error
  if (!body) return body.error();
  return JsonFields::parse<HandoverReply>(*body);
}

Result<std::string> JobClient::bootstrap() {
  TRY_ASSIGN(const wire::MetadataResponse cluster, client_.metadata(std::vector<std::string>()));
  std::string out;
  for (const auto& node : cluster.brokers) out += fmt::format("{}{}:{}", out.empty() ? "" : ",", node.host, node.port);
  return out;
}

Result<WallMillis> JobClient::take_savepoint(const JobDetails& job, const std::string& name, int timeout_s) {
  TRY(call({"POST", job_path(job) + "/savepoints/" + url_encoded(name), job_id_query(job) + "&wait=false"}));
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(timeout_s);
  for (; std::chrono::steady_clock::now() <= until; pause()) {
    TRY_ASSIGN(const JobListing found, list(false, "", name));
    if (found.savepoints.empty()) return failed("savepoint " + name + " was dropped meanwhile");
    const processor::host::SavepointDetails& savepoint = found.savepoints[0];
    if (savepoint.error) return failed(fmt::format("job {}: {}", job.name, *savepoint.error));
    if (savepoint.taken_ms && !savepoint.pending) return *savepoint.taken_ms;
  }
  TRY_ASSIGN(const JobDetails now, poll(job));
  const auto waits = now.status ? now.status->wait : std::nullopt;
  return failed(
      fmt::format("job {} has not taken it after {} s{}. It takes it as soon as it can, so do not drop the job "
                  "yet; an earlier savepoint of this name stays until then",
                  job.name, timeout_s, waits ? ": it waits for " + waits->text : ""),
      ErrorCode::request_timed_out);
}

Status JobClient::drop_savepoint(const std::string& name) {
  TRY(call({"DELETE", "/v1/savepoints/" + url_encoded(name)}));
  return {};
}

}  // namespace weir::cli
