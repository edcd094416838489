#include "processor/monitor/alerting/desk/alert_desk.h"

#include <gtest/gtest.h>

#include "processor/monitor/alerting/alert_findings.h"
#include "processor/monitor/alerting/routes/alert_api.h"

namespace weir::processor::alert {
namespace {

constexpr const char* kRules = R"(
groups:
- name: g
  interval: 5s
  rules:
  - record: rate:5m
    expr: a
    labels: {source: rule}
  - alert: High
    expr: a > 5
    for: 10s
)";

std::string accept(const std::string&) { return {}; }

/// `a` is a number that the test sets, `a > 5` what is above it.
class Value final : public Expressions {
 public:
  double a = 0;
  bool broken = false, gone = false;
  Result<std::vector<Series>> evaluate(const std::string& expr, Range r) override {
    if (broken) return Error(ErrorCode::limit_reached, "test", "too many samples");
    if (gone || (expr == "a > 5" && a <= 5)) return std::vector<Series>();
    return std::vector<Series>{{{{kMetricName, "a"}, {"host", "x"}}, {{r.end_ms, a}}}};
  }
  std::optional<MissingData> missing_data(const std::string&, int64_t) override {
    return gone ? std::optional(MissingData{"there is no metric `a`", true}) : std::nullopt;
  }
};

class AlertDeskTest : public testing::Test {
 protected:
  AlertDeskTest() { keep(*desk_.request({.apply = "file", .text = kRules}, 0)); }
  void keep(const AlertDesk::Decision& d) {
    for (const AlertRecord& r : d.records) log_[r.key] = r.value;
  }
  void until(int64_t second) {
    while (desk_.next_evaluation_ms() <= second * 1000) {
      now_ = desk_.next_evaluation_ms();
      keep(desk_.evaluate(now_, value_));
    }
  }
  std::string call(const char* method, const char* path, const char* name = "", const std::string& body = "") {
    ApiReply reply = answer({method, path, name, body}, desk_, accept, now_);
    if (reply.request) keep(*desk_.request(*reply.request, now_));
    return std::to_string(reply.status) + " " + reply.json;
  }
  bool says(const std::string& text, const char* part) { return text.find(part) != std::string::npos; }

