#include "broker/diagnosis/clients/client_list.h"

#include <gmock/gmock.h>

#include "base/text/json_fields.h"
#include "base/text/json_writer.h"
#include "base/wire/messages/add_partitions_to_txn.h"
#include "base/wire/messages/end_txn.h"
#include "base/wire/messages/init_producer_id.h"
#include "base/wire/messages/metadata.h"
#include "base/wire/messages/offset_commit.h"
#include "broker/diagnosis/clients/client_views.h"
#include "broker/diagnosis/clients/http_tally.h"
#include "broker/diagnosis/clients/refusal_text.h"
#include "tests/base/service/listed_rights.h"
#include "tests/broker/quota_world.h"

namespace weir::broker {
namespace {

using testing::HasSubstr;

struct ClientListTest : testing::Test {
  Services& node() { return w.node().services(); }
  int64_t total(const char* api, const char* error) {
    return ClientTable::Totals(node().clients->totals())[{api, error}];
  }
  std::string problems() {
    std::string out;
    for (const service::Finding& f : refusal_findings(*node().clients, true, node().runtime.now(), 0))
      out += f.kind + " " + f.subject + ": " + f.detail + " > " + f.next + "\n";
    return out;
  }
  service::Finding finding(bool may_quote) {
    return refusal_findings(*node().clients, may_quote, node().runtime.now(), 0).at(0);
  }
  void keep_refusing(const ClientRefusal& refusal) {
    const auto client = node().clients->client("app", {.host = "h"}, node().runtime.now());
    client->add_group("g");
    for_seconds(20, [&] { node().clients->refused(client.get(), refusal, node().runtime.now()); });
  }
  service::ClientsView view(const auth::Rights& rights = {}) {
    return clients_view(*node().clients, rights, node().runtime.now(), 0);
  }
  void for_seconds(int seconds, const std::function<void()>& step) {
    for (int i = 0; i <= seconds; i += 2) {
      step();
      w.world.run_for(2s);
    }
  }

