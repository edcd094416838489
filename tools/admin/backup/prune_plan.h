#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/util/types.h"
#include "base/util/uuid.h"
#include "tools/admin/copy/breaks.h"
#include "tools/admin/copy/review.h"

/// Decides which backups go. No I/O and no clock.
namespace weir::backup {

struct PruneOptions {
  /// A backup stays unless its cluster has `keep` newer ones that are not damaged, and it has this age.
  int keep = 1;
  std::optional<int64_t> older_than_ms{};
  /// If there are any, exactly these go.
  std::vector<int64_t> numbers{};
  bool dry_run = false;
  int wait_ms = 0;  // for the lock
};

struct PruneFacts {
  struct Topic {
    Uuid id{};
    uint64_t starts = 0;  // the sum of its partitions' log start offsets
  };
  struct Backup {
    int64_t number = 0;
    bool has_manifest = true;  // otherwise only `damage` is known
    std::string damage{};      // such as "data/….weir is missing"; empty if none is known
    bool was_read = false;     // all of it, by this command
    WallMillis time_ms = 0;    // by the cluster's clock
    WallMillis stored_ms = 0;  // by the store's
    std::string cluster_id{};
    std::set<Uuid> topics{};
    std::map<std::string, Topic> filled{};  // the topics that have records, by name
    bool has_records = false;               // apart from the cluster's own metrics
    std::set<std::string> names{};          // Names the subjects, jobs, users and rules, each with its kind.
  };
  std::vector<Backup> backups{};  // by rising number
  copy::Breaks losses{};          // the open ones, as the newest backup of each cluster has them
  WallMillis now_ms = 0, store_now_ms = 0;
};

struct PrunePlan {
  std::vector<int64_t> removed{}, kept{};
  /// The plan relies on these being whole. It must not be carried out until they were read and it was made again.
  std::vector<int64_t> unread{};
  /// Only the removed backups have these topics, or the oldest records of these.
  std::set<std::string> last_of_topics{}, last_of_records{};
  copy::Review review{};
};
/// Whether a cluster has lost its disks between two backups. Only then does the plan look at their `names`.
bool spans_a_loss(const PruneFacts& facts);
PrunePlan plan_prune(const PruneFacts& facts, const PruneOptions& options);

}  // namespace weir::backup
