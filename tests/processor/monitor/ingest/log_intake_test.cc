#include "processor/monitor/ingest/log_intake.h"

#include <gmock/gmock.h>

#include <optional>

#include "base/service/memory_credit.h"
#include "base/wire/compress.h"
#include "broker/local/local_node.h"
#include "tests/base/service/listed_rights.h"
#include "tests/broker/node_world.h"
#include "tests/processor/monitor/ingest/sent_logs.h"

namespace weir::processor::monitor {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct LogIntakeTest : ::testing::Test {
  LogIntakeTest() { intake->add_routes(routes); }
  ~LogIntakeTest() override {
    service::g_inject_fault = nullptr;
    intake->stop();
  }

  static service::Request request_of(const std::string& body, const std::string& path = "/v1/logs") {
    return {"POST", path, "", body, body.starts_with('{') ? "application/json" : "application/x-protobuf"};
  }
  static std::string noise(Random& rng, size_t size) {
    std::string out;
    while (out.size() < size) out += static_cast<char>('a' + rng.below(26));
    return out;
  }
  service::Reply send(const service::Request& request) {
    std::optional<service::Reply> reply;
    routes.call(request, [&](const service::Reply& r) { reply = r; });
    EXPECT_TRUE(nodes.world.run_until([&] { return reply.has_value(); }));
    if (!reply) return {0};
    routes.find(request.method, request.path)->word_error(request.content_type, *reply);
    return *reply;
  }
  service::Reply post(const std::string& body, const std::string& path = "/v1/logs") {
    return send(request_of(body, path));
  }
  /// What is committed at this moment.
  std::vector<std::string> stored(const std::string& topic = "logs") {
    std::vector<std::string> out;
    const auto partitions = node.partitions();
    const service::ReadPartition from{{topic, 0}, node.topic(topic)->id};
    const Offset end = partitions->led(from)->high_watermark;
    for (Offset next = 0; next < end;) {
      std::optional<Result<service::ReadBatches>> read;
      partitions->read(from, next, 1 << 20, [&](Result<service::ReadBatches> r) { read = std::move(r); });
      CHECK(nodes.world.run_until([&] { return read.has_value(); }), "a read has an end");
      next = service::each_record((*read)->buffers, next,
                                  [&](const wire::RecordView& r) { out.emplace_back(as_string(*r.value)); });
    }
    partitions->close();
    return out;
  }
  int64_t counted_as_refused() const {
    std::vector<service::Loss> losses;
    intake->add_losses(losses);
    return losses.empty() ? 0 : losses[0].count;
  }

  std::unique_ptr<broker::LocalNode> local;
  broker::NodeWorld nodes;
  service::Node& node = *(local = std::make_unique<broker::LocalNode>(nodes.node().services()));
  std::unique_ptr<LogIntake> intake = std::make_unique<LogIntake>(node, node.runtime);
  service::RouteTable routes;
  const std::string hello = logs_request({log_saying("hello")});
};

TEST_F(LogIntakeTest, RecordsAreCommittedWhenTheResponseComes) {
  const service::Reply reply = post(hello);
  EXPECT_EQ(std::tuple(reply.status, reply.body, reply.content_type), std::tuple(200, "", "application/x-protobuf"));
  EXPECT_THAT(stored(), ElementsAre(HasSubstr("hello")));
  const std::string json = R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[{"body":{"stringValue":"zipped"}}]}]}]})";
  service::Request zipped = request_of(json);
  zipped.body = as_string(wire::compress(wire::Compression::gzip, as_bytes(json))->bytes());
  zipped.content_encoding = "GZIP";
  EXPECT_EQ(send(zipped).body, "{}\n");
  EXPECT_THAT(stored(), ElementsAre(HasSubstr("hello"), HasSubstr("zipped")));
}

TEST_F(LogIntakeTest, AnEmptyRequestSucceedsAndOtherJsonDoesNot) {
  for (const char* body : {"", "{}", R"({"resourceLogs":[]})"}) EXPECT_EQ(post(body).status, 200) << body;
  const service::Reply other = post(R"({"level":"info","message":"hello"})");
  EXPECT_EQ(other.status, 400);
  EXPECT_THAT(other.body, HasSubstr("/v1/topics/NAME/records"));
}

TEST_F(LogIntakeTest, NothingOfAMalformedRequestIsWritten) {
  const service::Reply reply = post(hello + hello.substr(0, hello.size() - 1));
  EXPECT_EQ(std::tuple(reply.status, reply.content_type), std::tuple(400, "application/x-protobuf"));
  service::Request unknown = request_of(hello);
  unknown.content_encoding = "br";
  EXPECT_EQ(send(unknown).status, 415);
  EXPECT_THAT(stored(), ElementsAre());
}

TEST_F(LogIntakeTest, ATopicThatTheSenderNamesMustExistAndBeNoneOfWeirs) {
  EXPECT_EQ(post(hello, "/v1/topics/shop/logs").status, 404);
  EXPECT_EQ(post(hello, "/v1/topics/__weir_audit/logs").status, 400);
  ASSERT_EQ(nodes.create("shop"), 0);
  EXPECT_EQ(post(hello, "/v1/topics/shop/logs").status, 200);
  EXPECT_EQ(stored("shop").size(), 1U);
  EXPECT_FALSE(node.topic("logs"));
}

