#include "tools/drill/small_disk.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/io/child_process.h"

namespace weir::drill {
namespace {

using namespace std::chrono_literals;
namespace fs = std::filesystem;

/// Runs a program and waits for it. Errors: it cannot be started, or its exit code is not 0.
Status run(const std::vector<std::string>& words) {
  const auto child = spawn(words, {.output = SpawnOptions::kDevNull, .errors = SpawnOptions::kDevNull});
  if (!child) return Error::complete(ErrorCode::io_error, "drill", words[0] + ": " + child.error().detail);
  if (wait_for_exit(*child) == 0) return {};
  return Error::complete(ErrorCode::io_error, "drill",
                         fmt::format("`{}` fails; a disk of its own needs mkfs.ext4, mount and a free loop device",
                                     fmt::format("{} … {}", words.front(), words.back())));
}

}  // namespace

Result<std::unique_ptr<SmallDisk>> SmallDisk::open(const fs::path& folder, int mib) {
  if (::geteuid() != 0) {
    return Error::complete(
        ErrorCode::permission_denied, "drill",
        "this drill gives a node a small disk of its own, and only root may mount one; run it with sudo");
  }
  const fs::path image = folder / "disk.img", mount_point = folder / "disk";
  const int fd = ::open(image.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  const bool sized = fd >= 0 && ::ftruncate(fd, off_t{mib} << 20) == 0;
  if (fd >= 0) ::close(fd);
  if (!sized)
    return Error::complete(ErrorCode::io_error, "drill", fmt::format("{}: {}", image.string(), std::strerror(errno)));
  TRY(run({"mkfs.ext4", "-q", "-F", "-m", "0", "-E", "lazy_itable_init=0,lazy_journal_init=0", image.string()}));
  std::error_code code;
  fs::create_directory(mount_point, code);
  TRY(run({"mount", "-o", "loop", image.string(), mount_point.string()}));
  std::unique_ptr<SmallDisk> disk(new SmallDisk(mount_point));
  disk->fd_ = ::open(mount_point.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  return disk;
}

SmallDisk::~SmallDisk() {
  speed_up();
  if (fd_ >= 0) ::close(fd_);
  for (int i = 0; i < 50 && !run({"umount", mount_point_.string()}); ++i) std::this_thread::sleep_for(100ms);
}

Status SmallDisk::fill() {
  const fs::path path = mount_point_ / "filler";
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0)
    return Error::complete(ErrorCode::io_error, "drill", fmt::format("{}: {}", path.string(), std::strerror(errno)));
  // Allocate smaller and smaller pieces, so that even the gaps between the file system's own blocks are filled.
  off_t end = 0;
  for (off_t piece = off_t{64} << 20; piece >= 4096; piece /= 2) {
    while (::posix_fallocate(fd, end, piece) == 0) end += piece;
  }
  ::close(fd);
  return {};
}

void SmallDisk::make_room() {
  std::error_code none;
  fs::remove(mount_point_ / "filler", none);
}

Status SmallDisk::slow_down() {
  if (::ioctl(fd_, FIFREEZE, 0) != 0)
    return Error::complete(ErrorCode::io_error, "drill",
                           fmt::format("the disk cannot be slowed: {}", std::strerror(errno)));
  slow_ = true;
  thread_ = std::thread([this] { stutter(); });
  return {};
}

void SmallDisk::stutter() {
  for (;;) {
    std::this_thread::sleep_for(200ms);
    ::ioctl(fd_, FITHAW, 0);
    std::this_thread::sleep_for(20ms);
    if (!slow_ || ::ioctl(fd_, FIFREEZE, 0) != 0) return;
  }
}

void SmallDisk::speed_up() {
  slow_ = false;
  if (thread_.joinable()) thread_.join();
}

}  // namespace weir::drill
