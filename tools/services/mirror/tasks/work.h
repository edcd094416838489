#pragma once
#include <condition_variable>
#include <mutex>

#include "base/io/blocking_task.h"
#include "tools/services/mirror/state/api.h"
#include "tools/services/mirror/state/state_store.h"

namespace weir::mirror {

/// Asks all nodes for their NodeReport, on the event loop.
using AskNodes = std::function<void(std::function<void(std::vector<std::string>)>)>;

/// The Task that runs in a node. Its thread owns a share of it and reaches the node only by posting, so a node can stop
/// while the thread still waits for a resolver or a registry.
class Work final : public Task, public std::enable_shared_from_this<Work> {
 public:
  /// The leader's side. Only the event loop uses it, and only while `term` lasts.
  struct Leader {
    StateStore& store;
    AskNodes ask_nodes;
    Lifetime::Watch term;
  };
  /// `local` has the time limits for both clients.
  Work(service::Node& node, Leader leader, std::string mirror, client::ClientOptions local);

  /// Runs `body` on a new thread, from the stored state, and then `done` on the event loop. It may be called again
  /// after that, and keeps its connections.
  void run(std::function<Status(Work&)> body, const StateStore::Done& done);
  void cancel();
  /// Blocks until the thread has ended, but not beyond `limit`.
  void await_end(std::chrono::steady_clock::time_point limit) {
    (void)task_.take(limit - std::chrono::steady_clock::now());
  }
  void show_progress(TaskView& view);

  // For the thread.
  const std::string& mirror() const { return mirror_; }
  /// The id of this cluster's `__weir_mirrors`.
  const Uuid& state_log_id() const { return state_log_id_; }
  /// Points source() and source_registry() at this source. Connects to nothing. Errors: invalid_argument,
  /// invalid_config.
  Status aim_at(const Definition& definition);
  Status define(const Definition& definition);
  Status remove();

  client::Client& source() override { return source_; }
  client::Client& local() override { return local_; }
  schema::Transport source_registry() override { return registry_; }
  const State& state() const override { return state_; }
  Status save(const Change& change) override;
  Status refresh() override;
  std::map<TopicPartition, CopyReport> reports() override;
  bool of_another_mirror(const std::string& topic) const override;
  void progress(std::string step, int64_t done, int64_t total) override;
  bool stopped() const override { return stop_; }
  Status pause(int64_t ms) override;

 private:
  /// Calls `step` on the event loop, and waits for its end. It must own what it uses.
  Status on_loop(const std::function<void(const StateStore::Done&)>& step);
  void signal(const std::function<void()>& change);

  const std::shared_ptr<io::RuntimeLink> loop_;
  const Leader leader_;
  const std::string mirror_;
  const Uuid state_log_id_;
  io::BlockingTask<> task_{"mirror"};
  std::atomic<bool> stop_{false};  // the clients watch this flag
  // These belong to the thread while there is one.
  StateStore::Snapshot all_;
  State state_;
  std::optional<Definition> aimed_at_;
  client::Client local_{{}}, source_{{}};
  schema::Transport registry_;

  std::mutex mutex_;  // for the rest
  std::condition_variable changed_;
  TaskView progress_;
};

}  // namespace weir::mirror
