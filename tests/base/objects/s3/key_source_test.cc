#include "base/objects/s3/key_source.h"

#include <fmt/format.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "base/objects/s3/bucket.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "base/util/clock.h"
#include "tests/base/text/damaged.h"

namespace weir::s3 {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

/// S3 and STS are functions, so no request leaves the process.
struct S3Keys : testing::Test {
  static constexpr WallMillis kMinute = 60'000;
  S3Keys() { save("jwt+one\r\n"); }
  ~S3Keys() override { std::filesystem::remove(file); }

  void save(const std::string& text) const { std::ofstream(file) << text; }
  void save_profile(const std::string& id) const {
    save("[lake]\naws_access_key_id=" + id + "\naws_secret_access_key=SECRET\naws_session_token=SESSION\n");
  }
  static HttpReply error(unsigned status, const std::string& code, const std::string& message = "") {
    return {status, fmt::format("<Error><Code>{}</Code><Message>{}</Message></Error>", code, message)};
  }
  static HttpReply sts_error(unsigned status, const std::string& code, const std::string& message = "") {
    return {status, "<ErrorResponse>" + error(status, code, message).body + "</ErrorResponse>"};
  }
  /// Its keys last an hour.
  HttpReply grant() const {
    return {200, fmt::format("<AssumeRoleWithWebIdentityResponse><AssumeRoleWithWebIdentityResult><Credentials>"
                             "<AccessKeyId>K{}</AccessKeyId><SecretAccessKey>SECRET</SecretAccessKey>"
                             "<SessionToken>\n SESSION\n</SessionToken><Expiration>{}</Expiration></Credentials>"
                             "</AssumeRoleWithWebIdentityResult></AssumeRoleWithWebIdentityResponse>",
                             forms.size(), rfc3339(now + 60 * kMinute))};
  }
  std::string id_after(KeySource& source, WallMillis minutes) {
    now += minutes * kMinute;
    const auto keys = source.keys(now, send);
    return keys ? keys->id : keys.error().detail;
  }
  Bucket bucket_with(const KeyOrigin& origin) const {
    return {{.url = *Url::parse("http://127.0.0.1:2"), .keys = origin}, send};
  }

