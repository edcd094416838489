#pragma once
#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "processor/monitor/series/label_index.h"
#include "processor/monitor/series/labels.h"
#include "processor/monitor/series/sample_block.h"
#include "processor/monitor/series/series_archive.h"

namespace weir::processor {

struct SeriesLimits {
  int64_t retention_ms = 24 * 3600 * 1000;
  size_t bytes_max = 256 << 20;  // samples, labels and index
  size_t disk_bytes_max = 1 << 30;
  size_t series_max = 200'000;  // that have not ended

  SeriesArchive::Limits on_disk() const { return {retention_ms, disk_bytes_max}; }
};

/// A sample of this metric is not kept, but stands for others. Its value is a time. Each series of the same source that
/// has its one other label, and whose latest sample has that time, has the same value again at the sample's time.
inline constexpr const char* kUnchangedSince = "weir_unchanged_since";

/// What happened to a sample.
enum class SampleOutcome : uint8_t {
  added,      // or it replaced one with the same time
  too_old,    // older than the retention, or too many later samples of its series came first
  too_new,    // too far ahead of the clock
  too_many,   // of a new series, but series_max are live, or their labels take up half of the memory; a metric has
              // half of that
  too_long,   // its series has too many or too long labels
  malformed,  // not a sample
  reserved,   // of a series that only a node may write
};
inline constexpr std::array<std::string_view, 7> kSampleOutcomes = {"added",    "too_old",   "too_new", "too_many",
                                                                    "too_long", "malformed", "reserved"};

/// Why a sample is not kept and what helps, as the rest of a sentence that begins with "it".
std::string_view refusal_text(SampleOutcome outcome);

/// Why samples that were kept are dropped before they are too old.
enum class HistoryCut : uint8_t { samples_full, labels_full, disk_failed, disk_full, count };

/// Live series, and how many of their size there is room for.
struct SeriesRoom {
  struct Part {
    size_t used = 0, limit = 1;
  };
  Part all, fullest_metric;
  std::string metric;
};

struct SeriesUsage {
  size_t series = 0, bytes = 0, disk_bytes = 0;
  std::array<uint64_t, kSampleOutcomes.size()> samples{};  // by outcome
  uint64_t replaced = 0;          // values that another one for the same series and time has overwritten
  std::string replaced_metric{};  // of the last of them
  std::string advice{};           // see SeriesStore::set_advice()
  /// By reason: the least age at which a sample was dropped; 0: none was.
  using Cuts = std::array<int64_t, static_cast<size_t>(HistoryCut::count)>;
  Cuts cut_at_age_ms{};
  int64_t oldest_ms = INT64_MAX;         // see SeriesStore::oldest_ms()
  std::set<std::string> full_columns{};  // the topics of jobs that have met SeriesStore::kColumnSeriesMax
  uint64_t count(SampleOutcome outcome) const { return samples[static_cast<size_t>(outcome)]; }
};

/// Samples, compressed in memory. When memory runs out, the oldest samples are dropped first. With an archive, they
/// stay on disk, where queries read them, and memory holds about a day at most. Lives on one thread. advance() tells it
/// the time.
///
/// A series is live until a stale marker ends it, or its samples stop. Only live ones count towards the limits. One
/// that has ended stays until its samples are too old, or its memory is needed for a new series.
class SeriesStore final : public SeriesSource {
 public:
  static constexpr size_t kLabelsMax = 64;           // per series
  static constexpr size_t kLabelBytesMax = 4096;     // names and values, per series
  static constexpr int64_t kFutureMs = 10 * 60'000;  // how far a sample may be ahead of the clock
  /// A sample may arrive after up to this many later ones of its series.
  static constexpr size_t kUnorderedMax = 16;
  /// Live series of one column of a job. A job with a row per user must leave room for the metrics of others.
  static constexpr size_t kColumnSeriesMax = 10'000;

  explicit SeriesStore(SeriesLimits limits) : limits_(limits) {}
  /// Whether a series may have these labels.
  static bool accepts(const Labels& labels);

  /// Sets the time and drops what is older than the retention. Must be called before the first sample.
  void advance(int64_t now_ms) { advance(now_ms, now_ms, now_ms); }
  /// The same while the time is in doubt. Samples are too old by its earliest value, and too new by its latest.
  void advance(int64_t now_ms, int64_t earliest_ms, int64_t latest_ms);

  /// Limits it further, to what the node can spare at present. Samples give way to `sample_bytes` at once, but keep
  /// half as much as the labels take. Labels stop growing at `label_bytes`.
  void fit_into(size_t sample_bytes, size_t label_bytes);
  size_t sample_bytes_max() const { return std::max(spare_sample_bytes_, label_bytes() / 2); }

