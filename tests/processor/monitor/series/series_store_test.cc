#include "processor/monitor/series/series_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "base/util/rng.h"
#include "processor/monitor/series/series_reader.h"
#include "tests/promql/series_list.h"

namespace weir::processor {

bool operator==(const Sample& a, const Sample& b) { return a.time_ms == b.time_ms && a.value == b.value; }
std::ostream& operator<<(std::ostream& out, const Sample& s) { return out << s.value << " at " << s.time_ms; }

namespace series_store_test {

using Kind = LabelMatcher::Kind;
using Outcome = SampleOutcome;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr int64_t kNow = 1'700'000'000'000, kHour = 3600'000, kStep = 10'000;

/// Sorted, with the name: {"up", "job", "api"}.
Labels labels_of(const std::string& name, const std::vector<Label>& others = {}) {
  Labels labels = others;
  labels.push_back({kMetricName, name});
  std::sort(labels.begin(), labels.end());
  return labels;
}

std::vector<Series> all(const SeriesStore& store, const std::vector<LabelMatcher>& matchers = {}) {
  return *store.select(matchers, INT64_MIN, INT64_MAX, SIZE_MAX);
}

/// The label `n` of the series that fit.
std::vector<std::string> fitting(const SeriesStore& store, const std::vector<LabelMatcher>& matchers) {
  std::vector<std::string> out;
  const std::vector<Labels> found = *store.find(matchers, INT64_MIN, INT64_MAX);
  for (const Labels& labels : found)
    for (const Label& l : labels)
      if (l.name == "n") out.push_back(l.value);
  return out;
}

TEST(SeriesStore, GivesWayWhenTheNodeIsShortOfMemory) {
  SeriesStore store({});
  store.advance(kNow);
  SplitMix64 random(1);
  for (int64_t i = 8000; i > 0; --i)
    store.append(labels_of("old"), {kNow - i * kStep, static_cast<double>(random.next())});
  const size_t before = store.usage().bytes;
  store.fit_into(8 << 10, 0);
  EXPECT_LT(store.usage().bytes, before / 4);
  EXPECT_EQ(store.append(labels_of("old"), {kNow, 1}), Outcome::added);
  EXPECT_EQ(store.append(labels_of("new"), {kNow, 1}), Outcome::too_many);
  store.fit_into(8 << 10, SIZE_MAX);
  EXPECT_EQ(store.append(labels_of("new"), {kNow, 1}), Outcome::added);
}

TEST(SeriesStore, ReturnsSamplesOfALongTimeInOrder) {
  SeriesStore store({});
  const Labels up = labels_of("up");
  for (int i = 0; i < 3000; ++i) {
    store.advance(kNow + i * kStep);
    ASSERT_EQ(store.append(up, {kNow + i * kStep, i * 0.5}), Outcome::added);
  }
  const std::vector<Series> found = all(store);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_EQ(found[0].labels, up);
  ASSERT_EQ(found[0].samples.size(), 3000u);
  for (int i = 0; i < 3000; ++i)
    ASSERT_EQ(found[0].samples[static_cast<size_t>(i)], (Sample{kNow + i * kStep, i * 0.5}));
  EXPECT_THAT(store.select({}, kNow + 10 * kStep, kNow + 11 * kStep, 2).value()[0].samples,
              ElementsAre(Sample{kNow + 10 * kStep, 5}, Sample{kNow + 11 * kStep, 5.5}));
}

TEST(SeriesStore, PutsLateSamplesInOrderAndReplacesThoseOfTheSameTime) {
  SeriesStore store({});
  store.advance(kNow);
  const Labels up = labels_of("up");
  for (int64_t time : {1, 4, 2, 3, 2}) store.append(up, {kNow + time, static_cast<double>(time)});
  store.append(up, {kNow + 3, 33});
  EXPECT_THAT(all(store)[0].samples,
              ElementsAre(Sample{kNow + 1, 1}, Sample{kNow + 2, 2}, Sample{kNow + 3, 33}, Sample{kNow + 4, 4}));
}

TEST(SeriesStore, RefusesAndCountsSamplesOutsideOfItsTime) {
  SeriesStore store({.retention_ms = kHour});
  store.advance(kNow);
  const Labels up = labels_of("up");
  EXPECT_EQ(store.append(up, {kNow - kHour - 1, 1}), Outcome::too_old);
  EXPECT_EQ(store.append(up, {kNow + SeriesStore::kFutureMs + 1, 1}), Outcome::too_new);
  EXPECT_EQ(store.usage().series, 0u);
  for (int i = 0; i < 100; ++i) store.append(up, {kNow + i, 1});
  EXPECT_EQ(store.append(up, {kNow - 1, 1}), Outcome::too_old);
  EXPECT_EQ(store.usage().count(Outcome::too_old), 2u);
  EXPECT_EQ(store.usage().count(Outcome::too_new), 1u);
  EXPECT_EQ(all(store)[0].samples.size(), 100u);
}

TEST(SeriesStore, FindsSeriesByTheirLabels) {
  SeriesStore store({});
  store.advance(kNow);
  store.append(labels_of("m", {{"n", "1"}, {"job", "api"}, {"zone", "a"}}), {kNow, 1});
  store.append(labels_of("m", {{"n", "2"}, {"job", "api"}}), {kNow, 1});
  store.append(labels_of("m", {{"n", "3"}, {"job", "web"}, {"zone", "b"}}), {kNow, 1});
  store.append(labels_of("other", {{"n", "4"}, {"job", "web"}, {"zone", "a"}}), {kNow, 1});
  const LabelMatcher m{kMetricName, Kind::equal, "m"};
  EXPECT_THAT(fitting(store, {}), ElementsAre("1", "2", "3", "4"));
  EXPECT_THAT(fitting(store, {m}), ElementsAre("1", "2", "3"));
  EXPECT_THAT(fitting(store, {m, {"job", Kind::equal, "api"}}), ElementsAre("1", "2"));
  EXPECT_THAT(fitting(store, {m, {"zone", Kind::equal, ""}}), ElementsAre("2"));
  EXPECT_THAT(fitting(store, {m, {"zone", Kind::not_equal, ""}}), ElementsAre("1", "3"));
  EXPECT_THAT(fitting(store, {m, {"zone", Kind::not_equal, "a"}}), ElementsAre("2", "3"));
  EXPECT_THAT(fitting(store, {{"zone", Kind::matches, "a|x"}}), ElementsAre("1", "4"));
  EXPECT_THAT(fitting(store, {{"zone", Kind::matches, "a?"}}), ElementsAre("1", "2", "4"));
  EXPECT_THAT(fitting(store, {{"zone", Kind::not_matches, "a"}}), ElementsAre("2", "3"));
  EXPECT_THAT(fitting(store, {{"job", Kind::matches, "ap"}}), IsEmpty());
  EXPECT_THAT(fitting(store, {{"job", Kind::equal, "none"}}), IsEmpty());
  EXPECT_THAT(fitting(store, {{"none", Kind::not_equal, "x"}}), ElementsAre("1", "2", "3", "4"));
  EXPECT_THAT(*store.find({}, kNow + 1, kNow + 2), IsEmpty());
  EXPECT_EQ(store.find({{"job", Kind::matches, "("}}, 0, kNow).code(), ErrorCode::invalid_request);
}

TEST(SeriesStore, RefusesAQueryForTooManySamples) {
  SeriesStore store({});
  store.advance(kNow);
  for (int i = 0; i < 5; ++i) store.append(labels_of("up"), {kNow + i, 1});
  EXPECT_EQ(store.select({}, 0, kNow + 9, 4).code(), ErrorCode::limit_reached);
  EXPECT_TRUE(store.select({}, 0, kNow + 9, 5));
}

TEST(SeriesStore, ForgetsWhatIsOlderThanTheRetention) {
  SeriesStore store({.retention_ms = 2 * kHour});
  const Labels old = labels_of("old"), steady = labels_of("steady");
  for (int64_t t = kNow; t < kNow + 12 * kHour; t += kStep) {
    store.advance(t);
    if (t < kNow + kHour) store.append(old, {t, 1});
    store.append(steady, {t, 1});
  }
  const std::vector<Series> left = all(store);
  ASSERT_EQ(left.size(), 1u);
  EXPECT_EQ(left[0].labels, steady);
  // A block goes as a whole.
  EXPECT_GE(left[0].samples.size(), static_cast<size_t>(2 * kHour / kStep));
  EXPECT_LE(left[0].samples.size(), static_cast<size_t>(4 * kHour / kStep));
  EXPECT_THAT(*store.find({{kMetricName, Kind::equal, "old"}}, 0, INT64_MAX), IsEmpty());
}

TEST(SeriesStore, StaysWithinItsMemoryAndKeepsTheNewestSamples) {
  constexpr size_t kBudget = 1 << 20;
  SeriesStore store({.bytes_max = kBudget});
  SplitMix64 random(1);
  std::vector<Labels> series;
  for (int s = 0; s < 50; ++s) series.push_back(labels_of("m", {{"n", std::to_string(s)}}));
  int64_t t = kNow;
  for (int i = 0; i < 8000; ++i, t += kStep) {
    store.advance(t);
    for (const Labels& labels : series) store.append(labels, {t, static_cast<double>(random.next())});
    ASSERT_LE(store.usage().bytes, kBudget);
  }
  const std::vector<Series> left = all(store);
  ASSERT_EQ(left.size(), series.size());
  for (const Series& s : left) {
    EXPECT_EQ(s.samples.back().time_ms, t - kStep);
    EXPECT_GT(s.samples.size(), 1000u);
  }
}

TEST(SeriesStore, RefusesNewSeriesAtItsLimits) {
  SeriesStore few({.series_max = 2});
  few.advance(kNow);
  EXPECT_EQ(few.append(labels_of("a"), {kNow, 1}), Outcome::added);
  EXPECT_EQ(few.append(labels_of("b"), {kNow, 1}), Outcome::added);
  EXPECT_EQ(few.append(labels_of("c"), {kNow, 1}), Outcome::too_many);
  EXPECT_EQ(few.append(labels_of("a"), {kNow + 1, 1}), Outcome::added);
  EXPECT_EQ(few.append(labels_of("a", {{"x", std::string(SeriesStore::kLabelBytesMax, 'x')}}), {kNow, 1}),
            Outcome::too_long);
  EXPECT_EQ(few.usage().count(Outcome::too_many), 1u);
  // What was refused is known by its alias, until there is room again.
  const SeriesStore::Alias alias{1, 2};
  few.remember(alias, labels_of("c"), Outcome::too_many);
  EXPECT_EQ(few.append(alias, {kNow, 1}), Outcome::too_many);
  few.advance(kNow + SeriesLimits{}.retention_ms + 3'600'000);
  EXPECT_EQ(few.append(alias, {kNow, 1}), std::nullopt);

  SeriesStore small({.bytes_max = 1 << 20});
  small.advance(kNow);
  for (int i = 0; i < 10'000; ++i) small.append(labels_of("m", {{"n", std::to_string(i)}}), {kNow, 1});
  EXPECT_LE(small.usage().bytes, size_t{1} << 20);
  EXPECT_GT(small.usage().count(Outcome::too_many), 0u);
  EXPECT_EQ(small.append(labels_of("other"), {kNow, 1}), Outcome::added) << "one metric leaves room for others";
}

TEST(SeriesStore, UsesTheSpaceOfSeriesThatEnded) {
  SeriesStore store({.retention_ms = kHour, .series_max = 200});  // one metric gets half
  for (int round = 0; round < 10; ++round) {
    const int64_t t = kNow + round * 2 * kHour;
    store.advance(t);
    for (int i = 0; i < 100; ++i) {
      const std::string n = std::to_string(round) + "/" + std::to_string(i);
      ASSERT_EQ(store.append(labels_of("m", {{"n", n}}), {t, 1}), Outcome::added) << n;
    }
    EXPECT_EQ(fitting(store, {{"n", Kind::matches, std::to_string(round) + "/.*"}}).size(), 100u);
    EXPECT_EQ(fitting(store, {}).size(), 100u);
  }
  store.advance(kNow + 100 * kHour);
  EXPECT_EQ(store.usage().bytes, 0u);
}

const double kStale = std::bit_cast<double>(kStaleBits);

Labels pod(int number) { return labels_of("m", {{"job", "kubelet"}, {"n", std::to_string(number)}}); }

TEST(SeriesStore, ASeriesThatAMarkerEndsLeavesItsPlaceAndKeepsItsSamples) {
  SeriesStore store({.series_max = 20});
  store.advance(kNow);
  for (int i = 0; i < 10; ++i) ASSERT_EQ(store.append(pod(i), {kNow, 1}), Outcome::added);
  for (int i = 10; i < 1000; ++i) {
    ASSERT_EQ(store.append(pod(i), {kNow + i, 1}), Outcome::too_many);
    ASSERT_EQ(store.append(pod(i - 10), {kNow + i, kStale}), Outcome::added);
    ASSERT_EQ(store.append(pod(i), {kNow + i, 1}), Outcome::added);
  }
  EXPECT_EQ(all(store).size(), 1000u);
  EXPECT_EQ(store.append(pod(0), {kNow + 1000, 2}), Outcome::too_many) << "one that comes back needs a place again";
  store.append(pod(999), {kNow + 1000, kStale});
  EXPECT_EQ(store.append(pod(0), {kNow + 1000, 2}), Outcome::added);
  EXPECT_EQ(all(store, {{"n", Kind::equal, "0"}})[0].samples.size(), 3u);
}

TEST(SeriesStore, ChurnNeverKeepsNewSeriesOut) {
  constexpr size_t kBudget = 1 << 20;
  constexpr int kPods = 10'000;
  for (const bool markers : {true, false}) {
    SeriesStore store({.bytes_max = kBudget});
    store.advance(kNow);
    ASSERT_EQ(store.append(labels_of("steady"), {kNow, 1}), Outcome::added);
    for (int i = 0; i < kPods; ++i) {
      ASSERT_EQ(store.append(pod(i), {kNow - 3 * kHour + i, 1}), Outcome::added) << i;
      if (markers) store.append(pod(i), {kNow - 3 * kHour + i + 1, kStale});
      ASSERT_LE(store.usage().bytes, kBudget);
    }
    EXPECT_EQ(store.append(pod(kPods), {kNow, 1}), Outcome::added);
    // Those that ended first have made room.
    const std::vector<std::string> left = fitting(store, {});
    EXPECT_GT(left.size(), 500u);
    for (const std::string& n : left) EXPECT_GT(std::stoul(n), kPods - left.size());
    EXPECT_EQ(all(store, {{kMetricName, Kind::equal, "steady"}}).size(), 1u);
    store.advance(kNow + 100 * kHour);
    EXPECT_EQ(store.usage().bytes, 0u);
  }
}

TEST(SeriesStore, KeepsWhatItHasAdmitted) {
  SeriesStore store({.retention_ms = kHour, .series_max = 6});
  store.advance(kNow);
  EXPECT_EQ(store.admit(pod(0), {kNow - 2 * kHour, 1}), Outcome::too_old);
  EXPECT_EQ(store.admit(pod(0), {kNow + kHour, 1}), Outcome::too_new);
  EXPECT_EQ(store.admit(labels_of(std::string(5000, 'x')), {kNow, 1}), Outcome::too_long);
  SplitMix64 random(3);
  std::map<Outcome, int> seen;
  for (int request = 0; request < 500; ++request) {
    std::vector<std::pair<Labels, Sample>> admitted;
    const int64_t first_ms = kNow + request * 10 - static_cast<int64_t>(random.below(200));
    for (int64_t i = 0; i < 60; ++i) {
      const Labels labels = pod(static_cast<int>(random.below(5)));
      const Sample sample{first_ms + i, 1};
      const Outcome outcome = store.admit(labels, sample);
      ++seen[outcome];
      if (outcome == Outcome::added) admitted.emplace_back(labels, sample);
    }
    for (const auto& [labels, sample] : admitted) ASSERT_EQ(store.append(labels, sample), Outcome::added) << request;
  }
  for (const Outcome outcome : {Outcome::added, Outcome::too_old, Outcome::too_many}) EXPECT_GT(seen[outcome], 100);
}

TEST(SeriesReader, FindsInShortTurnsWhatAPlainSearchFinds) {
  SplitMix64 random(7);
  const auto pick = [&](size_t below) { return std::to_string(random.below(below)); };
  SeriesStore store({});
  store.advance(kNow);
  std::vector<Series> plain;
  for (int i = 0; i < 400; ++i) {
    Labels labels = labels_of("m" + pick(3), {{"n", std::to_string(i)}, {"a", pick(40)}});
    if (random.below(2) == 0) set_label(labels, "b", pick(4));
    store.append(labels, {kNow + i, 1});
    plain.push_back({labels, {{kNow + i, 1}}});
  }
  const promql::SeriesList list(plain);
  size_t turns = 0, found = 0;
  const SeriesReader reader({[&](const SeriesReader::Turn& turn) { return ++turns, turn(store); }, {}, {}});
  constexpr size_t kRounds = 200;
  for (size_t round = 0; round < kRounds; ++round) {
    std::vector<LabelMatcher> matchers;
    for (uint64_t n = random.below(4); n > 0; --n) {
      const std::string values[] = {"", pick(4), "m" + pick(3), pick(4) + ".*", ".*" + pick(9), "|" + pick(4), ".+"};
      const char* names[] = {kMetricName, "n", "a", "b", "none"};
      matchers.push_back({names[random.below(5)], static_cast<Kind>(random.below(4)), values[random.below(7)]});
    }
    const int64_t start_ms = kNow + static_cast<int64_t>(random.below(380));
    const std::vector<Labels> want = *list.find(matchers, start_ms, start_ms + 50);
    ASSERT_TRUE(*reader.find(matchers, start_ms, start_ms + 50) == want) << round;
    found += want.size();
  }
  EXPECT_GT(found, 10 * kRounds);
  EXPECT_GT(turns, 5 * kRounds);
}

TEST(SeriesReader, DoesNotTakeANewSeriesForTheOneWhoseIdItHas) {
  for (const int replaced_after : {1, 20}) {  // while it searches, and while it copies
    SeriesStore store({});
    store.advance(kNow);
    store.read_from(1);
    for (int i = 0; i < 100; ++i) store.append(pod(i), {kNow, 1});
    int turns = 0;
    const auto visit = [&](const SeriesReader::Turn& turn) {
      Status status = turn(store);
      if (++turns != replaced_after) return status;
      store.forget_source(1);
      for (int i = 0; i < 100; ++i) store.append(labels_of("other", {{"n", std::to_string(i)}}), {kNow, 2});
      return status;
    };
    const auto found = SeriesReader({visit, {}, {}}).select({{kMetricName, Kind::equal, "m"}}, 0, kNow, SIZE_MAX);
    ASSERT_EQ(found->empty(), replaced_after == 1);
    ASSERT_LT(found->size(), 100u);
    for (const Series& s : *found) EXPECT_EQ(s.samples.at(0).value, 1);
  }
}

}  // namespace series_store_test
}  // namespace weir::processor
