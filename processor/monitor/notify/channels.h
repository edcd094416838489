#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "processor/monitor/notify/notifier.h"

/// What each kind of receiver gets.
namespace weir::processor::alert {

struct ChannelSetting {
  const char* name;
  bool required = false;
  bool secret = false;
};

/// Every setting of a kind of channel, by its plain name. "": not set. No value: it is in a file or variable that has
/// not been read.
using ChannelValues = std::map<std::string, std::optional<std::string>>;

struct ChannelKind {
  const char* name;    // in files: `webhook_configs`
  bool send_resolved;  // by default, as in Alertmanager
  std::vector<ChannelSetting> settings;
  /// What is wrong with the values of the settings; "" if nothing.
  std::string (*problem)(const ChannelValues& values) = nullptr;
  bool limits_alerts = false;  // it has `max_alerts`
};

const std::vector<ChannelKind>& channel_kinds();

/// Reads one element of `KIND_configs`. A secret has to be given as NAME_file or NAME_env, because everybody who may
/// see the rules may read this file.
Channel parse_channel(const ChannelKind& kind, const YAML::Node& node, Mistake& mistake);

/// What an SMTP server wants to know besides the mail.
struct SmtpOptions {
  std::string from;
  std::vector<std::string> to;
  std::string username, password;
  bool require_tls = true;  // by STARTTLS
};

enum class Transport : uint8_t { http, smtp, topic, command };

/// What delivers a notification.
struct ChannelRequest {
  Transport transport = Transport::http;
  std::string url;  // for a topic, its name
  std::vector<std::pair<std::string, std::string>> headers;
  std::string body;
  SmtpOptions smtp;
};

/// The value of a setting, with secrets read from their file or from the environment; "" if it is not set.
using SettingValue = std::function<Result<std::string>(const std::string& name)>;

/// `external_url` is where people see the alerts. Mails, Slack, DingTalk and others get the annotations `summary` and
/// `description`. Errors: those of `setting`; invalid_argument for a value that parse_channel() would refuse.
Result<ChannelRequest> channel_request(const Notification& notification, const std::string& external_url,
                                       const SettingValue& setting, int64_t now_ms);

}  // namespace weir::processor::alert
