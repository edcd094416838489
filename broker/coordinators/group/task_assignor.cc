#include "broker/coordinators/group/task_assignor.h"

#include <algorithm>
#include <numeric>

#include "base/util/bytes.h"
#include "broker/coordinators/group/assignors.h"

namespace weir::broker {
namespace {

/// Treats each subtopology as a topic that all members subscribe to.
void assign_active(const std::map<std::string, TaskSource>& subtopologies, const std::vector<TaskOwner>& members,
                   std::vector<TaskAssignment>& result) {
  std::vector<size_t> everybody(members.size());
  std::iota(everybody.begin(), everybody.end(), size_t{0});
  SubscribedTopics topics;
  std::map<Uuid, std::string> names;
  for (const auto& [name, source] : subtopologies) {
    Uuid id;
    store_be(id.bytes.data(), uint64_t{names.size()});
    topics[name] = {id, static_cast<size_t>(source.count), everybody};
    names[id] = name;
  }
  std::vector<Assignment> current(members.size());
  StreamsTasks claimed;
  for (const auto role : {&TaskAssignment::active, &TaskAssignment::standby})
    for (size_t m = 0; m < members.size(); ++m)
      for (const StreamsTask& task : members[m].tasks.*role)
        if (topics.contains(task.subtopology) && claimed.insert(task).second)
          current[m].insert({topics.at(task.subtopology).id, task.partition});
  const std::vector<Assignment> assigned = assign_uniform(topics, current);
  for (size_t m = 0; m < members.size(); ++m)
    for (const TopicIdPartition& tp : assigned[m]) result[m].active.insert({names.at(tp.topic_id), tp.partition});
}

void assign_standby(const std::map<std::string, TaskSource>& subtopologies, const std::vector<TaskOwner>& members,
                    size_t replicas, std::vector<TaskAssignment>& result) {
  std::map<StreamsTask, std::set<std::string_view>> processes;  // of the stateful tasks
  std::set<std::string_view> all_processes;
  size_t total = 0;
  for (size_t m = 0; m < members.size(); ++m) {
    all_processes.insert(members[m].process);
    total += result[m].active.size();
    for (const StreamsTask& task : result[m].active)
      if (subtopologies.at(task.subtopology).stateful) processes[task] = {members[m].process};
  }
  replicas = std::min(replicas, all_processes.size() - 1);
  const size_t quota = (total + processes.size() * replicas + members.size() - 1) / members.size();
  auto load = [&](size_t m) { return result[m].active.size() + result[m].standby.size(); };
  auto give = [&](const StreamsTask& task, size_t m) {
    const auto it = processes.find(task);
    const bool given = it != processes.end() && it->second.size() <= replicas &&
                       it->second.insert(members[m].process).second;
    if (given) result[m].standby.insert(task);
    return given;
  };
  // Members that have the state already come first.
  for (const auto role : {&TaskAssignment::standby, &TaskAssignment::active})
    for (size_t m = 0; m < members.size(); ++m)
      for (const StreamsTask& task : members[m].tasks.*role)
        if (load(m) < quota) give(task, m);
  std::set<std::pair<size_t, size_t>> by_load;
  for (size_t m = 0; m < members.size(); ++m) by_load.emplace(load(m), m);
  for (const auto& [task, holders] : processes) {
    while (holders.size() <= replicas) {
      const auto taker = std::ranges::find_if(by_load, [&](const auto& entry) { return give(task, entry.second); });
      const size_t m = taker->second;
      by_load.erase(taker);
      by_load.emplace(load(m), m);
    }
  }
}

}  // namespace

std::vector<TaskAssignment> assign_tasks(const std::map<std::string, TaskSource>& subtopologies,
                                         const std::vector<TaskOwner>& members, int32_t standby_replicas) {
  std::vector<TaskAssignment> result(members.size());
  if (members.empty()) return result;
  assign_active(subtopologies, members, result);
  assign_standby(subtopologies, members, static_cast<size_t>(standby_replicas), result);
  return result;
}

}  // namespace weir::broker
