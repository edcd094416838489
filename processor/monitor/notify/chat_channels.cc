#include "processor/monitor/notify/chat_channels.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <cstdlib>

#include <fmt/format.h>

#include "base/text/base64.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "processor/monitor/notify/message_template.h"
#include "processor/sql/diagnostic.h"

namespace weir::processor::alert {
namespace {

constexpr TextLimit kChatTitle{256}, kShortField{1024}, kLongField{2048}, kSlackText{40'000}, kTelegramText{4096};
constexpr TextLimit kWecomText{4096, TextLimit::Unit::bytes};
/// DingTalk and Feishu take requests of 20,000 bytes; the rest is for the title and the other fields.
constexpr TextLimit kRobotText{18'000, TextLimit::Unit::json_bytes};
/// PagerDuty takes events of 512,000 bytes. All details share this part of them.
constexpr size_t kDetailsBytesMax = 200'000;

void field_unless_empty(JsonWriter& w, std::string_view name, const std::string& value) {
  if (!value.empty()) w.field(name, value);
}

/// Writes those fields of a list's element whose names begin with `prefix` and have no further dot.
void write_element(JsonWriter& w, Wording& words, const Channel::Fields& element, Dialect dialect,
                   std::string_view prefix = "") {
  for (const auto& [path, source] : element) {
    if (!path.starts_with(prefix) || path.find('.', prefix.size()) != std::string::npos || path == "short") continue;
    w.field(path.substr(prefix.size()), kLongField.cut(words.expand(source, path == "url" ? Dialect::plain : dialect)));
  }
}

void write_slack_lists(JsonWriter& w, Wording& words) {
  if (!words.list("fields").empty()) {
    w.key("fields").begin_array();
    for (const Channel::Fields& field : words.list("fields")) {
      write_element(w.begin_object(), words, field, Dialect::slack);
      w.field("short", (field.contains("short") ? field.at("short") : words.value("short_fields")) == "true");
      w.end_object();
    }
    w.end_array();
  }
  if (!words.list("actions").empty()) {
    w.key("actions").begin_array();
    for (const Channel::Fields& action : words.list("actions")) {
      write_element(w.begin_object(), words, action, Dialect::slack);
      if (action.contains("confirm.text")) {
        write_element(w.key("confirm").begin_object(), words, action, Dialect::slack, "confirm.");
        w.end_object();
      }
      w.end_object();
    }
    w.end_array();
  }
  std::vector<std::string> formatted;
  for (const Channel::Fields& element : words.list("mrkdwn_in")) formatted.push_back(element.begin()->second);
  w.field("mrkdwn_in", formatted.empty() ? std::vector<std::string>{"fallback", "pretext", "text"} : formatted);
}

std::string markdown_message(Wording& words, const char* bullet, Dialect dialect, TextLimit limit) {
  return words.body(fmt::format("### {}\n", kChatTitle.cut(words.title(dialect))), bullet, dialect, limit);
}

std::string telegram_text(Wording& words, Dialect dialect, TextLimit limit) {
  const std::string message = words.text("message", dialect);
  if (!message.empty()) return limit.cut(message);
  const std::string title = words.title(dialect);
  return words.body((dialect == Dialect::plain ? kShortField.cut(title) : title) + "\n", "• ", dialect, limit);
}

/// PagerDuty refuses an event with any other severity.
std::string pagerduty_severity(Wording& words) {
  const char* names[] = {"error", "info", "warning", "critical"};  // by Severity
  const std::string given = words.text("severity");
  for (const char* name : names)
    if (equals_ignore_case(given, name)) return name;
  auto worst = Severity::other;
  for (const auto& a : words.notification.alerts) worst = std::max(worst, severity(a.alert.labels));
  return names[static_cast<int>(worst)];
}

void write_pagerduty_details(JsonWriter& w, Wording& words) {
  const Channel::Fields given = words.list("details").empty() ? Channel::Fields() : words.list("details")[0];
  const TextLimit share{kDetailsBytesMax / (given.size() + 1), TextLimit::Unit::json_bytes};
  w.begin_object();
  if (!given.contains("alerts")) w.field("alerts", words.body("", "", Dialect::plain, share));
  for (const auto& [name, source] : given) w.field(name, share.cut(words.expand(source)));
  w.end_object();
}

/// Leaves out the elements without an address, for which PagerDuty would refuse the event.
void write_pagerduty_list(JsonWriter& w, Wording& words, const char* name, const char* address) {
  if (words.list(name).empty()) return;
  w.key(name).begin_array();
  for (const Channel::Fields& element : words.list(name)) {
    if (words.expand(element.at(address)).empty()) continue;
    write_element(w.begin_object(), words, element, Dialect::plain);
    w.end_object();
  }
  w.end_array();
}

}  // namespace

std::string hmac_sha256(const std::string& key, const std::string& text) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), digest, &size);
  return {reinterpret_cast<char*>(digest), size};
}

