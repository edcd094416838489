#include "processor/monitor/notify/channels.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <re2/re2.h>
#include <algorithm>

#include <fmt/format.h>

#include "base/text/json_text.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "processor/expr/base64.h"
#include "processor/expr/date_time.h"
#include "processor/monitor/notify/mail.h"
#include "processor/monitor/notify/message_template.h"

namespace weir::processor::alert {
namespace {

constexpr const char *kTitleSetting = "title", *kTextSetting = "text";
constexpr size_t kLinesMax = 20;  // of alerts in a text for people
// Alertmanager ends an alert by itself if it does not hear of it. Ours come at their start, their end and every
// repeat_interval, which may not be longer in Alertmanager either.
constexpr int64_t kAlertmanagerHoldMs = int64_t{5} * 24 * 3'600'000;

/// JSON as Go writes it: the fields in order, and `<`, `>` and `&` escaped.
std::string go_text(std::string_view text) {
  std::string out;
  for (char c : json_text(text)) {
    if (c == '<' || c == '>' || c == '&')
      out += fmt::format("\\u{:04x}", static_cast<int>(c));
    else
      out += c;
  }
  return out;
}

std::string go_labels(const Labels& labels) {
  std::string out = "{";
  for (const Label& l : labels)
    out += fmt::format("{}{}:{}", out.size() > 1 ? "," : "", go_text(l.name), go_text(l.value));
  return out + "}";
}

/// Alertmanager's payload, version 4.
std::string webhook_body(const Notification& n, const std::string& external_url) {
  std::vector<Notification::Item> shown = n.alerts;
  if (n.settings.alerts_max > 0 && shown.size() > static_cast<size_t>(n.settings.alerts_max))
    shown.resize(static_cast<size_t>(n.settings.alerts_max));
  std::string alerts;
  for (const auto& [alert, resolved] : shown) {
    alerts += fmt::format(
        R"({}{{"status":"{}","labels":{},"annotations":{},"startsAt":"{}","endsAt":"{}","generatorURL":{},"fingerprint":"{}"}})",
        alerts.empty() ? "" : ",", resolved ? "resolved" : "firing", go_labels(alert.labels),
        go_labels(alert.annotations), rfc3339(alert.starts_ms),
        resolved ? rfc3339(alert.ends_ms) : "0001-01-01T00:00:00Z", go_text(alert.generator_url),
        fingerprint_text(fingerprint(alert.labels)));
  }
  Notification part = n;
  part.alerts = shown;
  return fmt::format(
      R"({{"receiver":{},"status":"{}","alerts":[{}],"groupLabels":{},"commonLabels":{},"commonAnnotations":{},"externalURL":{},"version":"4","groupKey":{},"truncatedAlerts":{}}})"
      "\n",
      go_text(n.receiver), fires(part) ? "firing" : "resolved", alerts, go_labels(n.group_labels),
      go_labels(common(shown, &Alert::labels)), go_labels(common(shown, &Alert::annotations)), go_text(external_url),
      go_text(n.group_key), n.alerts.size() - shown.size());
}

/// "CRITICAL: HighErrorRate (2 firing)", in plain words for people.
std::string title(const Notification& n) {
  const Labels all = common(n.alerts, &Alert::labels);
  std::string name(label_value(all, kAlertName));
  if (name.empty()) name = fmt::format("{} alerts", n.alerts.size());
  const auto firing = std::count_if(n.alerts.begin(), n.alerts.end(), [](const auto& a) { return !a.resolved; });
  if (firing == 0) return "RESOLVED: " + name;
  auto worst = Severity::other;
  for (const auto& a : n.alerts)
    if (!a.resolved) worst = std::max(worst, severity(a.alert.labels));
  const char* words[] = {"FIRING", "INFO", "WARNING", "CRITICAL"};
  const std::string count = n.alerts.size() > 1 ? fmt::format(" ({} firing)", firing) : "";
  return fmt::format("{}: {}{}", words[static_cast<int>(worst)], name, count);
}

/// A line for each alert: its summary, or else its labels.
std::string lines(const Notification& n, const char* bullet) {
  std::string out;
  for (size_t i = 0; i < n.alerts.size() && i < kLinesMax; ++i) {
    const auto& [alert, resolved] = n.alerts[i];
    std::string text(label_value(alert.annotations, "summary"));
    const std::string_view description = label_value(alert.annotations, "description");
    if (!description.empty()) text += (text.empty() ? "" : ": ") + std::string(description);
    if (text.empty()) text = labels_text(alert.labels);
    for (const char* more : {"reason", "flapping"})
      if (const auto v = label_value(alert.annotations, more); !v.empty()) text += fmt::format(" ({})", v);
    out += fmt::format("{}{}{}{}", out.empty() ? "" : "\n", bullet, resolved ? "resolved: " : "", text);
  }
  if (n.alerts.size() > kLinesMax) out += fmt::format("\n{}{} more", bullet, n.alerts.size() - kLinesMax);
  return out;
}

std::string hmac_sha256(const std::string& key, const std::string& text) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), reinterpret_cast<const unsigned char*>(text.data()),
       text.size(), digest, &size);
  return {reinterpret_cast<char*>(digest), size};
}

