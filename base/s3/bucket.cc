#include "base/s3/bucket.h"

#include <fmt/format.h>
#include <openssl/evp.h>

#include <algorithm>
#include <boost/property_tree/xml_parser.hpp>
#include <cstdlib>
#include <sstream>
#include <utility>

#include "base/text/base64.h"
#include "base/text/printable.h"
#include "base/text/shortened.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "base/util/clock.h"

namespace weir::s3 {
namespace {

using Xml = boost::property_tree::ptree;

/// Empty if the text is not XML.
Xml xml_of(const std::string& text) {
  try {
    Xml tree;
    std::istringstream in(text);
    boost::property_tree::read_xml(in, tree);
    return tree;
  } catch (const boost::property_tree::ptree_error&) {
    return {};
  }
}

/// What to do about an error code of S3.
std::string s3_advice(const Xml& body) {
  const std::string code = body.get("Error.Code", "");
  if (code == "NoSuchBucket") return "Create the bucket, or correct its name";
  if (code == "InvalidAccessKeyId" || code == "SignatureDoesNotMatch")
    return "Check AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY";
  if (code == "ExpiredToken" || code == "InvalidToken") return "Renew AWS_SESSION_TOKEN and its keys";
  if (code == "AccessDenied")
    return "Allow this key to list the bucket, to get, put and delete its objects and, for a job, to list and abort "
           "its multipart uploads";
  if (code == "RequestTimeTooSkewed") return "Correct this machine's clock";
  if (code == "InvalidObjectState") return "Bring the object back from its archive tier";
  if (code == "AuthorizationHeaderMalformed" || code == "PermanentRedirect" || code == "TemporaryRedirect")
    return "Set AWS_REGION to " + body.get("Error.Region", "the bucket's region");
  return "Check the server, AWS_ENDPOINT_URL and AWS_REGION";
}

}  // namespace

Result<Bucket> Bucket::open(const std::string& target) {
  TRY_ASSIGN(Place place, place_of(target, [](const char* name) { return std::getenv(name); }));
  return Bucket(std::move(place),
                [http = std::make_shared<HttpClient>()](HttpRequest r) { return http->send(std::move(r)); });
}

Status Bucket::put(const std::string& name, std::string_view bytes) {
  const auto reply = write(name, "", bytes);
  return reply ? Status() : reply.error();
}

Result<std::string> Bucket::get(const std::string& name, size_t bytes_max) {
  HttpRequest request = request_for("GET", name);
  request.reply_bytes_max = std::max(request.reply_bytes_max, bytes_max);
  TRY_ASSIGN(HttpReply reply, call(std::move(request), name, "read"));
  return std::move(reply.body);
}

Result<std::string> Bucket::get_range(const Object& object, uint64_t from, size_t bytes) {
  if (bytes == 0) return std::string();
  HttpRequest request = request_for("GET", object.name);
  request.reply_bytes_max += bytes;
  request.headers = {{"range", fmt::format("bytes={}-{}", from, from + bytes - 1)}};
  if (!object.etag.empty()) request.headers.emplace_back("if-match", object.etag);
  TRY_ASSIGN(HttpReply reply, call(std::move(request), object.name, "read"));
  if (reply.body.size() != bytes) return bad_reply(object.name, "read");
  return std::move(reply.body);
}

Status Bucket::remove(const std::string& name) { return erase(name, ""); }

Result<std::vector<Object>> Bucket::list(const std::string& start, size_t count_max) {
  std::vector<Object> objects;
  for (std::string token; objects.size() <= count_max;) {
    TRY_ASSIGN(const HttpReply reply,
               page(start, (token.empty() ? "" : "continuation-token=" + url_encoded(token) + "&") +
                               "list-type=2&prefix=" + url_encoded(place_.prefix + start)));
    const Xml document = xml_of(reply.body);
    const auto listing = document.get_child_optional("ListBucketResult");
    if (!listing) return bad_reply(start, "listed");
    for (const auto& [tag, entry] : *listing) {
      if (tag != "Contents") continue;
      const std::string key = entry.get("Key", "");
      const auto modified = parse_time(entry.get("LastModified", ""));
      if (!modified || !key.starts_with(place_.prefix + start)) return bad_reply(start, "listed");
      if (!key.ends_with('/'))
        objects.push_back(
            {key.substr(place_.prefix.size()), entry.get<uint64_t>("Size", 0), *modified, entry.get("ETag", "")});
    }
    if (listing->get("IsTruncated", "") != "true") break;
    const std::string last = std::exchange(token, listing->get("NextContinuationToken", ""));
    if (token.empty() || token == last) return bad_reply(start, "listed");
  }
  std::ranges::sort(objects, {}, &Object::name);
  return objects;
}

Result<Upload> Bucket::begin_upload(const std::string& name) {
  TRY_ASSIGN(const HttpReply reply, call(request_for("POST", name, "?uploads="), name, "written"));
  Upload upload{name, xml_of(reply.body).get("InitiateMultipartUploadResult.UploadId", "")};
  if (upload.id.empty()) return bad_reply(name, "written");
  return upload;
}

Status Bucket::add_part(Upload& upload, std::string_view bytes) {
  const std::string query = fmt::format("?partNumber={}&uploadId={}", upload.etags.size() + 1, url_encoded(upload.id));
  TRY_ASSIGN(const HttpReply reply, write(upload.name, query, bytes));
  if (reply.etag.empty()) return bad_reply(upload.name, "written");
  upload.etags.push_back(reply.etag);
  return {};
}

Status Bucket::complete(const Upload& upload) {
  std::string parts;
  for (size_t i = 0; i < upload.etags.size(); ++i)
    parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", i + 1,
                         boost::property_tree::xml_parser::encode_char_entities(upload.etags[i]));
  HttpRequest request = request_for("POST", upload.name, "?uploadId=" + url_encoded(upload.id));
  request.body = "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>";
  TRY_ASSIGN(const HttpReply reply, call(std::move(request), upload.name, "completed"));
  // The status is sent before the work is done.
  if (xml_of(reply.body).count("CompleteMultipartUploadResult") > 0) return {};
  return failure(ErrorCode::connection_failed, upload.name, "completed", "the reply broke off. Check the server");
}

