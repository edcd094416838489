#pragma once
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>

namespace weir::cluster {

/// Reads the lines of a file that grows. The file may be missing at first, and may be emptied or replaced later.
class LogReader {
 public:
  /// Begins with the last `lines` lines, or with the first.
  LogReader(std::filesystem::path path, std::optional<int64_t> lines);

  /// The next complete line, without its line break; nullopt if there is none yet.
  std::optional<std::string> next_line();

 private:
  std::filesystem::path path_;
  std::ifstream file_;  // closed at its end, so that the next call finds a replacement
  uintmax_t position_ = 0;
};

}  // namespace weir::cluster
