#include "tests/replication/controller/sim_quorum.h"

#include <limits>
#include <set>

#include <gtest/gtest.h>

#include "base/util/flatten.h"
#include "replication/quorum/election.h"

namespace weir::replication::test {

namespace {

template <class Request, class Response>
bool serve_as(SimCluster::Member& m, const wire::ParsedRequest& p, const std::function<void(Buffer)>& reply) {
  if (p.header.api_key != Request::kApiKey) return false;
  auto r = wire::decode<Request>(p.body, p.header.api_version);
  CHECK(r.ok(), "a peer's request decodes", p.header.api_key);
  m.node->handle(*r, RequestContext{p.header.api_version},
                 [version = p.header.api_version, reply](Response a) { reply(wire::encode_flat(a, version)); });
  return true;
}

}  // namespace

void SimCluster::serve(Member& m, const Buffer& frame, std::function<void(Buffer)> reply) {
  auto p = wire::parse_request(frame.slice(4));
  CHECK(p.ok(), "a peer's frame parses");
  if (p->header.api_key == wire::ApiVersionsRequest::kApiKey)
    return reply(wire::encode_flat(wire::ApiVersionsResponse{.identity = m.node->identity()}, p->header.api_version));
#define SERVE(Api) \
  if (serve_as<wire::Api##Request, wire::Api##Response>(m, *p, reply)) return;
  SERVE(Vote)
  SERVE(BeginQuorumEpoch)
  SERVE(FetchSnapshot)
  SERVE(EndQuorumEpoch)
  SERVE(Fetch)
  SERVE(DescribeQuorum)
  SERVE(BrokerRegistration)
  SERVE(BrokerHeartbeat)
  SERVE(UnregisterBroker)
  SERVE(CreateTopics)
  SERVE(DeleteTopics)
  SERVE(CreatePartitions)
  SERVE(AlterPartition)
  SERVE(AssignReplicasToDirs)
  SERVE(AllocateProducerIds)
  SERVE(IncrementalAlterConfigs)
  SERVE(AlterConfigs)
  SERVE(ElectLeaders)
  SERVE(UpdateFeatures)
#undef SERVE
  CHECK(false, "no handler", p->header.api_key);
}

void SimTransport::send(BrokerId node, Lane, int16_t, int16_t, std::function<BufferChain(int32_t)> encode,
                        Duration timeout, std::function<void(Result<Buffer>)> done) {
  CHECK(members_.count(node), "an endpoint was set", node);
  const BrokerId to = members_[node];
  auto open = std::make_shared<bool>(true);
  auto finish = [open, done](Result<Buffer> r) {
    if (!std::exchange(*open, false)) return;
    done(std::move(r));
  };
  SimCluster& c = cluster_;
  auto& me = c[self_];
  c.later(
      me, [finish](SimCluster::Member&) { finish(Error(ErrorCode::request_timed_out)); }, timeout);
  if (c.is_cut(self_, to)) return;
  auto& peer = c[to];
  if (!peer.up()) {
    if (!peer.machine->machine_is_on()) return;  // silence
    return c.later(me, [finish](SimCluster::Member&) { finish(Error(ErrorCode::connection_failed)); });
  }
  connected.insert(to);
  Buffer frame = flatten(encode(1));
  uint64_t my_life = me.life;
  // A peer that dies before it answers: the connection's end fails the request.
  pending_[to].push_back([finish] { finish(Error(ErrorCode::connection_failed)); });
  c.later(peer, [&c, self = self_, to, frame, finish, my_life](SimCluster::Member& peer) {
    c.serve(peer, frame, [&c, self, to, finish, my_life](Buffer body) {
      auto& me = c[self];
      if (me.life != my_life || c.is_cut(to, self)) return;
      c.later(me, [finish, body](SimCluster::Member&) { finish(body); });
    });
  });
}

void SimTransport::probe(BrokerId node, Duration timeout, std::function<void(bool)> done) {
  auto& me = cluster_[self_];
  auto& peer = cluster_[node];
  bool silent = cluster_.is_cut(self_, node) || cluster_.is_cut(node, self_) || !peer.machine->machine_is_on();
  // As the real one: only a refusal proves that the process is gone.
  cluster_.later(
      me, [done, up = silent || peer.up()](SimCluster::Member&) { done(up); }, silent ? timeout : Duration{100'000});
}

namespace {

using Millis = std::chrono::milliseconds;
double ms_between(MonoTime a, MonoTime b) { return static_cast<double>((b - a).count()) / 1e6; }

wire::CreateTopicsRequest create(const std::string& name, int32_t partitions, int16_t factor) {
  wire::CreateTopicsRequest r;
  wire::CreateTopicsRequest::CreatableTopic t;
  t.name = name;
  t.num_partitions = partitions;
  t.replication_factor = factor;
  r.topics.push_back(t);
  return r;
}

}  // namespace

namespace {

wire::VoteRequest a_vote(BrokerId candidate, LeaderEpoch epoch, LeaderEpoch last_epoch = 0,
                         Offset last_offset = 1'000'000'000) {
  wire::VoteRequest r;
  wire::VoteRequest::PartitionData p;
  p.replica_id = candidate;
  p.replica_epoch = epoch;
  p.last_offset_epoch = last_epoch;
  p.last_offset = last_offset;
  r.topics.push_back({"__cluster_metadata", {p}});
  return r;
}

}  // namespace

/// What any client may send where nodes share one listener with clients: none of it may move the quorum.
TEST(SimQuorum, ForeignVotesAreRefused) {
  SimCluster c(3);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  constexpr LeaderEpoch kLast = std::numeric_limits<LeaderEpoch>::max();
  const BrokerId leader = c.leader();
  const LeaderEpoch epoch = c[leader].node->view().epoch;
  auto ask = [&](BrokerId at, wire::VoteRequest r) {
    std::optional<ErrorCode> got;
    c.later(c[at], [&](SimCluster::Member& m) {
      m.node->handle(r, RequestContext{2}, [&](wire::VoteResponse a) {
        EXPECT_TRUE(a.topics.empty() || !a.topics[0].partitions[0].vote_granted);
        got = static_cast<ErrorCode>(a.topics.empty() ? a.error_code : a.topics[0].partitions[0].error_code);
      });
    });
    EXPECT_TRUE(c.until([&] { return got.has_value(); }));
    return got.value_or(ErrorCode::none);
  };
  for (BrokerId at = 1; at <= 3; at++) {
    BrokerId other = at % 3 + 1;
    EXPECT_EQ(ask(at, a_vote(other, kLast)), ErrorCode::invalid_request);
    EXPECT_EQ(ask(at, a_vote(other, kEpochHigh)), ErrorCode::invalid_request);
    EXPECT_EQ(ask(at, a_vote(other, -1)), ErrorCode::invalid_request);
    EXPECT_EQ(ask(at, a_vote(other, epoch + 1, epoch + 1)), ErrorCode::invalid_request)
        << "a log of the epoch that is campaigned for";
    EXPECT_EQ(ask(at, a_vote(other, epoch + 1, 0, -1)), ErrorCode::invalid_request);
    EXPECT_EQ(ask(at, a_vote(at, epoch + 1)), ErrorCode::inconsistent_voter_set) << "nobody else speaks for this node";
    EXPECT_EQ(ask(at, a_vote(9, epoch + 1)), ErrorCode::inconsistent_voter_set);
    wire::VoteRequest elsewhere = a_vote(other, epoch + 1);
    elsewhere.cluster_id = "another";
    EXPECT_EQ(ask(at, elsewhere), ErrorCode::inconsistent_cluster_id);
  }
  EXPECT_EQ(c.leader(), leader);
  EXPECT_EQ(c[leader].node->view().epoch, epoch);
}

TEST(SimQuorum, ANodeWhoseEpochIsUsedUpSaysSoInsteadOfStarting) {
  SimCluster c(1);
  c.start(1);
  auto& m = c[1];
  m.node.reset();
  bool written = false;
  const std::vector<uint8_t> cell = {1, 0xff, 0xff, 0xff, 0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};
  m.logs->write_cell("quorum-state", cell, [&](Status s) { written = s.ok(); });
  ASSERT_TRUE(c.until([&] { return written; }));
  QuorumNodeOptions o;
  o.node_id = 1;
  o.cluster_id = "sim";
  o.voters = {{.id = 1}};
  auto node = QuorumNode::make(*m.runtime, *m.logs, *m.transport, o);
  Status s = node->start();
  ASSERT_FALSE(s.ok());
  EXPECT_NE(s.error().message().find("2147483647"), std::string::npos) << s.error().message();
}

TEST(SimQuorum, ASingleNodeLeadsAtOnceAndIsUnfenced) {
  SimCluster c(1, 1);
  MonoTime began = c.world().now();
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  EXPECT_LT(ms_between(began, c.world().now()), 20);
  EXPECT_EQ(c[1].node->image()->features.at("metadata.version"), 33);
}

TEST(SimQuorum, ThreeNodesElectRegisterAndCreateATopic) {
  SimCluster c(3);
  MonoTime began = c.world().now();
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  EXPECT_LT(ms_between(began, c.world().now()), 400);
  BrokerId other = c.leader() % 3 + 1;
  auto r = c.call<wire::CreateTopicsResponse>(other, create("t", 6, 3), 7);
  ASSERT_TRUE(r.ok());
  ASSERT_EQ(r->topics[0].error_code, 0) << r->topics[0].error_message.value_or("");
  EXPECT_FALSE(r->topics[0].topic_id.is_zero());
  ASSERT_TRUE(c.until([&] {
    for (auto& [id, m] : c.members())
      if (!m.node->image()->topic("t")) return false;
    return true;
  }));
  std::map<BrokerId, int> leads;
  for (auto& p : c[1].node->image()->topic("t")->partitions) leads[p.leader]++;
  EXPECT_EQ(leads.size(), 3u);
}

TEST(SimQuorum, AKilledLeadersPartitionsAreLedByOthersWithin200Ms) {
  for (uint64_t seed = 1; seed <= 10; seed++) {
    SimCluster c(3, seed);
    c.start_all();
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
    ASSERT_EQ(c.call<wire::CreateTopicsResponse>(1, create("t", 12, 3), 7)->topics[0].error_code, 0);
    c.world().run_for(Millis(500));
    // The quorum's leader for even seeds, a plain broker for odd ones.
    BrokerId victim = seed % 2 ? c.leader() % 3 + 1 : c.leader();
    BrokerId survivor = victim % 3 + 1;
    MonoTime began = c.world().now();
    c.kill(victim);
    ASSERT_TRUE(c.until([&] {
      for (auto& p : c[survivor].node->image()->topic("t")->partitions)
        if (p.leader == victim || p.leader == kNoBroker || p.isr.size() != 2) return false;
      return true;
    })) << "seed "
        << seed;
    EXPECT_LT(ms_between(began, c.world().now()), 200) << "seed " << seed << " victim " << victim;
    c.start(victim);
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
  }
}

namespace {

/// The defaults of base/config/keys.def.
void as_shipped(QuorumNodeOptions& o) {
  o.heartbeat_interval = Millis(200);
  o.quorum.fetch_timeout = Millis(1300);
  o.controller.broker_session_timeout = Millis(1600);
}

bool has_topic(SimCluster& c, const std::string& name) {
  for (auto& [id, m] : c.members())
    if (m.up() && !m.node->image()->topic(name)) return false;
  return true;
}

}  // namespace

/// Node `leader` and one other commit a topic while the third stands still; then the leader dies and the other one's
/// disk is replaced: the only copy of the topic is on the dead node's disk.
TEST(SimQuorum, AnEmptiedVoterDoesNotElectAStaleOne) {
  for (uint64_t seed = 1; seed <= 5; seed++) {
    SimCluster c(3, seed, false);
    c.start_all();
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
    const BrokerId leader = c.leader(), stale = leader % 3 + 1, emptied = stale % 3 + 1;
    c[stale].machine->pause();
    ASSERT_EQ(c.call<wire::CreateTopicsResponse>(leader, create("t", 6, 3), 7)->topics[0].error_code, 0);
    c.kill(leader);
    c.replace_disk(emptied);
    c.start(emptied);
    c[stale].machine->resume();
    EXPECT_FALSE(c.until([&] { return c.leader() != kNoBroker; }, Millis(30'000))) << "seed " << seed;
    c.start(leader);
    ASSERT_TRUE(c.until([&] { return c.settled(); })) << "seed " << seed;
    EXPECT_TRUE(c.until([&] { return has_topic(c, "t"); })) << "seed " << seed;
    // The emptied one has caught up and votes: the others can spare any node again.
    c.world().run_for(Millis(1000));
    const BrokerId next = c.leader();
    c.kill(next == emptied ? stale : next);
    EXPECT_TRUE(c.until([&] { return c.settled(); })) << "seed " << seed;
    EXPECT_TRUE(has_topic(c, "t"));
  }
}

TEST(SimQuorum, TwoEmptiedVotersFoundNoClusterBesideTheThird) {
  SimCluster c(3, 2, false);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  const BrokerId whole = c.leader(), one = whole % 3 + 1, two = one % 3 + 1;
  ASSERT_EQ(c.call<wire::CreateTopicsResponse>(whole, create("t", 6, 3), 7)->topics[0].error_code, 0);
  for (BrokerId id : {one, two}) c.replace_disk(id);
  for (BrokerId id : {one, two}) c.start(id);
  c.world().run_for(Millis(10'000));
  for (BrokerId id : {one, two}) EXPECT_NE(c.leader(), id);
  // Nobody else can say that there was no fourth hand in it: an operator does.
  c.kill(one);
  c.tweak = [&](QuorumNodeOptions& o) { o.readmit_voter = true; };
  c.start(one);
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  EXPECT_TRUE(c.until([&] { return has_topic(c, "t"); }));
}

TEST(SimQuorum, ANodeThatKnowsMoreThanItsLeaderSaysSoAndLeaves) {
  SimCluster c(3, 4, false);
  std::string said;
  c.tweak = [&](QuorumNodeOptions& o) { o.on_foreign_metadata = [&](const Error& error) { said = error.message(); }; };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  const BrokerId whole = c.leader(), one = whole % 3 + 1, two = one % 3 + 1;
  ASSERT_EQ(c.call<wire::CreateTopicsResponse>(whole, create("t", 6, 3), 7)->topics[0].error_code, 0);
  c.world().run_for(Millis(50));  // a follower hears late what is committed, a leader writes it down
  c.kill(whole, true);
  auto old_disk = c[whole].machine->fs().take_snapshot();
  for (BrokerId id : {one, two, whole}) c.replace_disk(id);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); })) << "three empty disks are a new cluster";
  EXPECT_TRUE(said.empty());
  c.kill(whole, true);
  c[whole].machine->fs().roll_back(std::move(old_disk));
  c.start(whole);
  ASSERT_TRUE(c.until([&] { return !said.empty(); }));
  EXPECT_NE(said.find("keeps its metadata"), std::string::npos) << said;
  EXPECT_NE(said.find("weir quorum admit"), std::string::npos) << said;
  EXPECT_TRUE(c[whole].node->image()->topic("t"));
}

constexpr const char* kMetadataFile = "/data/__cluster_metadata-0/00000000000000000000.log";

/// The first start moves the records from the journal to the log's own file, after the second none are in memory.
void settle_on_disk(SimCluster& c) {
  for (int i = 0; i < 2; i++) {
    c.world().run_for(Millis(500));  // a node with a new disk does not vote until it has caught up
    for (auto& [id, m] : c.members()) c.kill(id);
    c.start_all();
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
  }
}

/// A controller that finds its metadata damaged ends, and fetches it again after the next start.
TEST(SimQuorum, DamagedMetadataIsFetchedAgain) {
  SimCluster c(3, 5, false);
  std::map<BrokerId, std::string> ended;
  c.tweak = [&](QuorumNodeOptions& o) {
    o.on_foreign_metadata = [&ended, id = o.node_id](const Error& error) { ended[id] = error.message(); };
  };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  for (const char* topic : {"a", "b", "t"})  // so much that a start does not read the first record's batch again
    ASSERT_EQ(c.call<wire::CreateTopicsResponse>(c.leader(), create(topic, 100, 3), 7)->topics[0].error_code, 0);
  settle_on_disk(c);
  for (bool found_by_a_start : {true, false}) {
    ended.clear();
    const BrokerId rotten = c.leader(), other = rotten % 3 + 1;
    if (found_by_a_start) c.kill(rotten);
    ASSERT_TRUE(c[rotten].machine->fs().rot(kMetadataFile, 100, 1).ok());
    if (found_by_a_start) {
      c.start(rotten);
    } else {
      c.replace_disk(other);
      c.start(other);  // reads everything from the leader
    }
    ASSERT_TRUE(c.until([&] { return ended.contains(rotten); })) << found_by_a_start;
    EXPECT_NE(ended[rotten].find("Start it again"), std::string::npos) << ended[rotten];
    c.kill(rotten);
    c.start(rotten);
    EXPECT_TRUE(c[rotten].logs->lost_end({"__cluster_metadata", 0}));
    ASSERT_TRUE(c.until([&] { return c.settled() && c[rotten].node->image()->topic("t"); })) << found_by_a_start;
    EXPECT_EQ(ended.size(), 1u);
    settle_on_disk(c);
  }
}

TEST(SimQuorum, AControllerThatCannotReadItsMetadataEnds) {
  SimCluster c(3, 5, false);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  settle_on_disk(c);
  bool ended = false;
  c.tweak = [&](QuorumNodeOptions& o) { o.on_foreign_metadata = [&](const Error&) { ended = true; }; };
  c.kill(1);
  c.start(1);
  c[1].machine->fs().fail_reads = 1;  // the next read is that of the committed records
  ASSERT_TRUE(c.until([&] { return ended; }));
  c.kill(1);
  c.start(1);
  EXPECT_TRUE(c.until([&] { return c.settled(); }));
}

/// It would forget topics, and then delete their records.
TEST(SimQuorum, ALoneControllerDoesNotGoOnWithoutMetadataThatItLost) {
  SimCluster c(1, 5, false);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  ASSERT_EQ(c.call<wire::CreateTopicsResponse>(1, create("t", 6, 1), 7)->topics[0].error_code, 0);
  settle_on_disk(c);
  c.kill(1);
  ASSERT_TRUE(c[1].machine->fs().rot(kMetadataFile, 100, 1).ok());
  for (int i = 0; i < 2; i++) {
    Status refused = c.try_start(1);
    ASSERT_FALSE(refused.ok());
    EXPECT_NE(refused.error().message().find("weir quorum admit"), std::string::npos) << refused.error().message();
    EXPECT_EQ(refused.code(), ErrorCode::not_found) << "so that the sentence stands alone";
  }
  c.tweak = [&](QuorumNodeOptions& o) { o.readmit_voter = true; };
  c.start(1);
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  c.tweak = nullptr;
  settle_on_disk(c);
}

/// KIP-853: a voter is an id with a directory.
TEST(SimQuorum, AVoteNamesTheDirectoryThatItIsMeantFor) {
  SimCluster c(3);
  const Uuid mine = Uuid::from_random(1, 1), other = Uuid::from_random(2, 2);
  c.tweak = [&](QuorumNodeOptions& o) {
    o.directory_id = mine;
    for (Voter& v : o.voters) v.directory_id = mine;
  };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  const BrokerId at = c.leader(), candidate = at % 3 + 1;
  auto ask = [&](const Uuid& voter, const Uuid& from) {
    wire::VoteRequest r = a_vote(candidate, 1, 1, 0);
    r.topics[0].partitions[0].pre_vote = true;
    r.topics[0].partitions[0].voter_directory_id = voter;
    r.topics[0].partitions[0].replica_directory_id = from;
    std::optional<int16_t> got;
    c.later(c[at], [&](SimCluster::Member& m) {
      m.node->handle(r, RequestContext{2}, [&](wire::VoteResponse a) { got = a.topics[0].partitions[0].error_code; });
    });
    EXPECT_TRUE(c.until([&] { return got.has_value(); }));
    return static_cast<ErrorCode>(got.value_or(-1));
  };
  EXPECT_EQ(ask(mine, mine), ErrorCode::none);
  EXPECT_EQ(ask({}, {}), ErrorCode::none) << "static voters name no directory";
  EXPECT_EQ(ask(other, mine), ErrorCode::invalid_voter_key);
  EXPECT_EQ(ask(mine, other), ErrorCode::none)
      << "the candidate may have been replaced in records that are not here yet";
}

/// Frozen or cut off, controller or not: within a second others lead what it led, and the ISRs of the rest go on.
TEST(SimQuorum, ASilentNodeIsReplacedWithinASecondWhereNodesDoNotStall) {
  for (uint64_t seed = 1; seed <= 12; seed++) {
    SimCluster c(3, seed);
    c.tweak = as_shipped;
    c.start_all();
    ASSERT_TRUE(c.until([&] { return c.settled(); }));
    ASSERT_EQ(c.call<wire::CreateTopicsResponse>(1, create("t", 6, 3), 7)->topics[0].error_code, 0);
    c.world().run_for(Millis(4000 + 37 * seed));
    const bool controller = seed % 2, frozen = seed % 4 < 2;
    const BrokerId victim = controller ? c.leader() : c.leader() % 3 + 1, survivor = victim % 3 + 1;
    const MonoTime began = c.world().now();
    frozen ? c[victim].machine->pause() : c.isolate(victim);
    ASSERT_TRUE(c.until([&] {
      for (auto& p : c[survivor].node->image()->topic("t")->partitions)
        if (p.leader == victim || p.leader == kNoBroker || p.isr.size() != 2) return false;
      return true;
    }));
    EXPECT_LT(ms_between(began, c.world().now()), 1000) << "seed " << seed;
    frozen ? c[victim].machine->resume() : c.heal();
    ASSERT_TRUE(c.until([&] { return c.settled() && c[victim].node->view().leader == c.leader(); }));
  }
}

TEST(SimQuorum, ASilentNodeIsReplacedWithinItsSession) {
  SimCluster c(3, 7);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  ASSERT_EQ(c.call<wire::CreateTopicsResponse>(1, create("t", 6, 3), 7)->topics[0].error_code, 0);
  c.world().run_for(Millis(500));
  BrokerId victim = c.leader(), survivor = victim % 3 + 1;
  MonoTime began = c.world().now();
  c.isolate(victim);
  ASSERT_TRUE(c.until([&] {
    for (auto& p : c[survivor].node->image()->topic("t")->partitions)
      if (p.leader == victim || p.leader == kNoBroker) return false;
    return true;
  }));
  EXPECT_LT(ms_between(began, c.world().now()), 3200);
  c.heal();
  ASSERT_TRUE(c.until([&] { return c.settled() && c[victim].node->view().leader == c.leader(); }));
}

TEST(SimQuorum, ASilentFollowerLeavesTheIsrsBeforeItLosesWhatItLeads) {
  SimCluster c(3, 11);
  c.tweak = [](QuorumNodeOptions& o) { o.heartbeat_interval = Millis(200); };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  ASSERT_EQ(c.call<wire::CreateTopicsResponse>(1, create("t", 6, 3), 7)->topics[0].error_code, 0);
  c.world().run_for(Millis(4000));
  BrokerId victim = c.leader() % 3 + 1, survivor = c.leader();
  auto followed_without = [&] {
    for (auto& p : c[survivor].node->image()->topic("t")->partitions)
      if (p.leader != victim && p.isr.size() != 2) return false;
    return true;
  };
  c[victim].machine->pause();
  ASSERT_TRUE(c.until(followed_without));
  int led = 0;
  for (auto& p : c[survivor].node->image()->topic("t")->partitions) led += p.leader == victim && p.isr.size() == 3;
  EXPECT_EQ(led, 2);
  ASSERT_TRUE(c.until([&] { return !c.settled(); }));
  c[victim].machine->resume();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
}

/// On a quiet machine a second's silence is a failure; where stalls of a third of one come up, it is one more of them.
TEST(SimQuorum, AStallOfASecondMovesNothingWhereNodesStallNowAndThen) {
  SimCluster c(3, 3);
  c.tweak = as_shipped;
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  ASSERT_EQ(c.call<wire::CreateTopicsResponse>(1, create("t", 6, 3), 7)->topics[0].error_code, 0);
  c.world().run_for(Millis(4000));
  for (int id = 1; id <= 3; id++) {
    c[id].machine->pause();
    c.world().run_for(Millis(350));
    c[id].machine->resume();
    c.world().run_for(Millis(1000));
  }
  LeaderEpoch epoch = c[1].node->view().epoch;
  auto leader_epochs = [&] {
    std::vector<LeaderEpoch> out;
    for (auto& p : c[1].node->image()->topic("t")->partitions) out.push_back(p.leader_epoch);
    return out;
  };
  const auto before = leader_epochs();
  for (int id = 1; id <= 3; id++) {
    c[id].machine->pause();
    c.world().run_for(Millis(1000));
    c[id].machine->resume();
    c.world().run_for(Millis(2000));
    EXPECT_EQ(c[1].node->view().epoch, epoch) << "node " << id;
    EXPECT_TRUE(c.settled()) << "node " << id;
    EXPECT_EQ(leader_epochs(), before) << "node " << id;
  }
}

TEST(SimQuorum, ProducerIdBlocksNeverMeetOverLeaderChangesAndRestarts) {
  SimCluster c(3, 9, false);
  std::set<int64_t> starts;
  size_t asked = 0;
  auto allocate = [&] {
    for (auto& [id, m] : c.members()) {
      if (!m.up()) continue;
      std::optional<int64_t> start;
      c.later(m, [&](SimCluster::Member& at) {
        at.node->allocate_producer_ids(Millis(5000), [&](Result<wire::AllocateProducerIdsResponse> r) {
          start = r && r->error_code == 0 ? r->producer_id_start : -1;
        });
      });
      ASSERT_TRUE(c.until([&] { return start.has_value(); }));
      ASSERT_GE(*start, 0);
      EXPECT_EQ(*start % 1000, 0);
      EXPECT_TRUE(starts.insert(*start).second) << *start << " was handed out twice";
      asked++;
    }
  };
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  allocate();
  const BrokerId leader = c.leader();
  c.kill(leader);
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  allocate();
  for (auto& [id, m] : c.members())
    if (m.up()) c.kill(id, true);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  allocate();
  EXPECT_EQ(starts.size(), asked);
}

TEST(SimQuorum, AStoppedLeaderHandsOverAtOnce) {
  SimCluster c(3, 5);
  c.start_all();
  ASSERT_TRUE(c.until([&] { return c.settled(); }));
  ASSERT_EQ(c.call<wire::CreateTopicsResponse>(1, create("t", 6, 3), 7)->topics[0].error_code, 0);
  BrokerId old = c.leader();
  bool stopped = false;
  MonoTime began = c.world().now();
  c.later(c[old], [&](SimCluster::Member& m) { m.node->stop(Millis(5000), [&] { stopped = true; }); });
  ASSERT_TRUE(c.until([&] { return stopped; }));
  EXPECT_LT(ms_between(began, c.world().now()), 1500);
  BrokerId survivor = old % 3 + 1;
  for (auto& p : c[survivor].node->image()->topic("t")->partitions) EXPECT_NE(p.leader, old);
  began = c.world().now();
  ASSERT_TRUE(c.until([&] { return c.leader() != kNoBroker && c.leader() != old; }));
  EXPECT_LT(ms_between(began, c.world().now()), 150);
}

}  // namespace weir::replication::test
