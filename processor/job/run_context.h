#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "base/util/memory_account.h"
#include "processor/job/job_info.h"
#include "processor/plan/table_copy.h"
#include "processor/source.h"
#include "processor/state/disk_state.h"
#include "processor/state/forks.h"

namespace weir::processor {

struct JobRunnerOptions {
  JobCoreOptions core;
  Duration checkpoint_interval = std::chrono::seconds(10);  // unless the script sets 'execution.checkpointing.interval'
  size_t fetch_bytes = 1 << 20;                             // per partition and fetch
  int64_t unacknowledged_rows_max = 50'000;                 // reading stops above this
  Duration retry_delay = std::chrono::milliseconds(200);    // for a sink: the first of growing pauses
  bool skip_lost = false;                                   // continue after missing records instead of failing
  std::string state_dir;                                    // for state on disk; empty: there is no disk
  size_t disk_memory_bytes = kRocksMemoryBytes;             // for its caches and write buffers
  TableCopier copier;                                       // for inputs in databases
  /// How often the job's script has been replaced. A checkpoint from before the last time is one of `replaced_sql`, and
  /// has to cover all rows of that script (JobRunner::hold()).
  int64_t replacements = 0;
  std::string replaced_sql{};
};

/// What the parts of a JobRunner share, and what they may tell it.
class RunContext {
 public:
  /// Why a runner stopped although the job has not failed: a new runner continues from the last checkpoint, if the job
  /// still belongs on this host.
  struct Restart {
    std::string why;
    std::optional<RecordRange> skip{};  // for JobCoreOptions::skip of the new runner
  };
  /// A change that depends on time and must become part of the job's state.
  struct Change {
    enum class Kind : uint8_t { idle, active, topology, lost, clock, expiry, waited, ceiling, backlog, own_times } kind;
    size_t input = 0, partition = 0;
    TopicBounds bounds{};    // topology
    Offset next_offset = 0;  // lost
  };

  virtual void fail(const Error& error, std::optional<BrokenRecord> broken = std::nullopt) = 0;
  virtual void restart(const Restart& restart) = 0;
  virtual void request(Change change) = 0;
  virtual void on_started() = 0;
  /// InputReader::take_round() has records.
  virtual void on_records() = 0;
  virtual void on_acknowledged() = 0;
  /// The core may let more time pass.
  virtual void on_confirmed() = 0;
  /// A checkpoint is durable. `last`: it has the job's final state.
  virtual void on_checkpoint(bool last) = 0;

  JobState state() const { return state_; }
  bool running() const { return state_ == JobState::running && !over_; }
  bool ended() const {
    return over_ || state_ == JobState::failed || state_ == JobState::dropped || state_ == JobState::finished;
  }
  /// Whether reading has to wait for the sink or the journal. on_acknowledged() follows.
  bool is_backed_up() const {
    return unacknowledged_rows > options.unacknowledged_rows_max || unacknowledged_bytes > read_ahead_allowance() ||
           unwritten_parts > 16;
  }
  /// Whether the core may take records and changes.
  bool core_is_free() const { return running() && !at_barrier && !core->busy(); }

  /// Wraps a callback so that it does nothing once the runner is destroyed or has ended.
  template <class F>
  auto guard(F f) {
    return lifetime_.guard([this, f = std::move(f)](auto&&... results) mutable {
      if (!ended()) f(std::forward<decltype(results)>(results)...);
    });
  }
  void retry(std::function<void()> task) {
    retries_.emplace_back(guard(std::move(task)));
    if (!retry_timer_.armed()) runtime.arm_in(retry_timer_, options.retry_delay);
  }
  /// Calls `send(respond)` until the response is a value or an error that is not retriable, and gives that to `done`.
  template <class Send, class Done>
  void ask(const Send& send, const Done& done) {
    send(guard([=, this](auto&& response) -> void {
      if (response || !error_is_retriable(response.code())) return done(std::forward<decltype(response)>(response));
      retry([=, this] { ask(send, done); });
    }));
  }

  io::Runtime& runtime;
  const std::string id;
  const std::shared_ptr<const CompiledJob> job;
  JobRunnerOptions options;
  std::unique_ptr<JobCore> core;
  Forks forks;
  int64_t unacknowledged_rows = 0;
  size_t unacknowledged_bytes = 0;
  size_t unwritten_parts = 0;  // This many parts of the journal are not written yet.
  int64_t records_gone = 0;    // see JobInfo
  bool unsaved = false;        // something has happened since the last snapshot
  bool at_barrier = false;     // changes are being made durable: nothing enters the core

 protected:
  RunContext(io::Runtime& on, std::string job_id, std::shared_ptr<const CompiledJob> compiled, JobRunnerOptions with)
      : runtime(on), id(std::move(job_id)), job(std::move(compiled)), options(std::move(with)) {}
  ~RunContext() = default;

  JobState state_ = JobState::created;
  bool over_ = false;  // the job continues in another runner

 private:
  std::vector<std::function<void()>> retries_;
  io::Timer retry_timer_{[this] {
    for (auto& task : std::exchange(retries_, {})) task();
  }};
  Lifetime lifetime_;
};

}  // namespace weir::processor
