#include "processor/host/table/job_handover.h"

#include <charconv>

#include <fmt/format.h>

#include "base/service/flink_clients.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shell_word.h"

namespace weir::processor::host {
namespace {

uint32_t number_of_attempt(std::string_view attempt) {
  uint32_t number = 0;
  if (!attempt.empty()) std::from_chars(&attempt[kAttemptTagBytes + 1], &attempt.back(), number, 16);
  return number;
}

}  // namespace

bool is_attempt(std::string_view text) {
  return text.size() == kAttemptBytes && service::is_of_handover(flink_client_id(text));
}

std::string flink_client_id(std::string_view attempt) {
  return std::string(service::kFlinkClientPrefix).append(attempt);
}

Result<JobHandover> JobHandover::parse(std::string_view json) {
  auto read = JsonFields::parse<JobHandover>(json);
  if (read && is_attempt(read->attempt) && read->state >= HandoverState::held) return read;
  return Error(ErrorCode::malformed, "handover", "attempt and state are needed");
}

std::string JobHandover::to_json() const { return JsonWriter().value(*this).take(); }

std::optional<service::JobHandoverView> JobHandover::view() const {
  if (!is_committed()) return std::nullopt;
  return service::JobHandoverView{flink_url, flink_job, flink_client_id(attempt), time_ms};
}

std::string JobHandover::next_attempt(uint64_t new_tag, uint32_t random) const {
  return fmt::format("{}-{:06x}-{:08x}", attempt.empty() ? fmt::format("{:016x}", new_tag) : std::string(tag()),
                     number_of_attempt(attempt) + 1, random);
}

bool JobHandover::may_begin(std::string_view next) const {
  return !is_held() && !is_committed() && next.starts_with(tag()) &&
         number_of_attempt(next) == number_of_attempt(attempt) + 1;
}

bool JobHandover::leads_to(const JobHandover& wanted) const {
  return wanted.is_held() ? may_begin(wanted.attempt) : is_held() && wanted.attempt == attempt;
}

Status JobHandover::require_free() const {
  if (is_held())
    return Error(ErrorCode::already_exists, "job",
                 "job " + job + " is being handed over to Flink; wait until that has ended");
  if (!is_committed()) return {};
  return Error(
      ErrorCode::already_exists, "job",
      fmt::format("job {} was handed over to Flink at {}. To run it here again, stop Flink's job {}, run "
                  "`weir job drop {}`, and submit its script, which starts afresh and may write its rows again",
                  job, flink_url, flink_job, shell_word(job)));
}

JobStatus handed_over_status(const JobDefinition& job, const JobStatus& last, const JobHandover& handover) {
  JobStatus s{.id = job.id, .state = JobState::handed_over};
  s.name = job.name;
  s.attempt = job.attempt;
  s.since_ms = handover.time_ms;
  if (last.id == job.id) {
    s.rows_in = last.rows_in;
    s.rows_out = last.rows_out;
    s.outputs = last.outputs;
  }
  return s;
}

}  // namespace weir::processor::host
