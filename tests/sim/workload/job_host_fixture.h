#pragma once
#include <gtest/gtest.h>

#include "base/text/diag.h"
#include "base/text/json_writer.h"
#include "base/wire/messages/delete_topics.h"
#include "base/wire/record_batch.h"
#include "broker/context/topic_creator.h"
#include "broker/local/partition_client.h"
#include "processor/host/job_host.h"
#include "processor/state/checkpoint_parts.h"
#include "tests/sim/sim_cluster.h"
#include "tests/sim/sim_net.h"

namespace weir::processor::host::simulated {

/// Counts the records of a topic. `suffix` distinguishes the tables of several such scripts.
inline std::string counting(const std::string& topic, const std::string& suffix = "") {
  const std::string in = "i" + suffix, out = "out" + suffix;
  return "CREATE TABLE " + in +
         " (ts BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et) WITH ('connector'='kafka','topic'='" +
         topic + "','format'='json');CREATE TABLE " + out +
         " (e TIMESTAMP(3), n BIGINT) WITH ('connector'='kafka','topic'='" + out + "','format'='json');INSERT INTO " +
         out + " SELECT window_end, COUNT(*) FROM TABLE(TUMBLE(TABLE " + in +
         ", DESCRIPTOR(et), INTERVAL '1' SECOND)) GROUP BY window_start, window_end;";
}
inline const std::string kScript = counting("in");

inline std::string by_key() {
  std::string script = kScript;
  for (auto [from, to] : {std::pair("ts BIGINT,", "ts BIGINT, k BIGINT,"), {"window_end;", "window_end, k;"}})
    script.replace(script.find(from), std::string_view(from).size(), to);
  return script;
}

/// Nodes that run a job.
class JobHostTest : public ::testing::Test {
 protected:
  /// The topics are replicated to the nodes that are `up` at the start.
  explicit JobHostTest(int nodes = 1, int up = 1) : world_(7), cluster_(world_, options(nodes, up)) {
    diag::set_level(diag::Level::off);
    for (int i = 0; i < up; ++i) EXPECT_TRUE(cluster_.start(i)) << cluster_.start_error();
    auto knows_all = [&](int i) {
      const auto& brokers = cluster_.node(i)->services().image().brokers;
      return cluster_.node(i)->ready() &&
             std::count_if(brokers.begin(), brokers.end(), [](const auto& b) { return !b.second->fenced; }) == up;
    };
    for (int i = 0; i < up; ++i) EXPECT_TRUE(world_.run_until([&] { return knows_all(i); }, 30s));
    for (const char* topic : {kJobsTopic, "in", "out"}) make_topic(topic);
    define({.id = "id-1", .name = "j", .sql = kScript});
  }
  static sim::ClusterOptions options(int nodes, int up) {
    sim::ClusterOptions o;
    o.nodes = nodes;
    o.config["default.replication.factor"] = std::to_string(up);
    o.jobs = true;
    // A new cluster needs all its voters, so the nodes that start later are only brokers.
    std::string voters;
    for (int i = 1; i <= up; ++i) voters += fmt::format("{0}{1}@n{1}:9093", i > 1 ? "," : "", i);
    o.config["controller.quorum.voters"] = voters;
    for (int i = up; i < nodes; ++i)
      o.machine_config[i] = {{"process.roles", "broker"}, {"listeners", fmt::format("PLAINTEXT://n{}:9092", i + 1)}};
    return o;
  }

  void make_topic(const std::string& name) {
    std::optional<ErrorCode> made;
    cluster_.node(0)->services().topics.ensure(name, [&](ErrorCode code) { made = code; });
    EXPECT_TRUE(world_.run_until([&] { return made.has_value(); }, 30s));
    EXPECT_EQ(made, ErrorCode::none) << name;
  }
  /// The node that leads a topic's partition; -1: none.
  int leader(const std::string& topic) {
    for (int i = 0; i < cluster_.size(); ++i) {
      auto* partition = cluster_.up(i) ? cluster_.node(i)->services().replicas.find({topic, 0}) : nullptr;
      if (partition && partition->leads()) return i;
    }
    return -1;
  }
  replication::Partition& led(const std::string& topic) {
    EXPECT_TRUE(world_.run_until([&] { return leader(topic) >= 0; }, 30s));
    return *cluster_.node(leader(topic))->services().replicas.find({topic, 0});
  }

