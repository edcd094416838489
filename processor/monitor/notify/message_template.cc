#include "processor/monitor/notify/message_template.h"

#include <re2/re2.h>
#include <algorithm>

namespace weir::processor::alert {
namespace {

/// Values are found under the names that templates give them: "CommonLabels.host".
std::optional<std::string> name_in(std::string_view word, std::initializer_list<std::string_view> fields,
                                   std::initializer_list<std::string_view> maps) {
  if (!word.starts_with('.')) return std::nullopt;
  word.remove_prefix(1);
  const std::string_view map = word.substr(0, word.find('.'));
  const bool known = map == word ? std::find(fields.begin(), fields.end(), word) != fields.end()
                                 : std::find(maps.begin(), maps.end(), map) != maps.end();
  return known ? std::optional(std::string(word)) : std::nullopt;
}

std::optional<std::string> name_in_group(std::string_view word) {
  return name_in(word, {"Status", "Receiver", "ExternalURL"}, {"GroupLabels", "CommonLabels", "CommonAnnotations"});
}

std::optional<std::string> name_in_alert(std::string_view word) {
  return name_in(word, {"Status"}, {"Labels", "Annotations"});
}

void add(Labels& values, const std::string& map, const Labels& labels) {
  for (const Label& l : labels) set_label(values, map + "." + l.name, l.value);
}

const char* status(bool resolved) { return resolved ? "resolved" : "firing"; }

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

Result<TemplateSet> TemplateSet::parse(const std::vector<TemplateFile>& files) {
  if (files.empty()) return TemplateSet();
  return Error(ErrorCode::invalid_argument, "template", files[0].name + ": files of templates are not supported");
}

Result<std::string> MessageTemplate::expand(const Notification& n, const std::string& external_url) const {
  return render(n, external_url);
}

Result<MessageTemplate> MessageTemplate::parse(const std::string& text, const TemplateSet&, Markup) {
  // `{{-` and `-}}` remove the white space beside them.
  static const RE2 kRange(
      R"((?s)(.*?)(?:\s*\{\{-\s+|\{\{\s*)range\s+\.Alerts(|\.Firing|\.Resolved)(?:\s+-\}\}\s*|\s*\}\}))"
      R"((.*?)(?:\s*\{\{-\s+|\{\{\s*)end(?:\s+-\}\}\s*|\s*\}\}))");
  MessageTemplate out;
  re2::StringPiece rest(text);
  std::string before, which, body;
  while (RE2::Consume(&rest, kRange, &before, &which, &body)) {
    TRY_ASSIGN(Template group, Template::parse(before, name_in_group));
    TRY_ASSIGN(Template alert, Template::parse(body, name_in_alert));
    out.parts_.push_back({Scope::group, std::move(group)});
    const Scope scope = which.empty() ? Scope::alerts : which == ".Firing" ? Scope::firing : Scope::resolved;
    out.parts_.push_back({scope, std::move(alert)});
  }
  TRY_ASSIGN(Template last, Template::parse(std::string_view(rest.data(), rest.size()), name_in_group));
  out.parts_.push_back({Scope::group, std::move(last)});
  return out;
}

std::string MessageTemplate::render(const Notification& n, const std::string& external_url) const {
  Labels group;
  set_label(group, "Status", status(!fires(n)));
  set_label(group, "Receiver", n.receiver);
  set_label(group, "ExternalURL", external_url);
  add(group, "GroupLabels", n.group_labels);
  add(group, "CommonLabels", common(n.alerts, &Alert::labels));
  add(group, "CommonAnnotations", common(n.alerts, &Alert::annotations));
  std::string out;
  for (const Part& part : parts_) {
    if (part.scope == Scope::group) {
      out += part.text.render(group, 0);
      continue;
    }
    size_t shown = 0;
    for (const auto& [alert, resolved] : n.alerts) {
      if ((part.scope == Scope::firing && resolved) || (part.scope == Scope::resolved && !resolved)) continue;
      if (shown++ == kAlertsMax) break;
      Labels values;
      set_label(values, "Status", status(resolved));
      add(values, "Labels", alert.labels);
      add(values, "Annotations", alert.annotations);
      out += part.text.render(values, 0);
    }
  }
  return out;
}

}  // namespace weir::processor::alert
