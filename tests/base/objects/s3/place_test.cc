#include "base/objects/s3/place.h"

#include <gmock/gmock.h>

#include <map>

namespace weir::s3 {
namespace {

using ::testing::HasSubstr;

/// Nothing here reads a file or sends a request.
struct S3Variables : testing::Test {
  std::string origin() {
    const auto place = place_of("s3://b", lookup);
    if (!place) return place.error().detail;
    if (const auto* keys = std::get_if<Keys>(&place->keys)) return "keys " + keys->id;
    if (const auto* profile = std::get_if<Profile>(&place->keys)) return profile->name + " in " + profile->file;
    const auto& identity = std::get<WebIdentity>(place->keys);
    return identity.role + " as " + identity.session + " at " + identity.sts.authority();
  }

  std::map<std::string, const char*> set{{"AWS_ENDPOINT_URL", "http://127.0.0.1:1"}};
  const Variables lookup = [this](const char* name) { return set[name]; };
};

TEST_F(S3Variables, EachOriginOfKeysGoesBeforeTheOneThatWasSetEarlier) {
  EXPECT_THAT(origin(), HasSubstr("there are no keys"));
  set["HOME"] = "/home/a";
  EXPECT_EQ(origin(), "default in /home/a/.aws/credentials");
  set["AWS_PROFILE"] = "lake";
  set["AWS_SHARED_CREDENTIALS_FILE"] = "~/keys\r";
  EXPECT_EQ(origin(), "lake in /home/a/keys");

  set["AWS_WEB_IDENTITY_TOKEN_FILE"] = "/token";
  EXPECT_THAT(origin(), HasSubstr("set AWS_ROLE_ARN"));
  set["AWS_ROLE_ARN"] = "role";
  set["AWS_ACCESS_KEY_ID"] = "";
  EXPECT_EQ(origin(), "role as weir at 127.0.0.1:1");

  set["AWS_ACCESS_KEY_ID"] = "id";
  EXPECT_THAT(origin(), HasSubstr("together"));
  set["AWS_SECRET_ACCESS_KEY"] = "secret";
  EXPECT_EQ(origin(), "keys id");
}

TEST_F(S3Variables, TheTokenGoesToTheEndpointOfStsOnly) {
  set.insert({{"AWS_WEB_IDENTITY_TOKEN_FILE", "/token"}, {"AWS_ROLE_ARN", "role"}, {"AWS_ROLE_SESSION_NAME", "n1"}});
  set["AWS_ENDPOINT_URL_S3"] = "http://127.0.0.1:2";
  EXPECT_EQ(origin(), "role as n1 at 127.0.0.1:1");
  set["AWS_ENDPOINT_URL_STS"] = "http://127.0.0.1:3";
  EXPECT_EQ(origin(), "role as n1 at 127.0.0.1:3");
  set["AWS_ENDPOINT_URL_STS"] = "http://user:password@127.0.0.1:3";
  EXPECT_THAT(origin(), HasSubstr("AWS_ENDPOINT_URL_STS as https://HOST:PORT"));
}

TEST_F(S3Variables, TheProfileGivesTheRegionUnlessAVariableDoes) {
  const auto region = [&] {
    return place_of("s3://b", lookup, [](const Profile& p) { return p.name == "lake" ? "eu-west-1" : ""; })->region;
  };
  set["HOME"] = "/home/a";
  EXPECT_EQ(region(), "us-east-1");
  set["AWS_PROFILE"] = "lake";
  EXPECT_EQ(region(), "eu-west-1");
  set["AWS_ACCESS_KEY_ID"] = set["AWS_SECRET_ACCESS_KEY"] = "key";
  EXPECT_EQ(region(), "eu-west-1");
  set["AWS_DEFAULT_REGION"] = "eu-north-1";
  EXPECT_EQ(region(), "eu-north-1");
}

TEST_F(S3Variables, KeyFilesHaveTheNamesUnderWhichTheyAreRead) {
  set.insert({{"HOME", "/h"}, {"AWS_SHARED_CREDENTIALS_FILE", "~/keys\r"}, {"AWS_WEB_IDENTITY_TOKEN_FILE", "/token "}});
  EXPECT_THAT(key_files(lookup),
              testing::UnorderedElementsAre("/h/.aws/credentials", "/h/.aws/config", "/h/keys", "/token"));
}

}  // namespace
}  // namespace weir::s3
