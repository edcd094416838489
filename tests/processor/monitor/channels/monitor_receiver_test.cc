#include "processor/monitor/channels/monitor_receiver.h"

#include <gmock/gmock.h>

#include "processor/monitor/alerting/routes/alert_api.h"
#include "tests/processor/monitor/alert/ruled_series.h"

namespace weir::processor::alert {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

/// The file `rules` stands for a monitor. The configuration sends all alerts to `r`, after 30 seconds.
class NotifiedMonitor : public testing::Test {
 protected:
  static constexpr int64_t kStartMs = 1'699'963'200'000;
  static constexpr const char* kHook = "http://127.0.0.1:9/SECRET";

  static std::string always(const std::string& name) {
    return "groups: [{name: g, interval: 1s, rules: [{alert: " + name + ", expr: vector(1)}]}]";
  }
  void notify(const std::vector<std::string>& urls) { ruled_.request({.monitor = "rules", .urls = urls}, now_); }
  /// "RECEIVER ALERT" of what is sent within so many seconds.
  std::vector<std::string> told_within(int seconds) {
    for (int s = 0; s < seconds; ++s) ruled_.work(now_ += 1000);
    std::vector<std::string> out;
    for (const auto& message : std::exchange(ruled_.messages, {}))
      out.push_back(message.receiver + " " + std::string(label_value(message.item.alert.labels, kAlertName)));
    std::ranges::sort(out);
    return out;
  }
  ApiReply ask(const ApiCall& call) { return answer(call, *ruled_.desk, monitor::PromqlExpressions::check, now_); }

  int64_t now_ = kStartMs;
  RuledSeries ruled_{always("Own"), now_};
};

TEST_F(NotifiedMonitor, GetsItsOwnAlertsAtOnceAndTakesNoneFromTheRoutes) {
  notify({kHook});
  ruled_.request({.apply = "other", .text = always("Other")}, now_);
  EXPECT_THAT(told_within(2), ElementsAre("monitor/rules Own"));
  EXPECT_THAT(told_within(60), ElementsAre("r Other", "r Own"));
}

TEST_F(NotifiedMonitor, OutlastsANewConfigurationNewRulesAndANewLeader) {
  notify({kHook});
  ruled_.request({.notifications = "{route: {receiver: none}, receivers: [{name: none}]}"}, now_);
  ruled_.fail_over(now_);
  EXPECT_THAT(told_within(2), ElementsAre("monitor/rules Own"));
  ruled_.request({.apply = "rules", .text = always("New")}, now_);
  EXPECT_THAT(told_within(12), ElementsAre("monitor/rules New", "monitor/rules Own"));
}

TEST_F(NotifiedMonitor, OnlyANewUrlLearnsWhatIsFiring) {
  EXPECT_THAT(told_within(60), ElementsAre("r Own"));
  notify({kHook});
  EXPECT_THAT(told_within(1), ElementsAre("monitor/rules Own"));
  notify({"http://127.0.0.1:9/second", kHook});
  EXPECT_THAT(told_within(60), ElementsAre("monitor/rules Own"));
}

TEST_F(NotifiedMonitor, EndsWithAnEmptyListOrWithItsRules) {
  notify({kHook});
  notify({});
  EXPECT_THAT(told_within(60), ElementsAre("r Own"));
  notify({kHook});
  ruled_.request({.apply = "rules"}, now_);
  EXPECT_THAT(ruled_.desk->notifier().monitors(), testing::IsEmpty());
  EXPECT_EQ(ruled_.desk->request({.monitor = "rules", .urls = {kHook}}, now_).code(), ErrorCode::not_found);
}

TEST_F(NotifiedMonitor, NoReadShowsTheUrl) {
  notify({kHook});
  told_within(2);
  for (const char* path :
       {"/v1/alerts", "/v1/alerts/rules", "/api/v2/status", "/api/v2/receivers", "/api/v2/alerts/groups"}) {
    const ApiReply reply = ask({.method = "GET", .path = path});
    EXPECT_EQ(reply.status, 200) << path;
    EXPECT_THAT(reply.json, testing::Not(HasSubstr("SECRET"))) << path;
  }
  EXPECT_THAT(ask({.method = "GET", .path = "/v1/alerts/rules"}).json, HasSubstr(R"("notifies":["webhook"])"));
}

TEST_F(NotifiedMonitor, AWrongRequestChangesNothing) {
  ApiCall call{.method = "POST", .path = "/v1/monitors/notify"};
  for (const char* body :
       {R"({"name":"rules"})", R"({"urls":[]})", R"({"name":"rules","urls":"http://a/"})",
        R"({"name":"rules","urls":["http://a/","a"]})", R"({"name":"rules","urls":["http://a/","http://a/"]})"}) {
    call.body = body;
    EXPECT_EQ(ask(call).status, 400) << body;
  }
  call.body = R"({"name":"rules","urls":["http://127.0.0.1:9/"]})";
  EXPECT_TRUE(ask(call).request);
  call.query = "check=true";
  EXPECT_FALSE(ask(call).request);
}

}  // namespace
}  // namespace weir::processor::alert
