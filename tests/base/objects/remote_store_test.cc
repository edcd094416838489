#include "base/objects/remote_store.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <optional>

#include "base/io/posix/posix_runtime.h"
#include "base/objects/pooled_store.h"
#include "tests/base/http/one_shot_server.h"

namespace weir::objects {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

struct RemoteCalls : testing::Test {
  RemoteCalls() { std::filesystem::create_directories(root); }
  ~RemoteCalls() override { std::filesystem::remove_all(root); }

  void turn_until(const std::function<bool()>& condition) const {
    const MonoTime deadline = runtime->now() + 60s;
    while (!condition()) {
      CHECK(runtime->now() < deadline, "the condition did not come true");
      runtime->turn(10ms);
    }
  }
  template <class T>
  Result<T> outcome(const std::function<void(RemoteStore::Done<T>)>& call) const {
    std::optional<Result<T>> result;
    call([&](Result<T> given) { result.emplace(std::move(given)); });
    EXPECT_FALSE(result) << "it follows in a later turn";
    turn_until([&] { return result.has_value(); });
    return std::move(*result);
  }
  Status put(const std::string& name, const std::vector<std::string>& pieces) const {
    BufferChain chain;
    for (const std::string& piece : pieces) chain.push_back(Buffer::copy_of(as_bytes(piece)));
    return outcome<void>([&](const auto& done) { store->put(name, chain, done); });
  }
  Result<std::string> get(const std::string& name, uint64_t from = 0, size_t bytes_max = 100) const {
    return outcome<std::string>([&](const auto& done) { store->get(name, from, bytes_max, done); });
  }
  RemoteStore::Names list(const std::string& folder, const std::string& after, size_t count_max) const {
    return outcome<RemoteStore::Names>([&](const auto& done) { store->list(folder, after, count_max, done); }).value();
  }
  Status remove(const std::string& name) const {
    return outcome<void>([&](const auto& done) { store->remove(name, done); });
  }

  /// A bucket that answers for the object "hangs" only after release.set_value().
  void use_hanging_bucket(std::optional<Duration> call_time_max) {
    const s3::Send send = [released = release.get_future().share()](const HttpRequest& request) -> Result<HttpReply> {
      if (request.url.target.ends_with("hangs")) released.wait();
      return HttpReply{206, "bytes"};
    };
    const auto connect = [this, send] {
      ++connections;
      return make_s3_store({s3::Bucket({}, send)}, {.retries = false});
    };
    store = make_pooled_store(*runtime, {"/shared", connect, call_time_max});
  }

