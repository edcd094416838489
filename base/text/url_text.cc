#include "base/text/url_text.h"

#include <algorithm>

#include "base/text/hex.h"

namespace weir {

SchemeAndRest split_scheme(std::string_view text) {
  constexpr std::string_view kMark = "://";
  const size_t at = text.find(kMark);
  if (at == std::string_view::npos) return {"", text};
  return {text.substr(0, at), text.substr(at + kMark.size())};
}

std::string url_encoded(std::string_view text) {
  constexpr std::string_view kUnreserved = "-._~";
  std::string out;
  for (const char c : text) {
    const bool alphanumeric = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
    if (alphanumeric || kUnreserved.find(c) != std::string_view::npos) {
      out += c;
    } else {
      append_hex(out += '%', c, kUpperHex);
    }
  }
  return out;
}

std::string path_decode(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    if (const auto byte = text[i] == '%' ? hex_byte(text.substr(i + 1)) : std::nullopt) {
      out += *byte;
      i += 2;
    } else {
      out += text[i];
    }
  }
  return out;
}

std::string query_decode(std::string_view text) {
  std::string spaced(text);
  std::replace(spaced.begin(), spaced.end(), '+', ' ');
  return path_decode(spaced);
}

QueryParameters query_parameters(std::string_view query) {
  QueryParameters out;
  while (!query.empty()) {
    const std::string_view pair = query.substr(0, query.find('&'));
    query.remove_prefix(std::min(pair.size() + 1, query.size()));
    const size_t equals = std::min(pair.find('='), pair.size());
    std::string name = query_decode(pair.substr(0, equals));
    if (!name.empty()) out.emplace_back(std::move(name), query_decode(pair.substr(std::min(equals + 1, pair.size()))));
  }
  return out;
}

std::string query_value(std::string_view query, std::string_view name) {
  for (auto& [key, value] : query_parameters(query))
    if (key == name) return std::move(value);
  return {};
}

}  // namespace weir
