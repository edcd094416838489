#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "processor/host/job_host.h"
#include "processor/job/job_worker.h"
#include "processor/monitor/host/kept_series.h"
#include "processor/monitor/host/record_feed.h"
#include "processor/monitor/host/result_series.h"

namespace weir::processor::monitor {

/// The metrics of the last hours, on a thread of their own: the monitor thread. Queries and alert rules run there too,
/// so they share the series without locks and delay no client. The samples come from topics (docs/monitoring.md) and
/// from the results of jobs. After a restart, those that are not on disk yet are read again.
class Monitor final : public host::JobWatcher {
 public:
  struct Options {
    std::vector<std::string> topics;
    processor::SeriesLimits limits;
    std::string directory;  // for the series; empty: memory only
  };
  Monitor(service::Node& node, std::unique_ptr<processor::JobThread> thread, Options options);
  /// Must be destroyed on the shard's thread, or after its runtime has stopped.
  ~Monitor() override;

  /// On the shard's thread: start() when the node serves clients, stop() before it stops.
  void start();
  void stop();
  void on_job(const std::string& name, const processor::CompiledJob& job) override;
  void on_job_gone(const std::string& name) override;
  const processor::SeriesUsage& usage() const { return usage_; }
  /// Whether what run() sees from now on includes everything that the topics had at the start.
  bool caught_up() const { return loaded_ && feed_.caught_up(); }

  /// On the monitor thread: whether samples are missing, because the files with them were damaged and their topics are
  /// being read again.
  bool incomplete() const { return series_->incomplete(); }

  /// How long samples are kept.
  int64_t retention_ms() const { return options_.limits.retention_ms; }

  /// Runs `work` on the monitor thread. From any thread. The caller brings the result back: see io::Runtime::post.
  void run(std::function<void(const processor::SeriesSource&)> work);
  /// Runs `task` on the monitor thread and waits for it. From other threads.
  void call(const std::function<void()>& task) { thread_->call(task); }
  /// The monitor thread's runtime, for timers and post().
  io::Runtime& runtime() { return thread_->runtime(); }

 private:
  using Tables = std::vector<std::shared_ptr<const ResultTable>>;
  bool has_metrics(const std::string& topic) const;
  /// The tables that jobs write to this topic.
  Tables tables_of(const std::string& topic) const;
  /// Stands for what the records of a topic mean.
  uint64_t meaning_of(const std::string& topic) const;
  void on_loaded(std::vector<KeptSeries::Progress> progress);
  void follow(const std::string& topic);
  void take(RecordFeed::Records records, std::shared_ptr<const void> done);
  void on_usage(const processor::SeriesUsage& usage);
  void read_again();
  void wait_for_series();

  service::Node& node_;
  const Options options_;
  std::unique_ptr<processor::JobThread> thread_;
  std::shared_ptr<KeptSeries> series_;  // belongs to the monitor thread
  processor::SeriesUsage usage_;        // a recent copy
  MonoTime next_warning_{};
  bool started_ = false, loaded_ = false, reading_again_ = false;
  io::Timer series_wait_{[this] { wait_for_series(); }};
  std::vector<KeptSeries::Progress> progress_;  // before the start
  std::map<std::string, Tables> results_;       // by job
  RecordFeed feed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::processor::monitor
