#pragma once
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/service/service_thread.h"
#include "base/util/lifetime.h"
#include "processor/monitor/host/query_threads.h"
#include "processor/monitor/host/replay.h"
#include "processor/monitor/host/series_rights.h"
#include "processor/monitor/host/series_writers.h"

namespace weir::processor::monitor {

/// The metrics of a node, on a thread of their own: the monitor thread. Alert rules run there too, so they
/// share the series without locks and delay no client; queries have further threads. The samples come from topics
/// (docs/monitor/monitoring.md) and from the results of jobs. After a restart, those that are not on disk yet are read
/// again.
class Monitor {
 public:
  struct Options {
    std::vector<std::string> topics;
    processor::SeriesLimits limits;
    std::string directory;  // for the series; empty: memory only
  };
  Monitor(service::Node& node, std::unique_ptr<service::ServiceThread> thread, Options options);
  /// Must be destroyed on the shard's thread, or after its runtime has stopped.
  ~Monitor();

  /// On the shard's thread: start() when the node serves clients, stop() before it stops. In safe mode, start() does
  /// nothing.
  void start();
  void stop();

  /// On the shard's thread. The source calls the next three functions after each change of its jobs.
  void set_results(const ResultSource* source) { results_ = source; }
  void add_job(const std::string& name, service::JobScope scope);
  void add_table(const service::SeriesTable& table);
  void remove_job(const std::string& name, const std::vector<std::string>& result_topics);
  /// Before start(). The history includes the results of jobs, so it waits until `told` says that add_job() has been
  /// called for those that `__weir_jobs` has before the offset.
  void wait_for_jobs(std::function<bool(Offset end)> told) { told_of_jobs_ = std::move(told); }
  /// The dashboard gets the results of jobs from here: see service::Backend::set_series_sink().
  void set_series_sink(std::shared_ptr<service::SeriesSink> sink);
  const processor::SeriesUsage& usage() const { return usage_; }
  const processor::SeriesLimits& limits() const { return options_.limits; }
  std::vector<RecordFeed::Trouble> troubles() const { return feed_.troubles(); }
  /// By topic: why its results cannot be read at present.
  const std::map<std::string, std::string>& obstacles() const { return obstacles_; }
  /// Recent copies: see KeptSeries.
  const std::vector<SeriesNote::Gap>& gaps() const { return gaps_; }
  const std::string& save_failure() const { return save_failure_; }
  const std::string& directory() const { return options_.directory; }
  /// Drops the series in memory, and continues from the files as after a start.
  /// `copied`: they have come from another node.
  void load_again(bool copied);

  /// From any thread: whether the series hold everything that the topics had at the start, or when damage was found.
  /// Errors: broker_not_available; its detail tells users what is missing.
  Status loaded() const { return queries_.available(); }
  bool caught_up() const { return loaded().ok(); }
  /// On the monitor thread: whether samples are missing, because the files with them were damaged and their topics are
  /// being read again.
  bool incomplete() const { return series_->incomplete(); }
  /// On the monitor thread: the labels that the store would give a series of the first topic.
  Labels stored_labels(Labels labels) const;
  /// On the monitor thread: whether a sample that is about to be written to a topic will be kept; refusal_text() says
  /// why not. See SeriesStore::admit(). Until loaded(), the answer rests on a part of the series only.
  processor::SampleOutcome admit(const processor::Labels& labels, processor::Sample sample);
  /// On the monitor thread: see SeriesStore::last_sample().
  std::optional<Sample> last_sample(const Labels& labels, int64_t start_ms, int64_t end_ms) const {
    return series_->store().last_sample(labels, start_ms, end_ms);
  }
  /// On the shard's thread: tells `read` whenever the store has taken records.
  [[nodiscard]] Subscription on_read(std::function<void(const RecordsRead&)> read) {
    return readers_.add([this, read = std::move(read)] { read(read_); });
  }

  const std::vector<std::string>& metric_topics() const { return options_.topics; }
  /// How long samples are kept.
  int64_t retention_ms() const { return options_.limits.retention_ms; }
  auth::Rights rights_of(const std::optional<auth::Identity>& owner) const { return node_.rights_of(owner); }
  int64_t query_timeout_ms() const { return node_.config.weir_query_timeout_ms; }

