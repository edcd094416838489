#include "processor/monitor/channels/message_template.h"

#include <gtest/gtest.h>

namespace weir::processor::alert {
namespace {

/// The text for a firing alert and a resolved one, or the error.
std::string expanded(const std::string& text, const TemplateSet& set = {}, Markup markup = Markup::text) {
  Notification n;
  n.receiver = "ops";
  n.group_labels = {{"alertname", "Down"}};
  n.alerts.resize(2);
  for (Notification::Item& item : n.alerts) {
    item.alert.labels = {{"alertname", "Down"}, {"app.kubernetes.io/name", "shop"}};
    item.alert.annotations = {{"summary", "<b> & more"}};
    item.alert.starts_ms = 1'720'000'000'000;
    item.alert.ends_ms = 1'720'000'090'000;
  }
  n.alerts[1].resolved = true;
  const Result<MessageTemplate> parsed = MessageTemplate::parse(text, set, markup);
  if (!parsed) return "refused: " + parsed.error().detail;
  const Result<std::string> out = parsed->expand(n, "http://weir");
  return out ? *out : "failed: " + out.error().detail;
}

TEST(MessageTemplate, FilesReplaceBuiltInTemplates) {
  EXPECT_EQ(expanded(R"({{ template "slack.default.title" . }})"), "[FIRING:1] Down (shop)");
  const auto set = TemplateSet::parse({{"a.tmpl", R"({{ define "__subject" }}first{{ end }})"},
                                       {"dir/b.tmpl", R"(b{{ define "__subject" }}{{ .Receiver }}{{ end }})"}});
  ASSERT_TRUE(set) << set.error().detail;
  EXPECT_EQ(expanded(R"({{ template "slack.default.title" . }} {{ template "b.tmpl" }})", *set), "ops b");
  EXPECT_EQ(TemplateSet::parse({{"c.tmpl", "\n{{ if . }}\n"}}).error().detail,
            "c.tmpl: line 2: `if` lacks its `{{ end }}`");
}

TEST(MessageTemplate, WhatCanNeverWorkIsRefused) {
  EXPECT_TRUE(expanded("{{ .Labels.host }}").starts_with("refused: "));
  EXPECT_TRUE(expanded("{{ range .Alerts.Resolved }}{{ .Ended }}{{ end }}").starts_with("refused: "));
  EXPECT_TRUE(expanded(R"({{ template "mine" . }})").starts_with("refused: "));
  EXPECT_TRUE(expanded(R"({{ query "up" }})").starts_with("refused: "));
  EXPECT_EQ(expanded("{{ (index .Alerts 1).Status }}"), "resolved");
  EXPECT_TRUE(expanded("{{ index .Alerts 5 }}").starts_with("failed: "));
}

TEST(MessageTemplate, TakesAnyLabelNameAndTextsWithoutNumbers) {
  EXPECT_EQ(expanded("{{ .CommonLabels.app.kubernetes.io/name }}{{ .CommonLabels.no-such | humanize }}"), "shop");
  EXPECT_EQ(expanded(R"({{ .CommonLabels.alertname | humanize }} {{ humanize "1500" }})"), "Down 1.5k");
}

TEST(MessageTemplate, HasTheFunctionsOfLaterAlertmanagers) {
  EXPECT_EQ(expanded(R"({{ range .Alerts }}{{ .EndsAt | tz "UTC" | date "2006 15:04 MST" }},{{ end }})"),
            "0001 00:00 UTC,2024 09:48 UTC,");
  EXPECT_EQ(expanded(R"({{ with index .Alerts 1 }}{{ .StartsAt | tz "Europe/Berlin" }} )"
                     "{{ .EndsAt.Sub .StartsAt | humanizeDuration }} {{ gt (since .StartsAt) 0 }}{{ end }}"),
            "2024-07-03 11:46:40 +0200 CEST 1m 30s true");
  EXPECT_NE(expanded(R"({{ now | tz "../../etc/localtime" }})").find("unknown time zone"), std::string::npos);
  EXPECT_EQ(expanded(R"({{ dict "b" (append (list 1) "x") "a" .GroupLabels | toJson }}{{ trimSpace " \n+ " }})"),
            R"({"a":{"alertname":"Down"},"b":[1,"x"]}+)");
  EXPECT_EQ(expanded(R"({{ base64encode "a?>~~~?" }} {{ base64decode "YT8-fn5-Pw==" }} {{ base64encode "???" }})"),
            "YT8-fn5-Pw== a?>~~~? Pz8_");
  EXPECT_EQ(expanded(R"({{ template "slack.default.color" . }})"), "danger");
  EXPECT_EQ(expanded("{{ with .Status }}{{ len . }}{{ else with .Receiver }}{{ end }}"), "6");
}

TEST(MessageTemplate, ValuesStayTextInHtml) {
  const std::string mail = expanded(R"({{ template "email.default.html" . }})", {}, Markup::html);
  EXPECT_NE(mail.find("<td>&lt;b&gt; &amp; more</td>"), std::string::npos) << mail;
  EXPECT_EQ(expanded("<script>{{ .Status }}</script><p onclick='{{ .Status }}'>{{ .Status }}", {}, Markup::html),
            "<script>ZgotmplZ</script><p onclick='ZgotmplZ'>firing");
  EXPECT_EQ(expanded(R"({{ define "t" }}<i>{{ . }}</i>{{ end }}{{ tmpl "t" "<" }})", {}, Markup::html), "<i>&lt;</i>");
}

}  // namespace
}  // namespace weir::processor::alert