ChannelRequest slack_request(Wording& words) {
  const std::string title = kShortField.cut(words.title(Dialect::slack));
  const std::string text = words.body("", "• ", Dialect::slack, kSlackText);
  JsonWriter w;
  w.begin_object();
  for (const char* name : {"channel", "username", "icon_emoji", "icon_url"})
    field_unless_empty(w, name, words.text(name));
  if (words.value("link_names") == "true") w.field("link_names", true);
  w.key("attachments").begin_array().begin_object().field("title", title);
  w.field("title_link", words.text("title_link", Dialect::plain, words.external_url)).field("text", text);
  w.field("fallback", kSlackText.cut(words.text("fallback", Dialect::slack, title + "\n" + text)));
  for (const char* name : {"pretext", "footer"})
    field_unless_empty(w, name, kSlackText.cut(words.text(name, Dialect::slack)));
  for (const char* name : {"callback_id", "image_url", "thumb_url"}) field_unless_empty(w, name, words.text(name));
  write_slack_lists(w, words);
  w.field("color", words.text("color", Dialect::plain, fires(words.notification) ? "danger" : "good"));
  return {.url = words.value("api_url"), .body = w.end_object().end_array().end_object().take()};
}

ChannelRequest dingtalk_request(Wording& words) {
  std::string url = words.value("url");
  if (const std::string secret = words.value("secret"); !secret.empty()) {
    const std::string signature = base64_of(hmac_sha256(secret, fmt::format("{}\n{}", words.now_ms, secret)));
    url += fmt::format("{}timestamp={}&sign={}", url.find('?') == std::string::npos ? '?' : '&', words.now_ms,
                       url_encoded(signature));
  }
  JsonWriter w;
  w.begin_object().field("msgtype", "markdown").key("markdown").begin_object();
  w.field("title", kChatTitle.cut(words.title()));
  w.field("text", markdown_message(words, "- ", Dialect::dingtalk, kRobotText));
  return {.url = std::move(url), .body = w.end_object().end_object().take()};
}

ChannelRequest wecom_request(Wording& words) {
  JsonWriter w;
  w.begin_object().field("msgtype", "markdown").key("markdown").begin_object();
  w.field("content", markdown_message(words, "> ", Dialect::wecom, kWecomText));
  return {.url = words.value("url"), .body = w.end_object().end_object().take()};
}

ChannelRequest feishu_request(Wording& words) {
  JsonWriter w;
  w.begin_object();
  if (const std::string secret = words.value("secret"); !secret.empty()) {
    const std::string seconds = std::to_string(words.now_ms / 1000);
    w.field("timestamp", seconds).field("sign", base64_of(hmac_sha256(seconds + "\n" + secret, "")));
  }
  w.field("msg_type", "text").key("content").begin_object();
  w.field("text", words.body(kChatTitle.cut(words.title(Dialect::feishu)) + "\n", "• ", Dialect::feishu, kRobotText));
  return {.url = words.value("url"), .body = w.end_object().end_object().take()};
}

