// Expands templates for compare_test.py. Reads a request as JSON and writes a JSON list of results:
//   {"files": [PATH], "series": [{"labels", "value"}], "url"}: for each rule file its rules, with their texts for each
//     series of the metric `sample`. `query` takes the name of a metric.
//   {"data": Alertmanager's Data, "texts": [{"text", "html", "files": [PATH]}]}: each text.
#include <fstream>
#include <iostream>
#include <sstream>

#include "base/text/json_writer.h"
#include "base/text/time_text.h"
#include "processor/monitor/alert/rule_file.h"
#include "processor/monitor/alert/templates.h"
#include "processor/monitor/alerting/desk/promql_expressions.h"
#include "processor/monitor/channels/message_template.h"
#include "processor/monitor/series/labels.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {
namespace {

std::string content_of(const YAML::Node& path) {
  std::ostringstream text;
  text << std::ifstream(path.Scalar()).rdbuf();
  return text.str();
}

Labels labels_in(const YAML::Node& map) {
  Labels out;
  for (const auto& entry : map) set_label(out, entry.first.Scalar(), entry.second.Scalar());
  return out;
}

/// For each name, the template and its texts.
void write_texts(JsonWriter& w, const Rule& rule, const Labels& templates, const TemplateContext& context) {
  const std::vector<TemplateSample> samples = *context.query("sample");
  w.begin_object();
  for (const auto& [name, source] : templates) {
    const Template parsed = *Template::parse(source, rule.name);
    w.key(name).begin_object().field("source", source).key("texts").begin_array();
    for (const auto& [labels, value] : samples) w.value(parsed.render(labels, value, TemplateContext(context)));
    w.end_array().end_object();
  }
  w.end_object();
}

void write_rules(JsonWriter& w, const std::vector<RuleGroup>& groups, const TemplateContext& context) {
  w.key("rules").begin_array();
  for (const RuleGroup& group : groups) {
    for (const Rule& rule : group.rules) {
      w.begin_object().field(rule.records ? "record" : "alert", rule.name);
      write_texts(w.key("labels"), rule, rule.records ? Labels() : rule.labels, context);
      write_texts(w.key("annotations"), rule, rule.annotations, context);
      w.end_object();
    }
  }
  w.end_array();
}

void expand_rules(JsonWriter& w, const YAML::Node& request) {
  std::vector<TemplateSample> series;
  for (const YAML::Node& s : request["series"])
    series.push_back({labels_in(s["labels"]), std::stod(s["value"].Scalar())});
  TemplateContext context{.external_labels = {{"site", "north"}}, .external_url = request["url"].Scalar()};
  context.query = [&](const std::string& expr) -> Result<std::vector<TemplateSample>> {
    std::vector<TemplateSample> found = series;
    std::erase_if(found, [&](const TemplateSample& s) { return metric_name(s.labels) != expr; });
    return found;
  };
  for (const YAML::Node& path : request["files"]) {
    w.begin_object();
    if (const auto groups = parse_rules(content_of(path), monitor::PromqlExpressions::check))
      write_rules(w, *groups, context);
    else
      w.field("error", groups.error().detail);
    w.end_object();
  }
}

Result<std::string> message_text(const YAML::Node& text, const Notification& n, const std::string& url) {
  std::vector<TemplateFile> files;
  for (const YAML::Node& path : text["files"]) files.push_back({path.Scalar(), content_of(path)});
  TRY_ASSIGN(const TemplateSet set, TemplateSet::parse(files));
  const Markup markup = text["html"].as<bool>() ? Markup::html : Markup::text;
  TRY_ASSIGN(const MessageTemplate parsed, MessageTemplate::parse(text["text"].Scalar(), set, markup));
  return parsed.expand(n, url);
}

void expand_messages(JsonWriter& w, const YAML::Node& request) {
  const YAML::Node data = request["data"];
  Notification n;
  n.receiver = data["receiver"].Scalar();
  n.group_labels = labels_in(data["groupLabels"]);
  for (const YAML::Node& given : data["alerts"]) {
    auto& [alert, resolved] = n.alerts.emplace_back();
    alert.labels = labels_in(given["labels"]);
    alert.annotations = labels_in(given["annotations"]);
    alert.generator_url = given["generatorURL"].Scalar();
    alert.starts_ms = *parse_time(given["startsAt"].Scalar());
    resolved = given["status"].Scalar() == "resolved";
    if (resolved) alert.ends_ms = *parse_time(given["endsAt"].Scalar());
  }
  for (const YAML::Node& text : request["texts"]) {
    const Result<std::string> out = message_text(text, n, data["externalURL"].Scalar());
    w.begin_object().field(out ? "text" : "error", out ? *out : out.error().detail).end_object();
  }
}

}  // namespace
}  // namespace weir::processor::alert

int main() {
  using namespace weir::processor::alert;
  const YAML::Node request = YAML::Load(std::cin);
  weir::JsonWriter w;
  (request["data"] ? expand_messages : expand_rules)(w.begin_array(), request);
  std::cout << w.end_array().text() << "\n";
}
