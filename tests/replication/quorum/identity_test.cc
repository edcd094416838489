// Whole nodes whose ids, addresses or directories coincide with those of others.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/text/diag.h"
#include "tests/replication/controller/sim_quorum.h"

namespace weir::replication::test {
namespace {

using std::chrono::seconds;

/// Members 1 to 3 are the voters, 4 is a broker, and 5 is spare. `change` adjusts the nodes that start from then on.
class Identities : public ::testing::Test {
 protected:
  Identities() {
    c_.tweak = [this](QuorumNodeOptions& o) {
      const BrokerId member = o.node_id;
      o.voters.resize(3);
      o.is_controller = member <= 3;
      o.directory_id = Uuid::from_random(static_cast<uint64_t>(member), 1);
      o.log_dirs = {o.directory_id};
      o.is_own_listener = [member](const io::Endpoint& at) { return at.host == "node" + std::to_string(member); };
      o.on_foreign_metadata = [this, member](const Error& why) { ended_[member] = why.detail; };
      if (change_) change_(o);
    };
  }
  void change(std::function<void(QuorumNodeOptions&)> how) { change_ = std::move(how); }
  void begin() {
    for (BrokerId id = 1; id <= 4; ++id) c_.start(id);
    ASSERT_TRUE(c_.until([&] { return c_.settled(); }));
  }
  /// Starts member 5 with the id, the advertised address and the directory id of `id`.
  void start_twin(BrokerId id, bool broker) {
    change([id, broker](QuorumNodeOptions& o) {
      o.node_id = id;
      o.is_controller = id <= 3;
      o.is_broker = broker;
      o.listeners[0].endpoint.host = "node" + std::to_string(id);
      o.directory_id = Uuid::from_random(static_cast<uint64_t>(id), 1);
      o.log_dirs = {o.directory_id};
    });
    c_.replace_disk(5);
    c_.start(5);
  }
  /// Only `member` ends, and says this.
  void expect_end(BrokerId member, const std::string& words) {
    ASSERT_TRUE(c_.until([&] { return !ended_.empty(); }));
    c_.world().run_for(seconds(3));
    EXPECT_EQ(ended_.size(), 1U);
    EXPECT_NE(ended_[member].find(words), std::string::npos) << ended_[member];
    ended_.clear();
    c_.kill(member);
  }
  /// "ID kind" of each voter that cannot vote, as `member` sees it a few seconds later.
  std::string problems(BrokerId member) {
    c_.world().run_for(seconds(5));
    std::string text;
    for (const VoterProblem& p : c_[member].node->view().voter_problems)
      text += (text.empty() ? "" : ", ") + std::to_string(p.id) + " " + p.kind;
    return text;
  }
  static void standalone(QuorumNodeOptions& o) {
    o.is_controller = o.dynamic_voters = true;
    o.directory_id = Uuid::from_random(9, 9);
    o.voters = {{o.node_id, o.directory_id, {"node" + std::to_string(o.node_id), 9093}}};
  }
  SimCluster& c() { return c_; }
  bool none_ended() const { return ended_.empty(); }

