#include "processor/monitor/alert/rule_state.h"

#include <gtest/gtest.h>

#include "processor/monitor/alert/alert_labels.h"

namespace weir::processor::alert {
namespace {

using Phase = RuleAlert::Phase;

class RuleStateTest : public testing::Test {
 protected:
  RuleStateTest() {
    rule_.name = "High";
    rule_.for_ms = 10'000;
    rule_.labels = {{"severity", "warning"}};
    rule_.annotations = {{"summary", "{{ $labels.host }} has {{ $value }}"}};
  }
  /// The phases after an evaluation at this second, by host.
  std::string at(RuleState& state, int64_t second, std::vector<std::pair<std::string, double>> values) {
    std::vector<Finding> findings;
    for (auto& [host, value] : values) findings.push_back({{{kMetricName, "load"}, {"host", host}}, value, true, {}});
    EXPECT_TRUE(state.step(second * 1000, findings));
    std::string out;
    for (const auto& [id, a] : state.alerts()) {
      const char* words[] = {"pending", "firing", "resolved"};
      out += std::string(label_value(a.labels, "host")) + " " + words[static_cast<int>(a.phase)] + " ";
    }
    return out;
  }
  Rule rule_;
};

TEST_F(RuleStateTest, FiresOnceTheConditionHasHeldForItsTime) {
  RuleState state(rule_, 0);
  EXPECT_EQ(at(state, 0, {{"a", 9}}), "a pending ");
  EXPECT_EQ(at(state, 5, {{"a", 9}}), "a pending ");
  EXPECT_EQ(at(state, 10, {{"a", 7}}), "a firing ");
  const RuleAlert& a = state.alerts().begin()->second;
  EXPECT_EQ(labels_text(a.labels), R"({alertname="High", host="a", severity="warning"})");
  EXPECT_EQ(label_value(a.annotations, "summary"), "a has 7");
  EXPECT_EQ(at(state, 15, {}), "a resolved ");
  EXPECT_EQ(at(state, 20, {{"a", 9}}), "a pending ") << "it starts from the beginning";
}

TEST_F(RuleStateTest, AGapStartsTheTimeAgain) {
  RuleState state(rule_, 0);
  at(state, 0, {{"a", 9}});
  EXPECT_EQ(at(state, 5, {}), "") << "what has not fired leaves no trace";
  EXPECT_EQ(at(state, 10, {{"a", 9}}), "a pending ");
}

TEST_F(RuleStateTest, KeepsFiringWithoutFindings) {
  rule_.for_ms = 0;
  rule_.keep_firing_for_ms = 10'000;
  RuleState state(rule_, 0);
  EXPECT_EQ(at(state, 0, {{"a", 9}}), "a firing ");
  EXPECT_EQ(at(state, 5, {}), "a firing ");
  EXPECT_EQ(at(state, 10, {{"a", 9}}), "a firing ");
  EXPECT_EQ(at(state, 15, {}), "a firing ");
  EXPECT_EQ(at(state, 24, {}), "a firing ");
  EXPECT_EQ(at(state, 25, {}), "a resolved ");
}

TEST_F(RuleStateTest, AFindingThatOnlyHoldsStartsNothing) {
  rule_.for_ms = 0;
  RuleState state(rule_, 0);
  const Labels a = {{"host", "a"}}, b = {{"host", "b"}};
  ASSERT_TRUE(state.step(1000, {{a, 9, true, {}}, {b, 4, false, {}}}));
  EXPECT_EQ(state.alerts().size(), 1u);
  ASSERT_TRUE(state.step(2000, {{a, 4, false, {}}}));
  EXPECT_EQ(state.alerts().begin()->second.phase, Phase::firing);
  ASSERT_TRUE(state.step(3000, {}));
  EXPECT_EQ(state.alerts().begin()->second.phase, Phase::resolved);
}

TEST_F(RuleStateTest, ContinuesWhereAnotherStopped) {
  RuleState first(rule_, 0), second(rule_, 0);
  at(first, 0, {{"a", 9}});
  for (const auto& [id, a] : first.alerts()) second.restore(id, a);
  EXPECT_EQ(at(second, 10, {{"a", 9}}), "a firing ") << "a restart does not begin `for` again";
}

TEST_F(RuleStateTest, TimesThatWereSeenChangeNothing) {
  RuleState state(rule_, 0);
  at(state, 10, {{"a", 9}});
  EXPECT_EQ(at(state, 10, {}), "a pending ");
  EXPECT_EQ(at(state, 5, {}), "a pending ");
}

TEST_F(RuleStateTest, RefusesWhatCannotBeToldApart) {
  RuleState state(rule_, 2);
  const Finding one{{{"host", "a"}}, 1, true, {}};
  EXPECT_EQ(state.step(1000, {one, one}).code(), ErrorCode::invalid_argument);
  EXPECT_EQ(state.step(1000, {one, {{{"host", "b"}}, 1, true, {}}, {{{"host", "c"}}, 1, true, {}}}).code(),
            ErrorCode::limit_reached);
  EXPECT_TRUE(state.alerts().empty());
}

}  // namespace
}  // namespace weir::processor::alert
