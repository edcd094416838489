#include "processor/monitor/alerting/routes/alert_api.h"

#include <algorithm>

#include "base/service/routes.h"
#include "base/text/json_writer.h"
#include "base/text/url_text.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/alerting/desk/editable_file.h"
#include "processor/monitor/alerting/routes/alertmanager_api.h"
#include "processor/monitor/alerting/routes/prometheus_rules.h"
#include "processor/monitor/alerting/routes/stored_alerts.h"
#include "processor/monitor/alerting/routes/test_messages.h"
#include "processor/monitor/channels/monitor_receiver.h"
#include "processor/monitor/channels/secrets.h"
#include "processor/monitor/host/query_replies.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {
namespace {

ApiReply fail(int status, std::string_view code, std::string_view message) {
  return {status, error_json(code, message)};
}

ApiReply fail(const Error& e) {
  if (auth::is_denial(e.code)) return {403, service::error_reply(e).body};
  return fail(e.code == ErrorCode::not_found        ? 404
              : e.code == ErrorCode::limit_reached  ? 429
              : e.code == ErrorCode::already_exists ? 409
                                                    : 400,
              error_name(e.code), e.detail);
}

ApiReply write(AlertRequest request, std::string json = success_json()) {
  return {200, std::move(json), std::move(request)};
}

bool may_describe(const ApiCall& call, const char* resource) {
  return call.rights.may(auth::Operation::describe, auth::ResourceType::cluster, resource);
}

std::vector<std::string> shown_problems(const AlertDesk& desk, const AlertViewer& viewer) {
  return desk.problems([&](const ActiveRule& rule) { return viewer.problem_of(rule); });
}

template <class Use>
void each_rule(const AlertDesk& desk, Use use) {
  for (const AlertDesk::ActiveGroup& g : desk.groups())
    for (const auto& rule : g.rules) use(g, *rule);
}

void write_alerts(JsonWriter& w, const std::vector<Notifier::Status>& alerts, int64_t now) {
  w.begin_array();
  for (const Notifier::Status& s : alerts) {
    const Alert& a = *s.alert;
    w.begin_object().field("fingerprint", s.fingerprint).field("state", a.resolved(now) ? "resolved" : "firing");
    w.key("labels").raw(labels_json(a.labels)).key("annotations").raw(labels_json(a.annotations));
    w.field("starts_ms", a.starts_ms).field("ends_ms", a.ends_ms == 0 ? std::nullopt : std::optional(a.ends_ms));
    w.field("receivers", s.receivers).field("silenced_by", s.silenced_by).field("inhibited_by", s.inhibited_by);
    w.field("acknowledged_by", a.acknowledged_by).field("flapping", a.flapping).field("why", s.why).end_object();
  }
  w.end_array();
}

std::string alerts_json(const AlertDesk& desk, const AlertViewer& viewer, int64_t now) {
  const Notifier& notifier = desk.notifier();
  JsonWriter w;
  write_alerts(w.begin_object().key("alerts"), viewer.of(notifier.status(now)), now);
  w.key("pending").begin_array();
  each_rule(desk, [&](const AlertDesk::ActiveGroup&, const AlertDesk::ActiveRule& rule) {
    for (const auto& [id, a] : rule.state.alerts()) {
      if (a.phase != RuleAlert::Phase::pending || !viewer.sees(a)) continue;
      w.begin_object().field("fingerprint", fingerprint_text(id));
      w.key("labels").raw(labels_json(a.labels)).key("annotations").raw(labels_json(a.annotations));
      w.field("active_ms", a.active_ms).field("for_ms", rule.state.rule().for_ms).end_object();
    }
  });
  write_alerts(w.end_array().key("ended"), viewer.of(notifier.ended()), now);
  w.field("rule_files", desk.files().size()).field("problems", shown_problems(desk, viewer));
  w.key("rules_without_data").begin_array();
  each_rule(desk, [&](const AlertDesk::ActiveGroup& group, const AlertDesk::ActiveRule& rule) {
    if (!rule.missing) return;
    w.begin_object().field("name", rule.state.rule().name).field("file", group.file);
    w.field("expr", rule.state.rule().expr).field("why", viewer.missing_data_of(rule)).end_object();
  });
  w.end_array().field("dropped", notifier.alerts_dropped()).key("disabled_receivers").begin_array();
  for (const auto& [name, why] : notifier.disabled())
    w.begin_object().field("name", name).field("why", why).end_object();
  return w.end_array().end_object().take();
}

/// The alerts that started last, newest first, as /v1/dashboard shows them.
std::string latest_json(const AlertDesk& desk, const AlertViewer& viewer, int64_t now) {
  constexpr size_t kAlertsMax = 10;
  std::vector<Notifier::Status> alerts = desk.notifier().status(now), ended = desk.notifier().ended();
  std::move(ended.begin(), ended.end(), std::back_inserter(alerts));
  alerts = viewer.of(std::move(alerts));
  std::sort(alerts.begin(), alerts.end(), [](const Notifier::Status& a, const Notifier::Status& b) {
    return std::pair(-a.alert->starts_ms, a.fingerprint) < std::pair(-b.alert->starts_ms, b.fingerprint);
  });
  alerts.resize(std::min(alerts.size(), kAlertsMax));
  JsonWriter w;
  w.begin_array();
  for (const Notifier::Status& s : alerts) {
    const Alert& a = *s.alert;
    const std::string_view summary = label_value(a.annotations, "summary");
    w.begin_object().field("id", s.fingerprint).field("metric", label_value(a.labels, kAlertName));
    w.field("severity", label_value(a.labels, "severity"));
    w.field("message", summary.empty() ? label_value(a.annotations, "description") : summary);
    w.field("timestamp", a.starts_ms).field("resolved", a.resolved(now)).end_object();
  }
  return w.end_array().take();
}

/// The kinds of a monitor's channels. Their URLs are never shown.
std::vector<std::string> notified_services(const AlertDesk& desk, const std::string& file) {
  const auto& monitors = desk.notifier().monitors();
  std::vector<std::string> kinds;
  if (const auto monitor = monitors.find(MonitorReceiver::key_of(file)); monitor != monitors.end())
    std::ranges::transform(monitor->second->receiver.channels, std::back_inserter(kinds), &Channel::kind);
  return kinds;
}

std::string files_json(const ApiCall& call, const AlertDesk& desk) {
  const bool with_rules = may_describe(call, auth::kRules);
  JsonWriter w;
  w.begin_object().key("files").begin_array();
  for (const auto& [name, text] : desk.files()) {
    if (!with_rules) break;
    w.begin_object().field("name", name).field("text", text).field("version", version_of(text));
    if (may_describe(call, auth::kReceivers)) w.field("notifies", notified_services(desk, name));
    w.key("rules").begin_array();
    for (const AlertDesk::ActiveGroup& g : desk.groups()) {
      if (g.file != name) continue;
      for (const auto& rule : g.rules) {
        w.begin_object().field("group", g.group.name).field("name", rule->state.rule().name);
        w.field("expr", rule->state.rule().expr).field("problem", call.viewer.problem_of(*rule));
        const std::optional<MinCount>& min_count = rule->state.rule().min_count;
        w.field("for_ms", rule->state.rule().for_ms).field("min_count", min_count ? min_count->least : 0.0);
        w.field("cannot_fire", call.viewer.why_it_cannot_fire(*rule));
        const auto seen = [&](const auto& entry) { return call.viewer.sees(entry.second); };
        w.field("alerts", std::ranges::count_if(rule->state.alerts(), seen)).end_object();
      }
    }
    w.end_array().end_object();
  }
  const std::string config = may_describe(call, auth::kReceivers) ? hide_url_secrets(desk.config_text()) : "";
  w.end_array().field("notifications", config).field("notifications_version", version_of(config));
  w.field("interval_ms", desk.rules().options().default_interval_ms());
  w.field("problems", with_rules ? shown_problems(desk, call.viewer) : std::vector<std::string>());
  return w.end_object().take();
}

std::string silences_json(const AlertDesk& desk, int64_t now) {
  JsonWriter w;
  w.begin_object().key("silences").begin_array();
  for (const Silence& s : desk.notifier().silences().list()) {
    w.begin_object().field("id", s.id).field("state", s.state(now)).field("matchers", s.matchers);
    w.field("starts_ms", s.starts_ms).field("ends_ms", s.ends_ms);
    w.field("created_by", s.created_by).field("comment", s.comment).end_object();
  }
  return w.end_array().end_object().take();
}

std::optional<std::string> rest_of(const std::string& text, std::string_view prefix) {
  return text.starts_with(prefix) ? std::optional(text.substr(prefix.size())) : std::nullopt;
}

/// With `check=true`, only says whether the change would be refused.
ApiReply write_file(const ApiCall& call, const AlertDesk& desk, AlertRequest request,
                    std::string json = success_json()) {
  request.owner = service::owner_for(call.rights);
  request.version = query_value(call.query, "version");
  if (const Status same = desk.check_unchanged(request); !same) return fail(same.error());
  const std::string only_check = query_value(call.query, "check");
  if (only_check == "true") return {200, std::move(json)};
  if (!only_check.empty() && only_check != "false") return fail(400, "invalid_argument", "`check` is true or false");
  return write(std::move(request), std::move(json));
}

ApiReply apply(const ApiCall& call, const AlertDesk& desk, CheckExpression check) {
  const Result<std::string> text = clean_yaml(call.body);
  if (!text) return fail(text.error());
  if (call.name == "notifications") {
    const Result<std::string> whole = restore_url_secrets(*text, desk.config_text());
    if (!whole) return fail(whole.error());
    const auto parsed = NotifyConfig::parse(*whole);
    if (!parsed) return fail(parsed.error());
    if ((*parsed)->has_incidents && !call.rights.unlimited())
      return fail(
          Error(ErrorCode::cluster_authorization_failed, "notifications",
                "only super users may set `incident_receiver`, because an incident may name any topic, group or job"));
    service::Access access = access_of(**parsed);
    if (*whole != *text) access.uses.insert(auth::kSecrets);  // a proxy, for example, would get to see them
    if (const Status allowed = access.require(call.rights); !allowed) return fail(allowed.error());
    std::vector<std::string> warnings = missing_secrets(**parsed);
    if ((*parsed)->lacks_templates)
      warnings.emplace_back(
          "no file that `templates` names came with the configuration; `weir alert apply` sends those that it finds");
    return write_file(call, desk, {.notifications = *whole}, success_json(warnings));
  }
  if (!is_record_name(call.name))
    return fail(400, "invalid_argument", "name the file with ?file=NAME: letters, digits, `-`, `_` and `.`");
  auto groups = parse_rules(*text, check);
  if (!groups) return fail(groups.error());
  service::Access access;
  for (const RuleGroup& group : *groups)
    if (std::ranges::any_of(group.rules, &Rule::records)) access.writes = {desk.rules().options().recorded_topic};
  if (const Status allowed = access.require(call.rights); !allowed) return fail(allowed.error());
  ApiReply reply = write_file(call, desk, {.apply = call.name, .text = *text});
  if (reply.status == 200) reply.rules = std::move(*groups);
  return reply;
}

ApiReply set_monitor_urls(const ApiCall& call, const AlertDesk& desk) {
  std::string name;
  std::optional<std::vector<std::string>> urls;
  const Status read = JsonFields::parse(call.body, JsonFields::Check::names,
                                        [&](JsonFields& in) { in.field("name", name).field("urls", urls); });
  if (!read) return fail(read.error());
  if (!is_record_name(name) || !urls)
    return fail(400, "invalid_argument", "give the monitor as 'name', and a list as 'urls'; an empty one removes all");
  const Result<std::vector<Channel>> channels = channels_of_urls(*urls);
  if (!channels) return fail(channels.error());
  for (const Channel& channel : *channels)
    if (const Status allowed = access_of(channel).require(call.rights); !allowed) return fail(allowed.error());
  return write_file(call, desk, {.monitor = name, .urls = *urls}, R"({"receivers":[]})");
}

ApiReply add_silence(const ApiCall& call, const AlertDesk& desk, int64_t now) {
  Silence asked;
  if (!from_json(call.body, asked)) return fail(400, "invalid_argument", "the body has to be a JSON object");
  asked.user = service::share_holder(call.rights);
  auto silence = desk.notifier().silences().complete(std::move(asked), now);
  if (!silence) return fail(silence.error());
  return write({.silence = *silence}, JsonWriter().begin_object().field("id", silence->id).end_object().take());
}

ApiReply acknowledge(const ApiCall& call, const std::string& fingerprint, const AlertDesk& desk, int64_t now) {
  AlertRequest r;
  from_json(call.body, r);
  for (const Notifier::Status& s : call.viewer.of(desk.notifier().status(now)))
    if (s.fingerprint == fingerprint && !s.alert->resolved(now)) return write({.acknowledge = fingerprint, .by = r.by});
  return fail(404, "not_found", "no alert with the fingerprint " + fingerprint + " is firing");
}

}  // namespace

