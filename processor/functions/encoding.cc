#include <algorithm>
#include <array>

#include "base/text/ascii.h"
#include "base/text/base64.h"
#include "base/text/characters.h"
#include "base/text/hex.h"
#include "processor/functions/each_row.h"
#include "processor/functions/registry.h"

namespace weir::processor {

namespace {

using Text = std::string_view;

Text to_base64(Row& row, Text s) {
  std::string& out = row.buffer();
  append_base64(out, s);
  return row.keep(out);
}

/// Padding may be missing, but not wrong. Text that is not Base64 fails the job, as in Flink.
Text from_base64(Row& row, Text s) {
  std::string padded(s), bytes;
  if (s.find('=') == Text::npos) padded.append((4 - s.size() % 4) % 4, '=');
  bool blank = std::any_of(s.begin(), s.end(), [](char c) { return static_cast<unsigned char>(c) <= ' '; });
  if (blank || !decode_base64(padded, bytes))
    return row.fail("'" + std::string(s.substr(0, 60)) + "' is not Base64"), Text{};
  std::string& out = row.buffer();
  append_decoded(out, bytes);
  return row.keep(out);
}

Text url_encode(Row& row, Text s) {
  std::string& out = row.buffer();
  for (char c : s) {
    bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                 Text(".-*_").find(c) != Text::npos;
    if (plain) {
      out += c;
    } else if (c == ' ') {
      out += '+';
    } else {
      append_hex(out += '%', c, kUpperHex);
    }
  }
  return row.keep(out);
}

std::optional<Text> url_decode(Row& row, Text s) {
  std::string bytes;
  for (size_t i = 0; i < s.size(); ++i) {
    if (s[i] != '%') {
      bytes += s[i] == '+' ? ' ' : s[i];
      continue;
    }
    const std::optional<char> byte = hex_byte(s.substr(i + 1));
    if (!byte) return std::nullopt;
    bytes += *byte;
    i += 2;
  }
  std::string& out = row.buffer();
  append_decoded(out, bytes);
  return row.keep(out);
}

/// The parts of a URL as java.net.URL finds them.
struct JavaUrl {
  std::string protocol, path;
  std::optional<std::string> host, authority, user, query, reference;

