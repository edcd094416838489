#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "processor/monitor/series/labels.h"
#include "processor/monitor/series/sample_block.h"
#include "processor/monitor/series/series_archive.h"

namespace weir::processor {

struct SeriesLimits {
  int64_t retention_ms = 24 * 3600 * 1000;
  size_t bytes_max = 256 << 20;  // samples, labels and index
  size_t disk_bytes_max = 1 << 30;
  size_t series_max = 200'000;
};

/// What happened to a sample.
enum class SampleOutcome : uint8_t {
  added,      // or it replaced one with the same time
  too_old,    // older than the retention, or too many later samples of its series came first
  too_new,    // too far ahead of the clock
  too_many,   // of a new series, but there are series_max, or labels take up half of the memory; a metric has half of
              // that
  too_long,   // its series has too many or too long labels
  malformed,  // not a sample
};
inline constexpr std::array<std::string_view, 6> kSampleOutcomes = {"added",    "too_old",  "too_new",
                                                                    "too_many", "too_long", "malformed"};

struct SeriesUsage {
  size_t series = 0, bytes = 0, disk_bytes = 0;
  std::array<uint64_t, kSampleOutcomes.size()> samples{};  // by outcome
  uint64_t count(SampleOutcome outcome) const { return samples[static_cast<size_t>(outcome)]; }
};

/// The samples of the last hours, compressed in memory. When memory runs out, the oldest samples are dropped first;
/// with an archive, they stay on disk, where queries read them. Lives on one thread. advance() tells it the time.
class SeriesStore final : public SeriesSource {
 public:
  static constexpr size_t kLabelsMax = 64;           // per series
  static constexpr size_t kLabelBytesMax = 4096;     // names and values, per series
  static constexpr int64_t kFutureMs = 10 * 60'000;  // how far a sample may be ahead of the clock
  /// A sample may arrive after up to this many later ones of its series.
  static constexpr size_t kUnorderedMax = 16;

  explicit SeriesStore(SeriesLimits limits) : limits_(limits) {}
  /// Whether a series may have these labels.
  static bool accepts(const Labels& labels);

  /// Sets the time and drops what is older than the retention. Must be called before the first sample.
  void advance(int64_t now_ms);

  /// Whether the sample is refused because of its time, and therefore counted. Saves the work of finding its labels.
  bool refuse(const Sample& sample);
  bool is_too_old(int64_t time_ms) const { return refuse_time(time_ms) == SampleOutcome::too_old; }
  /// Counts samples that the caller has left out for that reason.
  void count_too_old(uint64_t samples) { samples_[static_cast<size_t>(SampleOutcome::too_old)] += samples; }

  /// Series that are new from now on come from this source, a number of the caller's choice.
  void read_from(uint64_t source) { source_ = source; }
  /// Forgets all series that came from it.
  void forget_source(uint64_t source);

  /// `labels` as in series.h. A new series is refused if its metric has `metric_series_max` already; by default, the
  /// limits alone decide.
  SampleOutcome append(const Labels& labels, Sample sample, size_t metric_series_max = SIZE_MAX);

  /// A number that stands for the labels of a series, so that they need not be read for each sample.
  struct Alias {
    uint64_t high = 0, low = 0;
    bool operator==(const Alias&) const = default;
  };
  /// nullopt if the store does not know the alias (any more).
  std::optional<SampleOutcome> append(const Alias& alias, Sample sample);
  /// `outcome`: of the sample with these labels that was just appended.
  void remember(const Alias& alias, const Labels& labels, SampleOutcome outcome);
  /// Counts a record that is not a sample.
  SampleOutcome count_malformed() { return count(SampleOutcome::malformed); }

  Result<std::vector<Series>> select(const std::vector<LabelMatcher>& matchers, int64_t start_ms, int64_t end_ms,
                                     size_t samples_max) const override;
  Result<std::vector<Labels>> find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                   int64_t end_ms) const override;

