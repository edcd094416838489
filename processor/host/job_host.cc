#include "processor/host/job_host.h"

#include <algorithm>

#include "base/util/contain.h"
#include "base/util/diag.h"
#include "base/util/process_memory.h"
#include "base/wire/record_batch.h"
#include "processor/functions/child_process.h"
#include "processor/host/job_sink.h"
#include "processor/sql/parser.h"
#include "processor/sql/passwords.h"
#include "processor/sql/stored_script.h"
#include "processor/state/checkpoint_version.h"

namespace weir::processor::host {
namespace {

constexpr Duration kTick = std::chrono::seconds(1);
constexpr Duration kRestartDelay = std::chrono::milliseconds(500);
constexpr Duration kStopTimeout = std::chrono::milliseconds(500);
constexpr Duration kPauseTimeout = std::chrono::seconds(1);  // for a job that calls functions

}  // namespace

/// A running job.
struct JobHost::Running {
  /// Lives on the worker's thread.
  struct Parts {
    BridgeSource source;
    JobSink sink;
    BridgeStore store;
    std::unique_ptr<processor::JobRunner> runner;
    Parts(BridgeEnds ends, ScannedJob job, const processor::CompiledJob& compiled, const processor::FileAccess& access)
        : source(ends, std::move(job)), sink(ends, compiled, access), store(ends) {}
  };
  /// The contents live on the worker's thread, too.
  struct Place {
    std::unique_ptr<Parts> parts;
    bool ended = false;  // no parts may be created any more

