#pragma once
#include "tools/services/mirror/state/reports.h"

/// Records and offsets that applications have written at the source although the mirror no longer copies them.
namespace weir::mirror {

struct LateWrites {
  std::vector<Incident> found{};  // one of the kind `written` for each topic that has such records; late_commits.h
  bool is_complete = true;        // false if a partition had no leader, or a group no coordinator
};
/// Looks now. The records of open transactions count. Errors also: inconsistent_cluster_id if another cluster responds.
Result<LateWrites> look_for_late_writes(Task& task, client::Client& source);

/// The note of the source's topics that a cutover has left there on purpose, with commas. Nobody watches them.
inline constexpr const char* kLeftOutKey = "sync/left-out";

/// For the rounds: stores the incidents of committed records and of commits. `read_to` remembers how far there are no
/// such records.
Status find_late_writes(Task& task, std::map<TopicPartition, Offset>& read_to);

/// The stored incidents that still matter.
std::vector<Incident> known_late_writes(const State& state);
/// Whole sentences, with the next step.
std::string late_write_text(const Incident& written);

}  // namespace weir::mirror