  static std::unique_ptr<JavaUrl> compile(Text text);
};

/// Whether the text after the host is a port, as Java reads it.
bool is_port(Text s) {
  return s.size() <= 9 && std::all_of(s.begin(), s.end(), [](char c) { return c >= '0' && c <= '9'; });
}

std::unique_ptr<JavaUrl> JavaUrl::compile(Text s) {
  while (!s.empty() && static_cast<unsigned char>(s.front()) <= ' ') s.remove_prefix(1);
  while (!s.empty() && static_cast<unsigned char>(s.back()) <= ' ') s.remove_suffix(1);
  auto url = std::make_unique<JavaUrl>();
  size_t colon = s.find(':');
  if (colon == Text::npos) return nullptr;
  for (char c : s.substr(0, colon)) url->protocol += static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
  constexpr std::array<Text, 6> kProtocols = {"http", "https", "ftp", "file", "jar", "mailto"};
  if (std::find(kProtocols.begin(), kProtocols.end(), url->protocol) == kProtocols.end()) return nullptr;
  s.remove_prefix(colon + 1);
  if (size_t hash = s.find('#'); hash != Text::npos) {
    url->reference = s.substr(hash + 1);
    s = s.substr(0, hash);
  }
  if (size_t mark = s.find('?'); mark != Text::npos) {
    url->query = s.substr(mark + 1);
    s = s.substr(0, mark);
  }
  url->host = "";
  if (s.starts_with("//")) {
    Text authority = s.substr(2, s.find('/', 2) == Text::npos ? Text::npos : s.find('/', 2) - 2);
    s.remove_prefix(2 + authority.size());
    url->authority = authority;
    Text host = authority;
    if (size_t at = authority.find('@'); at != Text::npos) {
      bool twice = authority.rfind('@') != at;
      if (!twice) url->user = authority.substr(0, at);
      host = twice ? Text{} : authority.substr(at + 1);
    }
    size_t port = host.starts_with('[') ? host.find(']') : 0;
    if (port == Text::npos) return nullptr;
    port = host.find(':', port);
    if (port != Text::npos && !is_port(host.substr(port + 1))) return nullptr;
    url->host = host.substr(0, port);
  }
  url->path = s;
  return url;
}

std::optional<Text> parse_url(Row& row, Text text, Text part, std::optional<Text> key) {
  const JavaUrl* url = row.compiled<JavaUrl>(0, text);
  if (!url) return std::nullopt;
  std::string& out = row.buffer();
  auto given = [&](const std::optional<std::string>& v) { return v ? std::optional(row.keep(*v)) : std::nullopt; };
  if (key) {
    if (part != "QUERY" || !url->query) return std::nullopt;
    Text rest = *url->query;
    for (;;) {
      Text one = rest.substr(0, rest.find('&'));
      if (one.size() > key->size() && one.starts_with(*key) && one[key->size()] == '=')
        return row.keep(one.substr(key->size() + 1));
      if (one.size() == rest.size()) return std::nullopt;
      rest.remove_prefix(one.size() + 1);
    }
  }
  if (part == "HOST") return given(url->host);
  if (part == "QUERY") return given(url->query);
  if (part == "REF") return given(url->reference);
  if (part == "PROTOCOL") return row.keep(url->protocol);
  if (part == "AUTHORITY") return given(url->authority);
  if (part == "USERINFO") return given(url->user);
  if (part != "FILE" && part != "PATH") return std::nullopt;
  out = url->path;
  if (url->query && part == "FILE") out.append("?").append(*url->query);
  return row.keep(out);
}

Text hex_of_text(Row& row, Text s) {
  std::string& out = row.buffer();
  for (char c : s) append_hex(out, c, kUpperHex);
  return row.keep(out);
}

/// NULL if the text has other characters. If a digit is missing, the first byte is 0, as in Flink.
std::optional<Text> unhex(Row& row, Text s) {
  std::string& out = row.buffer();
  if (s.size() % 2) out += '\0';
  for (size_t i = 0; i < s.size(); ++i) {
    const int digit = hex_digit(s[i]);
    if (digit < 0) return std::nullopt;
    if (s.size() % 2 && i == 0) continue;
    if ((s.size() - i) % 2 == 0)
      out += static_cast<char>(digit << 4);
    else
      out.back() = static_cast<char>(out.back() | digit);
  }
  return row.keep(out);
}

/// The bits of a negative number are those of a BIGINT.
template <int kBits>
Text digits_of(Row& row, int64_t v) {
  std::string& out = row.buffer();
  auto u = static_cast<uint64_t>(v);
  int shift = 64 - (64 % kBits ? 64 % kBits : kBits);
  while (shift > 0 && u >> shift == 0) shift -= kBits;
  for (; shift >= 0; shift -= kBits) out += kUpperHex[u >> shift & ((1u << kBits) - 1)];
  return row.keep(out);
}

}  // namespace

const std::vector<Function>& encoding_functions() {
  static const std::vector<Function> rows = {
      {.name = "HEX",
       .parameters = "BIGINT",
       .result = kString,
       .eval = each_row<digits_of<4>>,
       .text = "A number in hexadecimal digits.",
       .examples = {{"HEX(255)", "FF"}}},
      {.name = "HEX",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<hex_of_text>,
       .text = "The bytes of a text (UTF-8) in hexadecimal digits.",
       .examples = {{"HEX('ö')", "C3B6"}}},
      {.name = "UNHEX",
       .parameters = "STRING",
       .result = kBytes,
       .eval = each_row<unhex>,
       .text = "The `BYTES` that hexadecimal digits stand for; NULL if there is anything else in the text.",
       .examples = {{"CAST(UNHEX('C3B6') AS STRING)", "ö"}}},
      {.name = "BIN",
       .parameters = "BIGINT",
       .result = kString,
       .eval = each_row<digits_of<1>>,
       .text = "A number in binary digits.",
       .examples = {{"BIN(10)", "1010"}}},
      {.name = "TO_BASE64",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<to_base64>,
       .text = "The bytes of a text (UTF-8) in Base64.",
       .examples = {{"TO_BASE64('hello world')", "aGVsbG8gd29ybGQ="}}},
      {.name = "FROM_BASE64",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<from_base64>,
       .text = "The text that is written in Base64. Anything else fails the job.",
       .examples = {{"FROM_BASE64('aGVsbG8gd29ybGQ=')", "hello world"}}},
      {.name = "URL_ENCODE",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<url_encode>,
       .text = "Escapes a text for the query of a URL.",
       .examples = {{"URL_ENCODE('a b&c')", "a+b%26c"}}},
      {.name = "URL_DECODE",
       .parameters = "STRING",
       .result = kString,
       .eval = each_row<url_decode>,
       .text = "The reverse; NULL if an escape is wrong.",
       .examples = {{"URL_DECODE('a+b%26c')", "a b&c"}}},
      {.name = "PARSE_URL",
       .parameters = "STRING, STRING [, STRING]",
       .result = kString,
       .eval = each_row<parse_url>,
       .text = "A part of a URL: `HOST`, `PATH`, `QUERY`, `REF`, `PROTOCOL`, `FILE`, `AUTHORITY` or `USERINFO`; with "
               "`QUERY`, a third argument names a parameter.",
       .examples = {{"PARSE_URL('http://example.org/a?x=1&y=2', 'HOST')", "example.org"},
                    {"PARSE_URL('http://example.org/a?x=1&y=2', 'QUERY', 'y')", "2"}}},
  };
  return rows;
}

}  // namespace weir::processor
