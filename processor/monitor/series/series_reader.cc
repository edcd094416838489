#include "processor/monitor/series/series_reader.h"

#include <re2/re2.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "processor/monitor/series/series_overlay.h"
#include "processor/monitor/series/series_twins.h"

namespace weir::processor {
namespace {

/// A matcher with its regular expression compiled.
class ValueTest {
 public:
  static Result<ValueTest> of(const LabelMatcher& matcher) {
    ValueTest test(matcher);
    if (matcher.kind != LabelMatcher::Kind::matches && matcher.kind != LabelMatcher::Kind::not_matches) return test;
    test.regex_ = std::make_unique<RE2>(matcher.value, RE2::Quiet);
    if (!test.regex_->ok())
      return Error(ErrorCode::invalid_request, "label matcher", matcher.value + ": " + test.regex_->error());
    return test;
  }
  bool operator()(std::string_view value) const {
    const bool same = regex_ ? RE2::FullMatch({value.data(), value.size()}, *regex_) : value == matcher_.value;
    return same == (matcher_.kind == LabelMatcher::Kind::equal || matcher_.kind == LabelMatcher::Kind::matches);
  }
  /// Grows with the time that one value may take.
  int cost() const { return regex_ ? regex_->ProgramSize() : 1; }
  const LabelMatcher& matcher() const { return matcher_; }
  /// Whether the series with the matcher's value are the only ones that differ from those without the label.
  bool is_lookup() const { return !regex_ && !matcher_.value.empty(); }

 private:
  explicit ValueTest(LabelMatcher matcher) : matcher_(std::move(matcher)) {}
  LabelMatcher matcher_;
  std::unique_ptr<RE2> regex_;
};

class TurnClock {
 public:
  /// `cost`: of all tests. Unless that is high, a look at the clock takes about as long as a piece of work.
  TurnClock(std::chrono::microseconds length, int64_t cost)
      : end_(std::chrono::steady_clock::now() + length), period_(cost > 500 ? 2 : 16) {}
  /// Asked before each small piece of work. Every turn does some.
  bool is_over() { return ++asked_ % period_ == 0 && std::chrono::steady_clock::now() >= end_; }

 private:
  const std::chrono::steady_clock::time_point end_;
  const unsigned period_;
  unsigned asked_ = 0;
};

/// The part of a selection that runs on the store's thread.
class SeriesSelection {
 public:
  SeriesSelection(std::vector<ValueTest> tests, SeriesFilter filter, bool by_writer, int64_t start_ms, int64_t end_ms)
      : tests_(std::move(tests)),
        filter_(std::move(filter)),
        by_writer_(by_writer),
        start_ms_(start_ms),
        end_ms_(end_ms) {}

  Status turn(const SeriesStore& store, TurnClock clock) {
    if (!created_) {
      created_ = store.created();
      fitting_.unite(store.index().all());
    }
    for (; next_test_ < tests_.size(); ++next_test_)
      if (!apply(tests_[next_test_], store.index(), clock)) return {};
    if (!ids_) ids_ = fitting_.ids();
    for (; next_id_ < ids_->size() && !clock.is_over(); ++next_id_) copy(store, (*ids_)[next_id_]);
    return {};
  }
  bool done() const { return ids_ && next_id_ == ids_->size(); }
  uint64_t created() const { return *created_; }
  std::vector<SelectedSeries> take() { return std::exchange(copies_, {}); }

 private:
  /// Narrows `fitting_`. Returns false if the turn is over before that is done.
  bool apply(const ValueTest& test, const LabelIndex& index, TurnClock& clock) {
    const LabelIndex::Values& values = index.values(test.matcher().name);
    // If series without the label fit, look up those that do not fit instead.
    const bool fits_without = test("");
    if (test.is_lookup()) {
      if (const auto found = values.find(test.matcher().value); found != values.end())
        others_.unite(found->second.series);
    } else if (next_value_.empty() && values.size() > fitting_.size()) {
      per_series_.push_back(&test);
      return true;
    } else {
      for (auto value = values.lower_bound(next_value_); value != values.end(); ++value) {
        if (clock.is_over()) {
          next_value_ = value->first;
          return false;
        }
        if (test(value->first) != fits_without) others_.unite(value->second.series);
      }
      next_value_.clear();
    }
    fits_without ? fitting_.subtract(std::exchange(others_, {})) : fitting_.intersect(std::exchange(others_, {}));
    return true;
  }

