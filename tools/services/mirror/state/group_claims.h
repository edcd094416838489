#pragma once
#include "tools/admin/copy/catalog.h"
#include "tools/services/mirror/state/state.h"

/// Which side owns a group's offsets in a topic. The source does, until the group commits on the copy. If it commits at
/// the source again after that, both sides claim it, and only a person can tell which is right. Pure.
namespace weir::mirror {

using GroupAndTopic = std::pair<std::string, std::string>;
using PartitionOffsets = std::map<PartitionId, Offset>;

/// A group has committed on the copy of a topic.
struct GroupClaim {
  std::set<PartitionId> partitions{};  // in which it has offsets of its own here
  PartitionOffsets source{};           // where it stood at the source before that
  bool contested = false;              // it has committed at the source since
  bool operator==(const GroupClaim&) const = default;
};
using GroupClaims = std::map<GroupAndTopic, GroupClaim>;

GroupClaims stored_claims(const State& state);
Change claims_change(const State& state, const GroupClaims& claims);

/// What a sync round has found and left.
struct Sighting {
  PartitionOffsets source{}, written{};
  PartitionOffsets inherited{};  // what was here already, if no round before this one is known
};
using Sightings = std::map<GroupAndTopic, Sighting>;

/// The offsets of each group in each topic.
std::map<GroupAndTopic, PartitionOffsets> offsets_by_topic(const copy::Groups& groups);

/// Gives the claim as it is now, or nothing if the source owns the group. `last` is null if the last round is unknown.
std::optional<GroupClaim> next_claim(std::optional<GroupClaim> claim, const Sighting* last,
                                     const PartitionOffsets& source, const PartitionOffsets& here);

/// Takes out the offsets that this side owns. Contested ones stay in: the coordinator takes those that have passed its
/// own, unless the group has members here, and that ends the contest.
void leave_out_claimed(copy::Groups& groups, const GroupClaims& claims);

/// A clause about a contested group, with the remedy.
std::string contest_text(const GroupAndTopic& contested);

}  // namespace weir::mirror
