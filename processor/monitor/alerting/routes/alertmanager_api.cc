#include "processor/monitor/alerting/routes/alertmanager_api.h"

#include <simdjson.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <tuple>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "base/util/version.h"
#include "processor/monitor/alert/json_fields.h"
#include "processor/monitor/alerting/desk/editable_file.h"
#include "processor/monitor/channels/template_files.h"

namespace weir::processor::alert {
namespace {

const std::chrono::system_clock::time_point kProcessStart = std::chrono::system_clock::now();

Error bad_call(std::string why) { return {ErrorCode::invalid_argument, "API", std::move(why)}; }

/// Milliseconds of an RFC 3339 time; 0 if there is none, or Go's zero time.
Result<int64_t> posted_time(JsonFields& in, const char* name) {
  std::string text;
  in.field(name, text);
  if (text.empty() || text.starts_with("0001-")) return 0;
  if (const auto ms = parse_time(text)) return *ms;
  return bad_call(fmt::format("`{}: {}` is not a time", name, text));
}

/// The matchers of all parameters `filter`.
Result<std::vector<LabelMatcher>> filter_in(std::string_view query) {
  std::vector<LabelMatcher> out;
  for (const auto& [name, value] : query_parameters(query)) {
    if (name != "filter") continue;
    TRY_ASSIGN(const std::vector<LabelMatcher> parsed, Matchers::parse(value));
    out.insert(out.end(), parsed.begin(), parsed.end());
  }
  return out;
}

// Alerts.

/// Numbers and flags count as their text. Without them, alerts that differ would become one.
Labels posted_labels(JsonFields& in, const char* field) {
  Labels out;
  std::map<std::string, std::string> with_numbers;
  in.field(field, out).field(field, with_numbers);
  for (const auto& [name, value] : with_numbers) set_label(out, name, value);
  return out;
}

Result<ApiReply> post_alerts(const std::string& body, int64_t resolve_timeout_ms, int64_t now) {
  simdjson::dom::parser parser;
  simdjson::dom::array list;
  if (parser.parse(body).get(list) != simdjson::SUCCESS) return bad_call("the body has to be a JSON array of alerts");
  AlertRequest request;
  for (const simdjson::dom::element e : list) {
    if (!e.is_object()) return bad_call("an alert has to be an object");
    Alert& a = request.alerts.emplace_back();
    JsonFields in(e.get_object().value_unsafe());
    a.labels = posted_labels(in, "labels");
    a.annotations = posted_labels(in, "annotations");
    in.field("generatorURL", a.generator_url);
    if (a.labels.empty()) return bad_call("an alert needs `labels`");
    TRY_ASSIGN(a.starts_ms, posted_time(in, "startsAt"));
    TRY_ASSIGN(a.ends_ms, posted_time(in, "endsAt"));
    if (a.starts_ms == 0) a.starts_ms = a.ends_ms == 0 ? now : std::min(now, a.ends_ms);
    if (a.ends_ms == 0) a.ends_ms = now + resolve_timeout_ms;  // unless it is reported again
  }
  return ApiReply{200, "{}", std::move(request)};
}

/// The firing alerts that a query asks for.
struct AlertSelection {
  std::vector<Notifier::Status> alerts;
  Matchers receiver;

