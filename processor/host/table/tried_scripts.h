#pragma once
#include <memory>
#include <set>
#include <string>

#include "base/io/child_process.h"
#include "processor/host/table/script_trial.h"

namespace weir::processor::host {

/// Gives each script its trial once: those that have passed are remembered, also over a restart of the same program.
/// Scripts that follow each other share a process. Blocks; for one thread.
class TriedScripts {
 public:
  /// At this number, all are forgotten.
  static constexpr size_t kScriptsMax = 50'000;

  explicit TriedScripts(ScriptTrial trial) : trial_(std::move(trial)) {}
  /// As ScriptTrial::run(). Once `stopped` is set, a trial that was interrupted is not repeated.
  Status run(const std::string& stored, const std::atomic<bool>& stopped);
  /// Ends the process, because no script follows for now.
  void rest() { child_.reset(); }

 private:
  void load();
  void remember(const std::string& digest);

  const ScriptTrial trial_;
  std::string program_;           // tells its builds apart; empty until the file is loaded
  std::set<std::string> passed_;  // digests
  std::unique_ptr<ChildProcess> child_;
};

}  // namespace weir::processor::host