    /// The state of a job may be most of the node's memory.
    void release() {
      if (!parts) return;
      parts.reset();
      give_back_memory();
    }
  };
  std::string id;
  processor::JobThread* thread = nullptr;
  std::shared_ptr<Place> place = std::make_shared<Place>();
  bool paused = false;
  bool over = false;                                            // finished or failed: the thread is free for others
  std::shared_ptr<bool> ended = std::make_shared<bool>(false);  // see BridgeEnds
  bool calls_functions = false;                                 // which may keep the thread busy for long
  std::optional<MonoTime> pause_due;                            // when such a job must have paused
};

JobHost::JobHost(service::Node& node, processor::JobThreads::Make make_thread, std::string state_dir,
                 size_t scan_bytes_min)
    : runtime_(node.runtime),
      node_(node),
      partitions_(node.partitions()),
      threads_(std::move(make_thread)),
      leaders_(node),
      scans_(node, *partitions_, threads_, [this](const std::string& id) { return script_of(id); }),
      state_dir_(std::move(state_dir)),
      scan_bytes_min_(scan_bytes_min),
      log_(node.state_log(kJobsTopic, *this, kShrinkBytes)),
      tick_timer_([this] { tick(); }),
      restart_timer_([this] {
        if (log_->leads()) reconcile();
      }),
      stop_timer_([this] { finish_stop(); }),
      series_(node, *partitions_) {}

JobHost::~JobHost() {
  closing_ = true;
  processor::interrupt_child_processes();
  log_->stop();
  for (auto& [name, job] : jobs_) end(job);
  scans_.close();
  threads_.settle();  // jobs that ended earlier may still be on them
  *alive_ = false;
}

void JobHost::start() {
  log_->start();
  runtime_.arm_in(tick_timer_, kTick);
}

void JobHost::stop(std::function<void()> done) {
  runtime_.disarm(tick_timer_);
  runtime_.disarm(restart_timer_);
  stopped_ = std::move(done);
  auto open = std::make_shared<size_t>(1);
  auto saved = [this, alive = alive_, open] {
    runtime_.post([this, alive, open] {
      if (*alive && --*open == 0) finish_stop();
    });
  };
  // With a savepoint the next host need not read records again. It is not essential, so this does not wait for long.
  for (auto& [name, job] : jobs_) {
    if (!job.running) continue;
    ++*open;
    job.running->thread->runtime().post([place = job.running->place, saved] {
      if (!place->parts) return saved();
      place->parts->runner->savepoint([saved](Status) { saved(); });
    });
  }
  runtime_.arm_in(stop_timer_, kStopTimeout);
  saved();
}

void JobHost::finish_stop() {
  if (!stopped_) return;
  runtime_.disarm(stop_timer_);
  closing_ = true;
  processor::interrupt_child_processes();
  log_->stop();
  on_resigned();
  series_.clear();
  scans_.close();
  leaders_.close();
  partitions_->close();
  std::exchange(stopped_, nullptr)();
}

void JobHost::on_resigned() {
  leading_ = false;
  for (auto& [name, job] : jobs_) {
    end(job);
    job.left_out.clear();
    job.not_before = {};
  }
  checkpoints_.clear();
  writers_.clear();
  exempt_ = {};
}

void JobHost::on_reset() {
  for (auto& [name, job] : jobs_) {
    end(job);
    withdraw_job(name);
  }
  jobs_.clear();
  ended_ids_.clear();
  outdated_.clear();
}

void JobHost::on_lead() {
  WEIR_INFO("jobs: {} to run here", jobs_.size());
  update_exempt_jobs();
  for (const auto& [name, id] : outdated_) correct(name);
  forget_leftovers();
  on_replayed();
}

void JobHost::on_replayed() {
  if (log_->leads()) reconcile();
  take_savepoints();
  announce_jobs();
}

void JobHost::define(const std::string& name, std::optional<JobDefinition> definition) {
  auto it = jobs_.find(name);
  if (!definition) {
    if (it == jobs_.end()) return;
    end(it->second);
    forget(it->second.definition.id);
    if (log_->leads()) append("status/" + name, std::nullopt, false, [](Status) {});
    ended_ids_.insert(it->second.definition.id);
    withdraw_job(name);
    jobs_.erase(it);
    return;
  }
  if (it != jobs_.end() && it->second.definition.id != definition->id) {
    end(it->second);
    forget(it->second.definition.id);
    ended_ids_.insert(it->second.definition.id);
    withdraw_job(name);
    it->second.status.clear();
    it->second.left_out.clear();
    it->second.refused_before.clear();
  } else if (it != jobs_.end() && it->second.definition.attempt != definition->attempt) {
    end(it->second);
    it->second.refused_before = refused_rows(it->second.status);
    it->second.status.clear();
    it->second.left_out.clear();
  }
  Job& job = jobs_[name];
  if (job.definition.sql != definition->sql) {
    job.plan = plan_view(definition->sql);
    job.shown_sql = processor::hide_passwords(processor::script_as_written(definition->sql));
  }
  job.definition = std::move(*definition);
}

/// Starts, pauses and resumes jobs as their definitions say.
void JobHost::reconcile() {
  if (stopped_) return;
  for (auto& [name, job] : jobs_) {
    if (!job.running) {
      // A finished or failed job stays so until it is resumed or defined again, unless the last host's release was
      // the reason.
      const JobOutcome outcome = read_outcome(job.status);
      const bool over = outcome.ends(job.definition) && !processor::is_unknown_checkpoint_version(outcome.error);
      if (runtime_.now() >= job.not_before && !over) run(job);
      continue;
    }
    if (job.running->paused != job.definition.paused) pause_or_resume(job);
  }
}

void JobHost::pause_or_resume(Job& job) {
  Running& running = *job.running;
  running.paused = job.definition.paused;
  running.pause_due.reset();
  if (running.paused && running.calls_functions) running.pause_due = runtime_.now() + kPauseTimeout;
  auto on_paused = [this, alive = alive_, name = job.definition.name, place = running.place] {
    if (!*alive) return;
    auto it = jobs_.find(name);
    if (it != jobs_.end() && it->second.running && it->second.running->place == place)
      it->second.running->pause_due.reset();
  };
  running.thread->runtime().post([this, place = running.place, pause = running.paused, on_paused] {
    if (!place->parts) return;
    if (!pause) return place->parts->runner->resume();
    place->parts->runner->pause();
    runtime_.post(on_paused);
  });
}

/// Fails a job that has no runner to report it.
void JobHost::fail(const JobDefinition& job, const Error& why) {
  const std::string message = processor::hide_url_passwords(why.message());  // it may quote the script
  WEIR_WARN("job {} failed: {}", job.name, message);
  status_changed(job.name, job.id, failed_status_json(job, message, node_.node_id(), runtime_.wall_now()));
}

void JobHost::run(Job& job) {
  const JobDefinition& d = job.definition;
  if (!job.plan) job.plan = plan_view(d.sql);  // what was missing, such as a time zone, may have been installed
  if (!job.plan) return fail(d, job.plan.error());
  auto compiled = processor::compile_stored(d.sql);
  if (!compiled) return fail(d, compiled.error());
  processor::JobThread& thread = threads_.assign();
  if (!std::exchange(state_dir_cleared_, true) && !state_dir_.empty()) {
    // A killed process leaves its jobs' state behind, which no other can use.
    thread.runtime().post([left = processor::find_rocks_states(state_dir_)] { processor::remove_rocks_states(left); });
  }
  compiled->name = d.name;
  if (d.state_bytes_max > 0) compiled->state_bytes_max = d.state_bytes_max;
  if (auto refused = refused_rows(job.status); !refused.empty()) job.refused_before = std::move(refused);
  auto shared = std::make_shared<const processor::CompiledJob>(std::move(*compiled));
  job.running = std::make_unique<Running>();
  job.running->id = d.id;
  job.running->thread = &thread;
  job.running->paused = d.paused;
  job.running->calls_functions = processor::declares_functions(d.sql);
  BridgeEnds ends{node_, *partitions_, *this, thread.runtime(), job.running->ended};
  std::weak_ptr<Running::Place> place = job.running->place;
  auto current = [this, alive = alive_, name = d.name, place] {
    if (!*alive) return false;
    auto it = jobs_.find(name);
    return it != jobs_.end() && it->second.running && it->second.running->place == place.lock();
  };
  processor::JobRunner::Observer observer;
  observer.on_state = [this, current, d](const processor::JobInfo& info) {
    runtime_.post([this, current, d, info] {
      if (!current()) return;
      status_changed(d.name, d.id, status_of(jobs_.at(d.name), info, runtime_.wall_now()));
      if (info.state != processor::JobState::failed && info.state != processor::JobState::finished) return;
      if (info.state == processor::JobState::failed) WEIR_WARN("job {} failed: {}", d.name, info.failure);
      end_soon(*jobs_.at(d.name).running);
    });
  };
  observer.on_restart = [this, current, name = d.name](const processor::JobRunner::Restart& why) {
    runtime_.post([this, current, name, why] {
      if (current()) restart(name, why);
    });
  };
  processor::JobRunnerOptions options;
  // A function that hangs must not keep threads that other jobs borrow.
  if (!job.running->calls_functions) {
    options.core.workers = thread.workers();
    options.core.pool = thread.pool();
  }
  options.core.ignore_errors = d.ignore_errors;
  options.core.skip = job.left_out;
  options.skip_lost = d.skip_lost;
  options.state_dir = state_dir_;
  for (size_t i = 0; i < shared->inputs.size(); ++i)
    for (const SkippedRecords& s : d.skip)
      if (s.topic == shared->inputs[i].table.topic)
        options.core.skip.push_back({static_cast<int32_t>(i), s.partition, s.from, s.end});
  ScannedJob scanned;
  if (!job.running->calls_functions) scanned = {&leaders_, d.id, processor::scan_fingerprint(*shared), scan_bytes_min_};
  processor::FileAccess access = file_access_.value_or(processor::FileAccess());
  access.any_secret = exempt_.contains(d);
  thread.runtime().post([this, at = job.running->place, ends, shared, d, current, observer, options, scanned, access] {
    if (at->ended) return;
    const Status started = contain("job", [&] {
      at->parts = std::make_unique<Running::Parts>(ends, scanned, *shared, access);
      Running::Parts& p = *at->parts;
      p.runner = std::make_unique<processor::JobRunner>(ends.worker, d.id, shared, p.source, p.sink, p.store, options,
                                                        observer);
      p.runner->start();
      if (d.paused) p.runner->pause();
      return Status();
    });
    if (started) return;
    at->release();
    runtime_.post([this, current, d, started] {
      if (!current()) return;
      fail(d, started.error());
      end_soon(*jobs_.at(d.name).running);
    });
  });
}

/// A sink counts refused rows from its start on, people from the job's.
std::string JobHost::status_of(const Job& job, processor::JobInfo info, WallMillis now) const {
  for (processor::JobOutputInfo& o : info.outputs)
    if (const auto before = job.refused_before.find(o.table); before != job.refused_before.end())
      o.refused += before->second;
  return status_json(job.definition, info, node_.node_id(), now);
}

/// Frees the resources of a job that has ended; its status stays.
void JobHost::end_soon(Running& running) {
  if (!std::exchange(running.over, true)) threads_.release(*running.thread);
  running.thread->runtime().post([place = running.place] { place->release(); });
}

/// The runner cannot continue, but the job can. Usually this node was deposed and is about to find out.
void JobHost::restart(const std::string& name, const processor::JobRunner::Restart& why) {
  Job& job = jobs_.at(name);
  WEIR_INFO("job {}: restarts from its last checkpoint: {}", name, why.why);
  end(job);
  if (why.skip)
    job.left_out.push_back(*why.skip);
  else
    job.not_before = runtime_.now() + kRestartDelay;
  runtime_.arm(restart_timer_, std::max(job.not_before, runtime_.now()));
}

/// Has a runner destroyed by its thread, which may be busy with the job for long. Clients of this node must not wait
/// for that, so only a host that closes does.
void JobHost::end(Job& job) {
  if (!job.running) return;
  const std::unique_ptr<Running> running = std::move(job.running);
  *running->ended = true;
  auto leave = [place = running->place] {
    place->ended = true;
    place->release();
  };
  auto release = [this, alive = alive_, thread = running->thread, over = running->over] {
    if (*alive && !over) threads_.release(*thread);
  };
  if (!closing_) return running->thread->runtime().post([this, leave, release] { leave(), runtime_.post(release); });
  running->thread->call(leave);
  release();
}

/// Answers the requests for savepoints. A running job takes a checkpoint for them, any other has its last one.
void JobHost::take_savepoints() {
  if (!log_->leads() || !std::exchange(savepoints_changed_, false)) return;
  for (const auto& [name, savepoint] : checkpoints_.savepoints()) {
    if (!savepoint.wanted()) continue;
    auto it = jobs_.find(savepoint.job);
    const bool there = it != jobs_.end() && it->second.definition.id == savepoint.job_id;
    if (there && it->second.running && !read_outcome(it->second.status).ends(it->second.definition)) {
      it->second.running->thread->runtime().post([place = it->second.running->place] {
        if (place->parts) place->parts->runner->savepoint([](Status) {});
      });
    } else if (auto last = checkpoints_.last(savepoint.job_id); there && last) {
      write_savepoints(savepoint.job_id, *last);
    } else {
      JobSavepoint refused = savepoint;
      refused.error = there ? "the job has no state yet" : "there is no such job";
      append("savepoint/" + name, Buffer::copy_of(as_bytes(refused.to_json())), false, [](Status) {});
    }
  }
}

const std::string* JobHost::script_of(const std::string& id) const {
  for (const auto& [name, job] : jobs_)
    if (job.definition.id == id && job.plan) return &job.definition.sql;
  return nullptr;
}

/// Called every second: gets the state of the running jobs and writes down what has changed.
void JobHost::tick() {
  runtime_.arm_in(tick_timer_, kTick);
  scans_.clean_up();
  if (!log_->leads()) return;
  update_exempt_jobs();
  for (const auto& [name, id] : outdated_) correct(name);
  for (auto& [name, job] : jobs_) {
    if (!job.running) continue;
    if (job.running->pause_due && *job.running->pause_due < runtime_.now()) {
      WEIR_INFO("job {}: a function is busy; the job pauses at its last checkpoint", name);
      end(job);
      run(job);
      continue;
    }
    job.running->thread->runtime().post(
        [this, alive = alive_, place = job.running->place, name = name, id = job.running->id] {
          if (!place->parts) return;
          auto info = place->parts->runner->info();
          runtime_.post([this, alive, name, id, info] {
            if (!*alive) return;
            auto it = jobs_.find(name);
            if (it == jobs_.end() || it->second.definition.id != id || !it->second.running) return;
            // A status that differs only in its time is not written: an idle job writes nothing.
            std::string fixed = status_of(it->second, info, 0);
            it->second.status = status_of(it->second, info, runtime_.wall_now());
            if (fixed == it->second.written_status) return;
            it->second.written_status = fixed;
            append("status/" + name, Buffer::copy_of(as_bytes(it->second.status)), false, [](Status) {});
          });
        });
  }
  shrink_after_drops();
}

service::JobsView JobHost::view() {
  service::JobsView v;
  v.time_ms = runtime_.wall_now();
  for (auto& [name, job] : jobs_) {
    v.jobs.push_back(job_view(job.definition, job.status, v.time_ms));
    job.rates.look(v.jobs.back(), v.time_ms);
    v.jobs.back().sql = job.shown_sql;
    if (job.plan) v.jobs.back().plan = *job.plan;
  }
  return v;
}

/// Tells the dashboard and the watcher about new jobs.
void JobHost::announce_jobs() {
  for (auto& [name, job] : jobs_) {
    if (!announced_.insert(name).second || !job.plan) continue;
    const Status announced = contain("job", [this, &d = job.definition]() -> Status {
      TRY_ASSIGN(const processor::CompiledJob compiled, processor::compile_stored(d.sql));
      series_.follow(d.name, compiled);
      if (watcher_) watcher_->on_job(d.name, compiled);
      return {};
    });
    if (!announced) WEIR_WARN("job {}: its results are not shown: {}", name, announced.error().message());
  }
}

void JobHost::withdraw_job(const std::string& name) {
  if (announced_.erase(name) == 0) return;
  series_.forget(name);
  if (watcher_) watcher_->on_job_gone(name);
}

}  // namespace weir::processor::host