std::string success_json(const std::vector<std::string>& warnings) {
  JsonWriter w;
  w.begin_object().field("ok", true);
  if (!warnings.empty()) w.field("warnings", warnings);
  return w.end_object().take();
}

ApiReply refusal(const Error& why) {
  return why.code == ErrorCode::unknown_server_error ? fail(500, "internal", why.detail) : fail(why);
}

Status require_permission(const ApiCall& call) {
  const bool reads = call.method == "GET", of_files = call.path == "/v1/alerts/rules";
  const bool of_receivers = call.path == monitor::kMonitorNotifyPath ||
                            (of_files && (reads ? may_describe(call, auth::kReceivers) : call.name == "notifications"));
  return call.rights.require(reads ? auth::Operation::describe : auth::Operation::alter, auth::ResourceType::cluster,
                             of_receivers ? auth::kReceivers : auth::kRules);
}

ApiReply answer(const ApiCall& call, const AlertDesk& desk, CheckExpression check, int64_t now) {
  const std::string route = call.method + " " + call.path;
  if (route == "GET /v1/alerts") return {200, alerts_json(desk, call.viewer, now)};
  if (route == "GET /v1/alerts/latest") return {200, latest_json(desk, call.viewer, now)};
  if (route == "GET /v1/alerts/rules") return {200, files_json(call, desk)};
  if (route == "POST /v1/alerts/rules") return apply(call, desk, check);
  if (route == "DELETE /v1/alerts/rules") {
    if (!desk.files().contains(call.name)) return fail(404, "not_found", "there is no rule file " + call.name);
    return write_file(call, desk, {.apply = call.name});
  }
  if (call.path == monitor::kMonitorNotifyPath) return set_monitor_urls(call, desk);
  if (route == "GET /v1/alerts/silences") return {200, silences_json(desk, now)};
  if (route == "POST /v1/alerts/silences") return add_silence(call, desk, now);
  if (const auto id = rest_of(route, "DELETE /v1/alerts/silences/")) {
    if (auto known = desk.notifier().silences().expire(*id, now); !known) return fail(known.error());
    return write({.expire_silence = *id});
  }
  if (const auto fingerprint = rest_of(route, "POST /v1/alerts/acknowledge/"))
    return acknowledge(call, *fingerprint, desk, now);
  if (route == "GET /api/v1/rules") {
    Result<std::string> json = prometheus_rules(desk, call.viewer, call.query);
    return json ? ApiReply{200, std::move(*json)} : ApiReply{400, monitor::query_reply(call.path, json).body};
  }
  if (route == "GET /api/v1/alerts") return {200, prometheus_alerts(desk, call.viewer)};
  if (auto reply = answer_as_alertmanager(call, desk.notifier(), now)) return std::move(*reply);
  return fail(404, "not_found", "there is nothing at " + call.path);
}

}  // namespace weir::processor::alert
