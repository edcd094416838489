#include "processor/host/run/running_job.h"

#include "base/util/process_memory.h"
#include "processor/host/link/job_sink.h"
#include "processor/host/link/lookup_databases.h"
#include "processor/host/link/registries.h"
#include "processor/host/link/table_copier.h"
#include "processor/outside_wait.h"
#include "processor/plan/journaled_steps.h"
#include "processor/sinks/files/file_list.h"
#include "processor/sql/stored_script.h"
#include "processor/table/topic_set.h"

namespace weir::processor::host {
namespace {

constexpr Duration kPauseTimeout = std::chrono::seconds(1);
constexpr Duration kStuckAfter = std::chrono::seconds(5);

/// So that a mistaken 'path' fails a job at its start, and not at its first row.
Status find_lookup_files(const CompiledJob& job, const FileAccess& access) {
  for (const Table* table : looked_up_tables(job)) {
    if (!table->has_files()) continue;
    const auto what = service::JobWait::of(service::WaitKind::lookup, table->name);
    const auto list = [copy = *table, access]() -> Status {
      TRY(TableFiles(copy, access, {}).list());
      return {};
    };
    Status found;
    ask_outside(what, [&] {
      found = run_aside(list);
      return Status();
    });
    if (!found && !error_is_retriable(found.code()))
      return Error::complete(found.code(), "job", what.text + ": " + found.error().detail);
  }
  return {};
}

}  // namespace

/// What both threads use. The bridges keep it, because the node may call them back after the run has ended.
struct RunningJob::Link : std::enable_shared_from_this<Link> {
  Link(Setup given, processor::JobThread& thread, RunningJob* job)
      : setup(std::move(given)), runtime(setup.scope->on(thread.runtime())), owner(job) {
    setup.threads = nullptr;  // or a thread could come to destroy itself
    // A function that hangs must not keep threads that other jobs borrow.
    if (setup.calls_functions) return;
    workers = thread.workers();
    if (thread.pool()) pool = setup.scope->on(*thread.pool());
  }
  /// Runs `task` on the event loop, unless the run has ended by then.
  void to_owner(std::function<void(RunningJob&)> task) {
    setup.node.runtime.post([self = shared_from_this(), task = std::move(task)] {
      if (!self->ended) task(*self->owner);
    });
  }

  Setup setup;
  const WeirVersion level = setup.node.weir_version();
  const std::string cluster_id = setup.node.cluster_id();
  const Registries registries = Registries::of(setup.node, service::rights_of(setup.node, setup.definition.owner),
                                               setup.access);
  const std::unique_ptr<io::Runtime> runtime;
  std::unique_ptr<io::WorkerPool> pool;
  int workers = processor::JobCoreOptions().workers;
  RunningJob* const owner;
  bool ended = false;  // used on the event loop
};

/// Belongs to the job's thread.
struct RunningJob::Place {
  struct Parts {
    Parts(const BridgeEnds& ends, const Setup& setup, std::unique_ptr<JobSink> made)
        : source(ends, setup.scanned),
          sink(std::move(made)),
          store(ends, service::rights_of(setup.node, setup.definition.owner)) {}
    BridgeSource source;
    const std::unique_ptr<JobSink> sink;
    BridgeStore store;
    std::unique_ptr<processor::JobRunner> runner;
  };

  void start(Link& link) {
    const Setup& setup = link.setup;
    const JobDefinition& d = setup.definition;
    wait.attach();
    // A plan of its own, because a run changes the name and the limit.
    auto compiled = processor::compile_stored(d.whole_sql());
    if (!compiled) return setup.scope->fail(compiled.error().message(), [] {});
    compiled->name = d.name;
    compiled->sql = d.sql;  // checkpoints have its hash, and savepoints have no passwords
    if (d.state_bytes_max > 0) compiled->state_bytes_max = d.state_bytes_max;
    const auto job = link.registries.connected(std::move(*compiled));
    if (const Status found = d.paused ? Status() : find_lookup_files(*job, setup.access); !found)
      return setup.scope->fail(found.error().detail, [] {});
    processor::JobRunnerOptions options;
    options.core.workers = link.workers;
    options.core.level = link.level;
    options.core.pool = link.pool.get();
    options.core.ignore_errors = d.ignore_errors;
    options.core.skip = setup.left_out;
    options.core.around.databases = databases_of(*job, setup.access);
    options.skip_lost = d.skip_lost;
    options.replacements = d.replacements;
    options.replaced_sql = d.replaced_sql;
    options.copier = table_copier(*job, setup.access);
    options.state_dir = setup.state_dir;
    options.disk_memory_bytes = std::min(kRocksMemoryBytes,
                                         static_cast<size_t>(setup.node.memory.budget().figure() / 8));
    for (size_t i = 0; i < job->inputs.size(); ++i)
      for (const SkippedRecords& s : d.skip)
        if (has_topic(job->inputs[i].table, s.topic))
          options.core.skip.push_back({static_cast<int32_t>(i), s.partition, s.from, s.end, s.topic});
    processor::JobRunner::Observer observer;
    observer.on_state = [&link](const processor::JobInfo& info) {
      link.to_owner([info](RunningJob& run) { run.report(info); });
    };
    observer.on_restart = [&link](const processor::JobRunner::Restart& why) {
      link.to_owner([why](RunningJob& run) { run.link_->setup.on_restart(why); });
    };
    const BridgeEnds ends{setup.node, setup.partitions, setup.checkpoints, *link.runtime,
                          std::shared_ptr<const bool>(link.shared_from_this(), &link.ended)};
    const TargetJob rules{job->zone, job->released, link.cluster_id, setup.state_dir, d.skip_lost_drafts};
    std::unique_ptr<JobSink> sink;
    setup.sink_scope->run([&] { sink = std::make_unique<JobSink>(ends, *job, setup.access, rules); });
    if (!sink) return;
    parts = std::make_unique<Parts>(ends, setup, std::move(sink));
    parts->runner = std::make_unique<processor::JobRunner>(*link.runtime, d.id, job, parts->source, *parts->sink,
                                                           parts->store, options, observer);
    parts->runner->start();
    if (d.paused) parts->runner->pause();
  }
  void leave() {
    left = true;
    wait.detach();
    if (!parts) return;
    parts.reset();
    give_back_memory();  // the state of a job may be most of the node's memory
  }