  /// Whether the sample is refused because of its time, and therefore counted. Saves the work of finding its labels.
  bool refuse(const Sample& sample);
  bool is_too_old(int64_t time_ms) const { return refuse_time(time_ms) == SampleOutcome::too_old; }
  /// Counts samples that the caller has left out for that reason.
  void count_too_old(uint64_t samples) { samples_[static_cast<size_t>(SampleOutcome::too_old)] += samples; }

  /// The samples that follow come from this source, a number of the caller's choice. A series has one source.
  void read_from(uint64_t source) { source_ = source; }
  void name_source(uint64_t source, const std::string& topic) { topics_.try_emplace(source, topic); }
  /// Adds kWriterLabel if another source has a series with these labels. The second takes the source of a topic.
  void keep_apart(Labels& labels) const { keep_apart(labels, source_); }
  void keep_apart(Labels& labels, std::string_view topic) const;
  /// When the samples that follow have reached the cluster; see first_seen_ms().
  void arrive_at(int64_t time_ms) { arrived_ms_ = time_ms; }
  /// Whether the samples that follow may exceed the limits on series by an eighth. That room is for the nodes and jobs,
  /// so that senders cannot keep their series out.
  void use_reserve(bool used) { uses_reserve_ = used; }
  /// Forgets all series that came from a source.
  void forget_source(uint64_t source);
  /// Removes the samples in (after_ms, until_ms] from all series of the present source, so that others can take their
  /// place.
  void erase_samples(int64_t after_ms, int64_t until_ms);
  /// Whether the samples that follow are taken even if later ones of their series are compressed. That is slow.
  void allow_rewriting(bool allowed) { rewrites_ = allowed; }

  /// `labels` as in series.h, after keep_apart(). A new series is refused if its metric has, from this source,
  /// `metric_series_max` already; by default, the limits alone decide.
  SampleOutcome append(const Labels& labels, Sample sample, size_t metric_series_max = SIZE_MAX);

  /// Whether append() will keep a sample that is yet to come, and if not, why. If so, its series gets its room now. The
  /// samples of a series that are admitted together must be appended in the order of their times.
  SampleOutcome admit(const Labels& labels, Sample sample);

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
  SampleOutcome count_reserved() { return count(SampleOutcome::reserved); }
  /// Whether the samples that follow are meant to replace earlier ones, which then do not count as `replaced`.
  void expect_updates(bool expected) { updates_expected_ = expected; }
  /// What the operator should know about the records that were read.
  void set_advice(std::string text) { advice_ = std::move(text); }
  const std::string& advice() const { return advice_; }

  /// Precondition for these three: the index() has the series.
  /// Since when its metric has had live series. Unlike the times of samples, this is not the sender's choice.
  int64_t first_seen_ms(SeriesId id) const { return by_id_[id]->first_seen_ms; }
  Sample latest_of(SeriesId id) const { return by_id_[id]->latest; }
  /// Adds a stale marker, unless the series has ended or has a sample from that time on.
  void end_series(SeriesId id, int64_t time_ms);

  /// The latest sample of a series in [start_ms, end_ms].
  std::optional<Sample> last_sample(const Labels& labels, int64_t start_ms, int64_t end_ms) const;
  Status each(const std::vector<LabelMatcher>& matchers, const SampleTimes& times, size_t samples_max,
              const Take& take) const override;
  Result<std::vector<Labels>> find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                   int64_t end_ms) const override;

  SeriesUsage usage() const;
  /// The time of the oldest sample, as of the last minute; INT64_MAX if there is none.
  int64_t oldest_ms() const { return std::max(oldest_ms_, kept_from_ms()); }

  /// Samples before this time may have been dropped before they were too old.
  int64_t cut_before_ms() const { return cut_before_ms_; }
  void note_cut(int64_t before_ms) { cut_before_ms_ = std::max(cut_before_ms_, before_ms); }
  /// The times before which the store has not got all samples: of any series, and of those of a source.
  struct Missed {
    int64_t any_ms = 0;
    std::map<uint64_t, int64_t> by_source_ms;
  };
  void set_missed(Missed missed) { missed_ = std::move(missed); }
  /// Both together, for this series or any. 0 if only samples that are too old are missing.
  int64_t incomplete_before(std::optional<SeriesId> id) const;

  const std::array<uint64_t, kSampleOutcomes.size()>& outcomes() const { return samples_; }
  /// Looks at every metric.
  SeriesRoom room() const;

