#include "broker/diagnosis/health/limits.h"

#include <gmock/gmock.h>

#include "broker/diagnosis/health/diagnosis.h"

namespace weir::broker::health {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class Limits : public testing::Test {
 protected:
  using Of = service::LatencyView::Of;
  /// What a node adds to its counters in one second.
  using Second = LoadMeter::Reading;

  Limits() {
    f.cluster.quorum.leader = 1;
    for (const BrokerId id : {1, 2, 3})
      f.cluster.nodes.push_back(
          {.id = id, .alive = true, .voter = true, .uptime_ms = 900'000, .latencies = {{.usual_ms = 2}}});
    run(11, {});
  }
  service::NodeView& at(size_t id) { return f.cluster.nodes[id - 1]; }
  void run(int seconds, const std::array<Second, 3>& each) {
    for (; seconds > 0; --seconds) {
      for (size_t i = 0; i < each.size(); ++i) {
        LoadMeter::Reading& sum = sums[i];
        sum.at = sum.at + 1s;
        for (const auto counter : {&Second::loop_running_s, &Second::loop_starved_s, &Second::disk_bytes,
                                   &Second::disk_operations, &Second::disk_backed_up_s, &Second::held_back_s})
          sum.*counter += each[i].*counter;
        sum.timed_out += each[i].timed_out;
        sum.waits_for_memory = each[i].waits_for_memory;
        sum.awaited = each[i].awaited;
        sum.link_rates = each[i].link_rates;
        f.cluster.nodes[i].load = meters[i].look(sum);
      }
    }
    name_limits(f.cluster.nodes);
  }
  std::vector<std::string> problems() const {
    std::vector<std::string> out;
    for (const service::ProblemView& p : diagnose(f).problems)
      out.push_back(p.kind + " " + p.subject + (p.severity > service::Severity::info ? "!" : ""));
    return out;
  }
  std::optional<double> disk_ratio() { return at(1).load.value_or(service::LoadView{}).disk_ratio; }

  const Second full_disk{.disk_bytes = 25 << 20, .disk_operations = 200, .disk_backed_up_s = 1};
  const Second leader{.disk_bytes = 20e6, .disk_operations = 200, .held_back_s = 1, .awaited = {1, 2}};
  std::array<LoadMeter, 3> meters;
  std::array<LoadMeter::Reading, 3> sums{};
  Facts f;
};

TEST_F(Limits, AFullDiskIsANoteUntilClientsTimeOut) {
  run(5, {full_disk});
  EXPECT_THAT(problems(), IsEmpty());
  run(5, {full_disk});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 1"));
  EXPECT_THAT(diagnose(f).problems.at(0).message, HasSubstr("moves 25.0 MiB/s in 200 operations"));
  ++sums[0].timed_out;
  run(20, {full_disk});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 1!"));
  run(20, {full_disk});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 1"));
}

TEST_F(Limits, SmallOperationsAFullLoopAndMemoryHaveTheirOwnNames) {
  run(10, {Second{.disk_bytes = 12e6, .disk_operations = 3000, .disk_backed_up_s = 1},
           Second{.loop_running_s = 0.5, .loop_starved_s = 0.45}, Second{.waits_for_memory = true}});
  EXPECT_THAT(problems(), ElementsAre("loop_at_limit 2", "disk_operations_at_limit 1", "memory_at_limit 3"));
  EXPECT_THAT(diagnose(f).problems.at(0).message, HasSubstr("waits for a processor 45 %"));
}

TEST_F(Limits, AFollowersDiskIsBlamedForTheLeadersWaitsAndTimeouts) {
  Second suffering = leader;
  suffering.timed_out = 1;
  suffering.waits_for_memory = true;
  Second tight = full_disk;
  tight.disk_backed_up_s = 0.5;
  run(10, {suffering, tight, tight});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2!"));
}

TEST_F(Limits, ALinkIsNamedOnlyIfAllElseIsKnownToHaveRoom) {
  run(10, {leader});
  EXPECT_THAT(problems(), ElementsAre("link_at_limit 1"));
  EXPECT_THAT(diagnose(f).problems.at(0).message, HasSubstr("the network to node 2."));
  run(10, {leader, Second{.loop_running_s = 0.2, .loop_starved_s = 0.2}});
  EXPECT_THAT(problems(), IsEmpty());
  run(10, {leader, Second{.disk_backed_up_s = 1}});  // its disk hangs
  EXPECT_THAT(problems(), IsEmpty());
  meters[1] = {};  // it tells nothing, as an older release
  run(10, {leader});
  EXPECT_THAT(problems(), IsEmpty());
}

TEST_F(Limits, ABusyPartIsNotSlowNorIsItJustAfterwards) {
  at(2).latencies[0].high_ms = 900;
  at(1).latencies.push_back({Of::follower, 2, 2500, 0});
  run(10, {Second{}, full_disk});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2"));
  run(30, {});
  EXPECT_THAT(problems(), IsEmpty());
  run(10, {});
  EXPECT_THAT(problems(), ElementsAre("disk_slow 2!"));
  at(2).latencies[0].high_ms.reset();
  run(10, {leader});
  EXPECT_THAT(problems(), ElementsAre("link_at_limit 1"));
}

TEST_F(Limits, NoLoadExcusesALatencyWithoutAQueue) {
  run(10, {Second{}, full_disk});
  at(2).latencies.push_back({.of = Of::unqueued_write, .high_ms = 30, .usual_ms = 30});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2")) << "it has always been slow";
  at(2).latencies.back().usual_ms = 1;
  EXPECT_THAT(problems(), ElementsAre("disk_slow 2!"));
  EXPECT_THAT(diagnose(f).problems.at(0).message, HasSubstr("node 2's disk takes 30ms"));
}

TEST_F(Limits, AFullPartThatMovesLittleIsSlow) {
  at(2).latencies[0].high_ms = 900;
  run(10, {Second{}, Second{.disk_bytes = 50e3, .disk_operations = 5, .disk_backed_up_s = 1}});
  EXPECT_THAT(problems(), ElementsAre("disk_slow 2!"));
  at(2).latencies[0] = {.of = Of::link, .peer = 1, .high_ms = 2000};
  run(10, {Second{.disk_bytes = 100e3, .disk_operations = 20, .held_back_s = 1, .awaited = {2}}});
  EXPECT_THAT(problems(), ElementsAre("link_slow 1-2!"));
}

TEST_F(Limits, AStallOnABusyDiskMakesTheLimitAWarning) {
  f.cluster.topics = {{.name = "t", .min_insync_replicas = 1}};
  f.cluster.partitions = {{.topic = "t",
                           .leader = 1,
                           .replicas = {1},
                           .isr = {1},
                           .high_watermark = 0,
                           .log_end = 9,
                           .replica_states = {{.broker = 1, .in_sync = true}}}};
  f.findings.found = {{"partitions_stalled", "1-1"}};
  EXPECT_THAT(problems(), ElementsAre("partitions_stalled 1!"));
  run(10, {full_disk});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 1!"));
}

TEST_F(Limits, ADiskThatDeliversMuchLessThanItHasShownIsAWarning) {
  const Second sound{.disk_bytes = 40e6, .disk_operations = 900};
  const Second degraded{.disk_bytes = 12e6, .disk_operations = 150, .disk_backed_up_s = 1};
  run(20, {leader, degraded});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2")) << "it has never been faster";
  run(10, {sound, sound});
  run(10, {leader, degraded});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2!"));
  EXPECT_THAT(diagnose(f).problems.at(0).message, HasSubstr("The disk has delivered more than twice as much"));
  run(10, {Second{}, degraded});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2")) << "nobody waits";
  run(10, {sound, sound});
  EXPECT_THAT(problems(), IsEmpty());
}

TEST_F(Limits, OtherOperationsBurstsAndALackOfCpuAreNotTheDisksFault) {
  const Second large{.disk_bytes = 125e6, .disk_operations = 500, .disk_backed_up_s = 1};
  run(20, {leader, large});
  run(20, {leader, Second{.disk_bytes = 12e6, .disk_operations = 3000, .disk_backed_up_s = 1}});
  EXPECT_THAT(problems(), ElementsAre("disk_operations_at_limit 2"));
  run(20, {leader, Second{.disk_bytes = 50e6, .disk_operations = 200, .disk_backed_up_s = 0.4}});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2"));
  run(20, {leader, Second{.loop_starved_s = 0.3, .disk_bytes = 30e6, .disk_operations = 200, .disk_backed_up_s = 1}});
  EXPECT_THAT(problems(), ElementsAre("disk_bytes_at_limit 2"));
}

TEST_F(Limits, ALinkThatDeliversMuchLessThanItHasShownIsAWarning) {
  const auto follower = [](double rate) { return Second{.link_rates = {{1, rate}, {3, 0}}}; };
  run(10, {Second{}, follower(50e6)});
  run(10, {Second{}, follower(0)});
  EXPECT_THAT(problems(), IsEmpty()) << "it is idle";
  run(10, {leader, follower(20e6)});
  EXPECT_THAT(problems(), ElementsAre("link_at_limit 1")) << "it may share the interface";
  run(10, {Second{.disk_bytes = 500e3, .held_back_s = 1, .awaited = {2, 3}}, follower(500e3)});
  EXPECT_THAT(problems(), ElementsAre("link_at_limit 1!"));
  EXPECT_THAT(diagnose(f).problems.at(0).message, HasSubstr("The network to node 2 has delivered"));
}

TEST_F(Limits, ADisksCapacityIsKnownOnlyOnceItWasReached) {
  const Second light{.disk_bytes = 5 << 20, .disk_operations = 900};
  run(10, {light});
  EXPECT_EQ(disk_ratio(), std::nullopt);
  run(20, {full_disk});
  EXPECT_EQ(disk_ratio(), 1);
  run(10, {light});
  EXPECT_NEAR(disk_ratio().value_or(0), 0.2, 0.02);
  run(10, {Second{.disk_bytes = 100 << 20, .disk_operations = 900}});
  EXPECT_EQ(disk_ratio(), std::nullopt);
}

TEST_F(Limits, TheLoopOfAnOlderReleaseIsStillReported) {
  f.findings.found = {{.kind = "loop_at_limit", .subject = "3", .count = 97}};
  EXPECT_THAT(problems(), ElementsAre("loop_at_limit 3!"));
}

}  // namespace
}  // namespace weir::broker::health
