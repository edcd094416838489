#include "processor/monitor/notify/notifier.h"

#include <gtest/gtest.h>
#include <re2/re2.h>

namespace weir::processor::alert {
namespace {

constexpr const char* kConfig = R"(
route:
  receiver: ops
  group_by: [alertname]
  group_wait: 10s
  group_interval: 60s
  repeat_interval: 10m
receivers:
- name: ops
  webhook_configs: [{url: "http://127.0.0.1/"}]
inhibit_rules:
- source_matchers: [severity=critical]
  target_matchers: [severity=warning]
  equal: [host]
flapping: {starts: 3, within: 30m}
)";

/// A notifier with its log, and a receiver that takes everything unless told otherwise.
class NotifierTest : public testing::Test {
 protected:
  NotifierTest() { apply(*notifier_.configure(kConfig, 0)); }

  void apply(Notifier::Decision d) {
    for (AlertRecord& r : d.records) log_.push_back(std::move(r));
    for (Notification& n : d.notifications) on_the_way_.push_back(std::move(n));
  }
  static Alert alert(const char* host, int64_t starts_ms, const char* severity = "warning") {
    Alert a;
    a.labels = {{"alertname", "Down"}, {"host", host}, {"severity", severity}};
    a.starts_ms = starts_ms;
    return a;
  }
  void fire(const char* host, int64_t second, const char* severity = "warning") {
    apply(notifier_.receive({alert(host, second * 1000, severity)}, second * 1000));
  }
  void resolve(const char* host, int64_t second, const char* severity = "warning") {
    Alert a = alert(host, 0, severity);
    a.ends_ms = second * 1000;
    apply(notifier_.receive({a}, second * 1000));
  }
  /// Time passes up to this second; what was sent since the last call, as "SECOND: host, ended host; …".
  std::string until(int64_t second, bool arrives = true) {
    std::string out;
    while (notifier_.next_ms() <= second * 1000) {
      const int64_t now = notifier_.next_ms();
      apply(notifier_.tick(now));
      if (arrives) out += deliver(now);
    }
    return out;
  }
  std::string deliver(int64_t now) {
    std::string out;
    for (const Notification& n : std::exchange(on_the_way_, {})) {
      out += std::to_string(now / 1000) + ":";
      for (const auto& [a, resolved] : n.alerts)
        out += (resolved ? " ended " : " ") + std::string(label_value(a.labels, "host")) +
               (a.flapping ? " (flapping)" : "");
      out += "; ";
      apply(notifier_.finished({n.channel, n.id, ""}, now));
    }
    return out;
  }
  /// The receiver does not take the notification that is on its way.
  void fail(int64_t now) {
    const Notification n = std::exchange(on_the_way_, {}).at(0);
    apply(notifier_.finished({n.channel, n.id, "it answered 503"}, now));
  }
  /// Another node replays the log, as compaction may have left it.
  void fail_over(int64_t now) {
    std::map<std::string, std::optional<std::string>> newest;
    for (const AlertRecord& r : log_) newest[r.key] = r.value;
    notifier_ = Notifier();
    for (const auto& [key, value] : newest) notifier_.replay({key, value});
    on_the_way_.clear();
    apply(notifier_.take_over(now));
  }

