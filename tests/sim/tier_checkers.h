#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "replication/partition/record_loss.h"
#include "replication/tier/object.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/store.h"

namespace weir::sim {

/// Compares the tiers in a cluster's metadata with its store, all the time. A violation fails the world.
///
/// - The index of a tier covers its offsets, and the store has each of its objects unless it has lost that.
/// - A tier gets objects only from the partition's present leader.
/// - An object is removed only below a committed start, or after its tier's deletion.
/// - A loss is reported only for objects that the store has lost, and no node takes another for a stranger.
class TierCheckers {
 public:
  explicit TierCheckers(SimCluster& cluster);

  /// Like an operator with a backup, it puts an object back some seconds after its loss was reported.
  bool puts_back = true;
  /// Allows adopted objects, gaps and strangers.
  bool metadata_is_doubtful = false;

  /// Looks at what the nodes know now.
  void check();
  /// The losses that node i has reported, but for those of the store.
  std::vector<replication::RecordLoss> take_other_losses(int i) { return std::exchange(other_losses_[i], {}); }
  /// The highest start and end that the partition's tier has had. It is empty if there is none.
  log::OffsetSpan span_of(const replication::TierKey& key) const;
  /// Whether all these offsets were reported as lost in the store.
  bool is_reported(const TopicPartition& tp, log::OffsetSpan offsets) const;
  /// The objects of a tier that are above its start, in order.
  std::vector<wire::TierObject> objects_of(const wire::Tier& tier);
  /// Whether all tiers exist and are whole, uploads have caught up, the disks have only the local retention, and the
  /// store has no garbage.
  bool settled(std::string& why);

 private:
  struct Known {
    replication::TierPtr latest;
    LeaderEpoch leader_epoch = kNoLeaderEpoch;  // the highest in any image that had `latest`
    log::OffsetSpan span{};
    bool is_deleted = false;
    std::map<std::string, wire::TierObject> objects{};  // that were ever in its index, by their paths
  };
  void keep_checking();
  void note_images();
  void note_tier(const replication::TierPtr& tier, LeaderEpoch leader_epoch);
  /// Adds the entries of single objects that end above `above`, from the index of that object.
  void expand(const wire::Tier& tier, const wire::TierObject& object, Offset above, replication::TierEntries& out);
  void check_removal(const std::string& path);
  void check_loss(const replication::RecordLoss& loss);
  bool is_trimmed(replication::Partition& replica, std::string& why);
  bool has_no_garbage(const replication::MetadataImage& image, std::string& why) const;

  SimWorld& world_;
  SimCluster& cluster_;
  SimStore& store_;
  std::map<std::string, Known> tiers_;  // by their folders
  std::map<replication::TierKey, std::string> folders_;
  std::map<int, replication::ImagePtr> images_;
  std::map<int, std::vector<replication::RecordLoss>> other_losses_;
  std::map<TopicPartition, std::set<std::pair<Offset, Offset>>> reported_;
};

}  // namespace weir::sim
