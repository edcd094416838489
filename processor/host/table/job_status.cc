#include "processor/host/table/job_status.h"

#include <algorithm>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"

namespace weir::processor::host {
namespace {

/// A wait or a warning as any release writes it.
struct StoredNote {
  std::string kind, subject, text;
  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("subject", subject).field("text", text);
  }
};

/// Nothing is known about the subject of an unknown kind, so it is left out.
template <class Note, class Kind>
Note typed_note(Kind kind, const StoredNote& stored) {
  return {kind, kind == Kind::unknown ? "" : stored.subject, stored.text};
}

}  // namespace

void JobStatus::note_fields(JsonWriter& out) const {
  out.field("waiting_for", wait ? std::optional(wait->text) : std::nullopt).field("wait", wait);
  out.field("warnings", service::texts_of(warnings)).field("warning_details", warnings);
}

void JobStatus::note_fields(JsonFields& in) const {
  std::optional<std::string> plain_wait;
  std::vector<std::string> plain_warnings;
  std::optional<StoredNote> stored_wait;
  std::vector<StoredNote> stored_warnings;
  in.field("waiting_for", plain_wait).field("wait", stored_wait);
  in.field("warnings", plain_warnings).field("warning_details", stored_warnings);
  if (!stored_wait && plain_wait) stored_wait = StoredNote{.text = *plain_wait};
  if (stored_warnings.empty())
    for (const std::string& text : plain_warnings) stored_warnings.push_back({.text = text});

  auto& self = const_cast<JobStatus&>(*this);  // as in JsonFields::field()
  if (stored_wait) self.wait = typed_note<service::JobWait>(service::wait_kind_named(stored_wait->kind), *stored_wait);
  for (const StoredNote& stored : stored_warnings)
    self.warnings.push_back(typed_note<service::JobWarning>(service::warning_kind_named(stored.kind), stored));
}

Result<JobStatus> JobStatus::parse(std::string_view json) {
  auto status = JsonFields::parse<JobStatus>(json);
  if (status && !status->id.empty() && status->state != JobState::none) return status;
  return Error(ErrorCode::malformed, "job status", "id and state are needed");
}

std::string JobStatus::to_json() const { return JsonWriter().value(*this).take(); }

service::JobRemedy JobStatus::remedy() const {
  using service::JobRemedy;
  if (state != JobState::failed) return JobRemedy::none;
  if (state_lost) return JobRemedy::drop;
  if (state_full) return JobRemedy::more_memory;
  if (broken) return broken->gone ? JobRemedy::skip_lost : JobRemedy::skip;
  return JobRemedy::retry;
}

JobStatus::Number JobStatus::Input::lag_ms(WallMillis now) const {
  if (lag == 0) return 0;
  if (!lag || !read_ms) return std::nullopt;
  return now - std::clamp<WallMillis>(*read_ms, 0, now);
}

void JobStatus::count_waiting(const service::PartitionEnds& ends) {
  if (state == JobState::finished) return;
  for (Input& input : inputs) {
    const auto end = ends.end_of({input.topic, input.partition});
    if (!end || !input.position) continue;
    if (state == JobState::running && (!end->held_at || *input.position > *end->held_at)) continue;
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
