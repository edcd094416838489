#include "processor/monitor/host/monitor.h"

#include <algorithm>
#include <utility>

#include "base/cluster/own_topics.h"
#include "base/text/diag.h"
#include "processor/monitor/ingest/telemetry.h"
#include "processor/monitor/series/reserved_series.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kRoomWarningInterval = std::chrono::minutes(10), kHistoryWarningInterval = std::chrono::seconds(30);
constexpr Duration kHistoryPoll = std::chrono::milliseconds(20), kTopicRetryPause = std::chrono::seconds(5);

std::string still_loading(const std::string& why) { return "the history of the metrics is being loaded: " + why; }

}  // namespace

Monitor::Monitor(service::Node& node, std::unique_ptr<service::ServiceThread> thread, Options options)
    : node_(node),
      options_(std::move(options)),
      thread_(std::move(thread)),
      series_(std::make_shared<KeptSeries>(KeptSeries::Options{options_.limits, options_.directory, damage_handler(),
                                                               static_cast<uint64_t>(node.config.weir_free_bytes_floor),
                                                               options_.topics, &runtime(), &node.memory})),
      replay_(std::make_shared<Replay>(
          node.runtime, series_, options_.directory,
          [set_obstacle = set_obstacle_] {
            (*set_obstacle)(
                "metrics have crashed on this node, which is about to exit; see its log, and ask another node");
          })),
      writers_(std::make_shared<SeriesWriters>(options_.topics, node.authority.enforces())),
      queries_(node.runtime, runtime(), series_, static_cast<size_t>(node.config.weir_series_query_samples_max),
               &node.memory),
      feed_(node, std::chrono::milliseconds(options_.limits.retention_ms),
            [this](RecordFeed::Records records, std::shared_ptr<const void> done) {
              take(std::move(records), std::move(done));
            }) {
  *set_obstacle_ = queries_.obstacle_setter();
  (*set_obstacle_)(node.safe_mode ? "this node is in safe mode; ask another node, or restart it without --safe-mode"
                                  : still_loading("this node is starting"));
}

Monitor::~Monitor() {
  stop();
  thread_->call([this] { series_->close(); });
}

void Monitor::stop() {
  lifetime_.end();
  node_.runtime.disarm(history_wait_);
  node_.runtime.disarm(retry_);
  queries_.stop();
  feed_.stop();
  partitions_->close();
}

void Monitor::start() {
  if (!node_.safe_mode && loads_ == 0) load();
}

void Monitor::load() {
  next_history_warning_ = node_.runtime.now() + kHistoryWarningInterval;
  const auto on_loaded = lifetime_.guard([this, load = ++loads_](const std::vector<KeptSeries::Progress>& progress) {
    if (load == loads_) on_files_loaded(progress);
  });
  runtime().post([on_loaded, &here = runtime(), &shard = node_.runtime, replay = replay_] {
    shard.post(std::bind_front(on_loaded, replay->load(here.wall_now())));
  });
}

void Monitor::on_files_loaded(std::vector<KeptSeries::Progress> progress) {
  files_loaded_ = true;
  progress_ = std::move(progress);
  std::erase_if(progress_, [this](const KeptSeries::Progress& p) {
    const auto topic = node_.topic(p.target.tp.topic);
    if (topic && topic->id == p.target.topic_id) return false;
    runtime().post([series = series_, id = p.target.topic_id] { series->forget(id); });
    return true;
  });
  for (const std::string& topic : topics()) follow(topic);
  wait_for_history();
}

/// Continues where the series on disk end, if the records still mean the same.
void Monitor::follow(const std::string& topic) {
  const Replay::Meaning meaning = meaning_of(topic);
  std::map<service::ReadPartition, Offset> starts;
  for (const KeptSeries::Progress& p : progress_)
    if (p.target.tp.topic == topic && p.meaning == meaning.hash()) starts.emplace(p.target, p.next);
  std::erase_if(progress_, [&](const auto& p) { return p.target.tp.topic == topic; });
  feed_.follow(topic, std::move(starts));
  feed_.show(topic, sink_ && meaning.rows);
}

Replay::Meaning Monitor::meaning_of(const std::string& topic) const {
  Replay::Meaning out{std::find(options_.topics.begin(), options_.topics.end(), topic) != options_.topics.end(), {}};
  if (results_) out.rows = results_->reader_of(topic);
  out.feeds_job = out.metrics && (told_of_jobs_ || job_inputs_.contains(topic));
  return out;
}

std::set<std::string> Monitor::topics() const {
  std::set<std::string> out(options_.topics.begin(), options_.topics.end());
  if (results_)
    for (const service::SeriesTable& table : results_->tables()) out.insert(table.topic);
  return out;
}

