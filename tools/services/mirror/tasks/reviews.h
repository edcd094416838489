#pragma once
#include "tools/admin/manage/transactions.h"
#include "tools/services/mirror/state/group_claims.h"
#include "tools/services/mirror/state/reports.h"

/// What a cutover and a stop would do, and what speaks against them. Pure.
namespace weir::mirror {

/// What holds for a cutover with or without the source.
struct MovingTopics {
  std::string mirror{};
  std::set<std::string> names{};
  GroupClaims claims{};                  // These concern any topic, not only those that move.
  std::vector<std::string> revoked{};    // changes of ACLs that have taken a right away lately
  std::set<std::string> at_work_here{};  // groups that have members on this cluster
};

struct CutoverFacts {
  MovingTopics moving{};
  std::set<std::string> orphans{};               // copies whose original is deleted or replaced
  std::set<std::string> uncopied{};              // the source's topics that should move, but have no copy
  std::map<std::string, std::string> stopped{};  // by partition: why its copy cannot go on
  std::vector<std::string> differences{};        // that a comparison has found
  std::vector<Skipped> skipped{};                // by the last sync round
  std::vector<manage::Transaction> open{};       // at the source
  std::set<std::string> attached_groups{};       // they have members at the source
  std::set<std::string> groups_with_backlog{};   // those of them that had records left, when they should have stopped
  bool sees_all_groups = true;
  std::vector<Incident> late{};  // writes at the source to chosen topics that an earlier cutover has moved
};
void review_cutover(const CutoverFacts& facts, copy::Review& review);

struct ForcedCutoverFacts {
  MovingTopics moving{};
  manage::Offsets ends{};  // The copies end here.
  std::map<TopicPartition, CopyReport> reports{};
  std::set<std::string> absent{};   // topics without a copy
  std::set<std::string> doubted{};  // topics that may have missed tombstones
  std::set<std::string> torn{};     // the open transactions here
};
void review_forced_cutover(const ForcedCutoverFacts& facts, copy::Review& review);

struct StopFacts {
  std::string mirror{};
  std::map<Phase, std::set<std::string>> topics{};  // without the copies that do not exist
  std::set<std::string> incomplete{};               // copies that may lack what the source has
  std::vector<Incident> late{};                     // records and commits that the source got after the cutover
  bool has_seen_source = true;
};
void review_stop(const StopFacts& facts, copy::Review& review);

/// Flink names a transaction PREFIX-SUBTASK-CHECKPOINT. It commits one after its checkpoint, also in a later process.
bool may_be_committed_later(const manage::Transaction& txn);

}  // namespace weir::mirror