  SeriesUsage usage() const { return {series_.size(), bytes_, disk_bytes_, samples_}; }

  /// From now on, save() copies series to this archive.
  void keep_in(std::unique_ptr<SeriesArchive> archive) { archive_ = std::move(archive); }
  /// Loads the series of the archive. Precondition: the store is empty. After an error, it is of no use.
  Status load();
  /// Copies the next `series_max` series that have changed to the archive. Returns whether there are more. Whatever was
  /// appended before the first call of a round is in the archive after the last one.
  Result<bool> save(size_t series_max);
  SeriesArchive* archive() { return archive_.get(); }
  /// The first error of reading the archive. Its caller has to abandon it then.
  const Status& archive_status() const { return archive_status_; }
  /// Continues in memory alone, without the samples that only the archive has.
  void abandon_archive();

 private:
  using SeriesId = uint32_t;
  struct Block {
    SampleBlock samples;
    uint32_t disk_bytes = 0;  // 0: it is not in the archive
  };
  struct Stored {
    SeriesId id = 0;
    uint32_t cost = 0;                 // bytes besides the blocks
    bool changed = false;              // since it was copied to the archive
    uint64_t source = 0;               // read_from()
    std::vector<Block> blocks;         // full, in order of time
    SampleBlockWriter open;            // later samples
    std::vector<Sample> recent;        // still later ones, uncompressed, in order
    int64_t packed_to_ms = INT64_MIN;  // time of the last compressed sample
  };
  using Entry = std::pair<const Labels, Stored>;
  struct LabelsHash {
    size_t operator()(const Labels& labels) const { return hash_labels(labels); }
  };
  using Ids = std::vector<SeriesId>;  // ascending

  struct AliasHash {
    size_t operator()(const Alias& alias) const { return alias.low; }
  };

  std::optional<SampleOutcome> refuse_time(int64_t time_ms) const;
  SampleOutcome store(const Labels& labels, Sample sample, size_t metric_series_max);
  SampleOutcome store(Stored& series, Sample sample);
  SampleOutcome count(SampleOutcome outcome);
  size_t count_of(std::string_view metric) const;
  Entry* create(const Labels& labels, size_t metric_series_max);
  void pack(Stored& series, size_t count);
  void close_block(Stored& series);
  void add_block(Stored& series, Block block);
  void drop_oldest_block();
  void drop_empty_series();
  void keep_to_budget();
  void free_samples();
  Status archive_block(const Labels& labels, Block& block);
  Status archive_series(Entry& entry);
  void read_block(const Entry& entry, const Block& block, int64_t start_ms, int64_t end_ms,
                  std::vector<Sample>& out) const;
  Result<Ids> matching(const std::vector<LabelMatcher>& matchers) const;
  static bool has_samples(const Stored& series, int64_t start_ms, int64_t end_ms);

  const SeriesLimits limits_;
  int64_t now_ms_ = 0, swept_ms_ = INT64_MIN;
  std::unordered_map<Labels, Stored, LabelsHash> series_;
  std::vector<Entry*> by_id_;  // nullptr: the id is free
  Ids free_ids_;
  std::unordered_map<Alias, SeriesId, AliasHash> aliases_;
  std::vector<Alias> refused_;  // aliases of series there was no room for, by hash; empty until there is one
  std::map<std::string, std::map<std::string, Ids>> index_;  // label → value → series
  using BlockEnd = std::pair<int64_t, SeriesId>;
  /// The last time of each full block and its series. The earliest of a series belongs to its first block.
  std::priority_queue<BlockEnd, std::vector<BlockEnd>, std::greater<>> block_ends_;
  size_t bytes_ = 0, label_bytes_ = 0, disk_bytes_ = 0;
  uint64_t source_ = 0;
  std::unique_ptr<SeriesArchive> archive_;
  mutable Status archive_status_;
  SeriesId next_saved_ = 0;
  std::array<uint64_t, kSampleOutcomes.size()> samples_{};
};

}  // namespace weir::processor
