#pragma once
#include <cstdint>

namespace weir {

/// A level of the feature `weir.version`: what all nodes of a cluster understand (docs/operate/upgrade.md).
/// Each level is named after the first release that understands it.
using WeirVersion = int16_t;
inline constexpr const char* kWeirVersionFeature = "weir.version";

/// The level of the previous release, 0.6.0. A cluster that was stored at a lower one rises to it before anything
/// serves, so no code asks for this level or a lower one.
inline constexpr WeirVersion kOldestLevel = 6;
/// Release 0.7.0: topics that keep whole histories, steps of a job with their own times, and changes of a running job.
inline constexpr WeirVersion kLevel0_7 = 7;

/// The highest level that this program understands.
inline constexpr WeirVersion kNewestLevel = kLevel0_7;

/// The next step for a user whose request needs a higher level than the cluster has.
inline constexpr const char* kLevelAdvice =
    "upgrade all nodes, and remove weir.version.max if it holds the level; `weir health` names the nodes";

}  // namespace weir
