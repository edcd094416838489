#include "tools/admin/backup/lock.h"

#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include <fmt/format.h>

#include "base/util/clock.h"
#include "base/util/rng.h"
#include "tools/admin/backup/repository.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

constexpr size_t kLockBytesMax = 64 << 10;
constexpr std::string_view kReleasedLock = "released\n";

std::string first_line_of(const std::string& path) {
  std::ifstream file(path);
  std::string line;
  std::getline(file, line);
  return line;
}

/// Equal for processes that see each other's ids; "-" if it is unknown.
std::string process_space() {
  std::error_code error;
  const std::string boot = first_line_of("/proc/sys/kernel/random/boot_id");
  const std::string space = std::filesystem::read_symlink("/proc/self/ns/pid", error);
  return boot.empty() || error ? "-" : boot + "/" + space;
}

bool process_has_ended(const std::string& space, pid_t pid) {
  if (space == "-" || space != process_space() || pid <= 0) return false;
  return (::kill(pid, 0) != 0 && errno == ESRCH) ||
         first_line_of(fmt::format("/proc/{}/stat", pid)).find(") Z ") != std::string::npos;
}

}  // namespace

RepositoryLock::RepositoryLock(objects::Store& store)
    : store_(store),
      name_(fmt::format("locks/{:016x}.weir", system_random_seed())),
      text_(fmt::format("{} {} {}\n", ::getpid(), process_space(), first_line_of("/proc/sys/kernel/hostname"))) {}

RepositoryLock::~RepositoryLock() {
  if (written_ms_ != 0) (void)release(name_).ok();  // otherwise it expires
}

/// A store may allow writes and deny deletions.
Status RepositoryLock::release(const std::string& name) {
  return store_.remove(name) ? Status() : store_.put(name, kReleasedLock);
}

Status RepositoryLock::try_once() {
  TRY(store_.put(name_, text_));
  written_ms_ = wall_clock_ms();
  TRY_ASSIGN(const auto locks, store_.list("locks/"));
  const auto own = std::ranges::find(locks, name_, &objects::Object::name);
  if (own == locks.end())
    return manage::failed("the target does not list " + name_ + ", which was just written; use another store");
  taken_ms_ = own->modified;
  bool may_remove = true;
  for (const objects::Object& lock : locks) {
    if (lock.name == name_ || kind_of_object(lock.name) != ObjectKind::lock) continue;
    auto text = store_.get(lock.name, kLockBytesMax);
    if (text.code() == ErrorCode::malformed) text = std::string();  // it expires like any other
    if (text.code() == ErrorCode::not_found) continue;
    if (!text) return text.error();
    if (*text == kReleasedLock) {
      if (may_remove) may_remove = store_.remove(lock.name).ok();
      continue;
    }
    pid_t pid = 0;
    std::string space, host;
    std::istringstream(text->substr(0, 300)) >> pid >> space >> host;
    if (own->modified - lock.modified <= kExpiryMs && !process_has_ended(space, pid)) {
      return manage::failed(fmt::format("process {} on {} is creating or pruning backups in this target. Try again "
                                        "later; if it has died, {} expires after 5 minutes",
                                        pid, host, lock.name),
                            ErrorCode::already_exists);
    }
    TRY(release(lock.name));
  }
  return {};
}

Status RepositoryLock::take(int wait_ms) {
  for (const int64_t deadline = mono_clock_ms() + wait_ms;;) {
    Status taken = try_once();
    if (taken.code() != ErrorCode::already_exists) return taken;
    TRY(release(name_));
    written_ms_ = 0;
    if (mono_clock_ms() >= deadline) return taken;
    // Two that have seen each other must not come back at the same time.
    std::this_thread::sleep_for(std::chrono::milliseconds(100 + system_random_seed() % 900));
  }
}

Status RepositoryLock::renew(bool now) {
  // The wall clock also counts the time in which the machine was suspended.
  if (written_ms_ == 0 || (!now && std::abs(wall_clock_ms() - written_ms_) < kExpiryMs / 10)) return {};
  const auto text = store_.get(name_, kLockBytesMax);
  if (text ? *text == kReleasedLock : text.code() == ErrorCode::not_found)
    return manage::failed("this command has lost its lock " + name_ + "; run it again", ErrorCode::closed);
  if (!text) return text.error();
  written_ms_ = wall_clock_ms();
  return store_.put(name_, text_);
}

}  // namespace weir::backup