  NodeWorld w{{{"auto.create.topics.enable", "false"}, {"socket.request.max.bytes", "2000000"}}};
};

TEST_F(ClientListTest, RefusedWritesNameTheClientAndTheRemedy) {
  w.create("t", 1, {{"max.message.bytes", "200"}});
  for_seconds(10, [&] {
    w.produce("t", 100);
    w.produce("t");
  });
  EXPECT_THAT(problems(),
              testing::MatchesRegex("writes_refused t: Client client at .* gets MESSAGE_TOO_LARGE for Produce.*"
                                    "raise .* > weir config describe topic t --all\n"));
  const service::ClientView client = view().clients.at(0);
  EXPECT_EQ(client.connections, 1);
  EXPECT_NEAR(client.topics.at(0).bytes_in_rate, 500, 250);
  EXPECT_EQ(client.errors.at(0).count, 6);
  EXPECT_TRUE(client.errors.at(0).lasting);

  QuotaCaller other(w, "c", "app");
  other.produce_without_acks(1000);
  w.world.run_for(1s);
  EXPECT_EQ(total("Produce", "MESSAGE_TOO_LARGE"), 7);
}

TEST_F(ClientListTest, AMissingTopicLastsUntilItIsCreated) {
  wire::MetadataRequest request;
  request.topics.emplace().emplace_back().name = "t";
  request.allow_auto_topic_creation = false;
  for_seconds(30, [&] { w.call<wire::MetadataResponse>(request, 12); });
  EXPECT_THAT(problems(), HasSubstr("requests_refused clients that use t:"));
  EXPECT_EQ(finding(true).severity, service::Severity::warning) << "some producers ask like this, too";
  w.create("t");
  EXPECT_EQ(problems(), "");
}

TEST_F(ClientListTest, RefusedCommitsLastUntilOneSucceeds) {
  w.create("t");
  wire::OffsetCommitRequest good{.group_id = "g"};
  good.topics.emplace_back().name = "t";
  good.topics[0].partitions.emplace_back();
  wire::OffsetCommitRequest stale = good;
  stale.generation_id_or_member_epoch = 7;
  stale.member_id = "gone";
  w.create("__consumer_offsets");
  w.world.run_for(1s);
  for_seconds(20, [&] { w.call<wire::OffsetCommitResponse>(stale, 8); });
  EXPECT_THAT(problems(), testing::MatchesRegex("requests_refused group g: .* > weir group describe g\n"));
  w.call<wire::OffsetCommitResponse>(good, 8);
  EXPECT_EQ(problems(), "");
  EXPECT_THAT(view().clients.at(0).groups, testing::ElementsAre("g"));
}

TEST_F(ClientListTest, AbortsLastUntilACommitAndNameTheTransactionalId) {
  w.create("t");
  w.create("__transaction_state");
  w.world.run_for(1s);
  wire::AddPartitionsToTxnRequest add{.v3_and_below_transactional_id = "pay", .v3_and_below_topics = {{"t", {0}}}};
  const auto begin = [&] {
    const auto producer = w.call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{"pay", 500}, 2);
    add.v3_and_below_producer_id = producer.producer_id;
    add.v3_and_below_producer_epoch = producer.producer_epoch;
    w.call<wire::AddPartitionsToTxnResponse>(add, 3);
  };
  const auto end = [&](bool commit) {
    w.call<wire::EndTxnResponse>(
        wire::EndTxnRequest{"pay", add.v3_and_below_producer_id, add.v3_and_below_producer_epoch, commit}, 3);
  };
  for (const bool aborts_itself : {true, false}) {
    for_seconds(40, [&] {
      begin();
      if (aborts_itself) end(false);
    });
    EXPECT_THAT(problems(), testing::MatchesRegex("writes_refused t: Every transaction .* id is pay.*"));
    EXPECT_THAT(finding(false).detail, testing::Not(HasSubstr("pay")));
    w.world.run_for(15s);
    begin();
    end(true);
    w.world.run_for(1s);
    EXPECT_EQ(problems(), "");
    for_seconds(40, [&] {
      begin();
      end(false);
      w.world.run_for(1s);
      begin();
      end(true);
    });
    EXPECT_EQ(problems(), "");
  }
  --add.v3_and_below_producer_epoch;
  for_seconds(20, [&] { w.call<wire::AddPartitionsToTxnResponse>(add, 3); });
  EXPECT_THAT(problems(), testing::MatchesRegex(".*PRODUCER_FENCED.* id is pay.* > weir client ls\n"));
}

TEST_F(ClientListTest, AQuotaConcernsTheClientsGroupUnlessThatWidensWhoSeesIt) {
  keep_refusing(quota_refusal("Fetch", "q", 1s));
  EXPECT_EQ(finding(true).kind, "client_throttled");
  EXPECT_EQ(finding(true).about.group, "g");
  EXPECT_EQ(finding(false).about.group, "");
}

TEST_F(ClientListTest, AQuotaIsANoteUntilClientsTimeOut) {
  keep_refusing(quota_refusal("Produce", "q", 20s));
  EXPECT_EQ(finding(true).severity, service::Severity::info);
  keep_refusing(quota_refusal("Produce", "q", 40s));
  EXPECT_EQ(finding(true).severity, service::Severity::warning);
}

TEST_F(ClientListTest, AScannerIsANote) {
  const auto scan = [&](RefusalCause cause) {
    const MonoTime now = node().runtime.now();
    node().clients->refused(node().clients->client("", {.host = "h"}, now).get(), connection_refusal(cause, "L", ""),
                            now);
  };
  for_seconds(20, [&] { scan(RefusalCause::malformed_request); });
  EXPECT_EQ(finding(true).severity, service::Severity::warning);
  scan(RefusalCause::not_kafka);
  EXPECT_EQ(finding(true).severity, service::Severity::info);
}

TEST_F(ClientListTest, AProblemCountsTheOtherRefusalsThatItCovers) {
  w.create("t", 1, {{"max.message.bytes", "200"}});
  ClientRefusal other = kafka_refusal(*wire::find_api(wire::ProduceRequest::kApiKey), ErrorCode::invalid_record);
  other.topic = "t";
  const auto client = node().clients->client("app", {.host = "h"}, node().runtime.now());
  for_seconds(10, [&] {
    w.produce("t", 100);
    node().clients->refused(client.get(), other, node().runtime.now());
  });
  EXPECT_THAT(finding(true).detail, HasSubstr("It covers 1 more refusal with"));
}

TEST_F(ClientListTest, NewProducersWithoutEndAreNamed) {
  for_seconds(40, [&] {
    for (int i = 0; i < 4; ++i) w.call<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{std::nullopt}, 2);
  });
  std::vector<service::Finding> found;
  add_churn_findings(node().clients->churn, node().runtime.now(), 0, found);
  EXPECT_THAT(found.at(0).detail, HasSubstr("keep creating new producers"));
}

TEST_F(ClientListTest, ACorruptReadIsTheNodesDamage) {
  keep_refusing(kafka_refusal(*wire::find_api(wire::FetchRequest::kApiKey), ErrorCode::corrupt_message));
  EXPECT_TRUE(finding(true).of_outage);
  EXPECT_THAT(problems(), HasSubstr("past the damaged offsets"));
}