std::string hex(const std::string& bytes) {
  std::string out;
  for (unsigned char c : bytes) out += fmt::format("{:02x}", c);
  return out;
}

/// What a channel's writer works with.
struct Context {
  const Notification& notification;
  const std::string& external_url;
  const SettingValue& setting;
  int64_t now_ms;
};

/// What people read. `title` and `text` may be templates of the channel.
struct Message {
  std::string title, text;
};

Result<std::string> worded(const Context& c, const char* setting, std::string otherwise) {
  TRY_ASSIGN(const std::string text, c.setting(setting));
  if (text.empty()) return otherwise;
  TRY_ASSIGN(const MessageTemplate words, MessageTemplate::parse(text));
  return words.render(c.notification, c.external_url);
}

Result<Message> message(const Context& c, const char* bullet) {
  Message out;
  TRY_ASSIGN(out.title, worded(c, kTitleSetting, title(c.notification)));
  TRY_ASSIGN(out.text, worded(c, kTextSetting, lines(c.notification, bullet)));
  return out;
}

Result<ChannelRequest> webhook(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(r.url, c.setting("url"));
  r.body = webhook_body(c.notification, c.external_url);
  TRY_ASSIGN(const std::string secret, c.setting("secret"));
  if (!secret.empty()) r.headers.emplace_back("X-Weir-Signature", "sha256=" + hex(hmac_sha256(secret, r.body)));
  return r;
}

/// Hands the alerts themselves to an Alertmanager, as Prometheus does.
Result<ChannelRequest> alertmanager(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(r.url, c.setting("url"));
  while (r.url.ends_with('/')) r.url.pop_back();
  r.url += "/api/v2/alerts";
  for (const auto& [alert, resolved] : c.notification.alerts)
    r.body += fmt::format(R"({}{{"labels":{},"annotations":{},"startsAt":"{}","endsAt":"{}","generatorURL":{}}})",
                          r.body.empty() ? "[" : ",", go_labels(alert.labels), go_labels(alert.annotations),
                          rfc3339(alert.starts_ms), rfc3339(resolved ? alert.ends_ms : c.now_ms + kAlertmanagerHoldMs),
                          json_text(alert.generator_url));
  r.body += "]";
  return r;
}

Result<ChannelRequest> topic(const Context& c) {
  ChannelRequest r;
  r.transport = Transport::topic;
  TRY_ASSIGN(r.url, c.setting("topic"));
  r.body = webhook_body(c.notification, c.external_url);
  r.body.pop_back();  // the line feed
  return r;
}

std::string topic_problem(const ChannelValues& values) {
  const std::optional<std::string>& known = values.at("topic");
  if (!known) return "";
  const std::string& name = *known;
  if (!is_record_name(name) || name == "." || name == "..")
    return "`topic` has to have 1 to 100 letters, digits, dots, dashes and underscores";
  return name.starts_with("__") ? "`topic` cannot begin with __: such topics are internal" : "";
}

Result<ChannelRequest> command(const Context& c) {
  ChannelRequest r;
  r.transport = Transport::command;
  r.body = webhook_body(c.notification, c.external_url);
  return r;
}

