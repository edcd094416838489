#include "processor/monitor/alerting/routes/alert_rights.h"

#include <algorithm>

#include "processor/monitor/alerting/routes/rule_checks.h"
#include "processor/monitor/channels/channels.h"

namespace weir::processor::alert {
namespace {

void add_channel_access(const Channel& channel, service::Access& access) {
  const Transport transport = channel_kind(channel.kind).transport;
  if (transport == Transport::topic) {
    // If a file or variable names the topic, it may be any.
    const auto topic = channel.settings.find("topic");
    access.writes.insert(topic == channel.settings.end() ? "*" : topic->second);
  } else {
    access.uses.insert(transport == Transport::command ? auth::kFiles : auth::kNetwork);
  }
  const auto names_secret = [](const auto& s) { return s.first.ends_with("_file") || s.first.ends_with("_env"); };
  const HttpConfig& tls = channel.http;
  if (std::ranges::any_of(channel.settings, names_secret) || !(tls.ca_file + tls.cert_file + tls.key_file).empty())
    access.uses.insert(auth::kSecrets);
}

}  // namespace

std::vector<Notifier::Status> AlertViewer::of(std::vector<Notifier::Status> all) const {
  if (std::erase_if(all, [this](const Notifier::Status& s) { return !sees(*s.alert); }) == 0) return all;
  for (Notifier::Status& s : all) {
    s.why = s.unquoted_why;
    std::ranges::fill(s.inhibited_by, service::kHiddenName);
  }
  return all;
}

std::string AlertViewer::problem_of(const ActiveRule& rule) const {
  if (!rights_ || rule.error.empty()) return rule.problem;
  // Until its first evaluation, the error may be that of the file's previous owner.
  return owns(rule) && !rule.sources.empty() ? rule.problem
                                             : "the reason is shown only to its owner and to super users";
}

std::string AlertViewer::missing_data_of(const ActiveRule& rule) const {
  return !rights_ || owns(rule) ? rule.missing->why : kHiddenMissingData;
}

std::string AlertViewer::why_it_cannot_fire(const ActiveRule& rule) const {
  const auto fires = [this](const auto& a) { return a.second.phase == RuleAlert::Phase::firing && sees(a.second); };
  if (std::ranges::any_of(rule.state.alerts(), fires)) return {};
  if (rule.missing) return as_sentence(missing_data_of(rule));
  return as_sentence(rule.changing_label.empty() ? rule.warning : rule.changing_label);
}

bool AlertViewer::owns(const ActiveRule& rule) const {
  return rule.acts_for && rule.acts_for->principal == rights_->rights().who().principal;
}

service::Access access_of(const Channel& channel) {
  service::Access access;
  add_channel_access(channel, access);
  return access;
}

service::Access access_of(const NotifyConfig& config) {
  service::Access access;
  for (const auto& [name, receiver] : config.receivers)
    for (const Channel& channel : receiver.channels) add_channel_access(channel, access);
  return access;
}

}  // namespace weir::processor::alert
