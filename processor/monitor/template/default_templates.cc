#include <fmt/format.h>

#include "base/util/check.h"
#include "processor/monitor/template/dialects.h"

namespace weir::processor::tmpl {
namespace {

/// The templates that the others are made of. Users replace Alertmanager's, which begin with `__`, to change them all.
constexpr std::string_view kBuildingBlocks = R"go(
{{define "__alertmanager"}}Alertmanager{{end}}
{{define "__alertmanagerURL"}}{{$.ExternalURL}}/#/alerts?receiver={{urlquery $.Receiver}}{{end}}

{{define "__subject"}}
  {{- $count := ""}}
  {{- if eq .Status "firing"}}{{$count = printf ":%d" (len .Alerts.Firing)}}{{end}}
  {{- printf "[%s%s] %s " (toUpper .Status) $count (join " " .GroupLabels.Values)}}
  {{- if lt (len .GroupLabels) (len .CommonLabels)}}
    {{- printf "(%s)" (join " " (.CommonLabels.Remove .GroupLabels.Names).Values)}}
  {{- end}}
{{- end}}

{{define "weir.pairs"}}{{range $pair := .SortedPairs}}{{println " -" $pair.Name "=" $pair.Value}}{{end}}{{end}}
{{define "__text_alert_list"}}
  {{- range $alert := .}}
    {{- println "Labels:"}}{{template "weir.pairs" $alert.Labels}}
    {{- println "Annotations:"}}{{template "weir.pairs" $alert.Annotations}}
    {{- println "Source:" $alert.GeneratorURL}}
  {{- end}}
{{- end}}

{{define "weir.summary"}}{{println (join " " .CommonAnnotations.Values)}}{{end}}
{{define "weir.lists"}}
  {{- with .Alerts.Firing}}{{println "Alerts Firing:"}}{{template "__text_alert_list" .}}{{end}}
  {{- println}}
  {{- with .Alerts.Resolved}}{{println "Alerts Resolved:"}}{{template "__text_alert_list" .}}{{end}}
{{- end}}
{{define "weir.spaced_lists"}}
  {{- with .Alerts.Firing}}{{println "\nAlerts Firing:"}}{{template "__text_alert_list" .}}{{println}}{{end}}
  {{- println}}
  {{- with .Alerts.Resolved}}{{println "\nAlerts Resolved:"}}{{template "__text_alert_list" .}}{{println}}{{end}}
  {{- println}}
{{- end}}

{{define "weir.rows"}}
  {{- range .SortedPairs}}<tr><th align="left" valign="top">{{.Name}}</th><td>{{.Value}}</td></tr>
{{end}}
{{- end}}
{{define "email.default.html"}}<!DOCTYPE html>
<html>
<head><meta charset="utf-8"><title>{{template "__subject" .}}</title></head>
<body style="font-family: sans-serif">
<h2>{{template "__subject" .}}</h2>
{{range .Alerts}}<h3>{{toUpper .Status}}: {{.Labels.alertname}}</h3>
<table cellpadding="3">
{{template "weir.rows" .Annotations}}{{template "weir.rows" .Labels}}</table>
{{with .GeneratorURL}}<p><a href="{{.}}">Source</a></p>
{{end}}{{end}}{{with .ExternalURL}}<p><a href="{{.}}">Open Weir</a></p>
{{end}}</body>
</html>
{{end}}
)go";

/// A body, and the names that have it.
struct SharedBody {
  std::string_view body;
  std::vector<std::string_view> names;
};

std::vector<SharedBody> shared_bodies() {
  return {
      {"",
       {"__description", "discord.default.content", "slack.default.callbackid", "slack.default.footer",
        "slack.default.iconemoji", "slack.default.iconurl", "slack.default.pretext", "slack.default.text",
        "wechat.default.agent_id", "wechat.default.to_party", "wechat.default.to_tag", "wechat.default.to_user"}},
      {R"({{template "__subject" .}})",
       {"discord.default.title", "email.default.subject", "mattermost.default.title", "msteams.default.summary",
        "msteams.default.title", "msteamsv2.default.title", "opsgenie.default.message", "pagerduty.default.description",
        "pushover.default.title", "slack.default.title", "sns.default.subject",
        "victorops.default.entity_display_name"}},
      {R"({{template "__alertmanager" .}})",
       {"mattermost.default.username", "pagerduty.default.client", "slack.default.username",
        "victorops.default.monitoring_tool"}},
      {R"({{template "__alertmanagerURL" .}})",
       {"mattermost.default.titlelink", "opsgenie.default.source", "pagerduty.default.clientURL",
        "pushover.default.url", "slack.default.titlelink"}},
      {R"({{if ne .Status "firing"}}good{{else}}danger{{end}})", {"mattermost.default.color", "slack.default.color"}},
      {R"({{template "__text_alert_list" .}})", {"pagerduty.default.instances"}},
      {R"({{template "slack.default.title" .}} | {{template "slack.default.titlelink" .}})",
       {"mattermost.default.fallback", "slack.default.fallback"}},
      {R"({{template "weir.summary" .}}{{template "weir.lists" .}})",
       {"opsgenie.default.description", "victorops.default.state_message"}},
      {R"({{template "weir.summary" .}}{{template "weir.spaced_lists" .}})",
       {"pushover.default.message", "sns.default.message", "webex.default.message"}},
      {R"({{println}}{{template "weir.spaced_lists" .}})",
       {"discord.default.message", "mattermost.default.text", "msteams.default.text", "msteamsv2.default.text",
        "telegram.default.message"}},
      {R"({{template "__subject" .}}{{println}}{{template "weir.summary" .}}{{template "weir.lists" .}})"
       R"({{println "\nAlertmanagerUrl:"}}{{template "__alertmanagerURL" .}})",
       {"wechat.default.message"}},
  };
}

Definitions parsed_defaults() {
  std::string text(kBuildingBlocks);
  for (const auto& [body, names] : shared_bodies())
    for (const std::string_view name : names) text += fmt::format(R"({{{{define "{}"}}}}{}{{{{end}}}})", name, body);
  Definitions out;
  const Result<size_t> parsed = parse_template({"built-in", std::move(text)}, alertmanager_dialect(), out);
  CHECK(parsed.ok(), "the built-in templates are malformed");
  out.erase("built-in");
  return out;
}

}  // namespace

const Definitions& alertmanager_defaults() {
  static const Definitions kDefaults = parsed_defaults();
  return kDefaults;
}

}  // namespace weir::processor::tmpl
