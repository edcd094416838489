#include "processor/monitor/ingest/http_get.h"

#include <optional>

#include "tests/processor/monitor/host/monitor_world.h"
#include "tests/processor/monitor/ingest/page_server.h"

namespace weir::processor::monitor {
namespace {

struct HttpGetTest : ::testing::Test {
  Result<std::string> get(const std::string& response, size_t bytes_max = 1000) {
    server.response = response;
    std::optional<Result<std::string>> result;
    http_get(runtime, at, "/metrics", bytes_max, 5s, [&](Result<std::string> r) { result = std::move(r); });
    EXPECT_TRUE(nodes.world.run_until([&] { return result.has_value(); }));
    return *result;
  }
  broker::NodeWorld nodes;
  io::Runtime& runtime = nodes.node().services().runtime;
  const io::Endpoint at{sim::SimCluster::host(0), 9100};
  PageServer server{runtime, at};
};

TEST_F(HttpGetTest, GivesTheBody) {
  EXPECT_EQ(*get("HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\nup 1\n"), "up 1\n");
  EXPECT_EQ(*get("HTTP/1.1 200 OK\r\n\r\n"), "");
}

TEST_F(HttpGetTest, TellsWhatWentWrong) {
  EXPECT_EQ(get("HTTP/1.1 404 Not Found\r\n\r\nx").error().detail, "the server responded \"HTTP/1.1 404 Not Found\"");
  EXPECT_EQ(get("hello").code(), ErrorCode::connection_failed);
  EXPECT_EQ(get("HTTP/1.1 200 OK\r\n\r\n" + std::string(2000, 'x')).code(), ErrorCode::message_too_large);
  EXPECT_EQ(get("").code(), ErrorCode::request_timed_out);
}

}  // namespace
}  // namespace weir::processor::monitor