  bool has_receiver(const std::string& name) const { return receiver.match({{"receiver", name}}); }
};

Result<bool> is_included(std::string_view query, const char* state) {
  const std::string value = query_value(query, state);
  if (value.empty() || value == "true" || value == "True" || value == "1") return true;
  if (value == "false" || value == "False" || value == "0") return false;
  return bad_call(fmt::format("`{}` has to be true or false", state));
}

Result<AlertSelection> select_alerts(const ApiCall& call, const Notifier& notifier, int64_t now) {
  const std::string& query = call.query;
  TRY_ASSIGN(std::vector<LabelMatcher> filter, filter_in(query));
  TRY_ASSIGN(const Matchers labels, Matchers::compile(std::move(filter)));
  TRY_ASSIGN(const bool active, is_included(query, "active"));
  TRY_ASSIGN(const bool silenced, is_included(query, "silenced"));
  TRY_ASSIGN(const bool inhibited, is_included(query, "inhibited"));
  AlertSelection out{call.viewer.of(notifier.status(now)), {}};
  if (std::string pattern = query_value(query, "receiver"); !pattern.empty()) {
    TRY_ASSIGN(out.receiver, Matchers::compile({{"receiver", LabelMatcher::Kind::matches, std::move(pattern)}}));
  }
  std::erase_if(out.alerts, [&](const Notifier::Status& s) {
    if (s.alert->resolved(now) || !labels.match(s.alert->labels)) return true;
    if (std::ranges::none_of(s.receivers, [&](const std::string& r) { return out.has_receiver(r); })) return true;
    if (s.silenced_by.empty() && s.inhibited_by.empty()) return !active;
    return (!silenced && !s.silenced_by.empty()) || (!inhibited && !s.inhibited_by.empty());
  });
  return out;
}

void write_receiver(JsonWriter& w, const std::string& name) { w.begin_object().field("name", name).end_object(); }

/// `unknown_end_ms` stands in for the end of a rule's alert, since clients require one.
void write_gettable_alert(JsonWriter& w, const Notifier::Status& s, int64_t unknown_end_ms) {
  const Alert& a = *s.alert;
  w.begin_object().field("fingerprint", s.fingerprint);
  w.key("labels").raw(labels_json(a.labels)).key("annotations").raw(labels_json(a.annotations));
  w.field("startsAt", rfc3339(a.starts_ms)).field("updatedAt", rfc3339(a.updated_ms));
  w.field("endsAt", rfc3339(a.ends_ms == 0 ? unknown_end_ms : a.ends_ms));
  if (!a.generator_url.empty()) w.field("generatorURL", a.generator_url);
  w.key("receivers").begin_array();
  for (const std::string& name : s.receivers) write_receiver(w, name);
  w.end_array().key("status").begin_object();
  w.field("state", s.silenced_by.empty() && s.inhibited_by.empty() ? "active" : "suppressed");
  w.field("silencedBy", s.silenced_by).field("inhibitedBy", s.inhibited_by).end_object().end_object();
}

Result<ApiReply> get_alerts(const ApiCall& call, const Notifier& notifier, int64_t now) {
  TRY_ASSIGN(const AlertSelection selection, select_alerts(call, notifier, now));
  JsonWriter w;
  w.begin_array();
  for (const Notifier::Status& s : selection.alerts)
    write_gettable_alert(w, s, now + notifier.config().resolve_timeout_ms);
  return ApiReply{200, w.end_array().take()};
}

Result<ApiReply> get_alert_groups(const ApiCall& call, const Notifier& notifier, int64_t now) {
  TRY_ASSIGN(const AlertSelection selection, select_alerts(call, notifier, now));
  TRY_ASSIGN(const bool with_muted, is_included(call.query, "muted"));
  std::map<std::tuple<Labels, std::string, std::string>, std::set<const Notifier::Status*>> groups;
  for (const Notifier::Status& s : selection.alerts) {
    for (const Route* route : notifier.routes_of(*s.alert))
      if (selection.has_receiver(route->receiver) && (with_muted || !notifier.muted(*route, now)))
        groups[{route->group_labels(s.alert->labels), route->receiver, route->key}].insert(&s);
  }
  JsonWriter w;
  w.begin_array();
  for (const auto& [group, alerts] : groups) {
    w.begin_object().key("labels").raw(labels_json(std::get<0>(group))).key("receiver");
    write_receiver(w, std::get<1>(group));
    w.key("alerts").begin_array();
    for (const Notifier::Status* s : alerts) write_gettable_alert(w, *s, now + notifier.config().resolve_timeout_ms);
    w.end_array().end_object();
  }
  return ApiReply{200, w.end_array().take()};
}

// Silences.

struct PostedMatcher {
  std::string name, value;
  bool regex = false, equal = true;

