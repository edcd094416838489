#include "processor/monitor/notify/mail.h"

#include <re2/re2.h>
#include <algorithm>
#include <ctime>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "processor/expr/base64.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kLineBytes = 76;  // RFC 2045 §6.8

/// RFC 2047. Besides foreign letters, this keeps line breaks in a label from adding headers.
std::string header_text(std::string_view text) {
  const bool plain = std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
  if (plain && text.size() <= kLineBytes && text.find("=?") == std::string_view::npos) return std::string(text);
  std::string out;
  while (!text.empty()) {
    size_t size = std::min<size_t>(text.size(), 45);
    while (size > 1 && size < text.size() && (text[size] & 0xc0) == 0x80) --size;  // whole characters
    out += fmt::format("{}=?utf-8?B?{}?=", out.empty() ? "" : "\r\n ", base64_of(text.substr(0, size)));
    text.remove_prefix(size);
  }
  return out;
}

}  // namespace

std::optional<std::vector<std::string>> mail_addresses(std::string_view list) {
  static const RE2 kAddress(
      R"re(\s*(?:(?:"[^"\\\x00-\x1f\x7f]*"\s*|[\w .'-]*)<([^\s<>,;"@]+@[\w.-]+)>|([^\s<>,;"@]+@[\w.-]+))\s*)re");
  std::vector<std::string> out;
  if (!std::all_of(list.begin(), list.end(), [](char c) { return c >= ' ' && c <= '~'; })) return std::nullopt;
  while (true) {
    const size_t comma = list.find(',');
    std::string named, bare;
    if (!RE2::FullMatch(std::string(list.substr(0, comma)), kAddress, &named, &bare)) return std::nullopt;
    out.push_back(named.empty() ? bare : named);
    if (comma == std::string_view::npos) return out;
    list.remove_prefix(comma + 1);
  }
}

std::string Mail::message() const {
  const auto sender = mail_addresses(from);
  const std::string domain = sender ? sender->front().substr(sender->front().find('@')) : "@weir";
  std::string out = fmt::format(
      "From: {}\r\nTo: {}\r\nSubject: {}\r\nDate: {:%a, %d %b %Y %H:%M:%S} +0000\r\nMessage-ID: <{}{}>\r\n"
      "Auto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n"
      "Content-Transfer-Encoding: base64\r\n\r\n",
      from, to, header_text(subject), fmt::gmtime(static_cast<std::time_t>(time_ms / 1000)), id, domain);
  const std::string body = base64_of(text);
  for (size_t at = 0; at < body.size(); at += kLineBytes) out.append(body, at, kLineBytes).append("\r\n");
  return out;
}

}  // namespace weir::processor::alert
