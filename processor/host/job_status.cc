#include "processor/host/job_status.h"

#include <simdjson.h>
#include <algorithm>

#include <fmt/format.h>

#include "base/text/json_text.h"
#include "base/util/contain.h"
#include "processor/plan/explain.h"
#include "processor/plan/scan_plan.h"
#include "processor/plan/values.h"
#include "processor/sql/passwords.h"
#include "processor/sql/stored_script.h"

namespace weir::processor::host {
namespace {

std::string optional_number(int64_t value, bool known) { return known ? std::to_string(value) : "null"; }

std::optional<int64_t> number(const simdjson::dom::element& e, const char* name) {
  int64_t v = 0;
  return e[name].get(v) == simdjson::SUCCESS ? std::optional(v) : std::nullopt;
}

std::string text(const simdjson::dom::element& e, const char* name) {
  std::string_view v;
  return e[name].get(v) == simdjson::SUCCESS ? std::string(v) : std::string();
}

}  // namespace

std::string status_json(const JobDefinition& job, const processor::JobInfo& info, BrokerId node, WallMillis now) {
  std::string inputs, outputs, warnings, broken = "null";
  for (const std::string& w : info.warnings) warnings += (warnings.empty() ? "" : ",") + json_text(w);
  if (const auto& r = info.broken_record)
    broken = fmt::format("{{\"topic\":{},\"partition\":{},\"from\":{},\"end\":{},\"gone\":{}}}", json_text(r->topic),
                         r->partition, r->offset, r->end_offset, r->gone);
  int64_t watermark = INT64_MAX;
  for (const auto& in : info.inputs) {
    if (in.topic == processor::kValuesTopic) continue;
    watermark = std::min(watermark, in.event_time_watermark_ms);
    for (size_t p = 0; p < in.partitions.size(); ++p) {
      const auto& part = in.partitions[p];
      inputs += fmt::format(
          "{}{{\"topic\":{},\"partition\":{},\"position\":{},\"lag\":{},\"read_ms\":{},\"watermark_ms\":{},\"idle\":{},"
          "\"node\":{}}}",
          inputs.empty() ? "" : ",", json_text(in.topic), p, part.progress.next_offset, part.lag,
          optional_number(part.read_timestamp, part.read_timestamp >= 0),
          optional_number(part.progress.event_time_watermark, part.progress.event_time_watermark != INT64_MIN),
          part.progress.status == processor::PartitionStatus::idle,
          part.scanned_by == kNoBroker ? node : part.scanned_by);
    }
  }
  for (const auto& o : info.outputs) {
    outputs += fmt::format("{}{{\"table\":{},\"topic\":{},\"rows\":{},\"acknowledged\":{},\"refused\":{}}}",
                           outputs.empty() ? "" : ",", json_text(o.table), json_text(o.topic), o.rows, o.acknowledged,
                           o.refused);
  }
  std::string printed;
  for (const std::string& row : info.printed) printed += (printed.empty() ? "" : ",") + json_text(row);
  bool known = watermark != INT64_MIN && watermark != INT64_MAX;
  bool emitted = info.emit_p50_us >= 0;
  return fmt::format(
      "{{\"name\":{},\"id\":{},\"attempt\":{},\"state\":\"{}\",\"since_ms\":{},\"catching_up\":{},\"error\":{},"
      "\"broken_record\":{},\"state_lost\":{},\"waiting_for\":{},\"node\":{},\"updated_ms\":{},\"started_ms\":{},"
      "\"rows_in\":{},\"rows_out\":{},\"late\":{},\"skipped\":{},"
      "\"refused\":{},\"state_bytes\":{},\"keys\":{},\"workers\":{},\"watermark_ms\":{},\"inputs\":[{}],\"outputs\":[{}"
      "],\"printed\":[{}],"
      "\"checkpoints\":{},\"last_checkpoint_ms\":{},"
      "\"last_checkpoint_bytes\":{},\"checkpoint_us\":{},\"emit_p50_us\":{},\"emit_p99_us\":{},"
      "\"state_full\":{},\"warnings\":[{}]}}",
      json_text(info.name), json_text(info.id), job.attempt, processor::job_state_name(info.state), info.since_ms,
      info.catching_up, info.failure.empty() ? "null" : json_text(info.failure), broken, info.state_lost,
      info.waiting_for.empty() ? "null" : json_text(info.waiting_for), node, now, info.started_ms, info.stats.rows_in,
      info.stats.rows_out, info.stats.rows_late, info.stats.rows_skipped, info.stats.rows_refused,
      info.stats.state_bytes, info.stats.groups, info.workers, optional_number(watermark, known), inputs, outputs,
      printed, info.checkpoints, optional_number(info.last_checkpoint_ms, info.last_checkpoint_ms > 0),
      info.last_checkpoint_bytes, info.last_checkpoint_duration.count() / 1000,
      optional_number(info.emit_p50_us, emitted), optional_number(info.emit_p99_us, emitted), info.state_full,
      warnings);
}

std::string failed_status_json(const JobDefinition& job, const std::string& why, BrokerId node, WallMillis now) {
  return fmt::format(
      "{{\"name\":{},\"id\":{},\"attempt\":{},\"state\":\"failed\",\"since_ms\":{},\"error\":{},\"node\":{},\"updated_"
      "ms\":{},"
      "\"inputs\":[],\"outputs\":[]}}",
      json_text(job.name), json_text(job.id), job.attempt, now, json_text(why), node, now);
}

std::map<std::string, int64_t> refused_rows(std::string_view status) {
  std::map<std::string, int64_t> out;
  simdjson::dom::parser parser;
  simdjson::dom::element e;
  simdjson::dom::array outputs;
  if (status.empty() || parser.parse(status.data(), status.size()).get(e) || e["outputs"].get(outputs)) return out;
  for (auto o : outputs)
    if (const auto refused = number(o, "refused"); refused.value_or(0) > 0) out[text(o, "table")] = *refused;
  return out;
}

std::vector<std::string> job_warnings(std::string_view status) {
  std::vector<std::string> out;
  simdjson::dom::parser parser;
  simdjson::dom::element e;
  simdjson::dom::array warnings;
  if (status.empty() || parser.parse(status.data(), status.size()).get(e) || e["warnings"].get(warnings)) return out;
  for (auto w : warnings)
    if (std::string_view sentence; !w.get(sentence)) out.emplace_back(sentence);
  return out;
}

service::JobView job_view(const JobDefinition& job, std::string_view status, WallMillis now) {
  service::JobView v;
  v.name = job.name;
  v.state = "starting";
  v.guarantee = "exactly_once";
  if (job.created_ms > 0) v.created_ms = job.created_ms;
  simdjson::dom::parser parser;
  simdjson::dom::element e;
  if (status.empty() || parser.parse(status.data(), status.size()).get(e) != simdjson::SUCCESS ||
      text(e, "id") != job.id || number(e, "attempt").value_or(0) < job.attempt)
    return v;
  v.state = text(e, "state");
  bool catching_up = false;
  if (v.state == "running" && e["catching_up"].get(catching_up) == simdjson::SUCCESS && catching_up)
    v.state = "backfilling";
  v.since_ms = number(e, "since_ms");
  v.waiting_for = text(e, "waiting_for");
  v.way_forward = way_forward(job, read_outcome(status));
  std::string error = text(e, "error");
  if (!error.empty()) v.error = processor::hide_url_passwords(error);
  if (auto n = number(e, "node")) v.node = static_cast<BrokerId>(*n);
  v.workers = number(e, "workers");
  v.started_ms = number(e, "started_ms");
  v.rows_in = number(e, "rows_in");
  v.rows_out = number(e, "rows_out");
  v.late_rows = number(e, "late");
  v.dropped_rows = number(e, "skipped");
  v.state_bytes = number(e, "state_bytes");
  v.state_keys = number(e, "keys");
  v.watermark_ms = number(e, "watermark_ms");
  v.checkpoints = number(e, "checkpoints");
  v.last_checkpoint_ms = number(e, "last_checkpoint_ms");
  if (auto us = number(e, "checkpoint_us")) v.checkpoint_duration_ms = static_cast<double>(*us) / 1000;
  if (auto us = number(e, "emit_p50_us")) v.emit_p50_ms = static_cast<double>(*us) / 1000;
  if (auto us = number(e, "emit_p99_us")) v.emit_p99_ms = static_cast<double>(*us) / 1000;
  simdjson::dom::array inputs, outputs;
  if (e["inputs"].get(inputs) == simdjson::SUCCESS) {
    for (auto in : inputs) {
      service::JobInputView i;
      i.topic = text(in, "topic");
      i.partition = static_cast<PartitionId>(number(in, "partition").value_or(0));
      i.position = number(in, "position");
      i.lag = number(in, "lag");
      if (auto read = number(in, "read_ms"); i.lag && read)
        i.lag_ms = *i.lag == 0 ? 0 : std::max<int64_t>(0, now - *read);
      if (i.lag) v.lag = v.lag.value_or(0) + *i.lag;
      if (i.lag_ms) v.lag_ms = std::max(v.lag_ms.value_or(0), *i.lag_ms);
      i.watermark_ms = number(in, "watermark_ms");
      bool idle = false;
      i.idle = in["idle"].get(idle) == simdjson::SUCCESS && idle;
      if (auto reader = number(in, "node")) i.node = static_cast<BrokerId>(*reader);
      v.inputs.push_back(std::move(i));
    }
  }
  if (e["outputs"].get(outputs) == simdjson::SUCCESS) {
    for (auto o : outputs) {
      v.output_topic += (v.output_topic.empty() ? "" : ", ") + text(o, "topic");
      if (auto refused = number(o, "refused"); refused.value_or(0) > 0)
        v.refused_rows = v.refused_rows.value_or(0) + *refused;
    }
  }
  return v;
}

namespace {

Result<std::vector<service::JobStepView>> steps_of(const std::string& sql) {
  std::vector<service::JobStepView> out;
  auto job = processor::compile_stored(sql);
  if (!job) return job.error();
  for (processor::PlanStep& s : processor::explain(*job))
    out.push_back({std::move(s.title), std::move(s.details), std::move(s.keeps), std::move(s.inputs)});
  for (size_t n = 0; n < job->nodes.size(); ++n) {
    const auto* scan = job->nodes[n].as<processor::ScanNode>();
    if (!scan) continue;
    const auto input = static_cast<size_t>(scan->input);
    if (job->inputs[input].table.topic == processor::kValuesTopic) continue;
    out[n].topic = job->inputs[input].table.topic;
    const auto plan = processor::scan_plan(*job, input);
    if (plan && plan->filter >= 0 &&
        job->nodes[static_cast<size_t>(plan->filter)].as<processor::CalcNode>()->columns.empty())
      out[static_cast<size_t>(plan->filter)].topic = out[n].topic;
  }
  return out;
}

}  // namespace

Result<std::vector<service::JobStepView>> plan_view(const std::string& sql) {
  return contain("job", [&] { return steps_of(sql); });
}

void RowRates::look(service::JobView& view, WallMillis now) {
  if (!view.rows_in || !view.rows_out) return looks_.clear();
  if (view.state != "running" && view.state != "backfilling") {
    view.rows_in_rate = view.rows_out_rate = 0;
    return looks_.clear();
  }
  bool again = !looks_.empty() && (*view.rows_in < looks_.back().rows_in || *view.rows_out < looks_.back().rows_out ||
                                   now < looks_.back().at);
  if (again) looks_.clear();
  looks_.push_back({now, *view.rows_in, *view.rows_out});
  while (looks_.size() > 2 && looks_[1].at <= now - kSpan) looks_.pop_front();
  double seconds = static_cast<double>(now - looks_.front().at) / 1000;
  if (seconds < 1) return;
  view.rows_in_rate = static_cast<double>(*view.rows_in - looks_.front().rows_in) / seconds;
  view.rows_out_rate = static_cast<double>(*view.rows_out - looks_.front().rows_out) / seconds;
}

}  // namespace weir::processor::host