  Notifier notifier_;
  std::vector<AlertRecord> log_;
  std::vector<Notification> on_the_way_;
};

constexpr int64_t kDaySeconds = 86'400;
constexpr ClockDoubt kJumpedADay{kDaySeconds * 1000, true};

TEST_F(NotifierTest, GoesOnAfterTheClockWasAhead) {
  fire("a", kDaySeconds);
  fire("b", kDaySeconds);
  EXPECT_EQ(until(kDaySeconds + 10), "86410: a b; ");
  resolve("b", kDaySeconds + 20);
  apply(notifier_.follow_clock(100'000, {}));
  fail_over(100'000);
  EXPECT_EQ(until(100), "100: a ended b; ");
  EXPECT_EQ(notifier_.status(100'000).at(0).alert->starts_ms, 100'000);
  EXPECT_EQ(until(700), "700: a; ");
}

TEST_F(NotifierTest, RepeatsAfterTheClockWasAhead) {
  fire("a", kDaySeconds);
  EXPECT_EQ(until(kDaySeconds + 10), "86410: a; ");
  fail_over(100'000);
  apply(notifier_.follow_clock(100'000, {}));
  EXPECT_EQ(until(700), "700: a; ");
}

TEST_F(NotifierTest, AJumpLetsNoAlertTimeOut) {
  Alert limited = alert("a", 0);
  limited.ends_ms = 240'000;
  apply(notifier_.receive({limited}, 0));
  EXPECT_EQ(until(10), "10: a; ");
  const int64_t ahead_ms = (kDaySeconds + 20) * 1000;
  apply(notifier_.follow_clock(ahead_ms, kJumpedADay));
  apply(notifier_.tick(ahead_ms));
  EXPECT_EQ(deliver(ahead_ms), "86420: a; ");
  apply(notifier_.follow_clock(60'000, {0, true}));
  EXPECT_EQ(until(600), "300: ended a; ") << "it has its four minutes once more";
}

TEST_F(NotifierTest, AnAlertThatEndedWhileTheClockWasBehindLastsOnlyMinutes) {
  Alert ended = alert("a", 0);
  ended.ends_ms = kDaySeconds * 1000;
  apply(notifier_.receive({ended}, 0));
  const int64_t right_ms = (kDaySeconds + 20) * 1000;
  apply(notifier_.follow_clock(right_ms, kJumpedADay));
  EXPECT_EQ(notifier_.firing(right_ms), 1U);
  EXPECT_EQ(notifier_.firing(right_ms + ClockDoubt::kHarmlessMs), 0U);
}

TEST_F(NotifierTest, AJumpNeitherEndsASilenceNorBringsOneBack) {
  apply(*notifier_.silence({.id = "s", .matchers = R"(host="a")", .ends_ms = 3'600'000}, 0));
  apply(*notifier_.silence({.id = "t", .matchers = R"(host="b")", .ends_ms = 3'600'000'000}, 0));
  fire("a", 0);
  fire("b", 0);
  const int64_t ahead_ms = 10 * kDaySeconds * 1000;
  apply(notifier_.follow_clock(ahead_ms, {ahead_ms - 5000, true}));
  apply(notifier_.tick(ahead_ms));
  EXPECT_EQ(deliver(ahead_ms), "");
  apply(*notifier_.expire_silence("t", ahead_ms));
  apply(notifier_.follow_clock(60'000, {0, true}));
  EXPECT_EQ(until(60), "60: b; ");
}

TEST_F(NotifierTest, TellsOfAGroupOnceAndOfItsChanges) {
  fire("a", 0);
  fire("b", 5);
  EXPECT_EQ(until(69), "10: a b; ");
  EXPECT_EQ(until(130), "") << "nothing changed";
  fire("c", 131);
  resolve("a", 132);
  EXPECT_EQ(until(200), "190: ended a b c; ") << "at the next interval of the group";
  resolve("b", 201);
  resolve("c", 201);
  EXPECT_EQ(until(1000), "250: ended b ended c; ");
  EXPECT_EQ(notifier_.next_ms(), INT64_MAX) << "nothing is left";
}

TEST_F(NotifierTest, RepeatsAfterTheInterval) {
  fire("a", 0);
  EXPECT_EQ(until(1300), "10: a; 610: a; 1210: a; ");
}

TEST_F(NotifierTest, AnAcknowledgedAlertIsNotRepeated) {
  fire("a", 0);
  until(20);
  const std::string id = notifier_.status(20'000).at(0).fingerprint;
  apply(*notifier_.acknowledge(id, "kim", 20'000));
  EXPECT_EQ(until(1300), "");
  fire("b", 1300);
  EXPECT_EQ(until(1400), "1330: a b; ") << "news are still told";
  EXPECT_EQ(notifier_.acknowledge("00", "kim", 0).code(), ErrorCode::not_found);
}

TEST_F(NotifierTest, AShortAlertThatNobodyHeardOfEndsInSilence) {
  fire("a", 0);
  resolve("a", 5);
  EXPECT_EQ(until(1000), "");
}

TEST_F(NotifierTest, KeepsAlertsForADayAfterTheirEnd) {
  fire("b", 0);
  resolve("b", 5);
  until(60);
  fire("a", 100);
  until(120);
  resolve("a", 130);
  until(1000);
  EXPECT_TRUE(notifier_.status(1'000'000).empty());
  fail_over(1'000'000);
  const auto ended = notifier_.ended();
  ASSERT_EQ(ended.size(), 2u);
  EXPECT_EQ(label_value(ended[0].alert->labels, "host"), "b");
  EXPECT_EQ(ended[0].why, "nobody was notified");
  EXPECT_EQ(ended[1].alert->starts_ms, 100'000);
  EXPECT_EQ(ended[1].alert->ends_ms, 130'000);
  EXPECT_EQ(ended[1].why, "sent to `ops` (webhook)");
  EXPECT_EQ(ended[1].fingerprint, fingerprint_text(fingerprint(ended[1].alert->labels)));
  apply(notifier_.tick(86'400'000 + 6'000));
  EXPECT_EQ(notifier_.ended().size(), 1u);
}

TEST_F(NotifierTest, KeepsTheEndOfAnAlertThatStartsAgainSoon) {
  fire("a", 0);
  until(20);
  resolve("a", 30);
  fire("a", 40);
  ASSERT_EQ(notifier_.ended().size(), 1u);
  EXPECT_EQ(notifier_.ended()[0].alert->ends_ms, 30'000);
  EXPECT_EQ(notifier_.status(40'000).size(), 1u);
}

TEST_F(NotifierTest, ForgetsTheOldestEndsIfThereAreTooMany) {
  for (int i = 0; i < static_cast<int>(Notifier::kEndedMax) + 5; ++i) {
    const std::string host = "h" + std::to_string(i);
    fire(host.c_str(), i);
    resolve(host.c_str(), i);
  }
  until(5000);
  EXPECT_EQ(notifier_.ended().size(), Notifier::kEndedMax);
  EXPECT_EQ(label_value(notifier_.ended()[0].alert->labels, "host"), "h5");
}

TEST_F(NotifierTest, ASilenceMutesUntilItsEnd) {
  Silence s;
  s.matchers = "host=a";
  s.ends_ms = 100'000;
  apply(*notifier_.silence(s, 0));
  fire("a", 0);
  fire("b", 0);
  EXPECT_EQ(until(99), "10: b; ");
  EXPECT_EQ(until(200), "130: a b; ");
  s.matchers = "host=~\".*\"";
  s.ends_ms = 999'000;
  EXPECT_EQ(notifier_.silence(s, 0).code(), ErrorCode::invalid_argument) << "it would mute everything";
}

TEST_F(NotifierTest, ACriticalAlertMutesTheWarningOfItsHost) {
  fire("a", 0, "critical");
  fire("a", 0);
  fire("b", 0);
  EXPECT_EQ(until(60), "10: a b; ");
  std::string muted, unquoted;
  for (const Notifier::Status& s : notifier_.status(60'000)) {
    if (s.inhibited_by.empty()) continue;
    muted += s.why;
    unquoted += s.unquoted_why;
  }
  EXPECT_EQ(unquoted, "muted by …; not sent to `ops` (webhook) yet; its group is due in 10s");
  EXPECT_EQ(
      muted,
      R"(muted by {alertname="Down", host="a", severity="critical"}; not sent to `ops` (webhook) yet; its group is due in 10s)");
  resolve("a", 61, "critical");
  EXPECT_EQ(until(80), "70: ended a a b; ");
}

TEST_F(NotifierTest, AFailoverRepeatsOnlyWhatMayNotHaveArrived) {
  fire("a", 0);
  until(10, false);
  ASSERT_EQ(on_the_way_.size(), 1u);
  const std::string id = on_the_way_[0].id;
  fail_over(11'000);
  ASSERT_EQ(on_the_way_.size(), 1u);
  EXPECT_EQ(on_the_way_[0].id, id) << "so that the receiver can drop the second";
  EXPECT_EQ(deliver(11'000), "11: a; ");
  fail_over(12'000);
  EXPECT_EQ(until(600), "") << "what has arrived is on record";
  resolve("a", 600);
  fail_over(601'000);
  EXPECT_EQ(until(700), "610: ended a; ");
}

TEST_F(NotifierTest, AFailureIsTriedAgainSoon) {
  fire("a", 0);
  until(10, false);
  resolve("a", 11);
  fail(12'000);
  EXPECT_EQ(until(200), "") << "the receiver was never told that it started";
  fire("b", 200);
  until(210, false);
  fail(211'000);
  EXPECT_EQ(notifier_.status(221'000).at(0).why,
            "not delivered to `ops` (webhook) 10s ago: it answered 503; next attempt in 20s");
  EXPECT_EQ(notifier_.status(221'000).at(0).unquoted_why,
            "not delivered to `ops` (webhook) 10s ago: …; next attempt in 20s");
  EXPECT_EQ(until(300), "241: b; ");
}

TEST_F(NotifierTest, ARestartOrANewConfigurationTriesAgainAtOnce) {
  fire("a", 0);
  until(10, false);
  fail(11'000);
  apply(notifier_.take_over(12'000));
  until(12, false);
  fail(13'000);
  apply(*notifier_.configure(kConfig, 14'000));
  EXPECT_TRUE(notifier_.failing(14'000).empty());
  EXPECT_EQ(until(300), "14: a; ");
}

TEST_F(NotifierTest, ANewAddressTakesOverFromAttemptsAtTheOldOne) {
  fire("a", 0);
  until(10, false);
  const Notification old = std::exchange(on_the_way_, {}).at(0);
  apply(notifier_.finished({old.channel, old.id, "no connection", true}, 11'000));
  std::string config = kConfig;
  apply(*notifier_.configure(config, 12'000));
  EXPECT_TRUE(on_the_way_.empty()) << "the sender is still trying the same address";
  apply(*notifier_.configure(config.insert(config.find("127.0.0.1/") + 9, ":81"), 13'000));
  EXPECT_EQ(deliver(13'000), "13: a; ");
  apply(notifier_.finished({old.channel, old.id, "no connection"}, 70'000));
  EXPECT_TRUE(notifier_.failing(70'000).empty());
}

TEST_F(NotifierTest, FlappingIsOneAlertUntilItIsQuiet) {
  std::string told;
  for (int64_t t = 0; t < 1200; t += 120) {
    fire("a", t);
    told += until(t + 50);
    resolve("a", t + 51);
    told += until(t + 119);
  }
  EXPECT_EQ(told, "10: a; 70: ended a; 130: a; 190: ended a; 250: a (flapping); 850: a (flapping); ")
      << "the usual repeats";
  EXPECT_EQ(until(3000), "1450: a (flapping); 1750: ended a (flapping); ") << "ten minutes after its last end";
}

TEST_F(NotifierTest, ANewConfigurationKeepsWhatWasSent) {
  fire("a", 0);
  until(20);
  apply(*notifier_.configure(std::string(kConfig) + "time_intervals: []\n", 21'000));
  EXPECT_EQ(until(600), "");
  EXPECT_NE(notifier_.configure("route: {receiver: opps}\nreceivers: [{name: ops}]", 0)
                .error()
                .detail.find("1:19: there is no receiver `opps`; did you mean `ops`?"),
            std::string::npos);
}

TEST_F(NotifierTest, AnEndWaitsADayForItsReceiver) {
  fire("a", 0);
  until(10);
  resolve("a", 20);
  for (int64_t t = 70; t <= 86'500; t += 60) {
    until(t, false);
    if (!on_the_way_.empty()) fail(t * 1000);
  }
  EXPECT_TRUE(notifier_.status(0).empty()) << "or else a dead receiver would fill the memory";
}

TEST_F(NotifierTest, ChannelsKeepTheirLogWhenOthersAreAdded) {
  fire("a", 0);
  until(20);
  std::string more = kConfig;
  more.replace(more.find("  webhook_configs"), 0, "  dingtalk_configs: [{url_env: WEIR_SECRET_DING}]\n");
  apply(*notifier_.configure(more, 21'000));
  until(70, false);
  ASSERT_EQ(on_the_way_.size(), 1u);
  EXPECT_EQ(on_the_way_[0].settings.kind, "dingtalk");
}

/// Two routes with the same matchers and receiver. The night ends at second 600.
std::string twin_routes(const std::string& first, const std::string& second) {
  return "route: {receiver: ops, group_wait: 10s, group_interval: 60s, routes: ["
         "{matchers: [alertname=Down], continue: true, " +
         first + "}, {matchers: [alertname=Down], " + second + R"(}]}
receivers: [{name: ops, webhook_configs: [{url: "http://127.0.0.1/"}]}, {name: none}]
time_intervals: [{name: night, time_intervals: [{times: [{start_time: "00:00", end_time: "00:10"}]}]}])";
}

TEST_F(NotifierTest, OfTwinRoutesTheActiveOneSetsThePace) {
  const std::string night = "active_time_intervals: [night], group_wait: 100s, group_interval: 200s",
                    day = "mute_time_intervals: [night], repeat_interval: 10m";
  for (const std::string& config : {twin_routes(night, day), twin_routes(day, night)}) {
    notifier_ = Notifier();
    apply(*notifier_.configure(config, 0));
    fire("a", 0);
    EXPECT_EQ(until(110), "100: a; ");
    EXPECT_EQ(notifier_.status(110'000).at(0).why, "sent to `ops` (webhook) 10s ago");
    fire("b", 110);
    EXPECT_EQ(until(510), "300: a b; ");
    resolve("b", 510);
    EXPECT_EQ(until(1300), "620: a ended b; 1220: a; ") << "the day continues from what the night has sent";
  }
}

TEST_F(NotifierTest, TwinRoutesThatAreBothActiveNotifyOnce) {
  apply(*notifier_.configure(twin_routes("group_wait: 30s, repeat_interval: 5m", ""), 0));
  fire("a", 0);
  EXPECT_EQ(until(400), "10: a; 310: a; ");
}

TEST_F(NotifierTest, AMutedTwinRouteDoesNotShiftAnEmptyGroup) {
  apply(*notifier_.configure(twin_routes("", "mute_time_intervals: [night], group_interval: 7s"), 0));
  fire("a", 0);
  EXPECT_EQ(until(20), "10: a; ");
  resolve("a", 20);
  EXPECT_EQ(until(90), "70: ended a; ");
  fire("b", 90);
  EXPECT_EQ(until(200), "130: b; ");
}

TEST_F(NotifierTest, TwinRoutesMayGroupDifferently) {
  apply(*notifier_.configure(twin_routes("group_by: [host], group_wait: 20s", "mute_time_intervals: [night]"), 0));
  fire("a", 0);
  fire("b", 0);
  EXPECT_EQ(until(700), "20: a; 20: b; 610: a b; ");
}

TEST_F(NotifierTest, ATwinRouteCountsOnlyForTheAlertsThatItLeadsToTheGroup) {
  apply(*notifier_.configure(
      twin_routes("routes: [{match: {host: b}, receiver: none}]", "mute_time_intervals: [night]"), 0));
  fire("a", 0);
  fire("b", 0);
  EXPECT_EQ(until(700), "10: a; 610: a b; ");
}

TEST_F(NotifierTest, ContinuesFromTheRecordsOfAReleasedNode) {
  const std::string id = fingerprint_text(fingerprint(alert("a", 0).labels));
  log_ = {
      {"notifications", twin_routes("mute_time_intervals: [night]", "active_time_intervals: [night]")},
      {"alert/" + id, R"({"labels":{"alertname":"Down","host":"a","severity":"warning"},"starts_ms":1,"updated_ms":1,)"
                      R"("groups":["{}/{alertname=\"Down\"}:{}|ops"]})"},
      {R"(group/{}/{alertname="Down"}:{}|ops)",
       R"({"route":"{}/{alertname=\"Down\"}","receiver":"ops","next_ms":70000,"flushed_ms":10000})"},
      {R"(channel/{}/{alertname="Down"}:{}|ops|webhook[0])",
       R"({"delivered":{"id":"1","time_ms":10000,"firing":[")" + id + R"("]}})"}};
  fail_over(20'000);
  EXPECT_EQ(until(700), "") << "nothing is repeated";
  resolve("a", 700);
  EXPECT_EQ(until(800), "730: ended a; ");
}

TEST_F(NotifierTest, SilencesThatHaveEndedMakeRoom) {
  const auto add = [this](size_t number, int64_t ends_ms, int64_t now) {
    return notifier_.silence({.id = std::to_string(number), .matchers = "host=a", .ends_ms = ends_ms}, now).code();
  };
  for (size_t i = 0; i < Silences::kCountMax; ++i)
    notifier_.replay(
        {"silence/" + std::to_string(i), R"({"matchers":"host=a","ends_ms":)" + std::to_string(5000 - i) + "}"});
  EXPECT_EQ(add(Silences::kCountMax, 9000, 1000), ErrorCode::limit_reached);
  EXPECT_TRUE(notifier_.silences().complete({"", "host=b", 0, 9000, "", "", 0, "User:another"}, 1000).ok());
  EXPECT_EQ(add(0, 9000, 1000), ErrorCode::none) << "a change needs no room";
  EXPECT_EQ(add(Silences::kCountMax, 9000, 6000), ErrorCode::none);
  EXPECT_EQ(notifier_.silences().by_id().size(), Silences::kCountMax);
  EXPECT_FALSE(notifier_.silences().by_id().contains("999")) << "it was the first to end";
}

TEST_F(NotifierTest, SaysWhyANotificationIsTriedAgain) {
  fire("a", 0);
  until(10, false);
  apply(notifier_.finished({on_the_way_.at(0).channel, on_the_way_.at(0).id, "it answered 429", true}, 11'000));
  EXPECT_EQ(notifier_.status(12'000).at(0).why,
            "being sent to `ops` (webhook) for 2s, after a failed attempt: it answered 429");
  EXPECT_EQ(deliver(13'000), "13: a; ");
  EXPECT_EQ(notifier_.status(13'000).at(0).why, "sent to `ops` (webhook) 3s ago");
}

TEST_F(NotifierTest, ADisabledReceiverGetsNothingUntilTheConfigurationIsApplied) {
  fire("a", 0);
  until(10, false);
  log_.push_back(Notifier::disabled_record("ops", "it crashed the node"));
  fail_over(20'000);
  EXPECT_TRUE(on_the_way_.empty());
  EXPECT_EQ(until(200), "");
  EXPECT_EQ(notifier_.status(200'000).at(0).why,
            "`ops` (webhook) is disabled until the configuration is applied again: it crashed the node");
  apply(*notifier_.configure(kConfig, 200'000));
  fail_over(200'000);
  EXPECT_EQ(until(300), "250: a; ");
}

TEST_F(NotifierTest, LabelsThatAreNotUtf8KeepTheirGroups) {
  apply(*notifier_.configure(twin_routes("group_by: [host]", "match: {team: x}"), 0));
  fire("M\xfcller", 0);
  fire("M\xf6ller", 1);
  EXPECT_EQ(until(100), "10: M\\xfcller; 11: M\\xf6ller; ");
}

TEST_F(NotifierTest, LargeAlertsAreRefused) {
  Alert a = alert("a", 0);
  a.labels[1].value = std::string(10 << 20, 'x');
  apply(notifier_.receive({a}, 0));
  EXPECT_EQ(notifier_.alerts_dropped(), 1u);
  EXPECT_EQ(until(100), "");
  EXPECT_EQ(notifier_.recent_drops().at("Down").why, "its labels have more than 65536 bytes; shorten them");
  until(600);
  EXPECT_TRUE(notifier_.recent_drops().empty());
}

TEST_F(NotifierTest, SurvivesRecordsThatNoNodeWouldWrite) {
  fire("a", 0);
  ASSERT_EQ(until(10), "10: a; ");
  const auto written = std::ranges::find_if(log_, [](const AlertRecord& r) { return r.key.starts_with("alert/"); });
  notifier_.replay({"alert/0123456789abcdef-too-long", written->value});
  notifier_.replay({"alert/0123456789abcdef", R"({"groups":["g","g"]})"});
  notifier_.replay({"alert/0123456789abcdef", std::nullopt});
  EXPECT_EQ(until(620), "610: a; ");
}

TEST_F(NotifierTest, OnlyLongAnnotationsAreCut) {
  Alert a = alert("a", 0);
  a.annotations = {{"summary", "it is down"}, {"trace", std::string(70'000, 'x')}};
  EXPECT_FALSE(notifier_.receive({a}, 0).dropped);
  const Labels kept = notifier_.status(0).at(0).alert->annotations;
  EXPECT_EQ(label_value(kept, "summary"), "it is down");
  EXPECT_TRUE(label_value(kept, "trace").ends_with("x…"));
  EXPECT_EQ(label_value(kept, "truncated"), "its annotations had more than 65536 bytes");
}

std::string config_with_route(const std::string& fields, const std::string& rest = "") {
  return "route: {receiver: ops, group_wait: 10s, " + fields +
         "}\n"
         "receivers: [{name: ops, webhook_configs: [{url: 'http://127.0.0.1:1'}]}, {name: nobody},\n"
         "  {name: relay, alertmanager_configs: [{url: 'http://127.0.0.1:1'}], command_configs: [{}]}]\n" +
         rest;
}

TEST_F(NotifierTest, AnEmptyValueMatchesAlertsWithoutTheLabel) {
  for (const std::string& config :
       {config_with_route("routes: [{match: {team: ''}, receiver: nobody}, {receiver: ''}]"),
        config_with_route("routes: [{match_re: {team: ''}, receiver: nobody}]"),
        config_with_route("", "inhibit_rules: [{source_match: {host: a}, target_match: {team: }}]")}) {
    notifier_ = Notifier();
    apply(*notifier_.configure(config, 0));
    std::vector<Alert> all = {alert("a", 0), alert("b", 0), alert("c", 0)};
    for (const size_t i : {0, 1}) set_label(all[i].labels, "team", "shop");
    apply(notifier_.receive(all, 0));
    EXPECT_EQ(until(10), "10: a b; ") << config;
  }
  EXPECT_FALSE(NotifyConfig::parse(config_with_route("match: {team: ''}")));
  EXPECT_TRUE(NotifyConfig::parse(config_with_route("match: {team: ''}"), NotifyConfig::Origin::stored));
}

TEST_F(NotifierTest, AnEmptyListOfDaysMutesNothing) {
  apply(*notifier_.configure(config_with_route("routes: [{mute_time_intervals: [off]}]",
                                               "time_intervals: [{name: off, time_intervals: [{weekdays: []}]}]"),
                             0));
  fire("a", 0);
  EXPECT_EQ(until(10), "10: a; ");
}

TEST_F(NotifierTest, AlertsThatAnEarlierReleaseHasMisroutedAreRoutedAgain) {
  apply(*notifier_.configure(config_with_route("routes: [{receiver: nobody}]"), 0));
  fire("a", 1);
  log_.push_back({"notifications", config_with_route("routes: [{match: {host: ''}, receiver: nobody}]")});
  fail_over(20'000);
  EXPECT_EQ(until(30), "20: a; ");
}

TEST_F(NotifierTest, OnlyAnAlertmanagerGetsAlertsAgainEveryMinute) {
  apply(*notifier_.configure(config_with_route("routes: [{receiver: relay}]"), 0));
  fire("a", 0);
  ASSERT_EQ(until(10), "10: a; 10: a; ");
  apply(*notifier_.acknowledge(alert("a", 0).identity(), "ann", 10'000));
  fail_over(10'000);
  for (int64_t sent_ms = 10'000; sent_ms < 900'000;) {
    const int64_t now = notifier_.next_ms();
    ASSERT_LE(now - sent_ms, kResendMs);
    apply(notifier_.tick(now));
    for (const Notification& n : on_the_way_) EXPECT_EQ(n.settings.kind, "alertmanager");
    if (!deliver(now).empty()) sent_ms = now;
  }
  resolve("a", 960);
  until(2000);
  EXPECT_EQ(notifier_.next_ms(), INT64_MAX);
}

TEST_F(NotifierTest, AnIncidentKeepsTheKindOfKeyWithWhichItBegan) {
  apply(*notifier_.configure(config_with_route("group_by: [host], routes: [{match_re: {host: 'a|b'}}]"), 0));
  fire("a", 0);
  for (AlertRecord& r : log_)  // as a group was stored before it had that field
    if (r.value) RE2::Replace(&*r.value, R"(,"hashed_key":true)", "");
  fail_over(1000);
  fire("b", 1);
  until(11, false);
  EXPECT_TRUE(on_the_way_.at(0).released_incident_key);
  EXPECT_FALSE(on_the_way_.at(1).released_incident_key);
  EXPECT_EQ(on_the_way_.at(1).alertmanager_key, R"({}/{host=~"^(?:a|b)$"}:{host="b"})");
}

TEST_F(NotifierTest, ASourceThatExpiresMutesNoLonger) {
  Alert source = alert("a", 0, "critical");
  source.ends_ms = 5000;
  apply(notifier_.receive({source, alert("a", 0)}, 0));
  for (const int64_t now : {0, 4999, 5000, 4000, 9000}) {
    const std::vector<const Alert*> open = notifier_.unattended(now);
    ASSERT_EQ(open.size(), 1u) << now;
    EXPECT_EQ(label_value(open[0]->labels, "severity"), now < 5000 ? "critical" : "warning");
  }
}

}  // namespace
}  // namespace weir::processor::alert
