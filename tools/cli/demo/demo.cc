// `weir demo`: three nodes with load, two SQL jobs, a consumer group, a schema, an alert and the dashboard.
#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <fstream>
#include <future>
#include <sstream>
#include <thread>

#include <fmt/format.h>

#include "base/io/child_process.h"
#include "base/text/shell_word.h"
#include "base/text/split.h"
#include "tools/cli/commands.h"
#include "tools/cli/demo/display.h"
#include "tools/cli/demo/group_reader.h"
#include "tools/cli/demo/loopback_http.h"
#include "tools/cli/demo/settings.h"
#include "tools/cli/embedded.h"
#include "tools/cli/session.h"
#include "tools/cluster/known_clusters.h"
#include "tools/loadgen/feed.h"

namespace weir::cli::demo {
namespace {

namespace fs = std::filesystem;
using Clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

struct DemoArgs {
  int seconds = 0;  // 0: until a signal
  bool once = false, healthy = false;
};

/// The topic `services` says who is on call for each service of the shop. Its records are Avro.
constexpr const char* kServiceSchema = R"({"type": "record", "name": "Service", "fields": [
  {"name": "name", "type": "string"}, {"name": "team", "type": "string"}, {"name": "p95_goal_ms", "type": "int"}]})";
constexpr const char* kServiceRecords = R"({"name": "gateway", "team": "platform", "p95_goal_ms": 20}
{"name": "auth", "team": "platform", "p95_goal_ms": 30}
{"name": "catalog", "team": "browsing", "p95_goal_ms": 50}
{"name": "cart", "team": "browsing", "p95_goal_ms": 60}
{"name": "checkout", "team": "orders", "p95_goal_ms": 250}
{"name": "payment", "team": "orders", "p95_goal_ms": 600}
)";

/// The signal that ends the demo; 0 until one arrives.
std::atomic<int> g_demo_signal = 0;

void catch_ending_signals() {
  for (int number : {SIGINT, SIGTERM, SIGHUP, SIGPIPE}) {
    const auto before = std::signal(number, [](int caught) { g_demo_signal = caught; });
    if (number == SIGHUP && before == SIG_IGN) std::signal(number, SIG_IGN);  // started by nohup
  }
}

/// Unlike fmt::print, does not throw when the terminal is gone: the nodes still have to be stopped.
void say(const std::string& line, FILE* to = stdout) {
  std::fputs((line + "\n").c_str(), to);
  std::fflush(to);
}

/// Fails once a signal has arrived.
Status pause_for(milliseconds time) {
  std::this_thread::sleep_for(time);
  return g_demo_signal == 0 ? Status{} : failed("interrupted");
}

bool is_installed(const char* program) {
  const char* path = std::getenv("PATH");
  for (const std::string_view dir : split_at(path != nullptr ? path : "", ':')) {
    if (::access((fs::path(dir) / program).c_str(), X_OK) == 0) return true;
  }
  return false;
}

/// Owns the directory, the nodes, and the threads of the load generator and the consumer.
class Demo {
 public:
  Demo(const DemoArgs& args, const DemoSettings& settings, const std::string& dir)
      : args_(args), settings_(settings), nodes_(dir, {.end_with_caller = true}) {}
  Demo(const Demo&) = delete;
  Demo& operator=(const Demo&) = delete;

  ~Demo() {
    say("demo: stopping");
    stop_load_ = true;
    nodes_.stop(nodes_.nodes());  // also ends a request that the load generator is waiting for
    if (load_.valid()) load_.wait();
    if (reader_.valid()) reader_.wait();
    cluster::KnownClusters::of_user().forget_stopped();
    std::error_code ignored;
    fs::remove_all(nodes_.dir(), ignored);
  }

  Status run() {
    if (!args_.once) {
      webhook_ = std::make_unique<Webhook>(settings_.receiver_port());
      if (webhook_->port() == 0) return failed(fmt::format("cannot listen on port {}", settings_.receiver_port()));
    }
    TRY(start_nodes());
    say("demo: three nodes serve at " + bootstrap_);
    TRY(start_jobs());
    if (!args_.once) {
      TRY(apply_alerts());
      TRY(add_services());
    }
    start_load();
    say_what_to_try();
    return args_.once ? show_first_window() : show_alerts();
  }

  void show_end_of_logs() const {
    for (int node : nodes_.nodes()) {
      std::vector<std::string> lines;
      std::ifstream log(nodes_.file(node, ".log"));
      for (std::string line; std::getline(log, line);) lines.push_back(line);
      if (!lines.empty()) say("---- end of " + nodes_.file(node, ".log").string(), stderr);
      for (size_t i = lines.size() - std::min<size_t>(lines.size(), 5); i < lines.size(); ++i) say(lines[i], stderr);
    }
  }

