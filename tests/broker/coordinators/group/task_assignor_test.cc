#include "broker/coordinators/group/task_assignor.h"

#include <gtest/gtest.h>

#include <random>

namespace weir::broker {
namespace {

const std::map<std::string, TaskSource> kSources{{"stateless", {3, false}}, {"stateful", {6, true}}};

void assign(std::vector<TaskOwner>& members, int32_t standby_replicas) {
  const auto assigned = assign_tasks(kSources, members, standby_replicas);
  for (size_t m = 0; m < members.size(); ++m) members[m].tasks = assigned[m];
}

TEST(TaskAssignor, EachTaskIsActiveOnceAndHasItsStandbysInOtherProcesses) {
  std::mt19937 random(1);
  std::vector<TaskOwner> members;
  for (int round = 0; round < 500; ++round) {
    std::erase_if(members, [&](const TaskOwner&) { return random() % 4 == 0; });
    members.push_back({std::to_string(random() % 4), {}});
    const size_t replicas = random() % 3;
    assign(members, static_cast<int32_t>(replicas));
    std::set<std::string> all_processes;
    std::map<StreamsTask, std::set<std::string>> processes;
    StreamsTasks active;
    for (const TaskOwner& member : members) {
      all_processes.insert(member.process);
      EXPECT_LE(member.tasks.active.size() - 9 / members.size(), 1u);
      for (const StreamsTask& task : member.tasks.active) EXPECT_TRUE(active.insert(task).second);
      for (const auto* tasks : {&member.tasks.active, &member.tasks.standby})
        for (const StreamsTask& task : *tasks) EXPECT_TRUE(processes[task].insert(member.process).second) << round;
    }
    EXPECT_EQ(active.size(), 9u);
    for (const auto& [task, holders] : processes)
      EXPECT_EQ(holders.size(), task.subtopology == "stateful" ? std::min(replicas + 1, all_processes.size()) : 1);
  }
}

TEST(TaskAssignor, TellsManySubtopologiesApart) {
  std::map<std::string, TaskSource> sources;
  for (int i = 0; i < 1000; ++i) sources[std::to_string(i)] = {2, false};
  EXPECT_EQ(assign_tasks(sources, {{"p", {}}}, 0).at(0).active.size(), 2000u);
}

TEST(TaskAssignor, ATaskFailsOverToItsStandby) {
  const StreamsTask first{"s", 0}, second{"s", 1};
  const auto assigned = assign_tasks({{"s", {2, true}}}, {{"a", {{}, {second}}}, {"b", {{}, {first}}}}, 1);
  EXPECT_EQ(assigned, (std::vector<TaskAssignment>{{{second}, {first}}, {{first}, {second}}}));
}

}  // namespace
}  // namespace weir::broker
