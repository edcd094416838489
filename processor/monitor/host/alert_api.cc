#include "processor/monitor/host/alert_api.h"

#include <re2/re2.h>
#include <simdjson.h>
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/json_text.h"
#include "base/text/time_text.h"
#include "processor/expr/time_parser.h"
#include "processor/expr/time_zone.h"
#include "processor/monitor/alert/bands.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/alert/yaml_fields.h"
#include "processor/monitor/notify/channels.h"

namespace weir::processor::alert {
namespace {

namespace dom = simdjson::dom;

std::string texts_json(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& t : texts) out += (out.empty() ? "" : ",") + json_text(t);
  return "[" + out + "]";
}

ApiReply fail(int status, std::string_view code, std::string_view message) {
  return {status, fmt::format(R"({{"error":{{"code":{},"message":{}}}}})", json_text(code), json_text(message))};
}

ApiReply fail(const Error& e) {
  return fail(e.code == ErrorCode::not_found       ? 404
              : e.code == ErrorCode::limit_reached ? 429
                                                   : 400,
              error_name(e.code), e.detail);
}

ApiReply write(AlertRequest request, std::string json = R"({"ok":true})") {
  return {200, std::move(json), std::move(request)};
}

/// The objects of a JSON array, which `add` gets one by one.
class JsonList {
 public:
  void add(const std::string& element) { (text_ += text_.empty() ? "" : ",") += element; }
  std::string text() const { return "[" + text_ + "]"; }

