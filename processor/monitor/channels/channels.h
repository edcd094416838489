#pragma once
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/http/http_client.h"
#include "processor/monitor/channels/notification.h"

/// What each kind of receiver is told in its configuration, and what it gets.
namespace weir::processor::alert {

enum class Transport : uint8_t { http, smtp, topic, command };

/// What an SMTP server wants to know besides the mail.
struct SmtpOptions {
  std::string from;
  std::vector<std::string> to;
  std::string username, password, identity;
  bool require_tls = true;  // by STARTTLS
};

/// What delivers a notification.
struct ChannelRequest {
  Transport transport = Transport::http;
  std::string url{};  // for a topic, its name
  HttpHeaders headers{};
  std::string body{};
  SmtpOptions smtp{};
  HttpConfig config{};  // see add_access()
};

struct ChannelSetting {
  /// Those up to `html` are single values, which may also come from a file or a variable.
  enum class Type : uint8_t {
    plain,
    flag,
    address,  // of the server
    text,     // a template
    html,     // a template of HTML
    mapping,  // of any names to templates
    words,    // a list of plain values
    record,   // a mapping with `parts`
    records,  // a list of those
  };
  const char* name;
  Type type = Type::plain;
  bool required = false;
  bool secret = false;
  const char* global = nullptr;  // the field of `global` that gives its default
  std::vector<ChannelSetting> parts{};

  bool is_single() const { return type <= Type::html; }
};

/// Every single setting of a kind of channel, by its plain name. "": not set. No value: it is in a file or variable
/// that has not been read.
using ChannelValues = std::map<std::string, std::optional<std::string>>;

class Wording;

struct ChannelKind {
  const char* name;  // in files: `webhook_configs`
  Transport transport;
  bool send_resolved;  // by default, as in Alertmanager
  std::vector<ChannelSetting> settings;
  ChannelRequest (*write)(Wording& words);
  /// What is wrong with the values of the settings; "" if nothing.
  std::string (*problem)(const ChannelValues& values, const Channel& channel) = nullptr;
  bool limits_alerts = false;  // it has `max_alerts`
};

const std::vector<ChannelKind>& channel_kinds();
/// Precondition: there is such a kind.
const ChannelKind& channel_kind(std::string_view name);

/// What keeps a URL from working; "" if nothing does. It does not repeat the URL, which may be a secret.
std::string url_problem(const std::string& name, const std::string& url);

/// The value of a setting, with secrets read from their file or from the environment; "" if it is not set.
using SettingValue = std::function<Result<std::string>(const std::string& name)>;

/// `external_url` is where people see the alerts. Errors: those of `setting`; invalid_argument for a value that the
/// configuration could not have had, and for a template that fails.
Result<ChannelRequest> channel_request(const Notification& notification, const std::string& external_url,
                                       const SettingValue& setting, int64_t now_ms);

}  // namespace weir::processor::alert
