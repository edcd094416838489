#include "processor/monitor/alert/detectors.h"

#include <gtest/gtest.h>
#include <cmath>
#include <cstdio>
#include <optional>
#include <string>
#include <tuple>
#include <utility>

#include "base/util/rng.h"

namespace weir::processor::alert {
namespace {

constexpr int64_t kStep = 30'000;

/// Noise around 100, and what `add` gives for each step.
template <class F>
std::vector<Sample> series(int64_t steps, F add) {
  SplitMix64 rng(7);
  std::vector<Sample> out;
  for (int64_t i = 0; i < steps; ++i) {
    const double noise = static_cast<double>(rng.next() % 1000) / 100 - 5;
    out.push_back({i * kStep, 100 + noise + add(i)});
  }
  return out;
}

Verdict at(const Detector& d, const std::vector<Sample>& all, size_t i) {
  const size_t from = i > 120 ? i - 120 : 0;
  return judge(d, std::span(all).subspan(from, i - from + 1));
}

class BandDetector : public testing::TestWithParam<Detector::Kind> {
 protected:
  Detector detector_{GetParam(), 3'600'000, GetParam() == Detector::Kind::ewma ? 4.0 : 3.5, Detector::Side::both};
};

TEST_P(BandDetector, NoiseIsNormal) {
  const auto all = series(2000, [](int64_t) { return 0.0; });
  int fired = 0;
  for (size_t i = 0; i < all.size(); ++i) fired += at(detector_, all, i).fires;
  EXPECT_EQ(fired, 0);
}

TEST_P(BandDetector, ASpikeFiresAtOnceAndAlone) {
  const auto all = series(300, [](int64_t i) { return i == 200 ? 60.0 : 0.0; });
  for (size_t i = 0; i < all.size(); ++i) EXPECT_EQ(at(detector_, all, i).fires, i == 200) << i;
}

TEST_P(BandDetector, DoesNotGetUsedToAnOutageWithinAQuarterOfItsWindow) {
  const auto all = series(300, [](int64_t i) { return i >= 200 ? -80.0 : 0.0; });
  for (size_t i = 200; i < 230; ++i) EXPECT_TRUE(at(detector_, all, i).fires) << i;
}

TEST_P(BandDetector, SaysHowFarItsWarmUpIs) {
  const auto all = series(200, [](int64_t i) { return i < 50 ? 1000.0 * static_cast<double>(i % 2) : 0.0; });
  EXPECT_EQ(at(detector_, all, 0).ready, 0);
  EXPECT_NEAR(at(detector_, all, 30).ready, 0.5, 0.01);
  EXPECT_FALSE(at(detector_, all, 30).fires);
  EXPECT_EQ(at(detector_, all, 60).ready, 1);
}

TEST_P(BandDetector, AFlatSeriesMayMoveByAPercent) {
  std::vector<Sample> flat;
  for (int64_t i = 0; i < 121; ++i) flat.push_back({i * kStep, 50});
  flat.back().value = 50.5;
  EXPECT_FALSE(judge(detector_, flat).fires);
  flat.back().value = 60;
  EXPECT_TRUE(judge(detector_, flat).fires);
}

TEST_P(BandDetector, LooksAtOneSideIfAsked) {
  const auto all = series(130, [](int64_t i) { return i == 129 ? -60.0 : 0.0; });
  detector_.side = Detector::Side::above;
  EXPECT_FALSE(at(detector_, all, 129).fires);
  detector_.side = Detector::Side::below;
  EXPECT_TRUE(at(detector_, all, 129).fires);
}

INSTANTIATE_TEST_SUITE_P(All, BandDetector, testing::Values(Detector::Kind::ewma, Detector::Kind::robust_z));

TEST(ChangeDetector, ComparesWithTheValueBefore) {
  const Detector d{Detector::Kind::change, 600'000, 0.5, Detector::Side::both};
  auto fires = [&d](double before, double now) {
    return judge(d, std::vector<Sample>{{0, before}, {600'000, now}}).fires;
  };
  EXPECT_TRUE(fires(10, 16));
  EXPECT_TRUE(fires(10, 4));
  EXPECT_FALSE(fires(10, 14));
  EXPECT_FALSE(fires(0, 5)) << "from nothing, every change is infinite";
  EXPECT_FALSE(judge(d, std::vector<Sample>{{600'000, 5}}).fires);
}

/// A series of six days with one anomaly, from one index to another; none if both are 0.
struct Labelled {
  std::vector<std::optional<double>> values;
  size_t from = 0, to = 0;
};
constexpr int64_t kInterval = 300'000, kDay = 86'400'000;

Labelled labelled(const std::string& kind, uint64_t seed) {
  SplitMix64 rng(seed);
  Labelled out;
  const size_t count = 6 * kDay / kInterval, at = count - 200 - rng.below(100);
  const bool season = kind.starts_with("season");
  for (size_t i = 0; i < count; ++i) {
    double noise = 0;  // nearly normal, with a deviation of 1
    for (int n = 0; n < 12; ++n) noise += static_cast<double>(rng.below(1'000'000)) / 1e6 - 0.5;
    const double wave = season ? 20 * std::sin(static_cast<double>(i) * 2 * M_PI / (kDay / kInterval)) : 0;
    out.values.push_back(100 + noise + wave);
  }
  auto add = [&](size_t steps, auto change) {
    out.from = at;
    out.to = at + steps;
    for (size_t i = at; i < out.to; ++i) *out.values[i] += change(static_cast<double>(i - at));
  };
  if (kind == "spike") add(2, [](double) { return 12; });
  if (kind == "step") add(30, [](double) { return -8; });
  if (kind == "drift") add(count - at, [](double i) { return std::min(i, 100.0) * 0.15; });
  if (kind == "reset") add(20, [](double i) { return i * 5 - 100; });
  if (kind == "season, spike") add(3, [](double) { return 15; });
  if (kind == "gap")
    for (size_t i = at; i < at + 40; ++i) out.values[i].reset();
  return out;
}

struct Quality {
  int series = 0, found = 0, false_alarms = 0;
  int64_t delay = 0;  // of all that were found, in samples
};

/// Firings up to an hour after an anomaly belong to it.
void judge_series(const Detector& detector, const Labelled& l, Quality& q) {
  bool found = false, fired = false;
  auto value_at = [&l](int64_t index) {
    return index >= 0 ? l.values[static_cast<size_t>(index)] : std::optional<double>();
  };
  for (size_t i = 0; i < l.values.size(); ++i) {
    if (!l.values[i]) continue;
    std::vector<Sample> samples;
    for (const HistoryRange& r : history_of(detector, kInterval))
      for (int64_t t = r.start_ms; t <= r.end_ms; t += r.step_ms)
        if (auto v = value_at(static_cast<int64_t>(i) + (t - kInterval + 1) / kInterval)) samples.push_back({t, *v});
    samples.push_back({0, *l.values[i]});
    const bool fires = judge(detector, samples).fires;
    const bool inside = i >= l.from && i < l.to + 12 && l.to > 0;
    if (fires && inside && !std::exchange(found, true)) q.delay += static_cast<int64_t>(i - l.from);
    if (fires && !inside && !fired) ++q.false_alarms;
    fired = fires;
  }
  q.series += l.to > 0;
  q.found += found;
}

/// The figures of docs/monitor/alerts.md.
TEST(Detectors, FindTheAnomaliesOfLabelledSeries) {
  const Detector ewma{Detector::Kind::ewma, 10 * 3'600'000, 4.5, {}},
      robust_z{Detector::Kind::robust_z, 10 * 3'600'000, 4.5, {}}, seasonal{Detector::Kind::seasonal, kDay, 6, {}};
  for (auto [name, detector, kind] : {std::tuple("ewma", ewma, "quiet"),
                                      {"ewma", ewma, "spike"},
                                      {"ewma", ewma, "step"},
                                      {"ewma", ewma, "drift"},
                                      {"ewma", ewma, "gap"},
                                      {"ewma", ewma, "reset"},
                                      {"robust_z", robust_z, "quiet"},
                                      {"robust_z", robust_z, "spike"},
                                      {"robust_z", robust_z, "step"},
                                      {"robust_z", robust_z, "drift"},
                                      {"robust_z", robust_z, "gap"},
                                      {"robust_z", robust_z, "reset"},
                                      {"seasonal", seasonal, "season"},
                                      {"seasonal", seasonal, "season, spike"}}) {
    Quality q;
    for (uint64_t seed = 1; seed <= 20; ++seed) judge_series(detector, labelled(kind, seed), q);
    std::printf("%-9s %-14s found %2d of %2d, after %4.1f samples; %d false alarms\n", name, kind, q.found, q.series,
                q.found ? static_cast<double>(q.delay) / q.found : 0, q.false_alarms);
    // Moving averages follow a drift on purpose, and the band around the median widens with it.
    const bool drifts = std::string(kind) == "drift";
    const int least = !drifts ? q.series * 9 / 10 : detector.kind == Detector::Kind::ewma ? 0 : q.series * 3 / 4;
    EXPECT_GE(q.found, least) << name << ", " << kind;
    EXPECT_LE(q.false_alarms, 1) << name << ", " << kind;
  }
}

}  // namespace
}  // namespace weir::processor::alert
