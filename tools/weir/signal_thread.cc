#include "tools/weir/signal_thread.h"

#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>

#include <csignal>

#include "base/util/diag.h"

namespace weir::main {
namespace {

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

SignalThread::SignalThread(io::Runtime& runtime, std::function<void()> stop, std::function<void()> reload) {
  const bool ends_with_terminal = has_terminal() && !started_by_nohup();
  thread_ = std::thread([this, &runtime, ends_with_terminal, stop = std::move(stop), reload = std::move(reload)] {
    const sigset_t set = awaited_signals();
    for (int signal = 0; ::sigwait(&set, &signal) == 0 && !done_;) {
      if (signal == SIGHUP)
        runtime.post(ends_with_terminal && !has_terminal() ? stop : reload);
      else if (signal == SIGINT || signal == SIGTERM)
        runtime.post(stop);
      else
        WEIR_INFO("signal {} has no effect; SIGTERM stops this node, and SIGHUP reloads its files", signal);
    }
  });
}

SignalThread::~SignalThread() {
  done_ = true;
  ::pthread_kill(thread_.native_handle(), SIGINT);
  thread_.join();
}

}  // namespace weir::main
