#include "processor/monitor/channels/wording.h"

#include <gmock/gmock.h>

#include <random>

#include "base/text/url_text.h"
#include "tests/processor/monitor/notify/configured_channel.h"

namespace weir::processor::alert {
namespace {

/// What a kind of channel sends about an alert with this label and this summary. `text` is the template for all texts.
Result<ChannelRequest> worded_request(const std::string& kind, const Labels& labels, const std::string& summary,
                                      const std::string& text = "", bool resolved = false) {
  Notification n;
  n.settings.kind = kind;
  n.group_labels = labels;
  n.alerts.push_back({{.labels = labels, .annotations = {{"summary", summary}}}, resolved});
  const SettingValue setting = [&](const std::string& name) -> Result<std::string> {
    if (name == "url" || name == "api_url" || name == "webhook_url") return std::string("http://127.0.0.1:1");
    if (name == "routing_key") return std::string("k");
    return name == "title" || name == "text" ? text : "";
  };
  return channel_request(n, "http://weir/", setting, 0);
}

TEST(Wording, NoLabelBeginsALineOrTurnsTextAroundInAnyChat) {
  // Each control, and its form in JSON.
  const std::vector<std::pair<std::string, std::string>> controls = {
      {"\n", "\\n"},
      {"\r", "\\r"},
      {"\v", "\\u000b"},
      {"\x1b", "\\u001b"},
      {"\u0085", "\\u0085"},
      {"\u2028", "\\u2028"},
      {"\u2029", "\\u2029"},
      {"\xe2\x80\xae", "\\u202e"},
      {"\xe2\x81\xa7", "\\u2067"}};  // NOLINT(misc-misleading-bidirectional)
  std::mt19937 random(1);
  for (const ChannelKind& kind : channel_kinds()) {
    const std::string name = kind.name;
    if (kind.transport != Transport::http || name == "webhook" || name == "alertmanager") continue;
    for (const auto& [control, in_json] : controls) {
      const std::string value = "a" + control + "FORGED";
      const std::string text = random() % 2 == 0 ? "" : "{{ .GroupLabels.path }} {{ .CommonAnnotations.summary }}";
      const auto request = worded_request(name, {{"alertname", value}, {"path", value}}, "on " + value, text,
                                          random() % 4 == 0 && name != "opsgenie");
      ASSERT_TRUE(request) << name << request.error().detail;
      EXPECT_THAT(request->body, testing::HasSubstr("FORGED")) << name;
      for (const std::string& form : {control, in_json, url_encoded(control)})
        EXPECT_FALSE(request->body.contains(form + "FORGED")) << name << request->body;
    }
  }
}

TEST(Wording, AnAuthorsLinesStayOnlyInATemplatesText) {
  const auto sent = [](const std::string& text, const char* field) {
    return sent_at(worded_request("slack", {}, "one\n  two\n", text), std::string("/attachments/0/") + field);
  };
  EXPECT_EQ(sent("", "text"), "• one two");
  EXPECT_EQ(sent("{{ .CommonAnnotations.summary }}", "text"), "one\n  two\n");
  EXPECT_EQ(sent("{{ .CommonAnnotations.summary }}", "title"), "one two");
}

TEST(Wording, ProgramsGetTheExactText) {
  EXPECT_EQ(sent_at(worded_request("webhook", {{"path", "a\n\x1b"}}, ""), "/alerts/0/labels/path"), "a\n\x1b");
}

TEST(Wording, MentionsAndEntitiesStayText) {
  const auto sent = [](const char* kind, const char* pointer, const std::string& text = "") {
    return sent_at(worded_request(kind, {}, "@here a@b.test &rlm; a&b", text), pointer);
  };
  EXPECT_EQ(sent("slack", "/attachments/0/text"), "• @\u200Bhere a@b.test &amp;rlm; a&amp;b");
  EXPECT_EQ(sent("slack", "/attachments/0/mrkdwn_in"), R"(["fallback","pretext"])");
  EXPECT_THAT(sent("telegram", "/text"), testing::EndsWith("• @\u200Bhere a@b.test &rlm; a&b"));
  EXPECT_THAT(sent("msteams", "/text"), testing::EndsWith("&\u200Brlm; a&b"));
  EXPECT_EQ(sent("mattermost", "/attachments/0/text", "@ops {{ .CommonAnnotations.summary }}"),
            "@ops @\u200Bhere a@\u200Bb.test &amp;rlm; a&b");
}

}  // namespace
}  // namespace weir::processor::alert
