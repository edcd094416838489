#pragma once
#include "tools/admin/copy/catalog.h"
#include "tools/services/mirror/state/reports.h"

/// Offsets that consumers have committed at the source although the mirror no longer copies them.
namespace weir::mirror {

inline constexpr const char* kLateCommit = "committed";

/// The partitions in which a group has moved at the source since the cutover, and would read records again here.
/// `from` is its offset here, and `end` that at the source. `here` is asked only if a group has moved.
Result<std::vector<Incident>> late_commits(const State& state, const copy::Groups& source,
                                           const std::function<Result<copy::Groups>()>& here);
/// The same for the groups as they are now. Precondition: `source` is the mirror's source.
Result<std::vector<Incident>> look_for_late_commits(Task& task, client::Client& source);

/// The change after which exactly these are stored.
Change late_commits_change(const State& state, const std::vector<Incident>& found);
/// Whole sentences, with the next step.
std::string late_commit_text(const Incident& committed);

}  // namespace weir::mirror
