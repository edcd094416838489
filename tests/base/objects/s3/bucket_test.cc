// Refusals, and replies that no S3 would send. tests/tools/admin/backup/store_test.cc has the ordinary ones.
#include "base/objects/s3/bucket.h"

#include <fmt/format.h>
#include <gmock/gmock.h>

#include <map>

#include "tests/base/text/damaged.h"

namespace weir::s3 {
namespace {

using ::testing::HasSubstr;

/// `body` gets the number of the request.
Bucket bucket_replying(const std::function<std::string(int)>& body, unsigned status = 200) {
  return {Place{.prefix = "p/"}, [body, status, number = 0](const HttpRequest&) mutable -> Result<HttpReply> {
            return HttpReply{status, body(number++)};
          }};
}

std::string object_entry(const std::string& name, const std::string& size = "1") {
  return fmt::format("<Contents><Key>p/{}</Key><Size>{}</Size><LastModified>2026-01-01</LastModified></Contents>", name,
                     size);
}

/// Without a number, it is the last one.
std::string object_page(const std::string& entries, std::optional<int> number = {}) {
  return fmt::format(
      "<ListBucketResult>{}<IsTruncated>{}</IsTruncated><NextContinuationToken>{}</NextContinuationToken>"
      "</ListBucketResult>",
      entries, number.has_value(), number.value_or(0));
}

std::string listing_error(const std::function<std::string(int)>& body, ListLimits limits = {}) {
  const auto listed = bucket_replying(body).list("", limits);
  return listed ? "" : listed.error().detail;
}

TEST(Bucket, ADeepPageIsAnErrorOfEveryCall) {
  for (const unsigned status : {200U, 403U}) {
    Bucket bucket = bucket_replying([](int) { return "<html><body>" + copies_of("<p>text", 100'000); }, status);
    EXPECT_THAT(bucket.list("").error().detail, HasSubstr(status == 200 ? "levels deep" : "status 403"));
    EXPECT_FALSE(bucket.uploads(""));
    EXPECT_FALSE(bucket.begin_upload("a"));
    EXPECT_FALSE(bucket.complete({"a", "id"}));
  }
}

TEST(Bucket, EveryCallMayBeRepeatedWhereAmazonSaysSo) {
  const auto expect = [](bool may_pass, unsigned status, const std::string& code) {
    SCOPED_TRACE(fmt::format("{} {}", status, code));
    const std::string body = code.empty() ? "" : "<?xml version='1.0'?>\n<Error><Code>" + code + "</Code></Error>";
    Bucket bucket = bucket_replying([&](int) { return body; }, status);
    Upload upload{"a", "id"};
    for (const ErrorCode got :
         {bucket.list("").code(), bucket.uploads("").code(), bucket.put("a", "").code(), bucket.remove("a").code(),
          bucket.begin_upload("a").code(), bucket.add_part(upload, "").code(), bucket.complete(upload).code()})
      EXPECT_EQ(got, may_pass ? ErrorCode::limit_reached : ErrorCode::io_error);
    if (status == 200)
      EXPECT_EQ(bucket.get("a", 100).value(), body) << "an object may look like an error";
    else
      EXPECT_EQ(error_is_retriable(bucket.get("a", 100).code()), may_pass);
  };
  for (const unsigned status : {408U, 409U, 429U, 500U, 502U, 503U, 504U}) expect(true, status, "");
  for (const char* code : {"RequestTimeout", "BadDigest", "Throttling", "SlowDown"}) expect(true, 400, code);
  for (const char* code : {"OperationAborted", "ConditionalRequestConflict"}) expect(true, 409, code);
  expect(true, 200, "InternalError");
  expect(true, 403, "RequestTimeTooSkewed");
  for (const unsigned status : {301U, 400U, 403U, 404U, 405U, 501U}) expect(false, status, "");
  expect(false, 403, "AccessDenied");
  expect(false, 409, "InvalidBucketState");
}

TEST(Bucket, EveryListingEnds) {
  EXPECT_THAT(listing_error([](int n) { return object_page("", n % 2); }), HasSubstr("pages do not end"));
  EXPECT_THAT(listing_error([](int n) { return object_page(object_entry("a"), n); }), HasSubstr("pages do not end"));
  const auto folders = [](int n) { return object_page(object_entry(fmt::format("{:1000}/", n)), n); };
  EXPECT_THAT(listing_error(folders, {.count_max = 1}), HasSubstr("pages do not end"));
  EXPECT_THAT(listing_error(folders, {.bytes_max = 1 << 20}), HasSubstr("more than 1 MiB"));
  Bucket uploads = bucket_replying([](int n) {
    return fmt::format(
        "<ListMultipartUploadsResult><IsTruncated>true</IsTruncated><NextKeyMarker>{}</NextKeyMarker>"
        "</ListMultipartUploadsResult>",
        n);
  });
  EXPECT_THAT(uploads.uploads("").error().detail, HasSubstr("pages do not end"));
}

TEST(Bucket, EmptyPagesAndRepeatedObjectsDoNoHarm) {
  Bucket bucket = bucket_replying([](int n) {
    return n < 500 ? object_page(n == 0 ? object_entry("b") : "", n)
                   : object_page(object_entry("b") + object_entry("a"));
  });
  const std::vector<Object> objects = bucket.list("").value();
  ASSERT_EQ(objects.size(), 2U);
  EXPECT_EQ(objects[0].name, "a");
}

TEST(Bucket, AnImpossibleObjectIsNotSkipped) {
  for (const std::string& entry :
       {object_entry("a", "-1"), object_entry("a", "1k"), object_entry(copies_of("a", 1024))})
    EXPECT_THAT(listing_error([&](int) { return object_page(entry); }), HasSubstr("not what S3 would send"));
}

TEST(Bucket, DamagedListingsGiveSortedNamesOrAnError) {
  SplitMix64 random(1);
  for (int round = 0; round < 500; ++round) {
    Bucket bucket = bucket_replying([&](int n) {
      return n == 0 ? damaged_or_swollen(object_page(object_entry("b") + object_entry("a&amp;"), n), random)
                    : object_page(object_entry("c"));
    });
    const auto listed = bucket.list("");
    ASSERT_TRUE(listed ? std::ranges::is_sorted(*listed, {}, &Object::name) : listed.code() == ErrorCode::malformed)
        << round;
  }
}

TEST(Bucket, ARangeIsShortOnlyIfTheServerSaysSo) {
  const auto got = [](unsigned status, const std::string& body, uint64_t from) {
    return bucket_replying([&](int) { return body; }, status).get_up_to("a", from, 3);
  };
  EXPECT_EQ(got(206, "ab", 5).value(), "ab");
  EXPECT_EQ(got(200, "ab", 0).value(), "ab");
  EXPECT_EQ(got(416, "<Error><Code>InvalidRange</Code></Error>", 5).value(), "");
  EXPECT_EQ(got(200, "ab", 1).code(), ErrorCode::malformed) << "the server has ignored the range";
  EXPECT_EQ(got(206, "abcd", 0).code(), ErrorCode::malformed);
  EXPECT_EQ(got(404, "<Error><Code>NoSuchKey</Code></Error>", 0).code(), ErrorCode::not_found);
  EXPECT_EQ(got(404, "<Error><Code>NoSuchBucket</Code></Error>", 0).code(), ErrorCode::io_error);
}

TEST(Bucket, KeysAreDecodedOnlyIfThePageSaysSo) {
  const auto names = [](const std::string& more) {
    return bucket_replying([&](int) { return object_page(more + object_entry("a%01+b")); }).names_after("", "", 9);
  };
  EXPECT_THAT(names("<EncodingType>url</EncodingType>").value(), testing::ElementsAre("a\1 b"));
  EXPECT_THAT(names("").value(), testing::ElementsAre("a%01+b"));
}

TEST(Bucket, NamesAreFollowedOverPagesUntilThereAreEnough) {
  std::vector<std::string> targets;
  const std::vector<std::string> pages{object_page(object_entry("t/") + object_entry("t/b"), 1), object_page("", 2),
                                       object_page(object_entry("t/b") + object_entry("t/c") + object_entry("t/d"), 3)};
  Bucket bucket({.prefix = "p/"}, [&](const HttpRequest& request) -> Result<HttpReply> {
    targets.push_back(request.url.target);
    return HttpReply{200, pages.at(targets.size() - 1)};
  });
  EXPECT_THAT(bucket.names_after("t/", "a", 2).value(), testing::ElementsAre("b", "c"));
  EXPECT_EQ(targets[0],
            "?delimiter=%2F&encoding-type=url&list-type=2&max-keys=2&prefix=p%2Ft%2F&start-after=p%2Ft%2Fa");
  EXPECT_EQ(targets[2], "?continuation-token=2&delimiter=%2F&encoding-type=url&list-type=2&max-keys=2&prefix=p%2Ft%2F");

  Bucket unsorted = bucket_replying([](int) { return object_page(object_entry("b") + object_entry("a")); });
  EXPECT_THAT(unsorted.names_after("", "", 9).error().detail, HasSubstr("not sorted"));
  Bucket endless = bucket_replying([](int n) { return object_page(object_entry("a"), n); });
  EXPECT_THAT(endless.names_after("", "", 9).error().detail, HasSubstr("pages do not end"));
}

TEST(Bucket, AChainHasTheCheapestChecksumThatTheServerTakes) {
  const BufferChain chain{Buffer::copy_of(as_bytes("1234")), Buffer::copy_of(as_bytes("56789"))};
  const std::string sha256 = "15e2b0d3c33891ebb0f1ef609ec419420c20e320ce94c65fbc8c3312448eb225";
  for (const bool tls : {false, true}) {
    unsigned status_for_crc = 200;
    std::vector<std::map<std::string, std::string>> sent;
    Bucket bucket({.url = {.scheme = tls ? "https" : "http"}}, [&](const HttpRequest& request) -> Result<HttpReply> {
      return HttpReply{sent.emplace_back(request.headers.begin(), request.headers.end()).contains(kCrcHeader)
                           ? status_for_crc
                           : 200};
    });
    ASSERT_TRUE(bucket.put_chain("a", chain));
    EXPECT_EQ(sent[0][kCrcHeader], "4waSgw==");
    EXPECT_EQ(sent[0]["x-amz-content-sha256"], tls ? "UNSIGNED-PAYLOAD" : sha256);
    for (const unsigned status : {403U, 503U}) {
      status_for_crc = status;
      EXPECT_FALSE(bucket.put_chain("a", chain));
    }
    status_for_crc = 400;
    for (int i = 0; i < 2; ++i) EXPECT_TRUE(bucket.put_chain("a", chain));
    ASSERT_EQ(sent.size(), 6U);
    EXPECT_EQ(sent[5]["content-md5"], "JfnnlDI7RTiF9RgfG2JNCw==");
    EXPECT_EQ(sent[5]["x-amz-content-sha256"], sha256);
  }
}

}  // namespace
}  // namespace weir::s3
