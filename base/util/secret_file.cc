#include "base/util/secret_file.h"

#include <fstream>

namespace weir {

Result<std::string> read_secret_file(const std::string& path) {
  const auto unusable = [](const char* why) { return Error(ErrorCode::not_found, "secret", why); };
  std::ifstream in(path);
  std::string line;
  if (!std::getline(in, line) && !in.eof()) return unusable("cannot be read on this node");
  if (line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff")) return unusable("is in UTF-16; save it as UTF-8");
  if (in.eof() && line.empty()) return unusable("is empty; write the secret on its first line");
  if (line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);
  if (line.ends_with('\r')) line.pop_back();
  return line;
}

}  // namespace weir