  /// For SeriesReader. Ids are used again, so a reader that pauses notes how many series had been created().
  const LabelIndex& index() const { return index_; }
  uint64_t created() const { return created_; }
  /// Null if the series is gone, is not among the first `created` ones, or cannot have samples in the range.
  const LabelIndex::Refs* labels_of(SeriesId id, uint64_t created, int64_t start_ms, int64_t end_ms) const;
  /// See name_source(). Precondition: labels_of() has found the series.
  std::string_view topic_of(SeriesId id) const;
  struct Packed {
    std::vector<SampleBlock> blocks;  // they may reach beyond the range
    std::vector<Sample> recent;
    size_t bytes = 0;   // of the blocks
    bool more = false;  // others follow the last block
  };
  /// Copies the samples at `times` from `from_ms` on, and stops soon after `bytes_max`. Errors: archive_status(),
  /// io_error.
  Result<Packed> copy(SeriesId id, const SampleTimes& times, int64_t from_ms, size_t bytes_max) const;

  /// From now on, save() copies series to this archive.
  void keep_in(std::unique_ptr<SeriesArchive> archive) { archive_ = std::move(archive); }
  /// Loads the series of the archive, and their latest blocks. Precondition: the store is empty. After an error, it is
  /// of no use. Calls `progressed` for each block.
  Status load(const std::function<void()>& progressed = [] {});
  /// Copies the next `series_max` series that have changed to the archive. Returns whether there are more. Whatever was
  /// appended before the first call of a round is in the archive after the last one.
  Result<bool> save(size_t series_max);
  /// Drops what the archive, if any, has beyond the limits. A round of saving ends with that.
  Status trim_archive();
  /// Gives up a round that is not finished.
  void begin_round() { next_saved_ = 0; }
  SeriesArchive* archive() { return archive_.get(); }
  /// The first damage that reading the archive has found. The caller has to abandon it then.
  const Status& archive_status() const { return archive_status_; }
  /// Continues in memory alone, without the samples that only the archive has.
  void abandon_archive();

 private:
  static constexpr size_t kRecentMax = 2 * kUnorderedMax;
  /// When room is short, a series ends as soon as queries no longer take its latest sample for its current value.
  static constexpr int64_t kQuietMs = 5 * 60'000;
  /// Blocks that the archive has stay in memory for this long, if there is room: rules and panels mostly read a day.
  static constexpr int64_t kInMemoryMs = 25 * 3'600'000;
  struct Stored {
    SeriesId id = 0;
    uint32_t cost = 0;         // bytes besides the blocks and the index; 0 while it is not listed
    uint32_t share = 0;        // of the memory of its metric: its cost when live, and the labels that it brought
    bool live = false;         // it is listed in `live_`, not in `ended_`
    bool changed = false;      // since it was copied to the archive
    bool stays_ahead = false;  // set_aside() has found that, and no sample has come since
    int64_t listed_ms = INT64_MIN;
    int64_t first_seen_ms = INT64_MAX;
    uint64_t serial = 0;  // how many were created before it
    uint64_t source = 0;  // read_from()
    uint64_t hash = 0;    // of its labels
    Alias alias;          // only while it is live
    LabelIndex::Refs labels;
    SeriesArchive::Extent archived;    // may include some of `blocks`
    std::vector<SampleBlock> blocks;   // full, in order of time
    SampleBlockWriter open;            // later samples
    std::vector<Sample> recent;        // still later ones, uncompressed, in order
    int64_t packed_to_ms = INT64_MIN;  // time of the last compressed sample
    Sample latest{INT64_MIN, 0};

    /// One without samples belongs to the source of its first.
    bool is_open_to(uint64_t writer) const { return source == writer || latest.time_ms == INT64_MIN; }
  };
  struct AliasHash {
    size_t operator()(const Alias& alias) const { return alias.low; }
  };
  struct MetricUsage {
    size_t series = 0, bytes = 0;  // of those that are live
    int64_t first_seen_ms = INT64_MAX;
    std::map<uint64_t, size_t> series_by_source{};
  };
  using ByTime = std::set<std::pair<int64_t, SeriesId>>;

