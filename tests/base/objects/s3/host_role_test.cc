#include "base/objects/s3/host_role.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <map>

#include "base/objects/s3/bucket.h"
#include "base/text/time_text.h"
#include "base/util/clock.h"
#include "tests/base/text/damaged.h"

namespace weir::s3 {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

/// The host's service and S3 are one function, so no request leaves the process.
struct HostRoles : testing::Test {
  using Kind = HostRole::Kind;
  static constexpr WallMillis kHour = 3'600'000;
  ~HostRoles() override { std::filesystem::remove(file); }

  Result<Place> place(std::optional<Kind> kind) const {
    const auto lookup = [&](const char* name) {
      return variables.contains(name) ? variables.at(name).c_str() : nullptr;
    };
    return place_of("s3://b", lookup, nullptr, kind);
  }
  std::string grant() const {
    return fmt::format(R"({{"AccessKeyId":"K{}","SecretAccessKey":"SECRET","Token":"SESSION","Expiration":"{}"}})",
                       requests.size(), rfc3339(now + kHour));
  }

  const std::string file = testing::TempDir() + "host-role-" + std::to_string(::getpid());
  std::map<std::string, std::string> variables{{"AWS_ENDPOINT_URL", "http://127.0.0.1:2"},
                                               {"AWS_CONTAINER_CREDENTIALS_FULL_URI", "http://127.0.0.1:1/keys"},
                                               {"AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://127.0.0.1:1"}};
  WallMillis now = wall_clock_ms();
  std::optional<HttpReply> from_host;  // none: a grant
  std::vector<std::string> requests;   // that the host got
  bool has_used_proxy = false;
  std::string authorization;  // the last that S3 got
  const Send send = [this](const HttpRequest& request) -> Result<HttpReply> {
    if (request.url.port == "2") {
      authorization = request.headers.back().second;
      return HttpReply{200};
    }
    has_used_proxy |= request.config.proxy_from_environment;
    std::string& line = requests.emplace_back((request.body ? request.method : "GET") + " " + request.url.target);
    for (const auto& [name, value] : request.headers) line += " " + name + "=" + value;
    if (request.url.target.ends_with("/token")) return HttpReply{200, "TICKET"};
    if (request.url.target.ends_with("/")) return HttpReply{200, "node\n"};
    return from_host.value_or(HttpReply{200, grant()});
  };
};

TEST_F(HostRoles, ARoleIsUsedOnlyOnRequestAndThenAlone) {
  EXPECT_THAT(place(std::nullopt).error().detail, HasSubstr("there are no keys"));
  variables["AWS_ACCESS_KEY_ID"] = variables["AWS_SECRET_ACCESS_KEY"] = "other";
  EXPECT_TRUE(std::holds_alternative<Keys>(place(std::nullopt)->keys));
  for (const Kind kind : {Kind::container, Kind::instance}) EXPECT_EQ(std::get<HostRole>(place(kind)->keys).kind, kind);
}

TEST_F(HostRoles, WrongVariablesAreNamed) {
  const auto expect_refusal = [&](Kind kind, const char* name, const char* value) {
    const auto before = variables;
    variables[name] = value;
    EXPECT_THAT(place(kind).error().detail, AllOf(HasSubstr(name), Not(HasSubstr("SECRET"))));
    variables = before;
  };
  for (const char* url : {"", "http://keys.invalid/", "http://127.keys.invalid/", "http://a:SECRET@127.0.0.1/"})
    expect_refusal(Kind::container, "AWS_CONTAINER_CREDENTIALS_FULL_URI", url);
  expect_refusal(Kind::container, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "keys");
  expect_refusal(Kind::instance, "AWS_EC2_METADATA_SERVICE_ENDPOINT", "127.0.0.1");
  expect_refusal(Kind::instance, "AWS_EC2_METADATA_DISABLED", "True");
}

TEST_F(HostRoles, AnInstanceIsAskedWithATokenAndWithoutAProxy) {
  Bucket bucket(place(Kind::instance).value(), send);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(bucket.put("a", ""));
  EXPECT_THAT(requests,
              ElementsAre("PUT /latest/api/token x-aws-ec2-metadata-token-ttl-seconds=60",
                          "GET /latest/meta-data/iam/security-credentials/ x-aws-ec2-metadata-token=TICKET",
                          "GET /latest/meta-data/iam/security-credentials/node x-aws-ec2-metadata-token=TICKET"));
  EXPECT_THAT(authorization, HasSubstr("=K3/"));
  EXPECT_FALSE(has_used_proxy);
}

TEST_F(HostRoles, AContainerRenewsHalfwayWithTheNewestToken) {
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN"] = "fixed";
  ASSERT_TRUE(KeySource(place(Kind::container)->keys).keys(now, send));
  variables["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = file;
  KeySource source(place(Kind::container)->keys);
  EXPECT_THAT(source.check().error().detail, HasSubstr("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"));
  std::ofstream(file) << "one\n";
  EXPECT_EQ(source.keys(now, send)->id, "K2");
  std::ofstream(file) << "two";
  EXPECT_EQ(source.keys(now += kHour / 2 - 1, send)->id, "K2");
  EXPECT_EQ(source.keys(now += 1, send)->id, "K3");
  EXPECT_THAT(requests, ElementsAre("GET /keys authorization=fixed", "GET /keys authorization=one",
                                    "GET /keys authorization=two"));
  from_host = HttpReply{503};
  EXPECT_EQ(source.keys(now + kHour - 1, send)->id, "K3");
  EXPECT_TRUE(error_is_retriable(source.keys(now + 2 * kHour, send).code()));
}

TEST_F(HostRoles, ARenewalThatHangsDelaysNoOtherThread) {
  KeySource source(place(Kind::container)->keys);
  ASSERT_TRUE(source.keys(now, send));
  const WallMillis later = now + kHour * 3 / 4;
  const auto renewed = source.keys(later, [&](const HttpRequest& request) {
    EXPECT_EQ(std::async(std::launch::async, [&] { return source.keys(later, send)->id; }).get(), "K1");
    return send(request);
  });
  EXPECT_EQ(renewed->id, "K2");
}

TEST_F(HostRoles, ThreadsThatBeginTogetherAskOnce) {
  KeySource source(place(Kind::container)->keys);
  std::vector<std::future<std::string>> ids(8);
  for (auto& id : ids) id = std::async(std::launch::async, [&] { return source.keys(now, send)->id; });
  for (auto& id : ids) EXPECT_EQ(id.get(), "K1");
}

TEST_F(HostRoles, DamagedRepliesGiveUsableKeysOrAnErrorWithoutThem) {
  const auto role = std::get<HostRole>(place(Kind::container)->keys);
  from_host = HttpReply{200, R"({"Code":"AssumeRoleUnauthorizedAccess"})"};
  EXPECT_THAT(ask_host(role, send).error().detail, HasSubstr("cannot assume the role"));
  SplitMix64 random(1);
  for (int round = 0; round < 500; ++round) {
    from_host = HttpReply{round % 8 == 0 ? 400U : 200U, damaged_or_swollen(grant(), random)};
    const auto keys = ask_host(role, send);
    if (keys)
      ASSERT_THAT((std::vector{keys->id, keys->secret, keys->token}), testing::Each(testing::MatchesRegex("[!-~]+")));
    else
      ASSERT_THAT(keys.error().detail, AllOf(Not(HasSubstr("SECRET")), Not(HasSubstr("SESSION"))));
  }
}

}  // namespace
}  // namespace weir::s3