ChannelRequest telegram_request(Wording& words) {
  std::string api = words.value("api_url"), mode = words.value("parse_mode");
  while (api.ends_with('/')) api.pop_back();
  // Alertmanager's `message` is HTML unless `parse_mode` is there, even empty.
  if (mode.empty() && !words.notification.settings.settings.contains("parse_mode") && !words.value("message").empty())
    mode = "HTML";
  std::string text;
  if (!mode.empty()) {
    const bool html = mode == "HTML";
    text = telegram_text(words,
                         html                 ? Dialect::html
                         : mode == "Markdown" ? Dialect::telegram_markdown
                                              : Dialect::telegram_markdown_v2,
                         {});
    // Telegram refuses markup that is cut in two, so a text that is too long is sent without any.
    const std::string visible = html ? visible_text(text) : text;
    if (!kTelegramText.allows(visible) || text.size() > 4 * kTelegramText.max) {
      mode.clear();
      text = html ? kTelegramText.cut(visible) : "";
    }
  }
  if (text.empty()) text = telegram_text(words, Dialect::plain, kTelegramText);
  JsonWriter w;
  w.begin_object().field("chat_id", words.value("chat_id")).field("text", text).field("disable_web_page_preview", true);
  field_unless_empty(w, "parse_mode", mode);
  if (const int64_t thread = std::strtoll(words.value("message_thread_id").c_str(), nullptr, 10); thread != 0)
    w.field("message_thread_id", thread);
  if (words.value("disable_notifications") == "true") w.field("disable_notification", true);
  return {.url = fmt::format("{}/bot{}/sendMessage", api.empty() ? "https://api.telegram.org" : api,
                             words.value("bot_token")),
          .body = w.end_object().take()};
}

/// A `routing_key` belongs to version 2 of the Events API, a `service_key` to version 1.
ChannelRequest pagerduty_request(Wording& words) {
  constexpr std::string_view kVersion2Path = "/v2/enqueue";
  const Notification& n = words.notification;
  std::string url = words.value("url");
  if (url.empty()) url = fmt::format("https://events.pagerduty.com{}", kVersion2Path);
  // The same key for all notifications of a group, so that they are one incident.
  const std::string incident = fingerprint_text(fingerprint({{n.group_key, n.receiver}}));
  const char* action = fires(n) ? "trigger" : "resolve";
  const std::string summary = kShortField.cut(words.text("description", Dialect::plain, words.title()));
  const std::string service_key = words.value("service_key");
  JsonWriter w;
  w.begin_object().field("client", kShortField.cut(words.text("client", Dialect::plain, "Weir")));
  w.field("client_url", kLongField.cut(words.text("client_url", Dialect::plain, words.external_url)));
  if (!service_key.empty()) {
    if (url.ends_with(kVersion2Path))
      url.replace(url.size() - kVersion2Path.size(), kVersion2Path.size(), "/generic/2010-04-15/create_event.json");
    w.field("service_key", service_key).field("event_type", action).field("incident_key", incident);
    write_pagerduty_details(w.field("description", summary).key("details"), words);
    return {.url = std::move(url), .body = w.end_object().take()};
  }
  w.field("routing_key", words.value("routing_key")).field("event_action", action).field("dedup_key", incident);
  write_pagerduty_list(w, words, "links", "href");
  write_pagerduty_list(w, words, "images", "src");
  w.key("payload").begin_object().field("summary", summary).field("severity", pagerduty_severity(words));
  w.field("source", kShortField.cut(words.text("source", Dialect::plain, "Weir")));
  for (const char* name : {"class", "component", "group"})
    field_unless_empty(w, name, kShortField.cut(words.text(name)));
  write_pagerduty_details(w.key("custom_details"), words);
  return {.url = std::move(url), .body = w.end_object().end_object().take()};
}

}  // namespace weir::processor::alert
