#include "processor/monitor/host/query_threads.h"

#include <algorithm>
#include <condition_variable>
#include <future>
#include <list>
#include <mutex>
#include <utility>

#include "base/io/bulk_work.h"
#include "base/service/fault_scope.h"
#include "base/text/duration.h"
#include "base/util/contain.h"
#include "base/util/long_step.h"
#include "base/util/shares.h"
#include "processor/monitor/series/series_reader.h"

namespace weir::processor::monitor {
namespace {

using QueryClock = std::chrono::steady_clock;

constexpr Duration kHistoryWait = std::chrono::seconds(10);
/// A query begins with the priority of the monitor thread. After this long, it yields to that and to newer queries.
constexpr Duration kCostlyAfter = std::chrono::seconds(1);
constexpr int kQueryNice = 10, kCostlyNice = 15;

}  // namespace

struct QueryThreads::Shared {
  Shared(io::Runtime& event_loop, io::Runtime& thread, std::shared_ptr<KeptSeries> kept, size_t samples,
         service::NodeMemory* node_memory)
      : loop(event_loop),
        monitor(thread),
        series(std::move(kept)),
        scope(service::FaultScope::make(loop, "query")),
        samples_max(samples),
        memory(node_memory) {}
  /// Precondition: the mutex is held.
  Status available() const {
    if (!stopped && obstacle.empty()) return {};
    return Error(ErrorCode::broker_not_available, "promql", stopped ? "this node is stopping; ask another" : obstacle);
  }

  io::Runtime& loop;
  io::Runtime& monitor;
  const std::shared_ptr<KeptSeries> series;
  const std::shared_ptr<service::FaultScope> scope;  // for their turns on the monitor thread
  const size_t samples_max;
  service::NodeMemory* const memory;
  std::mutex mutex;  // for the rest
  std::condition_variable changed;
  std::string obstacle;
  bool stopped = false;
  Shares queries, running, large;
  std::list<std::future<void>> threads;
};

/// Lives on its own thread.
class QueryThreads::Query {
 public:
  Query(std::shared_ptr<Shared> shared, QueryClock::time_point start, Duration timeout, SeriesFilter filter,
        std::string user)
      : shared_(std::move(shared)),
        start_(start),
        timeout_(timeout),
        filter_(std::move(filter)),
        user_(std::move(user)) {}
  ~Query() {
    const std::lock_guard lock(shared_->mutex);
    shared_->queries.release(user_);
    if (running_) shared_->running.release(user_);
    if (large_) shared_->large.release(user_);
    shared_->changed.notify_all();
  }

  Result<std::string> run(const Work& work, bool on_monitor_thread) {
    std::optional<Result<std::string>> result;
    if (shared_->memory) scope_->draw_on(*shared_->memory, service::MemoryUser::query);
    TRY(scope_->attempt([&] { result = on_monitor_thread ? run_here(work) : run_beside(work); }));
    return std::move(*result);
  }

 private:
  Result<std::string> run_here(const Work& work) {
    TRY(check());
    Result<std::string> result = work(SeriesReader::on_this_thread(shared_->series->store(), filter_),
                                      {.samples_max = shared_->samples_max});
    shared_->series->check_files();
    return result;
  }

  Result<std::string> run_beside(const Work& work) {
    io::lower_thread_priority(kQueryNice);
    {
      std::unique_lock lock(shared_->mutex);
      shared_->changed.wait_until(lock, start_ + std::min(timeout_, kHistoryWait),
                                  [&] { return shared_->stopped || shared_->obstacle.empty(); });
    }
    TRY(take_place(shared_->running, kRunningMax, running_));
    const auto proceed = [this](size_t bytes) { return this->proceed(bytes); };
    const SeriesReader reader({.visit = [this](SeriesReader::Turn turn) { return visit(std::move(turn)); },
                               .proceed = proceed,
                               .filter = filter_});
    return work(reader, {.samples_max = shared_->samples_max, .proceed = proceed});
  }

  /// Waits until `taken` has room for this query, and adds it.
  Status take_place(Shares& taken, size_t most, bool& own) {
    std::unique_lock lock(shared_->mutex);
    shared_->changed.wait_until(lock, start_ + timeout_,
                                [&] { return taken.has_room(user_, most) || !shared_->available(); });
    TRY(shared_->available());
    if (!taken.has_room(user_, most)) return timed_out("waited behind other costly queries", "try again");
    taken.take(user_);
    own = true;
    return {};
  }

  Status check() const {
    const std::lock_guard lock(shared_->mutex);
    return shared_->available();
  }

  Error timed_out(const std::string& what, const std::string& remedy) const {
    return Error(ErrorCode::request_timed_out, "promql",
                 "the query " + what + " for " + duration_text(timeout_ / std::chrono::milliseconds(1)) +
                     ", which is its limit (weir.query.timeout.ms, or the parameter `timeout`); " + remedy);
  }

