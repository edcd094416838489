#include "base/views/states.h"

#include <iterator>
#include <utility>

#include "base/text/enum_names.h"

namespace weir::service {
namespace {

constexpr std::string_view kJobStateNames[] = {"",        "created", "starting", "running",     "backfilling", "paused",
                                               "stopped", "failed",  "finished", "handed_over", "dropped"};
static_assert(std::size(kJobStateNames) == std::to_underlying(JobState::dropped) + 1);
constexpr std::string_view kBacklogKindNames[] = {"behind", "catching_up", "stopped", "idle", "ahead"};
static_assert(std::size(kBacklogKindNames) == std::to_underlying(BacklogKind::ahead) + 1);
constexpr std::string_view kBacklogCauseNames[] = {"",          "unread",      "stuck",     "rebalancing",
                                                   "rejoining", "overrunning", "timed_out", "hung",
                                                   "failed",    "silent",      "retention"};
static_assert(std::size(kBacklogCauseNames) == std::to_underlying(BacklogCause::retention) + 1);

}  // namespace

std::string_view name_of(JobState state) { return kJobStateNames[std::to_underlying(state)]; }
bool parse_name(std::string_view name, JobState& out) { return parse_enum(kJobStateNames, name, out); }

std::string_view name_of(BacklogKind kind) { return kBacklogKindNames[std::to_underlying(kind)]; }
bool parse_name(std::string_view name, BacklogKind& out) { return parse_enum(kBacklogKindNames, name, out); }

std::string_view name_of(BacklogCause cause) { return kBacklogCauseNames[std::to_underlying(cause)]; }
bool parse_name(std::string_view name, BacklogCause& out) { return parse_enum(kBacklogCauseNames, name, out); }

}  // namespace weir::service