 private:
  Status start_nodes() {
    TRY(launch_nodes({.kafka_port = settings_.kafka_port,
                      .http_port = settings_.http_port,
                      .dir = nodes_.dir(),
                      .set = {"weir.drills.dir=" + nodes_.dir()}},
                     nodes_));
    bootstrap_ = nodes_.bootstrap(nodes_.nodes());
    const auto until = Clock::now() + std::chrono::seconds(60);
    for (int node : nodes_.nodes()) {
      while (nodes_.state(node) != cluster::NodeState::running ||
             !http_get(settings_.http_port + node - 1, "/readyz")) {
        if (nodes_.pid(node) == 0) return failed(fmt::format("the cluster did not start: node {} ended", node));
        if (Clock::now() > until) return failed("the cluster is not ready after 60 s");
        TRY(pause_for(milliseconds(20)));
      }
    }
    return {};
  }

  /// Runs a command of `weir` against the cluster, in a process that a signal can end at once.
  Status run_command(std::vector<std::string> words, bool quiet, int input = SpawnOptions::kInherit) const {
    const std::string name = "weir " + words[0];
    words.insert(words.begin(), "weir");
    words.insert(words.end(), {"--bootstrap", bootstrap_});
    const auto child = spawn(std::move(words), {.program = "/proc/self/exe",
                                                .input = input,
                                                .output = quiet ? SpawnOptions::kDevNull : SpawnOptions::kInherit});
    if (!child) return failed(fmt::format("cannot run `{}`: {}", name, child.error().detail));
    int status = 0;
    while (::waitpid(*child, &status, WNOHANG) == 0) {
      if (!pause_for(milliseconds(10))) ::kill(*child, SIGKILL);
    }
    if (WIFSIGNALED(status) && WTERMSIG(status) == SIGPIPE) g_demo_signal = SIGPIPE;  // our stdout is closed
    return status == 0 ? Status{} : failed(fmt::format("`{}` failed", name));
  }

  /// Returns the path of the file.
  Result<std::string> write_file(const char* name, const std::string& text) const {
    const std::string path = (fs::path(nodes_.dir()) / name).string();
    if (!(std::ofstream(path) << text << std::flush)) return failed(fmt::format("{} cannot be written", path));
    return path;
  }

  Status start_jobs() const {
    TRY(run_command({"topic", "create", "requests", "--partitions", "6"}, true));
    TRY(run_command({"topic", "create", "service_metrics", "--partitions", "1"}, true));
    TRY_ASSIGN(const std::string script, write_file("monitoring.sql", kDemoSql));
    TRY(run_command({"sql", "--var", "BOOTSTRAP=" + bootstrap_, "--file", script}, false));
    return run_command({"monitor", "init", "--topic", "requests", "--to", nodes_.dir() + "/monitoring"}, true);
  }

  Status apply_alerts() const {
    constexpr std::string_view kExamplePort = ":8090/";
    std::string notify = kDemoNotify;
    notify.replace(notify.find(kExamplePort), kExamplePort.size(), fmt::format(":{}/", settings_.receiver_port()));
    TRY_ASSIGN(const std::string routes, write_file("notify.yml", notify));
    TRY(run_command({"alert", "apply", routes}, true));
    TRY_ASSIGN(const std::string rules, write_file("rules.yml", kDemoRules));
    return run_command({"alert", "apply", rules}, true);
  }

  Status add_services() const {
    TRY(run_command({"topic", "create", "services", "--partitions", "1"}, true));
    TRY_ASSIGN(const std::string schema, write_file("service.avsc", kServiceSchema));
    TRY(run_command({"schema", "add", "services-value", schema}, true));
    TRY_ASSIGN(const std::string records, write_file("services.json", kServiceRecords));
    const int input = ::open(records.c_str(), O_RDONLY | O_CLOEXEC);
    if (input < 0) return failed(fmt::format("{} cannot be read", records));
    Status produced = run_command({"produce", "services", "--encode"}, true, input);
    ::close(input);
    return produced;
  }

  void start_load() {
    reader_ = std::async(std::launch::async, [this] { read_as_group(bootstrap_, "billing", "requests", stop_load_); });
    load_ = std::async(std::launch::async, [this]() -> Status {
      TRY_ASSIGN(client::Client client, loadgen::make_client(bootstrap_, stop_load_));
      const char* failing = args_.healthy ? "" : "payment";
      TRY(loadgen::feed(client, {.traffic = {.rate = settings_.rate, .failing = failing, .fail_at_s = 60}}));
      return {};
    });
  }

  Status check_load() {
    if (load_.wait_for(milliseconds(0)) != std::future_status::ready) return {};
    const Status ended = load_.get();
    return failed("the load generator ended" + (ended ? "" : ": " + explain(ended.error())));
  }

