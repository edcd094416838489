#include "base/objects/store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <chrono>
#include <deque>
#include <filesystem>
#include <fstream>
#include <map>

#include "base/text/time_text.h"

namespace weir::objects {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::vector<std::string> listed_names(Store& store, const std::string& folder) {
  const auto objects = store.list(folder);
  if (!objects) return {objects.error().detail};
  std::vector<std::string> names;
  for (const Object& object : *objects) names.push_back(object.name);
  return names;
}

TEST(FolderStore, KeepsPrivateObjects) {
  const std::string root = ::testing::TempDir() + "store-" + std::to_string(::getpid());
  const auto store = std::move(*open_store(root + "/new/"));
  EXPECT_THAT(listed_names(*store, ""), ElementsAre());
  EXPECT_EQ(store->get("a", 3).error().code, ErrorCode::not_found);
  for (const char* name : {"d/2", "d/1", "a"}) ASSERT_TRUE(store->put(name, name));
  EXPECT_EQ(*store->get("d/1", 3), "d/1");
  EXPECT_EQ(store->get("d/1", 2).error().code, ErrorCode::malformed);
  EXPECT_EQ(*store->get_range(store->list("d/1")->at(0), 1, 2), "/1");
  EXPECT_EQ(store->get_range({"d/1"}, 1, 3).error().code, ErrorCode::not_found);
  EXPECT_EQ(store->get("d", 3).error().code, ErrorCode::io_error);
  EXPECT_THAT(listed_names(*store, "d/"), ElementsAre("d/1", "d/2"));
  EXPECT_EQ(std::filesystem::status(root + "/new/a").permissions(), std::filesystem::perms{0600});
  for (int again = 0; again < 2; ++again) EXPECT_TRUE(store->remove("d/1"));
  EXPECT_THAT(listed_names(*store, ""), ElementsAre("a", "d/2"));
  std::filesystem::remove_all(root);
}

/// `store/link` leads to the folder `outside`, which has the file `a`.
struct LinkedFolder : ::testing::Test {
  LinkedFolder() {
    for (const char* folder : {"/store", "/outside"}) std::filesystem::create_directories(root + folder);
    std::filesystem::create_directory_symlink(root + "/outside", root + "/store/link");
    std::ofstream(root + "/outside/a") << "old";
  }
  void TearDown() override { std::filesystem::remove_all(root); }