  void copy(const SeriesStore& store, SeriesId id) {
    const LabelIndex::Refs* labels = store.labels_of(id, *created_, start_ms_, end_ms_);
    const auto fits = [&](const ValueTest* t) { return (*t)(LabelIndex::value_of(*labels, t->matcher().name)); };
    if (!labels || !std::all_of(per_series_.begin(), per_series_.end(), fits)) return;
    Labels whole = LabelIndex::labels_of(*labels);
    const std::string_view topic = store.topic_of(id);
    const Standing standing = filter_ ? filter_(topic, whole, by_writer_) : Standing::pushed;
    if (standing != Standing::hidden) copies_.push_back({std::move(whole), id, std::string(topic), standing});
  }

  const std::vector<ValueTest> tests_;
  const SeriesFilter filter_;
  const bool by_writer_;
  const int64_t start_ms_, end_ms_;
  std::optional<uint64_t> created_;  // at the first turn
  size_t next_test_ = 0, next_id_ = 0;
  // The current test resumes at this value; it is empty before the test begins.
  std::string next_value_;
  SeriesSet fitting_, others_;                // the second: those that the present test sets apart
  std::vector<const ValueTest*> per_series_;  // their labels have more values than there are series left
  std::optional<std::vector<SeriesId>> ids_;
  std::vector<SelectedSeries> copies_;
};

/// Copies the compressed samples of some series on the store's thread, a limited amount in each turn.
struct SampleCopying {
  static constexpr size_t kTurnBytes = 2 << 20;

  Status turn(const SeriesStore& store, TurnClock clock) {
    incomplete_before_ms = std::max(incomplete_before_ms, store.incomplete_before(std::nullopt));
    for (size_t bytes = 0; next < ids.size() && bytes < kTurnBytes && !clock.is_over();) {
      SeriesStore::Packed& piece = pieces.emplace_back();
      if (store.labels_of(ids[next], created, times.start_ms, times.end_ms)) {
        TRY_ASSIGN(piece, store.copy(ids[next], times, from_ms, kTurnBytes));
        incomplete_before_ms = std::max(incomplete_before_ms, store.incomplete_before(ids[next]));
      }
      bytes += piece.bytes;
      from_ms = piece.more ? piece.blocks.back().last_ms() + 1 : INT64_MIN;
      next += !piece.more;
    }
    return {};
  }

