#include "processor/host/select/select_host.h"

#include <algorithm>

#include "base/cluster/own_topics.h"
#include "base/text/json_writer.h"
#include "base/text/saved_text.h"
#include "base/util/shares.h"
#include "processor/host/link/lookup_databases.h"
#include "processor/host/link/table_copier.h"
#include "processor/host/select/sql_api.h"
#include "processor/host/table/job_rights.h"

namespace weir::processor::host {

namespace {

constexpr Duration kSampleTimeout = std::chrono::seconds(10);

}  // namespace

struct SelectHost::Query {
  bool counts = false;  // towards kAtOnceMax
  SelectRun::Done done;
  std::string user;
  bool over = false;  // see BridgeEnds
  JobHost::Scripts scripts;
  std::shared_ptr<service::FaultScope> subject;
  std::vector<RecordPlace> also_sampled;
  Found found;  // belongs to whichever thread the work is on
  std::unique_ptr<io::Timer> sample_timeout, deadline;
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
  lifetime_.end();
  partitions_->close();
  while (!open_.empty()) finish(QueryPtr(open_.back()), ErrorCode::broker_not_available);
  if (thread_) thread_->call([] {});
  done();
}

void SelectHost::add_routes(service::RouteTable& routes) { add_sql_routes(routes, *this); }

BridgeEnds SelectHost::ends_of(const QueryPtr& query) {
  return {node_, *partitions_, jobs_.checkpoints(), *query->runtime, {query, &query->over}, query->found.rights};
}

void SelectHost::run(auth::Rights rights, std::string action, std::string sql, WallMillis since_ms,
                     SelectRun::Done done) {
  submit(std::move(rights), true, std::move(done), selection(action, clean_text(sql), since_ms));
}

SelectHost::Work SelectHost::selection(const std::string& action, const std::string& sql, WallMillis since_ms) {
  const auto start = [this, action, sql, since_ms](const QueryPtr& q, const SelectRun::Done& end) {
    if (const auto inquiry = Inquiry::parse(sql)) {
      const auto listing = q->found.tables.answer(*inquiry, {});
      return listing ? end(listing_json(*listing)) : end(listing.error());
    }
    auto plan = compile_select(q->found.tables, since_ms, q->found.trial);
    if (!plan) return end(plan.error());
    const Touches touches = touches_of(*plan);
    // Topics are checked as they are read, so that a pattern gives those that the user may read.
    if (const Status allowed = service::Access{.uses = access_of(touches).uses}.require(q->found.rights); !allowed)
      return end(allowed.error());
    if (const std::string outside = touches.outside(); !outside.empty() && outside != action)
      return end(Error(ErrorCode::action_required, "sql", outside));
    processor::JobCoreOptions options;
    plan->state_bytes_max = options.state_bytes_max = SelectLimits().state_bytes;
    options.workers = thread_->workers();
    options.around.databases = databases_of(*plan, jobs_.file_access(), mono_clock() + SelectLimits().time);
    options.pool = q->pool.get();
    const TableCopier copier = table_copier(*plan, jobs_.file_access());
    std::vector<ClusterTable> assumed = q->found.tables.tables;
    std::erase_if(assumed, [](const ClusterTable& t) { return !t.assumed; });
    q->found.batches = {};
    q->found.sample = {};
    const auto with_assumed = [end, field = JsonWriter().value(assumed).take(), weak = std::weak_ptr(q),
                               again = selection(action, sql, since_ms)](Result<std::string> result) {
      const QueryPtr query = weak.lock();
      if (query && query->run && query->run->unfit() && query->run->unfit()->widen(query->also_sampled)) {
        query->run.reset();
        return again(query, end);
      }
      if (result) result->insert(result->size() - 1, R"(,"assumed":)" + field);
      end(std::move(result));
    };
    q->run = std::make_unique<SelectRun>(ends_of(q), q->found.registries.connected(std::move(*plan)), options,
                                         SelectLimits(), with_assumed);
    q->run->start(copier);
  };
  return with_tables(sql, true, start);
}

void SelectHost::names(auth::Rights rights, std::function<void(Result<std::string>)> done) {
  submit(std::move(rights), false, std::move(done), [](const QueryPtr& q, const SelectRun::Done& end) {
    end(select_names(q->scripts.trusted, q->found.topics, q->scripts.others));
  });
}

void SelectHost::read(auth::Rights rights, Start start, SelectRun::Done done) {
  submit(std::move(rights), true, std::move(done),
         [this, start = std::move(start)](const QueryPtr& q, const SelectRun::Done& end) {
           q->reader = start(ends_of(q), end);
         });
}

void SelectHost::submit(auth::Rights rights, bool counts, SelectRun::Done done, Work work) {
  node_.runtime.post(
      [this, alive = lifetime_.watch(), rights = std::move(rights), counts, done = std::move(done),
       work = std::move(work)] { alive ? begin(rights, counts, done, work) : done(ErrorCode::broker_not_available); });
}

void SelectHost::begin(const auth::Rights& rights, bool counts, SelectRun::Done done, Work work) {
  if (node_.safe_mode)
    return done(Error(ErrorCode::replica_not_available, "sql", "this node is in safe mode and runs no query"));
  const std::string& user = rights.who().principal;
  Shares running;
  for (const QueryPtr& other : open_) running.take(other->user, other->counts ? 1 : 0);
  if (!Shares::of(open_, &Query::user).has_room(user, kOpenMax) || (counts && !running.has_room(user, kAtOnceMax)))
    return done(Error(ErrorCode::throttling_quota_exceeded, "sql", "other queries are running; try again"));
  if (!thread_) thread_ = make_thread_();
  const QueryPtr query = open_.emplace_back(std::make_shared<Query>(Query{counts, std::move(done), user}));
  query->scripts = jobs_.scripts(rights);
  query->found.rights = rights;
  query->found.registries = Registries::of(node_, rights, jobs_.file_access());
  query->found.topics = node_.topic_names();
  query->found.trial = jobs_.script_trial();
  const std::weak_ptr weak = query;
  const auto subject = service::FaultScope::make(
      node_.runtime, "query",
      [this, alive = lifetime_.watch(), weak](const std::string& why, const std::function<void()>& marked) {
        if (!alive) return marked();
        finish(weak.lock(), Error(ErrorCode::unknown_server_error, "sql", "the query failed: " + why));
        failed_.push_back(marked);
        if (!failed_timer_.armed()) node_.runtime.arm_in(failed_timer_, std::chrono::milliseconds(200));
      });
  // The timers of a run cannot fire while its thread waits for another system.
  query->deadline = std::make_unique<io::Timer>([this, weak] {
    finish(weak.lock(), Error(ErrorCode::request_timed_out, "sql", "the query takes too long; let `weir sql` do it"));
  });
  node_.runtime.arm_in(*query->deadline, SelectLimits().time + kSampleTimeout);
  subject->draw_on(node_.memory, service::MemoryUser::query);
  query->subject = subject;
  query->runtime = subject->on(thread_->runtime());
  if (thread_->pool()) query->pool = subject->on(*thread_->pool());
  const auto end = [this, alive = lifetime_.watch(), &loop = node_.runtime, weak](Result<std::string> result) {
    loop.post([this, alive, weak, result = std::move(result)] {
      if (alive) finish(weak.lock(), result);
    });
  };
  query->runtime->post([query, end, work = std::move(work)] {
    std::erase_if(query->found.topics, [&rights = query->found.rights](const std::string& topic) {
      return !rights.may(auth::Operation::read, auth::ResourceType::topic, topic);
    });
    work(query, end);
  });
}

void SelectHost::finish(const QueryPtr& query, Result<std::string> result) {
  if (std::erase(open_, query) == 0) return;
  query->sample_timeout.reset();
  query->deadline.reset();
  query->over = true;
  query->subject->cancel();  // it may be waiting for another system
  thread_->runtime().post([query] { query->run.reset(), query->reader.reset(); });
  std::exchange(query->done, nullptr)(std::move(result));
}

void SelectHost::look_at(auth::Rights rights, std::string sql, bool with_jobs, const service::Respond& respond,
                         std::function<service::Reply(const Found&)> reply, std::vector<RecordPlace> also_sampled) {
  const auto made = std::make_shared<service::Reply>();
  const auto done = [made, respond](const Result<std::string>& ended) {
    respond(ended ? std::move(*made) : service::error_reply(ended.error()));
  };
  const auto make = [made, reply = std::move(reply)](const QueryPtr& q, const SelectRun::Done& end) {
    *made = reply(q->found);
    end(std::string());
  };
  submit(std::move(rights), false, done,
         [also = std::move(also_sampled), find = with_tables(std::move(sql), with_jobs, make)](
             const QueryPtr& q, const SelectRun::Done& end) {
           q->also_sampled = also;
           find(q, end);
         });
}

SelectHost::Work SelectHost::with_tables(std::string sql, bool with_jobs, Work then) {
  return [this, alive = lifetime_.watch(), &loop = node_.runtime, sql = std::move(sql), with_jobs,
          then = std::move(then)](const QueryPtr& q, const SelectRun::Done& end) {
    if (!with_jobs) q->scripts = {};
    q->found.tables = ClusterTables::find(sql, q->scripts.trusted, q->found.topics, q->scripts.others);
    if (const ClusterTables& found = q->found.tables; !found.writes && !found.unknown.empty()) {
      const Status allowed = q->found.rights.require(auth::Operation::read, auth::ResourceType::topic, found.unknown);
      if (!allowed) return end(allowed.error());
    }
    const auto inquiry = Inquiry::parse(sql);
    if (inquiry && inquiry->kind == Inquiry::Kind::tables) return then(q, end);
    loop.post([this, alive, q, then, end] {
      if (alive) sample(q, 0, [q, then, end] { then(q, end); });
    });
  };
}

void SelectHost::sample(const QueryPtr& query, size_t next, const std::function<void()>& then) {
  if (query->over) return;
  std::vector<ClusterTable>& tables = query->found.tables.tables;
  while (next < tables.size() && !tables[next].assumed) ++next;
  if (next == tables.size()) return query->runtime->post(then);
  const std::string topic = tables[next].name;
  if (is_secret_topic(topic))
    return finish(query, Error(ErrorCode::unsupported, "sql",
                               "topic `" + topic + "` may hold passwords, so SQL does not read it"));
  query->sample_timeout = std::make_unique<io::Timer>([this, weak = std::weak_ptr(query), topic] {
    finish(weak.lock(), Error(ErrorCode::request_timed_out, "sql",
                              "topic `" + topic + "` cannot be read; `weir health` says what is wrong"));
  });
  node_.runtime.arm_in(*query->sample_timeout, kSampleTimeout);
  read_sample(node_, *partitions_, topic, query->also_sampled,
              [this, query, next, then](Result<std::vector<SampledBatches>> batches) {
                if (query->over) return;
                if (!batches) return finish(query, batches.error());
                query->sample_timeout.reset();
                query->found.batches = std::move(*batches);
                query->runtime->post([this, alive = lifetime_.watch(), &loop = node_.runtime, query, next, then] {
                  Found& found = query->found;
                  schema::RegistryClient registry(found.registries.own);
                  Result<TopicSample> inferred = declare_from_sample(found.batches, ColumnUses::of(found.tables.sql),
                                                                     found.tables.tables[next], &registry);
                  const Status declared = inferred ? Status() : inferred.error();
                  if (inferred) found.sample = std::move(*inferred);
                  loop.post([this, alive, query, next, then, declared] {
                    if (alive) declared ? sample(query, next + 1, then) : finish(query, declared.error());
                  });
                });
              });
}

}  // namespace weir::processor::host
