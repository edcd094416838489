#include "base/http/http_post.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/util/version.h"

namespace weir {
namespace {

constexpr size_t kReplyBytesMax = size_t{64} << 10;
constexpr long kConnectTimeoutMs = 10'000;

}  // namespace

HttpPost::HttpPost(const Libcurl& curl) : handle_(curl) {
  handle_.set(CURLOPT_HTTP_VERSION, static_cast<long>(CURL_HTTP_VERSION_1_1));
  handle_.set(CURLOPT_PATH_AS_IS, 1L);
  handle_.set(CURLOPT_CONNECTTIMEOUT_MS, kConnectTimeoutMs);
  handle_.set(CURLOPT_USERAGENT, ("Weir/" + std::string(kVersion)).c_str());
  handle_.set(CURLOPT_WRITEFUNCTION, on_bytes);
  handle_.set(CURLOPT_WRITEDATA, this);
}

Status HttpPost::prepare(const HttpUrl& url, const HttpClient::Headers& headers, std::string body,
                         std::chrono::milliseconds timeout) {
  std::vector<std::string> lines{"Expect:"};  // or a large body waits a second for the server's consent
  for (const auto& [name, value] : headers) {
    // A token from a file that was saved on Windows ends in CR.
    const std::string trimmed = value.substr(0, value.find_last_not_of(" \t\r\n") + 1);
    std::string& line = lines.emplace_back(name);
    line.append(trimmed.empty() ? ";" : ": ").append(trimmed);  // to libcurl, "Name:" means no such header
    if (line.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos) {
      return Error(ErrorCode::invalid_config, "HTTP",
                   "a header has a line break or a NUL in it: check the token, password or header that was set");
    }
  }
  host_ = url.host;
  body_ = std::move(body);
  reply_.clear();
  cut_ = false;
  handle_.set(CURLOPT_URL, ((url.tls ? "https://" : "http://") + url.authority() + url.target).c_str());
  handle_.set_list(CURLOPT_HTTPHEADER, lines);
  handle_.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(body_.size()));
  handle_.set(CURLOPT_POSTFIELDS, body_.data());
  handle_.set(CURLOPT_TIMEOUT_MS, static_cast<long>(timeout.count()));
  return {};
}

Result<HttpReply> HttpPost::outcome(CURLcode code) {
  body_ = {};
  if (code == CURLE_OK || cut_) return HttpReply{static_cast<unsigned>(handle_.status()), std::exchange(reply_, {})};
  std::string why = handle_.explain(code);
  if (const size_t host = why.find(host_); host != std::string::npos) why.replace(host, host_.size(), "its host");
  return Error(ErrorCode::connection_failed, "HTTP", why);
}

/// Taking fewer bytes than were offered ends the transfer.
size_t HttpPost::on_bytes(char* data, size_t size, size_t count, void* self) {
  auto& post = *static_cast<HttpPost*>(self);
  const size_t taken = std::min(size * count, kReplyBytesMax - post.reply_.size());
  post.reply_.append(data, taken);
  post.cut_ = taken < size * count;
  return taken;
}

}  // namespace weir
