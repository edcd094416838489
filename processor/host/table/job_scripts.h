#pragma once
#include <algorithm>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/host/table/job_table.h"
#include "processor/host/table/tried_scripts.h"
#include "processor/job/job_threads.h"
#include "processor/sinks/file_access.h"

namespace weir::processor::host {

/// Is told about every job of the cluster, also about those that run on other nodes.
class JobWatcher {
 public:
  virtual ~JobWatcher() = default;
  /// Returns what becomes of the job's results.
  virtual std::vector<service::JobResultView> on_job(const JobDefinition& definition,
                                                     const processor::CompiledJob& job) = 0;
  /// It was dropped, or is about to be replaced.
  virtual void on_job_gone(const std::string& name) = 0;

  FileAccess file_access;  // for the secrets of schema registries; the host sets it
};

/// The compiled scripts of the cluster's jobs. Lives on the event loop, and compiles one script at a time on a thread
/// of its own, each after its trial.
class JobScripts {
 public:
  using Done = std::function<void(Result<ScriptPtr>)>;
  /// `changed` is called when find() has a new result.
  JobScripts(io::Runtime& loop, processor::JobThreads::Make make_thread, std::function<void()> changed)
      : loop_(loop), make_thread_(std::move(make_thread)), changed_(std::move(changed)) {}
  ~JobScripts() { close(); }

  /// Both are set before the node starts.
  ScriptTrial trial;
  JobWatcher* watcher = nullptr;

  /// Compiles what is new, and forgets what is gone. A script with an error is tried again when its job is resumed.
  void follow(const JobTable& table);
  /// Has follow() try such a script again: what was missing, such as a time zone, may have been installed.
  void forget_error(const std::string& name);
  /// Null until the job's script has been compiled.
  const Result<ScriptPtr>* find(const std::string& name) const;
  /// What the watcher makes of its results. Empty until then.
  std::vector<service::JobResultView> results(const std::string& name) const;
  /// The scope decides which users may see the job.
  service::JobScope scope(const JobDefinition& job) const;
  bool all_compiled() const {
    return std::ranges::all_of(entries_, [](const auto& named) { return named.second.result.has_value(); });
  }
  /// Compiles a script that is not stored yet, and checks the limits of new ones.
  void check(const std::string& stored, Done done) { compile(stored, true, std::move(done)); }
  /// Does other work that costs as much as compiling, on the same thread. An exception becomes its error.
  void work(std::function<Status()> task, std::function<void(const Status&)> done);
  /// No callback follows.
  void close() { *closed_ = true; }

 private:
  struct Entry {
    uint64_t script = 0;
    int64_t attempt = 0;
    std::optional<Result<ScriptPtr>> result;
    std::vector<service::JobResultView> results{};
    bool compiled() const { return result && result->ok(); }
  };
  void compile(const std::string& stored, bool is_new, Done done);

  io::Runtime& loop_;
  const processor::JobThreads::Make make_thread_;
  const std::function<void()> changed_;
  std::map<std::string, Entry> entries_;  // by the job's name
  const std::shared_ptr<std::atomic<bool>> closed_ = std::make_shared<std::atomic<bool>>(false);
  std::shared_ptr<TriedScripts> tried_;  // used on the thread
  size_t compiling_ = 0;
  std::unique_ptr<processor::JobThread> thread_;
};

}  // namespace weir::processor::host
