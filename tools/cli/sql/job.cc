#include <unistd.h>

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/printable.h"
#include "base/text/shell_word.h"
#include "base/text/url_text.h"
#include "base/util/clock.h"
#include "processor/plan/explain.h"
#include "processor/sql/flink_script.h"
#include "processor/sql/options/table_options.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/parser.h"
#include "tools/admin/manage/moves/moves.h"
#include "tools/cli/commands.h"
#include "tools/cli/health/diagnosis_report.h"
#include "tools/cli/job_client.h"
#include "tools/cli/next_command.h"
#include "tools/cli/session.h"
#include "tools/cli/sql/result_list.h"
#include "tools/cli/table.h"

/// `weir job`: lists, shows and changes jobs.
namespace weir::cli {
namespace {

struct JobArgs {
  ClusterOptions cluster;
  std::string name;
  bool yes = false, no_wait = false, flink = false, force = false;
  std::string savepoint;
  bool drop_savepoint = false;
  processor::host::ResumeOptions resume;
  std::optional<int64_t> to_node;
  std::string state_bytes_max;
};

std::string shown(const std::optional<int64_t>& n) { return n ? grouped(*n) : "-"; }
std::string shown_time(const std::optional<int64_t>& ms) { return ms && *ms > INT64_MIN / 2 ? format_time(*ms) : "-"; }

std::string shown_age(const std::optional<int64_t>& ms) {
  if (!ms) return "-";
  if (*ms < 60'000) return fmt::format("{:.1f} s", static_cast<double>(*ms) / 1000);
  int64_t minutes = *ms / 60'000;
  return minutes < 60 ? fmt::format("{} min", minutes) : fmt::format("{} h {} min", minutes / 60, minutes % 60);
}

/// "pending" if no node has reported on this job yet.
std::string state_of(const JobDetails& job) {
  if (!job.status) return "pending";
  const JobState state = job.status->state;
  return job.paused && (state == JobState::running || state == JobState::starting) ? "pausing"
                                                                                   : std::string(name_of(state));
}

/// The same for display, with a note while the job waits or is catching up.
std::string shown_state(const JobDetails& job) {
  const std::string state = state_of(job);
  if (job.handover) return "handed over";
  if (job.status && !job.status->held.empty()) return "held for a handover";
  if (job.status && job.status->waits_for(service::WaitKind::owner_right)) return "stopped by an ACL";
  if (job.status && job.status->waits_for(service::WaitKind::safe_mode)) return "stopped by safe mode";
  if (job.status && job.status->wait) return state + ", waiting";
  return state + (job.status && job.status->catching_up && !job.paused ? ", catching up" : "");
}

/// Where a job that was handed over has gone.
std::string place_on_flink(const JobDetails& job) {
  return fmt::format("Flink at {}, as its job {}", job.handover->flink_url, job.handover->flink_job);
}

void write_json(JsonWriter& w, const JobDetails& job) {
  w.begin_object().field("name", job.name).field("id", job.id).field("state", state_of(job));
  w.field("wanted", job.paused ? "paused" : "running").field("created_ms", job.created_ms);
  if (job.script) w.field("sql", job.script->text);
  if (job.owner) w.field("owner", *job.owner);
  if (job.handover) w.field("handover", *job.handover);
  w.field("status", job.status)
      .field("flow", job.flow)
      .field("home", job.home)
      .field("results", job.results)
      .end_object();
}

Status list(const JobArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const JobListing all, JobClient(client).list(false));
  if (args.cluster.json) {
    JsonWriter w;
    w.begin_array();
    for (const JobDetails& job : all.jobs) write_json(w, job);
    fmt::print("{}\n", w.end_array().text());
    return {};
  }
  Table table({"NAME", "STATE", ">NODE", ">ROWS IN", ">ROWS OUT", ">LATE", "WATERMARK (UTC)", ">LAG", ">BEHIND"});
  std::string waits;
  for (const JobDetails& job : all.jobs) {
    const JobStatus s = job.status.value_or(JobStatus());
    table.add({job.name, shown_state(job), s.node ? std::to_string(*s.node) : "-", shown(s.rows_in), shown(s.rows_out),
               shown(s.late), shown_time(s.watermark_ms), shown(s.lag()), shown_age(s.lag_ms(wall_clock_ms()))});
    if (job.handover) waits += printable(fmt::format("Job {} went to {}.", job.name, place_on_flink(job))) + '\n';
    if (s.wait)
      waits += fmt::format("Job {} waits for {}.\n", printable(job.name), printable(s.wait->text));
    else if (job.flow && job.flow->warns)
      waits += printable(job.name + ": " + job.flow->message) + '\n';
  }
  if (table.empty())
    fmt::print("{}\n", runnable("There are no jobs; `weir sql -f FILE` starts one."));
  else
    table.print();
  if (!waits.empty()) fmt::print("\n{}", waits);
  return {};
}

/// The steps that have state. Their titles come from compiling the script here.
void print_steps(const JobDetails& job) {
  if (job.status->steps.empty() || !job.script) return;
  const std::string script = stored_text(*job.script);
  std::vector<processor::PlanStep> plan;
  if (!processor::declares_functions(script))
    if (const auto compiled = processor::compile_stored(script)) plan = processor::explain(*compiled);
  Table steps({"STEP", ">KEYS", ">STATE", ">LATE", "NEXT ROWS AT WATERMARK (UTC)"});
  for (const JobStatus::Step& s : job.status->steps) {
    const auto index = static_cast<size_t>(s.step);
    steps.add({index < plan.size() ? plan[index].title : std::to_string(s.step + 1), grouped(s.keys),
               size_text(s.state_bytes), grouped(s.late), shown_time(s.due_ms)});
  }
  fmt::print("\n");
  steps.print();
}

/// The worst problem of the job, or one that blocks it. There is none if no node gives a diagnosis.
std::optional<Diagnosis::Problem> worst_problem_of_job(client::Client& client, const std::string& name) {
  const Result<Diagnosis> diagnosis = ask_for_diagnosis(client);
  if (!diagnosis) return std::nullopt;
  const auto is_job = [&](const service::BlockedView& reader) { return reader.kind == "job" && reader.name == name; };
  for (const Diagnosis::Problem& p : diagnosis->problems)
    if (p.link == "/jobs/" + url_encoded(name) || std::ranges::any_of(p.blocks, is_job)) return p;
  return std::nullopt;
}

Status show(const JobArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const JobDetails job, JobClient(client).find(args.name, true));
  const std::optional<JobStatus>& s = job.status;
  if (args.cluster.json) {
    JsonWriter w;
    write_json(w, job);
    fmt::print("{}\n", w.text());
    return {};
  }
  auto line = [](const char* name, const std::string& value) {
    fmt::print("{:<16} {}\n", name, printable(value, "\n"));
  };
  line("Name", job.name);
  line("Id", job.id);
  if (job.owner) line("Owner", *job.owner);
  line("State", shown_state(job));
  if (job.handover) {
    line("Went to", place_on_flink(job));
    if (!job.handover->group.empty())
      line("Flink's progress", runnable(fmt::format("`weir group describe {}`", shell_word(job.handover->group))));
  }
  const std::optional<Diagnosis::Problem> problem = worst_problem_of_job(client, job.name);
  const bool is_ill = problem && (problem->severity != "info" || problem->muted);
  const std::string problem_text = problem ? (problem->muted ? "Muted: " : "") + runnable(problem->message) : "";
  if (job.flow) line("Flow", is_ill ? problem_text : job.flow->message);
  const bool is_shown = problem && job.flow && (is_ill || problem->message == job.flow->message);
  // The lines about a failure follow below.
  if (problem && !is_shown && problem->kind != "job_failed") line(is_ill ? "Problem" : "Note", problem_text);
  if (is_ill && !problem->next.starts_with("weir job show ")) line("Next", runnable("`" + problem->next + "`"));
  line("Created", format_time(job.created_ms));
  if (job.handover) {
    line("Since", format_time(job.handover->time_ms));
    if (s) line("Rows until then", fmt::format("{} in, {} out", shown(s->rows_in), shown(s->rows_out)));
  } else if (s) {
    if (s->since_ms) line("Since", shown_time(s->since_ms));
    if (s->error) line("Error", *s->error);
    if (const std::string forward = processor::host::way_forward(job.name, *s); !forward.empty())
      line("To continue", runnable(forward));
    for (const service::JobWarning& warning : s->warnings) line("Warning", warning.text);
    if (s->wait) line("Waits for", s->wait->text);
    line("Node", s->node ? std::to_string(*s->node) : "-");
    if (const auto& home = job.home)
      line("Home", fmt::format("{}-{}{}{}", home->topic, home->partition, home->pinned ? ", pinned" : "",
                               home->moving ? ", moving there" : ""));
    line("Workers", shown(s->workers));
    line("Updated", shown_time(s->updated_ms));
    line("Rows", fmt::format("{} in, {} out, {} late, {} skipped", shown(s->rows_in), shown(s->rows_out),
                             shown(s->late), shown(s->skipped)));
    if (s->refused.value_or(0) > 0 && !s->state_full)
      line("Refused", shown(s->refused) +
                          " records are missing from the results: an older release went on when the state was full");
    if (s->lookup_keys)
      line("Lookups", fmt::format("{} keys in {} ms, {} without a row; {} from the cache", shown(s->lookup_keys),
                                  shown(s->lookup_wait_ms), shown(s->lookup_misses), shown(s->lookup_cache_hits)));
    if (const auto& files = s->files)
      line("Files", fmt::format("{} published with {}; {} open; {} rows not yet visible", grouped(files->published),
                                size_text(files->published_bytes), grouped(files->open), grouped(files->pending_rows)));
    line("State size", fmt::format("{} in {} keys", s->state_bytes ? size_text(*s->state_bytes) : "-", shown(s->keys)));
    if (job.state_bytes_max > 0) line("State limit", size_text(job.state_bytes_max) + " for each step");
    line("Watermark", shown_time(s->watermark_ms));
    line("Checkpoints",
         s->last_checkpoint_ms && *s->last_checkpoint_ms > 0
             ? fmt::format("{}, the last at {} wrote {}", shown(s->checkpoints), format_time(*s->last_checkpoint_ms),
                           s->last_checkpoint_bytes ? size_text(*s->last_checkpoint_bytes) : "-")
             : shown(s->checkpoints));
    if (auto behind = s->lag_ms(wall_clock_ms()))
      line("Behind", fmt::format("{} records, {}", shown(s->lag()), shown_age(behind)));
    if (s->emit_p50_us)
      line("Emit latency", fmt::format("p50 {:.1f} ms, p99 {:.1f} ms", static_cast<double>(*s->emit_p50_us) / 1000,
                                       static_cast<double>(s->emit_p99_us.value_or(0)) / 1000));
    if (!s->inputs.empty()) {
      Table inputs({"INPUT", ">PARTITION", ">NODE", ">POSITION", ">LAG", "WATERMARK (UTC)"});
      for (const auto& i : s->inputs)
        inputs.add({i.topic, std::to_string(i.partition), shown(i.node), shown(i.position), shown(i.lag),
                    shown_time(i.watermark_ms) + (i.idle ? " (idle)" : "")});
      fmt::print("\n");
      inputs.print();
    }
    print_steps(job);
    if (!s->outputs.empty()) {
      Table outputs({"OUTPUT", ">ROWS", ">ACKNOWLEDGED", ">REFUSED"});
      for (const auto& o : s->outputs) outputs.add({o.topic, shown(o.rows), shown(o.acknowledged), shown(o.refused)});
      fmt::print("\n");
      outputs.print();
    }
    if (!s->printed.empty()) fmt::print("\nThe last rows that it has printed:\n");
    for (const std::string& row : s->printed) fmt::print("{}\n", printable(row));
  }
  if (!job.results.empty()) fmt::print("\n{}", result_list_text(job.results));
  const std::string script = job.script.value_or(processor::host::ShownScript()).text;
  fmt::print("\n{}{}", printable(script, "\n\t"), script.ends_with('\n') ? "" : "\n");
  return {};
}

/// Prints the job's script, for Weir or for Flink.
Status export_script(const JobArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const JobDetails job, JobClient(client).find(args.name, true));
  const auto shown = job.script.value_or(processor::host::ShownScript());
  std::string script = shown.text;
  if (shown.has_passwords)
    fmt::print(stderr,
               "weir: the script's passwords are shown as ***. This cluster puts them back if the job's owner submits "
               "it with the same tables; anywhere else, put them back yourself\n");
  if (args.flink) {
    TRY_ASSIGN(const std::string bootstrap, JobClient(client).bootstrap());
    TRY_ASSIGN(script, processor::flink_script(script, bootstrap));
  }
  if (args.cluster.json) {
    JsonWriter w;
    w.begin_object().field("sql", script).end_object();
    fmt::print("{}\n", w.text());
    return {};
  }
  if (::isatty(STDOUT_FILENO)) script = printable(script, "\n\t");
  fmt::print("{}{}", script, script.ends_with('\n') ? "" : "\n");
  return {};
}

