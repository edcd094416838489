#pragma once
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/service/fault_scope.h"
#include "processor/monitor/host/kept_series.h"
#include "processor/monitor/host/record_feed.h"
#include "processor/monitor/host/result_source.h"
#include "processor/monitor/series/record_reader.h"

namespace weir::processor::monitor {

/// Turns the records of a feed into samples and into rows for the dashboard, and parses each of them once. An exception
/// costs one batch. So does a crash: the batch is noted in the file `crashed`, and skipped after the restart. Lives on
/// the monitor thread.
class Replay {
 public:
  /// What the records of a topic are.
  struct Meaning {
    bool metrics = false;             // then the rows are only shown
    std::shared_ptr<RowReader> rows;  // null unless jobs write to it
    /// A job may read this topic of metrics, so a record without a value is its input, and not a lost sample.
    bool feeds_job = false;
    /// Stands for how the records become samples.
    uint64_t hash() const;
  };

  /// `loop`: the event loop, which calls `on_crash`. `directory`: that of the series; empty: there is none.
  Replay(io::Runtime& loop, std::shared_ptr<KeptSeries> series, std::string directory, std::function<void()> on_crash)
      : loop_(loop),
        series_(std::move(series)),
        directory_(std::move(directory)),
        on_crash_(std::move(on_crash)),
        scope_(make_scope("metrics", "")) {}

  /// See KeptSeries::load().
  std::vector<KeptSeries::Progress> load(WallMillis now);
  struct Added {
    ShownRows shown;
    std::string obstacle;  // why some of the records have to be read again later; empty: none have
  };
  Added add(const RecordFeed::Records& records, const Meaning& meaning, WallMillis now);
  /// What the last add() did with records of metrics.
  RecordsRead take_read() { return std::move(read_); }

 private:
  /// `line`: for the file `crashed`, unless it is empty.
  std::shared_ptr<service::FaultScope> make_scope(std::string name, std::string line) const;
  Status attempt_batch(const service::ReadPartition& target, Offset base_offset, const std::function<void()>& work);
  void add_batch(const wire::RecordBatchView& batch, const RecordFeed::Records& records, const Meaning& meaning,
                 WallMillis now, Added& added);

  io::Runtime& loop_;
  const std::shared_ptr<KeptSeries> series_;
  const std::string directory_;
  const std::function<void()> on_crash_;
  const std::shared_ptr<service::FaultScope> scope_;
  std::set<std::string> crashed_;  // the lines of the file
  RecordsRead read_;
  uint64_t failures_ = 0;
  WallMillis reported_ms_ = 0;
};

}  // namespace weir::processor::monitor
