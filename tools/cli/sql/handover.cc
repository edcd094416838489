#include <re2/re2.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <random>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "base/text/shortened.h"
#include "base/util/clock.h"
#include "tools/cli/commands.h"
#include "tools/cli/job_client.h"
#include "tools/cli/sql/flink_gateway.h"
#include "tools/cli/sql/handover_options.h"

/// `weir job handover`: carries a node's statements to Flink. The node holds the job only while this command renews a
/// lease, and takes no rows from Flink before the commit, so the command may end at any point.
namespace weir::cli {
namespace {

std::atomic<bool> g_handover_interrupted = false;

class FlinkHandover {
 public:
  FlinkHandover(const HandoverOptions& options, client::Client& client, HttpRequest gateway, HandoverRequest target)
      : options_(options),
        client_(client),
        jobs_(client),
        gateway_(std::move(gateway), [this] { return keep_going(); }),
        target_(std::move(target)) {
    if (options.cluster.timeout_given) gateway_.be_patient();
    std::random_device random;
    flink_job_ = fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
  }

  Status run() {
    TRY(plan());
    Status outcome = rehearse();
    if (outcome && !options_.dry_run) outcome = transfer();
    if (!outcome) outcome = undo(outcome.error());
    give_up_ms_ = mono_clock_ms() + kCloseMs;
    gateway_.close_session();
    if (outcome) print_result();
    return outcome;
  }

 private:
  /// The last request that may have had an effect.
  enum class Sent : uint8_t { nothing, hold, insert, commit };
  static constexpr int kRenewEveryMs = 1000, kStopMs = 15'000, kCloseMs = 2000;
  /// Flink's job must keep running this long after it has begun to read, since its first records may end it.
  static constexpr int kSteadyMs = 2000;

  void begin_step(std::string step) {
    step_ = std::move(step);
    show_progress(fmt::format("{}: {} …", options_.name, step_));
  }
  int step_ms() const { return options_.cluster.timeout_s * 1000; }

  /// Called while the command waits for anything.
  Status keep_going() {
    if (give_up_ms_) return mono_clock_ms() < *give_up_ms_ ? Status() : failed("no response from the gateway");
    if (g_handover_interrupted) return failed("interrupted");
    if (sent_ == Sent::nothing || mono_clock_ms() < renew_ms_) return {};
    TRY_ASSIGN(const HandoverReply reply, jobs_.handover(job_, "renew", {.attempt = target_.attempt}));
    flink_reads_ = reply.flink_reads;
    renew_ms_ = mono_clock_ms() + kRenewEveryMs;
    return {};
  }

  /// Gets the node's statements, and prints the differences that are new.
  Status ask_node(const char* step) {
    TRY_ASSIGN(plan_, jobs_.handover(job_, step, target_));
    target_.attempt = plan_.attempt;
    show_progress("");
    std::FILE* out = options_.cluster.json ? stderr : stdout;
    for (const std::string& difference : plan_.differences) {
      if (std::ranges::count(differences_, difference) > 0) continue;
      fmt::print(out, "{}  - {}\n", differences_.empty() ? "What Flink does differently:\n" : "",
                 printable(difference));
      differences_.push_back(difference);
    }
    std::fflush(out);
    return {};
  }

  Status plan() {
    // This also finds the other nodes, in case the first one fails.
    TRY_ASSIGN(const std::string nodes, jobs_.bootstrap());
    const bool same_listener = target_.bootstrap.empty();
    if (same_listener) target_.bootstrap = nodes;
    TRY_ASSIGN(job_, jobs_.find(options_.name));
    TRY(ask_node("plan"));
    for (const std::string& statement : plan_.statements) {
      if (int tasks = 0; RE2::FullMatch(statement, R"(SET 'parallelism.default' = '(\d+)')", &tasks) &&
                         tasks < options_.parallelism.value_or(0))
        fmt::print(stderr, "weir: the parallelism is only {}, because each task needs a partition of the input\n",
                   tasks);
    }
    const auto secures = [](const std::string& sql) {
      return sql.find("'properties.security.protocol'") != std::string::npos;
    };
    if (same_listener && client_.options().connection.has_identity() &&
        std::ranges::none_of(plan_.statements, secures)) {
      return usage(
          "Flink needs TLS or a login for this cluster, and this command does not pass on yours; name a file "
          "with security.protocol and Flink's other client properties in --flink-client-config");
    }
    return {};
  }

