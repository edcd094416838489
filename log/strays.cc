#include "log/strays.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "base/util/diag.h"

namespace weir::log {

Result<std::string> stray_path(io::Disk& disk, const std::string& dir) {
  // A file's name has at most 255 bytes. A longer one loses its middle, so that the partition's number stays.
  constexpr size_t kHead = 200;
  constexpr size_t kTail = 30;
  std::string stem = dir;
  const size_t name = dir.rfind('/') + 1;
  if (dir.size() - name > kHead + kTail) stem.erase(name + kHead, dir.size() - name - kHead - kTail);
  for (uint64_t number = 1;; ++number) {
    std::string path = fmt::format("{}.{}-stray", stem, number);
    TRY_ASSIGN(const bool taken, disk.exists(path));
    if (!taken) return path;
  }
}

Status set_directory_aside(io::Disk& disk, const std::string& dir, std::string_view why) {
  TRY_ASSIGN(const std::string to, stray_path(disk, dir));
  TRY(disk.rename(dir, to));
  WEIR_WARN("{} is set aside as {}, because {}. {}", dir, to, why, kStrayAdvice);
  return {};
}

Status copy_aside(io::Disk& disk, io::FileId file, FilePos from, FilePos end, const std::string& path) {
  constexpr uint64_t kPiece = 1U << 20U;
  TRY_ASSIGN(const io::FileId copy, disk.open(path, io::OpenMode::read_write));
  const auto fill = [&]() -> Status {
    for (FilePos at = from; at < end; at += kPiece) {
      std::vector<uint8_t> piece(std::min(kPiece, end - at));
      TRY(disk.read_now(file, at, piece));
      TRY(disk.write_now(copy, at - from, piece));
    }
    return disk.sync_now(copy);
  };
  Status filled = fill();
  disk.close(copy);
  if (!filled) (void)disk.remove(path).ok();  // the original is whole, and the next start needs the room
  return filled;
}

std::optional<Uuid> topic_of_directory(io::Disk& disk, const std::string& dir) {
  constexpr std::string_view kKey = "topic_id: ";
  const auto bytes = disk.read_file(dir + "/partition.metadata");
  const std::string_view text = bytes ? as_string(*bytes) : std::string_view();
  const size_t key = text.find(kKey);
  if (key == std::string_view::npos) return std::nullopt;
  const std::string_view value = text.substr(key + kKey.size());
  const auto id = Uuid::parse(value.substr(0, value.find('\n')));
  return id ? std::optional(*id) : std::nullopt;
}

bool is_other_topic(const Uuid& named, const Uuid& id) {
  size_t differing = 0;
  for (size_t i = 0; i < id.bytes.size(); ++i) differing += named.bytes.at(i) != id.bytes.at(i) ? 1 : 0;
  return differing > id.bytes.size() / 4;
}

}  // namespace weir::log
