#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "processor/host/table/handover_messages.h"
#include "processor/host/table/job_definition.h"

namespace weir::processor::host {

/// The name of an attempt to hand a job over to Flink is TAG-NUMBER-RANDOM. The attempts of a job share the tag, and
/// are numbered in order, so one that has ended can never begin again.
inline constexpr size_t kAttemptBytes = 32, kAttemptTagBytes = 16;

/// The latest attempt of a job: the value of the key "handover/ID", which the leader of `__weir_jobs` writes. Under the
/// key "hold/ID", any node asks the leader for such a state.
struct JobHandover {
  std::string attempt{};
  HandoverState state = HandoverState::none;
  std::string job{};  // its name, because the record outlives it
  std::string flink_url{}, flink_job{};
  WallMillis time_ms = 0;

  /// Errors: malformed.
  static Result<JobHandover> parse(std::string_view json);
  std::string to_json() const;
  bool is_held() const { return state == HandoverState::held; }
  bool is_committed() const { return state == HandoverState::committed; }
  std::string_view tag() const { return std::string_view(attempt).substr(0, kAttemptTagBytes); }
  /// Empty unless it is committed.
  std::optional<service::JobHandoverView> view() const;

  /// A name for the attempt after this one, which is empty if the job has had none.
  std::string next_attempt(uint64_t new_tag, uint32_t random) const;
  bool may_begin(std::string_view next) const;
  /// Whether `wanted` may take this one's place.
  bool leads_to(const JobHandover& wanted) const;
  /// Whether users may change the job. Errors: already_exists, with the next step.
  Status require_free() const;

  bool operator==(const JobHandover&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("attempt", attempt).field("state", state).field("job", job).field("flink_url", flink_url);
    v.field("flink_job", flink_job).field("time_ms", time_ms);
  }
};

bool is_attempt(std::string_view text);
/// The id of Flink's producers, the beginning of those of its consumers, and their group.
std::string flink_client_id(std::string_view attempt);
/// What stays of a job's last status once Flink runs it.
JobStatus handed_over_status(const JobDefinition& job, const JobStatus& last, const JobHandover& handover);

}  // namespace weir::processor::host
