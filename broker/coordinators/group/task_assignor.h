#pragma once
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/util/types.h"

namespace weir::broker {

/// One partition of all inputs of a subtopology.
struct StreamsTask {
  std::string subtopology;
  PartitionId partition = 0;
  auto operator<=>(const StreamsTask&) const = default;
};
using StreamsTasks = std::set<StreamsTask>;

struct TaskAssignment {
  StreamsTasks active, standby;
  bool operator==(const TaskAssignment&) const = default;
};

struct TaskOwner {
  std::string process;  // its members share their local state
  TaskAssignment tasks;
};

struct TaskSource {
  int32_t count = 0;
  bool stateful = false;
};

/// `sticky` (KIP-1071): the tasks of every member, in the order of the members. The numbers of active tasks differ by
/// at most one. A task stays with its member as far as that allows, and one whose member has left goes to a member that
/// has its standby. A stateful task gets up to `standby_replicas` standbys, each in another process. Pure.
std::vector<TaskAssignment> assign_tasks(const std::map<std::string, TaskSource>& subtopologies,
                                         const std::vector<TaskOwner>& members, int32_t standby_replicas);

/// The tasks as messages and records list them: `Ids` has a `subtopology_id` and `partitions`.
template <class Ids>
std::vector<Ids> by_subtopology(const StreamsTasks& tasks) {
  std::vector<Ids> listed;
  for (const StreamsTask& task : tasks) {
    if (listed.empty() || listed.back().subtopology_id != task.subtopology)
      listed.emplace_back().subtopology_id = task.subtopology;
    listed.back().partitions.push_back(task.partition);
  }
  return listed;
}

template <class Ids>
StreamsTasks tasks_of(const std::vector<Ids>& listed) {
  StreamsTasks tasks;
  for (const Ids& ids : listed)
    for (PartitionId partition : ids.partitions) tasks.insert({ids.subtopology_id, partition});
  return tasks;
}

}  // namespace weir::broker
