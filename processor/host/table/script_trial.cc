#include "processor/host/table/script_trial.h"

#include <sys/time.h>
#include <unistd.h>

#include <csignal>
#include <iostream>
#include <new>
#include <thread>

#include <fmt/format.h>

#include "base/io/child_process.h"
#include "base/text/base64.h"
#include "base/text/diag.h"
#include "base/util/contain.h"
#include "processor/host/table/job_rights.h"
#include "processor/plan/explain.h"
#include "processor/plan/output_shape.h"
#include "processor/sql/obstacles.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/parser.h"
#include "processor/table/values.h"

namespace weir::processor::host {
namespace {

// The process gets each script as a line of base64, and answers with an empty line or with the limit that it has hit.
constexpr std::string_view kPassed = "\n", kOutOfTime = "time\n", kOutOfMemory = "memory\n";

#ifdef WEIR_SANITIZED  // a sanitizer reserves terabytes
constexpr int64_t kAddressSpace = INT64_MAX;
#else
constexpr int64_t kAddressSpace = ScriptTrial::kMemoryBytes;
#endif

void answer_trial(std::string_view line) {
  if (::write(STDOUT_FILENO, line.data(), line.size()) < 0 || line != kPassed) ::_exit(1);
}

std::vector<service::JobStepView> steps_of(const processor::CompiledJob& job) {
  std::vector<service::JobStepView> out;
  for (processor::PlanStep& s : processor::explain(job))
    out.push_back({std::move(s.title), std::move(s.details), std::move(s.keeps), std::move(s.inputs)});
  for (size_t n = 0; n < job.nodes.size(); ++n) {
    const auto* scan = job.nodes[n].as<processor::ScanNode>();
    if (!scan) continue;
    const auto input = static_cast<size_t>(scan->input);
    if (job.inputs[input].table.topic == processor::kValuesTopic) continue;
    out[n].topic = job.inputs[input].table.topic;
    const auto plan = processor::scan_plan(job, input);
    if (plan && plan->filter >= 0 &&
        job.nodes[static_cast<size_t>(plan->filter)].as<processor::CalcNode>()->columns.empty())
      out[static_cast<size_t>(plan->filter)].topic = out[n].topic;
  }
  return out;
}

}  // namespace

Result<ScriptPtr> compile_and_explain(const std::string& stored) {
  return contain("job", [&]() -> Result<ScriptPtr> {
    TRY_ASSIGN(processor::CompiledJob job, processor::compile_stored(stored));
    CompiledScript script{nullptr, steps_of(job), processor::declares_functions(stored)};
    script.access = access_of(touches_of(job));
    if (script.calls_functions) script.access.uses.merge(access_of_functions().uses);
    for (const OutputPlan& output : job.outputs) script.writes_files |= output.table.has_files();
    if (!script.calls_functions) {
      script.fingerprint = processor::scan_fingerprint(job);
      for (size_t i = 0; i < job.inputs.size(); ++i) script.scans.push_back(processor::scan_plan(job, i));
    }
    // The event loop will ask for the shapes, so they have to be within the trial's limits.
    for (size_t o = 0; o < job.outputs.size(); ++o)
      if (job.outputs[o].is_insert()) (void)shape_of(job, o);
    script.job = std::make_shared<const processor::CompiledJob>(std::move(job));
    return std::make_shared<const CompiledScript>(std::move(script));
  });
}

Status ScriptTrial::run(const std::string& stored) const {
  std::unique_ptr<ChildProcess> child;
  return command.empty() ? Status() : run_in(child, stored);
}

Status ScriptTrial::run_in(std::unique_ptr<ChildProcess>& child, const std::string& stored) const {
  if (!child) {
    // The limit on elapsed time is generous, because a busy or paused machine is not the script's fault.
    auto started = ChildProcess::start(command, {.time = std::chrono::minutes(5), .memory_bytes = kAddressSpace});
    if (const auto ready = started ? (*started)->exchange("\n") : started.error(); !ready) {
      WEIR_WARN("a script is compiled without limits, because the process for that does not start: {}",
                ready.error().message());
      return {};
    }
    child = std::move(*started);
  }
  std::string line;
  append_base64(line, stored);
  const auto answer = child->exchange(line + '\n');
  if (answer && answer->empty()) return {};
  child.reset();
  const auto refuse = [](const std::string& why) { return Error(ErrorCode::invalid_argument, "sql", why); };
  if (!answer)
    return refuse("the compiler " + answer.error().detail + "; write the script differently, and report the bug");
  return refuse(fmt::format("compiling the script takes more than {}; make it simpler, or split it",
                            *answer + '\n' == kOutOfTime ? fmt::format("{} s of CPU time", kCpuSeconds)
                                                         : fmt::format("{} GiB of memory", kMemoryBytes >> 30)));
}

int serve_script_trial() {
  (void)std::signal(SIGPROF, [](int) { answer_trial(kOutOfTime); });
  sigset_t timer;
  sigemptyset(&timer);
  sigaddset(&timer, SIGPROF);
  (void)::pthread_sigmask(SIG_UNBLOCK, &timer, nullptr);
  std::set_new_handler([] { answer_trial(kOutOfMemory); });
  for (std::string line; std::getline(std::cin, line); answer_trial(kPassed)) {
    const itimerval cpu{.it_value = {.tv_sec = ScriptTrial::kCpuSeconds}};
    (void)::setitimer(ITIMER_PROF, &cpu, nullptr);
    std::string script;
    // On a thread, whose stack is as large as that of the node's threads.
    if (!line.empty() && decode_base64(line, script))
      std::thread([&] {
        if (!compile_and_explain(script)) (void)find_obstacles(script);
      }).join();
  }
  return 0;
}

}  // namespace weir::processor::host