 private:
  std::string text_;
};

const char* phase_name(RuleAlert::Phase phase) {
  return phase == RuleAlert::Phase::pending ? "pending" : phase == RuleAlert::Phase::firing ? "firing" : "inactive";
}

template <class Use>
void each_rule(const AlertDesk& desk, Use use) {
  for (const AlertDesk::ActiveGroup& g : desk.groups())
    for (const auto& rule : g.rules) use(g, *rule);
}

std::string alert_json(const Notifier::Status& s, int64_t now) {
  const Alert& a = *s.alert;
  return fmt::format(
      R"({{"fingerprint":"{}","state":"{}","labels":{},"annotations":{},"starts_ms":{},"ends_ms":{},"receivers":{},"silenced_by":{},"inhibited_by":{},"acknowledged_by":{},"flapping":{},"why":{}}})",
      s.fingerprint, a.resolved(now) ? "resolved" : "firing", labels_json(a.labels), labels_json(a.annotations),
      a.starts_ms, a.ends_ms == 0 ? "null" : std::to_string(a.ends_ms), texts_json(s.receivers),
      texts_json(s.silenced_by), texts_json(s.inhibited_by), json_text(a.acknowledged_by), a.flapping,
      json_text(s.why));
}

std::string alerts_json(const AlertDesk& desk, int64_t now) {
  JsonList alerts, ended, pending;
  for (const Notifier::Status& s : desk.notifier().status(now)) alerts.add(alert_json(s, now));
  for (const Notifier::Status& s : desk.notifier().ended()) ended.add(alert_json(s, now));
  each_rule(desk, [&](const AlertDesk::ActiveGroup&, const AlertDesk::ActiveRule& rule) {
    for (const auto& [id, a] : rule.state.alerts())
      if (a.phase == RuleAlert::Phase::pending)
        pending.add(fmt::format(R"({{"fingerprint":"{}","labels":{},"annotations":{},"active_ms":{},"for_ms":{}}})",
                                fingerprint_text(id), labels_json(a.labels), labels_json(a.annotations), a.active_ms,
                                rule.state.rule().for_ms));
  });
  return fmt::format(R"({{"alerts":{},"pending":{},"ended":{},"dropped":{}}})", alerts.text(), pending.text(),
                     ended.text(), desk.notifier().alerts_dropped());
}

/// The alerts that started last, newest first, as /v1/dashboard shows them.
std::string latest_json(const AlertDesk& desk, int64_t now) {
  constexpr size_t kAlertsMax = 10;
  std::vector<Notifier::Status> alerts = desk.notifier().status(now), ended = desk.notifier().ended();
  std::move(ended.begin(), ended.end(), std::back_inserter(alerts));
  std::sort(alerts.begin(), alerts.end(), [](const Notifier::Status& a, const Notifier::Status& b) {
    return std::pair(-a.alert->starts_ms, a.fingerprint) < std::pair(-b.alert->starts_ms, b.fingerprint);
  });
  alerts.resize(std::min(alerts.size(), kAlertsMax));
  JsonList out;
  for (const Notifier::Status& s : alerts) {
    const Alert& a = *s.alert;
    const std::string_view summary = label_value(a.annotations, "summary");
    out.add(fmt::format(R"({{"id":"{}","metric":{},"severity":{},"message":{},"timestamp":{},"resolved":{}}})",
                        s.fingerprint, json_text(label_value(a.labels, kAlertName)),
                        json_text(label_value(a.labels, "severity")),
                        json_text(summary.empty() ? label_value(a.annotations, "description") : summary), a.starts_ms,
                        a.resolved(now)));
  }
  return out.text();
}

std::string files_json(const AlertDesk& desk) {
  std::map<std::string, JsonList> rules;
  each_rule(desk, [&](const AlertDesk::ActiveGroup& g, const AlertDesk::ActiveRule& rule) {
    rules[g.file].add(fmt::format(R"({{"group":{},"name":{},"expr":{},"problem":{},"alerts":{}}})",
                                  json_text(g.group.name), json_text(rule.state.rule().name),
                                  json_text(rule.state.rule().expr), json_text(rule.problem),
                                  rule.state.alerts().size()));
  });
  JsonList files;
  for (const auto& [name, text] : desk.files())
    files.add(
        fmt::format(R"({{"name":{},"text":{},"rules":{}}})", json_text(name), json_text(text), rules[name].text()));
  return fmt::format(R"({{"files":{},"notifications":{}}})", files.text(), json_text(desk.notifier().config_text()));
}

std::string silences_json(const AlertDesk& desk, int64_t now) {
  JsonList out;
  for (const Silence& s : desk.notifier().silences().list())
    out.add(fmt::format(
        R"({{"id":{},"state":"{}","matchers":{},"starts_ms":{},"ends_ms":{},"created_by":{},"comment":{}}})",
        json_text(s.id),
        s.active(now)       ? "active"
        : now < s.starts_ms ? "pending"
                            : "expired",
        json_text(s.matchers), s.starts_ms, s.ends_ms, json_text(s.created_by), json_text(s.comment)));
  return fmt::format(R"({{"silences":{}}})", out.text());
}

/// The alerts of a rule as Prometheus shows them. It writes their values with an exponent, always.
void add_prometheus_alerts(const RuleState& state, JsonList& out) {
  for (const auto& [id, a] : state.alerts()) {
    if (a.phase == RuleAlert::Phase::resolved) continue;
    out.add(fmt::format(R"({{"labels":{},"annotations":{},"state":"{}","activeAt":"{}","value":"{}"}})",
                        labels_json(a.labels), labels_json(a.annotations), phase_name(a.phase), rfc3339(a.active_ms),
                        go_exponent(a.value)));
  }
}

/// Times of evaluations are known only to the node that evaluates; others leave them out.
std::string last_evaluation(int64_t time_ms) {
  return time_ms == 0 ? "" : fmt::format(R"("lastEvaluation":"{}",)", rfc3339(time_ms));
}

/// What charts need to show a rule: ours, beyond the fields of Prometheus.
std::string chart_fields(const AlertDesk::ActiveRule& active) {
  const Rule& rule = active.state.rule();
  if (rule.compared_expr.empty()) return "";
  const std::string compares = fmt::format(R"(,"id":"{}","compares":{})", active.id, json_text(rule.compared_expr));
  if (rule.sign.empty()) return compares;
  return compares + fmt::format(R"(,"sign":"{}","threshold":{})", rule.sign, rule.threshold);
}

std::string prometheus_rule(const AlertDesk::ActiveRule& active) {
  const Rule& rule = active.state.rule();
  const char* health = !active.evaluated ? "unknown" : active.problem.empty() ? "ok" : "err";
  const std::string common = fmt::format(
      R"("name":{},"query":{},"labels":{},{}{}"health":"{}")", json_text(rule.name), json_text(rule.expr),
      labels_json(rule.labels), active.problem.empty() ? "" : "\"lastError\":" + json_text(active.problem) + ",",
      last_evaluation(active.evaluated_ms), health);
  if (rule.records) return "{" + common + R"(,"type":"recording"})";
  auto worst = RuleAlert::Phase::resolved;
  for (const auto& [id, a] : active.state.alerts())
    if (a.phase == RuleAlert::Phase::firing || worst == RuleAlert::Phase::resolved) worst = a.phase;
  JsonList alerts;
  add_prometheus_alerts(active.state, alerts);
  return fmt::format(
      R"({{"state":"{}",{},"duration":{},"keepFiringFor":{},"annotations":{},"alerts":{},"type":"alerting"{}}})",
      phase_name(worst), common, static_cast<double>(rule.for_ms) / 1000,
      static_cast<double>(rule.keep_firing_for_ms) / 1000, labels_json(rule.annotations), alerts.text(),
      chart_fields(active));
}

std::string prometheus_reply(const char* name, const JsonList& list) {
  return fmt::format(R"({{"status":"success","data":{{"{}":{}}}}})", name, list.text());
}

std::string prometheus_rules(const AlertDesk& desk) {
  JsonList groups;
  for (const AlertDesk::ActiveGroup& g : desk.groups()) {
    JsonList rules;
    int64_t last = 0;
    for (const auto& rule : g.rules) {
      rules.add(prometheus_rule(*rule));
      last = std::max(last, rule->evaluated_ms);
    }
    groups.add(fmt::format(R"({{"name":{},"file":{},"interval":{},"limit":{},{}"rules":{}}})", json_text(g.group.name),
                           json_text(g.file), static_cast<double>(g.interval_ms()) / 1000, g.group.alerts_max,
                           last_evaluation(last), rules.text()));
  }
  return prometheus_reply("groups", groups);
}

std::string prometheus_alerts(const AlertDesk& desk) {
  JsonList alerts;
  each_rule(desk, [&](const AlertDesk::ActiveGroup&, const AlertDesk::ActiveRule& rule) {
    add_prometheus_alerts(rule.state, alerts);
  });
  return prometheus_reply("alerts", alerts);
}

/// `place`: "RULE/SECONDS".
ApiReply bands_reply(const std::string& place, const AlertDesk& desk, int64_t now, Expressions* expressions) {
  constexpr int64_t kSecondsMax = 7 * 86'400;
  const size_t slash = place.find('/');
  const int64_t seconds = slash == std::string::npos ? 0 : std::atoll(place.c_str() + slash + 1);
  if (!expressions || seconds <= 0 || seconds > kSecondsMax)
    return fail(400, "invalid_argument", "ask for /v1/alerts/bands/RULE/SECONDS, of at most seven days");
  const AlertDesk::ActiveRule* found = nullptr;
  int64_t interval_ms = 0;
  each_rule(desk, [&](const AlertDesk::ActiveGroup& g, const AlertDesk::ActiveRule& rule) {
    if (rule.id == place.substr(0, slash)) found = &rule, interval_ms = g.interval_ms();
  });
  if (!found) return fail(404, "not_found", "there is no such rule");
  auto bands = find_bands(found->state.rule(), now - seconds * 1000, now, interval_ms, *expressions);
  if (!bands) return fail(bands.error());
  JsonList out;
  for (const Band& b : *bands) {
    JsonList points;
    for (const Band::Point& p : b.points)
      points.add(fmt::format("[{},{},{}]", static_cast<double>(p.time_ms) / 1000, p.low, p.high));
    out.add(fmt::format(R"({{"labels":{},"points":{}}})", labels_json(b.labels), points.text()));
  }
  return {200, fmt::format(R"({{"bands":{}}})", out.text())};
}

std::string text_of(const dom::element& e, const char* name) {
  std::string_view v;
  return e[name].get(v) == simdjson::SUCCESS ? std::string(v) : std::string();
}

/// Milliseconds of an RFC 3339 time; 0 if there is none, or Go's zero time.
Result<int64_t> time_of(const dom::element& e, const char* name) {
  const std::string text = text_of(e, name);
  if (text.empty() || text.starts_with("0001-")) return 0;
  if (const auto ms = parse_time(text)) return *ms;
  return Error(ErrorCode::invalid_argument, "alert", fmt::format("`{}: {}` is not a time", name, text));
}

/// The body of POST /api/v2/alerts, which Prometheus and others send to an Alertmanager.
Result<std::vector<Alert>> posted_alerts(const std::string& body, int64_t resolve_timeout_ms, int64_t now) {
  dom::parser parser;
  dom::array list;
  auto refuse = [](const char* why) { return Error(ErrorCode::invalid_argument, "alerts", why); };
  if (parser.parse(body).get(list) != simdjson::SUCCESS) return refuse("the body has to be a JSON array of alerts");
  std::vector<Alert> out;
  for (dom::element e : list) {
    Alert a;
    JsonIn in(e);
    if (!e.is_object()) return refuse("an alert has to be an object");
    in.field("labels", a.labels);
    in.field("annotations", a.annotations);
    a.generator_url = text_of(e, "generatorURL");
    if (a.labels.empty()) return refuse("an alert needs `labels`");
    TRY_ASSIGN(a.starts_ms, time_of(e, "startsAt"));
    TRY_ASSIGN(a.ends_ms, time_of(e, "endsAt"));
    if (a.starts_ms == 0) a.starts_ms = a.ends_ms == 0 ? now : std::min(now, a.ends_ms);
    if (a.ends_ms == 0) a.ends_ms = now + resolve_timeout_ms;  // unless it is reported again
    out.push_back(std::move(a));
  }
  return out;
}

std::optional<std::string> rest_of(const std::string& text, std::string_view prefix) {
  return text.starts_with(prefix) ? std::optional(text.substr(prefix.size())) : std::nullopt;
}

ApiReply apply(const ApiCall& call, CheckExpression check) {
  const Result<std::string> text = clean_yaml(call.body);
  if (!text) return fail(text.error());
  if (call.name == "notifications") {
    if (auto parsed = NotifyConfig::parse(*text); !parsed) return fail(parsed.error());
    return write({.notifications = *text});
  }
  if (!is_record_name(call.name))
    return fail(400, "invalid_argument", "name the file with ?file=NAME: letters, digits, `-`, `_` and `.`");
  if (auto parsed = parse_rules(*text, check); !parsed) return fail(parsed.error());
  return write({.apply = call.name, .text = *text});
}

ApiReply add_silence(const ApiCall& call, const AlertDesk& desk, int64_t now) {
  Silence asked;
  if (!from_json(call.body, asked)) return fail(400, "invalid_argument", "the body has to be a JSON object");
  auto silence = desk.notifier().silences().complete(std::move(asked), now);
  if (!silence) return fail(silence.error());
  return write({.silence = *silence}, fmt::format(R"({{"id":{}}})", json_text(silence->id)));
}

ApiReply acknowledge(const ApiCall& call, const std::string& fingerprint, const AlertDesk& desk, int64_t now) {
  AlertRequest r;
  from_json(call.body, r);
  for (const Notifier::Status& s : desk.notifier().status(now))
    if (s.fingerprint == fingerprint && !s.alert->resolved(now)) return write({.acknowledge = fingerprint, .by = r.by});
  return fail(404, "not_found", "no alert with the fingerprint " + fingerprint + " is firing");
}

}  // namespace

