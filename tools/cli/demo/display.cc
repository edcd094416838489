#include "tools/cli/demo/display.h"

#include <algorithm>
#include <cctype>

#include <fmt/format.h>

#include "processor/monitor/alert/json_fields.h"

namespace weir::cli::demo {
namespace {

struct WebhookAlert {
  std::string status;
  processor::Labels labels, annotations;
  template <class V>
  void fields(V& v) {
    v.field("status", status);
    v.field("labels", labels);
    v.field("annotations", annotations);
  }
};

struct WebhookPayload {
  std::vector<WebhookAlert> alerts;
  template <class V>
  void fields(V& v) {
    v.field("alerts", alerts);
  }
};

std::string value_or(const processor::Labels& labels, std::string_view name, const std::string& otherwise) {
  const auto found = std::ranges::find(labels, name, &processor::Label::name);
  return found == labels.end() ? otherwise : found->value;
}

/// Indents the object that `json` begins with, which has no white space between its tokens.
std::string indented_object(std::string_view json) {
  std::string out;
  size_t depth = 0;
  bool in_string = false, escaped = false;
  for (const char c : json) {
    if (in_string) {
      out += c;
      in_string = escaped || c != '"';
      escaped = !escaped && c == '\\';
      continue;
    }
    if (c == '}' || c == ']') out.append("\n").append(2 * --depth, ' ');
    out += c;
    in_string = c == '"';
    if (c == '{' || c == '[') ++depth;
    if (depth == 0) return out;
    if (c == '{' || c == '[' || c == ',') out.append("\n").append(2 * depth, ' ');
    if (c == ':') out += ' ';
  }
  return "";
}

}  // namespace

std::vector<std::string> alert_lines(std::string_view payload) {
  WebhookPayload parsed;
  processor::alert::from_json(payload, parsed);
  std::vector<std::string> lines;
  for (const WebhookAlert& alert : parsed.alerts) {
    std::string severity = value_or(alert.labels, "severity", "alert");
    for (char& c : severity) c = static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    std::string what = value_or(alert.labels, "alertname", "");
    if (const std::string service = value_or(alert.labels, "service", ""); !service.empty()) what += " for " + service;
    if (alert.status != "resolved") what = value_or(alert.annotations, "summary", what);
    std::string& line = lines.emplace_back(fmt::format("{} {}: {}", severity, alert.status, what));
    std::ranges::replace_if(
        line, [](char c) { return std::iscntrl(static_cast<unsigned char>(c)) != 0; }, ' ');
  }
  return lines;
}

std::string current_metrics(std::string_view dashboard) {
  constexpr std::string_view kKey = R"("current_metrics":)";
  const size_t at = dashboard.find(kKey);
  if (at == std::string_view::npos) return "";
  const std::string_view value = dashboard.substr(at + kKey.size());
  return value.starts_with("{\"") ? indented_object(value) : "";
}

}  // namespace weir::cli::demo
