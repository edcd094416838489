#pragma once
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "processor/monitor/alert/evaluation.h"

namespace weir::processor::alert {

/// Recognises the series of a rule among the stored ones: they have its labels, and samples at its times.
struct SeriesPattern {
  Labels labels;  // with the metric's name
  int64_t interval_ms = 0, offset_ms = 0;
  int64_t until_ms = 0;  // for a rule that was removed: when its last samples no longer count

  template <class V>
  void fields(V& v) {
    v.field("labels", labels);
    v.field("interval_ms", interval_ms);
    v.field("offset_ms", offset_ms);
    v.field("until_ms", until_ms);
  }
};

/// The series that rules write. Several rules may own the same series; it gets a stale marker when the last of them
/// stops returning it. The newest samples are kept here, so that rules read them before they come back from the topic.
class RecordedSeries {
 public:
  using Owner = uint64_t;

  /// Takes all series that a rule has at this time, with one sample each, and ends its others. With a `repeat_ms`, a
  /// value that has not changed is written only once in that period. `sources` become their kSourcesLabel.
  void update(Owner owner, std::vector<Series> series, int64_t time_ms, int64_t repeat_ms = 0,
              const std::string& sources = "");
  /// The rule no longer exists.
  void end(Owner owner, int64_t time_ms);
  /// Looks up the series that another node has written and not ended. Each goes to all owners whose pattern fits.
  void adopt(const std::vector<std::pair<Owner, SeriesPattern>>& owners, int64_t now, Expressions& expressions);
  /// Forgets the samples that lie ahead.
  void pull_back(int64_t now);
  /// The samples and markers since the last call, in order. The caller stores them.
  std::vector<Series> take_unwritten(int64_t now);

  /// Whether a reader gets a series with these sources; null: it gets all.
  using Filter = std::function<bool(const std::string& sources, const Labels& labels)>;
  /// The series of `stored`, with the samples that are kept here.
  class Over final : public SeriesSource {
   public:
    Over(const RecordedSeries& recorded, const SeriesSource& stored, Filter filter = nullptr)
        : recorded_(recorded), stored_(stored), filter_(std::move(filter)) {}
    Status each(const std::vector<LabelMatcher>& matchers, const SampleTimes& times, size_t samples_max,
                const Take& take) const override;
    Result<std::vector<Labels>> find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                     int64_t end_ms) const override;

   private:
    const RecordedSeries& recorded_;
    const SeriesSource& stored_;
    const Filter filter_;
  };

 private:
  struct Entry {
    std::vector<Owner> owners;    // none: it has ended
    std::vector<Sample> recent;   // by time
    int64_t last_ms = INT64_MIN;  // This is the time of the latest sample, which may be another node's.
    uint64_t update = 0;          // the last one that had it
    std::string sources;          // Its labels and `recent` were computed from these.
  };
  using Metric = std::map<Labels, Entry>;

  Metric::iterator entry(Labels labels);
  void add(Metric::iterator series, Sample sample);
  void release(Owner owner, Metric::iterator series, int64_t time_ms);
  bool knows(const Labels& labels, int64_t time_ms) const;
  Result<std::vector<Series>> select(const std::vector<LabelMatcher>& matchers, int64_t start_ms, int64_t end_ms,
                                     const Filter& filter) const;

  std::map<std::string, Metric, std::less<>> metrics_;
  std::map<Owner, std::vector<Metric::iterator>> owned_;
  std::vector<Series> unwritten_;
  uint64_t updates_ = 0;
  int64_t swept_ms_ = 0;
};

}  // namespace weir::processor::alert
