#include "processor/monitor/channels/chat_channels.h"

#include <gtest/gtest.h>

#include <random>

#include "base/text/utf8.h"
#include "tests/processor/monitor/notify/configured_channel.h"

namespace weir::processor::alert {
namespace chat_channels_test {

std::string robot(const std::string& kind, const std::string& more = "") {
  const char* address = kind == "slack"      ? "api_url_env: WEIR_SECRET_X"
                        : kind == "telegram" ? "api_url: 'http://127.0.0.1:1', bot_token_env: WEIR_SECRET_X, chat_id: 1"
                        : kind == "pagerduty" ? "url: 'http://127.0.0.1:1/v2/enqueue'"
                                              : "url_env: WEIR_SECRET_X";
  return kind + "_configs: [{" + address + ", " + more + "}]";
}

std::string repeated(const std::string& text, int times) {
  std::string out;
  while (times-- > 0) out += text;
  return out;
}

TEST(ChatChannels, MarkupInAlertsStaysText) {
  const auto sent = [](const char* kind, const char* summary, const char* pointer) {
    const std::string text = sent_at(configured_request(robot(kind), {summary}), pointer);
    return text.substr(text.find('\n') + 1);
  };
  EXPECT_EQ(sent("slack", "<!channel> & <http://x|y>", "/attachments/0/text"),
            "• &lt;!channel&gt; &amp; &lt;http://x|y&gt;");
  EXPECT_EQ(sent("dingtalk", "![a](http://x) <b> _c_ node_down", "/markdown/text"),
            "- !\\[a\\](http://x) &lt;b> \\_c\\_ node_down");
  EXPECT_EQ(sent("wecom", "<@all> [a](http://x)", "/markdown/content"), "> <\u200B@all> [a]\u200B(http://x)");
  EXPECT_EQ(sent("feishu", "<at user_id=all>", "/content/text"), "• <\u200Bat user_id=all>");
  EXPECT_EQ(sent("telegram", "<b>", "/text"), "• <b>");
  EXPECT_EQ(sent_at(configured_request(robot("telegram"), {"<b>"}), "/parse_mode"), "absent");
}

TEST(ChatChannels, ATemplateKeepsItsOwnMarkup) {
  const auto sent = [](const std::string& text) {
    return sent_at(configured_request(robot("slack", "text: '" + text + "'"), {"<a&b>"}), "/attachments/0/text");
  };
  EXPECT_EQ(sent("<!here> {{ .CommonAnnotations.summary | toUpper }}"), "<!here> &lt;A&amp;B&gt;");
  EXPECT_EQ(sent("<http://x?q={{ .CommonAnnotations.summary | urlquery }}|y>"), "<http://x?q=%3Ca%26b%3E|y>");
  EXPECT_EQ(sent("<!here> {{ .CommonAnnotations.summary | html }}"), "<!here> &lt;a&amp;b&gt;");
  EXPECT_EQ(sent(R"({{ with .CommonAnnotations.summary }}{{ if eq . "<a&b>" }}yes {{ . }}{{ end }}{{ end }})"),
            "yes &lt;a&amp;b&gt;");
}

TEST(ChatChannels, TelegramTakesAlertmanagersMessage) {
  const auto sent = [](const std::string& fields, const std::string& summary) {
    const auto request = configured_request(robot("telegram", fields), {summary});
    return sent_at(request, "/parse_mode") + " " + sent_at(request, "/text");
  };
  const std::string bold = "message: '<b>{{ .CommonAnnotations.summary }}</b>'";
  EXPECT_EQ(sent(bold, "a<b"), "HTML <b>a&lt;b</b>");
  EXPECT_EQ(sent(bold + ", parse_mode: ''", "a<b"), "absent <b>a<b</b>");
  EXPECT_EQ(sent("message: '*{{ .CommonAnnotations.summary }}*', parse_mode: MarkdownV2", "1.5*"),
            "MarkdownV2 *1\\.5\\**");
  EXPECT_EQ(sent(bold, std::string(5000, '<')), "absent " + std::string(4095, '<') + "…") << "cut markup is refused";
}

TEST(ChatChannels, ALongMessageLeavesOutWholeAlertsAndSaysSo) {
  const std::vector<std::string> summaries(20, repeated("温", 100));
  const std::string text = sent_at(configured_request(robot("wecom"), summaries), "/markdown/content");
  EXPECT_TRUE(text.ends_with("温\n> 7 more")) << text;
}

TEST(ChatChannels, AnyTextFitsTheLimitsOfTheServices) {
  std::mt19937 random(1);
  const std::vector<std::string> pieces = {"a", "温", "😀", "\"", "\x01", "\xfc", "<", "[", "\n"};
  for (int round = 0; round < 6; ++round) {
    std::string summary;
    while (summary.size() < (round % 2 == 0 ? 30'000u : 1500u))
      summary += repeated(pieces[random() % pieces.size()], 99);
    const std::vector<std::string> all(round % 2 == 0 ? 2 : 20, summary);
    const std::string texts = round < 4 ? "" : "title: &t '{{ .CommonAnnotations.summary }}', text: *t, ";
    for (const char* kind : {"dingtalk", "feishu"}) {
      const auto request = configured_request(robot(kind, texts), all);
      ASSERT_TRUE(request) << request.error().detail;
      EXPECT_LE(request->body.size(), 20'000u);
      EXPECT_EQ(find_invalid_utf8(request->body), std::string::npos);
    }
    const auto has = [&](const char* kind, const std::string& more, const char* pointer, TextLimit limit) {
      const std::string text = sent_at(configured_request(robot(kind, texts + more), all), pointer);
      return !text.empty() && text != "absent" && !text.starts_with("error: ") && limit.allows(text);
    };
    EXPECT_TRUE(has("wecom", "", "/markdown/content", {4096, TextLimit::Unit::bytes})) << round;
    EXPECT_TRUE(has("telegram", "", "/text", {4096})) << round;
    EXPECT_TRUE(has("slack", "", "/attachments/0/title", {1024})) << round;
    EXPECT_TRUE(has("pagerduty", "routing_key_env: WEIR_SECRET_X", "/payload/summary", {1024})) << round;
  }
}

TEST(ChatChannels, TextIsCutBetweenCharacters) {
  EXPECT_EQ(TextLimit{4}.cut("ab😀c"), "ab…");
  EXPECT_EQ(TextLimit{5}.cut("ab😀c"), "ab😀c");
  EXPECT_EQ((TextLimit{8, TextLimit::Unit::bytes}.cut("温度计")), "温…");
  EXPECT_EQ((TextLimit{7, TextLimit::Unit::json_bytes}.cut("\"\"\"\"")), "\"\"…");
}

TEST(ChatChannels, SlackTakesFieldsAndButtons) {
  const auto request = configured_request(
      robot("slack",
            "channel: '#{{ .CommonLabels.team }}', short_fields: true, color: '#fff', icon_emoji: ':fire:', "
            "fields: [{title: What, value: '{{ .CommonAnnotations.summary }}'}], "
            "actions: [{type: button, text: Ack, name: ack, confirm: {text: 'Sure?'}}]"),
      {"a<b"});
  EXPECT_EQ(sent_at(request, "/channel"), "#db");
  EXPECT_EQ(sent_at(request, "/icon_emoji"), ":fire:");
  EXPECT_EQ(sent_at(request, "/attachments/0/color"), "#fff");
  EXPECT_EQ(sent_at(request, "/attachments/0/fields"), R"([{"title":"What","value":"a&lt;b","short":true}])");
  EXPECT_EQ(sent_at(request, "/attachments/0/actions"),
            R"([{"name":"ack","text":"Ack","type":"button","confirm":{"text":"Sure?"}}])");
}

TEST(ChatChannels, PagerDutyHasTwoVersions) {
  const std::string fields = "description: '{{ .CommonAnnotations.summary }}', details: {log: a, log_file: b}, ";
  const auto old = configured_request(robot("pagerduty", fields + "service_key_env: WEIR_SECRET_X"), {"full"});
  ASSERT_TRUE(old) << old.error().detail;
  EXPECT_EQ(old->url, "http://127.0.0.1:1/generic/2010-04-15/create_event.json");
  EXPECT_EQ(sent_at(old, "/event_type") + " " + sent_at(old, "/description"), "trigger full");
  EXPECT_EQ(sent_at(old, "/details"), R"({"alerts":"full","log":"a","log_file":"b"})");
  const auto current = configured_request(
      robot("pagerduty", fields + "routing_key_env: WEIR_SECRET_X, severity: page, "
                                  "links: [{href: '{{ .CommonLabels.none }}'}, {href: 'http://x', text: y}]"),
      {"full"});
  EXPECT_EQ(sent_at(current, "/payload/severity"), "error");
  EXPECT_EQ(sent_at(current, "/links"), R"([{"href":"http://x","text":"y"}])");
}

TEST(ChatChannels, DiscordTeamsAndMattermostGetAlertsAsText) {
  const auto sent = [](const std::string& kind, const char* pointer, const std::string& summary = "@all [a](b)") {
    return sent_at(configured_request(kind + "_configs: [{webhook_url_env: WEIR_SECRET_X}]", {summary}), pointer);
  };
  EXPECT_EQ(sent("discord", "/embeds/0/title"), "FIRING: Down");
  EXPECT_EQ(sent("discord", "/embeds/0/description"), "- @\u200Ball \\[a\\](b)");
  EXPECT_EQ(sent("discord", "/embeds/0/description", repeated("x", 5000)), "- " + repeated("x", 4093) + "…");
  EXPECT_EQ(sent("mattermost", "/attachments/0/text"), "- @\u200Ball \\[a\\](b)");
  EXPECT_EQ(sent("msteams", "/text"), "- @all [a]\u200B(b)");
  EXPECT_EQ(sent("msteamsv2", "/attachments/0/content/body/1/text"), "- @all [a]\u200B(b)");
  EXPECT_EQ(sent("msteamsv2", "/attachments/0/content/body/0/color"), "Attention");
}

TEST(ChatChannels, PushoverGetsAForm) {
  const std::string start = "pushover_configs: [{api_url: 'http://127.0.0.1:1', token_file: t, user_key_file: u, ";
  const auto r = configured_request(start + "retry: 2m}]", {"a&b"});
  ASSERT_TRUE(r) << r.error().detail;
  EXPECT_EQ(r->url, "http://127.0.0.1:1/1/messages.json");
  EXPECT_EQ(r->body.substr(r->body.find("&title")),
            "&title=FIRING%3A%20Down&message=-%20a%26b&url=http%3A%2F%2Fweir%2F&priority=2&retry=120&expire=3600");
  EXPECT_EQ(r->headers, (HttpHeaders{{"Content-Type", "application/x-www-form-urlencoded"}, {"Idempotency-Key", ""}}));
  EXPECT_FALSE(configured_request(start + "retry: soon}]", {"a"}));
}

TEST(ChatChannels, OpsgenieGetsRespondersAndTheGlobalKey) {
  const auto r = configured_request(
      "opsgenie_configs: [{api_key: '', tags: 'a, b,', details: {x: y}, responders: [{type: teams, name: 'c,d'}, "
      "{type: user, id: '{{ .CommonLabels.none }}'}]}]",
      {"s"}, "global: {opsgenie_api_key_file: k, opsgenie_api_url: 'http://127.0.0.1:1'}");
  ASSERT_EQ(sent_at(r, "/tags"), R"(["a","b"])");
  EXPECT_EQ(sent_at(r, "/details"), R"({"alertname":"Down","team":"db","x":"y"})");
  EXPECT_EQ(sent_at(r, "/responders"), R"([{"name":"c","type":"team"},{"name":"d","type":"team"}])");
  EXPECT_EQ(r->headers.at(0).second, "GenieKey http://127.0.0.1:1/secret");
}

}  // namespace chat_channels_test
}  // namespace weir::processor::alert
