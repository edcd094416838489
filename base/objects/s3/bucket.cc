#include "base/objects/s3/bucket.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <cstdlib>
#include <map>
#include <set>
#include <utility>

#include "base/http/reply_limits.h"
#include "base/text/base64.h"
#include "base/text/printable.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "base/util/clock.h"
#include "base/util/crc32c.h"
#include "base/util/long_step.h"

namespace weir::s3 {
namespace {

constexpr size_t kPageBytesMax = 16 << 20;
constexpr size_t kKeyBytesMax = 1024, kListedEntryBytes = 100, kPageEntriesMax = 1000;

/// Empty if the text is not XML.
XmlElement xml_of(std::string_view text) {
  auto root = parse_xml(text);
  return root ? std::move(*root) : XmlElement();
}

/// Nullopt if the entry is not that of an object whose key begins with `prefix`.
std::optional<Object> listed_object(const XmlElement& entry, const std::string& prefix) {
  Object object{.name = entry.text_of("Key"), .etag = entry.text_of("ETag")};
  const auto modified = parse_time(entry.text_of("LastModified"));
  const std::string size = entry.text_of("Size", "0");
  const auto [end, error] = std::from_chars(size.data(), size.data() + size.size(), object.bytes);
  if (!modified || error != std::errc() || end != size.data() + size.size()) return std::nullopt;
  if (!object.name.starts_with(prefix) || object.name.size() > kKeyBytesMax) return std::nullopt;
  object.modified = *modified;
  return object;
}

/// XML cannot hold every character of a key, so a listing asks for them as in a URL's query.
void decode_keys(XmlElement& page) {
  for (XmlElement& entry : page.children)
    for (XmlElement& field : entry.children)
      if (field.name == "Key") field.text = query_decode(field.text);
}

Send new_connection() {
  return [http = std::make_shared<HttpClient>()](HttpRequest request) { return http->send(std::move(request)); };
}

std::string crc_text(const BufferChain& bytes) {
  uint32_t crc = 0;
  for (const Buffer& buffer : bytes) crc = crc32c(buffer, crc);
  std::string big_endian;
  for (const int shift : {24, 16, 8, 0}) big_endian += static_cast<char>(crc >> shift);
  return base64_of(big_endian);
}

/// What to do about an error code of S3. See Place for `setting`.
std::string s3_advice(const Refusal& refusal, const std::string& setting) {
  const std::string& code = refusal.code;
  if (code == "NoSuchBucket") return "Create the bucket, or correct " + (setting.empty() ? "its name" : setting);
  if (code == "AccessDenied" && !setting.empty())
    return "Allow the node's key s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject, or correct " + setting;
  if (code == "AccessDenied")
    return "Allow this key to list the bucket, to get, put and delete its objects and, for a job, to list and abort "
           "its multipart uploads";
  if (code == "RequestTimeTooSkewed") return "Correct this machine's clock";
  if (code == "InvalidObjectState") return "Bring the object back from its archive tier";
  if (code == "AuthorizationHeaderMalformed" || code == "PermanentRedirect" || code == "TemporaryRedirect")
    return "Set AWS_REGION to " + (refusal.region.empty() ? "the bucket's region" : refusal.region);
  return "Check the server, AWS_ENDPOINT_URL and AWS_REGION";
}

}  // namespace

Result<Bucket> Bucket::open(const std::string& target, const std::string& setting, std::optional<HostRole::Kind> role) {
  TRY_ASSIGN(Place place, place_of(
                              target, [](const char* name) { return std::getenv(name); }, read_region, role));
  place.setting = setting;
  Bucket bucket(std::move(place), new_connection());
  TRY(bucket.keys_->check());
  return bucket;
}

Bucket Bucket::with_new_connection() const {
  Bucket other = *this;
  other.send_ = new_connection();
  return other;
}

Status Bucket::put(const std::string& name, std::string_view bytes) {
  const auto reply = write(name, "", bytes);
  return reply ? Status() : reply.error();
}

Status Bucket::put_chain(const std::string& name, const BufferChain& bytes) {
  HttpRequest request = request_for("PUT", name);
  request.body_chain = bytes;
  if (!needs_md5_) {
    HttpRequest with_crc = request;
    // Amazon's buckets with Object Lock take this pair instead of MD5.
    with_crc.headers.emplace_back("x-amz-sdk-checksum-algorithm", "CRC32C");
    with_crc.headers.emplace_back(kCrcHeader, crc_text(bytes));
    const auto reply = call(std::move(with_crc), name, "written");
    if (reply) return {};
    if (reply.code() != ErrorCode::io_error || (refused_status_ != 400 && refused_status_ != 501)) return reply.error();
  }
  TRY(write_with_md5(std::move(request), name));
  needs_md5_ = true;
  return {};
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

Result<std::string> Bucket::get_up_to(const std::string& name, uint64_t from, size_t bytes_max) {
  // A range has at least one byte, and servers read its ends as signed numbers.
  const uint64_t first = std::min<uint64_t>(from, INT64_MAX - 1);
  const uint64_t bytes = std::clamp<uint64_t>(bytes_max, 1, INT64_MAX - first);
  HttpRequest request = request_for("GET", name);
  request.reply_bytes_max += bytes;
  request.headers = {{"range", fmt::format("bytes={}-{}", first, first + bytes - 1)}};
  auto reply = call(std::move(request), name, "read");
  if (!reply) return refused_status_ == 416 ? Result<std::string>(std::string()) : reply.error();
  const bool is_whole = reply->status == 200 && (from == 0 || reply->body.empty());
  if ((reply->status != 206 && !is_whole) || reply->body.size() > bytes)
    return bad_reply(name, "read", "it is not the range that was asked for");
  if (bytes_max == 0) return std::string();
  return std::move(reply->body);
}

Status Bucket::remove(const std::string& name) { return erase(name, ""); }

Result<std::vector<Object>> Bucket::list(const std::string& start, ListLimits limits) {
  std::map<std::string, Object> found;  // by key, because a page may repeat what another had
  Listing listing{start, "ListBucketResult", limits.bytes_max};
  size_t count = 0;
  for (std::string token; count <= limits.count_max; listing.entries = found.size()) {
    TRY_ASSIGN(const XmlElement page,
               next_page(listing, (token.empty() ? "" : "continuation-token=" + url_encoded(token) + "&") +
                                      "encoding-type=url&list-type=2&prefix=" + url_encoded(place_.prefix + start)));
    for (const XmlElement& entry : page.children) {
      if (entry.name != "Contents") continue;
      const auto object = listed_object(entry, place_.prefix + start);
      if (!object) return bad_reply(start, "listed");
      listing.bytes += kListedEntryBytes + object->name.size() + object->etag.size();
      if (found.try_emplace(object->name, *object).second && !object->name.ends_with('/')) ++count;
    }
    if (page.text_of("IsTruncated") != "true") break;
    const std::string last = std::exchange(token, page.text_of("NextContinuationToken"));
    if (token.empty() || token == last) return bad_reply(start, "listed");
  }
  std::vector<Object> objects;
  objects.reserve(count);
  for (auto& [key, object] : found) {
    object.name.erase(0, place_.prefix.size());
    if (!key.ends_with('/')) objects.push_back(std::move(object));
  }
  return objects;
}

Result<std::vector<std::string>> Bucket::names_after(const std::string& folder, const std::string& after,
                                                     size_t count_max) {
  const std::string prefix = place_.prefix + folder;
  std::vector<std::string> names;
  Listing listing{folder, "ListBucketResult", SIZE_MAX};
  for (std::string token; names.size() < count_max; listing.entries = names.size()) {
    std::string query = token.empty() ? "" : "continuation-token=" + url_encoded(token) + "&";
    query += fmt::format("delimiter=%2F&encoding-type=url&list-type=2&max-keys={}&prefix={}",
                         std::min(count_max, kPageEntriesMax), url_encoded(prefix));
    if (token.empty() && !after.empty()) query += "&start-after=" + url_encoded(prefix + after);
    TRY_ASSIGN(const XmlElement page, next_page(listing, query));
    for (const XmlElement& entry : page.children) {
      if (entry.name != "Contents") continue;
      const auto object = listed_object(entry, prefix);
      if (!object) return bad_reply(folder, "listed");
      std::string name = object->name.substr(prefix.size());
      if (name <= after || name.find('/') != std::string::npos || std::ranges::binary_search(names, name)) continue;
      if (!names.empty() && name < names.back()) return bad_reply(folder, "listed", "its names are not sorted");
      names.push_back(std::move(name));
    }
    if (page.text_of("IsTruncated") != "true") break;
    const std::string last = std::exchange(token, page.text_of("NextContinuationToken"));
    if (token.empty() || token == last) return bad_reply(folder, "listed");
  }
  names.resize(std::min(names.size(), count_max));
  return names;
}

Result<Upload> Bucket::begin_upload(const std::string& name) {
  TRY_ASSIGN(const HttpReply reply, call(request_for("POST", name, "?uploads="), name, "written"));
  const XmlElement begun = xml_of(reply.body);
  Upload upload{name, begun.text_of("UploadId")};
  if (begun.name != "InitiateMultipartUploadResult" || upload.id.empty()) return bad_reply(name, "written");
  return upload;
}

Status Bucket::add_part(Upload& upload, std::string_view bytes) {
  const std::string query = fmt::format("?partNumber={}&uploadId={}", upload.etags.size() + 1, url_encoded(upload.id));
  TRY_ASSIGN(const HttpReply reply, write(upload.name, query, bytes));
  if (reply.etag.empty() || reply.etag.size() > kKeyBytesMax) return bad_reply(upload.name, "written");
  upload.etags.push_back(reply.etag);
  return {};
}

Status Bucket::complete(const Upload& upload) {
  std::string parts;
  for (size_t i = 0; i < upload.etags.size(); ++i)
    parts += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", i + 1,
                         xml_escaped(upload.etags[i]));
  HttpRequest request = request_for("POST", upload.name, "?uploadId=" + url_encoded(upload.id));
  request.body = "<CompleteMultipartUpload>" + parts + "</CompleteMultipartUpload>";
  TRY_ASSIGN(const HttpReply reply, call(std::move(request), upload.name, "completed"));
  // The status is sent before the work is done.
  if (xml_of(reply.body).name == "CompleteMultipartUploadResult") return {};
  return failure(ErrorCode::connection_failed, upload.name, "completed", "the reply broke off. Check the server");
}

Status Bucket::abort(const Upload& upload) { return erase(upload.name, "?uploadId=" + url_encoded(upload.id)); }

Result<std::vector<Upload>> Bucket::uploads(const std::string& start) {
  std::set<std::pair<std::string, std::string>> found;  // names and ids
  Listing listing{start, "ListMultipartUploadsResult", ListLimits().bytes_max};
  const std::string prefix = url_encoded(place_.prefix + start);
  for (std::string query = "prefix=" + prefix;; listing.entries = found.size()) {
    TRY_ASSIGN(const XmlElement page, next_page(listing, query + "&uploads="));
    for (const XmlElement& entry : page.children) {
      const std::string key = entry.text_of("Key"), id = entry.text_of("UploadId");
      if (entry.name != "Upload" || !key.starts_with(place_.prefix + start)) continue;
      listing.bytes += kListedEntryBytes + key.size() + id.size();
      found.emplace(key.substr(place_.prefix.size()), id);
    }
    if (page.text_of("IsTruncated") != "true") break;
    const std::string last = std::exchange(
        query, fmt::format("key-marker={}&prefix={}&upload-id-marker={}", url_encoded(page.text_of("NextKeyMarker")),
                           prefix, url_encoded(page.text_of("NextUploadIdMarker"))));
    if (query == last) return bad_reply(start, "listed");
  }
  std::vector<Upload> open;
  open.reserve(found.size());
  for (const auto& [name, id] : found) open.push_back({name, id});
  return open;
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

Error Bucket::bad_reply(const std::string& name, std::string_view verb, const std::string& why) const {
  return failure(
      ErrorCode::malformed, name, verb,
      fmt::format("the reply is not what S3 would send{}{}. Check AWS_ENDPOINT_URL", why.empty() ? "" : ": ", why));
}

Error Bucket::refused(const Refusal& refusal, const std::string& name, std::string_view verb) {
  refused_status_ = refusal.status;
  if (refusal.says_keys_expired() || refusal.says_keys_are_wrong())
    return failure(keys_->on_refused(refusal) ? ErrorCode::limit_reached : ErrorCode::io_error, name, verb,
                   refusal.summary() + ". " + keys_->advice(refusal));
  reached_ = true;
  if (refusal.status == 412) return failure(ErrorCode::not_found, name, verb, "it was replaced");
  const bool is_missing = refusal.code == "NoSuchKey" || refusal.code == "NoSuchUpload";
  const ErrorCode lasting = is_missing ? ErrorCode::not_found : ErrorCode::io_error;
  if (is_missing) keys_->on_accepted();
  return failure(refusal.may_pass() ? ErrorCode::limit_reached : lasting, name, verb,
                 refusal.summary() + ". " + s3_advice(refusal, place_.setting));
}

/// A redirect would take a signature or a token to a server that nobody has configured.
Result<HttpReply> Bucket::send(HttpRequest request, bool may_use_proxy) const {
  request.config = {.follow_redirects = false, .proxy_from_environment = may_use_proxy, .ca_file = place_.ca_file};
  return send_(std::move(request));
}

Result<HttpReply> Bucket::call(HttpRequest request, const std::string& name, std::string_view verb) {
  refused_status_ = 0;
  const auto keys = keys_->keys(wall_clock_ms(), [this](HttpRequest for_keys) {
    // A proxy would see a host's keys in the clear, or answer with those of its own host.
    auto reply = send(std::move(for_keys), !std::holds_alternative<HostRole>(place_.keys));
    if (reply && Refusal::of(*reply, {}).may_pass()) reached_ = true;
    return reply;
  });
  if (!keys) return failure(keys.code(), name, verb, keys.error().detail);
  // An object may hold any text, even that of an error.
  const bool gets_object = !request.body && request.url.target.find('?') == std::string::npos;
  request.timeout = std::chrono::hours(1);
  request.silence_max = std::chrono::seconds(30);
  sign(request, *keys, place_.region, wall_clock_ms());
  auto reply = send(std::move(request));
  if (!reply)
    return failure(reply.error().code, name, verb,
                   fmt::format("{}: {}. Check the server, AWS_ENDPOINT_URL and AWS_CA_BUNDLE", place_.url.authority(),
                               reply.error().detail));
  const bool accepted = reply->status / 100 == 2;
  if (!accepted || !gets_object) {
    const Refusal refusal = Refusal::of(*reply, {keys->secret, keys->token});
    if (!accepted || refusal.is_stated) return refused(refusal, name, verb);
  }
  reached_ = true;
  keys_->on_accepted();
  if (reply->cut) return failure(ErrorCode::malformed, name, verb, "the reply is too large. Check AWS_ENDPOINT_URL");
  return reply;
}

Result<HttpReply> Bucket::write(const std::string& name, const std::string& query, std::string_view bytes) {
  HttpRequest request = request_for("PUT", name, query);
  request.body = bytes;
  return write_with_md5(std::move(request), name);
}

Result<HttpReply> Bucket::write_with_md5(HttpRequest request, const std::string& name) {
  // Buckets with Object Lock insist on a checksum. OpenSSL has no MD5 in FIPS mode.
  if (const std::string md5 = body_digest(request, "MD5"); !md5.empty())
    request.headers.emplace_back("content-md5", base64_of(md5));
  return call(std::move(request), name, "written");
}

Status Bucket::erase(const std::string& name, const std::string& query) {
  const auto reply = call(request_for("DELETE", name, query), name, "removed");
  return reply || reply.error().code == ErrorCode::not_found ? Status() : reply.error();
}

Result<XmlElement> Bucket::next_page(Listing& listing, const std::string& query) {
  if (listing.pages > 0) stop_if_overdue();
  if (listing_is_endless(++listing.pages, listing.entries))
    return bad_reply(listing.start, "listed", "its pages do not end");
  if (listing.bytes > listing.bytes_max) {
    return failure(
        ErrorCode::malformed, listing.start, "listed",
        fmt::format("its entries take more than {} MiB. Use a prefix with fewer objects", listing.bytes_max >> 20));
  }
  HttpRequest request{.url = place_.url, .reply_bytes_max = kPageBytesMax, .method = "GET"};
  request.url.target += "?" + query;
  TRY_ASSIGN(const HttpReply reply, call(std::move(request), listing.start, "listed"));
  auto page = parse_xml(reply.body);
  if (!page) return bad_reply(listing.start, "listed", page.error().detail);
  if (page->name != listing.root) return bad_reply(listing.start, "listed");
  if (page->text_of("EncodingType") == "url") decode_keys(*page);
  return page;
}

}  // namespace weir::s3
