#include "tools/weir/loop_watchdog.h"

#include <arpa/inet.h>
#include <dirent.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <fstream>
#include <string>

#include "base/util/clock.h"
#include "base/util/diag.h"

namespace weir::main {

namespace {

/// Whether a thread of this process is in uninterruptible sleep, the state in which it waits for a disk. A loop that is
/// merely short of CPU is not.
bool waits_for_disk(int thread_id) {
  std::ifstream file("/proc/self/task/" + std::to_string(thread_id) + "/stat");
  std::string text;
  std::getline(file, text);
  const size_t name_end = text.rfind(')');
  return name_end != std::string::npos && text.size() > name_end + 2 && text[name_end + 2] == 'D';
}

uint16_t local_port(int fd) {
  sockaddr_storage at{};
  socklen_t size = sizeof at;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&at), &size) != 0) return 0;
  if (at.ss_family == AF_INET) return ntohs(reinterpret_cast<sockaddr_in*>(&at)->sin_port);
  if (at.ss_family == AF_INET6) return ntohs(reinterpret_cast<sockaddr_in6*>(&at)->sin6_port);
  return 0;
}

/// Shuts down the connections accepted at these ports; returns how many. The loop finds them closed when it continues.
int end_connections(const std::vector<uint16_t>& ports) {
  int ended = 0;
  DIR* dir = ::opendir("/proc/self/fd");
  if (dir == nullptr) return 0;
  while (const dirent* entry = ::readdir(dir)) {
    const int fd = std::atoi(entry->d_name);
    int listens = 1;
    socklen_t size = sizeof listens;
    if (fd == 0 || ::getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &size) != 0 || listens != 0) continue;
    if (std::find(ports.begin(), ports.end(), local_port(fd)) == ports.end()) continue;
    ended += ::shutdown(fd, SHUT_RDWR) == 0;
  }
  ::closedir(dir);
  return ended;
}

}  // namespace

LoopWatchdog::LoopWatchdog(io::Runtime& runtime, std::vector<uint16_t> ports, Duration limit)
    : runtime_(runtime), ports_(std::move(ports)), interval_(limit / 3), pulse_(limit, interval_), thread_([this] {
        watch();
      }) {}

LoopWatchdog::~LoopWatchdog() {
  stop_.release();
  thread_.join();
}

void LoopWatchdog::watch() {
  uint64_t asked_at = UINT64_MAX;
  while (!stop_.try_acquire_for(interval_)) {
    const uint64_t turns = shared_->turns;
    // One task at a time, so that they do not pile up in a loop that is stuck.
    if (std::exchange(asked_at, turns) != turns) {
      runtime_.post([shared = shared_] {
        shared->thread_id = ::gettid();
        ++shared->turns;
      });
    }
    look();
  }
}

void LoopWatchdog::look() {
  const MonoTime now = mono_clock();
  const Duration silent = pulse_.silent(now);
  const LoopPulse::Verdict verdict = pulse_.step(shared_->turns, now);
  if (verdict == LoopPulse::Verdict::back) WEIR_WARN("the event loop turns again after {} ms", silent / 1ms);
  if (verdict != LoopPulse::Verdict::stopped && verdict != LoopPulse::Verdict::still_stopped) return;
  if (!waits_for_disk(shared_->thread_id)) return;
  const int ended = end_connections(ports_);
  if (ended > 0 || verdict == LoopPulse::Verdict::stopped)
    WEIR_ERROR(
        "the disk does not answer: a file call has held up this node for {} ms. Others lead its partitions meanwhile; "
        "{} connections are closed, so that their clients look for the new leaders",
        silent / 1ms, ended);
}

}  // namespace weir::main