Status list_savepoints(const JobArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  TRY_ASSIGN(const JobListing all, JobClient(client).list(false));
  Table table({"SAVEPOINT", "JOB", "TAKEN (UTC)", "NOTE"});
  for (const auto& s : all.savepoints)
    table.add({s.name, s.job, shown_time(s.taken_ms), s.pending ? "being taken" : s.error.value_or("")});
  if (args.cluster.json)
    fmt::print("{}\n", JsonWriter().value(all.savepoints).take());
  else if (table.empty())
    fmt::print("{}\n", runnable("There are no savepoints; `weir job savepoint NAME` takes one."));
  else
    table.print();
  return {};
}

Status drop(const JobArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  JobClient jobs(client);
  TRY_ASSIGN(JobDetails job, jobs.find(args.name));
  TRY(confirm(fmt::format("end job {} and remove its state; rows it has written stay", job.name), args.yes));
  TRY(jobs.drop(job, args.force, args.cluster.timeout_s));
  if (job.handover) fmt::print(stderr, "weir: this does not stop the job on {}\n", printable(place_on_flink(job)));
  if (args.cluster.json)
    fmt::print("{{\"dropped\":true}}\n");
  else
    fmt::print("Job {} is dropped.\n", printable(job.name));
  return {};
}

/// Pauses or resumes a job, and waits until its node reports that state.
Status change_state(JobArgs args, bool pause) {
  if (!args.state_bytes_max.empty()) {
    args.resume.state_bytes_max = processor::parse_memory_bytes(args.state_bytes_max).value_or(0);
    if (args.resume.state_bytes_max <= 0)
      return failed("--state-bytes-max takes a size such as 4gb", ErrorCode::invalid_argument);
  }
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  JobClient jobs(client);
  TRY_ASSIGN(JobDetails job, jobs.find(args.name));
  const JobStatus before = job.status.value_or(JobStatus());
  if (pause && before.is_final() && !job.handover)
    return failed(fmt::format("job {} has {} already{}", job.name, name_of(before.state),
                              before.error ? ": " + *before.error : ""));
  std::string reads_again;
  // Running is not yet past the failure: the job may end at the same record a moment later.
  if (before.is_final() && before.broken && !args.resume.any()) {
    const processor::host::SkippedRecords& at = before.broken->range;
    reads_again = runnable(
        fmt::format(" and reads {}/{}/{} again, which ended it; `weir job show {}` shows its progress", at.topic,
                    at.partition, at.from, shell_word(job.name)));
  }
  TRY_ASSIGN(job, jobs.change(job, pause ? std::nullopt : std::optional(args.resume)));
  const JobState wanted = pause ? JobState::paused : JobState::running;
  auto until = std::chrono::steady_clock::now() + std::chrono::seconds(args.cluster.timeout_s);
  while (!args.no_wait) {
    const JobStatus status = job.status.value_or(JobStatus());
    if (status.state == wanted || status.state == JobState::finished) break;
    if (status.state == JobState::failed) {
      return failed(fmt::format("job {} failed: {}\n{}", job.name, status.error.value_or(""),
                                processor::host::way_forward(job.name, status)));
    }
    if (std::chrono::steady_clock::now() > until) {
      return failed(fmt::format("job {} is still {} after {} s{}", job.name, state_of(job), args.cluster.timeout_s,
                                status.wait ? ": it waits for " + status.wait->text : ""),
                    ErrorCode::request_timed_out);
    }
    show_progress(fmt::format("{}: {}", job.name, state_of(job)));
    TRY_ASSIGN(job, jobs.poll(job));
  }
  show_progress("");
  const JobState state = args.no_wait ? wanted : job.status->state;
  if (args.cluster.json)
    fmt::print("{{\"state\":\"{}\"}}\n", name_of(state));
  else
    fmt::print("Job {} is {}{}.\n", printable(job.name), name_of(state), state == JobState::running ? reads_again : "");
  return {};
}

