#include <signal.h>

#include <atomic>
#include <chrono>
#include <fstream>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "tools/cli/commands.h"
#include "tools/cli/job_client.h"
#include "tools/cli/session.h"
#include "tools/drill/drill.h"
#include "tools/drill/faults.h"

/// `weir drill`: breaks a real cluster under load and reports what became of every acknowledged record.
namespace weir::cli {
namespace {

struct DrillArgs {
  drill::DrillOptions run;
  std::string duration = "30s", report;
  bool json = false, no_job = false;
};

std::atomic<bool> g_interrupted = false;

/// Starts and drops jobs like `weir sql` and `weir job`.
class Jobs : public drill::JobRunner {
 public:
  Status start(client::Client& client, const std::string& name, const std::string& sql) override {
    JobClient jobs(client);
    TRY_ASSIGN(JobDetails job, jobs.submit({.sql = sql, .name = name, .older_rules = true}));
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    for (;;) {
      const JobStatus status = job.status.value_or(JobStatus());
      if (status.state == "running") return {};
      if (status.error) return failed(fmt::format("the drill's job failed: {}", *status.error));
      if (std::chrono::steady_clock::now() > until || g_interrupted)
        return failed("the drill's job does not run", ErrorCode::request_timed_out);
      TRY_ASSIGN(job, jobs.poll(job));
    }
  }
  Status drop(client::Client& client, const std::string& name) override {
    return JobClient(client).drop({.name = name});
  }
};

Status list(const DrillArgs& args) {
  if (args.json) {
    JsonWriter w;
    w.begin_array();
    for (const auto& kind : drill::fault_kinds())
      w.begin_object().field("name", kind.name).field("what", kind.what).end_object();
    fmt::print("{}\n", w.end_array().text());
    return {};
  }
  for (const auto& kind : drill::fault_kinds()) fmt::print("{:<15} {}\n", kind.name, kind.what);
  return {};
}

Status run(DrillArgs& args, int& exit_code) {
  TRY_ASSIGN(args.run.duration_ms, parse_duration_ms(args.duration));
  // Open the report now: a bad path must not fail only after half a minute of work.
  std::ofstream file;
  if (!args.report.empty()) {
    file.open(args.report);
    if (!file) return usage(fmt::format("--report {} cannot be written", args.report));
  }
  struct sigaction action {};
  action.sa_handler = [](int) { g_interrupted = true; };
  for (int signal : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(signal, &action, nullptr);
  args.run.interrupted = &g_interrupted;
  auto shown = std::chrono::steady_clock::now() - std::chrono::seconds(1);
  args.run.progress = [&](const std::string& line) {
    const auto now = std::chrono::steady_clock::now();
    if (now - shown < std::chrono::milliseconds(100)) return;
    shown = now;
    show_progress(line);
  };
  Jobs jobs;
  if (!args.no_job) args.run.jobs = &jobs;
  auto report = drill::run_drill(args.run);
  show_progress("");
  if (!report && g_interrupted) {
    exit_code = 130;  // the exit code that shells report for Ctrl-C
    fmt::print(stderr, "weir: the drill was interrupted; everything it started is stopped\n");
    return {};
  }
  TRY(report);
  const std::string json = report->json() + "\n";
  if (!args.report.empty() && !(file << json << std::flush))
    return failed(fmt::format("--report {} cannot be written", args.report));
  fmt::print("{}", args.json ? json : report->text());
  if (!report->passed()) exit_code = 1;
  return {};
}

}  // namespace

void add_drill(Command& app, const Lab& lab) {
  auto* cmd = app.add_subcommand("drill", "Break a real cluster under load and check that no record is harmed");
  auto args = std::make_shared<DrillArgs>();
  auto* ls = cmd->add_subcommand("ls", "List the drills")->alias("list");
  ls->add_flag("--json", &args->json, "Print JSON");
  set_action(*ls, [args] { return list(*args); });
  auto* r = cmd->add_subcommand("run",
                                "Run a drill and report; exits with 1 if an acknowledged record was lost, duplicated, "
                                "reordered or torn, or if the drill could not run");
  r->add_option("NAME", &args->run.name, "Drill to run; `weir drill ls` lists them")->required();
  r->add_option("-t,--topic", &args->run.topic, "Topic to write to; created if it does not exist")->show_default();
  r->add_option("--duration", &args->duration, "How long to repeat the fault; it is injected at least once")
      ->show_default();
  r->add_option("--report", &args->report, "Also write the report to this file, as JSON");
  r->add_option("--dir", &args->run.dir, "Directory of a running local cluster (default: start a temporary cluster)");
  r->add_option("--partitions", &args->run.partitions, "Number of partitions if the topic has to be created")
      ->show_default()
      ->range(1, 100);
  r->add_flag("--no-job", &args->no_job, "Do not run the SQL job that counts the records");
  r->add_option("--mutate", &args->run.mutation,
                "Start the nodes with a deliberate bug from `weir sim --list`; needs weir-lab. Each drill exposes only "
                "some bugs; try `weir drill run cut --mutate ack-before-isr`");
  r->add_flag("--json", &args->json, "Print JSON");
  r->on_run([args, lab] {
    if (Status s = args->run.mutation.empty() ? Status{} : lab.mutate(args->run.mutation); !s)
      return report_status(failed(explain(s.error())));
    int exit_code = 0;
    const Status status = run(*args, exit_code);
    return status ? exit_code : report_status(status);
  });
}

}  // namespace weir::cli
