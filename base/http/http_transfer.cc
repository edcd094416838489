#include "base/http/http_transfer.h"

#include <re2/re2.h>

#include <algorithm>
#include <cstdio>
#include <string_view>
#include <utility>

#include "base/text/url_text.h"
#include "base/util/version.h"

namespace weir {
namespace {

constexpr long kConnectTimeoutMs = 10'000, kRedirectsMax = 10;
constexpr size_t kHeaderBytesMax = 256 << 10;  // with those of redirects; older releases of libcurl keep any amount

const char* unless_empty(const std::string& text) { return text.empty() ? nullptr : text.c_str(); }

bool is_lasting(CURLcode code) {
  return code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE || code == CURLE_SSL_CERTPROBLEM ||
         code == CURLE_TOO_MANY_REDIRECTS || code == CURLE_URL_MALFORMAT;
}

}  // namespace

HttpTransfer::HttpTransfer(const Libcurl& curl) : handle_(curl) {}

void HttpTransfer::configure(const HttpConfig& config) {
  handle_.reset();
  handle_.set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  handle_.set(CURLOPT_PATH_AS_IS, 1L);
  handle_.set(CURLOPT_CONNECTTIMEOUT_MS, kConnectTimeoutMs);
  handle_.set(CURLOPT_USERAGENT, ("Weir/" + std::string(kVersion)).c_str());
  handle_.set(CURLOPT_WRITEFUNCTION, on_bytes);
  handle_.set(CURLOPT_WRITEDATA, this);
  handle_.set(CURLOPT_HEADERFUNCTION, on_header);
  handle_.set(CURLOPT_HEADERDATA, this);
  handle_.set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  handle_.set(CURLOPT_FOLLOWLOCATION, config.follow_redirects ? 1L : 0L);
  handle_.set(CURLOPT_MAXREDIRS, kRedirectsMax);
  // CURLOPT_REDIR_PROTOCOLS by its number: newer headers deprecate the name, and older libraries lack its successor.
  handle_.set(static_cast<CURLoption>(182), static_cast<long>(CURLPROTO_HTTP | CURLPROTO_HTTPS));
  handle_.set(CURLOPT_PROXY, config.proxy_from_environment ? nullptr : config.proxy_url.c_str());
  handle_.set(CURLOPT_NOPROXY, config.proxy_from_environment ? nullptr : config.no_proxy.c_str());
  if (!config.ca_file.empty()) {
    handle_.set(CURLOPT_CAINFO, config.ca_file.c_str());
    handle_.set(CURLOPT_CAPATH, nullptr);
  }
  if (!config.ca_pem.empty()) {
    curl_blob text{const_cast<char*>(config.ca_pem.data()), config.ca_pem.size(), CURL_BLOB_COPY};
    handle_.set(CURLOPT_CAINFO_BLOB, &text);
    handle_.set(CURLOPT_CAPATH, nullptr);
  }
  handle_.set(CURLOPT_SSLCERT, unless_empty(config.cert_file));
  handle_.set(CURLOPT_SSLKEY, unless_empty(config.key_file));
  handle_.set(CURLOPT_SSL_VERIFYPEER, config.insecure_skip_verify ? 0L : 1L);
  handle_.set(CURLOPT_SSL_VERIFYHOST, config.insecure_skip_verify ? 0L : 2L);
  if (config.username.empty() && config.password.empty()) return;
  handle_.set(CURLOPT_USERNAME, config.username.c_str());
  handle_.set(CURLOPT_PASSWORD, config.password.c_str());
}

Status HttpTransfer::prepare(HttpRequest request) {
  std::vector<std::string> lines{"Expect:"};  // or a large body waits a second for the server's consent
  for (const auto& [name, value] : request.headers) {
    // A token from a file that was saved on Windows ends in CR.
    const std::string trimmed = value.substr(0, value.find_last_not_of(" \t\r\n") + 1);
    std::string& line = lines.emplace_back(name);
    line.append(trimmed.empty() ? ";" : ": ").append(trimmed);  // to libcurl, "Name:" means no such header
    if (line.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos) {
      return Error(ErrorCode::invalid_config, "HTTP",
                   "a header has a line break or a NUL in it: check the token, password or header that was set");
    }
  }
  request_ = std::move(request);
  reply_ = {};
  ended_here_ = head_complete_ = false;
  header_bytes_ = next_buffer_ = next_byte_ = 0;
  Url& url = request_.url;
  HttpConfig& config = request_.config;
  if (!url.user_info.empty()) {
    const size_t colon = std::min(url.user_info.find(':'), url.user_info.size());
    config.username = path_decode(url.user_info.substr(0, colon));
    config.password = path_decode(url.user_info.substr(std::min(colon + 1, url.user_info.size())));
  }
  configure(config);
  Url named = url;
  if (url.has_tls() && !config.server_name.empty()) {
    named.host = config.server_name;
    const std::string address = url.host.find(':') == std::string::npos ? url.host : "[" + url.host + "]";
    handle_.set_list(CURLOPT_CONNECT_TO, {named.host + ":" + url.port + ":" + address + ":" + url.port});
    lines.push_back("Host: " + url.authority());
  }
  handle_.set(CURLOPT_URL, named.text().c_str());
  handle_.set_list(CURLOPT_HTTPHEADER, lines);
  handle_.set(CURLOPT_TIMEOUT_MS, static_cast<long>(request_.timeout.count()));
  handle_.set(CURLOPT_LOW_SPEED_LIMIT, request_.silence_max.count() > 0 ? 1L : 0L);
  handle_.set(CURLOPT_LOW_SPEED_TIME, static_cast<long>(request_.silence_max.count()));
  if (!request_.body) return {};
  handle_.set(CURLOPT_CUSTOMREQUEST, unless_empty(request_.method));
  if (request_.body_chain.empty()) {
    handle_.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body->size()));
    handle_.set(CURLOPT_POSTFIELDS, request_.body->data());
    return {};
  }
  handle_.set(CURLOPT_POST, 1L);
  handle_.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(chain_size(request_.body_chain)));
  handle_.set(CURLOPT_READFUNCTION, on_body_wanted);
  handle_.set(CURLOPT_READDATA, this);
  handle_.set(CURLOPT_SEEKFUNCTION, on_rewind);
  handle_.set(CURLOPT_SEEKDATA, this);
  return {};
}

