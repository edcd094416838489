#include "broker/diagnosis/health/diagnosis.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <functional>

#include "base/text/json_writer.h"
#include "base/views/partition_judge.h"
#include "broker/diagnosis/health/incidents.h"
#include "broker/diagnosis/health/problem_clock.h"
#include "broker/diagnosis/health/problem_list.h"
#include "tests/source_path.h"

namespace weir::broker::health {
namespace {

using Texts = std::vector<std::string>;
constexpr WallMillis kNow = 1'700'000'000'000;

/// Three nodes; the topic `t` with a partition on each, which the group `g` and the job `j` have read to its end.
Facts fine() {
  Facts f;
  f.cluster.local_node = 1;
  f.cluster.time_ms = kNow;
  f.cluster.quorum.leader = 1;
  f.cluster.topics = {{.name = "t", .min_insync_replicas = 2}};
  f.groups.groups = {{.group_id = "g", .lag = 0, .members = {{"m"}}, .committed_ms = kNow}};
  f.jobs.jobs = {{.name = "j",
                  .state = service::JobState::running,
                  .watermark_ms = kNow - 1000,
                  .rows_in = 300,
                  .node = 1,
                  .lag = 0}};
  f.jobs.jobs[0].trends.input_ms = kNow;
  f.jobs.jobs[0].due_ms = kNow - 60'000;
  for (const BrokerId id : {1, 2, 3}) {
    f.cluster.nodes.push_back(
        {.id = id, .host = "127.0.0.1", .alive = true, .uptime_ms = 9, .disk_free_bytes = 60, .disk_total_bytes = 100});
    f.cluster.quorum.voters.push_back({.id = id, .last_caught_up_ms = kNow});
    f.cluster.partitions.push_back({.topic = "t",
                                    .partition = id - 1,
                                    .leader = id,
                                    .replicas = {1, 2, 3},
                                    .isr = {1, 2, 3},
                                    .high_watermark = 100,
                                    .replica_states = {{1}, {2}, {3}},
                                    .last_stable = 100});
    f.groups.groups[0].offsets.push_back({"t", id - 1, 100, 100, 0, 0, "m", 0, 100});
    f.jobs.jobs[0].inputs.push_back({"t", id - 1, 100, 0, kNow - 1000});
  }
  return f;
}

service::JobView& job(Facts& f) { return f.jobs.jobs[0]; }
service::PartitionView& first(Facts& f) { return f.cluster.partitions[0]; }
service::NodeView& node(Facts& f, size_t id) { return f.cluster.nodes[id - 1]; }
void lose_leader(Facts& f, int64_t for_ms) {
  f.cluster.quorum.leader.reset();
  f.cluster.quorum.leaderless_ms = for_ms;
}
void add_observer(Facts& f, std::optional<WallMillis> voter_ms, WallMillis observer_ms) {
  f.cluster.quorum.voters[1].last_caught_up_ms = voter_ms;
  f.cluster.quorum.voters.push_back({.id = 2, .last_caught_up_ms = observer_ms, .observer = true});
}
void damage(Facts& f) {
  node(f, 1).damaged_replicas = 1;
  first(f).replica_states[0].damaged = true;
}
void start_move(Facts& f) {
  first(f).replicas = {1, 2, 3, 4};
  first(f).move = {{1, 2, 3}, {1, 2, 4}, 0.054, 900};
}
void hold(Facts& f, int64_t for_ms, const std::optional<std::string>& id) {
  first(f).last_stable = f.groups.groups[0].offsets[0].last_stable = f.groups.groups[0]
                                                                         .offsets[0]
                                                                         .committed = job(f).inputs[0].position = 40;
  first(f).transactions = {{7, 40, kNow - for_ms, id}};
}
void drop_late(Facts& f, int64_t rows, int64_t ago_ms) {
  job(f).trends.late_since_ms = kNow - ago_ms - 5000;
  job(f).trends.late_last_ms = kNow - ago_ms;
  job(f).trends.late_rows = job(f).trends.late_of_rows = rows;
}
void set_watermarks(Facts& f, WallMillis ms) {
  job(f).watermark_ms = ms;
  for (service::JobInputView& in : job(f).inputs) in.watermark_ms = ms;
}
/// The job's windows wait for its second partition, and are overdue.
service::JobHold& hold_at(Facts& f, std::optional<WallMillis> watermark_ms) {
  job(f).watermark_ms = job(f).inputs[1].watermark_ms = watermark_ms;
  return job(f).progress.hold.emplace(service::JobHold{.topic = job(f).inputs[1].topic,
                                                       .partition = 1,
                                                       .watermark_ms = watermark_ms,
                                                       .since_ms = kNow - 60'000,
                                                       .others_ms = kNow,
                                                       .due_ms = kNow - 30'000});
}
void lag(Facts& f, int64_t for_ms) {
  job(f).lag = 70;
  job(f).lag_ms = 90'000;
  job(f).trends.lagging_since_ms = kNow - for_ms;
}
using service::WaitKind;
/// The text is that of a sink, whatever the kind.
void wait_for(Facts& f, WaitKind kind, int64_t for_ms) {
  job(f).wait = {kind, "t", "table `t`: refused"};
  job(f).trends.waiting_since_ms = kNow - for_ms;
}
void stop_for(Facts& f, WaitKind kind, bool in_safe_mode) {
  wait_for(f, kind, 0);
  job(f).state = service::JobState::stopped;
  for (service::NodeView& node : f.cluster.nodes) node.safe_mode = in_safe_mode && node.id == job(f).node;
}

Texts summary(const Facts& f) {
  Texts out;
  for (const ProblemView& p : diagnose(f).problems)
    out.push_back(std::string(service::severity_name(p.severity)) + " " + p.kind + " " + p.subject);
  return out;
}

template <class T>
std::string json_of(const T& value) {
  return JsonWriter().value(value).take();
}

struct Case {
  const char* state;
  void (*change)(Facts&);
  Texts problems;
};

void expect_all(const std::vector<Case>& cases) {
  for (const Case& c : cases) {
    Facts f = fine();
    c.change(f);
    EXPECT_EQ(summary(f), c.problems) << c.state;
  }
}

TEST(Diagnosis, OfNodesAndTheQuorum) {
  expect_all({
      {"all in order", [](Facts&) {}, {}},
      {"an election", [](Facts& f) { lose_leader(f, 300); }, {"info electing quorum"}},
      {"no majority", [](Facts& f) { lose_leader(f, 4000); }, {"critical quorum_lost quorum"}},
      {"down", [](Facts& f) { node(f, 3).alive = false; }, {"warning node_down 3"}},
      {"answered late once", [](Facts& f) { node(f, 2).silent_ms = 400; }, {}},
      {"hangs, with the job",
       [](Facts& f) { node(f, 1).silent_ms = 2100; },
       {"critical partitions_leaderless partitions", "warning node_silent 1",
        "warning partitions_under_replicated partitions", "warning job_stopped j"}},
      {"a disk fills up", [](Facts& f) { node(f, 1).disk_free_bytes = 8; }, {"warning disk_full 1"}},
      {"a disk is full", [](Facts& f) { node(f, 1).disk_free_bytes = 1; }, {"critical disk_full 1"}},
      {"cannot write",
       [](Facts& f) {
         node(f, 1).disk_free_bytes = 0;
         node(f, 1).storage_problem = "disk full";
       },
       {"critical node_cannot_write 1"}},
      {"safe mode", [](Facts& f) { node(f, 2).safe_mode = true; }, {"warning node_safe_mode 2"}},
      {"a voter's disk was replaced",
       [](Facts& f) { add_observer(f, kNow - 9000, kNow); },
       {"warning voter_replaced 2"}},
      {"before the last election", [](Facts& f) { add_observer(f, std::nullopt, kNow); }, {"warning voter_replaced 2"}},
      {"its old disk is back", [](Facts& f) { add_observer(f, kNow, kNow - 9000); }, {}},
      {"cannot vote", [](Facts& f) { f.cluster.quorum.voters[1].problem = "why"; }, {"warning voter_cannot_vote 2"}},
      {"because it is down",
       [](Facts& f) {
         f.cluster.quorum.voters[1].problem = "why";
         node(f, 2).alive = false;
       },
       {"warning node_down 2"}},
      {"damage", damage, {"warning replicas_damaged 1"}},
      {"damage, alone",
       [](Facts& f) {
         damage(f);
         first(f).isr = first(f).replicas = {1};
       },
       {"critical replicas_damaged_alone 1"}},
  });
}

TEST(Diagnosis, IsNotOkWhenFactsAreMissing) {
  const std::vector<Case> on_their_way = {
      {"a node has said nothing", [](Facts& f) { node(f, 2).uptime_ms.reset(); }, {"warning node_silent 2"}},
      {"jobs", [](Facts& f) { f.jobs.current = false; }, {"warning jobs_unknown jobs"}},
      {"alerts", [](Facts& f) { f.cluster.topics.push_back({"__weir_alerts"}); }, {"warning alerts_unknown alerts"}},
  };
  expect_all(on_their_way);
  expect_all({
      {"just started", [](Facts& f) { f.starting = true; }, {"critical node_starting 1"}},
      {"an upgrade is under way",
       [](Facts& f) { f.cluster.quorum.weir_version = node(f, 2).weir_version = 2; },
       {"info node_not_upgraded 2"}},
      {"the level is held",
       [](Facts& f) {
         f.cluster.quorum.weir_version = node(f, 2).weir_version = 3;
         node(f, 2).holds_level = true;
       },
       {"info level_held 2"}},
      {"a node went back",
       [](Facts& f) {
         f.cluster.quorum.weir_version = 3;
         node(f, 2).weir_version = 2;
       },
       {"warning node_too_old 2"}},
  });
  EXPECT_FALSE(may_be_incomplete(fine()));
  for (const Case& c : on_their_way) {
    Facts f = fine();
    c.change(f);
    EXPECT_TRUE(may_be_incomplete(f)) << c.state;
  }
}

TEST(Diagnosis, OfPartitions) {
  expect_all({
      {"leaderless", [](Facts& f) { first(f).leader.reset(); }, {"critical partitions_leaderless partitions"}},
      {"no majority is worse",
       [](Facts& f) {
         first(f).leader.reset();
         lose_leader(f, 4000);
       },
       {"critical quorum_lost quorum", "critical partitions_leaderless partitions"}},
      {"below min ISR", [](Facts& f) { first(f).isr = {1}; }, {"critical partitions_under_min_isr partitions"}},
      {"under-replicated",
       [](Facts& f) {
         first(f).isr = {1, 2};
       },
       {"warning partitions_under_replicated partitions"}},
      {"a move", start_move, {"info partitions_moving partitions"}},
      {"a move that lacks an old replica",
       [](Facts& f) {
         start_move(f);
         first(f).isr = {1, 2};
       },
       {"warning partitions_under_replicated partitions", "info partitions_moving partitions"}},
      {"a short transaction", [](Facts& f) { hold(f, 5000, "tx"); }, {}},
      {"a long one", [](Facts& f) { hold(f, 30'000, "tx"); }, {"warning transaction_open tx"}},
      {"one that hangs", [](Facts& f) { hold(f, 90'000, "tx"); }, {"critical transaction_open tx"}},
      {"one without a coordinator", [](Facts& f) { hold(f, 8000, std::nullopt); }, {"warning transaction_orphaned 7"}},
      {"one of a mirror's source",
       [](Facts& f) {
         hold(f, 8000, std::nullopt);
         f.cluster.topics[0].copy = "mirror:m";
       },
       {}},
  });
}

TEST(Diagnosis, OfJobs) {
  expect_all({
      {"failed", [](Facts& f) { job(f).state = service::JobState::failed; }, {"critical job_failed j"}},
      {"paused", [](Facts& f) { job(f).state = service::JobState::paused; }, {"info job_paused j"}},
      {"paused until retention nears",
       [](Facts& f) {
         job(f).state = service::JobState::paused;
         job(f).since_ms = kNow - 50'000;
         job(f).inputs[0].lag = 5;
         f.cluster.topics[0].retention_ms = 60'000;
       },
       {"warning job_paused j"}},
      {"finished",
       [](Facts& f) {
         job(f).state = service::JobState::finished;
         job(f).trends.input_ms = 1;
       },
       {}},
      {"quiet", [](Facts& f) { job(f).trends.input_ms = kNow - 60'000; }, {"info job_quiet j"}},
      {"is held",
       [](Facts& f) {
         job(f).state = service::JobState::paused;
         job(f).held = true;
         job(f).since_ms = kNow - 9000;
       },
       {}},
      {"has just gone to Flink",
       [](Facts& f) {
         job(f).handover = {"http://f", "1", "flink", kNow - 9000};
       },
       {}},
      {"never commits in Flink",
       [](Facts& f) {
         job(f).handover = {"http://f", "1", "flink", kNow - 900'000};
       },
       {"warning job_silent_in_flink j"}},
      {"lags", [](Facts& f) { lag(f, 40'000); }, {"warning job_behind j"}},
      {"has an old record to read for a moment", [](Facts& f) { lag(f, 1000); }, {}},
      {"catches up",
       [](Facts& f) {
         lag(f, 90'000);
         job(f).state = service::JobState::backfilling;
       },
       {}},
      {"is stuck on the way",
       [](Facts& f) {
         lag(f, 90'000);
         job(f).state = service::JobState::backfilling;
         job(f).trends.input_ms = kNow - 60'000;
       },
       {"warning job_behind j"}},
      {"has just started",
       [](Facts& f) {
         job(f).state = service::JobState::starting;
         job(f).since_ms = kNow - 2000;
       },
       {}},
      {"does not get ready",
       [](Facts& f) {
         job(f).state = service::JobState::starting;
         job(f).since_ms = kNow - 40'000;
       },
       {"warning job_starting j"}},
      {"waits a moment", [](Facts& f) { wait_for(f, WaitKind::topic, 1000); }, {}},
      {"waits", [](Facts& f) { wait_for(f, WaitKind::topic, 6000); }, {"warning job_waiting j"}},
      {"waits for any record",
       [](Facts& f) {
         wait_for(f, WaitKind::first_record, 6000);
         job(f).rows_in = 0;
       },
       {"info job_waiting j"}},
      {"joins a topic that never had a record",
       [](Facts& f) { hold_at(f, std::nullopt).topic = "empty"; },
       {"warning job_held_by_partition j"}},
      {"checks its files", [](Facts& f) { wait_for(f, WaitKind::file_check, 6000); }, {"info job_waiting j"}},
      {"its sink fails", [](Facts& f) { wait_for(f, WaitKind::sink, 6000); }, {"warning sink_failing j"}},
      {"its lookup fails", [](Facts& f) { wait_for(f, WaitKind::lookup, 6000); }, {"warning job_waiting j"}},
      {"its input table fails", [](Facts& f) { wait_for(f, WaitKind::input_table, 6000); }, {"warning job_waiting j"}},
      {"waits on an older node", [](Facts& f) { wait_for(f, WaitKind::unknown, 6000); }, {"warning job_waiting j"}},
      {"has no input on an older node",
       [](Facts& f) {
         wait_for(f, WaitKind::unknown, 6000);
         job(f).rows_in = job(f).lag = 0;
       },
       {"info job_waiting j"}},
      {"lacks a right", [](Facts& f) { stop_for(f, WaitKind::owner_right, false); }, {"warning job_waiting j"}},
      {"stopped on an older node", [](Facts& f) { stop_for(f, WaitKind::unknown, false); }, {"warning job_waiting j"}},
      {"an older node in safe mode",
       [](Facts& f) { stop_for(f, WaitKind::unknown, true); },
       {"warning node_safe_mode 1"}},
      {"its sink refuses rows", [](Facts& f) { job(f).trends.refused_ms = kNow - 1000; }, {"warning sink_refusing j"}},
      {"did so long ago", [](Facts& f) { job(f).trends.refused_ms = kNow - 90'000; }, {}},
      {"one late record", [](Facts& f) { drop_late(f, 1, 0); }, {}},
      {"all late", [](Facts& f) { drop_late(f, 70, 0); }, {"critical job_drops_late j"}},
      {"long ago", [](Facts& f) { drop_late(f, 70, 200'000); }, {}},
      {"a while ago", [](Facts& f) { drop_late(f, 70, 90'000); }, {"warning job_drops_late j"}},
      {"all unreadable",
       [](Facts& f) { job(f).trends = {.skipped_since_ms = kNow - 5000, .skipped_last_ms = kNow, .skipped_rows = 19}; },
       {"warning job_skips_records j"}},
      {"a watermark of tomorrow",
       [](Facts& f) { set_watermarks(f, kNow + 86'400'000); },
       {"warning job_watermark_ahead j"}},
      {"clocks differ a little", [](Facts& f) { set_watermarks(f, kNow + 5000); }, {}},
      {"one partition is in the future, and has lost nothing yet",
       [](Facts& f) { job(f).inputs[1].watermark_ms = kNow + 86'400'000; },
       {"info job_watermark_ahead j"}},
      {"one partition is far ahead in a backfill",
       [](Facts& f) {
         set_watermarks(f, kNow - 86'400'000);
         job(f).inputs[0].lag = 500;
         job(f).inputs[1].watermark_ms = kNow;
         job(f).late_rows = 3;
       },
       {}},
      {"one partition is in the future, and the others are not silent but old",
       [](Facts& f) {
         set_watermarks(f, kNow - 86'400'000);
         job(f).inputs[1].watermark_ms = kNow + 86'400'000;
         job(f).late_rows = 3;
       },
       {"warning job_watermark_ahead j"}},
      {"one partition has seconds for milliseconds",
       [](Facts& f) { hold_at(f, kNow / 1000); },
       {"warning job_held_by_old_times j"}},
      {"one partition gets records, but no newer times",
       [](Facts& f) { hold_at(f, kNow - 90'000).gets_records = true; },
       {"warning job_held_by_old_times j"}},
      {"one partition has fallen silent",
       [](Facts& f) { hold_at(f, kNow - 90'000); },
       {"warning job_held_by_partition j"}},
      {"its idle timeout has set that partition aside",
       [](Facts& f) {
         hold_at(f, kNow - 90'000);
         job(f).inputs[1].idle = true;
       },
       {}},
      {"its rows are not due yet",
       [](Facts& f) { hold_at(f, kNow - 90'000).due_ms = kNow + 1; },
       {"info job_held_by_partition j"}},
      {"the job is reading that partition", [](Facts& f) { hold_at(f, kNow - 90'000).lag = 5; }, {}},
      {"a transaction holds that partition, which is a problem of its own",
       [](Facts& f) { hold_at(f, kNow - 90'000).in_transaction = true; },
       {}},
      {"warnings",
       [](Facts& f) {
         job(f).warnings = {{service::WarningKind::job, "", "table `t` has a hint."}};
       },
       {"info job_warning j"}},
      {"its sink warns",
       [](Facts& f) {
         job(f).warnings = {{service::WarningKind::sink, "t", "Rows are missing."}};
       },
       {"warning sink_warning j"}},
  });
}

TEST(Diagnosis, NamesEachRecordFromTheFutureWithItsTopicAndPartition) {
  Facts f = fine();
  job(f).late_rows = 2;
  job(f).inputs[2].watermark_ms = kNow + 3'600'000;
  job(f).inputs.push_back(
      {.topic = "u", .partition = 7, .lag = 0, .watermark_ms = kNow + 86'400'000, .idle = true, .latest_first = 17});
  ASSERT_EQ(summary(f), Texts{"warning job_watermark_ahead j"});
  const ProblemView p = diagnose(f).problems[0];
  EXPECT_NE(p.message.find("a wrong time in u-7 at offset 17, t-2."), std::string::npos) << p.message;
  EXPECT_NE(p.message.find("'partition:7,offset:18'"), std::string::npos) << p.message;
  EXPECT_EQ(p.next, "weir consume -p 7 -o 17 --to 18 u");
}

TEST(Diagnosis, OfGroupsAndFindings) {
  expect_all({
      {"behind",
       [](Facts& f) {
         f.groups.groups[0].backlog = {service::BacklogKind::behind, kNow, 40'000};
       },
       {"warning group_behind g"}},
      {"stopped",
       [](Facts& f) {
         f.groups.groups[0].backlog = {service::BacklogKind::stopped, kNow, 40'000};
       },
       {"warning group_stopped g"}},
      {"catching up",
       [](Facts& f) {
         f.groups.groups[0].backlog = {service::BacklogKind::catching_up, kNow, 40'000};
       },
       {"info group_catching_up g"}},
      {"idle",
       [](Facts& f) {
         f.groups.groups[0].backlog = {service::BacklogKind::idle, kNow, 40'000};
       },
       {"info group_idle g"}},
      {"a commit is missing",
       [](Facts& f) { f.groups.groups[0].offsets[1].committed.reset(); },
       {"info group_uncommitted g"}},
      {"alerts, worst first",
       [](Facts& f) {
         f.findings.found = {{"alert_firing", "A"}, {"alert_firing", "B", "", Severity::critical}};
       },
       {"critical alert_firing B", "warning alert_firing A"}},
      {"two nodes report the same",
       [](Facts& f) {
         f.findings.found = {{"rule_broken", "R"}, {"rule_broken", "R"}};
       },
       {"warning rule_broken R"}},
      {"kinds that are no findings here",
       [](Facts& f) {
         f.findings.found = {{"of_a_later_release"}, {"node_down"}};
       },
       {}},
  });
  for (const ProblemKind& kind : problem_kinds()) {
    Facts f = fine();
    f.findings.found = {{std::string(kind.name), "x", "the reason"}};
    if (!kind.from_service) continue;
    const std::string message = diagnose(f).problems.at(0).message;
    EXPECT_TRUE(kind.name == "alert_firing" ? message.starts_with("the reason") : message.ends_with("the reason"))
        << kind.name;
  }
}

/// Node 1 reports that records of t-0 wait for node 2.
void stall(Facts& f) {
  first(f).log_end = 120;
  first(f).replica_states = {{1, 120, true}, {2, 100, true, 20, 6000}, {3, 120, true}};
  f.findings.found = {{"partitions_stalled", "1-2"}};
}
/// Node 1 reports that node 2 copies nothing.
void stall_copy(Facts& f) {
  stall(f);
  first(f).isr = {1, 3};
  first(f).replica_states[1].in_sync = false;
  f.findings.found = {{"replicas_stalled", "1-2"}};
}

TEST(Diagnosis, SaysWhereAcknowledgementsAreStalled) {
  Facts f = fine();
  stall(f);
  service::PartitionView& busy = f.cluster.partitions.emplace_back(first(f));
  busy.partition = 3;
  busy.replica_states[1].lag_ms = 20;
  EXPECT_EQ(summary(f), Texts{"warning partitions_stalled 1"});
  EXPECT_EQ(diagnose(f).problems.at(0).message,
            "Acknowledgements are stalled on node 1: writes to 1 partition (t-0) wait for node 2.");
  Facts returned = f;  // node 2 has just returned to the ISR
  first(returned).replica_states[1].lag_ms = 20;
  EXPECT_EQ(summary(returned), Texts{"warning partitions_stalled 1"});
  f.findings.found.push_back({"partitions_stalled", "1-1"});
  EXPECT_EQ(diagnose(f).problems.at(0).message,
            "Acknowledgements are stalled on node 1: writes to 2 partitions (t-0, t-3) wait for its own disk and node "
            "2.");
}

TEST(Diagnosis, AStalledCopyIsTheCauseOfTheReplicasThatLack) {
  Facts f = fine();
  stall_copy(f);
  const std::vector<ProblemView> problems = diagnose(f).problems;
  EXPECT_EQ(summary(f), (Texts{"warning replicas_stalled 2", "warning partitions_under_replicated partitions"}));
  EXPECT_EQ(problems.at(0).message,
            "Copying is stalled: node 2 is behind in 1 partition (t-0), and gets no records for them from node 1.");
  EXPECT_EQ(incidents_of(problems).at(0).consequences, std::vector{1});
  f.mutes = {{"replicas_stalled", "2"}};
  EXPECT_EQ(diagnose(f).worst(), Severity::info);
  f.mutes.clear();
  first(f).move = {{1, 3}, {1, 2}};
  EXPECT_EQ(summary(f), (Texts{"warning not_advancing The move of " + first(f).topic + "-0 to node 2",
                               "info partitions_moving partitions"}));
  EXPECT_EQ(diagnose(f).problems.at(0).next, "weir balance --status");
}

TEST(Diagnosis, LeavesOutAStallThatAnotherProblemExplains) {
  const auto has_stall = [](const Facts& f) {
    return std::ranges::any_of(diagnose(f).problems, [](const ProblemView& p) { return p.kind.ends_with("_stalled"); });
  };
  const std::function<void(Facts&)> causes[] = {
      [](Facts& f) { node(f, 2).alive = false; }, [](Facts& f) { node(f, 2).silent_ms = 4000; },
      [](Facts& f) { node(f, 2).unreachable = {1}; }, [](Facts& f) { node(f, 1).storage_problem = "disk stalled"; },
      [](Facts& f) { first(f).leader = 3; }};
  for (const auto begin : {stall, stall_copy}) {
    for (const auto& cause : causes) {
      Facts f = fine();
      begin(f);
      EXPECT_TRUE(has_stall(f));
      cause(f);
      EXPECT_FALSE(has_stall(f)) << &cause - causes;
    }
  }
  Facts f = fine();
  stall(f);
  first(f).isr = {1, 2};
  f.cluster.topics[0].min_insync_replicas = 3;
  EXPECT_EQ(summary(f), Texts{"critical partitions_under_min_isr partitions"});
}

TEST(Diagnosis, OfATransactionSaysWhomItBlocksAndHowToEndIt) {
  Facts f = fine();
  hold(f, 30'000, "it's $mine");
  f.groups.groups.push_back({.group_id = "uncommitted", .offsets = {{"t", 0, 90, 100, 10, 0, "m", 0, 40}}});
  f.groups.groups.push_back({.group_id = "gone", .offsets = {{"t", 0, 3, 100, 97, 0, "", 0, 40}}});
  const ProblemView p = diagnose(f).problems.at(0);
  EXPECT_EQ(
      p.message,
      "Open transaction it's $mine (producer 7) holds back read_committed readers of t-0: 60 records wait behind it. "
      "If its producer will not end it, abort it, which discards its records.");
  EXPECT_EQ(p.since_ms, kNow - 30'000);
  EXPECT_EQ(json_of(p.blocks), R"([{"kind":"group","name":"g"},{"kind":"job","name":"j"}])");
  EXPECT_EQ(p.next, R"(weir transaction abort 'it'\''s $mine')");
  EXPECT_EQ(json_of(p.button), R"({"label":"abort","method":"POST","path":"/v1/transactions/abort",)"
                               R"("body":{"transactional_id":"it's $mine"},"destructive":true})");
  hold(f, 8000, std::nullopt);
  EXPECT_EQ(json_of(diagnose(f).problems.at(0).button.body), R"({"topic":"t","partition":0,"producer_id":7})");
}

TEST(Diagnosis, OfAFailedJobOffersItsWayForward) {
  Facts f = fine();
  job(f).name = "-a b";
  job(f).state = service::JobState::failed;
  job(f).error = std::string(5000, 'x');
  job(f).remedy = service::JobRemedy::skip;
  job(f).inputs[1].broken_at = 7;
  const ProblemView p = diagnose(f).problems.at(0);
  EXPECT_EQ(p.next, "weir consume -p 1 -o 7 --to 8 t");
  EXPECT_EQ(p.link, "/jobs/-a%20b");
  EXPECT_EQ(p.button.label, "open") << "a step that loses a record is not the first";
  EXPECT_LT(p.message.size(), ProblemList::kValueBytesMax + 200);
}

TEST(Diagnosis, OfAMoveIsOkAndHasItsProgress) {
  Facts f = fine();
  start_move(f);
  EXPECT_EQ(diagnose(f).problems.at(0).message,
            "1 partition is moving, 5 % copied: t-0 from nodes 1, 2, 3 to 1, 2, 4.");
  EXPECT_TRUE(json_of(diagnose(f)).starts_with(R"({"status":"ok",)"));
  EXPECT_EQ(service::PartitionJudge(f.cluster).state(first(f)), service::PartitionState::moving);
}

TEST(Diagnosis, WithoutAQuorumBlocksTheJobs) {
  Facts f = fine();
  lose_leader(f, 4000);
  EXPECT_EQ(json_of(diagnose(f).problems.at(0).blocks), R"([{"kind":"job","name":"j"}])");
}

TEST(Diagnosis, HasALimitForEachKind) {
  Facts f = fine();
  for (int i = 0; i < 70; ++i)
    f.jobs.jobs.push_back({.name = "failed" + std::to_string(i), .state = service::JobState::failed});
  const auto problems = diagnose(f).problems;
  ASSERT_EQ(problems.size(), ProblemList::kPerKindMax + 1);
  EXPECT_EQ(problems.back().message, "There are 20 more problems of the kind job_failed.");
  EXPECT_EQ(problems.back().severity, Severity::critical);
}

TEST(Diagnosis, KnowsTheEffectOfEachKind) {
  for (const ProblemKind& kind : problem_kinds())
    EXPECT_EQ(incidents_of({{.kind = std::string(kind.name), .effect = std::string(kind.effect)}}).at(0).effect,
              kind.effect);
}

/// The page shows the English message of a kind that has no Chinese text, so a misspelled key would go unnoticed.
TEST(Diagnosis, HasAKindForEachChineseText) {
  std::ifstream file(source_path("web/ui/src/strings/health.ts"));
  std::string line;
  while (std::getline(file, line) && !line.starts_with("export const problemsZh")) continue;
  int texts = 0;
  while (std::getline(file, line) && line != "};") {
    if (line.starts_with("   ")) continue;
    const std::string name = line.substr(2, line.find(':') - 2);
    EXPECT_EQ(std::ranges::count(problem_kinds(), name, &ProblemKind::name), 1) << name;
    ++texts;
  }
  EXPECT_GT(texts, 0);
}

TEST(Diagnosis, OfClocksPositionsAndSkew) {
  static const auto set_clocks = [](Facts& f, int64_t second, int64_t third) {
    node(f, 1).clock_ahead_ms = 0;
    node(f, 2).clock_ahead_ms = second;
    node(f, 3).clock_ahead_ms = third;
  };
  expect_all({
      {"a little", [](Facts& f) { set_clocks(f, -900, 900); }, {}},
      {"another node", [](Facts& f) { set_clocks(f, 0, 600'000); }, {"warning clock_skew 3"}},
      {"this node", [](Facts& f) { set_clocks(f, 600'000, 600'000); }, {"warning clock_skew 1"}},
      {"beyond the end",
       [](Facts& f) {
         f.groups.groups[0].backlog = {service::BacklogKind::ahead};
         f.groups.groups[0].offsets[1].committed = 900;
       },
       {"warning group_ahead g"}},
      {"one key",
       [](Facts& f) {
         for (auto& p : f.cluster.partitions) {
           p.log_end = p.partition == 1 ? 50'000 : 9;
           p.records_in_rate = 1;
         }
       },
       {"info topic_skewed t"}},
      {"a cluster that has grown",
       [](Facts& f) {
         f.default_replication_factor = 5;
         f.cluster.topics[0].fewest_replicas = 2;
         f.cluster.topics.push_back({.name = "on-all-nodes", .fewest_replicas = 3});
         f.cluster.topics.push_back({.name = "__weir_jobs", .fewest_replicas = 1});
       },
       {"info topic_few_replicas t"}},
      {"the loss of a dropped job",
       [](Facts& f) { f.findings.found = {{.kind = "job_rows_lost", .about = {.job = "x"}}}; },
       {}},
  });
}

TEST(Diagnosis, OfALossOffersToAcknowledgeIt) {
  Facts f = fine();
  f.findings.found = {{"records_unread", "-a b"}};
  const ProblemView p = diagnose(f).problems.at(0);
  EXPECT_EQ(p.next, "weir health acknowledge records_unread -- '-a b'");
  EXPECT_EQ(json_of(p.button.body), R"({"kind":"records_unread","subject":"-a b"})");
}

/// "effect: cause cause +consequences"
Texts incidents(const Facts& f) {
  const std::vector<ProblemView> problems = diagnose(f).problems;
  Texts out;
  for (const service::IncidentView& incident : incidents_of(problems)) {
    out.push_back(incident.effect + ":");
    for (const int32_t i : incident.causes) out.back() += " " + problems.at(static_cast<size_t>(i)).kind;
    out.back() += " +" + std::to_string(incident.consequences.size());
  }
  return out;
}

TEST(Incidents, TwoDeadNodesAreOneWhateverTheMinimumOfReplicas) {
  for (const int32_t min_isr : {1, 2}) {
    Facts f = fine();
    f.cluster.topics[0].min_insync_replicas = min_isr;
    node(f, 2).silent_ms = node(f, 3).silent_ms = 9000;
    f.cluster.quorum.voters[1].problem = f.cluster.quorum.voters[2].problem = "down";
    lose_leader(f, 9000);
    lag(f, 60'000);
    f.groups.groups[0].backlog = {service::BacklogKind::behind};
    f.findings.found = {{.kind = "writes_refused", .of_outage = true}};
    EXPECT_EQ(incidents(f), Texts{"no_writes: node_silent node_silent +8"});
  }
}

TEST(Incidents, AnOutageHidesNothingThatItDoesNotExplain) {
  Facts f = fine();
  node(f, 3).alive = false;
  first(f).isr = {1, 2};
  job(f).state = service::JobState::failed;
  f.groups.groups[0].backlog = {service::BacklogKind::behind};
  f.findings.found = {{"writes_refused", "t"}};
  EXPECT_EQ(incidents(f), (Texts{"job_stands: job_failed +0", "less_safe: node_down +1",
                                 "readers_wait: group_behind +0", "writes_fail: writes_refused +0"}));
}

TEST(Incidents, AGroupOfFlinkMattersOnceItHasTheJob) {
  Facts f = fine();
  f.groups.groups[0].group_id = "weir-flink-1";
  f.groups.groups[0].backlog = {service::BacklogKind::stopped, kNow};
  EXPECT_EQ(incidents(f).size(), 1U) << "an ordinary group";
  f.groups.groups[0].group_id = "weir-flink-0123456789abcdef-000001-01234567";
  EXPECT_TRUE(incidents(f).empty());
  f.jobs.jobs[0].handover = {"http://f", "1", f.groups.groups[0].group_id, kNow};
  EXPECT_EQ(diagnose(f).problems.size(), 1U);
  EXPECT_EQ(diagnose(f).problems.at(0).kind, "job_silent_in_flink");
  EXPECT_EQ(incidents(f).size(), 1U);
}

TEST(Incidents, AnOldLossHidesNothingNew) {
  Facts f = fine();
  f.groups.groups[0].backlog = {service::BacklogKind::stopped, kNow};
  f.findings.found = {{.kind = "records_unread", .since_ms = kNow, .about = {.group = "g"}},
                      {.kind = "records_lost", .subject = "a", .since_ms = kNow},
                      {.kind = "records_lost", .subject = "b", .since_ms = kNow}};
  EXPECT_EQ(incidents(f), (Texts{"records_gone: records_lost records_lost +0", "records_missed: group_stopped +1"}));
  f.findings.found[0].since_ms = f.findings.found[1].since_ms = kNow - 3'600'000;
  EXPECT_EQ(incidents(f).size(), 4U);
}

TEST(Incidents, AQuotaIsTheCauseOnceItsGroupFallsBehind) {
  Facts f = fine();
  f.groups.groups[0].members[0].client_id = "biller";
  f.findings.found = {{"client_throttled", "client biller", "", Severity::info}};
  EXPECT_EQ(incidents(f), Texts());
  f.groups.groups[0].backlog = {service::BacklogKind::behind};
  EXPECT_EQ(incidents(f), Texts{"readers_wait: client_throttled +1"});
}

TEST(Incidents, ATransactionOrAWrongTimeIsOne) {
  Facts f = fine();
  hold(f, 30'000, "tx");
  lag(f, 60'000);
  f.groups.groups[0].backlog = {service::BacklogKind::behind};
  EXPECT_EQ(incidents(f), Texts{"readers_wait: transaction_open +2"});
  f = fine();
  drop_late(f, 70, 0);
  job(f).watermark_ms = job(f).inputs[1].watermark_ms = kNow + 86'400'000;
  job(f).inputs[1].latest_first = 17;
  EXPECT_EQ(incidents(f), Texts{"results_partial: job_watermark_ahead +1"});
  EXPECT_EQ(diagnose(f).problems.at(1).next, "weir consume -p 1 -o 17 --to 18 t");
}

TEST(GroupBacklog, AStandstillIsOneProblemThatNamesItsPartitions) {
  Facts f = fine();
  f.groups.groups[0].backlog = {
      service::BacklogKind::behind,           kNow, 40'000, service::BacklogCause::stuck, 0, 1200, 3,
      {{"t", 0, 7}, {"t", 2, 9}, {"u", 0, 1}}};
  const std::vector<ProblemView> problems = diagnose(f).problems;
  ASSERT_EQ(problems.size(), 1U);
  EXPECT_TRUE(problems[0].message.starts_with(
      "Group g stands at offset 7 of t-0, offset 9 of t-2 and 1 more partition, with 1,200 records waiting."))
      << problems[0].message;
  EXPECT_EQ(problems[0].next, "weir consume -p 0 -o 7 -n 1 t");
}

TEST(GroupBacklog, RejoiningNamesWhatTheCoordinatorKnows) {
  Facts f = fine();
  f.groups.groups[0].backlog = {service::BacklogKind::behind, kNow, 40'000, service::BacklogCause::overrunning, 4};
  f.groups.groups[0].departure = {.time_ms = kNow, .reason = "member m left", .poll_interval_ms = 7000};
  const ProblemView p = diagnose(f).problems.at(0);
  EXPECT_EQ(p.kind, "group_rebalancing");
  EXPECT_NE(p.message.find("max.poll.interval.ms (7s)"), std::string::npos) << p.message;
}

TEST(GroupBacklog, SaysThatItLeavesOutPartitionsWithoutALeader) {
  Facts f = fine();
  f.groups.groups[0].backlog = {service::BacklogKind::idle};
  f.groups.groups[0].offsets[1].log_end.reset();
  EXPECT_TRUE(diagnose(f).problems.at(0).message.ends_with("whose leader is missing."));
}

TEST(ProblemClock, AllNodesTakeTheEarliestTimeThatStillCounts) {
  Facts f = fine();
  node(f, 3).alive = false;
  const auto since = [&](std::vector<ProblemMemory> memories) {
    service::DiagnosisView diagnosis = diagnose(f);
    EXPECT_EQ(date_problems(diagnosis, std::move(memories), f.cluster.events, kNow).since_ms.size(), 1U);
    return kNow - *diagnosis.problems.at(0).since_ms;
  };
  const auto knows = [](int64_t ago_ms, int64_t age_ms) {
    return ProblemMemory{kNow - ago_ms, {{"node_down/3", kNow - age_ms}}};
  };
  EXPECT_EQ(since({}), 0);
  EXPECT_EQ(since({knows(500, 9000), knows(4000, 12'000), {}}), 12'000);
  EXPECT_EQ(since({knows(30'000, 50'000), {kNow - 4000, {}}}), 0) << "it was over in between";
  EXPECT_EQ(since({knows(600, 600), {kNow - 500, {}}}), 600) << "one node has noticed it first";
  EXPECT_EQ(since({knows(90'000, 95'000)}), 0);

  f.cluster.events.push_back({.time_ms = kNow - 20'000, .kind = service::EventKind::node_up, .node = 2});
  EXPECT_EQ(since({knows(30'000, 50'000)}), 50'000) << "another node has come up";
  f.cluster.events.push_back({.time_ms = kNow - 10'000, .kind = service::EventKind::node_up, .node = 3});
  EXPECT_EQ(since({knows(30'000, 50'000)}), 0) << "it came up in between, and nobody asked";
  EXPECT_EQ(since({knows(30'000, 50'000), knows(1000, 4000)}), 4000);
}

}  // namespace
}  // namespace weir::broker::health
