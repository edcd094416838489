#include "processor/monitor/alerting/incident_alerts.h"

#include <gmock/gmock.h>

#include "processor/monitor/alerting/alert_findings.h"

namespace weir::processor::alert {
namespace {

/// A leader, and a node that follows what it commits.
struct IncidentAlertsTest : testing::Test {
  using Told = std::vector<std::string>;
  IncidentAlertsTest() { commit(*configure("incident_receiver: ops")); }
  Result<Notifier::Decision> configure(const std::string& more) {
    const std::string hook = "webhook_configs: [{url: 'http://127.0.0.1:1/'}]";
    return leader.configure(
        "route: {receiver: all}\nreceivers: [{name: ops, " + hook + "}, {name: all, " + hook + "}]\n" + more, now);
  }
  void commit(const Notifier::Decision& decision) {
    for (const AlertRecord& record : decision.records) incidents.replay(record);
    for (const auto& [name, loss] : decision.lost) told.push_back("lost " + name);
    for (const Notification& n : decision.notifications) commit(leader.finished(deliver(n, ""), now));
  }
  Outcome deliver(const Notification& n, const char* how) {
    if (problem.empty()) told.push_back(n.receiver + (n.alerts.at(0).resolved ? " resolved" : " firing") + how);
    return {n.channel, n.id, problem};
  }
  /// What receivers get while the diagnosis has a problem of this kind, or none.
  Told during(int seconds, const std::string& kind) {
    service::DiagnosisView diagnosis;
    if (!kind.empty()) diagnosis = {{{.kind = kind}}, {{.id = kind, .causes = {0}}}};
    for (; seconds > 0; seconds -= 5) {
      incidents.look(alerts_of_incidents(diagnosis), now += 5000);
      if (commits) {
        commit(leader.receive(incidents.reports(leader, now), now));
        commit(leader.tick(now));
      }
      for (const Notification& n : incidents.send_directly(now)) incidents.finished(deliver(n, " directly"), now);
    }
    return std::exchange(told, {});
  }

  AlertDesk desk{[](const std::string&) { return std::string(); }};
  Notifier& leader = desk.notifier();
  IncidentAlerts incidents;
  int64_t now = 1'000'000;
  bool commits = true;
  std::string problem;
  Told told;
};

TEST_F(IncidentAlertsTest, AnIncidentThatLastsIsToldOnce) {
  EXPECT_EQ(during(10, "node_down"), Told());
  EXPECT_EQ(during(60, "alert_firing"), Told());
  EXPECT_EQ(during(300, "node_down"), Told{"ops firing"});
  EXPECT_TRUE(alert_findings(desk, now, true).empty());
  EXPECT_EQ(during(60, ""), Told{"ops resolved"});
}

TEST_F(IncidentAlertsTest, WithoutALogTheNodeTellsByItselfUnlessSilenced) {
  commit(*leader.silence({.matchers = R"(incident="disk_full")", .ends_ms = now + 3'600'000}, now));
  commits = false;
  incidents.reset();
  EXPECT_EQ(during(60, "disk_full"), Told());
  EXPECT_EQ(during(25, "quorum_lost"), Told{"ops firing directly"});
  EXPECT_EQ(during(300, "quorum_lost"), Told());
  EXPECT_EQ(during(60, ""), Told{"ops resolved directly"});
}

TEST_F(IncidentAlertsTest, ARestartedLeaderWaitsForTheProblemToBeFoundAgain) {
  during(30, "node_down");
  incidents = {};
  EXPECT_EQ(during(40, ""), Told());
  EXPECT_EQ(during(30, ""), Told{"ops resolved"});
}

TEST_F(IncidentAlertsTest, NobodyIsToldUnasked) {
  EXPECT_THAT(configure("incident_receiver: opps").error().detail, testing::HasSubstr("no receiver `opps`"));
  during(30, "node_down");
  commit(*configure(""));
  EXPECT_EQ(during(600, "node_down"), Told());
}

TEST_F(IncidentAlertsTest, AnAlertThatEndsUntoldIsALoss) {
  problem = "connection refused";
  EXPECT_EQ(during(60, "node_down"), Told());
  EXPECT_EQ(during(60, ""), Told{"lost ops"});
}

}  // namespace
}  // namespace weir::processor::alert