  Status read_flink_settings() {
    TRY_ASSIGN(const FlinkGateway::Rows rows, gateway_.execute("SET"));
    std::map<std::string, std::string> settings = target_.settings;
    for (const auto& row : rows)
      if (row.size() == 2) settings.emplace(row[0], row[1]);
    if (plan_.mode != "stateless" && !settings.contains("execution.checkpointing.dir") &&
        !settings.contains("state.checkpoints.dir")) {
      show_progress("");
      fmt::print(stderr,
                 "weir: the gateway names no folder for checkpoints. Unless the JobManager does, Flink's job fails "
                 "once a task has 5 MB of state; --set execution.checkpointing.dir=URL names one\n");
    }
    RE2::FullMatch(settings["parallelism.default"], R"(([1-9]\d{0,3}))", &target_.parallelism);
    return target_.parallelism == 1 ? Status() : ask_node("plan");
  }

  Status declare_tables() {
    begin_step("declaring the tables in Flink");
    for (const std::string& statement : plan_.statements) {
      // The second time, the job's output waits.
      if (!statement.starts_with("SET ") || std::ranges::count(declared_, statement) == 0)
        TRY(gateway_.execute(statement));
    }
    declared_ = plan_.statements;
    return {};
  }

  /// Finds what would fail, while the job still runs.
  Status rehearse() {
    begin_step("connecting to " + gateway_.url());
    TRY_ASSIGN(flink_version_, gateway_.version());
    // With an id of our choice, the job can be stopped although the response to the INSERT is lost, and Flink refuses
    // an INSERT that a proxy repeats.
    TRY(gateway_.open_session({{"$internal.pipeline.job-id", flink_job_},
                               {"execution.runtime-mode", "streaming"},
                               {"table.dml-sync", "false"}}));
    TRY(read_flink_settings());
    TRY(declare_tables());
    begin_step("compiling the query in Flink");
    TRY(gateway_.execute(plan_.explain));
    begin_step("checking that the gateway reaches its JobManager");
    TRY(gateway_.job_state(flink_job_));
    return {};
  }

  Status transfer() {
    TRY(hold());
    TRY(declare_tables());
    begin_step("submitting the job to Flink");
    sent_ = Sent::insert;
    TRY_ASSIGN(const FlinkGateway::Rows rows, gateway_.execute(plan_.insert));
    if (rows.empty() || rows[0].empty() || !RE2::FullMatch(rows[0][0], "[0-9a-f]{32}"))
      return failed("the gateway's response has no job id");
    flink_job_ = rows[0][0];
    TRY(await_flink());
    begin_step("ending the job here");
    TRY(keep_going());
    sent_ = Sent::commit;
    TRY(jobs_.handover(job_, "commit",
                       {.attempt = target_.attempt, .flink_url = gateway_.url(), .flink_job = flink_job_}));
    return {};
  }

  Status hold() {
    begin_step("stopping the job at a checkpoint");
    sent_ = Sent::hold;
    TRY(ask_node("hold"));
    for (client::Patience patience(step_ms(), 200); plan_.state != processor::host::HandoverState::held;) {
      if (!patience.pause()) {
        return failed(fmt::format("it has not stopped after {} s; `weir job show {}` says what it waits for",
                                  options_.cluster.timeout_s, shell_word(job_.name)));
      }
      TRY(keep_going());
      TRY(ask_node("renew"));
    }
    return {};
  }

  /// Flink also reports RUNNING for a job that lacks slots or cannot reach the nodes.
  Status await_flink() {
    begin_step("waiting for Flink's job to read");
    std::optional<int64_t> steady_ms;
    for (client::Patience patience(step_ms() + kSteadyMs, 300);;) {
      const int64_t now_ms = mono_clock_ms();
      TRY_ASSIGN(const std::string state, gateway_.job_state(flink_job_));
      const bool runs = state == "RUNNING";
      if (!runs && !state.empty() && state != "INITIALIZING" && state != "CREATED")
        return failed(
            fmt::format("it is {}; the JobManager has the cause, such as too few free slots, under /jobs/{}/exceptions",
                        state, flink_job_));
      steady_ms = runs && flink_reads_ ? std::optional(steady_ms.value_or(now_ms + kSteadyMs)) : std::nullopt;
      if (steady_ms && now_ms >= *steady_ms) return {};
      if (patience.pause()) continue;
      return failed(
          fmt::format("after {} s it is {}, and does not read all partitions. Check that Flink has enough free "
                      "slots, and that it reaches the nodes at {} (--flink-bootstrap, --flink-client-config)",
                      options_.cluster.timeout_s, state.empty() ? "not listed" : state, target_.bootstrap));
    }
  }

  /// Whether Flink's job is stopped, or was never started. A session runs its statements in order, so these follow an
  /// INSERT that is still under way.
  bool stop_flink() {
    if (gateway_.execute(fmt::format("STOP JOB '{}'", flink_job_))) return true;
    const auto state = gateway_.job_state(flink_job_);
    return state && (state->empty() || *state == "FAILED" || *state == "CANCELED" || *state == "FINISHED");
  }