  AlertDesk desk_{accept};
  std::map<std::string, std::optional<std::string>> log_;
  Value value_;
  int64_t now_ = 0;
};

TEST_F(AlertDeskTest, EvaluatesRulesAtTheirTimes) {
  value_.a = 7;
  until(14);
  EXPECT_TRUE(desk_.notifier().status(now_).empty()) << "it is pending";
  const Labels recorded{{kMetricName, "rate:5m"}, {"host", "x"}, {"source", "rule"}};
  EXPECT_EQ(std::ranges::count(desk_.recorded().take_unwritten(now_), recorded, &Series::labels), 2);
  until(15);
  EXPECT_EQ(desk_.notifier().status(now_).size(), 1u);
  value_.a = 1;
  until(20);
  EXPECT_TRUE(desk_.notifier().status(now_).at(0).alert->resolved(now_));
}

TEST_F(AlertDeskTest, AnotherNodeContinuesFromTheLog) {
  value_.a = 7;
  until(10);
  desk_ = AlertDesk(accept);
  for (const auto& [key, value] : log_) ASSERT_TRUE(desk_.replay({key, value}));
  keep(desk_.take_over(now_));
  until(15);
  EXPECT_EQ(desk_.notifier().status(now_).size(), 1u) << "the time of `for` did not begin again";
}

TEST_F(AlertDeskTest, AnotherNodeContinuesFromALogThatWasWrittenInTheFuture) {
  keep(desk_.take_over(86'400'000));
  value_.a = 7;
  now_ = 86'400'000;
  for (; now_ <= 86'420'000; now_ += 1000) keep(desk_.evaluate(now_, value_));
  ASSERT_EQ(desk_.notifier().firing(now_), 1U);
  desk_ = AlertDesk(accept);
  for (const auto& [key, value] : log_) ASSERT_TRUE(desk_.replay({key, value}));
  keep(desk_.take_over(100'000));
  keep(desk_.follow_clock(100'000, {}));
  value_.a = 1;
  until(105);
  EXPECT_EQ(desk_.notifier().firing(now_), 0U);
}

TEST_F(AlertDeskTest, NoAlertEndsAndNoAbsenceCountsWhileTheTimeHasJustJumped) {
  value_.a = 7;
  until(20);
  keep(desk_.follow_clock(now_, {0, true}));
  keep(*desk_.request({.apply = "more", .text = "groups: [{name: g, rules: [{alert: Gone, expr: absent(b)}]}]"}, now_));
  value_.a = 1;
  until(60);
  ASSERT_EQ(desk_.notifier().alerts().size(), 1U);
  EXPECT_EQ(desk_.notifier().firing(now_), 1U);
  keep(desk_.follow_clock(now_, {}));
  until(65);
  EXPECT_EQ(desk_.notifier().alerts().size(), 2U);
  EXPECT_EQ(label_value(desk_.notifier().unattended(now_).at(0)->labels, kAlertName), "Gone");
  EXPECT_EQ(desk_.notifier().firing(now_), 1U);
}

TEST_F(AlertDeskTest, TimeWithoutAFindingIsNotPendingWhileTheTimeHasJustJumped) {
  keep(desk_.follow_clock(0, {0, true}));
  value_.a = 7;
  until(5);
  value_.a = 1;
  until(30);
  value_.a = 7;
  until(35);
  EXPECT_EQ(desk_.notifier().firing(now_), 0U);
  until(50);
  EXPECT_EQ(desk_.notifier().firing(now_), 1U);
}

TEST_F(AlertDeskTest, AnEndThatIsReportedWhileTheTimeIsInDoubtCountsLater) {
  AlertRequest request;
  request.alerts.push_back({.labels = {{kAlertName, "Sent"}}, .ends_ms = 86'400'000});
  keep(*desk_.request(request, 1000));
  keep(desk_.follow_clock(900'000, {800'000, false}));
  request.alerts[0].ends_ms = 500'000;
  keep(*desk_.request(request, 900'000));
  EXPECT_EQ(desk_.notifier().firing(900'000), 1U);
  EXPECT_EQ(desk_.notifier().firing(1'020'000), 0U);
}

TEST_F(AlertDeskTest, ARuleThatCannotBeEvaluatedEndsNoAlert) {
  value_.a = 7;
  until(20);
  value_.broken = true;
  until(60);
  EXPECT_FALSE(desk_.notifier().status(now_).at(0).alert->resolved(now_));
  EXPECT_TRUE(says(call("GET", "/api/v1/rules"),
                   R"("lastError":"too many samples","lastEvaluation":"1970-01-01T00:01:00Z","health":"err")"));
}

TEST_F(AlertDeskTest, AnEndWithoutSamplesSaysSo) {
  value_.a = 7;
  until(20);
  value_.gone = true;
  until(25);
  const Alert& a = *desk_.notifier().status(now_).at(0).alert;
  EXPECT_TRUE(a.resolved(now_));
  EXPECT_EQ(label_value(a.annotations, "reason"), "its series has no more samples");
}

TEST_F(AlertDeskTest, AnEditedRuleKeepsItsAlerts) {
  value_.a = 7;
  until(20);
  std::string edited = kRules;
  edited.replace(edited.find("for: 10s"), 8, "for: 20s");
  keep(*desk_.request({.apply = "file", .text = edited}, now_));
  until(25);
  EXPECT_FALSE(desk_.notifier().status(now_).at(0).alert->resolved(now_));
  EXPECT_EQ(desk_.groups()[0].rules[1]->state.alerts().begin()->second.active_ms, 5000);
}

TEST_F(AlertDeskTest, AlertsOfDeletedRulesEnd) {
  value_.a = 7;
  until(20);
  EXPECT_TRUE(says(call("DELETE", "/v1/alerts/rules", "fil"), "404"));
  EXPECT_TRUE(says(call("DELETE", "/v1/alerts/rules", "file"), "200"));
  EXPECT_TRUE(desk_.notifier().status(now_).at(0).alert->resolved(now_));
  EXPECT_GT(desk_.notifier().status(now_).at(0).alert->starts_ms, 0);
  EXPECT_EQ(desk_.next_evaluation_ms(), INT64_MAX);
  for (const auto& [key, value] : log_)
    EXPECT_FALSE(value && (key.starts_with("state/") || key.starts_with("health/"))) << key << " is left over";
}

TEST_F(AlertDeskTest, TheApiShowsAndChanges) {
  value_.a = 7;
  until(10);
  EXPECT_TRUE(says(
      call("GET", "/api/v1/alerts"),
      R"("labels":{"alertname":"High","host":"x"},"annotations":{},"state":"pending","activeAt":"1970-01-01T00:00:05Z","value":"7e+00")"));
  EXPECT_TRUE(says(call("POST", "/v1/alerts/rules", "new", "groups: [{nam: x}]"), "400 "));
  EXPECT_TRUE(
      says(call("POST", "/v1/alerts/silences", "", R"({"matchers":"host=x","ends_ms":99000})"), "200 {\"id\":"));
  until(20);
  EXPECT_TRUE(says(call("GET", "/v1/alerts"), "\"why\":\"silenced by "));
  EXPECT_TRUE(says(
      call("POST", "/api/v2/alerts", "", R"([{"labels":{"alertname":"Out"},"startsAt":"1970-01-01T01:00:10+01:00"}])"),
      "200"));
  EXPECT_TRUE(says(call("GET", "/v1/alerts"),
                   R"("labels":{"alertname":"Out"},"annotations":{},"starts_ms":10000,"ends_ms":320000)"));
  EXPECT_TRUE(says(call("POST", "/api/v2/alerts", "", "{}"), "400 "));
}

TEST_F(AlertDeskTest, TheDashboardHasTheLatestAlerts) {
  call("POST", "/api/v2/alerts", "",
       R"([{"labels":{"alertname":"Old"},"startsAt":"1970-01-01T00:00:01Z"},)"
       R"({"labels":{"alertname":"New","severity":"critical"},"annotations":{"summary":"It is on fire"},)"
       R"("startsAt":"1970-01-01T00:00:02Z"}])");
  const std::string latest = call("GET", "/v1/alerts/latest");
  EXPECT_TRUE(says(latest, R"("metric":"New","severity":"critical","message":"It is on fire","timestamp":2000,)"
                           R"("resolved":false})"));
  EXPECT_LT(latest.find("New"), latest.find("Old"));
}

TEST_F(AlertDeskTest, GroupsWithoutAnIntervalFollowTheDefaults) {
  desk_.set_defaults({60'000}, 0);
  call("POST", "/v1/alerts/rules", "plain", "groups: [{name: h, rules: [{record: b, expr: a}]}]");
  EXPECT_EQ(desk_.groups().at(1).time_ms, 60'000);
  desk_.set_defaults({2000}, 100);
  EXPECT_EQ(desk_.next_evaluation_ms(), 2000);
  desk_.set_defaults({}, 100);
  EXPECT_EQ(desk_.groups().at(0).interval_ms(), 5000);
  EXPECT_EQ(desk_.groups().at(1).interval_ms(), 500);
}

TEST_F(AlertDeskTest, AnAlertEndsWithTheExternalLabelsOfItsStart) {
  desk_.set_defaults({0, {{"host", "other"}, {"site", "north"}}}, 0);
  value_.a = 7;
  until(15);
  desk_.set_defaults({}, now_);
  value_.a = 1;
  until(20);
  const std::vector<Notifier::Status> all = desk_.notifier().status(now_);
  ASSERT_EQ(all.size(), 1u);
  EXPECT_EQ(labels_text(all[0].alert->labels), R"({alertname="High", host="x", site="north"})");
  EXPECT_EQ(all[0].alert->identity(), all[0].fingerprint);
  EXPECT_TRUE(all[0].alert->resolved(now_));
}

TEST_F(AlertDeskTest, TheListOfRulesTakesThePrometheusParameters) {
  const auto list = [&](const std::string& query) {
    return answer({"GET", "/api/v1/rules", "", "", query}, desk_, accept, 0).json;
  };
  for (const char* query : {"type=record", "rule_name[]=rate:5m", "match[]={source=\"rule\"}"})
    EXPECT_TRUE(says(list(query), "rate:5m") && !says(list(query), "High")) << query;
  for (const char* query : {"file[]=x", "rule_group[]=x", "rule_name[]=x"})
    EXPECT_TRUE(says(list(query), R"("groups":[])")) << query;
  for (const char* query : {"type=x", "group_limit=0", "group_next_token=x", "exclude_alerts=x", "match[]={"})
    EXPECT_TRUE(list(query).starts_with(R"({"status":"error","errorType":"bad_data","error":")")) << query;
  call("POST", "/v1/alerts/rules", "second", kRules);
  const std::string first = list("group_limit=1");
  const std::string next = list("group_limit=1&group_next_token=" + first.substr(first.rfind(':') + 2, 16));
  EXPECT_TRUE(!says(first, "second") && says(next, "second") && !says(next, "groupNextToken")) << first << next;
}

TEST_F(AlertDeskTest, ADroppedAlertReachesTheDiagnosis) {
  keep(desk_.notifier().receive({{.labels = {{kAlertName, "Big"}, {"trace", std::string(70'000, 'x')}}}}, 0));
  EXPECT_EQ(alert_findings(desk_, 0, true).at(0).kind, "alert_dropped");
}

TEST_F(AlertDeskTest, RulesWithoutDataAreNotesAlsoWithAnAuthorizer) {
  std::string text = "groups: [{name: many, interval: 5s, rules: [";
  for (int i = 0; i < 58; ++i) text += "{alert: R" + std::to_string(i) + ", expr: a > 5},";
  keep(*desk_.request({.apply = "many", .text = text + "]}]"}, 0));
  value_.gone = true;
  until(25);
  const std::vector<service::Finding> found = alert_findings(desk_, now_, false);
  ASSERT_EQ(found.size(), 50U);
  EXPECT_EQ(found[0].kind, "rule_without_data");
  EXPECT_EQ(found[0].severity, service::Severity::info);
  EXPECT_TRUE(says(found[0].detail, "leaves out 10 more"));
  EXPECT_FALSE(says(found[0].detail, "`a`"));
  EXPECT_EQ(alert_findings(desk_, now_, true).at(1).subject, "Rule High");
}

TEST_F(AlertDeskTest, AGroupThatMissesEvaluationsIsAFinding) {
  until(10);
  EXPECT_TRUE(alert_findings(desk_, 20'000, true).empty());
  EXPECT_EQ(alert_findings(desk_, 25'000, true).at(0).subject, "Rule group g");
}

TEST_F(AlertDeskTest, ChangingValuesAreWrittenSparingly) {
  keep(*desk_.request({.apply = "file", .text = "groups: [{name: g, interval: 1s, rules: [{alert: A, expr: a > 5}]}]"},
                      0));
  const auto records_in_a_minute = [&](double step) {
    size_t count = 0;
    for (int i = 0; i < 60; ++i, value_.a += step) count += desk_.evaluate(now_ += 1000, value_).records.size();
    return count;
  };
  value_.a = 7;
  records_in_a_minute(0);
  EXPECT_EQ(records_in_a_minute(0), 0U);
  EXPECT_EQ(records_in_a_minute(1), 12U);
}

TEST_F(AlertDeskTest, ARecordOfMissingDataDoesNotOutliveItsExpression) {
  value_.gone = true;
  until(5);
  EXPECT_TRUE(says(call("GET", "/v1/alerts/rules"), R"("cannot_fire":"There is no metric `a`.")"));
  // A leader of release 0.4.0 changes the file, and nothing else.
  ASSERT_TRUE(desk_.replay({"rules/file", "groups: [{name: g, rules: [{alert: High, expr: b > 5}]}]"}));
  desk_.read_files();
  EXPECT_TRUE(says(call("GET", "/v1/alerts/rules"), R"("cannot_fire":"")"));
}

TEST_F(AlertDeskTest, AChangingLabelReachesTheListAndTheDiagnosis) {
  call("POST", "/v1/alerts/rules", "file",
       "groups: [{name: g, rules: [{alert: A, expr: a > 5, for: 1m, labels: {v: '{{ $value }}'}}]}]");
  EXPECT_TRUE(says(call("GET", "/api/v1/rules"), R"("cannot_fire":"Its label `v` prints)"));
  EXPECT_TRUE(says(call("GET", "/v1/alerts"), "The rule `A` cannot fire: its label `v`"));
  EXPECT_EQ(alert_findings(desk_, 0, true).at(0).subject, "Rule A");
}

}  // namespace
}  // namespace weir::processor::alert
