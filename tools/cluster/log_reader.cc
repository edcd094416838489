#include "tools/cluster/log_reader.h"

#include <algorithm>
#include <utility>

namespace weir::cluster {

LogReader::LogReader(std::filesystem::path path, std::optional<int64_t> lines) : path_(std::move(path)) {
  if (!lines) return;
  std::ifstream file(path_, std::ios::ate);
  std::string block;
  int64_t breaks = 0;
  for (std::streamoff end = file.tellg(); end > 0; end -= std::ssize(block)) {
    block.resize(static_cast<size_t>(std::min<std::streamoff>(end, 1 << 16)));
    file.seekg(end - std::ssize(block)).read(block.data(), std::ssize(block));
    for (size_t i = block.size(); i > 0; --i) {
      if (block[i - 1] != '\n' || breaks++ < *lines) continue;
      position_ = static_cast<uintmax_t>(end) - block.size() + i;
      return;
    }
  }
}

std::optional<std::string> LogReader::next_line() {
  if (!file_.is_open()) {
    if (std::error_code missing; std::filesystem::file_size(path_, missing) < position_) position_ = 0;
    file_.open(path_);
    file_.seekg(static_cast<std::streamoff>(position_));
  }
  std::string line;
  if (std::getline(file_, line) && !file_.eof()) {
    position_ += line.size() + 1;
    return line;
  }
  file_.close();
  return std::nullopt;
}

}  // namespace weir::cluster