  const std::string file = testing::TempDir() + "s3-keys-" + std::to_string(::getpid());
  const Profile profile{file, "lake"};
  const WebIdentity identity{file, "arn:aws:iam::1:role/r", "weir", *Url::parse("http://127.0.0.1:1")};
  WallMillis now = wall_clock_ms();
  std::optional<HttpReply> from_sts;  // none: a grant
  HttpReply from_s3{200};
  std::vector<std::string> forms;  // that STS got
  std::string authorization;       // the last that S3 got
  const Send send = [this](const HttpRequest& request) -> Result<HttpReply> {
    EXPECT_FALSE(redirects_matter && request.config.follow_redirects);
    if (request.url.port == "2") {
      authorization = request.headers.back().second;
      return from_s3;
    }
    forms.push_back(request.body.value());
    return from_sts.value_or(grant());
  };
  bool redirects_matter = false;  // it is the bucket that forbids them
};

TEST_F(S3Keys, AProfileIsFollowedAndOutlastsItsRewriting) {
  KeySource source(profile);
  EXPECT_EQ(source.check().code(), ErrorCode::invalid_argument);
  save_profile("A");
  ASSERT_TRUE(source.check());
  save("[lake]\naws_access_key_id=B\n");
  EXPECT_EQ(id_after(source, 0), "A");
  save_profile("B");
  EXPECT_EQ(id_after(source, 0), "B");
  std::filesystem::remove(file);
  EXPECT_EQ(id_after(source, 0), "B");
  EXPECT_TRUE(source.on_refused({.code = "ExpiredToken"}));
  EXPECT_TRUE(error_is_retriable(source.keys(now, send).code()));
}

TEST_F(S3Keys, ARoleIsRenewedHalfwayWithTheNewestToken) {
  KeySource source(identity);
  ASSERT_TRUE(source.check());
  EXPECT_TRUE(forms.empty());
  EXPECT_EQ(id_after(source, 0), "K1");
  EXPECT_EQ(query_value(forms[0], "Action"), "AssumeRoleWithWebIdentity");
  EXPECT_EQ(query_value(forms[0], "RoleArn"), identity.role);
  EXPECT_EQ(query_value(forms[0], "WebIdentityToken"), "jwt+one");
  save("jwt+two");
  EXPECT_EQ(id_after(source, 29), "K1");
  EXPECT_EQ(id_after(source, 2), "K2");
  EXPECT_EQ(query_value(forms.back(), "WebIdentityToken"), "jwt+two");
}

TEST_F(S3Keys, KeysServeUntilTheyExpireWhileStsIsDown) {
  KeySource source(identity);
  EXPECT_EQ(id_after(source, 0), "K1");
  from_sts = HttpReply{503};
  for (int minute = 1; minute < 60; ++minute) EXPECT_EQ(id_after(source, 1), "K1");
  EXPECT_LT(forms.size(), 10U);
  EXPECT_THAT(id_after(source, 1), HasSubstr("status 503"));
  from_sts.reset();
  EXPECT_THAT(id_after(source, 0), testing::StartsWith("K"));
}

TEST_F(S3Keys, ExpiredKeysAreWaitedForIfTheyCanBeRenewed) {
  redirects_matter = true;
  from_s3 = error(400, "ExpiredToken");
  EXPECT_EQ(bucket_with(Keys{"A", "SECRET", "SESSION"}).put("a", "").code(), ErrorCode::io_error);
  Bucket of_role = bucket_with(identity);
  for (const char* id : {"=K1/", "=K2/", "=K3/"}) {
    EXPECT_TRUE(error_is_retriable(of_role.put("a", "").code()));
    EXPECT_THAT(authorization, HasSubstr(id));
  }
  save_profile("A");
  Bucket of_profile = bucket_with(profile);
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(error_is_retriable(of_profile.list("").code()));
  EXPECT_FALSE(of_profile.reached()) << "a command that begins with expired keys gives up soon";
  save_profile("B");
  from_s3 = {200};
  EXPECT_TRUE(of_profile.put("a", ""));
  EXPECT_THAT(authorization, HasSubstr("=B/"));
}

TEST_F(S3Keys, WrongKeysGetOneMoreAttempt) {
  save_profile("A");
  Bucket bucket = bucket_with(profile);
  for (int round = 0; round < 2; ++round) {
    from_s3 = error(403, "SignatureDoesNotMatch", "SESSION and SECRET");
    EXPECT_TRUE(error_is_retriable(bucket.put("a", "").code()));
    const Error second = bucket.put("a", "").error();
    EXPECT_EQ(second.code, ErrorCode::io_error);
    EXPECT_THAT(second.detail, HasSubstr("(*** and ***). Check the keys of the profile [lake] in " + file));
    from_s3 = {200};
    EXPECT_TRUE(bucket.put("a", ""));
  }
}

TEST_F(S3Keys, RefusalsOfStsAreSortedAndHideTheToken) {
  for (const auto& [status, code, may_pass] :
       std::vector<std::tuple<unsigned, std::string, bool>>{{400, "IDPCommunicationError", true},
                                                            {400, "Throttling", true},
                                                            {400, "ExpiredTokenException", true},
                                                            {400, "InvalidIdentityToken", true},
                                                            {500, "InternalFailure", true},
                                                            {403, "AccessDenied", false},
                                                            {400, "ValidationError", false},
                                                            {307, "", false}}) {
    from_sts = sts_error(status, code, "got jwt+one as jwt%2Bone");
    const Error refused = bucket_with(identity).put("a", "").error();
    EXPECT_EQ(error_is_retriable(refused.code), may_pass) << code;
    EXPECT_THAT(refused.detail, AllOf(HasSubstr("got *** as ***"), HasSubstr(identity.role)));
  }
  EXPECT_EQ(authorization, "");
}

TEST_F(S3Keys, RepliesOfStsHaveLimits) {
  for (const HttpReply& reply : {HttpReply{200, grant().body, true}, HttpReply{200, copies_of("<a>", 20'000)}}) {
    from_sts = reply;
    EXPECT_EQ(assume_role(identity, send).code(), ErrorCode::malformed);
  }
}

TEST_F(S3Keys, DamagedRepliesOfStsGiveUsableKeysOrAnErrorWithoutThem) {
  SplitMix64 random(1);
  for (int round = 0; round < 1000; ++round) {
    from_sts = HttpReply{round % 8 == 0 ? 400U : 200U, damaged_or_swollen(grant().body, random)};
    const auto keys = assume_role(identity, send);
    if (keys)
      ASSERT_THAT((std::vector{keys->id, keys->secret, keys->token}), testing::Each(testing::MatchesRegex("[!-~]+")));
    else
      ASSERT_THAT(keys.error().detail, AllOf(Not(HasSubstr("SECRET")), Not(HasSubstr("SESSION"))));
  }
}

}  // namespace
}  // namespace weir::s3