  void put(const std::string& topic, const std::optional<std::string>& key, const std::optional<std::string>& value,
           std::vector<wire::RecordHeaderView> headers = {}) {
    auto bytes = [](const auto& text) { return text ? std::optional<ConstBytes>(as_bytes(*text)) : std::nullopt; };
    wire::RecordBatchBuilder batch;
    batch.append(cluster_.machine(0).wall(), bytes(key), bytes(value), headers);
    bool done = false;
    led(topic).produce(batch.build(), -1, 5s, log::PartitionLog::Origin::client,
                       [&](const Result<replication::ProduceOutcome>& r) {
                         done = true;
                         EXPECT_TRUE(r.ok()) << r.error().message();
                       });
    ASSERT_TRUE(world_.run_until([&] { return done; }, 10s));
  }
  static constexpr int kKeys = 20'000;
  void put_keys() {
    wire::RecordBatchBuilder batch;
    for (int k = 0; k < kKeys; ++k)
      batch.append(0, std::nullopt, as_bytes("{\"ts\":100,\"k\":" + std::to_string(k * 1'000'000'000'039) + "}"));
    led("in").produce(batch.build(), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
  }
  void define(const JobDefinition& job) { put(kJobsTopic, "job/" + job.name, job.to_json()); }
  void drop(const std::string& id) { put(kJobsTopic, "job/j", {}, {{kDroppedJobHeader, as_bytes(id)}}); }
  /// The last value of a key in the jobs' topic, as a new reader finds it.
  std::optional<std::string> newest(const std::string& key) {
    std::optional<std::string> found;
    bool done = false;
    replication::Partition& partition = led(kJobsTopic);
    partition.log().read({partition.log_start_offset(), partition.high_watermark(), 4 << 20, true},
                         [&](Result<log::ReadResult> read) {
                           done = true;
                           ASSERT_TRUE(read.ok());
                           for (const Buffer& b : read->batches) {
                             wire::BatchIterator batches(b);
                             while (auto batch = batches.next()) {
                               auto records = wire::RecordIterator::open(*batch);
                               while (auto r = records->next())
                                 if (as_string(*r->key) == key)
                                   found = r->value ? std::optional(std::string(as_string(*r->value))) : std::nullopt;
                             }
                           }
                         });
    EXPECT_TRUE(world_.run_until([&] { return done; }, 10s));
    return found;
  }
  /// The job as a node shows it.
  std::optional<service::JobView> job(int node = 0) {
    service::JobsView v = cluster_.jobs(node)->view();
    return v.jobs.empty() ? std::nullopt : std::optional(v.jobs[0]);
  }
  bool reaches(const std::string& state, int node = 0) {
    return world_.run_until([&] { return job(node) && name_of(job(node)->state) == state; }, 20s);
  }
  service::Reply call(service::Request request, int node = 0) {
    std::optional<service::Reply> reply;
    request.content_type = "application/json";
    cluster_.local(node).call(node + 1, std::move(request), 30s, [&](const Result<service::Reply>& r) { reply = *r; });
    EXPECT_TRUE(world_.run_until([&] { return reply.has_value(); }, 30s));
    return reply.value_or(service::Reply{0});
  }
  /// Pauses, resumes or drops the job.
  bool command(const std::string& verb, const std::string& body = "", int node = 0) {
    const service::Reply reply = verb == "drop" ? call({"DELETE", "/v1/jobs/j"}, node)
                                                : call({"POST", "/v1/jobs/j/" + verb, "", body}, node);
    EXPECT_EQ(reply.status, 200) << reply.body;
    return reply.status == 200;
  }
  service::Reply submit(const NewJob& job, int node = 0) {
    return call({"POST", "/v1/jobs", "", JsonWriter().value(job).take()}, node);
  }

  sim::SimWorld world_;
  sim::SimCluster cluster_;
};

/// While it lives, the work of the fault scopes with this name throws.
struct Throwing {
  explicit Throwing(std::string scope_name) {
    name = std::move(scope_name);
    service::g_inject_fault = [](const service::FaultScope& s) {
      if (s.name() == name) throw std::logic_error("injected");
    };
  }
  ~Throwing() { service::g_inject_fault = nullptr; }
  static inline std::string name;
};

class JobClusterTest : public JobHostTest {
 protected:
  JobClusterTest() : JobHostTest(3, 3) {}
  /// Kills the host and returns the next one.
  int fail_over() {
    const int old = leader(kJobsTopic);
    cluster_.kill(old);
    EXPECT_TRUE(world_.run_until([&] { return leader(kJobsTopic) >= 0; }, 60s));
    return leader(kJobsTopic);
  }
};

}  // namespace weir::processor::host::simulated