  /// Ends the attempt. Succeeds only if it turns out to be committed.
  Status undo(const Error& cause) {
    std::string text = fmt::format("the handover failed while {}: {}\n", step_,
                                   shortened(hide_flink_secrets(explain(cause), target_), 1000));
    const ErrorCode code = cause.code == ErrorCode::connection_failed ? cause.code : ErrorCode::unknown_server_error;
    if (sent_ == Sent::nothing)
      return failed(text + fmt::format("Job {} stays here; nothing was changed.", job_.name), code);
    begin_step("undoing the handover");
    const auto ended = jobs_.handover(job_, "abort", {.attempt = target_.attempt});
    if (ended && ended->state == processor::host::HandoverState::committed) return {};
    const bool dropped = ended.code() == ErrorCode::not_found;
    if (!ended && !dropped && sent_ == Sent::commit) {
      return failed(fmt::format("it is unknown whether job {} was handed over: {}\nOnly one side can write its rows, "
                                "and `weir job show {}` "
                                "says which. If the job is still here, cancel Flink's job {}.",
                                job_.name, explain(ended.error()), shell_word(job_.name), flink_job_),
                    code);
    }
    text += fmt::format("Job {} {}.", job_.name,
                        dropped       ? "was dropped"
                        : job_.paused ? "stays paused"
                        : ended       ? "continues here"
                                      : "continues here once the cluster notices that this command has ended");
    give_up_ms_ = mono_clock_ms() + std::min(kStopMs, step_ms());
    // A gateway that has restarted has lost the session.
    if (sent_ != Sent::hold && !stop_flink() && !(gateway_.open_session({}) && stop_flink()))
      text += fmt::format(" Flink may still have the job {}: cancel it there. The cluster refuses its rows.",
                          flink_job_);
    return failed(text, code);
  }

  void print_result() const {
    show_progress("");
    std::vector<std::string> statements = plan_.statements;
    statements.push_back(plan_.insert);
    for (std::string& statement : statements) statement = hide_flink_secrets(statement, target_);
    if (options_.cluster.json) {
      JsonWriter w;
      w.begin_object().field("name", job_.name).field("state", options_.dry_run ? "planned" : "handed_over");
      w.field("flink_url", gateway_.url()).field("flink_version", flink_version_);
      if (!options_.dry_run) w.field("flink_job", flink_job_).field("group", plan_.client_id);
      w.field("mode", plan_.mode).field("start", plan_.start).field("differences", differences_);
      fmt::print("{}\n", w.field("statements", statements).end_object().text());
      return;
    }
    fmt::print("{}\n", printable(plan_.start));
    if (options_.dry_run) {
      fmt::print("\n{};\n\nFlink {} accepts these statements. Nothing was changed.\n",
                 printable(fmt::format("{}", fmt::join(statements, ";\n")), "\n\t"), printable(flink_version_));
    } else {
      fmt::print("Job {} is handed over to Flink at {}, where it runs as {}.\n", printable(job_.name),
                 printable(gateway_.url()), flink_job_);
    }
  }

  const HandoverOptions& options_;
  client::Client& client_;
  JobClient jobs_;
  FlinkGateway gateway_;
  HandoverRequest target_;
  JobDetails job_;
  HandoverReply plan_;
  std::vector<std::string> differences_, declared_;
  std::string step_, flink_version_, flink_job_;
  Sent sent_ = Sent::nothing;
  bool flink_reads_ = false;
  int64_t renew_ms_ = 0;
  std::optional<int64_t> give_up_ms_;  // set while the command cleans up
};

Status hand_job_to_flink(const HandoverOptions& options) {
  TRY_ASSIGN(HttpRequest gateway, options.gateway());
  TRY_ASSIGN(HandoverRequest target, options.target());
  TRY_ASSIGN(client::Client client, connect(options.cluster));
  struct sigaction once {};
  once.sa_handler = [](int) { g_handover_interrupted = true; };
  once.sa_flags = static_cast<int>(SA_RESETHAND);
  for (const int number : {SIGINT, SIGTERM}) ::sigaction(number, &once, nullptr);
  return FlinkHandover(options, client, std::move(gateway), std::move(target)).run();
}

}  // namespace

void add_job_handover(Command& job) {
  auto* command = job.add_subcommand("handover", "Continue a job on an Apache Flink cluster, and end it here");
  auto options = std::make_shared<HandoverOptions>();
  options->add_to(*command);
  set_action(*command, [options] { return hand_job_to_flink(*options); });
}

}  // namespace weir::cli
