#include "processor/monitor/channels/mail_sender.h"

#include <sys/socket.h>

#include <algorithm>
#include <cstring>

#include "base/http/libcurl.h"
#include "base/text/duration.h"
#include "base/util/clock.h"
#include "processor/monitor/channels/secrets.h"

namespace weir::processor::monitor {
namespace {

/// For connecting, logging in and handing over the mail. Until then, giving up costs nothing.
constexpr long kHandOverMs = 30'000;
/// RFC 5321 §4.5.3.2.6: a server may deliver the mail before it confirms it, so giving up sooner makes duplicates.
constexpr long kConfirmMs = 600'000;

struct MailTransfer {
  const std::atomic<bool>& stopped;
  std::string_view rest;  // of the message
  int64_t hand_over_by_ms = mono_clock_ms() + kHandOverMs;

  bool is_late() const { return !rest.empty() && mono_clock_ms() >= hand_over_by_ms; }
};

size_t read_message(char* to, size_t size, size_t count, void* rest) {
  auto& text = *static_cast<std::string_view*>(rest);
  const size_t part = std::min(text.size(), size * count);
  std::memcpy(to, text.data(), part);
  text.remove_prefix(part);
  return part;
}

int on_progress(void* data, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  const auto& transfer = *static_cast<const MailTransfer*>(data);
  return transfer.stopped || transfer.is_late() ? 1 : 0;
}

/// When its handle ends, libcurl sends QUIT and waits for the reply as long as for any other, and nothing can stop it.
void await_no_more_replies(const Libcurl& curl, const CurlHandle& handle) {
  curl_socket_t socket = CURL_SOCKET_BAD;
  if (curl.easy_getinfo(handle.get(), CURLINFO_ACTIVESOCKET, &socket) == CURLE_OK && socket != CURL_SOCKET_BAD)
    ::shutdown(socket, SHUT_RD);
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
  MailTransfer transfer{stopped, mail.body};

  const HttpConfig& tls = mail.config;
  std::string url = mail.url;
  if (auto server = processor::alert::server_url(url); server && !tls.server_name.empty()) {
    handle.set_list(CURLOPT_CONNECT_TO, {"::" + server->authority()});
    server->host = tls.server_name;
    url = server->text();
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
  handle.set(CURLOPT_CONNECTTIMEOUT_MS, kHandOverMs);
  handle.set(CURLOPT_SERVER_RESPONSE_TIMEOUT, kConfirmMs / 1000);
  handle.set(CURLOPT_TIMEOUT_MS, kHandOverMs + kConfirmMs);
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
  handle.set(CURLOPT_READDATA, &transfer.rest);
  handle.set(CURLOPT_NOPROGRESS, 0L);
  handle.set(CURLOPT_XFERINFOFUNCTION, on_progress);
  handle.set(CURLOPT_XFERINFODATA, &transfer);

  // By itself, libcurl prefers mechanisms such as GSSAPI, for which a password is not enough, and tries no second one.
  CURLcode code = CURLE_OK;
  for (const char* mechanisms : {"AUTH=PLAIN;AUTH=LOGIN", "AUTH=CRAM-MD5", "AUTH=DIGEST-MD5;AUTH=NTLM"}) {
    handle.set(CURLOPT_LOGIN_OPTIONS, mechanisms);
    code = handle.perform();
    if (!offers_other_logins(handle, code)) break;
  }
  await_no_more_replies(**curl, handle);
  if (code == CURLE_OK) return {};
  if (code == CURLE_ABORTED_BY_CALLBACK && transfer.is_late())
    return {"the mail server has not taken the mail within " + duration_text(kHandOverMs), true};
  if (offers_other_logins(handle, code))
    return {"the mail server offers no login with a password; enable PLAIN or LOGIN there"};
  // RFC 5321 §4.2.1: 4yz may pass, also in reply to AUTH or STARTTLS. After 5yz, the same mail is refused again.
  const long family = handle.status() / 100;
  const bool refused = family != 4 && (family == 5 || code == CURLE_LOGIN_DENIED || code == CURLE_USE_SSL_FAILED ||
                                       code == CURLE_PEER_FAILED_VERIFICATION);
  return {"the mail server: " + handle.explain(code), !refused};
}

}  // namespace weir::processor::monitor
