#include "processor/host/table/job_scripts.h"

#include "base/text/diag.h"
#include "base/util/contain.h"
#include "processor/host/table/job_rights.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/script_limits.h"

namespace weir::processor::host {

void JobScripts::follow(const JobTable& table) {
  std::erase_if(entries_, [&](const auto& named) {
    const auto& [name, entry] = named;
    const JobTable::Job* job = table.find(name);
    if (job && job->script == entry.script)
      return entry.result && !entry.compiled() && entry.attempt != job->definition.attempt;
    if (watcher && entry.compiled()) watcher->on_job_gone(name);
    return true;
  });
  // Jobs that have ended come last: one of them may have a script that uses up the compiler's time.
  for (const bool ended : {false, true}) {
    for (const auto& [name, job] : table.jobs()) {
      if (entries_.contains(name) || job.definition.has_ended(table.status(name)) != ended) continue;
      entries_[name] = {job.script, job.definition.attempt};
      compile(job.definition.whole_sql(), false,
              [this, name = name, definition = job.definition, number = job.script](const Result<ScriptPtr>& script) {
                const auto entry = entries_.find(name);
                if (entry == entries_.end() || entry->second.script != number) return;
                entry->second.result.emplace(script);
                const Status shown = contain("job", [&] {
                  if (script && watcher) entry->second.results = watcher->on_job(definition, *(*script)->job);
                  return Status();
                });
                if (!shown) WEIR_WARN("job {}: its results are not shown: {}", name, shown.error().message());
                changed_();
              });
    }
  }
}

void JobScripts::forget_error(const std::string& name) {
  if (const auto* script = find(name); script && !*script) entries_.erase(name);
}

const Result<ScriptPtr>* JobScripts::find(const std::string& name) const {
  const auto entry = entries_.find(name);
  return entry == entries_.end() || !entry->second.result ? nullptr : &*entry->second.result;
}

std::vector<service::JobResultView> JobScripts::results(const std::string& name) const {
  const auto entry = entries_.find(name);
  return entry == entries_.end() ? std::vector<service::JobResultView>() : entry->second.results;
}

service::JobScope JobScripts::scope(const JobDefinition& job) const {
  const Result<ScriptPtr>* script = find(job.name);
  return scope_of(job.owner, script && *script ? &(**script)->access : nullptr);
}

void JobScripts::work(std::function<Status()> task, std::function<void(const Status&)> done) {
  if (!thread_) thread_ = make_thread_();
  thread_->runtime().post([&loop = loop_, closed = closed_, task = std::move(task), done = std::move(done)] {
    if (*closed) return;
    loop.post([closed, done, status = contain("job", task)] {
      if (!*closed) done(status);
    });
  });
}

void JobScripts::compile(const std::string& stored, bool is_new, Done done) {
  if (!thread_) thread_ = make_thread_();
  if (!tried_) tried_ = std::make_shared<TriedScripts>(trial);
  ++compiling_;
  done = [this, then = std::move(done)](Result<ScriptPtr> script) {
    if (--compiling_ == 0) thread_->runtime().post([tried = tried_] { tried->rest(); });
    then(std::move(script));
  };
  thread_->runtime().post([&loop = loop_, tried = tried_, closed = closed_, stored, is_new, done = std::move(done)] {
    if (*closed) return;
    auto script = contain("job", [&]() -> Result<ScriptPtr> {
      if (is_new) TRY(processor::check_script(processor::script_as_written(stored)));
      TRY(tried->run(stored, *closed));
      if (*closed) return ErrorCode::cancelled;  // which may have cut the trial short
      return compile_and_explain(stored);
    });
    loop.post([closed, done, script = std::move(script)] {
      if (!*closed) done(script);
    });
  });
}

}  // namespace weir::processor::host