TEST_F(ClientListTest, ATopicIsNamedAlsoIfTheRequestHasItsId) {
  w.create("t");
  wire::FetchRequest request;
  request.topics.push_back({"", w.id_of("t"), {{.fetch_offset = 99, .partition_max_bytes = 1000}}});
  for_seconds(20, [&] { w.call<wire::FetchResponse>(request, 13); });
  EXPECT_THAT(problems(), testing::MatchesRegex("reads_refused t: .*OFFSET_OUT_OF_RANGE.*"));
}

TEST_F(ClientListTest, ClosedConnectionsAndDelaysAreCounted) {
  w.create("t");
  QuotaCaller large(w, "a", "large"), fast(w, "b", "fast");
  EXPECT_FALSE(large.ask<wire::ProduceResponse>(large.produce_request(2'000'000), 9).ok());
  EXPECT_EQ(total("Connect", "REQUEST_TOO_LARGE"), 1);
  set_quota(w, kEveryUser, auth::kProducerByteRate, 1000);
  fast.produce(100'000);
  w.world.run_for(25s);
  EXPECT_THAT(problems(), testing::MatchesRegex("client_throttled client fast: .*producer_byte_rate.*"));
}

TEST_F(ClientListTest, OnlyProgramsThatStayRefusedOverHttpAreAProblem) {
  const service::HttpExchange refused{.route = "POST /w",
                                      .purpose = service::HttpExchange::Purpose::writes,
                                      .topic = "m",
                                      .agent = "agent",
                                      .who = {.host = "h"},
                                      .status = 401,
                                      .error_body = error_json("code", "log in")};
  service::HttpExchange page = refused, served = refused;
  page.from_browser = served.has_credentials = true;
  served.who.principal = "User:alice";
  served.status = 204;
  const auto sink = http_tally(node());
  for_seconds(12, [&] { sink({page}); });
  EXPECT_EQ(problems(), "");
  for_seconds(12, [&] { sink({refused, served}); });
  EXPECT_EQ(problems(), "");
  for_seconds(12, [&] { sink({refused}); });
  EXPECT_THAT(problems(), HasSubstr("writes_refused m: Client agent at h gets 401 for POST /w. Log in."));
  EXPECT_EQ(total("POST /w", "401"), 21);
}

TEST_F(ClientListTest, UsersSeeNoNameThatTheyMayNotDescribe) {
  w.create("secret", 1, {{"max.message.bytes", "200"}});
  w.call<wire::WeirActForResponse>(wire::WeirActForRequest{"User:alice", "h"}, 0);
  w.produce("secret", 100);
  service::ListedRights acls;
  const auto seen_by = [&](const char* user) { return JsonWriter().value(view(acls.rights_of(user))).take(); };
  EXPECT_TRUE(view(acls.rights_of("bob")).clients.empty());
  acls.allow("bob Describe kafka-cluster");
  for (const char* user : {"alice", "bob"})
    EXPECT_THAT(seen_by(user), testing::AllOf(HasSubstr("MESSAGE_TOO_LARGE"), testing::Not(HasSubstr("secret"))));
  acls.allow("bob Describe secret");
  EXPECT_THAT(seen_by("bob"), HasSubstr("secret"));
}

TEST(ClientList, AddsUpAllNodesAndNamesThoseThatAreMissing) {
  sim::SimWorld world(1);
  sim::SimCluster cluster(world,
                          {.nodes = 3, .services = {[](LocalNode& n) { return std::make_unique<ClientList>(n); }}});
  cluster.start_all();
  for (int i = 0; i < 3; ++i) {
    ASSERT_TRUE(world.run_until([&] { return cluster.node(i)->ready(); }));
    const Services& node = cluster.node(i)->services();
    node.clients->refused(node.clients->client("app", {}, node.runtime.now()).get(), quota_refusal("Fetch", "q", 1s),
                          node.runtime.now());
  }
  world.run_for(2s);
  cluster.kill(2);
  std::string json;
  LocalNode& asked = cluster.local(0);
  asked.runtime.post([&] {
    asked.routes.call({"GET", "/v1/clients"}, [&](const service::Reply& r) { json = r.body; });
  });
  ASSERT_TRUE(world.run_until([&] { return !json.empty(); }));
  const auto view = JsonFields::parse<service::ClientsView>(json);
  ASSERT_EQ(view->clients.size(), 1U) << json;
  EXPECT_EQ(view->clients[0].errors.at(0).count, 2);
  EXPECT_THAT(view->missing_nodes, testing::ElementsAre(3));
}

}  // namespace
}  // namespace weir::broker