  Status proceed(size_t bytes) {
    const QueryClock::time_point now = QueryClock::now();
    if (now - start_ >= timeout_) return timed_out("ran", "select fewer series, shorter ranges or a longer step");
    if (bytes > kLargeBytes && !large_) TRY(take_place(shared_->large, kLargeMax, large_));
    // What the monitor thread has copied for it is freed here, so the allocator's count falls behind.
    if (scope_->memory() && std::cmp_greater(bytes, scope_->memory()->bytes()))
      report_memory(static_cast<int64_t>(bytes));
    stop_if_overdue();
    if (now < next_check_) return {};
    next_check_ = now + std::chrono::milliseconds(100);
    if (now - start_ >= kCostlyAfter) io::lower_thread_priority(kCostlyNice);
    // A new piece of work: a query that heeds its deadline is not an endless loop, however long it may take.
    TRY(scope_->attempt([] {}));
    return check();
  }

  Status visit(SeriesReader::Turn turn) {
    const auto promise = std::make_shared<std::promise<Status>>();
    std::future<Status> done = promise->get_future();
    shared_->monitor.post([shared = shared_, promise, turn = std::move(turn), resets = resets_] {
      KeptSeries& series = *shared->series;
      Status status = Error(ErrorCode::broker_not_available, "promql", "the metrics are being loaded again; try again");
      const Status attempted = shared->scope->attempt([&] {
        if (!*resets) *resets = series.resets();
        if (!series.incomplete() && *resets == series.resets()) status = turn(series.store());
        series.check_files();
      });
      promise->set_value(attempted ? status : attempted);
    });
    do {
      TRY(proceed(0));
    } while (done.wait_for(std::chrono::milliseconds(20)) != std::future_status::ready);
    return done.get();
  }

  const std::shared_ptr<Shared> shared_;
  const std::shared_ptr<service::FaultScope> scope_ = service::FaultScope::make(shared_->loop, "query");
  const QueryClock::time_point start_;
  const Duration timeout_;
  const SeriesFilter filter_;
  const std::string user_;
  QueryClock::time_point next_check_ = start_ + std::chrono::milliseconds(100);
  bool running_ = false, large_ = false;
  /// Holds how often the series had been reset at the first visit. Belongs to the monitor thread.
  const std::shared_ptr<std::optional<uint64_t>> resets_ = std::make_shared<std::optional<uint64_t>>();
};

QueryThreads::QueryThreads(io::Runtime& loop, io::Runtime& monitor, std::shared_ptr<KeptSeries> series,
                           size_t samples_max, service::NodeMemory* memory)
    : shared_(std::make_shared<Shared>(loop, monitor, std::move(series), samples_max, memory)) {}

QueryThreads::~QueryThreads() {
  stop();
  shared_->threads.clear();  // nobody adds any after stop()
}

void QueryThreads::stop() {
  const std::lock_guard lock(shared_->mutex);
  shared_->stopped = true;
  shared_->changed.notify_all();
}

void QueryThreads::run(Work work, Done done, Duration timeout, SeriesFilter filter, const std::string& user) {
  const bool simulated = shared_->monitor.backend() == "sim";
  const Status started = contain("promql", [&]() -> Status {
    const std::lock_guard lock(shared_->mutex);
    if (shared_->stopped || !shared_->queries.has_room(user, kQueriesMax)) {
      TRY(shared_->available());
      return Error(ErrorCode::throttling_quota_exceeded, "promql", "too many queries at once; try again");
    }
    auto task = [shared = shared_, work = std::move(work), done, start = QueryClock::now(), timeout, filter, user,
                 simulated]() mutable {
      // The task itself stays until its thread is joined.
      Result<std::string> result = Query(shared, start, timeout, filter, user)
                                       .run(std::exchange(work, nullptr), simulated);
      std::exchange(done, nullptr)(std::move(result));
    };
    shared_->threads.remove_if(
        [](const std::future<void>& t) { return t.wait_for(Duration(0)) == std::future_status::ready; });
    if (simulated) {
      shared_->monitor.post(std::move(task));
    } else {
      std::list<std::future<void>> one(1);  // first, because a future that is dropped waits for its thread
      one.front() = std::async(std::launch::async, std::move(task));
      shared_->threads.splice(shared_->threads.end(), one);
    }
    shared_->queries.take(user);
    return {};
  });
  if (!started) done(started.error());
}

QueryThreads::SetObstacle QueryThreads::obstacle_setter() const {
  return [weak = std::weak_ptr(shared_)](std::string why) {
    const std::shared_ptr<Shared> shared = weak.lock();
    if (!shared) return;
    const std::lock_guard lock(shared->mutex);
    shared->obstacle = std::move(why);
    shared->changed.notify_all();
  };
}

Status QueryThreads::available() const {
  const std::lock_guard lock(shared_->mutex);
  return shared_->available();
}

}  // namespace weir::processor::monitor
