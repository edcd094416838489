#pragma once
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "base/cluster/version_levels.h"
#include "base/util/result.h"
#include "replication/metadata/image.h"

/// Which level of `weir.version` (base/cluster/version_levels.h) a node understands, and which one a cluster works at.
namespace weir::replication {

/// The first four bytes of an incarnation id.
inline constexpr uint32_t kIncarnationMark = 0x57656972;

/// A process states the highest level that it accepts in its incarnation id, because a node that is only a controller
/// does not register.
Uuid with_level(Uuid incarnation, WeirVersion level);
/// 0 if the id states none.
WeirVersion level_of_process(const Uuid& incarnation);
/// Whether the process understands a higher level than it states, because weir.version.max holds it back.
bool holds_level(const Uuid& incarnation);

/// Refuses a level above `level_max`, which is kNewestLevel or else weir.version.max. `subject` names what is at that
/// level. Errors: unsupported_version.
Status check_level(std::string_view subject, WeirVersion level, WeirVersion level_max = kNewestLevel);

/// The process that last responded at each voter's address; none if none has. A node gives a zero id
/// to a peer that it cannot authorize yet.
using VoterProcesses = std::map<BrokerId, std::optional<Uuid>>;

/// 0 if no controller has recorded a level.
WeirVersion finalized_level(const MetadataImage& image);
/// Whether the voter was started with an older release after the level had been raised.
bool is_too_old(const MetadataImage& image, const VoterProcesses& voters, BrokerId voter);

/// Whether the cluster was stored below kOldestLevel, and has not risen yet. Nothing serves until it has.
bool awaits_oldest_level(const MetadataImage& image);
/// Refuses to work beside a voter that does not accept kOldestLevel. Errors: unsupported_version.
Status check_no_voter_is_older(const VoterProcesses& voters);
/// Whether most voters are known to accept kOldestLevel. A single upgraded node must not shut out the others.
bool may_rise_to_oldest_level(const VoterProcesses& voters);

struct ClusterVersion {
  ClusterVersion(const MetadataImage& image, const VoterProcesses& voters);

  WeirVersion finalized;
  /// The highest level of each registered broker, running or not, and of each voter; none if it is unknown.
  std::map<BrokerId, std::optional<WeirVersion>> nodes;
  std::set<BrokerId> holders;  // the nodes whose level is that of their weir.version.max

  /// The level that the controller may record, if that is higher than `finalized`.
  std::optional<WeirVersion> next() const;
};

}  // namespace weir::replication