ApiReply refusal(const Error& why) {
  return why.code == ErrorCode::unknown_server_error ? fail(500, "internal", why.detail) : fail(why);
}

ApiReply answer(const ApiCall& call, const AlertDesk& desk, CheckExpression check, int64_t now,
                Expressions* expressions) {
  const std::string route = call.method + " " + call.path;
  if (route == "GET /v1/alerts") return {200, alerts_json(desk, now)};
  if (route == "GET /v1/alerts/latest") return {200, latest_json(desk, now)};
  if (const auto place = rest_of(route, "GET /v1/alerts/bands/")) return bands_reply(*place, desk, now, expressions);
  if (route == "GET /v1/alerts/rules") return {200, files_json(desk)};
  if (route == "POST /v1/alerts/rules") return apply(call, check);
  if (route == "DELETE /v1/alerts/rules") {
    if (!desk.files().contains(call.name)) return fail(404, "not_found", "there is no rule file " + call.name);
    return write({.apply = call.name});
  }
  if (route == "GET /v1/alerts/silences") return {200, silences_json(desk, now)};
  if (route == "POST /v1/alerts/silences") return add_silence(call, desk, now);
  if (const auto id = rest_of(route, "DELETE /v1/alerts/silences/")) {
    if (auto known = desk.notifier().silences().expire(*id, now); !known) return fail(known.error());
    return write({.expire_silence = *id});
  }
  if (const auto fingerprint = rest_of(route, "POST /v1/alerts/acknowledge/"))
    return acknowledge(call, *fingerprint, desk, now);
  if (route == "GET /api/v1/rules") return {200, prometheus_rules(desk)};
  if (route == "GET /api/v1/alerts") return {200, prometheus_alerts(desk)};
  if (route == "POST /api/v2/alerts") {
    auto alerts = posted_alerts(call.body, desk.notifier().config().resolve_timeout_ms, now);
    if (!alerts) return fail(alerts.error());
    return write({.alerts = std::move(*alerts)}, "{}");
  }
  return fail(404, "not_found", "there is nothing at " + call.path);
}

}  // namespace weir::processor::alert
