#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/io/runtime.h"
#include "base/service/node_memory.h"
#include "processor/monitor/host/series_copy.h"
#include "processor/monitor/host/series_note.h"
#include "processor/monitor/series/series_store.h"

namespace weir::processor::monitor {

/// The series of a node, with a copy on its disk from which a restart continues. Lives on the monitor thread.
class KeptSeries {
 public:
  struct Options {
    processor::SeriesLimits limits;
    std::string directory;                 // empty: no copy
    std::function<void()> on_damage{};     // see incomplete(); also when files that could not be opened can be loaded
    uint64_t free_bytes_floor = 0;         // with less free space, the copy is not brought up to date
    std::vector<std::string> topics{};     // of metrics
    const io::Runtime* runtime = nullptr;  // tells how far the time can be trusted; null: fully
    const service::NodeMemory* memory = nullptr;  // null: only `limits` count
  };
  using Progress = SeriesNote::Progress;
  explicit KeptSeries(Options options);

  /// Replaces the store by the copy, if there is one. Returns how far it goes.
  std::vector<Progress> load(WallMillis now);
  processor::SeriesStore& store() { return *store_; }
  /// How often the store has been replaced by an empty one.
  uint64_t resets() const { return resets_; }

  /// Tells the store the time, and how much memory the node can spare.
  void advance(WallMillis now);
  /// Call the first before records of a partition are added to the store, and the second afterwards.
  void begin(const service::ReadPartition& target, WallMillis now);
  void added(const Progress& progress, WallMillis now);
  /// Between the two: see SeriesNote::note_deleted().
  void note_deleted(const service::ReadPartition& target, Offset end, WallMillis now);
  /// Between the two: the record at `offset` is from this time, so a gap that ends there is no younger.
  void date_gap(const service::ReadPartition& target, Offset offset, WallMillis written_ms);
  /// Between the two: whether the store has the partition's records up to this offset, and no others.
  bool ends_at(const service::ReadPartition& target, Offset offset) const;
  /// The jobs whose results the store has of a topic.
  JobSuccession& jobs_of(const Uuid& topic) { return note_.jobs[topic]; }
  /// Drops the series of a topic that was deleted.
  void forget(const Uuid& topic);

  const std::vector<SeriesNote::Gap>& gaps() const { return note_.gaps; }
  /// False if there are files that could not be loaded. They may hold what the gaps lack.
  bool knows_files() const { return files_ == Files::usable; }
  SeriesNote note(WallMillis now);
  /// Saves what is new, and offers the files to another node.
  Result<SeriesOffer> offer(BrokerId node, WallMillis now);
  SeriesOffers& offers() { return offers_; }

  /// After the files were found to be damaged, some samples are missing until all topics have been read again: true
  /// from then until complete(). The caller calls load() before the first of those records.
  bool incomplete() const { return incomplete_; }
  /// True from the damage until load().
  bool damaged() const { return damaged_; }
  /// After an exception in load(): continues in memory alone, and leaves the files as they are.
  void start_again(WallMillis now);
  void complete();
  /// Acts on damage that reading the store has found.
  void check_files();
  /// Why nothing is saved at present, or "".
  const std::string& failure() const { return failure_; }
  /// Saves what is new before the process ends.
  void close();

 private:
  /// Files that were not loaded must not be written, since their series would be replaced by shorter ones.
  enum class Files : uint8_t { usable, not_opened, not_loaded };
  size_t sure_bytes() const;
  Status load_archive();
  Status load_despite(const Error& damage);
  Status open_archive();
  Status save_some(size_t series_max);
  void on_failure(const Error& error);
  void abandon(const Error& error);
  void ask_for_load();
  void reset(WallMillis now);
  WallMillis sure_ms(WallMillis now) const;
  void review_gaps();

  const Options options_;
  std::unique_ptr<processor::SeriesStore> store_;
  SeriesNote note_;
  SeriesOffers offers_{options_.directory};
  Files files_ = Files::usable;
  std::map<std::string, Uuid> topics_;  // those whose series are in the store
  WallMillis now_ = 0, save_at_ = 0;
  std::optional<std::string> saving_;  // the note when the present round of saving began
  uint64_t resets_ = 0;
  std::string failure_;
  Status damage_;  // found since the last load()
  int salvages_ = 0;
  bool damaged_ = false, incomplete_ = false;
};

}  // namespace weir::processor::monitor
