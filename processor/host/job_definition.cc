#include "processor/host/job_definition.h"

#include <simdjson.h>
#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "base/text/json_text.h"
#include "base/text/shell_word.h"

namespace weir::processor::host {
namespace {

namespace dom = simdjson::dom;

std::string text(const dom::element& e, const char* name) {
  std::string_view v;
  return e[name].get(v) == simdjson::SUCCESS ? std::string(v) : std::string();
}

int64_t number(const dom::element& e, const char* name, int64_t otherwise = 0) {
  int64_t v = 0;
  return e[name].get(v) == simdjson::SUCCESS ? v : otherwise;
}

bool flag(const dom::element& e, const char* name) {
  bool v = false;
  return e[name].get(v) == simdjson::SUCCESS && v;
}

SkippedRecords range(const dom::element& e) {
  return {text(e, "topic"), static_cast<PartitionId>(number(e, "partition")), number(e, "from"), number(e, "end")};
}

}  // namespace

std::string JobDefinition::to_json() const {
  std::string ranges;
  for (const SkippedRecords& s : skip) {
    ranges += fmt::format("{}{{\"topic\":{},\"partition\":{},\"from\":{},\"end\":{}}}", ranges.empty() ? "" : ",",
                          json_text(s.topic), s.partition, s.from, s.end);
  }
  std::string out = fmt::format("{{\"id\":{},\"name\":{},\"sql\":{},\"state\":\"{}\",\"created_ms\":{}", json_text(id),
                                json_text(name), json_text(sql), paused ? "paused" : "running", created_ms);
  if (attempt > 0) out += fmt::format(",\"attempt\":{}", attempt);
  if (revision > 0) out += fmt::format(",\"revision\":{}", revision);
  if (!skip.empty()) out += ",\"skip\":[" + ranges + "]";
  if (ignore_errors) out += ",\"ignore_errors\":true";
  if (skip_lost) out += ",\"skip_lost\":true";
  if (state_bytes_max > 0) out += fmt::format(",\"state_bytes_max\":{}", state_bytes_max);
  return out + "}";
}

Result<JobDefinition> JobDefinition::parse(std::string_view json) {
  dom::parser parser;
  dom::element e;
  JobDefinition d;
  if (parser.parse(json.data(), json.size()).get(e) == simdjson::SUCCESS && e.is_object()) {
    d.id = text(e, "id");
    d.name = text(e, "name");
    d.sql = text(e, "sql");
    d.paused = text(e, "state") == "paused";
    d.created_ms = number(e, "created_ms");
    d.attempt = number(e, "attempt");
    d.revision = number(e, "revision");
    d.ignore_errors = flag(e, "ignore_errors");
    d.skip_lost = flag(e, "skip_lost");
    d.state_bytes_max = number(e, "state_bytes_max");
    dom::array ranges;
    if (e["skip"].get(ranges) == simdjson::SUCCESS)
      for (dom::element r : ranges) d.skip.push_back(range(r));
  }
  if (d.id.empty() || d.name.empty() || d.sql.empty())
    return Error(ErrorCode::malformed, "job definition", "id, name and sql are needed");
  return d;
}

bool JobDefinition::older_than(const JobDefinition& other) const {
  return id == other.id && std::pair(attempt, revision) < std::pair(other.attempt, other.revision);
}

std::string dropped_job(const wire::RecordView& record) {
  for (const wire::RecordHeaderView& h : record.headers())
    if (h.key == kDroppedJobHeader && h.value) return std::string(as_string(*h.value));
  return {};
}

JobOutcome read_outcome(std::string_view status) {
  JobOutcome out;
  dom::parser parser;
  dom::element e, broken;
  if (status.empty() || parser.parse(status.data(), status.size()).get(e) != simdjson::SUCCESS || !e.is_object())
    return out;
  out.id = text(e, "id");
  out.state = text(e, "state");
  out.error = text(e, "error");
  out.attempt = number(e, "attempt");
  out.state_lost = flag(e, "state_lost");
  out.state_full = flag(e, "state_full");
  if (e["broken_record"].get(broken) == simdjson::SUCCESS && broken.is_object()) {
    out.broken = range(broken);
    out.gone = flag(broken, "gone");
  }
  return out;
}

JobDefinition paused(JobDefinition job) {
  job.paused = true;
  ++job.revision;
  return job;
}

Result<JobDefinition> resumed(JobDefinition job, const JobOutcome& outcome, const ResumeOptions& options) {
  auto refuse = [&](const std::string& why) {
    return Error(ErrorCode::invalid_argument, "job", "job " + job.name + " " + why);
  };
  job.paused = false;
  ++job.revision;
  if (!outcome.ends(job)) {
    if (options.any()) return refuse("has not failed: there is nothing to get past");
    return job;
  }
  if (outcome.state == "finished") return refuse("has finished");
  if (options.skip > 0 || options.continue_at) {
    if (!outcome.broken || outcome.gone)
      return refuse("did not fail at a record that could be left out: " + outcome.error);
    SkippedRecords range = *outcome.broken;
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
  job.skip_lost |= options.skip_lost;
  if (options.state_bytes_max > 0) job.state_bytes_max = options.state_bytes_max;
  job.attempt = outcome.attempt + 1;
  return job;
}

std::string way_forward(const JobDefinition& job, const JobOutcome& outcome) {
  if (outcome.state != "failed") return {};
  const std::string resume = "`weir job resume " + shell_word(job.name);
  if (outcome.state_lost)
    return "`weir job drop " + shell_word(job.name) +
           "` removes it. Its script can then start again, also from another savepoint.";
  if (outcome.state_full) return resume + " --state-bytes-max SIZE` continues with more memory; no record is lost.";
  if (outcome.gone) return resume + " --skip-lost` continues with what is left.";
  if (outcome.broken) {
    return fmt::format("{0} --skip 1` leaves that record out, {0} --ignore-errors` every one that breaks the job.",
                       resume);
  }
  return resume + "` tries again from the last checkpoint.";
}

}  // namespace weir::processor::host
