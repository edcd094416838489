// All that the tools ask of the machine: clocks, threads and sockets. The linker sends these calls here (--wrap), so
// the test runs the code that is shipped. CMakeLists.txt takes the list of symbols from this file.
#include <poll.h>
#include <pthread.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>

#include "base/util/check.h"
#include "tests/tools/model/blocking_socket.h"

/// Declares fake_NAME, which gets the calls of the symbol, and real_NAME, which is the original.
#define WEIR_WRAP(symbol, Result, name, ...)             \
  Result real_##name(__VA_ARGS__) asm("__real_" symbol); \
  Result fake_##name(__VA_ARGS__) asm("__wrap_" symbol)

namespace weir::model {

/// What libstdc++ hands to a new thread. It has the layout of std::thread::_State, which is private.
struct ThreadBody {
  virtual ~ThreadBody() = default;
  virtual void run() = 0;
};
using SteadyTime = std::chrono::steady_clock::time_point;
using SystemTime = std::chrono::system_clock::time_point;
using Lock = std::unique_lock<std::mutex>;

// clang-format off
WEIR_WRAP("_ZNSt6chrono3_V212steady_clock3nowEv", SteadyTime, steady_now);
WEIR_WRAP("_ZNSt6chrono3_V212system_clock3nowEv", SystemTime, system_now);
WEIR_WRAP("nanosleep", int, sleep, const timespec*, timespec*);
WEIR_WRAP("_ZNSt6thread15_M_start_threadESt10unique_ptrINS_6_StateESt14default_deleteIS1_EEPFvvE", void, start_thread,
          std::thread*, std::unique_ptr<ThreadBody>, void (*)());
WEIR_WRAP("_ZNSt6thread6detachEv", void, detach, std::thread*);
WEIR_WRAP("_ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE", void, wait, std::condition_variable*, Lock&);
WEIR_WRAP("pthread_cond_clockwait", int, wait_until, pthread_cond_t*, pthread_mutex_t*, clockid_t, const timespec*);
WEIR_WRAP("pthread_cond_timedwait", int, wait_until_wall, pthread_cond_t*, pthread_mutex_t*, const timespec*);
WEIR_WRAP("_ZNSt18condition_variable10notify_allEv", void, notify_all, std::condition_variable*);
WEIR_WRAP("_ZN4weir3tls14connect_socketERKNSt7__cxx1112basic_stringIcSt11char_traitsIcESaIcEEEti", Result<int>, connect,
          const std::string&, uint16_t, int);
WEIR_WRAP("send", ssize_t, send, int, const void*, size_t, int);
WEIR_WRAP("recv", ssize_t, recv, int, void*, size_t, int);
WEIR_WRAP("poll", int, poll, pollfd*, nfds_t, int);
WEIR_WRAP("close", int, close, int);
// clang-format on

namespace {

std::map<int, std::shared_ptr<BlockingSocket>> g_sockets;
int g_next_descriptor = 1 << 30;  // above all real ones

Fibers& simulation() {
  CHECK(Fibers::active() != nullptr, "this program has threads and sockets only within a simulation");
  return *Fibers::active();
}

Duration duration_of(const timespec& time) { return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec); }

}  // namespace

SteadyTime fake_steady_now() {
  return Fibers::active() ? SteadyTime(Duration(simulation().world().now().ns)) : real_steady_now();
}

/// All machines of a history have the same wall clock.
SystemTime fake_system_now() {
  if (!Fibers::active()) return real_system_now();
  return SystemTime(std::chrono::milliseconds(simulation().world().node(0).wall()));
}

int fake_sleep(const timespec* time, timespec*) {
  simulation().sleep(duration_of(*time));
  return 0;
}

/// The thread object stays empty, as if it had been detached at once.
void fake_start_thread(std::thread*, std::unique_ptr<ThreadBody> body, void (*)()) {
  simulation().spawn(simulation().process(), [shared = std::shared_ptr(std::move(body))] { shared->run(); });
}

void fake_detach(std::thread*) {}

void fake_wait(std::condition_variable* condition, Lock& lock) {
  lock.unlock();
  simulation().wait(condition->native_handle());
  lock.lock();
}

/// Its callers look at the clock to see whether the time is over.
int fake_wait_until(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t, const timespec* deadline) {
  ::pthread_mutex_unlock(mutex);
  simulation().wait(condition, MonoTime{} + duration_of(*deadline));
  return ::pthread_mutex_lock(mutex);
}

/// libstdc++ takes this instead if it was built for a glibc before 2.30, as that of conda-forge is.
int fake_wait_until_wall(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* deadline) {
  const Duration left = duration_of(*deadline) - fake_system_now().time_since_epoch();
  ::pthread_mutex_unlock(mutex);
  simulation().wait(condition, simulation().world().now() + left);
  return ::pthread_mutex_lock(mutex);
}

void fake_notify_all(std::condition_variable* condition) {
  if (Fibers::active()) simulation().notify(condition->native_handle());
}

Result<int> fake_connect(const std::string& host, uint16_t port, int timeout_ms) {
  const auto socket = std::make_shared<BlockingSocket>(simulation());
  if (!socket->connect({host, port}, std::chrono::milliseconds(timeout_ms)))
    return Error(ErrorCode::connection_failed, "socket", "connection refused");
  g_sockets[g_next_descriptor] = socket;
  return g_next_descriptor++;
}

ssize_t fake_send(int descriptor, const void* bytes, size_t size, int flags) {
  BlockingSocket& socket = *g_sockets.at(descriptor);
  if (socket.ended()) {
    errno = EPIPE;
    return -1;
  }
  socket.write({static_cast<const uint8_t*>(bytes), size}, (flags & MSG_MORE) != 0);
  return static_cast<ssize_t>(size);
}

ssize_t fake_recv(int descriptor, void* into, size_t size, int) {
  BlockingSocket& socket = *g_sockets.at(descriptor);
  const size_t count = socket.read({static_cast<uint8_t*>(into), size});
  if (count > 0 || socket.ended()) return static_cast<ssize_t>(count);
  errno = EAGAIN;
  return -1;
}

int fake_poll(pollfd* wanted, nfds_t count, int timeout_ms) {
  CHECK(count == 1 && wanted->events == POLLIN, "a client waits only for the input of one socket");
  return g_sockets.at(wanted->fd)->await_input(std::chrono::milliseconds(timeout_ms)) ? 1 : 0;
}

int fake_close(int descriptor) {
  const auto socket = g_sockets.extract(descriptor);
  if (!socket) return real_close(descriptor);
  socket.mapped()->close();
  return 0;
}

}  // namespace weir::model
