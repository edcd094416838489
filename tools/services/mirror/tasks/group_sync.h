#pragma once
#include "tools/services/mirror/state/group_claims.h"
#include "tools/services/mirror/state/task.h"

namespace weir::mirror {

/// Makes the groups here follow those of the source, except where they have a claim of their own.
class GroupSync {
 public:
  struct Scope {
    std::map<std::string, int32_t> partitions{};  // Counts the partitions of the copies whose offsets follow.
    bool has_all_topics = true;                   // the mirror has no pattern
    bool is_last = false;                         // the round before a cutover
  };

  /// Returns how many groups have offsets. `sightings` must have seen every earlier round that wrote offsets.
  Result<int64_t> follow(Task& task, const Scope& scope, Sightings& sightings, copy::Notes& notes);

 private:
  Result<copy::Groups> read_source(Task& task, const Scope& scope, copy::Notes& notes);
  /// A topic's deletion takes its offsets along, which must not follow. So an offset stays for one more round, by
  /// which the deletion is known.
  void delay_removals(copy::Groups& wanted);

  std::optional<copy::Groups> applied_;
  std::set<std::pair<std::string, TopicPartition>> vanished_;
};

}  // namespace weir::mirror
