#include "processor/monitor/channels/notify_config.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/text/name_hint.h"
#include "processor/monitor/channels/channel_reader.h"
#include "processor/monitor/channels/template_files.h"

namespace weir::processor::alert {
namespace {

constexpr int kRouteDepthMax = 20;
constexpr size_t kRoutesMax = 1000;

class ConfigReader {
 public:
  ConfigReader(const YAML::Node& root, const std::vector<TemplateFile>& files, NotifyConfig::Origin origin,
               Mistake& mistake)
      : file_(root, "the file", mistake),
        global_(file_.has("global") ? file_.node("global") : YAML::Node(YAML::NodeType::Map), "`global`", mistake),
        mistake_(mistake),
        origin_(origin),
        channels_(global_, files, origin, mistake) {
    config_.lacks_templates = !file_.texts("templates").empty() && files.empty();
  }

  NotifyConfig read() {
    config_.resolve_timeout_ms = global_.duration_ms("resolve_timeout", config_.resolve_timeout_ms);
    global_.done();
    for (const char* list : {"time_intervals", "mute_time_intervals"})
      for (const YAML::Node& node : file_.list(list)) read_time_interval(node);
    file_.require("receivers");
    for (const YAML::Node& node : file_.list("receivers")) read_receiver(node);
    for (const YAML::Node& node : file_.list("inhibit_rules")) read_inhibit_rule(node);
    if (file_.has("flapping")) {
      YamlFields flapping(file_.node("flapping"), "`flapping`", mistake_);
      config_.flapping.starts = static_cast<int64_t>(flapping.number("starts", 5));
      config_.flapping.within_ms = flapping.duration_ms("within", config_.flapping.within_ms);
      if (config_.flapping.starts < 0 || config_.flapping.starts > 100)
        flapping.mistake("starts", "`starts` has to be from 0, which means never, to 100");
      flapping.done();
    }
    file_.require("route");
    if (file_.has("route")) config_.route = read_route(file_.node("route"), nullptr, 0);
    // Up to 0.2.0, empty values in `match` and `match_re` were ignored, so a stored first route may have them.
    if (origin_ == NotifyConfig::Origin::stored && config_.route.matchers.match({})) config_.route.matchers = {};
    if (!config_.route.matchers.empty())
      file_.mistake("route", "the first route gets every alert, so it cannot have matchers");
    if (file_.has(kIncidentKey)) add_incident_route();
    file_.done();
    return std::move(config_);
  }

 private:
  void read_time_interval(const YAML::Node& node) {
    YamlFields fields(node, "a time interval", mistake_);
    fields.require("name");
    auto& intervals = config_.time_intervals[fields.text("name")];
    for (const YAML::Node& one : fields.list("time_intervals")) intervals.push_back(TimeInterval::parse(one, mistake_));
    fields.done();
  }

  void read_receiver(const YAML::Node& node) {
    YamlFields fields(node, "a receiver", mistake_);
    fields.require("name");
    Receiver receiver;
    receiver.name = fields.text("name");
    for (const ChannelKind& kind : channel_kinds()) {
      int count = 0;
      for (const YAML::Node& one : fields.list((std::string(kind.name) + "_configs").c_str())) {
        Channel& channel = receiver.channels.emplace_back(channels_.read(kind, one));
        channel.id = fmt::format("{}[{}]", kind.name, count++);
      }
    }
    fields.done();
    const std::string name = receiver.name;
    if (!config_.receivers.emplace(name, std::move(receiver)).second)
      fields.mistake("name", fmt::format("there are two receivers with the name `{}`", name));
  }

  /// `matchers`, and the older `match` and `match_re`. An empty value matches alerts without that label.
  std::vector<LabelMatcher> matcher_list(YamlFields& fields, const std::string& prefix, bool anchored) {
    std::vector<LabelMatcher> all;
    const std::string match = prefix + "match", match_re = prefix + "match_re", matchers = prefix + "matchers";
    for (const auto& [name, value] : fields.named_texts(match.c_str()))
      all.push_back({name, LabelMatcher::Kind::equal, value});
    for (const auto& [name, value] : fields.named_texts(match_re.c_str()))
      all.push_back({name, LabelMatcher::Kind::matches, anchored ? "^(?:" + value + ")$" : value});
    for (const std::string& text : fields.texts(matchers.c_str())) {
      auto parsed = Matchers::parse(text);
      if (!parsed) fields.mistake(matchers.c_str(), parsed.error().detail);
      if (parsed) all.insert(all.end(), parsed->begin(), parsed->end());
    }
    return all;
  }

  Matchers read_matchers(YamlFields& fields, const std::string& prefix) {
    auto compiled = Matchers::compile(matcher_list(fields, prefix, false));
    if (compiled) return std::move(*compiled);
    mistake_.add(fields.map(), compiled.error().detail);
    return {};
  }

  void read_inhibit_rule(const YAML::Node& node) {
    YamlFields fields(node, "an inhibit rule", mistake_);
    config_.inhibit_rules.push_back(
        {read_matchers(fields, "source_"), read_matchers(fields, "target_"), fields.texts("equal")});
    fields.done();
  }

  void check_receiver(YamlFields& fields, const char* key, const std::string& wanted) {
    if (config_.receivers.contains(wanted)) return;
    std::vector<std::string> names;
    for (const auto& [name, receiver] : config_.receivers) names.push_back(name);
    fields.mistake(key, fmt::format("there is no receiver `{}`{}", wanted, name_hint(wanted, names)));
  }