Result<ChannelRequest> slack(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(r.url, c.setting("api_url"));
  TRY_ASSIGN(const std::string channel, c.setting("channel"));
  TRY_ASSIGN(const std::string username, c.setting("username"));
  TRY_ASSIGN(const Message m, message(c, "• "));
  r.body = "{";
  if (!channel.empty()) r.body += fmt::format(R"("channel":{},)", json_text(channel));
  if (!username.empty()) r.body += fmt::format(R"("username":{},)", json_text(username));
  r.body += fmt::format(
      R"("attachments":[{{"title":{},"title_link":{},"text":{},"fallback":{},"mrkdwn_in":["fallback","pretext","text"],"color":"{}"}}]}})",
      json_text(m.title), json_text(c.external_url), json_text(m.text), json_text(m.title + "\n" + m.text),
      fires(c.notification) ? "danger" : "good");
  return r;
}

Result<ChannelRequest> dingtalk(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(r.url, c.setting("url"));
  TRY_ASSIGN(const std::string secret, c.setting("secret"));
  if (!secret.empty()) {
    const std::string signature = base64_of(hmac_sha256(secret, fmt::format("{}\n{}", c.now_ms, secret)));
    r.url += fmt::format("&timestamp={}&sign={}", c.now_ms, url_encoded(signature));
  }
  TRY_ASSIGN(const Message m, message(c, "- "));
  r.body = fmt::format(R"({{"msgtype":"markdown","markdown":{{"title":{},"text":{}}}}})", json_text(m.title),
                       json_text(fmt::format("### {}\n{}", m.title, m.text)));
  return r;
}

Result<ChannelRequest> wecom(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(r.url, c.setting("url"));
  TRY_ASSIGN(const Message m, message(c, "> "));
  r.body = fmt::format(R"({{"msgtype":"markdown","markdown":{{"content":{}}}}})",
                       json_text(fmt::format("### {}\n{}", m.title, m.text)));
  return r;
}

Result<ChannelRequest> feishu(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(r.url, c.setting("url"));
  TRY_ASSIGN(const std::string secret, c.setting("secret"));
  r.body = "{";
  if (!secret.empty()) {
    const int64_t seconds = c.now_ms / 1000;
    const std::string signature = base64_of(hmac_sha256(fmt::format("{}\n{}", seconds, secret), ""));
    r.body += fmt::format(R"("timestamp":"{}","sign":"{}",)", seconds, signature);
  }
  TRY_ASSIGN(const Message m, message(c, "• "));
  r.body += fmt::format(R"("msg_type":"text","content":{{"text":{}}}}})", json_text(m.title + "\n" + m.text));
  return r;
}

Result<ChannelRequest> telegram(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(const std::string api, c.setting("api_url"));
  TRY_ASSIGN(const std::string token, c.setting("bot_token"));
  TRY_ASSIGN(const std::string chat, c.setting("chat_id"));
  r.url = fmt::format("{}/bot{}/sendMessage", api.empty() ? "https://api.telegram.org" : api, token);
  TRY_ASSIGN(const Message m, message(c, "• "));
  r.body = fmt::format(R"({{"chat_id":{},"text":{},"disable_web_page_preview":true}})", json_text(chat),
                       json_text(m.title + "\n" + m.text));
  return r;
}

Result<ChannelRequest> pagerduty(const Context& c) {
  ChannelRequest r;
  TRY_ASSIGN(r.url, c.setting("url"));
  if (r.url.empty()) r.url = "https://events.pagerduty.com/v2/enqueue";
  TRY_ASSIGN(const std::string key, c.setting("routing_key"));
  const Notification& n = c.notification;
  auto worst = Severity::other;
  for (const auto& a : n.alerts) worst = std::max(worst, severity(a.alert.labels));
  const char* words[] = {"error", "info", "warning", "critical"};
  TRY_ASSIGN(const Message m, message(c, ""));
  // The same key for all notifications of a group, so that they are one incident.
  const std::string incident = fingerprint_text(fingerprint({{n.group_key, n.receiver}}));
  r.body = fmt::format(
      R"({{"routing_key":{},"event_action":"{}","dedup_key":"{}","client":"Weir","client_url":{},"payload":{{"summary":{},"source":"Weir","severity":"{}","custom_details":{{"alerts":{}}}}}}})",
      json_text(key), fires(n) ? "trigger" : "resolve", incident, json_text(c.external_url),
      json_text(m.title.substr(0, 1024)), words[static_cast<int>(worst)], json_text(m.text));
  return r;
}

