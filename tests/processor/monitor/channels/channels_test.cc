#include "processor/monitor/channels/channels.h"

#include <gtest/gtest.h>

#include "processor/monitor/alerting/desk/alert_desk.h"

namespace weir::processor::alert {
namespace channels_test {

constexpr int64_t kTime = 1'700'000'000'120;  // 2023-11-14T22:13:20.12Z

Notification example(const char* kind) {
  Notification n;
  n.id = "0123456789abcdef";
  n.receiver = "ops";
  n.alertmanager_key = n.group_key = "{}:{alertname=\"Slow\"}";
  n.group_labels = {{"alertname", "Slow"}};
  n.settings.kind = kind;
  Alert a;
  a.labels = {{"alertname", "Slow"}, {"host", "a"}, {"severity", "critical"}};
  a.annotations = {{"summary", "p95 > 1 s & rising"}};
  a.starts_ms = kTime;
  n.alerts.push_back({a, false});
  a.labels[1].value = "b";
  a.ends_ms = kTime + 60'880;
  n.alerts.push_back({a, true});
  return n;
}

ChannelRequest request(const Notification& n, std::map<std::string, std::string> settings) {
  auto r = channel_request(
      n, "http://weir:8081/alerts", [&](const std::string& name) -> Result<std::string> { return settings[name]; },
      kTime + 3);
  EXPECT_TRUE(r);
  return *r;
}

TEST(Channels, TheWebhookIsAlertmanagers) {
  const ChannelRequest r = request(example("webhook"), {{"url", "http://hook/x"}});
  EXPECT_EQ(r.url, "http://hook/x");
  EXPECT_EQ(
      r.body,
      R"({"receiver":"ops","status":"firing","alerts":[)"
      R"({"status":"firing","labels":{"alertname":"Slow","host":"a","severity":"critical"},"annotations":{"summary":"p95 \u003e 1 s \u0026 rising"},)"
      R"("startsAt":"2023-11-14T22:13:20.12Z","endsAt":"0001-01-01T00:00:00Z","generatorURL":"","fingerprint":"660c5ce1add29370"},)"
      R"({"status":"resolved","labels":{"alertname":"Slow","host":"b","severity":"critical"},"annotations":{"summary":"p95 \u003e 1 s \u0026 rising"},)"
      R"("startsAt":"2023-11-14T22:13:20.12Z","endsAt":"2023-11-14T22:14:21Z","generatorURL":"","fingerprint":"36bbd9897b2881ff"}],)"
      R"("groupLabels":{"alertname":"Slow"},"commonLabels":{"alertname":"Slow","severity":"critical"},)"
      R"("commonAnnotations":{"summary":"p95 \u003e 1 s \u0026 rising"},"externalURL":"http://weir:8081/alerts",)"
      R"("version":"4","groupKey":"{}:{alertname=\"Slow\"}","truncatedAlerts":0})"
      "\n");
  EXPECT_EQ(r.headers.back().second, "0123456789abcdef") << "receivers can drop what comes twice";
}

TEST(Channels, AWebhookCanBeSignedAndShort) {
  Notification n = example("webhook");
  n.settings.alerts_max = 1;
  const ChannelRequest r = request(n, {{"url", "http://hook/x"}, {"secret", "s"}});
  EXPECT_NE(r.body.find(R"("truncatedAlerts":1)"), std::string::npos);
  EXPECT_EQ(r.headers[0].first, "X-Weir-Signature");
}

TEST(Channels, SlackGetsAColourAndALineForEachAlert) {
  const ChannelRequest r = request(example("slack"), {{"api_url", "http://slack/x"}, {"channel", "#ops"}});
  EXPECT_EQ(
      r.body,
      R"j({"channel":"#ops","attachments":[{"title":"CRITICAL: Slow (1 firing)","title_link":"http://weir:8081/alerts",)j"
      R"("text":"• p95 &gt; 1 s &amp; rising\n• resolved: Slow host=b",)"
      R"j("fallback":"CRITICAL: Slow (1 firing)\n• p95 &gt; 1 s &amp; rising\n• resolved: Slow host=b",)j"
      R"("mrkdwn_in":["fallback","pretext"],"color":"danger"}]})");
}

TEST(Channels, TitleAndTextMayBeTemplates) {
  const ChannelRequest r = request(
      example("telegram"),
      {{"api_url", "http://127.0.0.1:1"},
       {"bot_token", "t"},
       {"chat_id", "1"},
       {"title", "[{{ .Status | toUpper }}] {{ .CommonLabels.alertname }}{{ .CommonLabels.host }}"},
       {"text",
        "{{ range .Alerts.Firing }}{{ .Labels.host }}: {{ .Annotations.summary }}\n{{ end }}"
        "{{ range .Alerts }}{{ .Labels.host }}={{ .Status }} {{- end }} {{ .GroupLabels.alertname }}"}});
  EXPECT_NE(r.body.find(R"("text":"[FIRING] Slow\na: p95 > 1 s & rising\na=firingb=resolved Slow")"), std::string::npos)
      << r.body;
}

TEST(Channels, DingTalkAndFeishuAreSigned) {
  const ChannelRequest ding = request(example("dingtalk"),
                                      {{"url", "http://ding/send?access_token=t"}, {"secret", "SEC123"}});
  EXPECT_EQ(ding.url,
            "http://ding/"
            "send?access_token=t&timestamp=1700000000123&sign=FVgVLxEM%2BJweBRCq6YFMJ4KCCc7PFGREuLoDL%2FV5GSc%3D");
  EXPECT_TRUE(
      ding.body.starts_with(R"j({"msgtype":"markdown","markdown":{"title":"CRITICAL: Slow (1 firing)","text":"### )j"));
  const ChannelRequest feishu = request(example("feishu"), {{"url", "http://feishu/x"}, {"secret", "SEC123"}});
  EXPECT_TRUE(feishu.body.starts_with(
      R"({"timestamp":"1700000000","sign":"j/tImR0k8vYXRsYw0+GHVQkV1v/J/8obOuMU7PE/KDo=","msg_type":"text","content":{"text":")"));
}

TEST(Channels, PagerDutyKeepsOneIncidentPerGroup) {
  Notification n = example("pagerduty");
  const std::string fired = request(n, {{"routing_key", "k"}, {"url", "http://127.0.0.1:1"}}).body;
  n.alerts.erase(n.alerts.begin());
  const std::string ended = request(n, {{"routing_key", "k"}, {"url", "http://127.0.0.1:1"}}).body;
  auto incident = [](const std::string& body) { return body.substr(body.find("dedup_key"), 30); };
  EXPECT_NE(fired.find(R"("event_action":"trigger")"), std::string::npos);
  EXPECT_NE(ended.find(R"("event_action":"resolve")"), std::string::npos);
  EXPECT_EQ(incident(fired), incident(ended));
}

TEST(Channels, IncidentsHaveTheKeysOfAlertmanager) {
  const std::string key = "cad65463d11e13d83ed22ad561d73269e67fe33734367787065cd4e397bf771c";
  const std::map<std::string, std::string> settings = {
      {"routing_key", "k"}, {"url", "http://127.0.0.1:1"}, {"api_url", "http://127.0.0.1:1/"}};
  Notification n = example("pagerduty");
  EXPECT_NE(request(n, settings).body.find(R"("dedup_key":")" + key), std::string::npos);
  n.released_incident_key = true;
  EXPECT_NE(request(n, settings).body.find(R"("dedup_key":"c501eba1007739c4")"), std::string::npos);
  n = example("opsgenie");
  EXPECT_NE(request(n, settings).body.find(R"("alias":")" + key), std::string::npos);
  n.alerts.erase(n.alerts.begin());
  EXPECT_EQ(request(n, settings).url, "http://127.0.0.1:1/v2/alerts/" + key + "/close?identifierType=alias");
}

std::string mistake(const std::string& channel) {
  auto c = NotifyConfig::parse("route: {receiver: r}\nreceivers:\n- name: r\n  " + channel);
  return c ? "" : c.error().detail;
}

TEST(Channels, MailsGoThroughTheSmarthost) {
  std::map<std::string, std::string> settings = {{"smarthost", "mail:587"},
                                                 {"from", "Weir <weir@example.org>"},
                                                 {"to", "ops@example.org, \"The boss\" <boss@example.org>"},
                                                 {"auth_username", "weir"},
                                                 {"auth_password", "s"}};
  const ChannelRequest r = request(example("email"), settings);
  EXPECT_EQ(r.url, "smtp://mail:587");
  EXPECT_EQ(r.transport, Transport::smtp);
  EXPECT_EQ(r.smtp.from, "weir@example.org");
  EXPECT_EQ(r.smtp.to, (std::vector<std::string>{"ops@example.org", "boss@example.org"}));
  EXPECT_EQ(r.smtp.password, "s");
  EXPECT_TRUE(r.smtp.require_tls);
  settings["smarthost"] = "mail:465";
  EXPECT_EQ(request(example("email"), settings).url, "smtps://mail:465");
}

TEST(Channels, MailsNeedAddressesAndTlsForPasswords) {
  auto email = [](const std::string& more) {
    return mistake("email_configs: [{to: ops@example.org, from: weir@example.org, smarthost: 'mail:25'" + more + "}]");
  };
  EXPECT_EQ(email(""), "");
  EXPECT_EQ(email(", require_tls: false"), "");
  EXPECT_NE(email(", require_tls: maybe").find("true or false"), std::string::npos);
  EXPECT_NE(email(", auth_username: weir").find("`auth_password_file`"), std::string::npos);
  EXPECT_NE(email(", auth_username: weir, auth_password: x").find("is a secret"), std::string::npos);
  EXPECT_EQ(email(", auth_username: weir, auth_password_env: WEIR_SECRET_MAIL"), "");
  EXPECT_NE(
      email(", auth_username: weir, auth_password_env: WEIR_SECRET_MAIL, require_tls: false").find("only over TLS"),
      std::string::npos);
  EXPECT_NE(mistake("email_configs: [{to: ops, from: a@b, smarthost: 'mail:25'}]").find("`to`"), std::string::npos);
  EXPECT_NE(mistake("email_configs: [{to: a@b, from: a@b, smarthost: 'mail:25/x'}]").find("HOST:PORT"),
            std::string::npos);
}

TEST(Channels, MailsShareGlobalSettings) {
  const auto config = NotifyConfig::parse(R"(
global: {smtp_smarthost: 'mail:587', smtp_from: weir@example.org, smtp_auth_username: weir, smtp_auth_password_file: mail}
route: {receiver: r}
receivers:
- name: r
  email_configs: [{to: a@b}, {to: a@b, from: c@d, auth_password_env: WEIR_SECRET_MAIL}]
)");
  ASSERT_TRUE(config) << config.error().detail;
  const std::vector<Channel>& mails = (*config)->receivers.at("r").channels;
  EXPECT_EQ(mails.at(0).settings.at("from"), "weir@example.org");
  EXPECT_EQ(mails.at(0).settings.at("auth_password_file"), "mail");
  EXPECT_EQ(mails.at(1).settings.at("from"), "c@d");
  EXPECT_FALSE(mails.at(1).settings.contains("auth_password_file"));
}

TEST(Channels, AlertmanagerGetsTheAlertsThemselves) {
  const ChannelRequest r = request(example("alertmanager"), {{"url", "http://am:9093/"}});
  EXPECT_EQ(r.url, "http://am:9093/api/v2/alerts");
  EXPECT_NE(r.body.find(R"("startsAt":"2023-11-14T22:13:20.12Z","endsAt":"2023-11-14T22:17:20.123Z")"),
            std::string::npos)
      << r.body;
  EXPECT_NE(r.body.find(R"("endsAt":"2023-11-14T22:14:21Z")"), std::string::npos) << r.body;
}

TEST(Channels, NotificationsCannotGoToInternalTopics) {
  EXPECT_EQ(mistake("topic_configs: [{topic: alerts}]"), "");
  EXPECT_NE(mistake("topic_configs: [{topic: __weir_alerts}]").find("internal"), std::string::npos);
  EXPECT_NE(mistake("topic_configs: [{topic: a/b}]").find("letters"), std::string::npos);
  EXPECT_EQ(mistake("topic_configs: [{}]"), "4:19: a channel needs `topic`");
}

TEST(Channels, OnlyTheOperatorNamesTheCommand) {
  EXPECT_EQ(mistake("command_configs: [{}]"), "");
  EXPECT_NE(mistake("command_configs: [{command: /bin/sh}]").find("no field `command`"), std::string::npos);
}

TEST(Channels, ALimitOfAlertsIsRefusedWhereItHasNoEffect) {
  EXPECT_EQ(mistake("webhook_configs: [{url: 'http://hook/x', max_alerts: 2}]"), "");
  EXPECT_EQ(mistake("slack_configs: [{api_url_env: WEIR_SECRET_SLACK, max_alerts: 2}]"),
            "4:64: `max_alerts` has no effect in `slack_configs`: remove it");
}

TEST(Channels, AWrongTemplateIsRefused) {
  EXPECT_NE(mistake("wecom_configs: [{url_env: WEIR_SECRET_W, text: '{{ .Status | shout }}'}]").find("shout"),
            std::string::npos);
  EXPECT_NE(mistake("slack_configs: [{api_url_env: WEIR_SECRET_W, fields: [{title: a, value: '{{ end }}'}]}]"), "");
  EXPECT_EQ(mistake("wecom_configs: [{url_env: WEIR_SECRET_W, text: '{{ .CommonLabels.host }}'}]"), "");
}

TEST(Channels, AUrlThatCannotWorkIsRefusedUnlessItIsStored) {
  for (const std::string url : {"", "hook/x", "ftp://hook/", "http://", "http://hook/a b", "http://hook:70000/",
                                "http://hook:0/", "http://${HOST}/", "http://a:hunter2@hook/"}) {
    const std::string text = "route: {receiver: r}\nreceivers: [{name: r, webhook_configs: [{url: '" + url + "'}]}]";
    const auto applied = NotifyConfig::parse(text);
    ASSERT_FALSE(applied) << url;
    EXPECT_NE(applied.error().detail.find("`url`"), std::string::npos) << applied.error().detail;
    EXPECT_EQ(applied.error().detail.find("hunter2"), std::string::npos);
    AlertDesk desk(nullptr);
    ASSERT_TRUE(desk.replay({"notifications", text}));
    desk.read_files();
    EXPECT_TRUE(desk.notifier().config().receivers.contains("r")) << url;
  }
}

TEST(Channels, AlertmanagersUsualFieldsAreTaken) {
  const auto config = NotifyConfig::parse(R"(
"global": {"smtp_smarthost": "127.0.0.1:1", "smtp_from": "Überwachung <weir@example.org>", "smtp_require_tls": False}
"templates": []
"route": {"receiver": "r"}
"receivers":
- "name": "r"
  "email_configs": [{"to": "ops@example.org,", "headers": {"Subject": "Alert"}, "send_resolved": True}]
  "webhook_configs": [{"url": "http://127.0.0.1:1/", "http_config": {"follow_redirects": no}, "timeout": "3s"}]
)");
  ASSERT_TRUE(config) << config.error().detail;
  const std::vector<Channel>& channels = (*config)->receivers.at("r").channels;
  EXPECT_FALSE(channels.at(0).http.follow_redirects);
  EXPECT_EQ(channels.at(0).timeout_ms, 3000);
  EXPECT_TRUE(channels.at(1).send_resolved);
  EXPECT_EQ(channels.at(1).settings.at("require_tls"), "false");
}

TEST(Channels, ARecordIsKeptSmallEnoughForItsTopic) {
  Notification n = example("topic");
  n.alerts[0].alert.annotations = {{"summary", std::string(50'000, 'x')}};
  n.alerts.resize(30, n.alerts[0]);
  const std::string body = request(n, {{"topic", "pages"}}).body;
  EXPECT_LT(body.size(), 1'000'000u);
  EXPECT_TRUE(body.ends_with(R"("truncatedAlerts":14})")) << body.substr(body.size() - 30);
}

TEST(Channels, SecretsDoNotStandInTheFile) {
  const std::string refused = mistake("slack_configs: [{api_url: 'https://hooks.slack.com/T0/hunter2'}]");
  EXPECT_NE(refused.find("`api_url_file` or `api_url_env`"), std::string::npos) << refused;
  EXPECT_EQ(refused.find("hunter2"), std::string::npos);
  EXPECT_EQ(mistake("slack_configs: [{api_url_env: WEIR_SECRET_SLACK}]"), "");
  EXPECT_NE(mistake("slack_configs: [{api_url_env: AWS_SECRET_ACCESS_KEY}]"), "");
  EXPECT_NE(mistake("slack_configs: [{api_url_file: /etc/shadow}]"), "");
  EXPECT_NE(mistake("slack_configs: [{api_url_file: ../key}]"), "");
  EXPECT_EQ(mistake("webhook_configs: [{send_resolved: true}]"), "4:21: a channel needs `url`");
  EXPECT_NE(mistake("slak_configs: []").find("did you mean `slack_configs`"), std::string::npos);
}

TEST(Channels, EverySettingMayComeFromAFileOrAVariable) {
  for (const ChannelKind& kind : channel_kinds()) {
    for (const char* form : {"_env: WEIR_SECRET_X", "_file: x"}) {
      std::string fields;
      for (const ChannelSetting& s : kind.settings) {
        const std::string name = s.name;
        const bool excludes_another = name == "message" || name == "description" || name == "service_key";
        if (s.is_single() && !excludes_another) fields += (fields.empty() ? "" : ", ") + name + form;
      }
      EXPECT_EQ(mistake(std::string(kind.name) + "_configs: [{" + fields + "}]"), "") << kind.name;
    }
  }
  EXPECT_EQ(mistake("email_configs: [{to: a@b, from_env: WEIR_SECRET_FROM}]\n"
                    "global: {smtp_smarthost: 'mail:587', smtp_from: weir@example.org}"),
            "");
}

TEST(Channels, ValuesFromFilesAndVariablesAreCheckedBeforeTheyAreUsed) {
  auto problem = [](const char* kind, std::map<std::string, std::string> values) {
    const SettingValue value = [&](const std::string& name) -> Result<std::string> { return values[name]; };
    const auto made = channel_request(example(kind), "", value, 0);
    return made ? "" : made.error().detail;
  };
  EXPECT_EQ(problem("topic", {{"topic", "pages"}}), "");
  EXPECT_EQ(problem("topic", {{"topic", "__weir_jobs"}}), "`topic` cannot begin with __: such topics are internal");
  EXPECT_NE(problem("topic", {}), "");
  std::map<std::string, std::string> mail = {
      {"smarthost", "mail:25"}, {"from", "a@b"}, {"to", "c@d"}, {"auth_username", "weir"}, {"auth_password", "s"}};
  EXPECT_EQ(problem("email", mail), "");
  mail["require_tls"] = "false";
  EXPECT_NE(problem("email", mail).find("only over TLS"), std::string::npos);
  mail["smarthost"] = "mail:25/x";
  EXPECT_EQ(problem("email", mail), "`smarthost` has to have the form HOST:PORT");
}

}  // namespace channels_test
}  // namespace weir::processor::alert