Status Bucket::abort(const Upload& upload) { return erase(upload.name, "?uploadId=" + url_encoded(upload.id)); }

Result<std::vector<Upload>> Bucket::uploads(const std::string& start) {
  std::vector<Upload> open;
  const std::string prefix = url_encoded(place_.prefix + start);
  for (std::string query = "prefix=" + prefix;;) {
    TRY_ASSIGN(const HttpReply reply, page(start, query + "&uploads="));
    const Xml document = xml_of(reply.body);
    const auto listing = document.get_child_optional("ListMultipartUploadsResult");
    if (!listing) return bad_reply(start, "listed");
    for (const auto& [tag, entry] : *listing)
      if (const std::string key = entry.get("Key", ""); tag == "Upload" && key.starts_with(place_.prefix + start))
        open.push_back({key.substr(place_.prefix.size()), entry.get("UploadId", "")});
    if (listing->get("IsTruncated", "") != "true") return open;
    const std::string last = std::exchange(query, fmt::format("key-marker={}&prefix={}&upload-id-marker={}",
                                                              url_encoded(listing->get("NextKeyMarker", "")), prefix,
                                                              url_encoded(listing->get("NextUploadIdMarker", ""))));
    if (query == last) return bad_reply(start, "listed");
  }
}

HttpRequest Bucket::request_for(std::string_view method, const std::string& name, const std::string& query) const {
  HttpRequest request{.url = place_.url, .method = std::string(method)};
  for (const char c : place_.prefix + name) request.url.target += c == '/' ? "/" : url_encoded({&c, 1});
  request.url.target += query;
  if (method != "GET") {
    request.body.emplace();
    request.headers = {{"content-type", "application/octet-stream"}};
  }
  return request;
}

Error Bucket::failure(ErrorCode code, const std::string& name, std::string_view verb, const std::string& why) const {
  return Error::complete(
      code, "S3",
      printable(fmt::format("s3://{}/{}{} cannot be {}: {}", place_.bucket, place_.prefix, name, verb, why)));
}

Error Bucket::bad_reply(const std::string& name, std::string_view verb) const {
  return failure(ErrorCode::malformed, name, verb, "the reply is not what S3 would send. Check AWS_ENDPOINT_URL");
}

Result<HttpReply> Bucket::call(HttpRequest request, const std::string& name, std::string_view verb) {
  const bool reads = !request.body;
  request.timeout = std::chrono::hours(1);
  request.silence_max = std::chrono::seconds(30);
  request.config = {.follow_redirects = false, .proxy_from_environment = true, .ca_file = place_.ca_file};
  sign(request, place_, wall_clock_ms());
  auto reply = send_(std::move(request));
  if (!reply)
    return failure(reply.error().code, name, verb,
                   fmt::format("{}: {}. Check the server, AWS_ENDPOINT_URL and AWS_CA_BUNDLE", place_.url.authority(),
                               reply.error().detail));
  reached_ = true;
  const bool accepted = reply->status / 100 == 2;
  if (accepted && reply->cut)
    return failure(ErrorCode::malformed, name, verb, "the reply is too large. Check AWS_ENDPOINT_URL");
  if (accepted && reads) return reply;
  if (reply->status == 412) return failure(ErrorCode::not_found, name, verb, "it was replaced");
  const Xml body = xml_of(reply->body.substr(0, 16 << 10));
  if (accepted && body.count("Error") == 0) return reply;  // a write may fail after its status was sent
  const std::string code = body.get("Error.Code", "");
  const bool may_pass = accepted || (reply->status >= 500 && reply->status != 501) || reply->status == 429 ||
                        code == "RequestTimeout" || code == "OperationAborted" || code == "BadDigest";
  const ErrorCode lasting = code == "NoSuchKey" || code == "NoSuchUpload" ? ErrorCode::not_found : ErrorCode::io_error;
  return failure(may_pass ? ErrorCode::limit_reached : lasting, name, verb,
                 shortened(fmt::format("status {} ({}). {}", reply->status,
                                       body.get("Error.Message", "no reason given"), s3_advice(body)),
                           1000));
}

Result<HttpReply> Bucket::write(const std::string& name, const std::string& query, std::string_view bytes) {
  HttpRequest request = request_for("PUT", name, query);
  request.body = bytes;
  // Buckets with Object Lock insist on it. OpenSSL has no MD5 in FIPS mode.
  if (unsigned char md5[16]; EVP_Digest(bytes.data(), bytes.size(), md5, nullptr, EVP_md5(), nullptr) == 1)
    request.headers.emplace_back("content-md5", base64_of({reinterpret_cast<const char*>(md5), sizeof md5}));
  return call(std::move(request), name, "written");
}

Status Bucket::erase(const std::string& name, const std::string& query) {
  const auto reply = call(request_for("DELETE", name, query), name, "removed");
  return reply || reply.error().code == ErrorCode::not_found ? Status() : reply.error();
}

Result<HttpReply> Bucket::page(const std::string& start, const std::string& query) {
  HttpRequest request{.url = place_.url, .reply_bytes_max = 16 << 20, .method = "GET"};
  request.url.target += "?" + query;
  return call(std::move(request), start, "listed");
}

}  // namespace weir::s3
