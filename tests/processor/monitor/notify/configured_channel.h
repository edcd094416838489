#pragma once
#include <simdjson.h>

#include <string>
#include <vector>

#include "processor/monitor/channels/secrets.h"

namespace weir::processor::alert {

/// What the first channel of a receiver would send about firing alerts with these summaries. `receiver` is YAML, such
/// as "slack_configs: […]", and `rest` follows it in the file. Every secret is "http://127.0.0.1:1/secret".
inline Result<ChannelRequest> configured_request(const std::string& receiver, const std::vector<std::string>& summaries,
                                                 const std::string& rest = "") {
  TRY_ASSIGN(const auto config,
             NotifyConfig::parse("route: {receiver: r}\nreceivers:\n- name: r\n  " + receiver + "\n" + rest));
  Notification n;
  n.receiver = "r";
  n.settings = config->receivers.at("r").channels.at(0);
  for (const std::string& summary : summaries)
    n.alerts.push_back({{.labels = {{"alertname", "Down"}, {"team", "db"}}, .annotations = {{"summary", summary}}}});
  const SettingValue setting = [&n](const std::string& name) -> Result<std::string> {
    const Channel::Fields& all = n.settings.settings;
    if (all.contains(name + "_env") || all.contains(name + "_file")) return std::string("http://127.0.0.1:1/secret");
    return all.contains(name) ? all.at(name) : "";
  };
  TRY_ASSIGN(ChannelRequest request, channel_request(n, "http://weir/", setting, 0));
  TRY(add_access(n.settings, setting, request));
  return request;
}

/// The value at a JSON pointer in the body, or what went wrong.
inline std::string sent_at(const Result<ChannelRequest>& request, const std::string& pointer) {
  if (!request) return "error: " + request.error().detail;
  simdjson::dom::parser parser;
  simdjson::dom::element value;
  if (parser.parse(request->body).at_pointer(pointer).get(value) != simdjson::SUCCESS) return "absent";
  return value.is_string() ? std::string(value.get_string().value_unsafe()) : simdjson::minify(value);
}

}  // namespace weir::processor::alert
