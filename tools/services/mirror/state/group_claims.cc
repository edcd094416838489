#include "tools/services/mirror/state/group_claims.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/text/shell_word.h"
#include "base/util/check.h"

namespace weir::mirror {
namespace {

constexpr std::string_view kClaimPrefix = "group/";

struct ClaimNote {
  std::vector<int64_t> partitions{}, source_partitions{}, source_offsets{};
  bool contested = false;

  void fields(auto& v) const {
    v.field("partitions", partitions).field("source_partitions", source_partitions);
    v.field("source_offsets", source_offsets).field("contested", contested);
  }
};

std::string claim_key(const GroupAndTopic& of) { return fmt::format("{}{}/{}", kClaimPrefix, of.second, of.first); }

std::optional<Offset> offset_of(const PartitionOffsets& offsets, PartitionId partition) {
  const auto found = offsets.find(partition);
  return found == offsets.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace

GroupClaims stored_claims(const State& state) {
  GroupClaims out;
  for (auto at = state.notes.lower_bound(std::string(kClaimPrefix));
       at != state.notes.end() && at->first.starts_with(kClaimPrefix); ++at) {
    const std::string names = at->first.substr(kClaimPrefix.size());
    const size_t slash = names.find('/');
    const auto note = JsonFields::parse<ClaimNote>(at->second);
    if (slash == std::string::npos || !note) continue;
    GroupClaim& claim = out[{names.substr(slash + 1), names.substr(0, slash)}];
    claim.contested = note->contested;
    for (const int64_t partition : note->partitions) claim.partitions.insert(static_cast<PartitionId>(partition));
    for (size_t i = 0; i < std::min(note->source_partitions.size(), note->source_offsets.size()); ++i)
      claim.source[static_cast<PartitionId>(note->source_partitions[i])] = note->source_offsets[i];
  }
  return out;
}

Change claims_change(const State& state, const GroupClaims& claims) {
  const GroupClaims stored = stored_claims(state);
  Change change;
  for (const auto& [of, claim] : stored)
    if (!claims.contains(of)) change.notes[claim_key(of)] = std::nullopt;
  for (const auto& [of, claim] : claims) {
    CHECK(!claim.partitions.empty(), "a claim has an offset of its own", of.second);
    if (stored.contains(of) && stored.at(of) == claim) continue;
    ClaimNote note{.partitions = {claim.partitions.begin(), claim.partitions.end()}, .contested = claim.contested};
    for (const auto& [partition, offset] : claim.source) {
      note.source_partitions.push_back(partition);
      note.source_offsets.push_back(offset);
    }
    change.notes[claim_key(of)] = JsonWriter().value(note).take();
  }
  return change;
}

std::map<GroupAndTopic, PartitionOffsets> offsets_by_topic(const copy::Groups& groups) {
  std::map<GroupAndTopic, PartitionOffsets> out;
  for (const auto& [name, group] : groups)
    for (const auto& [tp, position] : group.offsets) out[{name, tp.topic}][tp.partition] = position.offset;
  return out;
}

std::optional<GroupClaim> next_claim(std::optional<GroupClaim> claim, const Sighting* last,
                                     const PartitionOffsets& source, const PartitionOffsets& here) {
  for (const auto& [partition, offset] : here) {
    if (!last || offset_of(last->written, partition) == offset) continue;
    // Nothing tells whether an inherited offset is older or newer than the source's last commit.
    if (!claim)
      claim = GroupClaim{.source = last->source, .contested = offset_of(last->inherited, partition) == offset};
    claim->partitions.insert(partition);
  }
  if (!claim) return claim;
  // A claim ends where the offset is deleted here, and where it agrees with one that the mirror has sent.
  std::erase_if(claim->partitions, [&](PartitionId partition) {
    const auto own = offset_of(here, partition);
    return !own || own == offset_of(source, partition) ||
           (claim->contested && last && own == offset_of(last->written, partition));
  });
  if (claim->partitions.empty()) return std::nullopt;
  // An offset that has expired at the source is no commit.
  for (const auto& [partition, offset] : source) claim->contested |= offset_of(claim->source, partition) != offset;
  return claim;
}

void leave_out_claimed(copy::Groups& groups, const GroupClaims& claims) {
  for (const auto& [of, claim] : claims) {
    const auto group = groups.find(of.first);
    if (claim.contested || group == groups.end()) continue;
    for (const PartitionId partition : claim.partitions) group->second.offsets.erase({of.second, partition});
  }
}

std::string contest_text(const GroupAndTopic& contested) {
  return fmt::format(
      "it has read the copy of {} and seems to have committed at the source since, so it could skip or repeat records "
      "here. If "
      "the read here was a trial, end it and run `weir group delete {}`; the source's offsets are then copied again",
      contested.second, shell_word(contested.first));
}

}  // namespace weir::mirror