  // series_store.cc: samples
  void keep_apart(Labels& labels, uint64_t source) const;
  Alias own_alias(const Alias& alias) const { return {alias.high, alias.low ^ source_}; }
  int64_t kept_from_ms() const { return earliest_ms_ - limits_.retention_ms; }
  std::optional<SampleOutcome> refuse_time(int64_t time_ms) const;
  SampleOutcome store(Stored& series, Sample sample, size_t metric_series_max);
  void repeat(const Label& label, double from_ms, int64_t to_ms);
  void insert(Stored& series, Sample sample);
  SampleOutcome count(SampleOutcome outcome);
  void pack(Stored& series, size_t count);
  void close_block(Stored& series);
  void add_block(Stored& series, SampleBlock block);
  void drop_first_block(Stored& series);
  void drop_last_block(Stored& series);
  void keep_to_budget();
  void count_cut(HistoryCut reason, int64_t last_ms);
  size_t label_bytes() const { return series_bytes_ + index_.bytes(); }
  size_t bytes() const { return label_bytes() + block_bytes_; }

  // series_store_room.cc: which series there are
  static size_t cost_of(size_t labels, size_t recent);
  size_t with_reserve(size_t limit) const { return uses_reserve_ ? limit + limit / 8 : limit; }
  Stored* find_series(const Labels& labels) const;
  Stored* create_live(const Labels& labels, int64_t time_ms, size_t metric_series_max);
  Stored& create(const Labels& labels, size_t share);
  bool revive(Stored& series, int64_t time_ms, size_t metric_series_max);
  bool has_place(std::string_view metric, size_t share, size_t metric_series_max);
  bool free_label_bytes(size_t bytes, const Stored* keep);
  Stored* first_to_give_way(const Stored* keep) const;
  void set_source(Stored& series, uint64_t source);
  void end_quiet(int64_t before_ms);
  void list(Stored& series, bool live, int64_t time_ms);
  void unlist(Stored& series);
  void note_first_sample(Stored& series);
  void remove(Stored& series);
  Alias refusal_of(const Alias& alias) const { return {alias.high + changes_, alias.low}; }

  // series_store_archive.cc
  void evict_first_block(Stored& series);
  int64_t archived_from_ms(const Stored& series) const;
  Status archive_series(Stored& series);

  // series_store_rewrite.cc
  std::optional<std::vector<Sample>> tail_from(const Stored& series, int64_t from_ms, size_t bytes_max) const;
  SampleOutcome insert_among_packed(Stored& series, Sample sample);
  Status replace_tail(Stored& series, int64_t first_ms, std::span<const Sample> samples);
  Status unpack_from(Stored& series, int64_t first_ms);

  // series_store_clock.cc
  void make_way(Stored& series, int64_t time_ms);
  bool set_aside(Stored& series);
  void bring_back(Stored& series, int64_t time_ms);
  void forget_set_aside(SeriesId id);

  const SeriesLimits limits_;
  size_t spare_sample_bytes_ = SIZE_MAX, spare_label_bytes_ = SIZE_MAX;  // see fit_into()
  int64_t now_ms_ = 0, earliest_ms_ = 0, latest_ms_ = 0, swept_ms_ = INT64_MIN, arrived_ms_ = 0;
  LabelIndex index_;
  std::vector<std::unique_ptr<Stored>> by_id_;  // null: the id is free
  std::vector<SeriesId> free_ids_;
  std::unordered_multimap<uint64_t, Stored*> by_hash_;
  std::unordered_map<Alias, Stored*, AliasHash> aliases_;
  /// By the time of the latest sample. That of a live series is only brought up to date when it is the earliest.
  ByTime live_, ended_;
  std::map<std::string, MetricUsage, std::less<>> metrics_;
  std::vector<Alias> refused_;  // refusal_of() series that there was no room for, by hash; empty until there is one
  uint64_t changes_ = 0;        // after which there may be room
  ByTime first_blocks_;         // by the last time of the first block of each series
  size_t block_bytes_ = 0, series_bytes_ = 0;
  int64_t oldest_ms_ = INT64_MAX, cut_before_ms_ = 0;
  Missed missed_;
  std::map<SeriesId, SampleBlock> set_aside_;  // samples that lay ahead when the clock had gone back
  uint64_t samples_set_aside_ = 0;
  uint64_t source_ = 0, created_ = 0;
  std::map<uint64_t, std::string> topics_;       // by source
  std::map<uint64_t, size_t> series_of_source_;  // live or ended
  std::unique_ptr<SeriesArchive> archive_;
  mutable Status archive_status_;
  SeriesId next_saved_ = 0;
  std::array<uint64_t, kSampleOutcomes.size()> samples_{};
  SeriesUsage::Cuts cut_at_age_ms_{};
  uint64_t replaced_ = 0;
  bool updates_expected_ = false, uses_reserve_ = false, rewrites_ = false;
  std::string replaced_metric_, advice_;
  std::set<uint64_t> full_columns_;  // sources
};

}  // namespace weir::processor
