// While a node runs an older release, the services store only what that release keeps (docs/operate/upgrade.md).
#include <gmock/gmock.h>

#include <list>
#include <set>
#include <string>

#include "base/text/json_writer.h"
#include "processor/host/jobs/job_host.h"
#include "tests/broker/local/node_at_level.h"
#include "tests/broker/node_world.h"
#include "tests/sim/loop_thread.h"
#include "tests/sim/workload/alert_load.h"

namespace weir::broker {
namespace {

/// Three nodes with jobs and alerts. The parameter is the level at which they begin.
class OlderLevel : public testing::TestWithParam<WeirVersion> {
 protected:
  OlderLevel() {
    for (const char* topic : {"in", "out"}) w.create(topic);
  }

  NodeWorld::MakeServices services() {
    return {[this](LocalNode& node) {
              const auto make_thread = [&node] { return std::make_unique<sim::LoopThread>(node.runtime); };
              return std::make_unique<processor::host::JobHost>(views.emplace_back(node, level), make_thread, "", 0);
            },
            [this](LocalNode& node) { return sim::make_alerting(views.emplace_back(node, level), receiver); }};
  }

  service::Reply post(const std::string& path, const std::string& query = "", const std::string& body = "") {
    service::Reply reply{0};
    w.cluster.local(0).routes.call({"POST", path, query, body, "application/json"},
                                   [&](service::Reply given) { reply = std::move(given); });
    CHECK(w.world.run_until([&] { return reply.status != 0; }, 60s), "a request has an end");
    w.world.run_for(1s);
    return reply;
  }
  void expect_success(const std::string& path, const std::string& query = "", const std::string& body = "") {
    const service::Reply reply = post(path, query, body);
    EXPECT_LT(reply.status, 300) << path << " " << reply.body;
  }

  replication::Partition& led(const std::string& topic) {
    const BrokerId leader = w.cluster.local(0).leader({topic, 0});
    CHECK(leader != kNoBroker, "the topic has a leader", topic);
    return *w.cluster.node(leader - 1)->services().replicas.find({topic, 0});
  }

  /// The kinds of record in the topic, such as "job", that have their owner or dialect in a field or a header.
  std::set<std::string> kinds_with_fields(const std::string& topic) {
    replication::Partition& partition = led(topic);
    std::optional<Result<log::ReadResult>> read;
    partition.log().read({partition.log_start_offset(), partition.high_watermark(), 256 << 20, true},
                         [&](Result<log::ReadResult> result) { read = std::move(result); });
    EXPECT_TRUE(w.world.run_until([&] { return read.has_value(); }, 10s));
    std::set<std::string> kinds;
    for (const Buffer& bytes : read.value()->batches) {
      wire::BatchIterator batches(bytes);
      while (const auto batch = batches.next()) {
        auto records = wire::RecordIterator::open(*batch);
        while (const auto record = records->next()) {
          const std::string_view key = as_string(*record->key);
          if (has_fields(*record)) kinds.emplace(key.substr(0, key.find('/')));
        }
      }
    }
    return kinds;
  }
  static bool has_fields(const wire::RecordView& record) {
    for (const wire::RecordHeaderView& header : record.headers())
      if (header.key == "weir.owner") return true;
    const std::string_view value = record.value ? as_string(*record.value) : "";
    return value.find("\"dialect\":") != value.npos || value.find("\"owner\":") != value.npos;
  }

