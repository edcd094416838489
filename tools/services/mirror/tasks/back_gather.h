#pragma once
#include "tools/services/mirror/logs/back_records.h"
#include "tools/services/mirror/tasks/back_facts.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {

/// Reads both clusters for the way back, and changes neither.
class BackGatherer {
 public:
  explicit BackGatherer(TaskRun& run) : run_(run), task_(run.task) {}

  /// `groups` are those here. A later call reads only the records that are new. Unless this is a dry run, it waits for
  /// members to leave the source's groups, and for the source's replicas to be in sync.
  Result<BackFacts> gather(const copy::Topics& ours, const copy::Groups& groups);

  /// The groups whose offsets the source needs, with these offsets as they are here. A group that has not moved here
  /// since the cutover keeps those that it has at the source, where it may have gone on.
  struct GroupsToSet {
    copy::Groups wanted{};
    copy::Groups there{};  // the same groups at the source
  };
  Result<GroupsToSet> await_groups(const copy::Topics& ours, const copy::Groups& here);
  /// With the stored progress, or else at the cut.
  Result<ReturnJob> job_of(const TopicPartition& tp, const copy::Topic& here) const;
  /// The source's registry; empty if it has none that is known.
  const schema::Transport& registry() const { return registry_; }
  /// As of the last gather(): the schemas of these topics here.
  const copy::Schemas& schemas() const { return schemas_; }

 private:
  Status read_topics(const copy::Topics& ours, BackFacts& facts);
  Status try_new_topics(int32_t replicas, BackFacts& facts);
  Status read_rights_and_replicas(BackFacts& facts);
  Status read_exposure(BackFacts& facts);
  Status read_partitions(BackFacts& facts);
  Status read_groups(const GroupsToSet& groups, BackFacts& facts);
  Status read_schemas(BackFacts& facts);
  /// Repeats `attempt` while its error may pass. Its last error is said to be the source's.
  Status ask_source(const char* what, const std::function<Status()>& attempt);

  TaskRun& run_;
  Task& task_;
  std::map<TopicPartition, RecordSurvey> surveys_;
  schema::Transport registry_;
  copy::Schemas schemas_;
  std::optional<copy::Schemas> schemas_there_;
};

}  // namespace weir::mirror
