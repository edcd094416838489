#include "tests/sim/lab.h"

#include <sys/resource.h>
#include <time.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <thread>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "base/util/clock.h"
#include "tests/sim/flow.h"
#include "tests/sim/hardware.h"
#include "tests/sim/mix.h"
#include "tests/sim/mutations.h"
#include "tests/sim/nemesis.h"
#include "tests/sim/overload.h"
#include "tests/sim/simulation.h"

namespace weir::sim {
namespace {

using cli::SimArgs;

double monotonic_seconds() { return static_cast<double>(mono_clock().ns) / 1e9; }

/// CPU time of this process and of the runs that have ended.
double cpu_seconds() {
  double sum = 0;
  for (int who : {RUSAGE_SELF, RUSAGE_CHILDREN}) {
    rusage u;
    ::getrusage(who, &u);
    for (const timeval& t : {u.ru_utime, u.ru_stime})
      sum += static_cast<double>(t.tv_sec) + static_cast<double>(t.tv_usec) / 1e6;
  }
  return sum;
}

int list_faults_and_mutations() {
  fmt::print("faults:\n");
  for (const auto& k : fault_kinds())
    fmt::print("  {:<30} {}{}\n", k.name, k.what, k.by_name_only ? " (not in all)" : "");
  fmt::print("mutations (deliberate bugs, each must be caught by some seeds or by the unit test named):\n");
  for (const auto& m : mutations()) {
    fmt::print("  {:<30} {}\n", m.name, m.what);
    if (m.unit_test) fmt::print("  {:<30} not by seeds: {}\n", "", m.unit_test);
  }
  return 0;
}

/// Prints each run as it ends, and the totals.
class Account {
 public:
  explicit Account(const SimArgs& args) : args_(args) {}

  void add(const SimulationOptions& run, const SimulationReport& report) {
    ++runs_;
    virtual_seconds_ += report.virtual_seconds;
    acknowledged_ += report.acknowledged;
    for (const auto& [kind, n] : report.faults) faults_ += static_cast<uint64_t>(n);
    if (!report.ok) ++failed_;
    if (!args_.quiet || !report.ok || report.blocked)
      fmt::print("seed={} {}: {}\n", run.seed, report.ok ? "ok" : "FAILED", report.summary());
    if (args_.mix && report.ok && !args_.quiet) fmt::print("  {}\n", replay_command(run));
    if (args_.flow && report.ok && !args_.quiet) fmt::print("  {}\n", describe_flow(run.seed));
    if (args_.overload && report.ok && !args_.quiet) fmt::print("  {}\n", describe_overload(run.seed));
    if (args_.hardware && report.ok && !args_.quiet) fmt::print("  {}\n", describe_hardware(run.seed));
    if (!report.ok) fmt::print("  {}\n  replay: {}\n", report.failure, replay_command(run));
    if (args_.runs > 1 && (runs_ == args_.runs || (args_.quiet && runs_ % 50 == 0))) sum();
    std::fflush(stdout);
  }
  bool ok() const { return failed_ == 0; }

 private:
  void sum() const {
    fmt::print(
        "{} runs, {} failed, {:.1f} virtual minutes in {:.1f} s ({:.1f} s of CPU), {} faults, {} records "
        "acknowledged\n",
        runs_, failed_, virtual_seconds_ / 60, monotonic_seconds() - started_, cpu_seconds(), faults_, acknowledged_);
  }

  const SimArgs& args_;
  const double started_ = monotonic_seconds();
  uint64_t runs_ = 0, failed_ = 0, faults_ = 0, acknowledged_ = 0;
  double virtual_seconds_ = 0;
};

Status run_all(const SimArgs& args, const SimulationOptions& first, Account& account) {
  TRY(parse_faults(first.faults));
  std::vector<SimulationOptions> runs(args.runs, first);
  for (uint64_t i = 0; i < args.runs; ++i) {
    runs[i].seed += i;
    if (args.mix) runs[i] = mixed(runs[i]);
  }
  if (!args.in_process && !args.verbose) {
    const size_t jobs = args.jobs > 0 ? static_cast<size_t>(args.jobs)
                                      : std::max(1U, std::thread::hardware_concurrency());
    return simulate_isolated(runs, jobs,
                             [&](size_t i, const SimulationReport& report) { account.add(runs[i], report); });
  }
  for (const auto& run : runs) {
    TRY_ASSIGN(auto report, simulate(run));
    account.add(run, report);
  }
  return {};
}

int run_seeds(const SimArgs& args) {
  SimulationOptions first{.nodes = args.nodes,
                          .minutes = args.minutes,
                          .faults = args.faults,
                          .mutation = args.mutation,
                          .job = args.job,
                          .coordinators = args.coordinators,
                          .voters = args.voters,
                          .compaction = args.compaction,
                          .controllers = args.controllers,
                          .alerts = args.alerts,
                          .events = args.events,
                          .security = args.security,
                          .mirror = args.mirror,
                          .flow = args.flow,
                          .overload = args.overload,
                          .hardware = args.hardware,
                          .disasters = args.disasters,
                          .tier = args.tier,
                          .network_threads = args.network_threads};
  if (args.seed == "now") {
    first.seed = static_cast<uint64_t>(::time(nullptr)) * 1000;
    fmt::print("seeds from {}\n", first.seed);
  } else {
    first.seed = std::strtoull(args.seed.c_str(), nullptr, 10);
  }
  Account account(args);
  if (Status s = run_all(args, first, account); !s) {
    std::fprintf(stderr, "weir: %s\n", s.error().message().c_str());
    return 2;
  }
  return account.ok() ? 0 : 1;
}

}  // namespace

int run_sim_command(const SimArgs& args) {
  diag::set_level(args.verbose ? diag::Level::info : diag::Level::off);
  return args.list ? list_faults_and_mutations() : run_seeds(args);
}

}  // namespace weir::sim