  const std::string root = ::testing::TempDir() + "linked-store-" + std::to_string(::getpid());
};

TEST_F(LinkedFolder, ACommandFollowsOnlyTheLinksThatItNames) {
  const auto store = std::move(*open_store(root + "//outside/../store"));
  ASSERT_TRUE(store->put("link/new/b", "b"));
  EXPECT_THAT(listed_names(*store, "link/"), ElementsAre("link/a", "link/new/b"));
  EXPECT_THAT(listed_names(*store, ""), ElementsAre());
  EXPECT_EQ(std::filesystem::status(root + "/outside/new").permissions(), std::filesystem::perms{0700});
  EXPECT_THAT(store->put("link/a/b", "").error().detail, HasSubstr("link/a cannot be written: Not a directory"));
}

TEST_F(LinkedFolder, AConfinedStoreStaysInItsFolder) {
  const Confinement confinement{
      .real_folder = [](const std::string& path) { return Result<std::string>(path); },
      .check_written = [](const std::string&) { return Status(); },
      .open_to_read = [](const std::string&, OpenFile&) { return Status(ErrorCode::invalid_config); }};
  const auto store = make_folder_store(root + "/store", confinement);
  ASSERT_TRUE(store->put("own/a", "new"));
  for (const std::string name : {"link/a", "../outside/a", "own/../../outside/a"}) {
    EXPECT_EQ(store->put(name, "new").code(), ErrorCode::invalid_config) << name;
    EXPECT_EQ(store->remove(name).code(), ErrorCode::invalid_config) << name;
    EXPECT_EQ(store->append({.path = name}, "new").code(), ErrorCode::invalid_config) << name;
    EXPECT_EQ(store->publish(0, {"own/a", name}).code(), ErrorCode::invalid_config) << name;
    EXPECT_EQ(store->discard(0, {.path = name}).code(), ErrorCode::invalid_config) << name;
  }
  EXPECT_EQ(store->get("own/a", 3).code(), ErrorCode::invalid_config);
  EXPECT_EQ(store->list("").code(), ErrorCode::invalid_config);
  EXPECT_EQ(*make_folder_store(root, std::nullopt)->get("outside/a", 3), "old");
}

TEST_F(LinkedFolder, ARangeIsOfTheListedFileOrFails) {
  const auto store = make_folder_store(root, std::nullopt);
  const Object listed = store->list("outside/a")->at(0);
  const auto written = std::filesystem::last_write_time(root + "/outside/a");
  std::filesystem::last_write_time(root + "/outside/a", written + std::chrono::hours(1));
  EXPECT_EQ(store->get_range(listed, 0, 1).code(), ErrorCode::not_found);
  EXPECT_EQ(*store->get_range({listed.name}, 0, 1), "o");
}

TEST(FolderStore, IsNotWhatAMistypedUrlGets) {
  for (const char* target : {"", "gs://b/p", "s3:/b", "s3:b", "S3://b"}) EXPECT_FALSE(open_store(target)) << target;
}

class S3 : public ::testing::Test {
 protected:
  Result<s3::Place> place(const std::string& target) {
    return s3::place_of(target, [&](const char* name) { return variables[name]; });
  }
  std::string address(const std::string& target) {
    const auto found = place(target);
    return found ? found->url.authority() + found->url.target + found->prefix : found.error().detail;
  }
  /// Gets `replies` in turn.
  s3::Bucket bucket() {
    return {*place("s3://b/x=1"), [this](const HttpRequest& request) -> Result<HttpReply> {
              asked.push_back(request.method + " " + request.url.target);
              HttpReply reply = replies.at(0);
              replies.pop_front();
              return reply;
            }};
  }
  std::unique_ptr<Store> store() { return make_s3_store({bucket()}, {}); }
  static HttpReply error(unsigned status, const std::string& code) {
    return {status, "<Error><Code>" + code + "</Code></Error>"};
  }
  static HttpReply page(const std::string& key, const std::string& rest = "") {
    return {200, "<ListBucketResult><Contents><Key>" + key +
                     "</Key><LastModified>2026-01-01T00:00:00.000Z</LastModified></Contents>" + rest +
                     "</ListBucketResult>"};
  }