  void add_incident_route() {
    Route route;
    route.receiver = file_.text(kIncidentKey);
    check_receiver(file_, kIncidentKey, route.receiver);
    route.matchers = *Matchers::compile({{kAlertName, LabelMatcher::Kind::equal, kIncidentAlert}});
    route.alertmanager_key = route.key += "/" + route.matchers.text();
    route.group_by = {kAlertName, "incident"};
    route.group_wait_ms = 0;  // the diagnosis has grouped, and the incident has lasted
    route.group_interval_ms = 10'000;
    route.repeat_interval_ms = config_.route.repeat_interval_ms;
    config_.route.routes.insert(config_.route.routes.begin(), std::move(route));
    config_.has_incidents = true;
  }

  Route read_route(const YAML::Node& node, const Route* parent, int depth) {
    YamlFields fields(node, "a route", mistake_);
    Route route;
    if (parent) {
      route = *parent;
      route.mute_times.clear();
      route.active_times.clear();
    }
    if (depth > kRouteDepthMax || ++routes_ > kRoutesMax) {
      mistake_.add(node, fmt::format("there can be {} routes, {} deep", kRoutesMax, kRouteDepthMax));
      return route;
    }
    route.matchers = read_matchers(fields, "");
    if (parent) {
      const auto anchored = Matchers::compile(matcher_list(fields, "", true));
      route.key += "/" + route.matchers.text();
      route.alertmanager_key += "/" + (anchored ? *anchored : route.matchers).text();
    }
    route.continues = fields.flag("continue", false);
    if (!parent) fields.require("receiver");
    if (std::string own = fields.text("receiver", route.receiver); !own.empty() || config_.receivers.contains(own))
      route.receiver = std::move(own);
    if (parent || fields.has("receiver")) check_receiver(fields, "receiver", route.receiver);
    if (fields.has("group_by")) {
      const std::vector<std::string> names = fields.texts("group_by");
      route.group_by_all = names == std::vector<std::string>{"..."};
      route.group_by = route.group_by_all ? std::set<std::string>() : std::set(names.begin(), names.end());
    }
    route.group_wait_ms = fields.duration_ms("group_wait", route.group_wait_ms);
    route.group_interval_ms = positive(fields, "group_interval", route.group_interval_ms);
    route.repeat_interval_ms = positive(fields, "repeat_interval", route.repeat_interval_ms);
    route.mute_times = times(fields, "mute_time_intervals");
    route.active_times = times(fields, "active_time_intervals");
    std::vector<Route> children;  // kept apart, because each child begins as a copy of `route`
    for (const YAML::Node& child : fields.list("routes")) {
      if (mistake_.found()) break;
      children.push_back(read_route(child, &route, depth + 1));
    }
    route.routes = std::move(children);
    fields.done();
    return route;
  }

  int64_t positive(YamlFields& fields, const char* name, int64_t otherwise) {
    const int64_t ms = fields.duration_ms(name, otherwise);
    if (ms <= 0) fields.mistake(name, fmt::format("`{}` has to be above 0", name));
    return ms;
  }

  std::vector<std::string> times(YamlFields& fields, const char* name) {
    std::vector<std::string> names = fields.texts(name);
    for (const std::string& n : names)
      if (!config_.time_intervals.contains(n)) fields.mistake(name, fmt::format("there is no time interval `{}`", n));
    return names;
  }

  YamlFields file_, global_;
  Mistake& mistake_;
  const NotifyConfig::Origin origin_;
  ChannelReader channels_;
  NotifyConfig config_;
  size_t routes_ = 0;
};

}  // namespace

std::vector<const Route*> Route::match(const Labels& labels) const {
  if (!matchers.match(labels)) return {};
  std::vector<const Route*> all;
  for (const Route& child : routes) {
    const std::vector<const Route*> found = child.match(labels);
    all.insert(all.end(), found.begin(), found.end());
    if (!found.empty() && !child.continues) break;
  }
  if (all.empty()) all.push_back(this);
  return all;
}

Labels Route::group_labels(const Labels& labels) const {
  Labels out;
  for (const Label& l : labels)
    if (group_by_all || group_by.contains(l.name)) out.push_back(l);
  return out;
}

Result<std::shared_ptr<const NotifyConfig>> NotifyConfig::parse(const std::string& text, Origin origin) {
  TRY_ASSIGN(YAML::Node root, parse_yaml(without_template_files(text), "notifications"));
  TRY_ASSIGN(const std::vector<TemplateFile> files, template_files_in(text));
  Mistake mistake;
  auto config = std::make_shared<const NotifyConfig>(ConfigReader(root, files, origin, mistake).read());
  if (mistake.found()) return Error(ErrorCode::invalid_argument, "notifications", mistake.text());
  return config;
}

bool NotifyConfig::in_time(const std::vector<std::string>& names, int64_t time_ms) const {
  return std::any_of(names.begin(), names.end(), [&](const std::string& name) {
    const auto& intervals = time_intervals.at(name);
    return std::any_of(intervals.begin(), intervals.end(), [=](const TimeInterval& i) { return i.contains(time_ms); });
  });
}

}  // namespace weir::processor::alert
