#include "processor/monitor/alert/rule_file.h"

#include <gtest/gtest.h>

#include "processor/monitor/alert/alert_labels.h"

namespace weir::processor::alert {
namespace {

std::string accept(const std::string& expr) { return expr == "sum(up))" ? "1:8: one `)` too many" : ""; }

std::string mistake(const std::string& rule) {
  auto r = parse_rules("groups:\n- name: g\n  rules:\n" + rule, accept);
  return r ? "" : r.error().detail;
}

Rule only_rule(const std::string& rule) {
  auto r = parse_rules("groups:\n- name: g\n  rules:\n" + rule, accept);
  EXPECT_TRUE(r) << r.error().detail;
  return r ? (*r)[0].rules.at(0) : Rule();
}

TEST(RuleFile, ReadsPrometheusFilesAsTheyAre) {
  auto groups = parse_rules(R"(
groups:
  - name: example
    interval: 30s
    limit: 10
    rules:
    - record: job:errors:rate5m
      expr: sum by (job) (rate(errors_total[5m]))
      labels: {source: node}
    - alert: HighErrors
      expr: |
        job:errors:rate5m > 0.5
      for: 10m
      keep_firing_for: 5m
      labels:
        severity: page
      annotations:
        summary: "{{ $labels.job }}: {{ $value | humanize }} errors/s"
)",
                            accept);
  ASSERT_TRUE(groups) << groups.error().detail;
  const RuleGroup& g = groups->at(0);
  EXPECT_EQ(g.interval_ms, 30'000);
  EXPECT_EQ(g.alerts_max, 10);
  EXPECT_TRUE(g.rules[0].records);
  EXPECT_EQ(g.rules[1].for_ms, 600'000);
  EXPECT_EQ(g.rules[1].keep_firing_for_ms, 300'000);
  EXPECT_EQ(label_value(g.rules[1].labels, "severity"), "page");
}

TEST(RuleFile, ReadsJson) {
  auto groups = parse_rules(R"({"groups":[{"name":"g","rules":[{"alert":"A","expr":"up == 0"}]}]})", accept);
  ASSERT_TRUE(groups) << groups.error().detail;
  EXPECT_EQ(groups->at(0).rules[0].expr, "up == 0");
}

TEST(RuleFile, GroupsGiveTheirLabelsToTheirRules) {
  auto groups = parse_rules(R"(
"groups":
- name: 温度
  interval: 0s
  query_offset: 1m
  labels: {team: a, code: 500, zone: "{{ $labels.rack }}"}
  rules:
  - &first {alert: 太热, expr: up, labels: {team: b, paged: True, zone: ~}}
  - {<<: *first, alert: Second}
  - {record: r, expr: up, for: 0s, annotations: {}}
)",
                            accept);
  ASSERT_TRUE(groups) << groups.error().detail;
  const RuleGroup& g = groups->at(0);
  EXPECT_EQ(g.interval_ms, 0);
  EXPECT_EQ(g.query_offset_ms, 60'000);
  EXPECT_EQ(g.rules[0].name, "太热");
  EXPECT_EQ(g.rules[0].labels, (Labels{{"code", "500"}, {"paged", "True"}, {"team", "b"}, {"zone", ""}}));
  EXPECT_EQ(g.rules[1].name, "Second");
  EXPECT_EQ(g.rules[1].labels, g.rules[0].labels);
  EXPECT_EQ(label_value(g.rules[2].labels, "team"), "a");
  EXPECT_EQ(mistake("  - {record: r, expr: up, for: 1m}"), "4:32: `for` has no effect in a recording rule: remove it");
}

TEST(RuleFile, ReadsEveryDocumentAndKubernetesObjects) {
  const std::string first = "---\ngroups: [{name: a}]\n";
  auto groups = parse_rules(first + R"(---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: x, labels: {app.kubernetes.io/name: x}}
spec: {groups: [{name: b}]}
---
kind: List
items: [{kind: PrometheusRule, spec: {groups: [{name: c}]}}]
---
)",
                            accept);
  ASSERT_TRUE(groups) << groups.error().detail;
  EXPECT_EQ(groups->size(), 3u);
  const std::string mixed = first + "---\nkind: Service\n";
  EXPECT_EQ(parse_rules(mixed, accept).error().detail,
            "4:7: `kind: Service` has no rules: keep only the objects of the kind PrometheusRule");
  EXPECT_EQ(parse_stored_rules(mixed, accept)->size(), 1u);
}

TEST(RuleFile, MayBeCommentedOutButNotEmpty) {
  for (const char* text : {"groups:\n# - name: g\n", "# groups:\n"}) {
    const auto groups = parse_rules(text, accept);
    EXPECT_TRUE(groups && groups->empty()) << text;
  }
  EXPECT_FALSE(parse_rules("\n", accept));
  EXPECT_EQ(parse_rules("{}", accept).error().detail, "1:1: a rule file needs `groups`");
}

TEST(RuleFile, NamesAreThoseThatSeriesCanHave) {
  EXPECT_EQ(only_rule("  - {alert: A, record: '', expr: up, labels: {城市: x}}").labels, (Labels{{"城市", "x"}}));
  EXPECT_EQ(mistake("  - {alert: A, expr: up, labels: {a-b: x}}"),
            "4:35: `a-b` is not a name: use letters, digits and _");
  const std::string braces = "groups: [{name: g, rules: [{record: 'a{b=\"c\"}', expr: up}]}]";
  EXPECT_EQ(parse_rules(braces, accept).error().detail,
            "1:37: `record` takes only the name of a metric; put its labels into `labels`");
  EXPECT_TRUE(parse_stored_rules(braces, accept));
}

TEST(RuleFile, AliasesCannotMultiplyTemplatesWithoutLimit) {
  std::string text;
  for (int i = 0; i < 2000; ++i) text += "{{1}}";
  std::string rules = "  - &r {alert: A, expr: up, annotations: {t: '" + text + "'}}\n";
  for (int i = 0; i < 100; ++i) rules += "  - *r\n";
  EXPECT_NE(mistake(rules).find("at most 500000 words and signs"), std::string::npos);
}

TEST(RuleFile, ClearIsAThresholdOrAComparison) {
  EXPECT_EQ(only_rule("  - {alert: A, expr: 'rate(e[5m]) > 0.05', clear: 0.03}").hold_expr, "rate(e[5m]) > 0.03");
  EXPECT_EQ(only_rule("  - {alert: A, expr: 'a > 5', clear: 'a <= 3'}").hold_expr, "a > 3");
  EXPECT_EQ(mistake("  - {alert: A, expr: 'a', clear: 3}").find("4:34: a number as `clear` replaces"), 0u)
      << mistake("  - {alert: A, expr: 'a', clear: 3}");
  EXPECT_NE(mistake("  - {alert: A, expr: 'a > 1', clear: 'a < 1 or b < 1'}").find("one comparison"),
            std::string::npos);
}

TEST(RuleFile, ReadsDetectors) {
  const Detector change = only_rule("  - {alert: A, expr: a, change: {over: 10m, by: -50%}}").detector;
  EXPECT_EQ(change.kind, Detector::Kind::change);
  EXPECT_EQ(change.side, Detector::Side::below);
  EXPECT_EQ(change.limit, 0.5);
  EXPECT_EQ(only_rule("  - {alert: A, expr: a, absent: 5m}").detector.over_ms, 300'000);
  EXPECT_EQ(only_rule("  - {alert: A, expr: a, robust_z: {}}").detector.limit, 3.5);
  EXPECT_NE(mistake("  - {alert: A, expr: a, absent: 5m, ewma: {}}").find("one detector"), std::string::npos);
}

TEST(RuleFile, MistakesHaveAPlaceAndTheLikelyWord) {
  EXPECT_EQ(mistake("  - alert: A\n    exp: up == 0"), "5:5: a rule has no field `exp`; did you mean `expr`?");
  EXPECT_EQ(mistake("  - alert: A\n    expr: {job=\"a\"}"),
            "5:11: `expr` has to be a string; put a text that begins with `{` in quotes");
  EXPECT_EQ(mistake("  - alert: A"), "4:5: a rule needs `expr`");
  EXPECT_EQ(mistake("  - alert: A\n    exp: up == 0\n    expr: up"),
            "5:5: a rule has no field `exp`; did you mean `expr`?");
  EXPECT_EQ(mistake("  - alert: A\n    expr: up\n    for: 5 minutes"),
            "6:10: `for: 5 minutes` is not a duration: write for example 30s, 5m or 1h30m");
  EXPECT_EQ(mistake("  - alert: A\n    expr: sum(up))"), "5:11: `expr` is not an expression: 1:8: one `)` too many");
  EXPECT_NE(mistake("  - alert: A\n    expr: up\n    annotations: {summary: '{{ range .x }}'}").find("`range` lacks"),
            std::string::npos);
  EXPECT_NE(mistake("  - expr: up").find("4:5: a rule needs either `alert: NAME` or `record: NAME`"),
            std::string::npos);
  EXPECT_NE(mistake("  - alert: [").find("4:1: "), std::string::npos) << mistake("  - alert: [");
}

}  // namespace
}  // namespace weir::processor::alert