TEST_F(LogIntakeTest, TheSenderNeedsWriteOnTheTopic) {
  ASSERT_EQ(nodes.create("shop"), 0);
  service::ListedRights rights;
  rights.allow("alice Write shop");
  rights.allow("bob Write logs");
  const auto status_of = [&](const char* user, const char* path) {
    service::Request request = request_of(hello, path);
    request.rights = rights.rights_of(user);
    return send(request).status;
  };
  EXPECT_EQ(status_of("alice", "/v1/logs"), 403);
  EXPECT_FALSE(node.topic("logs"));
  EXPECT_EQ(status_of("bob", "/v1/topics/shop/logs"), 403);
  EXPECT_EQ(status_of("bob", "/v1/topics/missing/logs"), 403);
  EXPECT_THAT(stored("shop"), ElementsAre());
  EXPECT_EQ(status_of("alice", "/v1/topics/shop/logs"), 200);
  EXPECT_EQ(status_of("bob", "/v1/logs"), 200);
  for (const service::Route& route : routes.all()) EXPECT_EQ(route.permission.quota, auth::Quota::produce);
}

TEST_F(LogIntakeTest, EachRecordIsWrittenInOrderOrCountedAsRefused) {
  ASSERT_EQ(nodes.create("logs", 1, {{"max.message.bytes", "1000"}}), 0);
  SplitMix64 rng(1);
  std::vector<testing::Matcher<std::string>> wanted;
  int64_t refused = 0;
  for (int round = 0; round < 30; ++round) {
    std::vector<Proto> records;
    const int64_t before = refused;
    for (uint64_t n = 1 + rng.below(20); n > 0; --n) {
      const bool fits = records.empty() || rng.chance(9, 10);
      const std::string text = noise(rng, fits ? 10 + rng.below(800) : 1000);
      records.push_back(log_saying(text));
      if (fits) wanted.push_back(HasSubstr(text));
      refused += !fits;
    }
    const service::Reply reply = post(logs_request(records));
    ASSERT_EQ(reply.status, 200) << reply.body;
    EXPECT_EQ(reply.body.empty(), refused == before);
  }
  EXPECT_THAT(stored(), testing::ElementsAreArray(wanted));
  EXPECT_GT(refused, 0);
  EXPECT_EQ(counted_as_refused(), refused);
}

TEST_F(LogIntakeTest, APartialSuccessSaysHowManyWereRefusedAndWhy) {
  ASSERT_EQ(nodes.create("logs", 1, {{"max.message.bytes", "1000"}}), 0);
  const std::string begin = R"({"resourceLogs":[{"scopeLogs":[{"logRecords":[)";
  const std::string large = R"({"body":{"stringValue":")" + std::string(1000, 'x') + R"("}}]}]}]})";
  EXPECT_THAT(post(begin + "{}," + large).body,
              HasSubstr(R"({"partialSuccess":{"rejectedLogRecords":"1","errorMessage":"1 of 2 log records were )"
                        "refused: a record exceeds the topic's max.message.bytes"));
  EXPECT_EQ(post(begin + large).status, 400);
}

TEST_F(LogIntakeTest, ALargeResourceInManyRecordsIsRefused) {
  SplitMix64 rng(1);
  const auto with_resource = [](const std::string& text, size_t records) {
    return logs_request(std::vector<Proto>(records), Proto().message(1, log_attribute("a", text_value(text))));
  };
  EXPECT_THAT(post(with_resource(std::string(10'000, 'x'), 100'000)).body, HasSubstr("more than 32 MiB"));
  EXPECT_THAT(post(with_resource(std::string(2'000'000, 'x'), 1'000)).body, HasSubstr("1000 of 1000 log records"));
  const service::Reply costly = post(with_resource(noise(rng, 400'000), 70));
  EXPECT_EQ(costly.status, 413);
  EXPECT_THAT(costly.body, HasSubstr("16 times the bytes of the request"));
  EXPECT_THAT(stored(), ElementsAre());
  EXPECT_EQ(post(with_resource(noise(rng, 2'000), 8'192)).status, 200) << "a batch of the Collector";
}

TEST_F(LogIntakeTest, ASenderRetriesWhenTheNodeStopsAndItsCreditReturns) {
  service::Request request = request_of(hello);
  request.credit = std::make_shared<service::MemoryCredit>(node.memory.shared_from_this(), "alice");
  const std::weak_ptr<service::MemoryCredit> credit = request.credit;
  int status = 0;
  routes.call(std::move(request), [&](const service::Reply& reply) { status = reply.status; });
  intake->stop();
  EXPECT_TRUE(nodes.world.run_until([&] { return status == 503 && credit.expired(); }));
  EXPECT_EQ(post(hello).status, 503);
}

TEST_F(LogIntakeTest, EachRefusalHasTheTypeOfItsRequest) {
  const auto worded = [&](const char* type) {
    service::Reply reply = service::error_reply(413, "limit_reached", "too large");
    routes.find("POST", "/v1/logs")->word_error(type, reply);
    return std::pair(reply.content_type, reply.body);
  };
  EXPECT_THAT(worded("application/x-protobuf"),
              testing::Pair("application/x-protobuf", Proto().number(1, 8).bytes(2, "too large").text()));
  EXPECT_THAT(worded("application/json"), testing::Pair("application/json", HasSubstr(R"(},"code":8,"message":"too)")));
}

TEST_F(LogIntakeTest, RecordsThatAreNotAcknowledgedAreNoSuccess) {
  ASSERT_EQ(nodes.create("logs", 1, {{"cleanup.policy", "compact"}}), 0);
  EXPECT_EQ(post(hello).status, 400) << "a compacted topic needs keys";
}

TEST_F(LogIntakeTest, ARequestThatCrashesTheNodeIsNotToBeSentAgain) {
  service::g_inject_fault = [](const service::FaultScope&) {
    service::FaultScope::current()->fail("it crashed", [] {});
  };
  const service::Reply reply = post(hello);
  EXPECT_EQ(reply.status, 400);
  EXPECT_THAT(reply.body, HasSubstr("because it crashed"));
}

}  // namespace
}  // namespace weir::processor::monitor
