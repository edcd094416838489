#include "processor/monitor/notify/mail_sender.h"

#include <algorithm>
#include <cstring>

#include "base/http/libcurl.h"
#include "processor/monitor/notify/secrets.h"

namespace weir::processor::monitor {
namespace {

constexpr long kTimeoutMs = 15'000;

size_t read_message(char* to, size_t size, size_t count, void* rest) {
  auto& text = *static_cast<std::string_view*>(rest);
  const size_t part = std::min(text.size(), size * count);
  std::memcpy(to, text.data(), part);
  text.remove_prefix(part);
  return part;
}

int on_progress(void* stopped, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<const std::atomic<bool>*>(stopped)->load() ? 1 : 0;
}

/// Whether the transfer has ended after EHLO, because the server has none of the allowed mechanisms.
bool offers_other_logins(const CurlHandle& handle, CURLcode code) {
  return code == CURLE_LOGIN_DENIED && handle.status() / 100 == 2;
}

}  // namespace

Attempt send_mail(const processor::alert::ChannelRequest& mail, const std::atomic<bool>& stopped) {
  const auto curl = Libcurl::get();
  if (!curl) return {curl.error().detail};
  CurlHandle handle(**curl);
  const auto& smtp = mail.smtp;
  std::string_view rest = mail.body;

  const HttpConfig& tls = mail.config;
  std::string url = mail.url;
  if (const auto server = HttpUrl::parse(processor::alert::as_http_url(url)); server && !tls.server_name.empty()) {
    const size_t host = url.find("://") + 3, port = url.rfind(':');
    handle.set_list(CURLOPT_CONNECT_TO, {"::" + url.substr(host, port - host) + ":" + server->port});
    url.replace(host, port - host, tls.server_name);
  }
  handle.set(CURLOPT_URL, url.c_str());
  if (!tls.ca_file.empty()) {
    handle.set(CURLOPT_CAINFO, tls.ca_file.c_str());
    handle.set(CURLOPT_CAPATH, nullptr);
  }
  if (!tls.cert_file.empty()) {
    handle.set(CURLOPT_SSLCERT, tls.cert_file.c_str());
    handle.set(CURLOPT_SSLKEY, tls.key_file.c_str());
  }
  handle.set(CURLOPT_SSL_VERIFYPEER, tls.insecure_skip_verify ? 0L : 1L);
  handle.set(CURLOPT_SSL_VERIFYHOST, tls.insecure_skip_verify ? 0L : 2L);
  handle.set(CURLOPT_TIMEOUT_MS, kTimeoutMs);
  handle.set(CURLOPT_USE_SSL, static_cast<long>(smtp.require_tls ? CURLUSESSL_ALL : CURLUSESSL_NONE));
  if (!smtp.username.empty()) {
    handle.set(CURLOPT_USERNAME, smtp.username.c_str());
    handle.set(CURLOPT_PASSWORD, smtp.password.c_str());
    if (!smtp.identity.empty()) handle.set(CURLOPT_SASL_AUTHZID, smtp.identity.c_str());
  }
  handle.set(CURLOPT_MAIL_FROM, smtp.from.c_str());
  handle.set_list(CURLOPT_MAIL_RCPT, smtp.to);
  handle.set(CURLOPT_UPLOAD, 1L);
  handle.set(CURLOPT_READFUNCTION, read_message);
  handle.set(CURLOPT_READDATA, &rest);
  handle.set(CURLOPT_NOPROGRESS, 0L);
  handle.set(CURLOPT_XFERINFOFUNCTION, on_progress);
  handle.set(CURLOPT_XFERINFODATA, &stopped);

  // By itself, libcurl prefers mechanisms such as GSSAPI, for which a password is not enough, and tries no second one.
  CURLcode code = CURLE_OK;
  for (const char* mechanisms : {"AUTH=PLAIN;AUTH=LOGIN", "AUTH=CRAM-MD5", "AUTH=DIGEST-MD5;AUTH=NTLM"}) {
    handle.set(CURLOPT_LOGIN_OPTIONS, mechanisms);
    code = handle.perform();
    if (!offers_other_logins(handle, code)) break;
  }
  if (code == CURLE_OK) return {};
  if (offers_other_logins(handle, code))
    return {"the mail server offers no login with a password; enable PLAIN or LOGIN there"};
  // RFC 5321 §4.2.1: 4yz may pass, also in reply to AUTH or STARTTLS. After 5yz, the same mail is refused again.
  const long family = handle.status() / 100;
  const bool refused = family != 4 && (family == 5 || code == CURLE_LOGIN_DENIED || code == CURLE_USE_SSL_FAILED ||
                                       code == CURLE_PEER_FAILED_VERIFICATION);
  return {"the mail server: " + handle.explain(code), !refused};
}

}  // namespace weir::processor::monitor
