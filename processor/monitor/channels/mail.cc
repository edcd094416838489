#include "processor/monitor/channels/mail.h"

#include <re2/re2.h>
#include <algorithm>
#include <ctime>

#include <fmt/chrono.h>
#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/printable.h"
#include "processor/monitor/channels/chat_text.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kLineBytes = 76;      // RFC 2045 §6.8
constexpr TextLimit kHeaderText{900};  // RFC 5322 §2.1.1: a line has at most 998 characters

struct Mailbox {
  std::string name, address;
};

/// RFC 5322 §3.4, without groups. Empty if the list is malformed.
std::vector<Mailbox> mailboxes(std::string_view list) {
  static const std::string kAddress = R"re(([!#-+\--:=?A-~]+@[\w.-]+))re";
  static const RE2 kMailbox(R"re([\s,]*(?:(?:"((?:[^"\\\x00-\x1f]|\\.)*)"|([^<>,"@\x00-\x1f]*?))\s*<\s*)re" + kAddress +
                            R"re(\s*>|)re" + kAddress + R"re((?:\s*\(([^()\x00-\x1f]*)\))?)\s*(?:,[\s,]*|$))re");
  static const RE2 kQuotedPair(R"(\\(.))");
  std::vector<Mailbox> out;
  for (re2::StringPiece rest(list.data(), list.size()); !rest.empty();) {
    std::string quoted, words, bracketed, bare, comment;
    if (!RE2::Consume(&rest, kMailbox, &quoted, &words, &bracketed, &bare, &comment)) return {};
    RE2::GlobalReplace(&quoted, kQuotedPair, "\\1");
    out.push_back({quoted + words + comment, bracketed + bare});
  }
  return out;
}

bool is_printable_ascii(std::string_view text) {
  return std::all_of(text.begin(), text.end(), [](char c) { return c >= ' ' && c <= '~'; });
}

/// RFC 2047. Besides foreign letters, this keeps line breaks in a label from adding headers.
std::string encoded_words(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    size_t size = std::min<size_t>(text.size(), 45);
    while (size > 1 && size < text.size() && (text[size] & 0xc0) == 0x80) --size;  // whole characters
    out += fmt::format("{}=?utf-8?B?{}?=", out.empty() ? "" : "\r\n ", base64_of(text.substr(0, size)));
    text.remove_prefix(size);
  }
  return out;
}

std::string address_header(const std::vector<Mailbox>& list) {
  static const RE2 kAtoms(R"([\w !#$%&'*+/=?^`{|}~-]+)"), kNeedsBackslash(R"(["\\])");
  std::string out;
  for (Mailbox m : list) {
    m.name = TextLimit{200}.cut(m.name);
    if (!is_printable_ascii(m.name)) {
      m.name = encoded_words(m.name);
    } else if (!m.name.empty() && !RE2::FullMatch(m.name, kAtoms)) {
      RE2::GlobalReplace(&m.name, kNeedsBackslash, R"(\\\0)");
      m.name = '"' + m.name + '"';
    }
    out += (out.empty() ? "" : ",\r\n ") + (m.name.empty() ? m.address : m.name + " <" + m.address + ">");
  }
  return out;
}

std::string header_value(const std::string& name, std::string_view value) {
  static const RE2 kHasAddresses("(?i)from|sender|to|cc|reply-to");
  if (RE2::FullMatch(name, kHasAddresses))
    if (const std::vector<Mailbox> list = mailboxes(value); !list.empty()) return address_header(list);
  std::string text = printable(value.substr(0, value.find_last_not_of(" \t\r\n") + 1), "\t\r\n");
  std::ranges::replace_if(
      text, [](char c) { return c == '\t' || c == '\r' || c == '\n'; }, ' ');
  text = kHeaderText.cut(text);
  return is_printable_ascii(text) && text.find("=?") == std::string::npos ? text : encoded_words(text);
}

/// The headers of a body or of a part, and its content.
std::string mime_part(const char* type, const std::string& text) {
  std::string out = fmt::format("Content-Type: {}; charset=utf-8\r\nContent-Transfer-Encoding: base64\r\n\r\n", type);
  const std::string body = base64_of(printable(text, "\t\r\n"));
  for (size_t at = 0; at < body.size(); at += kLineBytes) out.append(body, at, kLineBytes).append("\r\n");
  return out;
}

}  // namespace

std::optional<std::vector<std::string>> mail_addresses(std::string_view list) {
  std::vector<std::string> out;
  for (Mailbox& m : mailboxes(list)) out.push_back(std::move(m.address));
  return out.empty() ? std::nullopt : std::optional(std::move(out));
}

std::string Mail::message() const {
  const auto sender = mail_addresses(from);
  const std::string domain = sender ? sender->front().substr(sender->front().find('@')) : "@weir";
  std::vector<std::pair<std::string, std::string>> all = {
      {"From", from},
      {"To", to},
      {"Subject", subject},
      {"Date", fmt::format("{:%a, %d %b %Y %H:%M:%S} +0000", fmt::gmtime(static_cast<std::time_t>(time_ms / 1000)))},
      {"Message-ID", "<" + id + domain + ">"},
      {"Auto-Submitted", "auto-generated"}};
  for (const auto& given : headers) {
    std::erase_if(all, [&](const auto& header) { return equals_ignore_case(header.first, given.first); });
    all.push_back(given);
  }
  std::string out;
  for (const auto& [name, value] : all) out += name + ": " + header_value(name, value) + "\r\n";
  out += "MIME-Version: 1.0\r\n";
  if (html.empty()) return out + mime_part("text/plain", text);
  // Base64 has no "-", so the boundary cannot occur in a part. RFC 2046 §5.1.4: the preferred form comes last.
  return fmt::format(
      "{}Content-Type: multipart/alternative; "
      "boundary=weir-part\r\n\r\n--weir-part\r\n{}--weir-part\r\n{}--weir-part--\r\n",
      out, mime_part("text/plain", text), mime_part("text/html", html));
}

}  // namespace weir::processor::alert
