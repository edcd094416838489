#include "base/text/secret_file.h"

#include "base/text/saved_text.h"

namespace weir {

Result<std::string> read_secret_file(const std::string& path) {
  const auto unusable = [](const char* why) { return Error(ErrorCode::not_found, "secret", why); };
  const Result<std::string> bytes = read_saved_bytes(path == "-" ? "./-" : path, 1 << 20);
  if (!bytes) return unusable(bytes.code() == ErrorCode::not_found ? "cannot be read on this node" : "is over 1 MiB");
  const std::string text = clean_text(*bytes);
  if (text.empty()) return unusable("is empty; write the secret on its first line");
  return text.substr(0, text.find('\n'));
}

}  // namespace weir