  std::unique_ptr<Parts> parts;
  bool left = false;
  OutsideWait wait;  // the event loop reads it
};

RunningJob::RunningJob(Setup setup)
    : loop_(setup.node.runtime),
      threads_(setup.threads),
      thread_(setup.threads->assign()),
      link_(std::make_shared<Link>(std::move(setup), thread_, this)),
      place_(std::make_shared<Place>()),
      paused_(link_->setup.definition.paused),
      level_(link_->level) {
  last_.state = processor::JobState::starting;
  if (link_->setup.prepare) thread_.runtime().post(link_->setup.prepare);
  link_->runtime->post([link = link_, place = place_] {
    if (!place->left) place->start(*link);
  });
}

RunningJob::~RunningJob() {
  if (std::exchange(link_->ended, true)) return;
  link_->setup.scope->cancel();
  // This runs outside the fault scope, which does nothing once it has failed.
  thread_.runtime().post([place = place_, &loop = loop_, threads = threads_, &thread = thread_] {
    place->leave();
    loop.post([threads, &thread] {
      if (const auto all = threads.lock()) all->release(thread);
    });
  });
}

void RunningJob::end_now() {
  link_->ended = true;
  link_->setup.scope->cancel();
  thread_.call([this] { place_->leave(); });
  threads_.lock()->release(thread_);
}

void RunningJob::set_level(WeirVersion level) {
  if (std::exchange(level_, level) == level) return;
  link_->runtime->post([place = place_, level] {
    if (place->parts) place->parts->runner->set_level(level);
  });
}

void RunningJob::set_paused(bool paused) {
  if (std::exchange(paused_, paused) == paused) return;
  pause_due_.reset();
  if (paused) pause_due_ = loop_.now() + kPauseTimeout;
  link_->runtime->post([link = link_, place = place_, paused] {
    if (!place->parts) return;
    if (!paused) return place->parts->runner->resume();
    place->parts->runner->pause();
    link->to_owner([](RunningJob& run) { run.pause_due_.reset(); });
  });
}

bool RunningJob::pause_is_overdue() const {
  return pause_due_ && *pause_due_ < loop_.now() && (link_->setup.calls_functions || place_->wait.what());
}

void RunningJob::checkpoint(const std::function<void()>& done) {
  link_->runtime->post([link = link_, place = place_, done] {
    if (!place->parts) return;
    place->parts->runner->savepoint([link, done](const Status&) { link->to_owner([done](RunningJob&) { done(); }); });
  });
}

void RunningJob::hold(const std::function<void(const processor::JobInfo&)>& done) {
  link_->runtime->post([link = link_, place = place_, done] {
    if (!place->parts) return;
    processor::JobRunner& runner = *place->parts->runner;
    runner.hold([link, &runner, done](const Status& held) {
      if (held) link->to_owner([done, info = runner.info()](RunningJob&) { done(info); });
    });
  });
}

void RunningJob::position(const std::function<void(const processor::JobPosition&)>& done) {
  link_->runtime->post([link = link_, place = place_, done] {
    if (!place->parts || place->parts->runner->state() == processor::JobState::starting) return;
    link->to_owner([done, at = place->parts->runner->position()](RunningJob&) { done(at); });
  });
}

void RunningJob::look() {
  if (asked_) {
    const std::optional<service::JobWait> outside = place_->wait.what();
    if (!outside && loop_.now() < *asked_ + kStuckAfter) return;
    processor::JobInfo info = last_;
    if (!outside && !link_->setup.calls_functions)
      info.busy_ms += (loop_.now() - *asked_) / std::chrono::milliseconds(1);
    info.wait = outside.value_or(service::JobWait::of(service::WaitKind::long_step));
    const std::shared_ptr<Link> link = link_;
    return link->setup.on_info(std::move(info));
  }
  asked_ = loop_.now();
  link_->runtime->post([link = link_, place = place_] {
    if (!place->parts) return;
    processor::JobInfo info = place->parts->runner->info();
    // A sink in trouble matters more than a silent input.
    if (auto sink = place->parts->sink->wait()) info.wait = std::move(sink);
    link->to_owner([info = std::move(info)](RunningJob& run) {
      run.asked_.reset();
      run.report(info);
    });
  });
}

/// Notices an output that takes no rows although its sink has no error, such as a topic without enough replicas.
void RunningJob::report(processor::JobInfo info) {
  outputs_.resize(info.outputs.size());
  for (size_t i = 0; i < outputs_.size(); ++i) {
    const processor::JobOutputInfo& now = info.outputs[i];
    Progress& seen = outputs_[i];
    const bool moved = std::exchange(seen.acknowledged, now.acknowledged) != now.acknowledged;
    if (moved || now.rows <= now.acknowledged || info.state != processor::JobState::running)
      seen.stuck_since.reset();
    else if (!seen.stuck_since)
      seen.stuck_since = loop_.now();
    else if (loop_.now() >= *seen.stuck_since + kStuckAfter && !info.wait)
      info.wait = service::JobWait::of(service::WaitKind::stalled_output, now.topic);
  }
  last_ = info;
  link_->setup.on_info(std::move(info));
}

}  // namespace weir::processor::host
