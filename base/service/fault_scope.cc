#include "base/service/fault_scope.h"

#include <pthread.h>
#include <semaphore.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstring>
#include <mutex>
#include <vector>

#include <fmt/format.h>

#include "base/util/contain.h"
#include "base/util/long_step.h"

namespace weir::service {

void (*g_inject_fault)(const FaultScope&) = nullptr;

namespace {

constexpr const char* kStepTooLong = "one step of it took more CPU time than weir.service.step.max.ms allows";

/// What a thread works on. The thread writes it, and find_culprit() reads it.
struct ThreadWork {
  ThreadWork();
  ~ThreadWork();
  std::mutex mutex;
  FaultScope* scope = nullptr;
  uint64_t pieces = 0;  // Grows whenever a piece of work begins or ends.
  std::atomic<int> signal{0};
  const pid_t thread = ::gettid();
  clockid_t cpu_clock{};
  std::unique_ptr<char[]> signal_stack;  // the crash may be a stack overflow
  uint64_t seen_pieces = 0;              // by find_culprit(), which also noted the CPU time then
  Duration seen_cpu{};
};

struct WorkingThreads {
  WorkingThreads() { ::sem_init(&crashed, 0, 0); }
  std::mutex mutex;
  std::vector<ThreadWork*> all;
  sem_t crashed{};
  std::atomic<pid_t> loop_thread{0};  // 0: crashes are not traced
};
WorkingThreads& working_threads() {
  static auto* const threads = new WorkingThreads;  // threads may end after the statics
  return *threads;
}

thread_local ThreadWork* t_work = nullptr;  // for the signal handler, which must not construct one

ThreadWork::ThreadWork() {
  ::pthread_getcpuclockid(::pthread_self(), &cpu_clock);
  WorkingThreads& threads = working_threads();
  if (threads.loop_thread != 0) {
    constexpr size_t kBytes = 64 << 10;
    signal_stack = std::make_unique_for_overwrite<char[]>(kBytes);  // untouched, it takes no memory
    const stack_t stack{signal_stack.get(), 0, kBytes};
    ::sigaltstack(&stack, nullptr);
  }
  const std::lock_guard lock(threads.mutex);
  threads.all.push_back(t_work = this);
}

ThreadWork::~ThreadWork() {
  const stack_t none{nullptr, SS_DISABLE, 0};
  if (signal_stack) ::sigaltstack(&none, nullptr);
  const std::lock_guard lock(working_threads().mutex);
  std::erase(working_threads().all, std::exchange(t_work, nullptr));
}

/// While it lives, this thread works for the scope.
class PieceOfWork {
 public:
  explicit PieceOfWork(FaultScope& scope) : outer_(change_to(&scope)) {}
  ~PieceOfWork() { change_to(outer_); }

 private:
  static FaultScope* change_to(FaultScope* scope) {
    thread_local ThreadWork work;
    const std::lock_guard lock(work.mutex);
    ++work.pieces;
    t_step_overdue = scope ? &scope->overdue : nullptr;
    t_memory_account = scope ? scope->memory() : nullptr;
    return std::exchange(work.scope, scope);
  }
  FaultScope* outer_;
};

void on_crash(int signal) {
  if (t_work && t_work->scope) {
    if (::gettid() != working_threads().loop_thread) {
      t_work->signal = signal;
      ::sem_post(&working_threads().crashed);
      for (;;) ::pause();
    }
    for (const char* text : {"weir: crashed while working for ", t_work->scope->name().c_str(),
                             "; if that happens again, start with --safe-mode and remove it\n"})
      if (::write(STDERR_FILENO, text, std::strlen(text)) < 0) break;
  }
  (void)std::signal(signal, SIG_DFL);
  (void)std::raise(signal);
}

class ScopedRuntime final : public io::Runtime {
 public:
  ScopedRuntime(io::Runtime& inner, std::shared_ptr<FaultScope> scope) : inner_(inner), scope_(std::move(scope)) {}
  void defer(std::function<void()> task) override { inner_.defer(wrap(std::move(task))); }
  void post(std::function<void()> task) override { inner_.post(wrap(std::move(task))); }
  void arm(io::Timer& timer, MonoTime due) override {
    timer.set_scope(scope_);
    inner_.arm(timer, due);
  }
  void disarm(io::Timer& timer) override { inner_.disarm(timer); }
  io::Disk& disk() override { return inner_.disk(); }
  io::Net& net() override { return inner_.net(); }
  Random& random() override { return inner_.random(); }
  MonoTime now() const override { return inner_.now(); }
  WallMillis wall_now() const override { return inner_.wall_now(); }
  NodeClock& clock() const override { return inner_.clock(); }
  void run() override { inner_.run(); }
  void stop() override { inner_.stop(); }
  void note(const char* what) override { inner_.note(what); }
  uint64_t stalls() const override { return inner_.stalls(); }
  std::string_view backend() const override { return inner_.backend(); }

