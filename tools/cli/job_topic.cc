#include "tools/cli/job_topic.h"

#include <simdjson.h>
#include <algorithm>

#include "base/text/json_writer.h"
#include "tools/cli/session.h"

namespace weir::cli {
namespace {

namespace dom = simdjson::dom;

std::string text_of(const dom::object& o, std::string_view key) {
  std::string_view v;
  return o[key].get(v) == simdjson::SUCCESS ? std::string(v) : "";
}

std::optional<int64_t> number_of(const dom::object& o, std::string_view key) {
  int64_t v = 0;
  double d = 0;
  if (o[key].get(v) == simdjson::SUCCESS) return v;
  if (o[key].get(d) == simdjson::SUCCESS) return static_cast<int64_t>(d);
  return std::nullopt;
}

}  // namespace

std::optional<JobStatus> JobStatus::parse(std::string_view json) {
  dom::parser parser;
  dom::object o;
  if (parser.parse(json.data(), json.size()).get(o) != simdjson::SUCCESS) return std::nullopt;
  JobStatus s;
  s.json = json;
  s.id = text_of(o, "id");
  s.state = text_of(o, "state");
  s.error = text_of(o, "error");
  s.waiting_for = text_of(o, "waiting_for");
  s.attempt = number_of(o, "attempt").value_or(0);
  if (o["catching_up"].get(s.catching_up) != simdjson::SUCCESS) s.catching_up = false;
  s.since_ms = number_of(o, "since_ms");
  s.node = number_of(o, "node");
  s.updated_ms = number_of(o, "updated_ms");
  s.rows_in = number_of(o, "rows_in");
  s.rows_out = number_of(o, "rows_out");
  s.late = number_of(o, "late");
  s.skipped = number_of(o, "skipped");
  s.refused = number_of(o, "refused");
  s.state_bytes = number_of(o, "state_bytes");
  s.keys = number_of(o, "keys");
  s.workers = number_of(o, "workers");
  s.watermark_ms = number_of(o, "watermark_ms");
  s.checkpoints = number_of(o, "checkpoints");
  s.last_checkpoint_ms = number_of(o, "last_checkpoint_ms");
  s.last_checkpoint_bytes = number_of(o, "last_checkpoint_bytes");
  s.emit_p50_us = number_of(o, "emit_p50_us");
  s.emit_p99_us = number_of(o, "emit_p99_us");
  dom::array list;
  if (o["inputs"].get(list) == simdjson::SUCCESS) {
    for (dom::element e : list) {
      dom::object i;
      if (e.get(i) == simdjson::SUCCESS) {
        s.inputs.push_back({text_of(i, "topic"), number_of(i, "partition").value_or(0), number_of(i, "position"),
                            number_of(i, "lag"), number_of(i, "watermark_ms"), number_of(i, "read_ms"),
                            number_of(i, "node")});
      }
    }
  }
  if (o["outputs"].get(list) == simdjson::SUCCESS) {
    for (dom::element e : list) {
      dom::object i;
      if (e.get(i) == simdjson::SUCCESS)
        s.outputs.push_back(
            {text_of(i, "topic"), number_of(i, "rows"), number_of(i, "acknowledged"), number_of(i, "refused")});
    }
  }
  if (dom::array printed; o["printed"].get(printed) == simdjson::SUCCESS)
    for (dom::element e : printed)
      if (std::string_view row; e.get(row) == simdjson::SUCCESS) s.printed.emplace_back(row);
  if (s.id.empty() || s.state.empty()) return std::nullopt;
  return s;
}

std::optional<int64_t> JobStatus::lag() const {
  std::optional<int64_t> sum;
  for (const Input& i : inputs) {
    if (i.lag) sum = sum.value_or(0) + *i.lag;
  }
  return sum;
}

std::optional<int64_t> JobStatus::lag_ms(WallMillis now) const {
  std::optional<int64_t> most;
  for (const Input& i : inputs) {
    if (!i.lag || (*i.lag > 0 && !i.read_ms)) continue;
    most = std::max(most.value_or(0), *i.lag == 0 ? 0 : now - *i.read_ms);
  }
  return most;
}

void JobTopic::take(const wire::RecordView& record) {
  if (!record.key) return;
  std::string key(as_string(*record.key));
  auto rest = [&](std::string_view prefix) { return key.substr(prefix.size()); };
  if (key.starts_with("job/")) {
    const JobDefinition* now = definition(rest("job/"));
    const std::string dropped = record.value ? "" : processor::host::dropped_job(record);
    if (!record.value && now && (dropped.empty() || dropped == now->id))
      definitions_.erase(rest("job/"));
    else if (!record.value)
      return;  // it drops an earlier job of this name
    else if (auto d = JobDefinition::parse(as_string(*record.value)))
      definitions_[rest("job/")] = std::move(*d);
  } else if (key.starts_with("status/")) {
    if (!record.value)
      statuses_.erase(rest("status/"));
    else if (auto s = JobStatus::parse(as_string(*record.value)))
      statuses_[rest("status/")] = std::move(*s);
  } else if (key.starts_with("savepoint/")) {
    if (!record.value)
      savepoints_.erase(rest("savepoint/"));
    else if (auto s = processor::host::JobSavepoint::parse(as_string(*record.value)))
      savepoints_[rest("savepoint/")] = std::move(*s);
  }
}

const processor::host::JobSavepoint* JobTopic::savepoint(const std::string& name) const {
  auto it = savepoints_.find(name);
  return it == savepoints_.end() ? nullptr : &it->second;
}

Status JobTopic::request_savepoint(const std::string& name, const JobDefinition& job) {
  processor::host::JobSavepoint wanted;
  wanted.job = job.name, wanted.job_id = job.id;
  savepoints_[name] = wanted;
  return write({"savepoint/" + name, wanted.to_json(), wall_now_ms(), {}});
}

Status JobTopic::drop_savepoint(const std::string& name) {
  return write({"savepoint/" + name, std::nullopt, wall_now_ms(), {}});
}

const JobDefinition* JobTopic::definition(const std::string& name) const {
  auto it = definitions_.find(name);
  return it == definitions_.end() ? nullptr : &it->second;
}

const JobStatus* JobTopic::status(const JobDefinition& definition) const {
  auto it = statuses_.find(definition.name);
  if (it == statuses_.end() || it->second.id != definition.id || it->second.attempt < definition.attempt)
    return nullptr;
  return &it->second;
}

Status JobTopic::put(const JobDefinition& definition) {
  return write({"job/" + definition.name, definition.to_json(), wall_now_ms(), {}});
}

Status JobTopic::drop(const std::string& name) {
  client::OutRecord record{"job/" + name, std::nullopt, wall_now_ms(), {}};
  if (const JobDefinition* job = definition(name))
    record.headers.emplace_back(processor::host::kDroppedJobHeader, job->id);
  return write(record);
}

}  // namespace weir::cli
