#include "processor/host/select_host.h"

#include <map>

#include "base/text/saved_text.h"

namespace weir::processor::host {

struct SelectHost::Runs {
  struct Run {
    std::unique_ptr<SelectRun> run;
    SelectRun::Done done;
  };
  std::map<uint64_t, Run> open;
  uint64_t next = 0;
  bool stopped = false;

  void start(const BridgeEnds& ends, std::shared_ptr<const processor::CompiledJob> query,
             const processor::JobCoreOptions& options, SelectRun::Done done) {
    const uint64_t id = next++;
    auto finished = [this, id](Result<std::string> result) {
      if (auto run = open.extract(id)) run.mapped().done(std::move(result));
    };
    auto run = std::make_unique<SelectRun>(ends, std::move(query), options, SelectLimits(), std::move(finished));
    open.emplace(id, Run{std::move(run), std::move(done)}).first->second.run->start();
  }
  void stop() {
    stopped = true;
    for (auto& [id, run] : std::exchange(open, {})) run.done(ErrorCode::broker_not_available);
  }
};

SelectHost::SelectHost(service::Node& node, JobHost& jobs, processor::JobThreads::Make make_thread)
    : node_(node),
      jobs_(jobs),
      make_thread_(std::move(make_thread)),
      partitions_(node.partitions()),
      runs_(std::make_shared<Runs>()) {}

void SelectHost::stop(std::function<void()> done) {
  *alive_ = false;
  partitions_->close();
  if (thread_) thread_->call([runs = runs_] { runs->stop(); });
  done();
}

void SelectHost::run(std::string sql, WallMillis since_ms, SelectRun::Done done) {
  node_.runtime.post([this, alive = alive_, sql = std::move(sql), since_ms, done = std::move(done)]() mutable {
    *alive ? begin(std::move(sql), since_ms, std::move(done)) : done(ErrorCode::broker_not_available);
  });
}

processor::JobThread& SelectHost::thread() {
  if (!thread_) thread_ = make_thread_();
  return *thread_;
}

std::vector<std::string> SelectHost::scripts() {
  std::vector<std::string> out;
  for (service::JobView& job : jobs_.view().jobs) out.push_back(std::move(job.sql));
  return out;
}

void SelectHost::names(std::function<void(Result<std::string>)> done) {
  node_.runtime.post([this, alive = alive_, &shard = node_.runtime, done = std::move(done)] {
    if (!*alive) return done(ErrorCode::broker_not_available);
    thread().runtime().post(
        [scripts = scripts(), &shard, done] { shard.post([done, names = select_names(scripts)] { done(names); }); });
  });
}

void SelectHost::begin(std::string sql, WallMillis since_ms, SelectRun::Done done) {
  if (running_ == kAtOnceMax)
    return done(Error(ErrorCode::throttling_quota_exceeded, "sql", "other queries are running; try again"));
  ++running_;
  processor::JobCoreOptions options;
  options.state_bytes_max = SelectLimits().state_bytes;
  options.workers = thread().workers();
  options.pool = thread().pool();
  auto finished = [this, alive = alive_, &shard = node_.runtime, done = std::move(done)](Result<std::string> result) {
    shard.post([this, alive, done, result = std::move(result)] {
      if (*alive) --running_;
      done(result);
    });
  };
  const BridgeEnds ends{node_, *partitions_, jobs_, thread().runtime()};
  thread().runtime().post([runs = runs_, ends, sql = std::move(sql), scripts = scripts(), since_ms, options,
                           finished = std::move(finished)] {
    if (runs->stopped) return finished(ErrorCode::broker_not_available);
    auto query = compile_select(clean_text(sql), scripts, since_ms);
    if (!query) return finished(query.error());
    query->state_bytes_max = options.state_bytes_max;
    runs->start(ends, std::make_shared<const processor::CompiledJob>(std::move(*query)), options, finished);
  });
}

}  // namespace weir::processor::host
