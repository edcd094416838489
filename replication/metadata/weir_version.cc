#include "replication/metadata/weir_version.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "base/util/bytes.h"
#include "base/util/check.h"

namespace weir::replication {
namespace {

/// Byte 6 of an id whose byte 7 is a level. It makes a UUID of version 8.
constexpr uint8_t kStatesLevel = 0x80;
/// The UUID's variant in byte 8 of an id whose level is held. All other ids have the variant 0b10.
constexpr uint8_t kHeldVariant = 0xc0;

}  // namespace

Uuid with_level(Uuid incarnation, WeirVersion level) {
  CHECK(level > 0 && level <= UINT8_MAX, "a level fits into a byte", level);
  store_be<uint32_t>(incarnation.bytes.data(), kIncarnationMark);
  incarnation.bytes[6] = kStatesLevel;
  incarnation.bytes[7] = static_cast<uint8_t>(level);
  if (level < kNewestLevel) incarnation.bytes[8] |= kHeldVariant;
  return incarnation;
}

WeirVersion level_of_process(const Uuid& incarnation) {
  const bool is_marked = load_be<uint32_t>(incarnation.bytes.data()) == kIncarnationMark;
  return is_marked && incarnation.bytes[6] == kStatesLevel ? WeirVersion{incarnation.bytes[7]} : WeirVersion{0};
}

bool holds_level(const Uuid& incarnation) {
  return level_of_process(incarnation) > 0 && (incarnation.bytes[8] & kHeldVariant) == kHeldVariant;
}

Status check_level(std::string_view subject, WeirVersion level, WeirVersion level_max) {
  if (level <= level_max) return {};
  const std::string why = level > kNewestLevel
                              ? fmt::format("this release understands only up to {}. Use the newer release",
                                            kNewestLevel)
                              : fmt::format("weir.version.max is {}, and a level is never lowered. Remove that setting",
                                            level_max);
  return Error::complete(ErrorCode::unsupported_version, "node",
                         fmt::format("{} is at weir.version {}, but {}", subject, level, why));
}

WeirVersion finalized_level(const MetadataImage& image) { return image.level_of(kWeirVersionFeature); }

bool is_too_old(const MetadataImage& image, const VoterProcesses& voters, BrokerId voter) {
  const auto found = voters.find(voter);
  if (found == voters.end() || !found->second || found->second->is_zero() || image.alive(voter)) return false;
  return level_of_process(*found->second) < finalized_level(image);
}

bool awaits_oldest_level(const MetadataImage& image) {
  return !image.features.empty() && finalized_level(image) < kOldestLevel;
}

Status check_no_voter_is_older(const VoterProcesses& voters) {
  for (const auto& [id, process] : voters) {
    if (!process || process->is_zero() || level_of_process(*process) >= kOldestLevel) continue;
    return Error::complete(ErrorCode::unsupported_version, "node",
                           fmt::format("node {} does not accept weir.version {}, and this release works at no lower "
                                       "level. Stop all nodes, and then start them with this release",
                                       id, kOldestLevel));
  }
  return {};
}

bool may_rise_to_oldest_level(const VoterProcesses& voters) {
  const auto accepts = [](const auto& voter) {
    return voter.second && level_of_process(*voter.second) >= kOldestLevel;
  };
  return check_no_voter_is_older(voters) && 2 * std::ranges::count_if(voters, accepts) > std::ssize(voters);
}

ClusterVersion::ClusterVersion(const MetadataImage& image, const VoterProcesses& voters)
    : finalized(finalized_level(image)) {
  VoterProcesses processes = voters;
  for (const auto& [id, broker] : image.brokers)
    if (!is_too_old(image, voters, id)) processes[id] = broker->incarnation_id;
  for (const auto& [id, process] : processes) {
    nodes[id] = process ? std::optional(level_of_process(*process)) : std::nullopt;
    if (process && holds_level(*process)) holders.insert(id);
  }
}

std::optional<WeirVersion> ClusterVersion::next() const {
  WeirVersion lowest = kNewestLevel;
  for (const auto& [id, highest] : nodes) lowest = std::min(lowest, highest.value_or(finalized));
  return lowest > finalized ? std::optional(lowest) : std::nullopt;
}

}  // namespace weir::replication