  void use_every_writer_of_jobs(const std::string& name) {
    const std::string script =
        "CREATE TABLE i (n INT) WITH ('connector'='kafka','topic'='in','format'='json');"
        "CREATE TABLE o (n INT) WITH ('connector'='kafka','topic'='out','format'='json');"
        "INSERT INTO o SELECT n FROM i";
    expect_success("/v1/jobs", "", JsonWriter().value(processor::host::NewJob{script, name}).take());
    for (const char* step : {"/savepoints/s", "/savepoints/s", "/pause", "/savepoints/of-paused", "/resume"})
      expect_success("/v1/jobs/" + name + step);
  }
  void use_every_writer_of_alerts(const std::string& name) {
    expect_success("/v1/alerts/rules", "file=rules", "groups: [{name: g, rules: [{alert: " + name + ", expr: up}]}]");
    expect_success("/v1/alerts/rules", "file=notifications",
                   "route: {receiver: " + name + "}\nreceivers: [{name: " + name + "}]");
  }
  /// Fills the topic until its leader writes all that it has once more, and deletes the older records.
  void shrink(const std::string& topic) {
    const std::string key = "filler", value(1'000'000, 'x');
    for (int i = 0; i < 70 && led(topic).log_start_offset() == 0; ++i) {
      wire::RecordBatchBuilder batch;
      batch.append(w.node_wall_now(), as_bytes(key), as_bytes(value));
      led(topic).produce(batch.build(), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
      w.world.run_for(37ms);  // a log shrinks only at a tick that finds no write in flight
    }
    ASSERT_TRUE(w.world.run_until([&] { return led(topic).log_start_offset() > 0; }, 300s));
  }

  WeirVersion level = GetParam();
  sim::AlertReceiver receiver;
  std::list<NodeAtLevel> views;
  NodeWorld w{{}, 3, 0, services()};
};
INSTANTIATE_TEST_SUITE_P(Levels, OlderLevel, testing::Values(kLevel0_1, kLevel0_2));

TEST_P(OlderLevel, JobsAndSavepointsGetFieldsOnlyOnceAllNodesKeepThem) {
  use_every_writer_of_jobs("early");
  EXPECT_THAT(kinds_with_fields(kJobsTopic), testing::IsEmpty());
  EXPECT_FALSE(w.cluster.local(0).topic(kJobStateTopic));

  level = kNewestLevel;
  use_every_writer_of_jobs("late");
  EXPECT_THAT(kinds_with_fields(kJobsTopic), testing::IsSupersetOf({"job", "savepoint"}));
}

TEST_P(OlderLevel, ANodeRefusesAJobWithAFormOfAHigherLevel) {
  const std::string script =
      "CREATE TABLE i (et TIMESTAMP(3), WATERMARK FOR et AS et) WITH "
      "('connector'='kafka','topic'='in','format'='json');"
      "CREATE TABLE o (n BIGINT) WITH ('connector'='kafka','topic'='out','format'='json');"
      "INSERT INTO o SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE i, DESCRIPTOR(et), INTERVAL '1' MINUTE)) "
      "WHERE HOUR(window_start) > 8 GROUP BY window_start, window_end";
  const std::string request = JsonWriter().value(processor::host::NewJob{script, "mornings"}).take();
  level = kLevel0_4;
  EXPECT_THAT(post("/v1/jobs", "", request).body, testing::HasSubstr("needs weir.version 5"));
  level = kLevel0_5;
  expect_success("/v1/jobs", "", request);
}

TEST_P(OlderLevel, JobsAndSavepointsGetNoFieldsWhenTheirLogShrinks) {
  use_every_writer_of_jobs("early");
  shrink(kJobsTopic);
  EXPECT_THAT(kinds_with_fields(kJobsTopic), testing::IsEmpty());
}

TEST_P(OlderLevel, RulesAndReceiversGetHeadersOnlyOnceAllNodesKeepThem) {
  use_every_writer_of_alerts("Early");
  EXPECT_THAT(kinds_with_fields(kAlertsTopic), testing::IsEmpty());
  shrink(kAlertsTopic);
  EXPECT_THAT(kinds_with_fields(kAlertsTopic), testing::IsEmpty());

  level = kNewestLevel;
  use_every_writer_of_alerts("Late");
  EXPECT_THAT(kinds_with_fields(kAlertsTopic), testing::IsSupersetOf({"notifications", "rules"}));
}

}  // namespace
}  // namespace weir::broker
