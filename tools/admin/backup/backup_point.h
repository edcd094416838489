#pragma once
#include <map>
#include <set>
#include <string>

#include "base/wire/messages/weir_backup.h"
#include "tools/admin/backup/own_state.h"
#include "tools/admin/copy/catalog.h"

namespace weir::backup {

/// What a cluster had committed at one moment (broker/coordinators/txn/backup_barrier.h). A transaction has its markers
/// below the ends of all its partitions and its offsets in the groups, or neither. So a restore aborts those that are
/// open.
struct BackupPoint {
  struct Range {
    Offset start = 0, last_stable = 0, end = 0;
    LeaderEpoch leader_epoch = 0;
    bool has_leader() const { return end >= 0; }  // Otherwise nothing is known.
  };
  WallMillis time_ms = 0;           // by the cluster's clock
  ProducerId next_producer_id = 0;  // above all that the cluster has given out
  copy::Catalog catalog{};
  std::map<TopicPartition, Range> partitions{};  // Covers the catalog's topics.
  OwnState own{};
  copy::Notes notes{};              // for the user
  std::set<std::string> deleted{};  // topics that were left out, because they were deleted after the point

  /// Takes a topic out, with the groups' offsets in it.
  void leave_out(const std::string& topic);
};

/// The ids of the topics that any node lists. One node alone may lag behind, so that a new topic would seem deleted.
Result<std::set<Uuid>> topics_of_any_node(client::Client& client);

/// What becomes of a point while a user's partition has no leader.
enum class Leaderless : uint8_t { fails, is_awaited, is_passed_over };
/// Tries again while leaders change. Fails if anything else would be missing, as for want of a right.
Result<BackupPoint> take_point(client::Client& client, service::MakeSavedStates services, Leaderless leaderless);
/// Their stored keys. Fails unless the cluster has backups, and the user may see all of it.
Result<std::vector<wire::UserScramCredentialRecord>> read_credentials(client::Client& client);

}  // namespace weir::backup