  const std::string root = testing::TempDir() + "remote-store-" + std::to_string(::getpid());
  const std::unique_ptr<io::ThreadRuntime> runtime = io::make_posix_runtime().value();
  std::shared_ptr<RemoteStore> store;
  std::promise<void> release;
  int connections = 0;
};

TEST_F(RemoteCalls, AFolderGivesRangesUpToTheEnd) {
  store = open_remote_store(*runtime, root + "/new/", "").value();
  EXPECT_TRUE(store->is_folder());
  EXPECT_EQ(get("t/a").code(), ErrorCode::not_found);
  ASSERT_TRUE(put("t/a", {"old"}));
  ASSERT_TRUE(put("t/a", {"ab", "", "cde"}));
  EXPECT_EQ(get("t/a", 1, 3).value(), "bcd");
  EXPECT_EQ(get("t/a", 3, SIZE_MAX).value(), "de");
  for (const uint64_t from : {uint64_t{5}, uint64_t{6}, UINT64_MAX}) EXPECT_EQ(get("t/a", from).value(), "");
  EXPECT_EQ(get("t").code(), ErrorCode::io_error);
  EXPECT_THAT(put("t/a/b", {"x"}).error().detail, HasSubstr("t/a cannot be written"));
}

TEST_F(RemoteCalls, AFolderIsListedInPagesAndGoesWithItsLastObject) {
  store = open_remote_store(*runtime, root, "").value();
  EXPECT_THAT(list("t", "", 5), ElementsAre());
  for (const char* name : {"t/c", "t/a", "t/d", "t/b", "u/a"}) ASSERT_TRUE(put(name, {"x"}));
  std::ofstream(root + "/t/b.0a1b2c") << "a draft";
  EXPECT_THAT(list("t", "", 2), ElementsAre("a", "b"));
  EXPECT_THAT(list("t", "b", 2), ElementsAre("b.0a1b2c", "c"));
  EXPECT_THAT(list("t", "c", 2), ElementsAre("d"));
  for (const char* name : {"t/a", "t/a", "u/a", "u/a"}) EXPECT_TRUE(remove(name));
  EXPECT_THAT(list("t", "", 1), ElementsAre("b"));
  EXPECT_FALSE(std::filesystem::exists(root + "/u"));
}

TEST_F(RemoteCalls, AWrongPlaceOrRoleNamesTheSetting) {
  std::ofstream(root + "/file") << "x";
  for (const std::string& place : std::vector<std::string>{"", "tiers", "s3:/b", "s3://", "s3://a:hidden@b",
                                                           "https://a:hidden@b", root + "/a/b", root + "/file"}) {
    const auto opened = open_remote_store(*runtime, place, "");
    ASSERT_EQ(opened.code(), ErrorCode::invalid_argument) << place;
    EXPECT_THAT(opened.error().detail, AllOf(HasSubstr("weir.remote.storage"), Not(HasSubstr("hidden"))));
  }
  EXPECT_THAT(open_remote_store(*runtime, root, "pod").error().detail, HasSubstr("weir.remote.storage.role"));
}

TEST_F(RemoteCalls, ACallThatHangsDelaysNoOtherAndConnectionsAreReused) {
  use_hanging_bucket(std::nullopt);
  bool has_ended = false;
  store->get("t/hangs", 0, 9, [&](const Result<std::string>& got) { has_ended = got.ok(); });
  for (int i = 0; i < 5; ++i) EXPECT_EQ(get("t/a").value(), "bytes");
  EXPECT_EQ(connections, 2);
  EXPECT_FALSE(has_ended);
  release.set_value();
  turn_until([&] { return has_ended; });
}

TEST_F(RemoteCalls, OverdueCallsFailOnceAndDoNotPileUp) {
  use_hanging_bucket(20ms);
  for (int i = 0; i < 10; ++i) {
    const Error error = get("t/hangs").error();
    EXPECT_TRUE(error_is_retriable(error.code));
    EXPECT_THAT(error.detail, HasSubstr("/shared has not answered"));
  }
  EXPECT_EQ(connections, 4);
  release.set_value();
  turn_until([&] { return get("t/a").ok(); });
}

TEST_F(RemoteCalls, ACallbackMayDestroyTheStoreWhichDropsTheOthersOnThisThread) {
  use_hanging_bucket(std::nullopt);
  const auto held = std::make_shared<int>();
  store->get("t/hangs", 0, 9, [held](const Result<std::string>&) { ADD_FAILURE(); });
  store->get("t/a", 0, 9, [&](const Result<std::string>&) { store.reset(); });
  turn_until([&] { return !store; });
  EXPECT_EQ(held.use_count(), 1);
  release.set_value();
}

TEST_F(RemoteCalls, AChainArrivesWholeOverHttp) {
  const OneShotServer server;
  const auto connect = [&] {
    const s3::Send send = [](HttpRequest request) {
      request.config.proxy_from_environment = false;
      return HttpClient().send(std::move(request));
    };
    return make_s3_store({s3::Bucket({.url = server.url()}, send)}, {.retries = false});
  };
  store = make_pooled_store(*runtime, {"s3://b", connect});
  auto request = server.answer(response_with("200 OK", ""));
  const std::string first(200'001, 'a'), second(70'000, 'b');
  EXPECT_TRUE(put("t/a", {first, "", second, "END"}));
  const std::string sent = request.get();
  EXPECT_THAT(sent.substr(0, 1000), AllOf(testing::StartsWith("PUT /t/a "), HasSubstr("Content-Length: 270004")));
  EXPECT_TRUE(sent.ends_with("\r\n\r\n" + first + second + "END"));
}

}  // namespace
}  // namespace weir::objects
