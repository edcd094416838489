#include "base/schema/registry_client.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include "base/schema/registry_transports.h"
#include "tests/base/text/damaged.h"

namespace weir::schema {
namespace {

TEST(RegistryClient, OnlyARegistrysOwnRefusalIsAVerdict) {
  const auto code_for = [](int status, const char* body) {
    return RegistryClient([=](const RegistryRequest&) { return RegistryReply{status, body}; }).by_id(1).code();
  };
  EXPECT_EQ(code_for(404, R"({"error_code":40403,"message":"no"})"), ErrorCode::not_found);
  EXPECT_EQ(code_for(404, R"({"error_code":404,"message":"no"})"), ErrorCode::connection_failed);
  for (const int status : {200, 400, 404, 422, 502})
    EXPECT_EQ(code_for(status, "<html>"), ErrorCode::connection_failed);
  EXPECT_EQ(code_for(200, "{}"), ErrorCode::connection_failed);
  EXPECT_EQ(code_for(401, ""), ErrorCode::topic_authorization_failed);
  EXPECT_EQ(code_for(200, R"({"schema":"?"})"), ErrorCode::unsupported);
  const char* circle = R"({"schema":"\"int\"","references":[{"name":"a","subject":"a","version":1}]})";
  EXPECT_EQ(code_for(200, circle), ErrorCode::unsupported);
}

TEST(RegistryClient, ResolvesReferencesAndKeepsWhatIsInUse) {
  std::map<std::string, int> asked;
  RegistryClient client([&](const RegistryRequest& request) -> RegistryReply {
    ++asked[request.path];
    if (request.path != "/schemas/ids/1")
      return {200, R"({"schema":"{\"type\":\"fixed\",\"name\":\"M\",\"size\":1}"})"};
    return {200, R"({"schema":"[\"M\"]","references":[{"name":"M","subject":"a/b","version":3}]})"};
  });
  for (SchemaId id = 2; id < 1100; ++id) ASSERT_TRUE(client.by_id(1).ok() && client.by_id(id).ok());
  EXPECT_TRUE(client.by_id(2).ok());
  EXPECT_EQ(asked["/subjects/a%2Fb/versions/3"], 1);
  EXPECT_EQ(asked["/schemas/ids/2"], 2);
}

TEST(RegistryClient, RemembersErrorsOnlyIfAskedTo) {
  for (const int hours : {0, 1}) {
    int asked = 0;
    RegistryClient client(
        [&](const RegistryRequest&) {
          ++asked;
          return RegistryReply{503, ""};
        },
        std::chrono::hours(hours));
    for (int i = 0; i < 2; ++i) EXPECT_FALSE(client.by_id(1).ok());
    EXPECT_EQ(asked, 2 - hours);
  }
}

TEST(RegistryClient, ChecksUrlsWithoutQuotingThem) {
  EXPECT_TRUE(http_transport({"http://a:1/, https://u:p,q@b/registry,"}).ok());
  for (const char* urls : {"", "u:hidden@a:1", "http://a?token=hidden"})
    EXPECT_EQ(http_transport({urls}).error().detail.find("hidden"), std::string::npos);
}

TEST(RegistryClient, RefusesEndlessReferencesAndHugeReplies) {
  int asked = 0;
  const auto error_of = [&](const std::function<std::string()>& references) {
    asked = 0;
    RegistryClient client([&](const RegistryRequest&) {
      ++asked;
      return RegistryReply{200, R"({"schema":"\"int\"","references":[)" + references() + "]}"};
    });
    return client.by_id(1).error().detail;
  };
  using testing::HasSubstr;
  EXPECT_THAT(error_of([&] { return fmt::format(R"({{"version":{}}})", asked % 3); }), HasSubstr("cycle"));
  EXPECT_EQ(asked, 4);
  EXPECT_THAT(error_of([&] { return fmt::format(R"({{"version":{}}})", asked); }), HasSubstr("100 levels"));
  EXPECT_THAT(error_of([&] { return copies_of("{},", kReferencedMax) + "{}"; }), HasSubstr("1000 schemas"));
  EXPECT_EQ(asked, 1);
  EXPECT_THAT(error_of([&] { return copies_of("{},", 1'000'000); }), HasSubstr("1000000 values"));
  EXPECT_THAT(error_of([&] { return copies_of("[", 1000); }), HasSubstr("levels deep"));
}

TEST(RegistryClient, ADamagedReplyIsNeverAVerdictOnTheRecord) {
  const char* const replies[] = {
      R"({"schema":"{\"type\":\"array\",\"items\":[\"null\",{\"type\":\"map\",\"values\":\"int\"}]}"})",
      R"({"schemaType":"JSON","schema":"{\"items\":{\"oneOf\":[{\"$ref\":\"#\"},{\"not\":{}}]}}"})",
      R"({"schemaType":"PROTOBUF","schema":"syntax='proto3'; message A{message B{}map<int32,B> b=1;}"})",
      R"({"schema":"\"int\"","references":[{"name":"a","subject":"a","version":1}]})"};
  SplitMix64 random(1);
  int parsed = 0;
  for (int round = 0; round < 1000; ++round) {
    RegistryClient client([&](const RegistryRequest&) {
      return RegistryReply{200, damaged_or_swollen(replies[random.below(std::size(replies))], random)};
    });
    const ErrorCode code = client.by_id(1).code();
    parsed += code == ErrorCode::none;
    ASSERT_THAT(code, testing::AnyOf(ErrorCode::none, ErrorCode::unsupported, ErrorCode::connection_failed)) << round;
  }
  EXPECT_GT(parsed, 10);
}

}  // namespace
}  // namespace weir::schema