  void say_what_to_try() const {
    const std::string weir = shell_word(program_invocation_name), dir = shell_word(nodes_.dir());
    say(fmt::format("\n  dashboard   http://127.0.0.1:{}/", settings_.http_port));
    if (is_installed("kcat")) {
      say(fmt::format("  produce     kcat -b {0} -P -t mine\n  consume     kcat -b {0} -C -t service_metrics",
                      bootstrap_));
    } else {
      say(fmt::format("  produce     {0} produce mine -b {1}\n  consume     {0} consume service_metrics -b {1}", weir,
                      bootstrap_));
    }
    say(fmt::format("  break it    {} cluster kill 2 --dir {}     (and: start 2)", weir, dir));
    say(fmt::format("  rehearse    {0} drill run kill --dir {1}     (breaks it under load and reports; {0} drill ls)\n",
                    weir, dir));
  }

  Status show_first_window() {
    for (const auto until = Clock::now() + std::chrono::seconds(60); Clock::now() < until;) {
      const std::string window = current_metrics(http_get(settings_.http_port, "/v1/dashboard").value_or(""));
      if (!window.empty()) {
        say("demo: first closed window on the dashboard:\n" + window);
        return {};
      }
      TRY(check_load());
      TRY(pause_for(milliseconds(200)));
    }
    return failed("no closed window within 60 s");
  }

  Status show_alerts() {
    say(args_.seconds == 0 ? "demo: Ctrl-C ends it" : fmt::format("demo: ends in {} s", args_.seconds));
    if (!args_.healthy) say("demo: in a minute, the payments fail for half a minute; the alerts appear here");
    const auto until = Clock::now() + std::chrono::seconds(args_.seconds);
    while (g_demo_signal == 0 && (args_.seconds == 0 || Clock::now() < until)) {
      TRY(check_load());
      for (const std::string& line : alert_lines(webhook_->receive(200).value_or(""))) {
        const std::time_t now = std::time(nullptr);
        std::tm local{};
        ::localtime_r(&now, &local);
        say(fmt::format("  {:02}:{:02}:{:02}  {}", local.tm_hour, local.tm_min, local.tm_sec, line));
      }
    }
    return {};
  }

  const DemoArgs args_;
  const DemoSettings settings_;
  cluster::LocalCluster nodes_;
  std::string bootstrap_;
  std::unique_ptr<Webhook> webhook_;
  std::atomic<bool> stop_load_ = false;
  std::future<Status> load_;
  std::future<void> reader_;
};

Result<std::string> make_demo_dir() {
  const char* tmp = std::getenv("TMPDIR");
  const fs::path parent = fs::absolute(tmp != nullptr && tmp[0] != '\0' ? tmp : "/tmp");
  std::string dir = (parent / "weir-demo.XXXXXX").string();
  if (::mkdtemp(dir.data()) != nullptr) return dir;
  const std::string reason = std::generic_category().message(errno);
  return failed(fmt::format("cannot create a directory in {}: {}; set TMPDIR to another", parent.string(), reason));
}

int demo_failed(const Error& error) {
  say("demo: " + explain(error), stderr);
  return 1;
}

int run_demo(const DemoArgs& args) {
  const auto settings = read_settings(!args.once);
  if (!settings) return demo_failed(settings.error());
  ::unsetenv("WEIR_COMMAND_CONFIG");  // it is for another cluster
  catch_ending_signals();
  const auto dir = make_demo_dir();
  if (!dir) return demo_failed(dir.error());
  Demo demo(args, *settings, *dir);
  const Status status = demo.run();
  if (const int number = g_demo_signal; number != 0) return 128 + (number == SIGTERM ? SIGINT : number);
  if (status) return 0;
  demo.show_end_of_logs();
  return demo_failed(status.error());
}

}  // namespace
}  // namespace weir::cli::demo

namespace weir::cli {

void add_demo(Command& app) {
  auto* cmd = app.add_subcommand("demo",
                                 "Run three nodes with load, a SQL job, an alert and the dashboard, until Ctrl-C");
  cmd->details(
      "After a minute, one service fails for half a minute: an alert fires, is printed and is resolved.\n"
      "Nothing else goes wrong by itself. Drills can be started on the dashboard.\n"
      "The data is in a temporary directory that is removed at the end.\n"
      "Kafka ports count up from WEIR_DEMO_KAFKA_PORT (19092); the controllers' ports are 10 higher.\n"
      "Dashboard ports count up from WEIR_DEMO_HTTP_PORT (8081); the alert receiver's port is 9 higher.\n"
      "WEIR_DEMO_RATE (500) is the number of events per second.");
  auto args = std::make_shared<demo::DemoArgs>();
  takes_time(cmd->add_option("--seconds", &args->seconds, "Stop after this time: seconds, or 5m or 1h"))
      ->non_negative();
  cmd->add_flag("--once", &args->once, "Print the dashboard's first closed window and stop; overrides --seconds");
  cmd->add_flag("--healthy", &args->healthy, "Leave out the failure, so that no alert fires");
  cmd->on_run([args] { return demo::run_demo(*args); });
}

}  // namespace weir::cli