Result<HttpReply> HttpTransfer::outcome(CURLcode code) {
  request_.body.reset();
  request_.body_chain.clear();
  if (header_bytes_ > kHeaderBytesMax)
    return Error(ErrorCode::connection_failed, "HTTP", "the reply has more than 256 KiB of headers");
  if (code == CURLE_OK && !head_complete_)
    return Error(ErrorCode::connection_failed, "HTTP", "the reply breaks off in its headers");
  if (code == CURLE_OK || ended_here_) {
    reply_.status = static_cast<unsigned>(handle_.status());
    reply_.retry_after = handle_.retry_after();
    return std::exchange(reply_, {});
  }
  std::string why = handle_.explain(code);
  const std::string& host = request_.url.host;
  if (const size_t at = why.find(host); at != std::string::npos) why.replace(at, host.size(), "its host");
  return Error(is_lasting(code) ? ErrorCode::invalid_config : ErrorCode::connection_failed, "HTTP", why);
}

size_t HttpTransfer::on_body_wanted(char* data, size_t size, size_t count, void* self) {
  auto& transfer = *static_cast<HttpTransfer*>(self);
  const BufferChain& chain = transfer.request_.body_chain;
  size_t given = 0;
  while (given < size * count && transfer.next_buffer_ < chain.size()) {
    const Buffer& buffer = chain[transfer.next_buffer_];
    const size_t bytes = std::min(size * count - given, buffer.size() - transfer.next_byte_);
    std::copy_n(buffer.data() + transfer.next_byte_, bytes, reinterpret_cast<uint8_t*>(data) + given);
    given += bytes;
    transfer.next_byte_ += bytes;
    if (transfer.next_byte_ < buffer.size()) break;
    ++transfer.next_buffer_;
    transfer.next_byte_ = 0;
  }
  return given;
}

/// libcurl begins again if the server has closed a connection that was kept.
int HttpTransfer::on_rewind(void* self, curl_off_t position, int origin) {
  if (position != 0 || origin != SEEK_SET) return CURL_SEEKFUNC_FAIL;
  auto& transfer = *static_cast<HttpTransfer*>(self);
  transfer.next_buffer_ = transfer.next_byte_ = 0;
  return CURL_SEEKFUNC_OK;
}

/// In the next two callbacks, taking fewer bytes than were offered ends the transfer.
size_t HttpTransfer::on_bytes(char* data, size_t size, size_t count, void* self) {
  auto& transfer = *static_cast<HttpTransfer*>(self);
  const HttpRequest& request = transfer.request_;
  size_t taken = std::min(size * count, request.reply_bytes_max - transfer.reply_.body.size());
  if (request.has_room && !request.has_room(transfer.reply_.body.size() + taken)) taken = 0;
  transfer.reply_.body.append(data, taken);
  transfer.ended_here_ = transfer.reply_.cut = taken < size * count;
  return taken;
}

size_t HttpTransfer::on_header(char* data, size_t size, size_t count, void* self) {
  auto& transfer = *static_cast<HttpTransfer*>(self);
  transfer.header_bytes_ += size * count;
  if (transfer.header_bytes_ > kHeaderBytesMax) return 0;
  static const RE2 kField(R"((?i)(?:content-type:\s*(.*?)|location:\s*(.*?))\s*)");
  const std::string line(data, size * count);
  if (line.starts_with("HTTP/")) transfer.reply_ = {};
  if (std::string type, location; RE2::FullMatch(line, kField, &type, &location))
    (type.empty() ? transfer.reply_.location : transfer.reply_.content_type) = type + location;
  static const RE2 kEtag(R"((?i)etag:\s*(.*?)\s*)");
  RE2::FullMatch(line, kEtag, &transfer.reply_.etag);
  const long status = transfer.handle_.status();
  // A range is as long as the caller wants it, so its memory can be taken at once.
  static const RE2 kLength(R"((?i)content-length:\s*(\d+)\s*)");
  if (size_t length = 0; status == 206 && RE2::FullMatch(line, kLength, &length))
    transfer.reply_.body.reserve(std::min(length, transfer.request_.reply_bytes_max));
  const bool last = line == "\r\n" || line == "\n";
  if (last || line.starts_with("HTTP/")) transfer.head_complete_ = last && status / 100 != 1;
  transfer.ended_here_ = last && transfer.request_.body && status / 100 == 3 && status != 307 && status != 308;
  return transfer.ended_here_ ? 0 : line.size();
}

}  // namespace weir
