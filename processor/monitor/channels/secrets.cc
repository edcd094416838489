#include "processor/monitor/channels/secrets.h"

#include <re2/re2.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <map>

#include <fmt/format.h>

#include "base/text/secret_file.h"
#include "base/text/secret_policy.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kMissingSecretsMax = 20;

/// Where the file of this name belongs, as a clause that begins with a verb.
std::string where_to_save(const std::string& file) {
  if (const char* folder = std::getenv("WEIR_SECRETS_DIR"))
    return fmt::format("save it as {}/{} on each node", folder, file);
  return fmt::format("start each node with WEIR_SECRETS_DIR=FOLDER in its environment, save it as FOLDER/{}", file);
}

Result<std::string> path_among_secrets(const std::string& field, const std::string& file) {
  const char* folder = std::getenv("WEIR_SECRETS_DIR");
  if (!folder)
    return Error(ErrorCode::not_found, "channel",
                 fmt::format("`{}`: WEIR_SECRETS_DIR is not set; {}", field, where_to_save(file)));
  const std::string path = fmt::format("{}/{}", folder, file);
  const bool is_secret = field != "ca_file" && field != "cert_file";
  if (const std::string why = is_secret ? SecretPolicy::of_process().refuse_file(path) : ""; !why.empty())
    return Error(ErrorCode::permission_denied, "channel", fmt::format("`{}`: {}", field, why));
  return path;
}

std::string unset_variable(const std::string& field, const std::string& variable) {
  return fmt::format("`{}`: {} is not set; restart each node with it in its environment", field, variable);
}

/// Opens no file, so it does not block.
std::string why_missing(const std::string& field, const std::string& name) {
  if (field.ends_with("_env")) return std::getenv(name.c_str()) ? "" : unset_variable(field, name);
  if (!field.ends_with("_file") || name.empty()) return {};
  const Result<std::string> path = path_among_secrets(field, name);
  if (!path) return path.error().detail;
  if (::access(path->c_str(), R_OK) == 0) return {};
  return fmt::format("`{}`: {} cannot be read on this node; {}", field, name, where_to_save(name));
}

bool is_trusted(const Url& url) { return SecretPolicy::of_process().allows(url.host, url.port); }

/// An address from a file or variable is the operator's choice, and so is a service's own. One that the configuration
/// names, for the server or a proxy, may belong to whoever wrote it.
Status check_destination(const Channel& channel, ChannelRequest& request) {
  const auto refuse = [](std::string why) { return Error(ErrorCode::permission_denied, "channel", std::move(why)); };
  const bool restricted = SecretPolicy::of_process().restricts_hosts();
  bool named = false;
  for (const ChannelSetting& s : channel_kind(channel.kind).settings) {
    const std::string name = s.name;
    const bool address = s.type == ChannelSetting::Type::address;
    named |= address && channel.settings.contains(name) && !channel.settings.at(name).empty();
    if (restricted && !address && !s.secret &&
        (channel.settings.contains(name + "_file") || channel.settings.contains(name + "_env")))
      return refuse(fmt::format(
          "with WEIR_SECRETS_HOSTS, `{}` cannot come from a file or variable, since it would show a secret", name));
  }
  if (request.transport != Transport::http && request.transport != Transport::smtp) return {};
  const auto server = server_url(request.url);
  if (restricted && named && !(server && is_trusted(*server)))
    return refuse("it has a secret, and " + SecretPolicy::of_process().refusal("its host"));
  HttpConfig& config = request.config;
  if (restricted) config.follow_redirects = false;
  const bool sealed = server && server->scheme == "https" && !config.insecure_skip_verify && config.server_name.empty();
  if (config.proxy_url.empty() || sealed || (named && !restricted)) return {};
  if (const auto proxy = server_url(config.proxy_url); proxy && is_trusted(*proxy)) return {};
  return refuse(
      "its proxy could read its secret: use https with a verified certificate, or add the proxy to the nodes' "
      "WEIR_SECRETS_HOSTS");
}

}  // namespace

std::string secret_name_problem(const std::string& field, const std::string& name) {
  if (field.ends_with("_env") && !name.starts_with("WEIR_SECRET_"))
    return fmt::format("`{}` has to name a variable that begins with WEIR_SECRET_", field);
  if (field.ends_with("_file") && !is_record_name(name))
    return fmt::format("`{}` has to be the name of a file in WEIR_SECRETS_DIR, without a folder: {}", field,
                       secret_file_advice(field, "NAME"));
  return "";
}

std::string secret_file_advice(const std::string& field, const std::string& name) {
  return fmt::format("{}, and write `{}: {}`", where_to_save(name), field, name);
}

std::vector<std::string> missing_secrets(const NotifyConfig& config) {
  std::vector<std::string> out;
  for (const auto& [name, receiver] : config.receivers) {
    for (const Channel& channel : receiver.channels) {
      std::map<std::string, std::string> named(channel.settings.begin(), channel.settings.end());
      named.insert({{"ca_file", channel.http.ca_file},
                    {"cert_file", channel.http.cert_file},
                    {"key_file", channel.http.key_file}});
      for (const auto& [field, value] : named)
        if (const std::string why = why_missing(field, value); !why.empty() && out.size() < kMissingSecretsMax)
          out.push_back(fmt::format("The receiver `{}` cannot be notified yet: {}.", name, why));
    }
  }
  return out;
}

Result<std::string> setting_value(const Channel& channel, const std::string& name) {
  if (const auto own = channel.secrets.find(name); own != channel.secrets.end()) return own->second;
  const auto find = [&channel](const std::string& key) {
    const auto it = channel.settings.find(key);
    return it == channel.settings.end() ? std::string() : it->second;
  };
  if (const std::string file = find(name + "_file"); !file.empty()) {
    TRY_ASSIGN(const std::string path, path_among_secrets(name + "_file", file));
    auto line = read_secret_file(path);
    if (line) return line;
    return Error(line.code(), "channel",
                 fmt::format("`{}_file`: {} in the folder that WEIR_SECRETS_DIR names {}; {}", name, file,
                             line.error().detail, where_to_save(file)));
  }
  if (const std::string variable = find(name + "_env"); !variable.empty()) {
    const char* set = std::getenv(variable.c_str());
    if (!set) return Error(ErrorCode::not_found, "channel", unset_variable(name + "_env", variable));
    const std::string value = set;
    return value.substr(0, value.find_last_not_of("\r\n") + 1);
  }
  return find(name);
}

Status add_access(const Channel& channel, const SettingValue& setting, ChannelRequest& request) {
  HttpConfig& config = request.config = channel.http;
  TRY_ASSIGN(config.password, setting("password"));
  TRY_ASSIGN(const std::string credentials, setting("credentials"));
  if (!credentials.empty())
    request.headers.emplace_back("Authorization", channel.authorization_scheme + " " + credentials);
  for (const auto& [field, file] :
       {std::pair("ca_file", &config.ca_file), {"cert_file", &config.cert_file}, {"key_file", &config.key_file}}) {
    if (file->empty()) continue;
    TRY_ASSIGN(*file, path_among_secrets(field, *file));
  }
  const bool has_secret = std::ranges::any_of(
      channel.settings, [](const auto& s) { return s.first.ends_with("_file") || s.first.ends_with("_env"); });
  return has_secret ? check_destination(channel, request) : Status();
}

Result<Url> server_url(std::string_view url) {
  return Url::parse(url, {"http", "https", "smtp", "smtps", "socks5", "socks5h"});
}

}  // namespace weir::processor::alert