constexpr std::string_view kImplicitTlsPort = ":465";

Result<ChannelRequest> email(const Context& c) {
  ChannelRequest r;
  SmtpOptions smtp;
  TRY_ASSIGN(Message m, message(c, "- "));
  Mail mail{.subject = std::move(m.title), .id = c.notification.id, .time_ms = c.now_ms};
  mail.text = fmt::format("{}\n\n{}\n", m.text, c.external_url);
  TRY_ASSIGN(const std::string server, c.setting("smarthost"));
  TRY_ASSIGN(mail.from, c.setting("from"));
  TRY_ASSIGN(mail.to, c.setting("to"));
  TRY_ASSIGN(smtp.username, c.setting("auth_username"));
  TRY_ASSIGN(smtp.password, c.setting("auth_password"));
  TRY_ASSIGN(const std::string require_tls, c.setting("require_tls"));
  smtp.require_tls = require_tls != "false";
  const auto from = mail_addresses(mail.from), to = mail_addresses(mail.to);
  if (!from || !to) return Error(ErrorCode::invalid_argument, "channel", "an address in `from` or `to` is malformed");
  smtp.from = from->front();
  smtp.to = *to;
  r.url = (server.ends_with(kImplicitTlsPort) ? "smtps://" : "smtp://") + server;
  r.transport = Transport::smtp;
  r.smtp = std::move(smtp);
  r.body = mail.message();
  return r;
}

std::string email_problem(const ChannelValues& values) {
  const auto &server = values.at("smarthost"), &from = values.at("from"), &to = values.at("to"),
             &require_tls = values.at("require_tls"), &user = values.at("auth_username");
  static const RE2 kServer(R"((?:\[[0-9a-fA-F:.]+\]|[A-Za-z0-9._-]+):[0-9]{1,5})");
  if (server && !RE2::FullMatch(*server, kServer)) return "`smarthost` has to have the form HOST:PORT";
  if (from && mail_addresses(*from).value_or(std::vector<std::string>()).size() != 1)
    return "`from` has to be an address: weir@example.org or Weir <weir@example.org>";
  if (to && !mail_addresses(*to)) return "`to` has to be addresses with commas between them: ops@example.org";
  if (require_tls && require_tls != "" && require_tls != "true" && require_tls != "false")
    return "`require_tls` has to be true or false";
  const bool password = values.at("auth_password") != "";
  if (user && password == user->empty())
    return "`auth_username` needs `auth_password_file` or `auth_password_env`, and the other way round";
  if (password && require_tls == "false" && server && !server->ends_with(kImplicitTlsPort))
    return "a password is sent only over TLS: remove `require_tls: false`, or `auth_username` and the password";
  return "";
}

struct ChannelRow {
  ChannelKind kind;
  Result<ChannelRequest> (*write)(const Context&);
};

const std::vector<ChannelRow>& rows() {
  constexpr ChannelSetting kSecret{"secret", false, true}, kSecretUrl{"url", true, true};  // such a URL holds a token
  constexpr ChannelSetting kTitle{kTitleSetting}, kText{kTextSetting};
  static const std::vector<ChannelRow> kRows = {
      {{"webhook", true, {{"url", true}, kSecret}, nullptr, true}, webhook},
      {{"alertmanager", true, {{"url", true}}}, alertmanager},
      {{"topic", true, {{"topic", true}}, topic_problem, true}, topic},
      {{"command", true, {}, nullptr, true}, command},
      {{"email",
        false,
        {{"to", true},
         {"from", true},
         {"smarthost", true},
         {"auth_username"},
         {"auth_password", false, true},
         {"require_tls"},
         kTitle,
         kText},
        email_problem},
       email},
      {{"slack", false, {{"api_url", true, true}, {"channel"}, {"username"}, kTitle, kText}}, slack},
      {{"dingtalk", true, {kSecretUrl, kSecret, kTitle, kText}}, dingtalk},
      {{"wecom", true, {kSecretUrl, kTitle, kText}}, wecom},
      {{"feishu", true, {kSecretUrl, kSecret, kTitle, kText}}, feishu},
      {{"telegram", true, {{"bot_token", true, true}, {"chat_id", true}, {"api_url"}, kTitle, kText}}, telegram},
      {{"pagerduty", true, {{"routing_key", true, true}, {"url"}, kTitle, kText}}, pagerduty},
  };
  return kRows;
}

