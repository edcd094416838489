#pragma once
#include <cstddef>
#include <cstdint>

namespace weir {

/// The order in which a node serves work when there is more than a disk or a link takes. What the cluster has accepted
/// is finished before it accepts more.
enum class ServiceClass : uint8_t {
  control,      // votes, metadata and heartbeats
  light,        // coordinators' records, and clients that send little
  in_sync,      // replicas in sync, whose records another node has accepted
  flushing,     // the second write of records, which gives the journal its room back
  bulk,         // other producers
  catching_up,  // replicas that are behind, moves and backfill
  upkeep        // compaction, scrubbing, deletion and the journal's growth
};
inline constexpr size_t kServiceClasses = 7;

}  // namespace weir
