#include "tools/services/console/client_work.h"

#include <gtest/gtest.h>

#include <future>
#include <stdexcept>

#include "base/io/posix/posix_runtime.h"
#include "tests/base/service/any_permission.h"

namespace weir::console {
namespace {

class ClientWorkTest : public testing::Test {
 protected:
  service::Reply call(const service::Route& route) {
    const auto reply = std::make_shared<std::promise<service::Reply>>();
    std::future<service::Reply> future = reply->get_future();
    route.handle({}, [reply](service::Reply r) { reply->set_value(std::move(r)); });
    while (future.wait_for(std::chrono::milliseconds(1)) != std::future_status::ready) loop->turn({});
    return future.get();
  }

  const std::unique_ptr<io::ThreadRuntime> loop = *io::make_posix_runtime();
  // No handler here uses its client, so nothing connects.
  ClientWork work{*loop, 1, [] { return client::ClientOptions{{{"127.0.0.1", 0}}, {}}; }};
  const service::Route action = work.route(
      "POST", "/", service::kAnyWrite,
      [](client::Client&, const service::Request&) -> Result<service::Reply> { return service::json_reply("{}"); });
  const service::Route endless = work.stream("GET", "/", service::kAnyRead,
                                             [](client::Client&, const service::Request&, Output& output) {
                                               output.begin({});
                                               while (output.write(std::string(Output::kBufferBytes, 'x'))) {
                                               }
                                               return Status();
                                             });
};

TEST_F(ClientWorkTest, ServesBetweenStartAndStop) {
  EXPECT_EQ(call(action).status, 503);
  work.start();
  EXPECT_EQ(call(action).status, 200);
  const service::Reply open = call(endless);
  work.stop([] {});
  EXPECT_EQ(call(action).status, 503);
}

TEST_F(ClientWorkTest, AnExceptionFailsItsRequestOnly) {
  work.start();
  const auto throws = [](client::Client&, const service::Request&) -> Result<service::Reply> {
    throw std::logic_error("thrown");
  };
  EXPECT_EQ(call(work.route("POST", "/", service::kAnyWrite, throws)).status, 500);
  EXPECT_EQ(call(action).status, 200);
}

TEST_F(ClientWorkTest, StreamsHaveALimitOfTheirOwnAndEndWithTheirReader) {
  work.start();
  std::vector<service::Reply> open(ClientWork::kRequestsMax);
  for (service::Reply& reply : open) ASSERT_EQ((reply = call(endless)).status, 200);
  EXPECT_EQ(call(endless).status, 429);
  EXPECT_EQ(call(action).status, 200);
  open.pop_back();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (call(endless).status != 200) ASSERT_LT(std::chrono::steady_clock::now(), deadline);
}

}  // namespace
}  // namespace weir::console