  std::map<std::string, const char*> variables{{"AWS_ACCESS_KEY_ID", "id"}, {"AWS_SECRET_ACCESS_KEY", "secret"}};
  std::deque<HttpReply> replies;
  std::vector<std::string> asked;
};

TEST_F(S3, SignsLikeTheExampleInAmazonsManual) {
  HttpRequest request{.url = *Url::parse("https://examplebucket.s3.amazonaws.com/?max-keys=2&prefix=J"),
                      .method = "GET"};
  variables["AWS_SECRET_ACCESS_KEY"] = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY\r";
  s3::sign(request, std::get<s3::Keys>(place("s3://examplebucket")->keys), "us-east-1", *parse_time("2013-05-24"));
  EXPECT_THAT(request.headers.back().second,
              HasSubstr("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

TEST_F(S3, FindsTheBucket) {
  variables["AWS_DEFAULT_REGION"] = "eu-west-1";
  EXPECT_EQ(address("s3://b/p/q/"), "b.s3.eu-west-1.amazonaws.com/p/q/");
  EXPECT_EQ(address("s3://b.c"), "s3.eu-west-1.amazonaws.com/b.c/");
  variables["AWS_ENDPOINT_URL"] = "http://127.0.0.1:8333";
  EXPECT_EQ(address("s3://b/p"), "127.0.0.1:8333/b/p/");
  for (const char* target : {"s3://", "s3://b/p/../q", "s3://b/p//q", "s3://u:p@b"})
    EXPECT_THAT(address(target), HasSubstr("s3://BUCKET/PREFIX")) << target;
  variables.erase("AWS_SECRET_ACCESS_KEY");
  EXPECT_THAT(address("s3://b"), HasSubstr("set AWS_ACCESS_KEY_ID"));
}

TEST_F(S3, ListsAllPagesOrFails) {
  const std::string more = "<IsTruncated>true</IsTruncated>";
  replies = {page("x=1/b&amp;c", more + "<NextContinuationToken>t+=</NextContinuationToken>"), page("x=1/a")};
  EXPECT_THAT(listed_names(*store(), ""), ElementsAre("a", "b&c"));
  EXPECT_EQ(asked.back(), "GET /?continuation-token=t%2B%3D&encoding-type=url&list-type=2&prefix=x%3D1%2F");
  replies = {page("x%3D1/a+b%2Bc", "<EncodingType>url</EncodingType>")};
  EXPECT_THAT(listed_names(*store(), ""), ElementsAre("a b+c"));
  replies = {page("x=1/a", more), page("other"), {200, ""}, {200, "<ListBucketResult>"}};
  while (!replies.empty()) EXPECT_FALSE(store()->list("")) << replies.size();
}

TEST_F(S3, ANameIsThatOfAFolderOrOfOneObject) {
  replies = {page("x=1/a/b")};
  EXPECT_THAT(listed_names(*store(), "a"), ElementsAre("a/b"));
  replies = {{200, "<ListBucketResult/>"}, page("x=1/a"), {200, "<ListBucketResult/>"}, page("x=1/ab")};
  EXPECT_THAT(listed_names(*store(), "a"), ElementsAre("a"));
  EXPECT_THAT(listed_names(*store(), "a"), ElementsAre());
}

TEST_F(S3, RepeatsOnlyWhatMayPass) {
  replies = {error(503, "SlowDown"), error(200, "InternalError"), {200, ""}};
  EXPECT_TRUE(store()->put("a", "bytes"));
  EXPECT_EQ(asked, std::vector<std::string>(3, "PUT /x%3D1/a"));
  replies = {error(200, "InternalError"), page("x=1/a")};
  EXPECT_THAT(listed_names(*store(), ""), ElementsAre("a"));
  replies = {error(404, "NoSuchKey"), error(404, "NoSuchBucket"), error(403, "SignatureDoesNotMatch")};
  EXPECT_EQ(store()->get("a", 3).error().code, ErrorCode::not_found);
  EXPECT_EQ(store()->get("a", 3).error().code, ErrorCode::io_error);
  EXPECT_THAT(store()->get("a", 3).error().detail, HasSubstr("AWS_SECRET_ACCESS_KEY"));
}

TEST_F(S3, CompletesAnUploadOnlyIfTheBodySaysSo) {
  replies = {{200, "<InitiateMultipartUploadResult><UploadId>u+</UploadId></InitiateMultipartUploadResult>"},
             error(500, "InternalError"),
             {.status = 200, .body = "", .etag = "e"}};
  s3::Upload upload = *bucket().begin_upload("a");
  EXPECT_FALSE(bucket().add_part(upload, "bytes"));
  EXPECT_TRUE(bucket().add_part(upload, "bytes"));
  EXPECT_EQ(asked.back(), "PUT /x%3D1/a?partNumber=1&uploadId=u%2B");
  replies = {error(200, "InternalError"), {200, "  "}};
  while (!replies.empty()) EXPECT_TRUE(error_is_retriable(bucket().complete(upload).code()));
  replies = {{200, "<?xml version='1.0'?>  <CompleteMultipartUploadResult/>"}, error(404, "NoSuchUpload")};
  EXPECT_TRUE(bucket().complete(upload));
  EXPECT_EQ(bucket().complete(upload).code(), ErrorCode::not_found);
}

TEST_F(S3, ListsAllPagesOfUploads) {
  const auto listing = [](const std::string& key, const std::string& rest) {
    return HttpReply{200, "<ListMultipartUploadsResult><Upload><Key>" + key + "</Key></Upload>" + rest +
                              "</ListMultipartUploadsResult>"};
  };
  replies = {listing("x=1/a", "<IsTruncated>true</IsTruncated><NextUploadIdMarker>u</NextUploadIdMarker>"),
             listing("x=1/b", "")};
  EXPECT_EQ(bucket().uploads("")->size(), 2U);
  EXPECT_EQ(asked.back(), "GET /?key-marker=&prefix=x%3D1%2F&upload-id-marker=u&uploads=");
}

TEST_F(S3, ReadsARangeOfTheListedObjectOrFails) {
  replies = {{206, "bc"}, {200, "abcd"}, error(412, "PreconditionFailed")};
  const s3::Object object{"a", 4, 0, "e"};
  EXPECT_EQ(*bucket().get_range(object, 1, 2), "bc");
  EXPECT_EQ(bucket().get_range(object, 1, 2).code(), ErrorCode::malformed);
  EXPECT_EQ(bucket().get_range(object, 1, 2).code(), ErrorCode::not_found);
}

}  // namespace
}  // namespace weir::objects
