#include "replication/metadata/weir_version.h"

#include <algorithm>
#include <string>

#include <fmt/format.h>

#include "base/util/bytes.h"
#include "base/util/check.h"

namespace weir::replication {
namespace {

/// Byte 6 of an id whose byte 7 is a level. It makes a UUID of version 8; the ids of earlier releases have version 4.
constexpr uint8_t kStatesLevel = 0x80;
/// The UUID's variant in byte 8 of an id whose level is held. All other ids have the variant 0b10.
constexpr uint8_t kHeldVariant = 0xc0;

}  // namespace

Uuid with_level(Uuid incarnation, WeirVersion level) {
  CHECK(level >= kLevel0_1 && level <= UINT8_MAX, "a level fits into a byte", level);
  store_be<uint32_t>(incarnation.bytes.data(), kIncarnationMark);
  incarnation.bytes[6] = kStatesLevel;
  incarnation.bytes[7] = static_cast<uint8_t>(level);
  if (level < kNewestLevel) incarnation.bytes[8] |= kHeldVariant;
  return incarnation;
}

WeirVersion level_of_process(const Uuid& incarnation) {
  if (load_be<uint32_t>(incarnation.bytes.data()) != kIncarnationMark) return kLevel0_1;
  return incarnation.bytes[6] == kStatesLevel ? WeirVersion{incarnation.bytes[7]} : kLevel0_2;
}

bool holds_level(const Uuid& incarnation) {
  return level_of_process(incarnation) >= kLevel0_2 && (incarnation.bytes[8] & kHeldVariant) == kHeldVariant;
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
  // A zero id proves nothing here: a node also withholds its id from a peer that it cannot authorize yet.
  if (found == voters.end() || !found->second || found->second->is_zero() || image.alive(voter)) return false;
  return level_of_process(*found->second) < finalized_level(image);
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

WeirVersion ClusterVersion::level() const {
  // Release 0.2.0 takes a silent voter for its equal. That holds until a controller has recorded an older node.
  const WeirVersion of_unknown = finalized > 0 ? finalized : kLevel0_2;
  WeirVersion lowest = kLevel0_2;
  for (const auto& [id, highest] : nodes) lowest = std::min(lowest, highest.value_or(of_unknown));
  return std::max(finalized, lowest);
}

std::optional<WeirVersion> ClusterVersion::next() const {
  WeirVersion lowest = kNewestLevel;
  for (const auto& [id, highest] : nodes) lowest = std::min(lowest, highest.value_or(finalized));
  return lowest > finalized ? std::optional(lowest) : std::nullopt;
}

BrokerId ClusterVersion::oldest_node() const {
  const auto oldest = std::ranges::min_element(nodes, {}, [](const auto& node) { return node.second.value_or(0); });
  return oldest == nodes.end() ? kNoBroker : oldest->first;
}

}  // namespace weir::replication
