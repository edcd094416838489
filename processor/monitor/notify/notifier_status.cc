// What the notifier tells people about its alerts and receivers. Nothing here changes its state.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/duration.h"
#include "base/text/printable.h"
#include "processor/monitor/channels/chat_text.h"
#include "processor/monitor/notify/notifier.h"

namespace weir::processor::alert {

namespace {

/// A duration for people, in whole seconds.
std::string seconds_text(int64_t ms) { return duration_text(std::max<int64_t>(ms, 0) / 1000 * 1000); }

}  // namespace

std::vector<Notifier::Status> Notifier::status(int64_t now) const {
  std::vector<Status> out;
  for (const auto& [id, alert] : alerts_) {
    Status s;
    s.fingerprint = id;
    s.alert = &alert;
    s.silenced_by = silenced_by(alert.labels, now);
    s.inhibited_by = inhibition(now).muting(alert.labels);
    for (const Route* route : routes_of(alert)) s.receivers.push_back(route->receiver);
    s.why = why(s, Quotes::shown, now);
    s.unquoted_why = why(s, Quotes::hidden, now);
    out.push_back(std::move(s));
  }
  return out;
}

std::map<std::string, std::string> Notifier::failing(int64_t now) const {
  std::map<std::string, std::string> out;
  for (const auto& [key, group] : groups_) {
    for (const Channel& channel : channels_of(group)) {
      const Told& told = this->told(channel_key(key, channel));
      const bool may_pass = !told.sending.id.empty() && told.failed.id.empty() &&
                            now - told.sending.time_ms < kSendMsMin;
      if (!told.problem.empty() && !may_pass) out.try_emplace(group.receiver, told.problem);
    }
  }
  return out;
}

std::vector<const Alert*> Notifier::unattended(int64_t now) const {
  std::vector<const Alert*> out;
  for (const auto& [id, alert] : alerts_)
    if (!alert.resolved(now) && alert.acknowledged_by.empty() && silenced_by(alert.labels, now).empty() &&
        inhibition(now).muting(alert.labels).empty())
      out.push_back(&alert);
  return out;
}

size_t Notifier::firing(int64_t now) const {
  return static_cast<size_t>(
      std::count_if(alerts_.begin(), alerts_.end(), [=](const auto& a) { return !a.second.resolved(now); }));
}

std::vector<Notifier::Status> Notifier::ended() const {
  std::vector<Status> out;
  for (const auto& [key, alert] : ended_) {
    Status& s = out.emplace_back();
    s.fingerprint = key.substr(key.find('-') + 1);
    s.alert = &alert;
    s.why = alert.told.empty() ? "nobody was notified" : fmt::format("sent to {}", fmt::join(alert.told, ", "));
    s.unquoted_why = s.why;
  }
  return out;
}

/// Why people were notified, or were not: a phrase for each thing that mutes the alert and for each channel.
std::string Notifier::why(const Status& status, Quotes quotes, int64_t now) const {
  std::vector<std::string> all;
  all.reserve(status.silenced_by.size() + status.inhibited_by.size());
  for (const std::string& id : status.silenced_by) all.push_back("silenced by " + id);
  for (const std::string& id : status.inhibited_by)
    all.push_back("muted by " + (quotes == Quotes::shown ? labels_text(alerts_.at(id).labels) : "…"));
  for (const std::string& key : status.alert->groups) {
    const auto group = groups_.find(key);
    const Route* route = group == groups_.end() ? nullptr : find_route(group->second, now);
    if (!route) continue;
    if (muted(group->second, *route, *status.alert, now))
      all.push_back(fmt::format("the time intervals of its route mute `{}`", route->receiver));
    const std::vector<Channel>& channels = channels_of(group->second);
    // Without a configuration, the only receiver has no name.
    if (channels.empty() && route->receiver.empty()) all.push_back("nobody: no receivers are configured");
    if (channels.empty() && !route->receiver.empty())
      all.push_back(fmt::format("nobody: the receiver `{}` has no channels", route->receiver));
    for (const Channel& channel : channels) all.push_back(why(status.fingerprint, group->second, channel, quotes, now));
  }
  return fmt::format("{}", fmt::join(all, "; "));
}

std::string Notifier::why(const std::string& fingerprint, const Group& group, const Channel& channel, Quotes quotes,
                          int64_t now) const {
  const auto quote = [quotes](const std::string& text) { return quotes == Quotes::shown ? text : "…"; };
  const Told& told = this->told(channel_key(group.key(), channel));
  const std::string name = channel_name(group.receiver, channel);
  if (const auto disabled = disabled_.find(group.receiver); disabled != disabled_.end())
    return fmt::format("{} is disabled until the configuration is applied again: {}", name, quote(disabled->second));
  if (told.sending.mentions(fingerprint))
    return fmt::format("being sent to {} for {}{}", name, seconds_text(now - told.sending.time_ms),
                       told.problem.empty() ? "" : ", after a failed attempt: " + quote(told.problem));
  const std::string next = seconds_text(group.next_ms - now);
  if (!told.problem.empty())
    return fmt::format("not delivered to {} {} ago: {}; next attempt in {}", name, seconds_text(now - told.failed_ms),
                       quote(told.problem), group.retry_ms == 0 ? next : seconds_text(group.retry_ms - now));
  if (told.delivered.mentions(fingerprint))
    return fmt::format("sent to {} {} ago", name, seconds_text(now - told.delivered.time_ms));
  return fmt::format("not sent to {} yet; its group is due in {}", name, next);
}

}  // namespace weir::processor::alert
