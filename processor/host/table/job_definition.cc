#include "processor/host/table/job_definition.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include <fmt/format.h>

#include "base/text/base64.h"
#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shell_word.h"
#include "processor/host/table/script_fields.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor::host {

void JobDefinition::keep_passwords_apart() {
  std::string shown = script_to_store(hide_passwords(script_as_written(sql)), marked_dialect(sql));
  if (shown != sql) secret_sql = std::exchange(sql, std::move(shown));
}

std::string JobDefinition::to_json() const {
  JsonWriter w;
  w.begin_object().field("id", id).field("name", name);
  write_script(w, sql, owner);
  w.field("state", paused ? "paused" : "running").field("created_ms", created_ms);
  if (attempt > 0) w.field("attempt", attempt);
  if (revision > 0) w.field("revision", revision);
  if (!skip.empty()) w.field("skip", skip);
  if (ignore_errors) w.field("ignore_errors", true);
  if (skip_lost) w.field("skip_lost", true);
  if (skip_lost_drafts) w.field("skip_lost_drafts", true);
  if (state_bytes_max > 0) w.field("state_bytes_max", state_bytes_max);
  if (spread) w.field("spread", true);
  std::string secret;
  append_base64(secret, secret_sql);  // keeps it off the screen of an operator who reads the topic
  if (!secret.empty()) w.field("secret", secret);
  std::string replaced_secret;
  append_base64(replaced_secret, replaced_secret_sql);
  if (replacements > 0) w.field("replacements", replacements).field("replaced_sql", replaced_sql);
  if (!replaced_secret.empty()) w.field("replaced_secret", replaced_secret);
  return w.end_object().take();
}

Result<JobDefinition> JobDefinition::parse(std::string_view json) {
  JobDefinition d;
  std::string state, secret, replaced_secret;
  ScriptFields script;
  (void)JsonFields::parse(json, JsonFields::Check::none, [&](JsonFields& r) {
    script.fields(r);
    r.field("id", d.id).field("name", d.name).field("state", state);
    r.field("created_ms", d.created_ms).field("attempt", d.attempt).field("revision", d.revision).field("skip", d.skip);
    r.field("ignore_errors", d.ignore_errors)
        .field("skip_lost", d.skip_lost)
        .field("skip_lost_drafts", d.skip_lost_drafts);
    r.field("state_bytes_max", d.state_bytes_max).field("spread", d.spread).field("secret", secret);
    r.field("replacements", d.replacements)
        .field("replaced_sql", d.replaced_sql)
        .field("replaced_secret", replaced_secret);
  });
  d.paused = state == "paused";
  TRY(script.read(d.sql, d.owner));
  if (d.id.empty() || d.name.empty() || d.sql.empty() || !decode_base64(secret, d.secret_sql) ||
      !decode_base64(replaced_secret, d.replaced_secret_sql))
    return Error(ErrorCode::malformed, "job definition", "id, name and sql are needed");
  return d;
}

bool JobDefinition::older_than(const JobDefinition& other) const {
  if (id != other.id) return false;
  // Only a replacement changes the script or the owner.
  if (replacements == other.replacements && (whole_sql() != other.whole_sql() || owner != other.owner)) return true;
  return std::tie(replacements, attempt, revision) < std::tie(other.replacements, other.attempt, other.revision);
}

std::string dropped_job(const wire::RecordView& record) {
  for (const wire::RecordHeaderView& h : record.headers())
    if (h.key == kDroppedJobHeader && h.value) return std::string(as_string(*h.value));
  return {};
}

JobDefinition paused(JobDefinition job) {
  job.paused = true;
  ++job.revision;
  return job;
}

JobDefinition replaced(JobDefinition job, const JobDefinition& wanted) {
  job.replaced_sql = std::exchange(job.sql, wanted.sql);
  job.replaced_secret_sql = std::exchange(job.secret_sql, wanted.secret_sql);
  job.owner = wanted.owner;
  ++job.replacements;
  ++job.revision;
  return job;
}

JobDefinition before_replacement(JobDefinition job) {
  job.sql = std::exchange(job.replaced_sql, {});
  job.secret_sql = std::exchange(job.replaced_secret_sql, {});
  --job.replacements;
  return job;
}

Result<JobDefinition> resumed(JobDefinition job, const JobStatus& status, const ResumeOptions& options) {
  auto refuse = [&](const std::string& why) {
    return Error(ErrorCode::invalid_argument, "job", "job " + job.name + " " + why);
  };
  job.paused = false;
  ++job.revision;
  // It may be waiting for unpublished files that are gone for good.
  const bool gives_up = options.skip_lost && job.owns(status) && status.state == JobState::starting && status.wait &&
                        status.files && status.files->pending_rows > 0;
  if (!job.has_ended(status) && !gives_up) {
    if (options.any()) return refuse("has not failed: there is nothing to get past");
    return job;
  }
  if (status.state == JobState::finished) return refuse("has finished");
  if (options.skip > 0 || options.continue_at) {
    if (!status.broken || status.broken->gone)
      return refuse("did not fail at a record that could be left out; `weir job show " + shell_word(job.name) +
                    "` has its error");
    SkippedRecords range = status.broken->range;
    range.end = std::max(range.end, range.from + options.skip);
    if (options.continue_at) {
      if (*options.continue_at <= range.from)
        return refuse(fmt::format("has read {}/{} up to offset {}; it can only continue behind it", range.topic,
                                  range.partition, range.from));
      range.end = *options.continue_at;
    }
    // Adjacent ranges are merged, so that a topic full of broken records does not make an endless list.
    auto before = std::find_if(job.skip.begin(), job.skip.end(), [&](const SkippedRecords& s) {
      return s.topic == range.topic && s.partition == range.partition && s.from <= range.from && s.end >= range.from;
    });
    if (before == job.skip.end())
      job.skip.push_back(range);
    else
      before->end = std::max(before->end, range.end);
  }
  job.ignore_errors |= options.ignore_errors;
  (gives_up ? job.skip_lost_drafts : job.skip_lost) |= options.skip_lost;
  if (options.state_bytes_max > 0) job.state_bytes_max = options.state_bytes_max;
  job.attempt = status.attempt + 1;
  return job;
}

std::string way_forward(const std::string& name, const JobStatus& status) {
  using service::JobRemedy;
  const std::string resume = "`weir job resume " + shell_word(name);
  switch (status.remedy()) {
    case JobRemedy::drop:
      return "`weir job drop " + shell_word(name) +
             "` removes it. Its script can then start again, also from another savepoint.";
    case JobRemedy::more_memory:
      return resume + " --state-bytes-max SIZE` continues with more memory; no record is lost.";
    case JobRemedy::skip_lost:
      return resume + " --skip-lost` continues with what is left; the results then lack the records that are gone.";
    case JobRemedy::skip:
      return fmt::format(
          "To get past all such records, start its script again from a savepoint, with "
          "'errors.deadletterqueue.topic.name' to keep them, or an option such as 'json.ignore-parse-errors' to "
          "discard them. As a last choice, {0} --skip 1` discards this record, and {0} --ignore-errors` every one "
          "that breaks the job.",
          resume);
    case JobRemedy::retry:
      return resume + "` tries again from the last checkpoint.";
    case JobRemedy::none:
      break;
  }
  return {};
}

}  // namespace weir::processor::host
