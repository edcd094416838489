#include "processor/host/select_host.h"

#include <algorithm>

#include "base/text/saved_text.h"

namespace weir::processor::host {

struct SelectHost::Query {
  bool counts = false;  // towards kAtOnceMax
  SelectRun::Done done;
  bool over = false;  // see BridgeEnds
  std::vector<std::string> scripts;
  std::unique_ptr<io::Runtime> runtime;
  std::unique_ptr<io::WorkerPool> pool;
  std::unique_ptr<SelectRun> run;  // belongs to the thread
  std::shared_ptr<void> reader;    // so does this
};

SelectHost::SelectHost(service::Node& node, JobHost& jobs, processor::JobThreads::Make make_thread)
    : node_(node),
      jobs_(jobs),
      make_thread_(std::move(make_thread)),
      partitions_(node.partitions()),
      failed_timer_([this] {
        for (const auto& done : std::exchange(failed_, {})) done();
      }) {}

void SelectHost::stop(std::function<void()> done) {
  *alive_ = false;
  partitions_->close();
  while (!open_.empty()) finish(QueryPtr(open_.back()), ErrorCode::broker_not_available);
  if (thread_) thread_->call([] {});
  done();
}

void SelectHost::run(std::string sql, WallMillis since_ms, SelectRun::Done done) {
  submit(true, std::move(done), [this, sql = std::move(sql), since_ms](const QueryPtr& q, const SelectRun::Done& end) {
    auto plan = compile_select(clean_text(sql), q->scripts, since_ms, jobs_.script_trial());
    if (!plan) return end(plan.error());
    processor::JobCoreOptions options;
    plan->state_bytes_max = options.state_bytes_max = SelectLimits().state_bytes;
    options.workers = thread_->workers();
    options.pool = q->pool.get();
    const BridgeEnds ends{node_, *partitions_, jobs_.checkpoints(), *q->runtime, {q, &q->over}};
    q->run = std::make_unique<SelectRun>(ends, std::make_shared<const processor::CompiledJob>(std::move(*plan)),
                                         options, SelectLimits(), end);
    q->run->start();
  });
}

void SelectHost::names(std::function<void(Result<std::string>)> done) {
  submit(false, std::move(done), [](const QueryPtr& q, const SelectRun::Done& end) { end(select_names(q->scripts)); });
}

void SelectHost::read(Start start, SelectRun::Done done) {
  submit(true, std::move(done), [this, start = std::move(start)](const QueryPtr& q, const SelectRun::Done& end) {
    q->reader = start({node_, *partitions_, jobs_.checkpoints(), *q->runtime, {q, &q->over}}, end);
  });
}

void SelectHost::submit(bool counts, SelectRun::Done done, Work work) {
  node_.runtime.post([this, alive = alive_, counts, done = std::move(done), work = std::move(work)] {
    *alive ? begin(counts, done, work) : done(ErrorCode::broker_not_available);
  });
}

void SelectHost::begin(bool counts, SelectRun::Done done, Work work) {
  if (node_.safe_mode)
    return done(Error(ErrorCode::replica_not_available, "sql", "this node is in safe mode and runs no query"));
  if (counts && std::ranges::count_if(open_, &Query::counts) == kAtOnceMax)
    return done(Error(ErrorCode::throttling_quota_exceeded, "sql", "other queries are running; try again"));
  if (!thread_) thread_ = make_thread_();
  const QueryPtr query = open_.emplace_back(std::make_shared<Query>(Query{counts, std::move(done)}));
  query->scripts = jobs_.scripts();
  const std::weak_ptr weak = query;
  const auto subject = service::Subject::make(
      node_.runtime, "query",
      [this, alive = alive_, weak](const std::string& why, const std::function<void()>& marked) {
        if (!*alive) return marked();
        finish(weak.lock(), Error(ErrorCode::unknown_server_error, "sql", "the query failed: " + why));
        failed_.push_back(marked);
        if (!failed_timer_.armed()) node_.runtime.arm_in(failed_timer_, std::chrono::milliseconds(200));
      });
  query->runtime = subject->on(thread_->runtime());
  if (thread_->pool()) query->pool = subject->on(*thread_->pool());
  const auto end = [this, alive = alive_, &loop = node_.runtime, weak](Result<std::string> result) {
    loop.post([this, alive, weak, result = std::move(result)] {
      if (*alive) finish(weak.lock(), result);
    });
  };
  query->runtime->post([query, end, work = std::move(work)] { work(query, end); });
}

void SelectHost::finish(const QueryPtr& query, Result<std::string> result) {
  if (std::erase(open_, query) == 0) return;
  query->over = true;
  thread_->runtime().post([query] { query->run.reset(), query->reader.reset(); });
  std::exchange(query->done, nullptr)(std::move(result));
}

}  // namespace weir::processor::host