/// Whether the job is in its home and, unless it has ended, that node has reported on it.
bool has_arrived(const JobDetails& job) {
  return job.home && !job.home->moving && job.status && (job.status->is_final() || job.status->node == job.home->node);
}

/// The host of the jobs knows only which nodes lead its partitions, not why another leads none.
Status explain_refused_move(client::Client& client, BrokerId id, const Error& refusal) {
  const auto layout = manage::moves::read_layout(client);
  if (!layout || layout->partial) return refusal;
  const manage::moves::Node* node = layout->node(id);
  if (node && node->up && !node->drained) return refusal;
  const char* why = !node ? "the cluster lists no such broker" : !node->up ? "it is down" : "it is drained";
  return failed(fmt::format("node {} cannot take the job: {}", id, why), refusal.code);
}

Status move_job(const JobArgs& args) {
  if (!std::in_range<BrokerId>(args.to_node.value_or(0)))
    return failed("--to takes the id of a node", ErrorCode::invalid_argument);
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  JobClient jobs(client);
  TRY_ASSIGN(JobDetails job, jobs.find(args.name));
  const std::optional<BrokerId> to(args.to_node);
  auto moved = jobs.move(job, {to});
  if (to && moved.code() == ErrorCode::invalid_argument) return explain_refused_move(client, *to, moved.error());
  TRY_ASSIGN(job, std::move(moved));
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds(args.cluster.timeout_s);
  while (!args.no_wait && !has_arrived(job)) {
    if (std::chrono::steady_clock::now() > until) {
      return failed(fmt::format("job {} is still moving after {} s; `weir job show {}` shows when it has arrived",
                                job.name, args.cluster.timeout_s, shell_word(job.name)),
                    ErrorCode::request_timed_out);
    }
    TRY_ASSIGN(job, jobs.poll(job));
  }
  if (args.cluster.json)
    fmt::print("{}\n", JsonWriter().value(job.home).take());
  else
    fmt::print("Job {} is {} node {}{}.\n", printable(job.name), has_arrived(job) ? "on" : "moving to",
               job.home ? job.home->node.value_or(kNoBroker) : kNoBroker,
               job.home && job.home->pinned ? ", pinned" : "");
  return {};
}

