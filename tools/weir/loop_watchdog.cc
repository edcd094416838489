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
#include <sstream>
#include <string>
#include <utility>

#include "base/text/diag.h"
#include "base/util/clock.h"

namespace weir::main {

namespace {

struct ThreadState {
  char letter = '?';  // R while it runs or waits for a processor, and D while it waits for a disk
  Duration cpu_time{};
};

ThreadState state_of_thread(int thread_id) {
  std::ifstream file("/proc/self/task/" + std::to_string(thread_id) + "/stat");
  std::string text;
  std::getline(file, text);
  // In proc_pid_stat(5), the state follows the name, and the two times come ten fields later.
  std::istringstream fields(text.substr(text.rfind(')') + 1));
  ThreadState state;
  fields >> state.letter;
  for (int skipped = 0; skipped < 10; ++skipped) fields >> text;
  int64_t user_ticks = 0, system_ticks = 0;
  fields >> user_ticks >> system_ticks;
  state.cpu_time = Duration(1s) / ::sysconf(_SC_CLK_TCK) * (user_ticks + system_ticks);
  return state;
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

LoopWatchdog::LoopWatchdog(Options options)
    : options_(std::move(options)),
      interval_(std::min<Duration>(options_.disk_limit / 3, 1s)),
      pulse_(options_.disk_limit, interval_),
      thread_([this] { watch(); }) {}

LoopWatchdog::~LoopWatchdog() {
  stop_.release();
  thread_.join();
}

void LoopWatchdog::watch() {
  std::vector<Watched> loops(options_.loops.size());
  bool was_stuck = false;
  while (!stop_.try_acquire_for(interval_)) {
    for (size_t i = 0; i < loops.size(); ++i) ask(*options_.loops[i], loops[i]);
    look_at_disk(*loops.front().shared);
    const bool stuck = std::ranges::any_of(loops, &LoopStall::is_stuck, &Watched::stall);
    if (stuck == std::exchange(was_stuck, stuck)) continue;
    options_.on_stuck(stuck);  // before the log line, whose output may be what blocks the loop
    if (stuck)
      WEIR_ERROR("an event loop has been stuck for {} s, so /healthz fails; check the disk, and restart this node",
                 LoopStall::kLimit / 1s);
  }
}

void LoopWatchdog::ask(io::Runtime& runtime, Watched& loop) const {
  const uint64_t turns = loop.shared->turns;
  // One task at a time, so that they do not pile up in a loop that is stuck.
  if (std::exchange(loop.asked_at, turns) == turns) {
    const ThreadState thread = state_of_thread(loop.shared->thread_id);
    loop.stall.add(interval_, thread.letter == 'R', thread.cpu_time);
    return;
  }
  loop.stall = {};
  runtime.post([shared = loop.shared] {
    shared->thread_id = ::gettid();
    ++shared->turns;
  });
}

void LoopWatchdog::look_at_disk(const Shared& loop) {
  const MonoTime now = mono_clock();
  const Duration silent = pulse_.silent(now);
  const LoopPulse::Verdict verdict = pulse_.step(loop.turns, now);
  if (verdict == LoopPulse::Verdict::back) WEIR_WARN("the event loop turns again after {} ms", silent / 1ms);
  if (verdict != LoopPulse::Verdict::stopped && verdict != LoopPulse::Verdict::still_stopped) return;
  if (state_of_thread(loop.thread_id).letter != 'D') return;
  const bool replaceable = replaceable_;
  const int ended = replaceable ? end_connections(options_.ports) : 0;
  if (ended == 0 && verdict != LoopPulse::Verdict::stopped) return;
  WEIR_ERROR("the disk does not answer: a file call has held up this node for {} ms. {}", silent / 1ms,
             replaceable ? fmt::format("Others lead its partitions meanwhile; {} connections are closed, so that their "
                                       "clients look for the new leaders",
                                       ended)
                         : "No other node can take over, so its clients wait; check the disk");
}

}  // namespace weir::main
