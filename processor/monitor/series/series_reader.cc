#include "processor/monitor/series/series_reader.h"

#include <re2/re2.h>

#include <algorithm>
#include <iterator>
#include <memory>
#include <utility>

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
  struct Copy {
    Labels labels;
    SeriesStore::Packed samples;
  };
  SeriesSelection(std::vector<ValueTest> tests, SeriesFilter filter, int64_t start_ms, int64_t end_ms,
                  bool with_samples)
      : tests_(std::move(tests)),
        filter_(std::move(filter)),
        start_ms_(start_ms),
        end_ms_(end_ms),
        with_samples_(with_samples) {}

  Status turn(const SeriesStore& store, TurnClock clock) {
    if (!created_) {
      created_ = store.created();
      fitting_.unite(store.index().all());
    }
    for (; next_test_ < tests_.size(); ++next_test_)
      if (!apply(tests_[next_test_], store.index(), clock)) return {};
    if (!ids_) ids_ = fitting_.ids();
    for (; next_id_ < ids_->size() && !clock.is_over(); ++next_id_) TRY(copy(store, (*ids_)[next_id_]));
    return {};
  }
  bool done() const { return ids_ && next_id_ == ids_->size(); }
  std::vector<Copy> take() { return std::exchange(copies_, {}); }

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
        if (clock.is_over()) return next_value_ = value->first, false;
        if (test(value->first) != fits_without) others_.unite(value->second.series);
      }
      next_value_.clear();
    }
    fits_without ? fitting_.subtract(std::exchange(others_, {})) : fitting_.intersect(std::exchange(others_, {}));
    return true;
  }

  Status copy(const SeriesStore& store, SeriesId id) {
    const LabelIndex::Refs* labels = store.labels_of(id, *created_, start_ms_, end_ms_);
    const auto fits = [&](const ValueTest* t) { return (*t)(LabelIndex::value_of(*labels, t->matcher().name)); };
    if (!labels || !std::all_of(per_series_.begin(), per_series_.end(), fits)) return {};
    Labels whole = LabelIndex::labels_of(*labels);
    if (filter_ && !filter_(store.topic_of(id), whole)) return {};
    copies_.push_back({std::move(whole), {}});
    return with_samples_ ? store.copy(id, start_ms_, end_ms_, copies_.back().samples) : Status();
  }

  const std::vector<ValueTest> tests_;
  const SeriesFilter filter_;
  const int64_t start_ms_, end_ms_;
  const bool with_samples_;
  std::optional<uint64_t> created_;  // at the first turn
  size_t next_test_ = 0, next_id_ = 0;
  std::string next_value_;                    // of the present test; empty: it has not begun
  SeriesSet fitting_, others_;                // the second: those that the present test sets apart
  std::vector<const ValueTest*> per_series_;  // their labels have more values than there are series left
  std::optional<std::vector<SeriesId>> ids_;
  std::vector<Copy> copies_;
};

std::vector<Sample> unpack(SeriesStore::Packed packed, int64_t start_ms, int64_t end_ms) {
  if (packed.blocks.empty()) return std::move(packed.recent);
  std::vector<Sample> out;
  size_t most = packed.recent.size();
  for (const SampleBlock& b : packed.blocks) most += b.count();
  out.reserve(most);
  for (const SampleBlock& b : packed.blocks) b.read(start_ms, end_ms, out);
  out.insert(out.end(), packed.recent.begin(), packed.recent.end());
  if (out.size() < most / 2) out.shrink_to_fit();
  return out;
}

/// `sorted` is by labels.
std::vector<Series> unite_equal_series(std::vector<Series> sorted) {
  std::vector<Series> out;
  for (Series& series : sorted) {
    if (out.empty() || out.back().labels != series.labels) {
      out.push_back(std::move(series));
      continue;
    }
    std::vector<Sample> both;
    std::ranges::set_union(out.back().samples, series.samples, std::back_inserter(both), {}, &Sample::time_ms,
                           &Sample::time_ms);
    out.back().samples = std::move(both);
  }
  return out;
}

}  // namespace

Result<std::vector<Series>> SeriesReader::read(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                               int64_t end_ms, std::optional<size_t> samples_max) const {
  constexpr size_t kProceedBytes = 1 << 20;
  constexpr size_t kLabelCopyBytesMax = 512 << 20;  // the store holds each label once, and the result for each series
  std::vector<ValueTest> tests;
  int64_t cost = 0;
  for (const LabelMatcher& m : matchers) {
    TRY_ASSIGN(ValueTest test, ValueTest::of(m));
    cost += test.cost();
    tests.push_back(std::move(test));
  }
  std::stable_partition(tests.begin(), tests.end(), [](const ValueTest& t) { return t.is_lookup(); });
  const auto selection = std::make_shared<SeriesSelection>(std::move(tests), options_.filter, start_ms, end_ms,
                                                           samples_max.has_value());
  std::vector<Series> out;
  size_t samples = 0, label_bytes = 0, told_bytes = 0;
  bool kept_apart = false;
  while (!selection->done()) {
    TRY(options_.visit([selection, length = options_.turn_length, cost](const SeriesStore& store) {
      return selection->turn(store, TurnClock(length, cost));
    }));
    for (SeriesSelection::Copy& copy : selection->take()) {
      Series found{std::move(copy.labels), unpack(std::move(copy.samples), start_ms, end_ms)};
      if (samples_max && found.samples.empty()) continue;
      if (!label_value(found.labels, kSourcesLabel).empty()) {
        set_label(found.labels, kSourcesLabel, "");
        kept_apart = true;
      }
      samples += found.samples.size();
      if (samples > samples_max.value_or(0))
        return Error(ErrorCode::limit_reached, "series",
                     "the query needs more than " + std::to_string(*samples_max) +
                         " samples; ask for fewer series or a shorter time");
      label_bytes += memory_bytes(found.labels);
      if (label_bytes > kLabelCopyBytesMax)
        return Error(ErrorCode::invalid_request, "series",
                     "the labels of the series need more than 512 MiB; select fewer");
      const size_t bytes = samples * sizeof(Sample) + label_bytes;
      if (options_.proceed && bytes >= told_bytes + kProceedBytes) TRY(options_.proceed(told_bytes = bytes));
      out.push_back(std::move(found));
    }
  }
  std::sort(out.begin(), out.end(), [](const Series& a, const Series& b) { return a.labels < b.labels; });
  if (kept_apart) return unite_equal_series(std::move(out));
  return out;
}

Result<std::vector<Series>> SeriesReader::select(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                                 int64_t end_ms, size_t samples_max) const {
  return read(matchers, start_ms, end_ms, samples_max);
}

Result<std::vector<Labels>> SeriesReader::find(const std::vector<LabelMatcher>& matchers, int64_t start_ms,
                                               int64_t end_ms) const {
  TRY_ASSIGN(std::vector<Series> found, read(matchers, start_ms, end_ms, std::nullopt));
  std::vector<Labels> out;
  out.reserve(found.size());
  for (Series& series : found) out.push_back(std::move(series.labels));
  return out;
}

}  // namespace weir::processor