  SampleTimes times;
  uint64_t created = 0;
  std::vector<SeriesId> ids{};
  size_t next = 0;
  int64_t from_ms = INT64_MIN;                // The next series is copied from this time on.
  std::vector<SeriesStore::Packed> pieces{};  // at least one for each series
  int64_t incomplete_before_ms = 0;
};

/// Appends the samples that are later than those in `out`.
Status unpack(const SeriesStore::Packed& packed, const SampleTimes& times, size_t samples_max,
              std::vector<Sample>& out) {
  const auto next_ms = [&] { return out.empty() ? INT64_MIN : out.back().time_ms + 1; };
  for (const SampleBlock& block : packed.blocks)
    if (out.size() <= samples_max) block.read(times, next_ms(), out);
  out.insert(out.end(), std::ranges::lower_bound(packed.recent, next_ms(), {}, &Sample::time_ms), packed.recent.end());
  return out.size() <= samples_max ? Status() : too_many_samples(samples_max);
}

}  // namespace

struct SeriesReader::Found {
  std::vector<SelectedSeries> series;  // by labels; those with equal ones have the same topic
  uint64_t created = 0;
  size_t bytes = 0;
};

Result<SeriesReader::Found> SeriesReader::search(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                                 int64_t end_ms) const {
  constexpr size_t kLabelCopyBytesMax = 512 << 20;  // the store holds each label once, and the result for each series
  std::vector<ValueTest> tests, writer_tests;       // kWriterLabel is known only at the end
  int64_t cost = 0;
  for (const LabelMatcher& m : matchers) {
    TRY_ASSIGN(ValueTest test, ValueTest::of(m));
    cost += test.cost();
    (m.name == kWriterLabel ? writer_tests : tests).push_back(std::move(test));
  }
  std::stable_partition(tests.begin(), tests.end(), [](const ValueTest& t) { return t.is_lookup(); });
  const auto fails_writer_test = [&](std::string_view writer) {
    return std::ranges::any_of(writer_tests, [&](const ValueTest& test) { return !test(writer); });
  };
  const bool by_writer = fails_writer_test("");
  const auto selection = std::make_shared<SeriesSelection>(std::move(tests), options_.filter, by_writer, start_ms,
                                                           end_ms);
  Found out;
  while (!selection->done()) {
    TRY(options_.visit([selection, length = options_.turn_length, cost](const SeriesStore& store) {
      return selection->turn(store, TurnClock(length, cost));
    }));
    for (SelectedSeries& copy : selection->take()) {
      set_label(copy.labels, kSourcesLabel, "");
      set_label(copy.labels, kWriterLabel, "");
      out.bytes += memory_bytes(copy.labels);
      out.series.push_back(std::move(copy));
    }
    if (out.bytes > kLabelCopyBytesMax)
      return Error(ErrorCode::invalid_request, "series",
                   "the labels of the series need more than 512 MiB; select fewer");
    if (options_.proceed) TRY(options_.proceed(out.bytes));
  }
  out.created = selection->created();
  separate_twins(out.series, by_writer);
  std::erase_if(out.series,
                [&](const SelectedSeries& s) { return fails_writer_test(label_value(s.labels, kWriterLabel)); });
  return out;
}

Status SeriesReader::each(const std::vector<LabelMatcher>& matchers, const SampleTimes& times, size_t samples_max,
                          const Take& take) const {
  TRY_ASSIGN(Found found, search(matchers, times.start_ms, times.end_ms));
  const auto copying = std::make_shared<SampleCopying>(SampleCopying{times, found.created});
  for (const SelectedSeries& copy : found.series) copying->ids.push_back(copy.id);
  Series series;
  std::vector<Sample> twins;  // These come from earlier series with the same labels.
  auto next = found.series.begin();
  do {
    TRY(options_.visit([copying, length = options_.turn_length](const SeriesStore& store) {
      return copying->turn(store, TurnClock(length, INT64_MAX));
    }));
    for (const SeriesStore::Packed& piece : std::exchange(copying->pieces, {})) {
      TRY(unpack(piece, times, samples_max, series.samples));
      if (piece.more) continue;
      series.labels = std::move(next++->labels);
      if (!twins.empty()) {
        unite_samples(twins, series.samples);
        series.samples = std::exchange(twins, {});
      }
      if (next != found.series.end() && next->labels == series.labels) twins.swap(series.samples);
      if (!series.samples.empty()) TRY(take(series));
      series.samples.clear();
    }
    if (options_.proceed) TRY(options_.proceed(found.bytes + series.samples.capacity() * sizeof(Sample)));
  } while (next != found.series.end());
  if (copying->incomplete_before_ms > times.start_ms)
    incomplete_before_ms_ = std::max(incomplete_before_ms_, copying->incomplete_before_ms);
  return {};
}

Result<std::vector<Labels>> SeriesReader::find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                               int64_t end_ms) const {
  TRY_ASSIGN(Found found, search(matchers, start_ms, end_ms));
  std::vector<Labels> out;
  out.reserve(found.series.size());
  for (SelectedSeries& copy : found.series)
    if (out.empty() || out.back() != copy.labels) out.push_back(std::move(copy.labels));
  return out;
}

}  // namespace weir::processor
