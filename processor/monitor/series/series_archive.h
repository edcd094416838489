#pragma once
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/monitor/series/sample_block.h"
#include "processor/monitor/series/series.h"

namespace weir::processor {

/// The copy of a node's series on its disk (format.md), in RocksDB. A restart loads it, and queries read those blocks
/// that memory has no room for. Changes reach the disk in the order in which they are made, but not at once. Lives on
/// one thread and blocks it.
class SeriesArchive {
 public:
  /// Stands for the labels of a series.
  struct SeriesKey {
    uint64_t high = 0, low = 0;
    auto operator<=>(const SeriesKey&) const = default;
  };
  static SeriesKey key_of(const Labels& labels);

  /// Opens the archive in `directory`, or creates one. Errors: corrupt_message if it is damaged or something else;
  /// io_error and no_space if the directory cannot be used.
  static Result<std::unique_ptr<SeriesArchive>> open(const std::string& directory);
  static void remove(const std::string& directory);
  ~SeriesArchive();

  /// What is known of a series besides its blocks.
  struct Head {
    Labels labels;
    uint64_t source = 0;  // SeriesStore::read_from()
    SampleBlock latest;   // the samples after its last block
  };
  Status put_head(const SeriesKey& series, const Head& head);
  Status put_block(const SeriesKey& series, const SampleBlock& block);
  /// `first_ms`: of the series' blocks.
  Status remove_series(const SeriesKey& series, const std::vector<int64_t>& first_ms);
  /// Drops all blocks that begin earlier.
  Status remove_before(int64_t first_ms);
  /// Text of the caller. All changes before this one reach the disk before it does, and soon: see written().
  Status put_note(const std::string& note);
  /// Why changes do not reach the disk at present. It tries again by itself when a full disk has room.
  Status written() const;

  /// Errors, here and below: corrupt_message, io_error.
  Result<SampleBlock> block(const SeriesKey& series, int64_t first_ms) const;
  /// Empty if there is none.
  Result<std::string> note() const;
  Status each_head(const std::function<void(const SeriesKey&, Head)>& take) const;
  /// In the order of their first times.
  Status each_block(const std::function<void(const SeriesKey&, SampleBlock)>& take) const;

 private:
  class Failures;
  struct Database;
  explicit SeriesArchive(std::unique_ptr<Database> db);
  const std::unique_ptr<Database> db_;
};

}  // namespace weir::processor
