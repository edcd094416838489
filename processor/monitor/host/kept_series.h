#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/service/partitions.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// The series of a node, with a copy on its disk from which a restart continues. Lives on the monitor thread.
class KeptSeries {
 public:
  struct Options {
    processor::SeriesLimits limits;
    std::string directory;              // empty: no copy
    std::function<void()> on_damage{};  // see incomplete()
    uint64_t free_bytes_floor = 0;      // with less free space, the copy is not brought up to date
  };
  /// How far a partition has been read.
  struct Progress {
    service::ReadTarget target;
    uint64_t meaning = 0;  // of its records; if it changes, they have to be read again
    Offset next = 0;
  };
  explicit KeptSeries(Options options);

  /// Loads the copy, if there is one. Returns how far it goes.
  std::vector<Progress> load(WallMillis now);
  processor::SeriesStore& store() { return *store_; }
  /// How often the store has been replaced by an empty one.
  uint64_t resets() const { return resets_; }

  /// Call the first before records of a partition are added to the store, and the second afterwards.
  void begin(const service::ReadTarget& target, WallMillis now);
  void added(const Progress& progress, WallMillis now);
  /// Drops the series of a topic that was deleted.
  void forget(const Uuid& topic);

  /// After the files were found to be damaged, some samples are missing until all topics have been read again: true
  /// from then until complete(). The caller calls start_again() before the first of those records.
  bool incomplete() const { return incomplete_; }
  /// True from the damage until start_again().
  bool damaged() const { return damaged_; }
  void start_again(WallMillis now);
  void complete();
  /// Acts on damage that reading the store has found.
  void check_files();
  /// Saves what is new before the process ends.
  void close();

 private:
  Result<std::vector<Progress>> load_archive();
  Status open_archive();
  Status save_some(size_t series_max);
  void on_failure(const Error& error);
  void abandon(const Error& error);
  void reset(WallMillis now);
  std::string note() const;

  const Options options_;
  std::unique_ptr<processor::SeriesStore> store_;
  std::map<service::ReadTarget, Progress> progress_;
  std::map<std::string, Uuid> topics_;  // those whose series are in the store
  WallMillis save_at_ = 0;
  std::optional<std::string> saving_;  // the progress when the present round of saving began
  uint64_t resets_ = 0;
  bool warned_ = false, damaged_ = false, incomplete_ = false;
};

}  // namespace weir::processor::monitor
