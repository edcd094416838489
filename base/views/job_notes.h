#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// What a job says about itself besides its figures: what it waits for, its warnings, and what gets it past a failure.
///
/// Code decides by the kind. `name` comes from the job's script or the cluster, so everybody who sees the job
/// may see it. A text is for people, and may quote records and other systems; Sight::hide_texts() says who sees it.
/// The kind `unknown` stands for a status from a release that has no kinds, or more than this one.
namespace weir::service {

/// The comments say what `name` holds.
enum class WaitKind : uint8_t {
  unknown,
  topic,           // the input topic that does not exist
  topics,          // a list of input topics
  topic_pattern,   // the pattern
  first_record,    // the partition
  file_check,      // the table
  table_copy,      // the table
  input_table,     // the table whose database or files cannot be read
  lookup,          // the table
  lookup_retry,    // the table
  registry,        // the registry's subject
  sink,            // the table
  outputs,         // none
  stalled_output,  // the output's topic
  long_step,       // none
  move,            // the partition of its new home
  handover,        // none
  owner_right,     // the owner
  safe_mode,       // the node
};
std::string_view name_of(WaitKind kind);
WaitKind wait_kind_named(std::string_view name);

struct JobWait {
  WaitKind kind = WaitKind::unknown;
  std::string name{};
  std::string text{};  // continues "The job waits for"

  /// A wait whose text is its summary.
  static JobWait of(WaitKind kind, std::string name = {});
  /// What may stand in for the text anywhere, also in a metric's label.
  std::string summary() const;
  bool operator==(const JobWait&) const = default;

  template <class V>
  void fields(V& v) const {
    v.field("kind", name_of(kind)).field("subject", name).field("text", text);
  }
};

/// Whether summary() can have made this label. Releases up to 0.3.0 stored series with the whole text instead.
bool is_wait_summary(std::string_view label);
/// Empty if the job does not wait.
std::string text_of(const std::optional<JobWait>& wait);

enum class WarningKind : uint8_t {
  unknown,
  job,   // Weir's own words about the script or the run; it has no name
  sink,  // the name is the table's
};
std::string_view name_of(WarningKind kind);
WarningKind warning_kind_named(std::string_view name);

/// Something that a job's user should know although the job has not failed.
struct JobWarning {
  WarningKind kind = WarningKind::unknown;
  std::string name{};
  std::string text{};
  bool operator==(const JobWarning&) const = default;

  template <class V>
  void fields(V& v) const {
    v.field("kind", name_of(kind)).field("subject", name).field("text", text);
  }
};
std::vector<std::string> texts_of(const std::vector<JobWarning>& warnings);

/// What gets a job past its failure.
enum class JobRemedy : uint8_t { none, retry, skip, skip_lost, more_memory, drop };
std::string_view name_of(JobRemedy remedy);

}  // namespace weir::service