/// Values from files and variables obey the same rules as those in the configuration, but are known only now.
Status check_values(const ChannelKind& kind, const SettingValue& setting) {
  ChannelValues values;
  for (const ChannelSetting& s : kind.settings) {
    TRY_ASSIGN(values[s.name], setting(s.name));
  }
  std::string problem = kind.problem(values);
  return problem.empty() ? Status() : Error(ErrorCode::invalid_argument, "channel", std::move(problem));
}

}  // namespace

const std::vector<ChannelKind>& channel_kinds() {
  static const std::vector<ChannelKind> kKinds = [] {
    std::vector<ChannelKind> out;
    for (const ChannelRow& row : rows()) out.push_back(row.kind);
    return out;
  }();
  return kKinds;
}

Channel parse_channel(const ChannelKind& kind, const YAML::Node& node, Mistake& mistake) {
  YamlFields fields(node, "a channel", mistake);
  Channel channel;
  channel.kind = kind.name;
  channel.send_resolved = fields.flag("send_resolved", kind.send_resolved);
  channel.alerts_max = static_cast<int64_t>(fields.number("max_alerts", 0));
  if (channel.alerts_max != 0 && !kind.limits_alerts)
    fields.mistake("max_alerts", fmt::format("`max_alerts` has no effect in `{}_configs`: remove it", kind.name));
  ChannelValues values;
  for (const ChannelSetting& setting : kind.settings) {
    const std::string name = setting.name;
    values[name] = "";
    bool given = false;
    for (const std::string& form : {name, name + "_file", name + "_env"}) {
      if (!fields.has(form.c_str())) continue;
      if (given) fields.mistake(form.c_str(), fmt::format("`{}` is there in two ways", name));
      given = true;
      if (form == name && setting.secret)
        fields.mistake(form.c_str(),
                       fmt::format("`{0}` is a secret: name a file or an environment variable of the nodes "
                                   "that holds it, as `{0}_file` or `{0}_env`",
                                   name));
      channel.settings[form] = fields.text(form.c_str());
      values[name] = form == name ? std::optional(channel.settings[form]) : std::nullopt;
      // Or else everybody who may configure receivers could read any file and variable of the nodes.
      if (form.ends_with("_env") && !channel.settings[form].starts_with("WEIR_SECRET_"))
        fields.mistake(form.c_str(), fmt::format("`{}` has to name a variable that begins with WEIR_SECRET_", form));
      if (form.ends_with("_file") && !is_record_name(channel.settings[form]))
        fields.mistake(form.c_str(), fmt::format("`{}` has to be the name of a file in WEIR_SECRETS_DIR", form));
    }
    if (!given && setting.required) fields.require(name.c_str());
  }
  for (const char* name : {kTitleSetting, kTextSetting})
    if (const auto text = channel.settings.find(name); text != channel.settings.end())
      if (auto parsed = MessageTemplate::parse(text->second); !parsed) fields.mistake(name, parsed.error().detail);
  fields.done();
  if (kind.problem && !mistake.found())
    if (std::string problem = kind.problem(values); !problem.empty()) mistake.add(node, std::move(problem));
  return channel;
}

Result<ChannelRequest> channel_request(const Notification& n, const std::string& external_url,
                                       const SettingValue& setting, int64_t now_ms) {
  for (const ChannelRow& row : rows()) {
    if (row.kind.name != n.settings.kind) continue;
    if (row.kind.problem) TRY(check_values(row.kind, setting));
    TRY_ASSIGN(ChannelRequest r, row.write({n, external_url, setting, now_ms}));
    r.headers.emplace_back("Content-Type", "application/json");
    r.headers.emplace_back("Idempotency-Key", n.id);
    return r;
  }
  return Error(ErrorCode::not_found, "channel", n.settings.kind);
}

}  // namespace weir::processor::alert