SeriesFilter Monitor::series_filter(const auth::Rights& rights, std::shared_ptr<SeriesRights> seen) const {
  const auto view = std::make_shared<SeriesWriters::View>(*writers_, SeriesRights(rights, jobs_));
  return [writers = writers_, view, series = series_, seen = std::move(seen)](std::string_view topic,
                                                                              const Labels& labels, bool by_writer) {
    const Standing standing = view->standing(series->store(), topic, labels, by_writer);
    return standing == Standing::hidden || (seen && !seen->admits(topic, labels)) ? Standing::hidden : standing;
  };
}

void Monitor::add_job(const std::string& name, service::JobScope scope) {
  for (const std::string& topic : scope.input_topics)
    if (std::ranges::count(options_.topics, topic) > 0) job_inputs_.insert(topic);
  runtime().post([jobs = jobs_, name, scope = std::move(scope)] { (*jobs)[name] = scope; });
}

void Monitor::add_table(const service::SeriesTable& table) {
  tell_sink([table](service::SeriesSink& sink) { sink.table(table); });
  // A job may write metrics itself. Other records are read again for the new table.
  if (!meaning_of(table.topic).metrics) feed_.forget(table.topic);
  if (files_loaded_) follow(table.topic);
}

void Monitor::remove_job(const std::string& name, const std::vector<std::string>& result_topics) {
  runtime().post([jobs = jobs_, name] { jobs->erase(name); });
  std::erase_if(obstacles_, [this](const auto& obstacle) { return !meaning_of(obstacle.first).rows; });
  if (!result_topics.empty()) tell_sink([name](service::SeriesSink& sink) { sink.drop(name); });
  for (const std::string& topic : result_topics)
    if (const Replay::Meaning left = meaning_of(topic); !left.rows)
      left.metrics ? feed_.show(topic, false) : feed_.forget(topic);
}

void Monitor::set_series_sink(std::shared_ptr<service::SeriesSink> sink) {
  sink_ = std::move(sink);
  if (!results_) return;
  for (const service::SeriesTable& table : results_->tables()) {
    tell_sink([table](service::SeriesSink& to) { to.table(table); });
    feed_.show(table.topic, sink_ != nullptr);
  }
}

void Monitor::tell_sink(std::function<void(service::SeriesSink&)> tell) {
  if (sink_) runtime().post([sink = sink_, tell = std::move(tell)] { tell(*sink); });
}

void Monitor::take(RecordFeed::Records records, std::shared_ptr<const void> done) {
  const auto current = node_.topic(records.target.tp.topic);
  if (!current || current->id != records.target.topic_id) return;  // the topic has just been deleted
  Replay::Meaning meaning = meaning_of(records.target.tp.topic);
  // Jobs often write to topics that have lost records, so their results are worth a copy only after a start or damage.
  if (!meaning.metrics && (copied_ || caught_up())) records.deleted_before = 0;
  const auto on_taken = lifetime_.guard([this](const SeriesUsage& usage, RecordsRead& read,
                                               const std::vector<SeriesNote::Gap>& gaps, const std::string& failure) {
    gaps_ = gaps;
    save_failure_ = failure;
    on_usage(usage);
    read_ = std::move(read);
    readers_.call();
  });
  const auto on_done = lifetime_.guard(
      [this](const std::string& topic, const Replay::Added& added) { on_added(topic, added); });
  runtime().post([on_taken, on_done, &here = runtime(), &shard = node_.runtime, series = series_, replay = replay_,
                  sink = sink_, meaning = std::move(meaning), records = std::move(records), done = std::move(done)] {
    Replay::Added added = replay->add(records, meaning, here.wall_now());
    std::vector<service::SeriesRow> rows = std::exchange(added.shown.rows, {});
    if (sink && !rows.empty()) sink->rows(std::move(rows));
    if (meaning.rows && !records.batches.empty())
      shard.post(std::bind_front(on_done, records.target.tp.topic, std::move(added)));
    shard.post(
        std::bind_front(on_taken, series->store().usage(), replay->take_read(), series->gaps(), series->failure()));
  });
}

void Monitor::on_added(const std::string& topic, const Replay::Added& added) {
  if (!meaning_of(topic).rows) return;  // its job has just been dropped
  if (!added.obstacle.empty()) {
    feed_.forget(topic);
    if (obstacles_.insert_or_assign(topic, added.obstacle).second)
      WEIR_WARN("metrics: the results in topic {} cannot be read yet: {}", topic, added.obstacle);
    if (!retry_.armed()) node_.runtime.arm_in(retry_, kTopicRetryPause);
  } else if (feed_.follows(topic)) {
    obstacles_.erase(topic);
  }
  if (added.shown.replaces) show_again(topic);
}

void Monitor::retry_topics() {
  for (const auto& [topic, why] : obstacles_)
    if (files_loaded_ && !feed_.follows(topic)) follow(topic);
}

