#include "base/objects/spool.h"

#include <fcntl.h>

#include <cstdlib>
#include <filesystem>
#include <utility>

namespace weir::objects {

constexpr int64_t kSpoolBlockBytes = 1 << 20;  // the unused end of a block is a hole in the file

Status Spool::open() {
  std::error_code ignored;
  if (folder_.empty()) folder_ = std::filesystem::temp_directory_path(ignored);
  std::filesystem::create_directories(folder_, ignored);
  std::string path = folder_ + "/spool-XXXXXX";
  if (!file_.reset(::mkostemp(path.data(), O_CLOEXEC))) return system_error(folder_);
  ::unlink(path.c_str());
  return {};
}

Status Spool::write(const std::string& name, int64_t position, std::string_view bytes) {
  if (file_.get() < 0) TRY(open());
  std::vector<int64_t>& blocks = blocks_[name];
  while (!bytes.empty()) {
    const auto block = static_cast<size_t>(position / kSpoolBlockBytes);
    if (block == blocks.size()) {
      if (free_blocks_.empty()) free_blocks_.push_back(std::exchange(end_, end_ + kSpoolBlockBytes));
      blocks.push_back(free_blocks_.back());
      free_blocks_.pop_back();
    }
    const int64_t within = position % kSpoolBlockBytes;
    const std::string_view piece = bytes.substr(0, static_cast<size_t>(kSpoolBlockBytes - within));
    if (!file_.write_at(blocks[block] + within, piece)) return system_error(folder_);
    position += std::ssize(piece);
    bytes.remove_prefix(piece.size());
  }
  return {};
}

Result<std::string> Spool::read(const std::string& name, int64_t position, int64_t bytes) const {
  const std::vector<int64_t>& blocks = blocks_.at(name);
  std::string out(static_cast<size_t>(bytes), '\0');
  for (int64_t done = 0; done < bytes;) {
    const int64_t at = position + done, within = at % kSpoolBlockBytes;
    const ssize_t n = ::pread(file_.get(), out.data() + done,
                              static_cast<size_t>(std::min(bytes - done, kSpoolBlockBytes - within)),
                              blocks.at(static_cast<size_t>(at / kSpoolBlockBytes)) + within);
    if (n <= 0) return system_error(folder_);
    done += n;
  }
  return out;
}

void Spool::remove(const std::string& name) {
  for (const int64_t block : blocks_[name]) {
    ::fallocate(file_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, block, kSpoolBlockBytes);
    free_blocks_.push_back(block);
  }
  blocks_.erase(name);
}

}  // namespace weir::objects
