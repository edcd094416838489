#include "processor/monitor/alert/evaluation.h"

#include <gtest/gtest.h>
#include <cmath>
#include <map>

#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/alert/bands.h"

namespace weir::processor::alert {
namespace evaluation_test {

/// Values of expressions by time, from functions.
class Values final : public Expressions {
 public:
  using Function = std::optional<double> (*)(int64_t time_ms);
  std::map<std::string, std::vector<std::pair<Labels, Function>>> functions;

  Result<std::vector<Series>> evaluate(const std::string& expr, Range r) override {
    std::vector<Series> out;
    for (const auto& [labels, f] : functions[expr]) {
      Series s{labels, {}};
      for (int64_t t = r.start_ms; t <= r.end_ms; t += r.step_ms)
        if (auto v = f(t)) s.samples.push_back({t, *v});
      if (!s.samples.empty()) out.push_back(std::move(s));
    }
    return out;
  }
};

constexpr int64_t kDay = 86'400'000, kNow = 100 * kDay;
const Labels kA = {{"host", "a"}}, kB = {{"host", "b"}};

TEST(Evaluation, HysteresisHoldsWhatTheExpressionNoLongerGives) {
  Values values;
  values.functions["x > 5"] = {{kA, [](int64_t) { return std::optional(7.0); }}};
  values.functions["x > 3"] = {{kA, [](int64_t) { return std::optional(7.0); }},
                               {kB, [](int64_t) { return std::optional(4.0); }}};
  Rule rule;
  rule.expr = "x > 5";
  rule.hold_expr = "x > 3";
  auto found = evaluate(rule, kNow, 1000, values);
  ASSERT_TRUE(found);
  ASSERT_EQ(found->size(), 2u);
  EXPECT_TRUE(found->at(0).starts);
  EXPECT_FALSE(found->at(1).starts);
}

TEST(Evaluation, ChartsGetTheBandsThatRulesJudgeBy) {
  Values values;
  values.functions["x"] = {{kA, [](int64_t t) { return std::optional(10 + std::sin(static_cast<double>(t))); }}};
  Rule rule;
  rule.expr = "x";
  rule.detector = {Detector::Kind::robust_z, 3'600'000, 3.5, Detector::Side::both};
  const auto bands = find_bands(rule, kNow - 1'800'000, kNow, 1000, values);
  ASSERT_TRUE(bands);
  ASSERT_EQ(bands->size(), 1u);
  EXPECT_EQ(bands->at(0).labels, kA);
  EXPECT_EQ(bands->at(0).points.size(), 40u);
  for (const Band::Point& p : bands->at(0).points) {
    const Verdict verdict = judge_series(rule, p.time_ms, 1000, values)->at(0).verdict;
    EXPECT_EQ(p.low, verdict.low);
    EXPECT_EQ(p.high, verdict.high);
    EXPECT_LT(p.low, 9);
    EXPECT_GT(p.high, 11);
  }
  rule.detector = {};
  EXPECT_TRUE(find_bands(rule, kNow - 1000, kNow, 1000, values)->empty()) << "a threshold is a line";
}

TEST(Evaluation, FewEventsAreNoIncident) {
  Values values;
  values.functions["errors"] = {{kA, [](int64_t) { return std::optional(1.0); }},
                                {kB, [](int64_t) { return std::optional(0.5); }}};
  values.functions["requests"] = {{kA, [](int64_t) { return std::optional(1.0); }},
                                  {kB, [](int64_t) { return std::optional(90.0); }}};
  Rule rule;
  rule.expr = "errors";
  rule.min_count = MinCount{"requests", 20};
  auto found = evaluate(rule, kNow, 1000, values);
  ASSERT_TRUE(found);
  ASSERT_EQ(found->size(), 1u);
  EXPECT_EQ(found->at(0).labels, kB);
}

TEST(Evaluation, MissesASeriesThatWasThere) {
  Values values;
  // The last sample of `a` is two minutes old; `b` goes on.
  values.functions["timestamp(x)"] = {
      {kA,
       [](int64_t t) {
         return t < kNow - 60'000 ? std::optional(std::min<double>(t, kNow - 120'000) / 1000) : std::nullopt;
       }},
      {kB, [](int64_t t) { return std::optional(static_cast<double>(t) / 1000); }}};
  Rule rule;
  rule.expr = "x";
  rule.detector = {Detector::Kind::absent, 100'000, 0, {}};
  auto found = evaluate(rule, kNow, 1000, values);
  ASSERT_TRUE(found);
  ASSERT_EQ(found->size(), 1u);
  EXPECT_EQ(found->at(0).labels, kA);
  EXPECT_EQ(found->at(0).reason, "no sample for 2m");
  rule.detector.over_ms = 121'000;
  EXPECT_TRUE(evaluate(rule, kNow, 1000, values)->empty());
}

TEST(Evaluation, DetectorsReadTheHistoryTheyNeed) {
  Values values;
  values.functions["x"] = {
      {kA, [](int64_t t) { return std::optional(t == kNow ? 50.0 : 10 + std::sin(static_cast<double>(t))); }},
      {kB, [](int64_t t) { return std::optional(10 + std::sin(static_cast<double>(t))); }}};
  Rule rule;
  rule.expr = "x";
  for (auto kind : {Detector::Kind::robust_z, Detector::Kind::ewma, Detector::Kind::seasonal, Detector::Kind::change}) {
    rule.detector = {
        kind, kind == Detector::Kind::seasonal ? kDay : 3'600'000, kind == Detector::Kind::change ? 0.5 : 4, {}};
    auto found = evaluate(rule, kNow, 15'000, values);
    ASSERT_TRUE(found);
    ASSERT_EQ(found->size(), 1u) << static_cast<int>(kind);
    EXPECT_EQ(found->at(0).labels, kA);
    EXPECT_NE(found->at(0).reason.find("50 is above the band "), std::string::npos) << found->at(0).reason;
  }
}

}  // namespace evaluation_test
}  // namespace weir::processor::alert