  /// Runs `work` on a query thread once the series are loaded(), for `timeout` (by default query_timeout_ms()) at most.
  /// It gets the series that `rights` allow. From any thread. See QueryThreads::run().
  void query(const auth::Rights& rights, QueryThreads::Work work, QueryThreads::Done done,
             std::optional<Duration> timeout = std::nullopt);
  /// Runs `work` on the monitor thread. From any thread. The caller brings the result back: see io::Runtime::post.
  void run(std::function<void(processor::SeriesStore&)> work);
  /// Only the monitor thread may use them.
  const std::shared_ptr<KeptSeries>& kept() const { return series_; }
  const std::shared_ptr<SeriesWriters>& writers() const { return writers_; }
  /// From any thread. The results belong to the monitor thread, and serve one query or evaluation.
  std::shared_ptr<SeriesRights> series_rights(const auth::Rights& rights) const {
    return std::make_shared<SeriesRights>(rights, jobs_);
  }
  /// `seen`, unless it is null, also has to admit each series.
  SeriesFilter series_filter(const auth::Rights& rights, std::shared_ptr<SeriesRights> seen) const;
  /// Runs `task` on the monitor thread and waits for it. From other threads.
  void call(const std::function<void()>& task) { thread_->call(task); }
  /// The monitor thread's runtime, for timers and post().
  io::Runtime& runtime() { return thread_->runtime(); }

 private:
  Replay::Meaning meaning_of(const std::string& topic) const;
  std::set<std::string> topics() const;
  void on_files_loaded(std::vector<KeptSeries::Progress> progress);
  void follow(const std::string& topic);
  /// Calls the dashboard's sink from the monitor thread, so in order with the rows.
  void tell_sink(std::function<void(service::SeriesSink&)> tell);
  void take(RecordFeed::Records records, std::shared_ptr<const void> done);
  void on_added(const std::string& topic, const Replay::Added& added);
  void show_again(const std::string& topic);
  void retry_topics();
  void on_usage(const processor::SeriesUsage& usage);
  std::function<void()> damage_handler();
  void load();
  void wait_for_history();
  std::string missing_jobs();

  service::Node& node_;
  const Options options_;
  std::unique_ptr<service::ServiceThread> thread_;
  Lifetime lifetime_;
  /// These belong to the monitor thread.
  const std::shared_ptr<QueryThreads::SetObstacle> set_obstacle_ = std::make_shared<QueryThreads::SetObstacle>();
  const std::shared_ptr<KeptSeries> series_;
  const std::shared_ptr<Replay> replay_;
  const std::shared_ptr<SeriesRights::Jobs> jobs_ = std::make_shared<SeriesRights::Jobs>();
  const std::shared_ptr<SeriesWriters> writers_;
  QueryThreads queries_;
  processor::SeriesUsage usage_;  // a recent copy
  std::vector<SeriesNote::Gap> gaps_;
  std::string save_failure_;
  uint64_t loads_ = 0;
  MonoTime next_warning_{}, next_history_warning_{};
  bool files_loaded_ = false, copied_ = false;
  std::function<bool(Offset)> told_of_jobs_;  // null: all are known
  const std::unique_ptr<service::Partitions> partitions_ = node_.partitions();
  Offset jobs_end_ = kNoOffset;
  bool asking_jobs_end_ = false;
  io::Timer history_wait_{[this] { wait_for_history(); }};
  std::map<std::string, std::string> obstacles_;
  io::Timer retry_{[this] { retry_topics(); }};
  std::vector<KeptSeries::Progress> progress_;  // before the start
  /// These topics of metrics are read by a job, or were. They stay, because an edited job is gone for a moment.
  std::set<std::string> job_inputs_;
  const ResultSource* results_ = nullptr;
  std::shared_ptr<service::SeriesSink> sink_;
  Listeners readers_;
  RecordsRead read_;  // the latest
  RecordFeed feed_;
};

}  // namespace weir::processor::monitor
