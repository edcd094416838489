#include "processor/host/job_status.h"

#include <algorithm>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"

namespace weir::processor::host {

Result<JobStatus> JobStatus::parse(std::string_view json) {
  auto status = JsonFields::parse<JobStatus>(json);
  if (status && !status->id.empty() && !status->state.empty()) return status;
  return Error(ErrorCode::malformed, "job status", "id and state are needed");
}

std::string JobStatus::to_json() const { return JsonWriter().value(*this).take(); }

JobStatus::Number JobStatus::Input::lag_ms(WallMillis now) const {
  if (lag == 0) return 0;
  if (!lag || !read_ms) return std::nullopt;
  return now - std::clamp<WallMillis>(*read_ms, 0, now);
}

void JobStatus::count_waiting(const service::PartitionEnds& ends) {
  if (state == "finished") return;
  for (Input& input : inputs) {
    const auto end = ends.end_of({input.topic, input.partition});
    if (!end || !input.position) continue;
    if (state == "running" && (!end->held_at || *input.position > *end->held_at)) continue;
    input.lag = std::max<int64_t>(
        0, std::min(end->high_watermark, input.end_offset.value_or(INT64_MAX)) - *input.position);
  }
}

JobStatus::Number JobStatus::lag() const {
  Number sum;
  for (const Input& input : inputs)
    if (input.lag) sum = sum.value_or(0) + *input.lag;
  return sum;
}

JobStatus::Number JobStatus::lag_ms(WallMillis now) const {
  Number most;
  for (const Input& input : inputs) most = std::max(most, input.lag_ms(now));
  return most;
}

std::map<std::string, int64_t> JobStatus::refused_rows() const {
  std::map<std::string, int64_t> out;
  for (const Output& output : outputs)
    if (output.refused > 0) out[output.table] = *output.refused;
  return out;
}

}  // namespace weir::processor::host