 private:
  std::map<BrokerId, std::string> ended_;
  std::function<void(QuorumNodeOptions&)> change_;
  SimCluster c_{5, 1, false};
};

TEST_F(Identities, ASecondProcessEndsAndTheFirstServesOn) {
  begin();
  const BrokerId leader = c().leader();
  const QuorumView before = c()[leader].node->view();
  for (BrokerId id = 1; id <= 4; ++id) {
    for (bool broker : {true, false}) {
      if (id == 4 && !broker) continue;
      start_twin(id, broker);
      c()[5].node->on_ready([] { ADD_FAILURE() << "the second process is ready"; });
      expect_end(5, "already running as node " + std::to_string(id));
    }
  }
  EXPECT_EQ(c()[leader].node->view().epoch, before.epoch);
  EXPECT_EQ(c()[leader].node->view().log_end, before.log_end) << "nothing has changed";
}

TEST_F(Identities, ASecondProcessOfTheOnlyVoterFoundsNoCluster) {
  change([](QuorumNodeOptions& o) {
    o.voters.resize(1);
    o.node_id = 1;
    o.is_controller = true;
  });
  c().start(1);
  c().start(5);
  ASSERT_TRUE(c().until([&] { return !none_ended(); }));
  EXPECT_EQ(c()[5].node->view().log_end, 0);
  expect_end(5, "already running as node 1");
}

TEST_F(Identities, ARestartedNodeWaitsForNoSession) {
  change([](QuorumNodeOptions& o) { o.quorum.fetch_timeout = o.controller.broker_session_timeout = seconds(60); });
  begin();
  const auto serves_soon = [&](BrokerId id) {
    return c().until([&] { return !c()[id].node->view().broker_fenced; }, seconds(2));
  };
  // The new process listens before the controller can find the port closed.
  for (BrokerId id : {c().leader() % 3 + 1, 4}) {
    c().kill(id);
    c().start(id);
    EXPECT_TRUE(serves_soon(id)) << id;
  }
  for (BrokerId id = 1; id <= 4; ++id) c().kill(id);
  for (BrokerId id = 1; id <= 4; ++id) c().start(id);
  for (BrokerId id = 1; id <= 4; ++id) EXPECT_TRUE(serves_soon(id)) << id;
  EXPECT_TRUE(none_ended());
}

TEST_F(Identities, EveryNodeKnowsWhichVotersCannotVote) {
  begin();
  EXPECT_EQ(problems(4), "");
  const BrokerId whole = c().leader();
  const BrokerId one = whole == 1 ? 2 : 1;
  const BrokerId two = whole == 3 ? 2 : 3;
  c().kill(one);
  EXPECT_EQ(problems(4), std::to_string(one) + " down");
  for (BrokerId id : {one, two}) c().replace_disk(id);
  for (BrokerId id : {one, two}) c().start(id);
  for (BrokerId member = 1; member <= 4; ++member)
    EXPECT_EQ(problems(member), std::to_string(one) + " lacks_metadata, " + std::to_string(two) + " lacks_metadata");
  c().kill(one);
  change([](QuorumNodeOptions& o) { o.readmit_voter = true; });
  c().start(one);
  c().world().run_for(seconds(6));
  EXPECT_EQ(problems(4), "");
}

TEST_F(Identities, AnAddressThatLeadsToAnotherNodeIsNamed) {
  begin();
  const BrokerId leader = c().leader();
  const BrokerId stale = leader % 3 + 1;
  c().kill(stale);
  change([&](QuorumNodeOptions& o) {
    o.voters[static_cast<size_t>(leader - 1)].endpoint.host = "node" + std::to_string(stale % 3 + 1);
  });
  c().start(stale);
  EXPECT_EQ(problems(stale), std::to_string(leader) + " other_node");
  EXPECT_EQ(problems(4), std::to_string(stale) + " apart");
}

TEST_F(Identities, AStandaloneVoterWithANewDiskJoinsWithoutAVote) {
  change([](QuorumNodeOptions& o) {
    o.dynamic_voters = true;
    for (Voter& v : o.voters) v.directory_id = Uuid::from_random(static_cast<uint64_t>(v.id), 1);
  });
  begin();
  const BrokerId emptied = c().leader() % 3 + 1;
  c().replace_disk(emptied);
  c().world().run_for(seconds(3));
  change(standalone);
  c().start(emptied);
  EXPECT_EQ(problems(4), std::to_string(emptied) + " other_directory");
  EXPECT_STREQ(c()[emptied].node->view().role, "observer");
  EXPECT_TRUE(none_ended());
}

TEST_F(Identities, AStandaloneNodeDoesNotFollowStaticVoters) {
  begin();
  change([](QuorumNodeOptions& o) {
    standalone(o);
    o.bootstrap_servers = {{"node1", 9093}};
  });
  c().start(5);
  expect_end(5, "another cluster with the same id");
}

TEST_F(Identities, AClusterThatWasFoundedInTheOthersAbsenceEndsForGood) {
  begin();
  const BrokerId leader = c().leader();
  const LeaderEpoch epoch = c()[leader].node->view().epoch;
  change([leader](QuorumNodeOptions& o) {
    standalone(o);
    if (o.node_id == 5) o.bootstrap_servers = {{"node" + std::to_string(leader), 9093}};
  });
  // The leader calls the first, and the second calls the leader.
  for (BrokerId member : {leader % 3 + 1, 5}) {
    c().replace_disk(member);
    c().isolate(member);
    c().start(member);
    ASSERT_TRUE(c().until([&] { return c()[member].node->is_leader(); }));
    c().heal();
    expect_end(member, "another cluster with the same id");
    EXPECT_EQ(c().try_start(member).code(), ErrorCode::invalid_config);
  }
  EXPECT_EQ(c()[leader].node->view().epoch, epoch);
}

TEST_F(Identities, ACandidateRevealsAClusterWithoutALeader) {
  begin();
  for (BrokerId id : {2, 4}) c().kill(id);
  c().replace_disk(3);
  c().world().run_for(seconds(5));
  change([](QuorumNodeOptions& o) { o.voters = {o.voters[2]}; });
  c().start(3);
  expect_end(3, "another cluster with the same id");
}

TEST_F(Identities, TwoEmptiedVotersFoundNoClusterWhileABrokerKnowsTheOldOne) {
  begin();
  c().kill(3);
  for (BrokerId id : {1, 2}) c().replace_disk(id);
  for (BrokerId id : {1, 2}) c().start(id);
  EXPECT_FALSE(c().until([&] { return c().leader() != kNoBroker; }));
  EXPECT_TRUE(none_ended());
}

TEST_F(Identities, EmptiedControllersFoundNoClusterBesideARunningBroker) {
  begin();
  for (BrokerId id : {1, 2, 3}) c().replace_disk(id);
  change([](QuorumNodeOptions& o) { o.listens_first = true; });
  for (BrokerId id : {1, 2, 3}) c().start(id);
  EXPECT_FALSE(c().until([&] { return c().leader() != kNoBroker; }));
  EXPECT_TRUE(none_ended());
}

TEST_F(Identities, AnEmptiedOnlyControllerWaitsAsLongAsABrokerWithTheMetadataRuns) {
  change([](QuorumNodeOptions& o) {
    o.voters.resize(1);
    o.listens_first = true;
  });
  for (BrokerId id : {1, 4}) c().start(id);
  c().world().run_for(seconds(10));
  ASSERT_EQ(c().leader(), 1);
  c().replace_disk(1);
  c().start(1);
  c().world().run_for(seconds(120));
  EXPECT_EQ(c().leader(), kNoBroker);
  EXPECT_TRUE(none_ended());

  c().kill(4);
  c().world().run_for(seconds(15));
  EXPECT_EQ(c().leader(), 1);
}

TEST_F(Identities, NewVotersFoundNoClusterBesideOneWhoseListLacksThem) {
  const auto first_voters = [](size_t count) { return [count](QuorumNodeOptions& o) { o.voters.resize(count); }; };
  change(first_voters(1));
  c().start(1);
  ASSERT_TRUE(c().until([&] { return c().leader() == 1; }));
  change(first_voters(3));
  for (BrokerId id : {2, 3}) c().start(id);
  EXPECT_FALSE(c().until([&] { return c()[2].node->is_leader() || c()[3].node->is_leader(); }));
  EXPECT_EQ(c().leader(), 1);
}

TEST_F(Identities, NewVotersFoundNoClusterBesideACandidateThatTheirListLacks) {
  begin();
  for (BrokerId id : {1, 2, 4}) c().kill(id);
  for (BrokerId id : {1, 2}) c().replace_disk(id);
  c().world().run_for(seconds(10));
  change([](QuorumNodeOptions& o) {
    o.voters.resize(2);
    o.listens_first = true;
  });
  for (BrokerId id : {1, 2}) c().start(id);
  EXPECT_FALSE(c().until([&] { return c().leader() != kNoBroker; }));
}

/// Whether node 1 of a running cluster with the first list starts with each further one in turn.
bool takes_voters(const std::vector<std::vector<BrokerId>>& lists, bool is_admitted = false) {
  SimCluster c(5, 1, false);
  const std::vector<BrokerId>* list = lists.data();
  c.tweak = [&](QuorumNodeOptions& o) {
    std::erase_if(o.voters, [&](const Voter& v) { return std::ranges::count(*list, v.id) == 0; });
    o.readmit_voter = is_admitted && list == &lists[1];
  };
  for (const BrokerId id : *list) c.start(id);
  EXPECT_TRUE(c.until([&] { return c.leader() != kNoBroker; }));
  while (list != &lists.back()) {
    c.world().run_for(seconds(3));
    c.kill(1);
    ++list;
    if (const Status started = c.try_start(1); !started) {
      EXPECT_EQ(started.code(), ErrorCode::invalid_config);
      return false;
    }
  }
  return true;
}

TEST(StaticVoters, AListThatCouldSplitTheClusterIsRefused) {
  const std::vector<BrokerId> three{1, 2, 3}, four{1, 2, 3, 4}, five{1, 2, 3, 4, 5};
  EXPECT_FALSE(takes_voters({five, {1, 2}}));
  EXPECT_FALSE(takes_voters({five, three})) << "1 and 2 against 3, 4 and 5";
  EXPECT_FALSE(takes_voters({three, five})) << "2 and 3 against 1, 4 and 5";
  EXPECT_FALSE(takes_voters({three, {1, 2, 4}})) << "2 and 3 against 1 and 4";
  EXPECT_FALSE(takes_voters({three, {1}}));
  EXPECT_FALSE(takes_voters({five, four, three})) << "the others may have missed both steps";
  EXPECT_TRUE(takes_voters({five, four, five}));
  EXPECT_TRUE(takes_voters({three, four}));
  EXPECT_TRUE(takes_voters({three, {1, 2}}));
  EXPECT_TRUE(takes_voters({{1}, three})) << "nobody is left with the old list";
  EXPECT_TRUE(takes_voters({five, three, three}, true));
}

TEST(QuorumLeader, WarnsWhileItCommitsNothing) {
  static std::string logged;
  SimCluster c(1, 1, false);
  c.start(1);
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  diag::set_level(diag::Level::info);
  diag::set_sink([](diag::Level, std::string_view line) { logged += line; });
  const auto says = [](const char* words) { return logged.find(words) != std::string::npos; };
  c.world().run_for(seconds(10));
  EXPECT_FALSE(says("committed nothing")) << "there is nothing to commit";
  c[1].machine->fs().slow_factor = 1'000'000;
  c.later(c[1], [](SimCluster::Member& m) { m.node->allocate_producer_ids(seconds(1), [](const auto&) {}); });
  EXPECT_TRUE(c.until([&] { return says("has committed nothing for 5 s"); })) << logged;
  diag::set_sink(nullptr);
}

}  // namespace
}  // namespace weir::replication::test
