#include "tools/cli/submit.h"

#include <algorithm>
#include <chrono>
#include <random>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "base/util/uuid.h"
#include "processor/plan/values.h"
#include "processor/sql/stored_script.h"
#include "tools/cli/job_topic.h"
#include "tools/cli/next_command.h"
#include "tools/cli/node_storage.h"

namespace weir::cli {
namespace {

using Clock = std::chrono::steady_clock;

/// A job may move to any node with its state, so it has the types and rules of the oldest release among them.
Result<std::string> text_to_store(const client::Client& client, const std::string& script,
                                  const processor::CompiledJob& plan) {
  if (plan.released) return script;
  const std::vector<BrokerId> outdated = ask_for_storage(client.options()).outdated;
  if (outdated.empty()) return processor::script_to_store(script);
  const auto older = processor::compile_stored(script);
  if (!older || !older->warnings.empty())
    return failed(fmt::format("node {} runs an older release, which cannot run this script as it is written; upgrade "
                              "all nodes first",
                              outdated[0]),
                  ErrorCode::unsupported_version);
  fmt::print(stderr, "weir: node {} runs an older release, so the job keeps the types and rules of that release\n",
             outdated[0]);
  return script;
}

Result<Uuid> random_id() {
  std::random_device device;
  auto draw = [&] { return uint64_t{device()} << 32 | device(); };
  uint64_t high = draw(), low = draw();
  return Uuid::from_random(high, low);
}

/// Shows the job's progress on a terminal.
void show_job_progress(const JobDefinition& job, const JobStatus* status, bool bounded) {
  if (!shows_progress()) return;
  if (!status) return show_progress(fmt::format("{}: waiting for a node to start it …", job.name));
  std::string rows = fmt::format("{} rows read, {} written", grouped(status->rows_in.value_or(0)),
                                 grouped(status->rows_out.value_or(0)));
  std::string lag = bounded && status->lag() ? fmt::format(", {} to go", grouped(*status->lag())) : "";
  show_progress(fmt::format("{}: {}, {}{}", job.name, status->state, rows, lag));
}

std::string outputs_text(const JobStatus& status) {
  std::string out;
  for (const auto& o : status.outputs)
    out += fmt::format("  {} rows in {}\n", grouped(o.acknowledged.value_or(o.rows.value_or(0))), o.topic);
  if (!status.printed.empty()) out += "The last rows that it has printed; the node's log has all of them:\n";
  for (const std::string& row : status.printed) out += row + '\n';
  return out;
}

std::string where_to_look(const JobDefinition& job) {
  return runnable(fmt::format("`weir job show {}` shows its progress.", shell_word(job.name)));
}

void print_result(const SubmitOptions& options, const JobDefinition& job, const JobStatus& status) {
  if (options.cluster.json) {
    fmt::print("{}\n", status.json);
  } else if (status.state == "finished") {
    fmt::print("Job {} has finished: {} rows read, {} late.\n{}", job.name, grouped(status.rows_in.value_or(0)),
               grouped(status.late.value_or(0)), outputs_text(status));
  } else {
    fmt::print("Job {} is {}{}. {}\n", job.name, status.state,
               status.node ? fmt::format(" on node {}", *status.node) : "", where_to_look(job));
  }
}

/// Waits until a bounded job has finished, or an unbounded one runs.
Status await(const SubmitOptions& options, JobTopic& jobs, const JobDefinition& job, bool bounded) {
  // A bounded job may read for hours: without --timeout only its start is limited.
  auto limit = std::chrono::seconds(options.timeout_given ? options.cluster.timeout_s : kStartSeconds);
  auto until = Clock::now() + limit;
  for (;;) {
    const JobDefinition* now = jobs.definition(job.name);
    if (!now || now->id != job.id) {
      // Our own definition was read back before, so this is a later one.
      return failed(fmt::format("job {} was dropped or replaced meanwhile", job.name));
    }
    const JobStatus* status = jobs.status(job);
    show_job_progress(job, status, bounded);
    if (status && status->state == "finished" && status->refused.value_or(0) > 0) {  // on a node of an older release
      return failed(
          fmt::format("job {} has left out {} records, because its state was full; run it again with a larger "
                      "'weir.job.state.bytes.max'",
                      job.name, grouped(*status->refused)));
    }
    if (status) {
      bool over = status->state == "finished" || (status->state == "running" && !bounded) || status->state == "paused";
      if (over) {
        show_progress("");
        print_result(options, job, *status);
        return {};
      }
      if (status->state == "failed") {
        return failed(fmt::format("job {} failed{}: {}; `weir job drop {}` removes it\n{}", job.name,
                                  status->node ? fmt::format(" on node {}", *status->node) : "",
                                  status->error.empty() ? "no reason was given" : status->error, shell_word(job.name),
                                  processor::host::way_forward(job, processor::host::read_outcome(status->json))));
      }
    }
    bool started = status && status->state == "running";
    if (Clock::now() > until && !(started && bounded && !options.timeout_given)) {
      const std::string why = status && !status->waiting_for.empty() ? ": it waits for " + status->waiting_for : "";
      return failed(
          fmt::format("job {} {} within {} s{}; it stays defined: `weir job show {}` shows its progress, `weir "
                      "job drop {}` removes it",
                      job.name,
                      !status   ? "was not taken up by any node"
                      : bounded ? "has not finished"
                                : "does not run",
                      limit.count(), why, shell_word(job.name), shell_word(job.name)),
          ErrorCode::request_timed_out);
    }
    TRY(jobs.poll());
  }
}

/// Waits until the definition just written has been read back, which await() relies on.
Status read_back(JobTopic& jobs, const JobDefinition& job) {
  auto until = Clock::now() + std::chrono::seconds(10);
  for (;;) {
    const JobDefinition* now = jobs.definition(job.name);
    if (now && now->id == job.id) return {};
    if (Clock::now() > until)
      return failed("the job was written but cannot be read back", ErrorCode::request_timed_out);
    TRY(jobs.poll());
  }
}

}  // namespace

Status submit_job(const SubmitOptions& options, const std::string& script, const processor::CompiledJob& plan) {
  JobDefinition job;
  job.name = options.name.empty() ? plan.name : options.name;
  job.created_ms = wall_now_ms();
  TRY_ASSIGN(Uuid id, random_id());
  job.id = id.to_string();
  TRY_ASSIGN(client::Client client, connect(options.cluster));
  JobTopic jobs(client);
  TRY(jobs.open(true));
  if (const JobDefinition* old = jobs.definition(job.name)) {
    const JobStatus* status = jobs.status(*old);
    bool over = status && (status->state == "finished" || status->state == "failed");
    if (!over) {
      return failed(fmt::format("a job named {} {}; `weir job drop {}` ends it, --name or SET 'pipeline.name' = '…' "
                                "gives this one another name",
                                job.name, status ? "is " + status->state : "exists already", shell_word(job.name)),
                    ErrorCode::already_exists);
    }
  }
  if (!plan.bounded() && std::ranges::any_of(plan.outputs, [](auto& o) { return o.table.has_connector("print"); }))
    fmt::print(stderr, "weir: printed rows go to the log of the job's node; {}\n",
               runnable(fmt::format("`weir job show {}` has the last ones", shell_word(job.name))));
  for (const auto& input : plan.inputs) {
    if (input.table.topic == processor::kValuesTopic || input.table.generated) continue;
    auto topic = client.topic(input.table.topic);
    if (topic || topic.code() != ErrorCode::unknown_topic_or_partition) continue;
    fmt::print(stderr, "weir: there is no topic {} yet; the job waits for it ({}){}\n", input.table.topic,
               runnable(fmt::format("`weir topic create {}`", shell_word(input.table.topic))),
               options.detach ? "" : ", and this command for the job; --detach does not wait");
  }
  TRY_ASSIGN(job.sql, text_to_store(client, script, plan));
  TRY(jobs.put(job));
  if (options.detach) {
    job.sql = script;
    if (options.cluster.json)
      fmt::print("{}\n", job.to_json());
    else
      fmt::print("Job {} is handed over. {}\n", job.name, where_to_look(job));
    return {};
  }
  TRY(read_back(jobs, job));
  return await(options, jobs, job, plan.bounded());
}

}  // namespace weir::cli
