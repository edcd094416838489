#include "broker/diagnosis/history/incident_events.h"

#include "tests/broker/diagnosis/status/history_world.h"

namespace weir::broker {
namespace {

service::DiagnosisView diagnosis_with(const char* kind, service::Severity severity, WallMillis since_ms) {
  return {{{.kind = kind, .subject = "x", .message = "Cause."}}, {{"id", severity, since_ms, "", "Effect.", {0}, {}}}};
}

TEST(IncidentEvents, TellWhatLastsGetsWorseAndEnds) {
  IncidentEvents events;
  const auto told = [&](const service::DiagnosisView& diagnosis, WallMillis now) {
    std::string out;
    for (const service::EventView& event : events.missing(diagnosis, now)) {
      out += sentence_of(event);
      events.replay(event, now);
    }
    return out;
  };
  const auto mild = diagnosis_with("node_down", service::Severity::warning, 1000);
  EXPECT_EQ(told(mild, 2000), "");
  EXPECT_EQ(told(mild, 7000), "warning: Effect. Cause.");
  EXPECT_EQ(told({}, 12'000), "");
  EXPECT_EQ(told(mild, 17'000), "");
  EXPECT_EQ(told(diagnosis_with("node_down", service::Severity::critical, 1000), 22'000), "critical: Effect. Cause.");
  const auto alert = diagnosis_with("alert_firing", service::Severity::warning, 27'000);
  EXPECT_EQ(told(alert, 27'000), "alert x is firing");
  EXPECT_EQ(told(alert, 32'000), "over: Effect. Cause.");
  for (const WallMillis now : {37'000, 42'000}) EXPECT_EQ(told({{{.kind = "alerts_unknown"}}}, now), "");
  EXPECT_EQ(told({}, 47'000), "");
  EXPECT_EQ(told({}, 52'000), "alert x is resolved or silenced");
}

TEST(IncidentEvents, HaveThePresentTimeAfterTheClockHasGoneBack) {
  constexpr WallMillis kAhead = 86'400'000;
  IncidentEvents events, of_follower;
  const auto tell = [&](const service::DiagnosisView& diagnosis, WallMillis now) {
    const std::vector<service::EventView> missing = events.missing(diagnosis, now);
    for (const service::EventView& event : missing)
      for (IncidentEvents* each : {&events, &of_follower}) each->replay(event, now);
    return missing;
  };
  ASSERT_EQ(tell(diagnosis_with("node_down", service::Severity::warning, kAhead), kAhead + 5000).size(), 1U);
  EXPECT_TRUE(tell({}, kAhead + 6000).empty());
  EXPECT_TRUE(tell({}, 10'000).empty());
  EXPECT_EQ(tell({}, 15'000).at(0).time_ms, 10'001);
  for (const WallMillis now : {20'000, 25'000}) EXPECT_TRUE(of_follower.missing({}, now).empty());
}

TEST(IncidentEvents, AreToldOnceWhenAnotherNodeTakesOver) {
  HistoryWorld w;
  const auto show = [&](int node, bool ill) {
    io::Runtime& loop = w.cluster.local(node).runtime;
    loop.post([&] {
      w.histories[node]->on_diagnosis(
          ill ? diagnosis_with("node_down", service::Severity::warning, loop.wall_now() - 5000)
              : service::DiagnosisView());
    });
    w.world.run_for(std::chrono::seconds(10));
  };
  show(0, true);
  show(1, true);
  show(2, false);
  show(2, false);
  show(0, false);
  show(0, false);
  EXPECT_EQ(HistoryWorld::count(w.get(1, "/v1/history"), R"("state":"began")"), 1U);
  EXPECT_EQ(HistoryWorld::count(w.get(1, "/v1/history"), R"("state":"ended")"), 1U);
}

}  // namespace
}  // namespace weir::broker
