#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <cstring>
#include <fstream>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "base/wire/messages/weir_call.h"
#include "tools/cli/cluster/cluster.h"
#include "tools/cli/cluster/drill_runs.h"
#include "tools/cli/commands.h"
#include "tools/cli/job_client.h"
#include "tools/cli/session.h"
#include "tools/cluster/known_clusters.h"
#include "tools/drill/drill.h"
#include "tools/drill/faults.h"

/// `weir drill`: breaks a real cluster under load and reports what became of every acknowledged record.
namespace weir::cli {
namespace {

struct DrillArgs {
  drill::DrillOptions run;
  std::string duration = "30s", recovery = "2m", hold, report, bootstrap, command_config;
  bool json = false, no_job = false, fresh_topic = false, detach = false, secure = false;
  cluster::StoreAdmin store_admin;
};

std::atomic<bool> g_interrupted = false;
/// With --bootstrap, the first Ctrl-C ends the watch, the second the wait for recovery, and the third everything.
std::atomic<int> g_stop_keys = 0;

/// Starts and drops jobs like `weir sql` and `weir job`.
class Jobs : public drill::JobRunner {
 public:
  bool can_run(client::Client& client) override {
    const auto node = client.any();
    return node && (*node)->has_api(wire::WeirCallRequest::kApiKey);
  }
  Status start(client::Client& client, const std::string& name, const std::string& sql) override {
    JobClient jobs(client);
    Result<JobDetails> submitted = jobs.submit({.sql = sql, .name = name});
    // Under --mutate, a node may acknowledge the job before it is committed, and then take it for replaced.
    for (client::Patience patience(5000);
         !submitted && submitted.code() == ErrorCode::already_exists && patience.pause();)
      if (auto found = jobs.find(name)) submitted = std::move(found);
    TRY_ASSIGN(JobDetails job, std::move(submitted));
    const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    for (;;) {
      const JobStatus status = job.status.value_or(JobStatus());
      if (status.state == JobState::running) return {};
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

/// Whether a line has come on standard input. Its end is none, and a job in the background leaves the terminal alone.
bool enter_was_pressed() {
  static bool ended = false;
  pollfd input{STDIN_FILENO, POLLIN, 0};
  if (ended || (::isatty(STDIN_FILENO) && ::tcgetpgrp(STDIN_FILENO) != ::getpgrp()) || ::poll(&input, 1, 0) <= 0)
    return false;
  char typed[256];
  const ssize_t n = ::read(STDIN_FILENO, typed, sizeof typed);
  ended = n <= 0;
  return n > 0 && std::memchr(typed, '\n', static_cast<size_t>(n)) != nullptr;
}

void talk_to_operator(drill::DrillOptions& options) {
  struct sigaction action {};
  action.sa_handler = [](int) { g_interrupted = true; };
  for (int signal : {SIGINT, SIGTERM, SIGHUP}) ::sigaction(signal, &action, nullptr);
  options.interrupted = &g_interrupted;
  options.progress = [shown = std::chrono::steady_clock::time_point()](const std::string& line) mutable {
    const auto now = std::chrono::steady_clock::now();
    if (now - shown < std::chrono::milliseconds(100)) return;
    shown = now;
    show_progress(line);
  };
  options.say = [](const std::string& line) {
    show_progress("");
    // Not with fmt::print, which throws if nobody reads the output any more.
    std::fprintf(stderr, "%s\n", printable(line).c_str());
  };
  action.sa_handler = [](int) {};  // a closed pipe must not end the drill in the middle of a fault
  ::sigaction(SIGPIPE, &action, nullptr);
  if (options.bootstrap.empty()) return;
  action.sa_handler = [](int) {
    if (++g_stop_keys > 2) g_interrupted = true;
  };
  ::sigaction(SIGINT, &action, nullptr);
  options.asked_to_stop = [seen = 0]() mutable { return g_stop_keys > seen ? (++seen, true) : enter_was_pressed(); };
}

/// Sets the options for --bootstrap. Returns the cluster's directory if it is a local one, which then keeps the run.
Result<std::string> find_cluster(DrillArgs& args) {
  const std::string& name = args.run.name;
  if (!name.empty() && name != drill::kManual && !drill::find_fault_kind(name))
    return usage(
        fmt::format("there is no drill {}; with --bootstrap you cause the fault, so leave the name out", name));
  TRY_ASSIGN(client::Client client, connect({.bootstrap = args.bootstrap, .command_config = args.command_config}));
  TRY_ASSIGN(const auto metadata, client.metadata(std::vector<std::string>()));
  args.run.bootstrap = client.options().bootstrap;
  args.run.security = client.options().connection.security;
  if (drill::find_fault_kind(name)) {
    fmt::print(stderr,
               "weir: a drill does not touch the nodes behind --bootstrap, so you have to cause `{}` yourself; "
               "--dir DIR lets it break a local cluster\n",
               name);
  }
  for (const std::string& dir : cluster::KnownClusters::of_user().running()) {
    if (metadata.cluster_id == cluster::LocalCluster(dir).stored_cluster_id()) return dir;
  }
  return std::string();
}

/// Returns true in a new process that has a session of its own and no terminal, and false in the caller's.
Result<bool> go_into_background(const std::filesystem::path& log) {
  const pid_t child = ::fork();
  if (child < 0) return failed(fmt::format("fork: {}", std::strerror(errno)));
  if (child > 0) return false;
  ::setsid();
  const int null = ::open("/dev/null", O_RDWR), errors = ::open(log.c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0644);
  ::dup2(null, STDIN_FILENO), ::dup2(null, STDOUT_FILENO), ::dup2(errors < 0 ? null : errors, STDERR_FILENO);
  ::close(null), ::close(errors);
  return true;
}

Status take_options(DrillArgs& args, Command& command) {
  const auto given = [&](const char* name) { return command.option(name)->given(); };
  const bool manual = given("--bootstrap");
  if (manual && args.bootstrap.empty()) return usage("--bootstrap needs HOST:PORT");
  if (!manual && (args.run.name.empty() || args.run.name == drill::kManual))
    return usage("name a drill from `weir drill ls`, or give --bootstrap HOST:PORT to cause the fault yourself");
  if (given("--dir") && args.run.dir.empty() && args.detach) return usage("--detach needs the directory of a cluster");
  if (given("--topic") && args.run.topic.empty()) return usage("--topic needs a name");
  const drill::FaultKind* kind = drill::find_fault_kind(args.run.name);
  const bool makes_topic = manual || (kind != nullptr && kind->hides_store);
  if (args.fresh_topic || (makes_topic && !given("--topic"))) args.run.topic.clear();
  TRY_ASSIGN(args.run.duration_ms, parse_duration_ms(manual && !given("--duration") ? "5m" : args.duration));
  TRY_ASSIGN(args.run.recovery_ms, parse_duration_ms(manual && !given("--recovery") ? "1m" : args.recovery));
  if (args.run.recovery_ms < 1000) return usage("--recovery must be at least 1s");
  if (given("--hold")) {
    TRY_ASSIGN(args.run.hold_ms, parse_duration_ms(args.hold));
  }
  args.run.with_job = !args.no_job;
  if (args.secure) args.run.store_admin = args.store_admin;
  if (!args.run.dir.empty()) {
    TRY_ASSIGN(const client::CommandConfig config,
               command_config_of({.dir = args.run.dir, .command_config = args.command_config, .runs_nodes = true}));
    args.run.security = config.security;
  } else if (!manual && !args.command_config.empty()) {
    return usage("--command-config needs --bootstrap or --dir; --secure secures the cluster that the drill starts");
  }
  return {};
}

Status run(DrillArgs& args, int& exit_code) {
  if (args.detach) ::closefrom(STDERR_FILENO + 1);  // the drill outlives its caller, and must not hold its locks
  // Open the report now: a bad path must not fail only after half a minute of work.
  std::ofstream file;
  if (!args.report.empty()) {
    file.open(args.report);
    if (!file) return usage(fmt::format("--report {} cannot be written", args.report));
  }
  TRY_ASSIGN(const std::string dir, args.bootstrap.empty() ? Result<std::string>(args.run.dir) : find_cluster(args));
  std::optional<drill::KeptRun> kept;
  if (!dir.empty()) {
    TRY_ASSIGN(kept, drill::claim_cluster(args.run, dir));
  }
  const std::string show = kept ? printable(fmt::format("weir drill show {} --dir {}", kept->id(), shell_word(dir)))
                                : "";
  if (args.detach) {
    TRY_ASSIGN(const bool in_background, go_into_background(kept->store().log()));
    if (!in_background) {
      fmt::print("{}\n", args.json
                             ? drill::first_report(args.run, &*kept).json()
                             : fmt::format("Drill {} has started; `{} --wait` prints its report.", kept->id(), show));
      return {};
    }
  }
  talk_to_operator(args.run);
  Jobs jobs;
  args.run.jobs = &jobs;
  auto report = drill::run_drill(args.run, kept ? &*kept : nullptr);
  kept.reset();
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
  fmt::print("{}", args.json ? json : printable(report->text(), "\n"));
  if (!args.json && !show.empty()) fmt::print("\n`{}` prints this report again.\n", show);
  if (!report->passed()) exit_code = 1;
  return {};
}

}  // namespace

void add_drill(Command& app, const Lab& lab, const cluster::StoreAdmin& store_admin) {
  auto* cmd = app.add_subcommand("drill", "Break a real cluster under load and check that no record is harmed");
  auto args = std::make_shared<DrillArgs>();
  args->store_admin = store_admin;
  auto* ls = cmd->add_subcommand("ls", "List the drills");
  ls->add_flag("--json", &args->json, "Print JSON");
  set_action(*ls, [args] { return list(*args); });
  auto* r = cmd->add_subcommand("run",
                                "Run a drill and report; exits with 1 if an acknowledged record was lost, duplicated, "
                                "reordered or torn, or if the drill could not run or saw no fault");
  r->details(
      "With --bootstrap, the drill loads and judges any Weir or Kafka cluster while you cause the fault. It says when\n"
      "to begin, and ends after --duration or when you press Enter or Ctrl-C.");
  r->add_option("NAME", &args->run.name, "Drill to run; `weir drill ls` lists them. Not needed with --bootstrap");
  r->add_option("-t,--topic", &args->run.topic, "Topic to write to; created if it does not exist")->show_default();
  r->add_flag("--fresh-topic", &args->fresh_topic,
              "Write to a new topic and delete it afterwards (default with --bootstrap)")
      ->excludes("--topic");
  takes_duration(r->add_option("--duration", &args->duration,
                               "How long to repeat the fault; it is injected at least once. With --bootstrap: how long "
                               "to watch (default: 5m)"))
      ->value_name("TIME")
      ->show_default();
  takes_duration(
      r->add_option("--hold", &args->hold, "How long each fault lasts, at most 1h (default: as `weir drill ls` says)"))
      ->value_name("TIME");
  r->add_option("--node", &args->run.node,
                "Node to hit (default: the one that leads the most partitions, then the others)");
  takes_duration(
      r->add_option("--recovery", &args->recovery, "How long the cluster may take to recover (with --bootstrap: 1m)"))
      ->value_name("TIME")
      ->show_default();
  r->add_option("--report", &args->report, "Also write the report to this file, as JSON");
  r->add_option("--dir", &args->run.dir,
                "Directory of a running local cluster, which keeps the report (default: start a temporary cluster)");
  r->add_flag("--detach", &args->detach, "Run in the background and print the id of the run")->needs("--dir");
  r->add_option("--partitions", &args->run.partitions,
                "Number of partitions if the topic has to be created (default: 6, or one per node if there are more)")
      ->range(1, 100);
  r->add_flag("--no-job", &args->no_job, "Do not run the SQL job that counts the records");
  r->add_option("--mutate", &args->run.mutation,
                "Start the nodes with a deliberate bug from `weir sim --list`; needs weir-lab. Each drill exposes only "
                "some bugs; try `weir drill run cut --mutate ack-before-isr`");
  r->add_option("-b,--bootstrap,--bootstrap-server", &args->bootstrap,
                "HOST:PORT,… of a cluster to load and judge while you cause the fault")
      ->excludes("--dir")
      ->excludes("--hold")
      ->excludes("--node")
      ->excludes("--mutate");
  add_command_config_option(*r, args->command_config);
  r->add_flag("--secure", &args->secure, "Give the temporary cluster TLS, logins and ACLs")
      ->excludes("--dir")
      ->excludes("--bootstrap");
  r->add_flag("--json", &args->json, "Print JSON");
  r->on_run([args, lab, r] {
    if (Status s = args->run.mutation.empty() ? Status{} : lab.mutate(args->run.mutation); !s)
      return report_status(failed(explain(s.error())));
    int exit_code = 0;
    Status status = take_options(*args, *r);
    if (status) status = run(*args, exit_code);
    return status ? exit_code : report_status(status);
  });
  add_drill_runs(*cmd);
}

}  // namespace weir::cli