/// Empties the dashboard of the job that writes to the topic, and gives it the newest rows again.
void Monitor::show_again(const std::string& topic) {
  if (results_ == nullptr || !sink_) return;
  const std::vector<service::SeriesTable> tables = results_->tables();
  const auto replaced = std::ranges::find(tables, topic, &service::SeriesTable::topic);
  if (replaced == tables.end()) return;
  tell_sink([job = replaced->job](service::SeriesSink& sink) { sink.drop(job); });
  for (const service::SeriesTable& table : tables) {
    if (table.job != replaced->job) continue;
    tell_sink([table](service::SeriesSink& sink) { sink.table(table); });
    feed_.show(table.topic, true);
  }
}

/// The function is called on the monitor thread.
std::function<void()> Monitor::damage_handler() {
  return
      [again = lifetime_.guard([this] { load_again(false); }), &shard = node_.runtime, set_obstacle = set_obstacle_] {
        (*set_obstacle)(still_loading("its files were damaged"));
        shard.post(again);
      };
}

void Monitor::load_again(bool copied) {
  copied_ = copied;
  files_loaded_ = false;
  node_.runtime.disarm(history_wait_);
  for (const std::string& topic : topics()) feed_.forget(topic);
  // Records that were handed over before are still on their way to the old store.
  runtime().post(
      [set_obstacle = set_obstacle_] { (*set_obstacle)(still_loading("its files were damaged or replaced")); });
  load();
}

/// Empty once add_job() has been called for all jobs that there were at the start.
std::string Monitor::missing_jobs() {
  const TopicPartition log{kJobsTopic, 0};
  if (!node_.topic(log.topic) || (told_of_jobs_ && jobs_end_ != kNoOffset && told_of_jobs_(jobs_end_)))
    told_of_jobs_ = nullptr;
  if (!told_of_jobs_) return {};
  if (node_.leader(log) == kNoBroker)
    return "topic " + log.topic + " has no leader; start a node that has a replica of it";
  if (jobs_end_ == kNoOffset && !std::exchange(asking_jobs_end_, true)) {
    partitions_->bounds(log, -1, [this](const Result<service::Bounds>& bounds) {
      asking_jobs_end_ = false;
      if (bounds) jobs_end_ = bounds->high_watermark;
    });
  }
  return "the jobs in topic " + log.topic + ", whose results belong to it, are being read and compiled";
}

void Monitor::wait_for_history() {
  std::string why = missing_jobs();
  if (why.empty()) why = feed_.missing();
  // Every user is told, and the reason may name any topic.
  const std::string told = node_.authority.enforces() ? "if this lasts, the node's log says what is missing" : why;
  // This comes after all records that have been handed over.
  runtime().post([series = series_, set_obstacle = set_obstacle_, obstacle = why.empty() ? why : still_loading(told)] {
    if (series->damaged()) return;
    if (obstacle.empty()) series->complete();
    (*set_obstacle)(obstacle);
  });
  if (why.empty()) return;
  node_.runtime.arm_in(history_wait_, kHistoryPoll);
  if (node_.runtime.now() < next_history_warning_) return;
  next_history_warning_ = node_.runtime.now() + kHistoryWarningInterval;
  WEIR_WARN("queries fail because {}", still_loading(why));
}

void Monitor::on_usage(const processor::SeriesUsage& usage) {
  const bool refused = usage.count(SampleOutcome::too_many) > usage_.count(SampleOutcome::too_many);
  usage_ = usage;
  if (!refused || node_.runtime.now() < next_warning_) return;
  next_warning_ = node_.runtime.now() + kRoomWarningInterval;
  WEIR_WARN(
      "new series are left out of queries and alerts: there are already {}, or one metric or column of a job has as "
      "many as it may have (docs/monitor/monitoring.md, Limits). Remove labels with many different values, such as "
      "ids. "
      "Raising weir.series.memory.bytes and weir.memory.bytes helps only with the limit on their memory",
      usage.series);
}

Labels Monitor::stored_labels(Labels labels) const {
  remove_reserved_labels(labels);
  series_->store().keep_apart(labels, options_.topics.front());
  return labels;
}

processor::SampleOutcome Monitor::admit(const processor::Labels& labels, processor::Sample sample) {
  series_->advance(runtime().wall_now());
  return series_->store().admit(labels, sample);
}

void Monitor::query(const auth::Rights& rights, QueryThreads::Work work, QueryThreads::Done done,
                    std::optional<Duration> timeout) {
  if (node_.safe_mode) return done(loaded().error());
  queries_.run(std::move(work), std::move(done), timeout.value_or(std::chrono::milliseconds(query_timeout_ms())),
               series_filter(rights, rights.unlimited() ? nullptr : series_rights(rights)), rights.who().principal);
}

void Monitor::run(std::function<void(processor::SeriesStore&)> work) {
  runtime().post([series = series_, work = std::move(work)] {
    work(series->store());
    series->check_files();
  });
}

}  // namespace weir::processor::monitor
