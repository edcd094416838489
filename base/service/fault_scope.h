#pragma once
#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/io/runtime.h"
#include "base/io/worker_pool.h"
#include "base/service/node_memory.h"
#include "base/util/result.h"

namespace weir::service {

/// Contains the faults of one thing that a user gave a service to work on: a job, a rule, a receiver, a query. Work in
/// this scope cannot harm others. An exception fails the scope alone. After a crash or in an endless loop on a
/// service's thread, the node marks the scope as failed and only then exits (tools/weir/crash_watch.h), so no other
/// node tries it.
///
/// Lives in a shared_ptr. Any thread may use it.
class FaultScope final : public io::TaskScope, public std::enable_shared_from_this<FaultScope> {
 public:
  /// Called on the event loop. Marks the scope as failed, in the replicated state if it is kept there, and calls
  /// `done` when that is committed. It must not wait for a service's thread, which may never return.
  using Fail = std::function<void(const std::string& why, std::function<void()> done)>;
  /// `name` begins with its kind: "job orders".
  static std::shared_ptr<FaultScope> make(io::Runtime& loop, std::string name, Fail fail);
  /// For work that nothing would repeat, such as a query.
  static std::shared_ptr<FaultScope> make(io::Runtime& loop, std::string name);

  /// Gives its work an account of the node's memory. Call it before there is any. If the node stops the work, a job's
  /// scope fails, a query ends with an error, and a scan is cancelled, because the job's host can read the records.
  void draw_on(NodeMemory& memory, MemoryUser user);

  /// Does `work` on this thread, and returns an exception as an error. The scope does not fail.
  Status attempt(const std::function<void()>& work) override;
  /// The same, but an exception fails the scope. From then on, this does nothing.
  void run(const std::function<void()>& work) override;
  /// Has the event loop call Fail.
  void fail(std::string why, std::function<void()> done);
  /// Its work is no longer wanted: what is under way ends at its next stop_if_overdue(), and run() does nothing more.
  /// That is not a failure, but a crash still is.
  void cancel();

  /// A view of `runtime` whose tasks and timers go through run().
  std::unique_ptr<io::Runtime> on(io::Runtime& runtime);
  /// A view of `pool` whose tasks are the scope's. An exception in one of them is thrown again by the pool's run().
  std::unique_ptr<io::WorkerPool> on(io::WorkerPool& pool);

  const std::string& name() const { return name_; }
  /// Null without draw_on().
  MemoryAccount* memory() const { return memory_.get(); }
  /// The scope that this thread works for, or null: for code that hands work to another thread.
  static std::shared_ptr<FaultScope> current();

  /// Several nodes do this work at the same time, so no mark can stop them. If it crashes them, they exit in turn.
  bool on_several_nodes = false;
  /// Set by find_culprit() and cancel(), and for lack of memory: see stop_if_overdue().
  std::atomic<bool> overdue{false};

 private:
  FaultScope(io::Runtime& loop, std::string name, Fail fail)
      : loop_(loop), name_(std::move(name)), fail_(std::move(fail)) {}

  io::Runtime& loop_;
  const std::string name_;
  const Fail fail_;
  std::shared_ptr<NodeMemory::Account> memory_;
  std::atomic<bool> failed_{false}, cancelled_{false};
};

/// Called on the event loop, before the services' threads start. From then on, another thread that crashes while it
/// works for a scope stands still instead of ending the process.
void trace_crashes();

struct Culprit {
  std::shared_ptr<FaultScope> scope;
  std::string why;
  bool blocks_loop = false;  // the thread is the event loop, so Fail will never be called
};
/// Waits up to a second for a thread that has crashed, or has used `cpu_max` for one piece of work and does not stop
/// within a further second. For one thread.
std::optional<Culprit> find_culprit(Duration cpu_max);
/// Makes find_culprit() return now.
void interrupt_find_culprit();

/// Called at the beginning of each piece of work, unless it is null. Only `weir-lab` and tests set it.
extern void (*g_inject_fault)(const FaultScope& scope);

}  // namespace weir::service
