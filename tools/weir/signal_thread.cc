#include "tools/weir/signal_thread.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <charconv>
#include <csignal>
#include <cstdio>

#include "base/text/diag.h"

namespace weir::main {
namespace {

constexpr int kWantsOutcome = 0x77656972;  // the value of a queued SIGHUP
constexpr int kOutcomeSignal = SIGURG;     // ignored by default, in case another process has got the sender's id

void send_outcome(const siginfo_t& request, bool succeeded) {
  if (request.si_code == SI_QUEUE && request.si_value.sival_int == kWantsOutcome && request.si_pid > 0)
    ::sigqueue(request.si_pid, kOutcomeSignal, {.sival_int = succeeded ? 1 : 0});
}

/// Operators send SIGQUIT to Kafka for a dump of its threads, and scripts send the last two after rotating logs.
sigset_t awaited_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2}) sigaddset(&set, signal);
  return set;
}

bool has_terminal() {
  const int fd = ::open("/dev/tty", O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  return fd >= 0 && ::close(fd) == 0;
}

bool started_by_nohup() {
  struct sigaction action {};
  return ::sigaction(SIGHUP, nullptr, &action) == 0 && action.sa_handler == SIG_IGN;
}

}  // namespace

void SignalThread::block() {
  const sigset_t set = awaited_signals();
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  // The write fails instead. Libraries write to sockets without MSG_NOSIGNAL, and the log may go to a pipe or to a file
  // under `ulimit -f`. ChildProcess restores the defaults.
  for (const int signal : {SIGPIPE, SIGXFSZ}) std::signal(signal, SIG_IGN);
}

SignalThread::SignalThread(io::Runtime& runtime, std::function<void()> stop, Reload reload) {
  const bool ends_with_terminal = has_terminal() && !started_by_nohup();
  thread_ = std::thread([this, &runtime, ends_with_terminal, stop = std::move(stop), reload = std::move(reload)] {
    const sigset_t set = awaited_signals();
    while (true) {
      siginfo_t info{};
      const int signal = ::sigwaitinfo(&set, &info);
      if (done_) return;
      if (signal == SIGINT || signal == SIGTERM || (signal == SIGHUP && ends_with_terminal && !has_terminal()))
        runtime.post(stop);
      else if (signal == SIGHUP)
        runtime.post([reload, info] { reload([info](bool succeeded) { send_outcome(info, succeeded); }); });
      else if (signal > 0)  // SIGCONT interrupts the wait
        WEIR_INFO("signal {} has no effect; SIGTERM stops this node, and SIGHUP reloads its files", signal);
    }
  });
}

SignalThread::~SignalThread() {
  done_ = true;
  ::pthread_kill(thread_.native_handle(), SIGINT);
  thread_.join();
}

int reload_process(std::string_view pid_text) {
  const auto fail = [&](const char* why) {
    fmt::print(stderr, "weir: process {} {}\n", pid_text, why);
    return 1;
  };
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, kOutcomeSignal);
  ::pthread_sigmask(SIG_BLOCK, &set, nullptr);
  pid_t pid = 0;
  const char* end = pid_text.data() + pid_text.size();
  if (std::from_chars(pid_text.data(), end, pid).ptr != end || pid <= 0 ||
      ::sigqueue(pid, SIGHUP, {.sival_int = kWantsOutcome}) != 0)
    return fail("does not exist, or belongs to another user");
  constexpr timespec kSecond{1, 0};
  for (int seconds = 0; seconds < 80 && ::kill(pid, 0) == 0; ++seconds) {  // systemd waits for 90 s
    if (siginfo_t info{}; ::sigtimedwait(&set, &info, &kSecond) > 0 && info.si_pid == pid)
      return info.si_value.sival_int == 1 ? 0 : fail("has failed to reload; its log says why");
  }
  return fail("has not finished its reload; see its log");
}

}  // namespace weir::main
