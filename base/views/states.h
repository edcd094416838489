#pragma once
#include <cstdint>
#include <string_view>

/// The states of jobs and groups. Code compares the values; the names are for people, and for JSON and the wire.
namespace weir::service {

enum class JobState : uint8_t {
  none,  // no node has reported on the job
  created,
  starting,
  running,
  backfilling,  // only in a view: it runs, and reads what its inputs had at its start
  paused,
  stopped,  // by safe mode, or for lack of a right
  failed,
  finished,
  handed_over,
  dropped,
};
std::string_view name_of(JobState state);
bool parse_name(std::string_view name, JobState& out);

/// Why a group does not keep up.
enum class BacklogKind : uint8_t { behind, catching_up, stopped, idle, ahead };
std::string_view name_of(BacklogKind kind);
bool parse_name(std::string_view name, BacklogKind& out);

/// Says more about BacklogKind::behind and BacklogKind::stopped.
enum class BacklogCause : uint8_t {
  none,
  unread,
  stuck,
  rebalancing,
  rejoining,
  overrunning,
  timed_out,
  hung,
  failed,
  silent,
  retention,
};
std::string_view name_of(BacklogCause cause);
bool parse_name(std::string_view name, BacklogCause& out);

}  // namespace weir::service
