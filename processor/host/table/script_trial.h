#pragma once
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/io/child_process.h"
#include "base/service/owner.h"
#include "base/util/result.h"
#include "base/views/views.h"
#include "processor/plan/scan_plan.h"

namespace weir::processor::host {

/// What every node needs to know about a job's script.
struct CompiledScript {
  std::shared_ptr<const processor::CompiledJob> job;
  std::vector<service::JobStepView> steps;
  bool calls_functions = false;
  uint64_t fingerprint = 0;
  std::vector<std::optional<processor::ScanPlan>> scans;  // by input
  service::Access access{};
  bool writes_files = false;
};
using ScriptPtr = std::shared_ptr<const CompiledScript>;

/// Compiles and explains a stored script, without limits. Errors: those of the script, and exceptions.
Result<ScriptPtr> compile_and_explain(const std::string& stored);

/// Compiles a script in a process of its own first, with limits of time and memory. The compiler is deterministic, so
/// a script that passes is safe to compile in the node.
struct ScriptTrial {
  static constexpr const char* kArgument = "--try-script";
  static constexpr int kCpuSeconds = 10;
  static constexpr int64_t kMemoryBytes = int64_t{2} << 30;

  /// A program that calls serve_script_trial(). Empty: every script passes.
  std::vector<std::string> command;
  /// Where TriedScripts remembers what has passed. Empty: only in memory.
  std::string passed_file{};

  /// Blocks. A script with an error of its own passes. Errors: invalid_argument, with a sentence for the user.
  Status run(const std::string& stored) const;
  /// The same in `child`, which is started if it is null. It is kept only if the script has passed in it.
  Status run_in(std::unique_ptr<ChildProcess>& child, const std::string& stored) const;
};

/// The other process: `weir --try-script`. Returns its exit code.
int serve_script_trial();

}  // namespace weir::processor::host
