#include <gtest/gtest.h>

#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "tests/replication/controller/sim_quorum.h"

namespace weir::replication::test {
namespace {

/// Node 1 is the only controller, node 2 a broker that knows the topic "old".
class Histories : public ::testing::Test {
 protected:
  void begin(uint64_t snapshot_bytes) {
    c_.tweak = [this, snapshot_bytes](QuorumNodeOptions& o) {
      o.voters.resize(1);
      o.is_controller = o.node_id == 1;
      o.snapshots = {.log_dir = "/data", .log_bytes = snapshot_bytes};
      o.on_foreign_metadata = [this](const Error& e) { refusal_ = e.message(); };
    };
    c_.start_all();
    ASSERT_TRUE(c_.until([&] { return c_.settled(); }));
    create("old");
    ASSERT_TRUE(c_.until([&] { return image(2).topic("old") != nullptr; }));
    c_.world().run_for(std::chrono::seconds(1));
  }
  void create(const std::string& name) {
    wire::CreateTopicsRequest request;
    request.topics.push_back({.name = name, .num_partitions = 1, .replication_factor = 1});
    ASSERT_EQ(c_.call<wire::CreateTopicsResponse>(1, request, 7)->topics.at(0).error_code, 0);
  }
  void write_much() {
    for (int i = 0; i < 80; ++i) create("new" + std::to_string(i));
  }
  /// The new log has the same epoch as the old one, and is longer.
  void found_again() {
    c_.replace_disk(1);
    c_.start(1);
    ASSERT_TRUE(c_.until([&] { return image(1).alive(1); }));
    write_much();
  }
  void expect_refusal() {
    ASSERT_TRUE(c_.until([&] { return !refusal_.empty(); }));
    EXPECT_NE(refusal_.find("keeps its metadata"), std::string::npos) << refusal_;
    c_.world().run_for(std::chrono::seconds(1));
    EXPECT_NE(image(2).topic("old"), nullptr);
    EXPECT_EQ(image(2).topics.size(), 1U);
  }
  const MetadataImage& image(BrokerId id) { return *c_[id].node->image(); }
  Offset log_start() { return c_[1].logs->find({"__cluster_metadata", 0})->log_start_offset(); }
  SimCluster& cluster() { return c_; }
  const std::string& refusal() const { return refusal_; }

 private:
  std::string refusal_;
  SimCluster c_{2, 1, false};
};

TEST_F(Histories, ABrokerDoesNotContinueItsLogWithAnotherOne) {
  begin(1U << 30U);
  cluster().kill(2);
  found_again();
  cluster().start(2);
  expect_refusal();
  EXPECT_EQ(image(1).broker(2), nullptr) << "it has not registered";
}

TEST_F(Histories, NorDoesOneThatWasOnlyCutOff) {
  begin(1U << 30U);
  cluster().isolate(2);
  found_again();
  cluster().world().run_for(std::chrono::seconds(5));
  cluster().heal();
  expect_refusal();
}

TEST_F(Histories, ABrokerInALaterEpochSaysSoToo) {
  begin(1U << 30U);
  for (int election = 0; election < 2; ++election) {
    cluster().kill(1);
    cluster().start(1);
    cluster().world().run_for(std::chrono::seconds(3));
  }
  ASSERT_EQ(cluster()[2].node->view().epoch, 3);
  cluster().kill(2);
  found_again();
  cluster().start(2);
  expect_refusal();
}

TEST_F(Histories, ALeaderWithLeewayMayJustBeSlowToResign) {
  begin(1U << 30U);
  cluster().kill(1);
  cluster().start(1);
  cluster().world().run_for(3s);
  cluster().kill(2);
  found_again();
  for (int i = 0; i < 3; ++i) {
    cluster().world().run_for(3s);
    cluster()[1].runtime->leeway().on_hasty_verdict();
  }
  cluster().start(2);
  cluster().world().run_for(115s);
  EXPECT_EQ(refusal(), "");
  cluster().world().run_for(10s);
  expect_refusal();
}

TEST_F(Histories, ABrokerDoesNotTakeTheSnapshotOfAnotherOne) {
  begin(2000);
  cluster().kill(2);
  found_again();
  ASSERT_GT(log_start(), 50);
  cluster().start(2);
  expect_refusal();
  EXPECT_EQ(image(1).broker(2), nullptr) << "it has not registered";
}

TEST_F(Histories, ASnapshotProvesThatATopicWasDeleted) {
  begin(2000);
  const Uuid id = image(2).topic("old")->id;
  cluster().kill(2);
  cluster().world().run_for(5s);  // until the leader no longer keeps its log for it
  wire::DeleteTopicsRequest request;
  request.topics.emplace_back().name = "old";
  ASSERT_EQ(cluster().call<wire::DeleteTopicsResponse>(1, request, 6)->responses.at(0).error_code, 0);
  write_much();
  ASSERT_GT(log_start(), 50);
  cluster().start(2);
  ASSERT_TRUE(cluster().until([&] { return cluster().settled(); })) << refusal();
  EXPECT_TRUE(image(2).was_deleted(id));
  EXPECT_EQ(image(2).topics.size(), 80U);
}

}  // namespace
}  // namespace weir::replication::test
