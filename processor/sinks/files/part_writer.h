#pragma once
#include <unordered_map>

#include "processor/sink.h"
#include "processor/sinks/files/part_batches.h"
#include "processor/sinks/files/part_buffer.h"
#include "processor/table/file_options.h"

namespace weir::processor {

/// Puts rows into the drafts of their partitions, and decides when a draft is closed and a partition committed.
class PartWriter {
 public:
  struct Setup {
    FileOptions options;
    std::shared_ptr<const ParquetSchema> schema;  // null: the rows are lines
    std::string extension;
    size_t columns = 0;
    /// The paths of this host's drafts begin with `folder`, and the names of its files with `name_start`.
    std::string folder{}, name_start{};
  };
  PartWriter(Setup setup, objects::DraftStore& store, PartBatches& batches)
      : setup_(std::move(setup)), store_(store), batches_(batches) {}

  /// Takes a pack of rows (formats/part_row.h) into memory. Its errors are final.
  Status add(std::string_view pack, WallMillis now);
  /// Stores closed drafts, and enough of the others to get below `memory_max`.
  Status relieve(size_t memory_max, WallMillis now);
  /// Closes what is due, and makes all drafts durable. The note takes the closed drafts and committed partitions away.
  Result<PartNote> prepare(const SinkBarrier& barrier, WallMillis now);
  /// When the clock alone gives prepare() something to do.
  WallMillis due_ms() const;

  /// Continues what an earlier host has left: its wait for a partition, and a copy of its draft in a new_draft().
  void adopt(const std::string& partition, WallMillis since_ms) { find(partition, since_ms); }
  void adopt(PartDraft draft, WallMillis now);
  PartDraft new_draft(std::string_view partition, WallMillis opened_ms);
  /// The drafts that no checkpoint can name.
  std::vector<PartDraft> unnoted() const;

  void add_to(FileFigures& figures) const;
  std::string warning() const;
  void check_invariants() const;

 private:
  struct File {
    PartBuffer buffer;
    PartDraft draft;
    WallMillis written_ms = 0;
    size_t memory = 0;  // its share of memory_
  };
  struct Partition {
    std::unique_ptr<File> file{};
    WallMillis since_ms = 0;
    int64_t commits_after = INT64_MAX;  // a watermark, or a time of the clock
  };
  struct Hash : std::hash<std::string_view> {
    using is_transparent = void;
  };

  bool commits() const { return !setup_.options.success_file.empty(); }
  Partition& find(std::string_view path, WallMillis now);
  Status open(std::string_view path, Partition& partition, WallMillis now);
  Status close(Partition& partition);
  void follow_clock(Partition& partition, WallMillis now) const;
  WallMillis rolls_at(const File& file) const;
  void measure(File& file);
  Status store(File& file);
  Status seal_closed();
  Status shrink(size_t memory_max);

  const Setup setup_;
  objects::DraftStore& store_;
  PartBatches& batches_;
  std::unordered_map<std::string, Partition, Hash, std::equal_to<>> partitions_;
  std::vector<File*> full_;                    // their bytes are worth a write
  std::vector<std::unique_ptr<File>> closed_;  // not yet sealed
  std::vector<PartDraft> sealed_;
  std::vector<std::string> committed_;
  std::string untimed_;  // a partition whose values give no time
  size_t memory_ = 0;
  int64_t drafts_ = 0;            // so far
  int64_t files_ = 0, rows_ = 0;  // that no note has taken away
  WallMillis checked_ms_ = 0;
};

}  // namespace weir::processor
