#include "processor/monitor/channels/message_template.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "base/util/clock.h"
#include "processor/monitor/alert/alert_labels.h"
#include "processor/monitor/template/dialects.h"
#include "processor/monitor/template/executor.h"
#include "processor/monitor/template/go_time.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kMessageBytesMax = 1 << 20, kMessageStepsMax = 4'000'000, kFileTokensMax = 500'000;

tmpl::Value status_value(bool firing) { return tmpl::Value::of_text(firing ? "firing" : "resolved"); }
tmpl::Value key_values(const Labels& labels) { return tmpl::Value::of_labels(labels, tmpl::kKeyValues); }
tmpl::Value time_value(int64_t ms) { return tmpl::Value::of_time(ms == 0 ? tmpl::GoTime() : tmpl::GoTime::of_ms(ms)); }

/// Alertmanager's `Data`.
tmpl::Value template_data(const Notification& n, const std::string& external_url) {
  using tmpl::Value;
  std::vector<Value> alerts;
  alerts.reserve(n.alerts.size());
  for (const auto& [a, resolved] : n.alerts) {
    alerts.push_back(Value::of_record(
        "template.Alert", {"Status", "Labels", "Annotations", "StartsAt", "EndsAt", "GeneratorURL", "Fingerprint"},
        {status_value(!resolved), key_values(a.labels), key_values(a.annotations), time_value(a.starts_ms),
         time_value(resolved ? a.ends_ms : 0), Value::of_text(a.generator_url), Value::of_text(a.identity())}));
  }
  return Value::of_record(
      "*template.Data",
      {"Receiver", "Status", "Alerts", "GroupLabels", "CommonLabels", "CommonAnnotations", "ExternalURL"},
      {Value::of_text(n.receiver), status_value(fires(n)), Value::of_list(tmpl::kAlerts, std::move(alerts)),
       key_values(n.group_labels), key_values(common(n.alerts, &Alert::labels)),
       key_values(common(n.alerts, &Alert::annotations)), Value::of_text(external_url)});
}

Notification trial_notification(bool resolved) {
  Notification n;
  n.group_labels = {{kAlertName, "Trial"}};
  n.alerts.resize(1);
  n.alerts[0].alert.labels = n.group_labels;
  n.alerts[0].resolved = resolved;
  return n;
}

}  // namespace

Labels common(const std::vector<Notification::Item>& alerts, Labels Alert::*part) {
  if (alerts.empty()) return {};
  Labels out = alerts[0].alert.*part;
  std::erase_if(out, [&](const Label& l) {
    return std::any_of(alerts.begin(), alerts.end(),
                       [&](const Notification::Item& a) { return label_value(a.alert.*part, l.name) != l.value; });
  });
  return out;
}

bool fires(const Notification& n) {
  return std::any_of(n.alerts.begin(), n.alerts.end(), [](const Notification::Item& a) { return !a.resolved; });
}

struct TemplateSet::Parsed {
  tmpl::Definitions definitions;
};

Result<TemplateSet> TemplateSet::parse(const std::vector<TemplateFile>& files) {
  tmpl::Definitions definitions = tmpl::alertmanager_defaults();
  size_t tokens = 0;
  for (const TemplateFile& file : files) {
    const std::string name = file.name.substr(file.name.rfind('/') + 1);  // under which its own text can be called
    const Result<size_t> parsed = tmpl::parse_template({name, file.text}, tmpl::alertmanager_dialect(), definitions);
    if (!parsed) return tmpl::call_error(fmt::format("{}: {}", file.name, parsed.error().detail));
    if ((tokens += *parsed) > kFileTokensMax)
      return tmpl::call_error(
          fmt::format("{}: the files have more than {} words and signs", file.name, kFileTokensMax));
  }
  TemplateSet out;
  out.parsed_ = std::make_shared<Parsed>(Parsed{std::move(definitions)});
  return out;
}

Result<MessageTemplate> MessageTemplate::parse(const std::string& text, const TemplateSet& set, Markup markup) {
  tmpl::Definitions definitions = set.parsed_ ? set.parsed_->definitions : tmpl::alertmanager_defaults();
  TRY(tmpl::parse_template({"", text}, tmpl::alertmanager_dialect(), definitions));
  MessageTemplate out;
  out.set_.parsed_ = std::make_shared<TemplateSet::Parsed>(TemplateSet::Parsed{std::move(definitions)});
  out.markup_ = markup;
  for (const bool resolved : {false, true}) {
    if (const Result<std::string> tried = out.run(trial_notification(resolved), "");
        tried.code() == ErrorCode::not_found)
      return tmpl::call_error(tried.error().detail +
                              "; docs/monitor/templates.md lists the fields and the built-in templates");
  }
  return out;
}

Result<std::string> MessageTemplate::run(const Notification& n, const std::string& external_url) const {
  size_t steps_left = kMessageStepsMax;
  return tmpl::expand_template({.definitions = set_.parsed_->definitions,
                                .dot = template_data(n, external_url),
                                .environment = {.now_ms = wall_clock_ms(), .keeps_texts = true},
                                .html = markup_ == Markup::html,
                                .bytes_max = kMessageBytesMax},
                               steps_left);
}

Result<std::string> MessageTemplate::expand(const Notification& n, const std::string& external_url) const {
  Result<std::string> text = run(n, external_url);
  if (!text) return tmpl::call_error(text.error().detail);
  return text;
}

std::string MessageTemplate::render(const Notification& n, const std::string& external_url) const {
  Result<std::string> text = run(n, external_url);
  return text ? std::move(*text) : fmt::format("<error expanding template: {}>", text.error().detail);
}

}  // namespace weir::processor::alert
