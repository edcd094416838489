#include "tools/cluster/client_files.h"

#include <stdlib.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include <fmt/format.h>

#include "base/auth/scram.h"
#include "base/text/base64.h"
#include "base/text/utf8.h"
#include "tools/cluster/local_cluster.h"

namespace weir::cluster {
namespace {

std::string jaas_string(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + '"';
}

}  // namespace

std::string new_password() {
  std::string text = base64_of(auth::secret_bytes(96));
  std::erase_if(text, [](char c) { return c == '+' || c == '/'; });
  return text.substr(0, 24);
}

std::string scram_login(std::string_view user, std::string_view password) {
  return fmt::format("org.apache.kafka.common.security.scram.ScramLoginModule required username={} password={};",
                     jaas_string(user), jaas_string(password));
}

std::string java_properties(const Settings& settings) {
  const std::string text = with_settings("", settings);
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const size_t length = utf8_length(std::string_view(text).substr(at));
    if (length <= 1) {
      out += text[at++];
      continue;
    }
    uint32_t point = static_cast<uint8_t>(text[at]) & (0x7FU >> length);
    for (size_t i = 1; i < length; ++i) point = point << 6 | (static_cast<uint8_t>(text[at + i]) & 0x3FU);
    at += length;
    if (point >= 0x10000) {
      out += fmt::format("\\u{:04x}", 0xD800 + ((point - 0x10000) >> 10));
      point = 0xDC00 + (point & 0x3FF);
    }
    out += fmt::format("\\u{:04x}", point);
  }
  return out;
}

Status write_private_file(const std::filesystem::path& path, std::string_view text) {
  std::string draft = path.string() + ".XXXXXX";
  const int fd = ::mkstemp(draft.data());
  bool written = fd >= 0;
  if (written) {
    errno = ENOSPC;  // for a short write
    written = std::cmp_equal(::write(fd, text.data(), text.size()), text.size()) && ::fsync(fd) == 0 &&
              ::rename(draft.c_str(), path.c_str()) == 0;
  }
  const int code = errno;
  if (fd >= 0) ::close(fd);
  if (written) return {};
  if (fd >= 0) ::unlink(draft.c_str());
  return Error::complete(ErrorCode::io_error, "local cluster",
                         fmt::format("{} cannot be written: {}", path.string(), std::generic_category().message(code)));
}

}  // namespace weir::cluster