  template <class V>
  void fields(V& v) {
    v.field("name", name);
    v.field("value", value);
    v.field("isRegex", regex);
    v.field("isEqual", equal);
  }
  LabelMatcher matcher() const {
    using Kind = LabelMatcher::Kind;
    return {name, regex ? (equal ? Kind::matches : Kind::not_matches) : (equal ? Kind::equal : Kind::not_equal), value};
  }
};

void write_gettable_silence(JsonWriter& w, const Silences::Compiled& compiled, int64_t now) {
  using Kind = LabelMatcher::Kind;
  const Silence& s = compiled.silence;
  w.begin_object().field("id", s.id).key("status").begin_object().field("state", s.state(now)).end_object();
  w.field("startsAt", rfc3339(s.starts_ms)).field("endsAt", rfc3339(s.ends_ms));
  w.field("updatedAt", rfc3339(s.updated_ms == 0 ? s.starts_ms : s.updated_ms));
  w.field("createdBy", s.created_by).field("comment", s.comment).key("matchers").begin_array();
  for (const LabelMatcher& m : compiled.matchers.list()) {
    w.begin_object().field("name", m.name).field("value", m.value);
    w.field("isRegex", m.kind == Kind::matches || m.kind == Kind::not_matches);
    w.field("isEqual", m.kind == Kind::equal || m.kind == Kind::matches).end_object();
  }
  w.end_array().end_object();
}

/// A silence passes the filter if it has each of the filter's matchers.
Result<ApiReply> get_silences(std::string_view query, const Silences& silences, int64_t now) {
  TRY_ASSIGN(const std::vector<LabelMatcher> filter, filter_in(query));
  std::vector<const Silences::Compiled*> found;
  for (const auto& entry : silences.by_id()) {
    const auto has = [&entry](const LabelMatcher& wanted) {
      return std::ranges::any_of(entry.second.matchers.list(), [&](const LabelMatcher& m) {
        return m.name == wanted.name && m.kind == wanted.kind && m.value == wanted.value;
      });
    };
    TRY_ASSIGN(const bool wanted, is_included(query, entry.second.silence.state(now)));
    if (wanted && std::ranges::all_of(filter, has)) found.push_back(&entry.second);
  }
  // Active, pending, expired; within each, the one whose state changes or changed nearest to now comes first.
  std::ranges::stable_sort(found, {}, [now](const Silences::Compiled* c) {
    const Silence& s = c->silence;
    if (s.active(now)) return std::pair(0, s.ends_ms);
    return now < s.starts_ms ? std::pair(1, s.starts_ms) : std::pair(2, now - std::max<int64_t>(s.ends_ms, 0));
  });
  JsonWriter w;
  w.begin_array();
  for (const Silences::Compiled* c : found) write_gettable_silence(w, *c, now);
  return ApiReply{200, w.end_array().take()};
}

Result<const Silences::Compiled*> find_silence(const Silences& silences, const std::string& id) {
  const auto it = silences.by_id().find(id);
  if (it == silences.by_id().end()) return Error(ErrorCode::not_found, "silence", "there is no silence " + id);
  return &it->second;
}

/// The API declares ids to be UUIDs.
std::string silence_uuid(const std::string& body, int64_t now) {
  const std::string time = std::to_string(now);
  const std::string a = fingerprint_text(fingerprint({{body, time}})),
                    b = fingerprint_text(fingerprint({{time, body}}));
  return fmt::format("{}-{}-4{}-8{}-{}", a.substr(0, 8), a.substr(8, 4), a.substr(13), b.substr(1, 3), b.substr(4));
}

Result<ApiReply> post_silence(const std::string& body, const auth::Rights& rights, const Silences& silences,
                              int64_t now) {
  simdjson::dom::parser parser;
  simdjson::dom::object object;
  if (parser.parse(body).get(object) != simdjson::SUCCESS) return bad_call("the body has to be a JSON object");
  JsonFields in(object);
  Silence s;
  s.user = service::share_holder(rights);
  std::vector<PostedMatcher> matchers;
  in.field("id", s.id);
  in.field("createdBy", s.created_by);
  in.field("comment", s.comment);
  in.field("matchers", matchers);
  for (const PostedMatcher& m : matchers) {
    if (!is_utf8_name(m.name)) return bad_call(fmt::format("`{}` is not a label name", m.name));
    s.matchers += (s.matchers.empty() ? "" : ", ") + matcher_text(m.matcher());
  }
  TRY_ASSIGN(s.starts_ms, posted_time(in, "startsAt"));
  TRY_ASSIGN(s.ends_ms, posted_time(in, "endsAt"));
  int64_t earliest_ms = now;  // a silence cannot have muted anything before it existed
  if (!s.id.empty()) {
    TRY_ASSIGN(const Silences::Compiled* old, find_silence(silences, s.id));
    if (old->silence.active(now)) earliest_ms = old->silence.starts_ms;
    if (old->silence.ends_ms <= now) s.id.clear();
  }
  if (s.id.empty()) s.id = silence_uuid(body, now);
  s.starts_ms = std::max(s.starts_ms, earliest_ms);
  if (s.ends_ms <= std::max(now, s.starts_ms)) return bad_call("`endsAt` has to be in the future and after `startsAt`");
  AlertRequest request;
  TRY_ASSIGN(request.silence, silences.complete(std::move(s), now));
  std::string json = JsonWriter().begin_object().field("silenceID", request.silence.id).end_object().take();
  return ApiReply{200, std::move(json), std::move(request)};
}

Result<ApiReply> one_silence(const std::string& method, const std::string& id, const Silences& silences, int64_t now) {
  TRY_ASSIGN(const Silences::Compiled* found, find_silence(silences, id));
  if (method == "DELETE") return ApiReply{200, "{}", AlertRequest{.expire_silence = id}};
  JsonWriter w;
  write_gettable_silence(w, *found, now);
  return ApiReply{200, w.take()};
}

// The server.

ApiReply get_receivers(const Notifier& notifier) {
  JsonWriter w;
  w.begin_array();
  for (const auto& [name, receiver] : notifier.config().receivers) write_receiver(w, name);
  for (const auto& [name, monitor] : notifier.monitors()) write_receiver(w, name);
  return {200, w.end_array().take()};
}

/// Clients choose their requests by `version`, so it is that of the Alertmanager whose API this is.
ApiReply get_status(const ApiCall& call, const Notifier& notifier) {
  const bool shown = call.rights.may(auth::Operation::describe, auth::ResourceType::cluster, auth::kReceivers);
  const std::string config = shown ? hide_url_secrets(without_template_files(notifier.config_text())) : "";
  JsonWriter w;
  w.begin_object().field("uptime", rfc3339(kProcessStart.time_since_epoch() / std::chrono::milliseconds(1)));
  w.key("cluster").begin_object().field("status", "disabled").key("peers").begin_array().end_array().end_object();
  w.key("config").begin_object().field("original", config).end_object();
  w.key("versionInfo").begin_object().field("version", "0.25.0").field("branch", "weir").field("revision", kVersion);
  for (const char* required : {"buildUser", "buildDate", "goVersion"}) w.field(required, "");
  return {200, w.end_object().end_object().take()};
}

/// Clients expect an error to be a JSON string.
ApiReply with_text_error(Result<ApiReply> reply) {
  if (reply) return std::move(*reply);
  return {reply.code() == ErrorCode::not_found ? 404 : 400, JsonWriter().value(reply.error().detail).take()};
}

}  // namespace

std::optional<ApiReply> answer_as_alertmanager(const ApiCall& call, const Notifier& notifier, int64_t now) {
  constexpr std::string_view kSilence = "/api/v2/silence/";
  const std::string route = call.method + " " + call.path;
  const Silences& silences = notifier.silences();
  if (route == "POST /api/v2/alerts") {  // its errors have the form of Weir's own API
    auto reply = post_alerts(call.body, notifier.config().resolve_timeout_ms, now);
    return reply ? std::move(*reply) : refusal(reply.error());
  }
  if (route == "GET /api/v2/status") return get_status(call, notifier);
  if (route == "GET /api/v2/receivers") return get_receivers(notifier);
  if (route == "GET /api/v2/alerts") return with_text_error(get_alerts(call, notifier, now));
  if (route == "GET /api/v2/alerts/groups") return with_text_error(get_alert_groups(call, notifier, now));
  if (route == "GET /api/v2/silences") return with_text_error(get_silences(call.query, silences, now));
  if (route == "POST /api/v2/silences") return with_text_error(post_silence(call.body, call.rights, silences, now));
  if (call.path.starts_with(kSilence) && (call.method == "GET" || call.method == "DELETE"))
    return with_text_error(one_silence(call.method, call.path.substr(kSilence.size()), silences, now));
  return std::nullopt;
}

}  // namespace weir::processor::alert
