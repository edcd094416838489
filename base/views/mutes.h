#pragma once
#include <optional>
#include <span>

#include "base/views/problems.h"

/// What a mute does to a problem. The nodes and the commands, which find some problems themselves, share these rules.
namespace weir::service {

/// How much the problem covers or has lost. None if its value `n` counts attempts, which add up while nothing changes.
std::optional<int64_t> extent_of(const ProblemView& problem);

/// Turns the problem into a note if one of the mutes names it and holds. A mute does not hold if the severity has
/// risen or the extent has doubled; for a critical problem, any growth is enough.
void apply_mutes(ProblemView& problem, std::span<const MuteView> mutes);
/// Turns the problem into a note, whatever the mute names.
void cover(ProblemView& problem, const MuteView& mute);
/// Gives the problem its own severity, and says that it is worse than its mute allows.
void bring_back(ProblemView& problem);

}  // namespace weir::service