 private:
  std::function<void()> wrap(std::function<void()> task) const {
    return [scope = scope_, task = std::move(task)] { scope->run(task); };
  }
  io::Runtime& inner_;
  const std::shared_ptr<FaultScope> scope_;
};

class ScopedPool final : public io::WorkerPool {
 public:
  ScopedPool(io::WorkerPool& inner, std::shared_ptr<FaultScope> scope) : inner_(inner), scope_(std::move(scope)) {}
  void run(size_t count, const std::function<void(size_t)>& task) override {
    inner_.run(count, [&](size_t i) {
      const PieceOfWork piece(*scope_);
      task(i);
    });
  }

 private:
  io::WorkerPool& inner_;
  const std::shared_ptr<FaultScope> scope_;
};

}  // namespace

std::shared_ptr<FaultScope> FaultScope::make(io::Runtime& loop, std::string name, Fail fail) {
  return std::shared_ptr<FaultScope>(new FaultScope(loop, std::move(name), std::move(fail)));
}

std::shared_ptr<FaultScope> FaultScope::make(io::Runtime& loop, std::string name) {
  return make(loop, std::move(name), [](const std::string&, const std::function<void()>& done) { done(); });
}

void FaultScope::draw_on(NodeMemory& memory, MemoryUser user) {
  memory_ = memory.open(user, [weak = weak_from_this(), user](const std::string& why) {
    const std::shared_ptr<FaultScope> self = weak.lock();
    if (!self) return;
    if (user == MemoryUser::scan) self->cancel();
    if (user == MemoryUser::job && !self->failed_.exchange(true)) self->fail(why, [] {});
    self->overdue = true;
  });
}

Status FaultScope::attempt(const std::function<void()>& work) {
  const std::shared_ptr<FaultScope> keep = shared_from_this();
  const PieceOfWork piece(*this);
  const Status done = contain("service", [&] {
    if (g_inject_fault) g_inject_fault(*this);
    work();
    return Status();
  });
  if (done || !overdue) return done;
  const std::string for_memory = memory_ ? memory_->failure() : "";
  return Error(ErrorCode::limit_reached, "service", for_memory.empty() ? kStepTooLong : for_memory);
}

void FaultScope::run(const std::function<void()>& work) {
  if (failed_) return;
  const std::shared_ptr<FaultScope> keep = shared_from_this();
  if (const Status done = attempt(work); !done && !failed_.exchange(true)) fail(done.error().detail, [] {});
}

void FaultScope::fail(std::string why, std::function<void()> done) {
  if (cancelled_ && current().get() == this) return;  // the work has taken the cancellation for an error
  failed_ = true;
  loop_.post([self = shared_from_this(), why = std::move(why), done = std::move(done)] { self->fail_(why, done); });
}

void FaultScope::cancel() {
  cancelled_ = true;
  failed_ = true;
  overdue = true;
  if (memory_) memory_->close();
}

std::unique_ptr<io::Runtime> FaultScope::on(io::Runtime& runtime) {
  return std::make_unique<ScopedRuntime>(runtime, shared_from_this());
}

std::unique_ptr<io::WorkerPool> FaultScope::on(io::WorkerPool& pool) {
  return std::make_unique<ScopedPool>(pool, shared_from_this());
}

std::shared_ptr<FaultScope> FaultScope::current() {
  return t_work && t_work->scope ? t_work->scope->shared_from_this() : nullptr;
}

void trace_crashes() {
  working_threads().loop_thread = ::gettid();
  struct sigaction action {};
  action.sa_handler = on_crash;
  action.sa_flags = SA_ONSTACK;
  for (const int signal : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT}) ::sigaction(signal, &action, nullptr);
}

std::optional<Culprit> find_culprit(Duration cpu_max) {
  WorkingThreads& threads = working_threads();
  timespec time{};
  ::clock_gettime(CLOCK_MONOTONIC, &time);
  ++time.tv_sec;
  ::sem_clockwait(&threads.crashed, CLOCK_MONOTONIC, &time);
  const std::lock_guard all(threads.mutex);
  for (ThreadWork* work : threads.all) {
    const std::lock_guard one(work->mutex);
    if (!work->scope || ::clock_gettime(work->cpu_clock, &time) != 0) continue;
    if (const int signal = work->signal.exchange(0))
      return Culprit{work->scope->shared_from_this(), fmt::format("it crashed the node ({})", ::sigdescr_np(signal))};
    // CPU time, because a thread that waits, or whose machine is paused, does nothing wrong.
    const Duration cpu = std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
    if (std::exchange(work->seen_pieces, work->pieces) != work->pieces) work->seen_cpu = cpu;
    if (cpu - work->seen_cpu < cpu_max) continue;
    work->scope->overdue = true;
    // A single pass over a large state may lie between two calls of stop_if_overdue().
    if (cpu - work->seen_cpu < cpu_max + std::max<Duration>(cpu_max / 4, std::chrono::seconds(1))) continue;
    work->seen_cpu = cpu;
    return Culprit{work->scope->shared_from_this(), kStepTooLong, work->thread == threads.loop_thread};
  }
  return std::nullopt;
}

void interrupt_find_culprit() { ::sem_post(&working_threads().crashed); }

}  // namespace weir::service
