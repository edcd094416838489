#pragma once
#include <cstdint>

namespace weir {

/// A level of the feature `weir.version`: what all nodes of a cluster understand (docs/operate/upgrade.md).
/// Each level is named after the first release that understands it.
using WeirVersion = int16_t;
inline constexpr const char* kWeirVersionFeature = "weir.version";

/// Releases 0.1.0 and 0.1.1.
inline constexpr WeirVersion kLevel0_1 = 1;
/// Release 0.2.0: users, ACLs and quotas; planned moves; the facts for the diagnosis; a savepoint that stays until its
/// successor is taken; SQL dialect 2.
inline constexpr WeirVersion kLevel0_2 = 2;
/// Release 0.3.0: owner and dialect are fields of the stored records; SQL dialect 3; the schema registry.
inline constexpr WeirVersion kLevel0_3 = 3;
/// Release 0.4.0: a mirror's pattern may leave topics out. Older releases refuse the log directory from this level on.
inline constexpr WeirVersion kLevel0_4 = 4;
/// Release 0.5.0: the metadata holds each partition's history; the SQL that a monitor of a log needs.
inline constexpr WeirVersion kLevel0_5 = 5;
/// Release 0.6.0: jobs that count late records, rules that judge each window, and tiers.
inline constexpr WeirVersion kLevel0_6 = 6;
/// Release 0.7.0: a topic that keeps the whole histories of its entities.
inline constexpr WeirVersion kLevel0_7 = 7;

/// The highest level that this program understands. It works at every lower one, too.
inline constexpr WeirVersion kNewestLevel = kLevel0_7;

/// The next step for a user whose request needs a higher level than the cluster has.
inline constexpr const char* kLevelAdvice =
    "upgrade all nodes, and remove weir.version.max if it holds the level; `weir health` names the nodes";

}  // namespace weir