/// Requests a savepoint, and waits until the job's node has taken it.
Status take_savepoint(const JobArgs& args) {
  TRY_ASSIGN(client::Client client, connect(args.cluster));
  JobClient jobs(client);
  const std::string name = args.savepoint.empty() ? args.name : args.savepoint;
  if (args.drop_savepoint) {
    TRY(jobs.drop_savepoint(name));
    fmt::print("{}\n", args.cluster.json ? "{\"dropped\":true}" : "Savepoint " + printable(name) + " is dropped.");
    return {};
  }
  TRY_ASSIGN(JobDetails job, jobs.find(args.name));
  TRY_ASSIGN(const WallMillis taken_ms, jobs.take_savepoint(job, name, args.cluster.timeout_s));
  if (args.cluster.json)
    fmt::print("{{\"taken_ms\":{}}}\n", taken_ms);
  else
    fmt::print("Savepoint {0} is taken. A script with SET 'execution.state-recovery.path' = '{0}' starts from it.\n",
               printable(name));
  return {};
}

}  // namespace

void add_job(Command& app) {
  auto* cmd = app.add_subcommand("job", "Inspect and control the cluster's SQL jobs");
  auto args = std::make_shared<JobArgs>();
  auto add = [&](const char* name, const char* help, bool wants_name, std::function<Status()> run) {
    auto* sub = cmd->add_subcommand(name, help);
    if (wants_name) sub->add_option("NAME", &args->name, "Name of the job")->required();
    add_cluster_options(*sub, args->cluster);
    set_action(*sub, std::move(run));
    return sub;
  };
  add("ls", "List the jobs", false, [args] { return list(*args); });
  add("show", "Show a job's progress, why it is slow or silent, and its SQL", true, [args] {
    return show(*args);
  })->alias("describe");
  add("export", "Print the script of a job", true, [args] {
    return export_script(*args);
  })->add_flag("--flink", &args->flink, "Adapt the script so that Apache Flink produces the same rows");
  add_job_handover(*cmd);
  auto* dropping = add("drop", "Stop a job and delete its state", true, [args] { return drop(*args); });
  dropping->add_flag("-y,--yes", &args->yes, "Do not ask for confirmation");
  dropping->add_flag("--force", &args->force,
                     "Drop it even if its open files cannot be published; their rows are lost");
  auto* savepoint = add("savepoint", "Save a job's state, so that other scripts can start from it", true,
                        [args] { return take_savepoint(*args); });
  savepoint->add_option("--as", &args->savepoint, "Name of the savepoint (default: the job's name)")
      ->value_name("NAME");
  savepoint->add_flag("--drop", &args->drop_savepoint, "Delete the savepoint instead");
  add("savepoints", "List the savepoints", false, [args] { return list_savepoints(*args); });
  auto* move = add("move", "Move a job with its state to another node", true, [args] { return move_job(*args); });
  move->add_option("--to", &args->to_node, "Node to keep the job on (default: the cluster chooses, now and later)")
      ->value_name("NODE");
  move->add_flag("--no-wait", &args->no_wait, "Return without waiting");
  add("pause", "Checkpoint a job and pause it", true, [args] {
    return change_state(*args, true);
  })->add_flag("--no-wait", &args->no_wait, "Return without waiting");
  auto* resume = add("resume", "Run a paused or failed job again, from its last checkpoint", true,
                     [args] { return change_state(*args, false); });
  resume->add_flag("--no-wait", &args->no_wait, "Return without waiting");
  resume->add_option("--skip", &args->resume.skip, "Skip N records, starting with the one that made the job fail")
      ->value_name("N")
      ->positive();
  resume->add_option("--offset", &args->resume.continue_at, "Continue that record's partition at this offset")
      ->value_name("OFFSET");
  resume->add_flag("--ignore-errors", &args->resume.ignore_errors,
                   "Skip every record that would make the job fail, from here on");
  resume
      ->add_option("--state-bytes-max", &args->state_bytes_max,
                   "Memory for the state of each step, such as 4gb, in place of the script's weir.job.state.bytes.max")
      ->value_name("SIZE")
      ->not_empty();
  resume->add_flag("--skip-lost", &args->resume.skip_lost,
                   "Continue with what is left when records are gone (retention, a recreated topic); windows that "
                   "have no rows yet are computed without them");
}

}  // namespace weir::cli
