#include "processor/monitor/channels/channel_reader.h"

#include <re2/re2.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/url_text.h"
#include "processor/monitor/channels/secrets.h"
#include "processor/monitor/yaml/http_fields.h"

namespace weir::processor::alert {
namespace {

constexpr size_t kChannelListMax = 50;
constexpr int64_t kAttemptMsMax = 600'000;
constexpr const char* kSettingForms[] = {"", "_file", "_env"};

/// As in Alertmanager, an empty secret or file name counts as missing, and so does an empty value that `global` has to
/// supply.
bool has_form(YamlFields& fields, const std::string& name, const std::string& form, const ChannelSetting& setting) {
  const std::string field = name + form;
  const bool needs_text = setting.secret || !form.empty() || (setting.required && setting.global);
  return needs_text ? !fields.text(field.c_str()).empty() : fields.has(field.c_str());
}

bool has_any_form(YamlFields& fields, const std::string& name, const ChannelSetting& setting) {
  return std::ranges::count_if(kSettingForms, [&](const char* form) { return has_form(fields, name, form, setting); }) >
         0;
}

bool is_set(const Channel& channel, const std::string& name) {
  return std::ranges::any_of(kSettingForms, [&](const char* form) { return channel.settings.contains(name + form); });
}

/// `file`: the name to suggest.
std::string secret_in_the_open(const std::string& name, const std::string& file = "") {
  return fmt::format("`{0}` is a secret, which only `{0}_file` or `{0}_env` may name: {1}", name,
                     secret_file_advice(name + "_file", file.empty() ? name : file));
}

/// Names all of a channel's secrets that are in the open, because only the first mistake is reported.
std::string secrets_in_the_open(YamlFields& fields, const ChannelKind& kind) {
  std::string out;
  for (const ChannelSetting& s : kind.settings)
    if (s.secret && has_form(fields, s.name, "", s))
      out += (out.empty() ? "" : ". ") + secret_in_the_open(s.name, fmt::format("{}-{}", kind.name, s.name));
  return out;
}

}  // namespace

ChannelReader::ChannelReader(YamlFields& global, const std::vector<TemplateFile>& files, NotifyConfig::Origin origin,
                             Mistake& mistake)
    : global_(global), mistake_(mistake), applied_(origin == NotifyConfig::Origin::applied) {
  if (auto set = TemplateSet::parse(files))
    templates_ = std::make_shared<const TemplateSet>(std::move(*set));
  else
    mistake.add(YAML::Node(YAML::NodeType::Undefined), set.error().detail);
  static const RE2 kDefinition(R"re(\{\{-?\s*define\s+"([\w.]+)")re");
  for (const TemplateFile& file : files) {
    re2::StringPiece rest(file.text);
    for (std::string name; RE2::FindAndConsume(&rest, kDefinition, &name);) defined_.push_back(name);
  }
  for (const ChannelKind& kind : channel_kinds()) {
    for (const ChannelSetting& s : kind.settings)
      if (s.global && has_any_form(global, s.global, s) && s.secret && has_form(global, s.global, "", s))
        global.mistake(s.global, secret_in_the_open(s.global));
  }
  read_http(global, shared_http_);
  read_tls(global, "smtp_tls_config", shared_smtp_);
}

Channel ChannelReader::read(const ChannelKind& kind, const YAML::Node& node) {
  YamlFields fields(node, "a channel", mistake_);
  Channel channel;
  if (kind.transport == Transport::http) {
    fields.has("http_config") ? read_http(fields, channel) : (void)(channel = shared_http_);
    if (const int64_t ms = fields.duration_ms("timeout", 0); ms != 0) channel.timeout_ms = ms;
    if (channel.timeout_ms > kAttemptMsMax) fields.mistake("timeout", "`timeout` can be at most 10m");
  } else if (kind.transport == Transport::smtp) {
    fields.has("tls_config") ? read_tls(fields, "tls_config", channel) : (void)(channel = shared_smtp_);
  }
  channel.kind = kind.name;
  channel.templates = templates_;
  channel.send_resolved = fields.flag("send_resolved", kind.send_resolved);
  channel.alerts_max = static_cast<int64_t>(fields.number("max_alerts", 0));
  if (channel.alerts_max != 0 && !kind.limits_alerts)
    fields.mistake("max_alerts", fmt::format("`max_alerts` has no effect in `{}_configs`: remove it", kind.name));
  ChannelValues values;
  for (const ChannelSetting& setting : kind.settings) {
    if (!setting.is_single()) {
      read_list(fields, setting, channel);
      continue;
    }
    const std::optional<std::string> value = values[setting.name] = read_single(fields, setting, channel);
    const bool is_url = setting.type == ChannelSetting::Type::address && kind.transport == Transport::http;
    if (applied_ && is_url && channel.settings.contains(setting.name) && (setting.required || value != ""))
      check_url(fields, setting.name, *value);
  }
  fields.done();
  if (kind.problem && !mistake_.found())
    if (std::string problem = kind.problem(values, channel); !problem.empty()) mistake_.add(node, std::move(problem));
  use_defined_defaults(kind, channel);
  return channel;
}

std::optional<std::string> ChannelReader::read_single(YamlFields& fields, const ChannelSetting& setting,
                                                      Channel& channel) {
  const bool inherited = !has_any_form(fields, setting.name, setting) && setting.global;
  YamlFields& source = inherited ? global_ : fields;
  const std::string name = inherited ? setting.global : setting.name;
  std::optional<std::string> value = "";
  bool given = false;
  for (const std::string form : kSettingForms) {
    const std::string field = name + form;
    if (!has_form(source, name, form, setting)) continue;
    if (std::exchange(given, true)) source.mistake(field.c_str(), fmt::format("`{}` is there in two ways", name));
    if (form.empty() && setting.secret)
      source.mistake(field.c_str(),
                     inherited ? secret_in_the_open(name) : secrets_in_the_open(fields, channel_kind(channel.kind)));
    const std::string text = form.empty() ? read_value(source, field, setting.type) : source.text(field.c_str());
    if (std::string problem = secret_name_problem(field, text); !problem.empty())
      source.mistake(field.c_str(), std::move(problem));
    channel.settings[setting.name + form] = text;
    value = form.empty() ? std::optional(text) : std::nullopt;
  }
  if (given || !setting.required) return value;
  if (fields.has(setting.name)) fields.mistake(setting.name, fmt::format("`{}` must not be empty", setting.name));
  fields.require(setting.name);
  return value;
}

std::string ChannelReader::read_value(YamlFields& fields, const std::string& name, ChannelSetting::Type type) {
  using Type = ChannelSetting::Type;
  std::string text = fields.text(name.c_str());
  if (type == Type::flag && !text.empty()) return fields.flag(name.c_str(), false) ? "true" : "false";
  if (applied_ && (type == Type::text || type == Type::html)) {
    const auto parsed = MessageTemplate::parse(text, *templates_, type == Type::html ? Markup::html : Markup::text);
    if (!parsed) fields.mistake(name.c_str(), parsed.error().detail);
  }
  return text;
}

void ChannelReader::read_list(YamlFields& fields, const ChannelSetting& setting, Channel& channel) {
  using Type = ChannelSetting::Type;
  if (!fields.has(setting.name)) return;
  std::vector<Channel::Fields>& list = channel.lists[setting.name];
  if (fields.node(setting.name).size() > kChannelListMax)
    fields.mistake(setting.name, fmt::format("`{}` can have at most {} entries", setting.name, kChannelListMax));
  if (mistake_.found()) return;
  if (setting.type == Type::words) {
    for (std::string& word : fields.texts(setting.name)) list.push_back({{setting.name, std::move(word)}});
  } else if (setting.type == Type::records) {
    for (const YAML::Node& node : fields.list(setting.name)) read_record(node, setting, "", list.emplace_back());
  } else {
    const std::string what = fmt::format("`{}`", setting.name);
    YamlFields mapping(fields.node(setting.name), what.c_str(), mistake_);
    Channel::Fields& out = list.emplace_back();
    for (const auto& entry : mapping.map())
      if (entry.first.IsScalar()) out[entry.first.Scalar()] = read_value(mapping, entry.first.Scalar(), Type::text);
    mapping.done();
  }
}

void ChannelReader::read_record(const YAML::Node& node, const ChannelSetting& setting, const std::string& prefix,
                                Channel::Fields& out) {
  const std::string what = fmt::format("an entry of `{}`", setting.name);
  YamlFields fields(node, what.c_str(), mistake_);
  for (const ChannelSetting& part : setting.parts) {
    if (part.required) fields.require(part.name);
    if (!fields.has(part.name)) continue;
    if (part.type == ChannelSetting::Type::record)
      read_record(fields.node(part.name), part, prefix + part.name + ".", out);
    else
      out[prefix + part.name] = read_value(fields, part.name, part.type);
  }
  fields.done();
}

void ChannelReader::read_http(YamlFields& parent, Channel& channel) {
  if (!parent.has("http_config")) return;
  YamlFields fields(parent.node("http_config"), "`http_config`", mistake_);
  const HttpFields http = read_http_fields(fields, mistake_, HttpFields::Variables::allowed);
  fields.done();
  if (!http.config.password.empty()) fields.mistake("basic_auth", secret_in_the_open("password"));
  if (!http.credentials.empty())
    fields.mistake("authorization", secret_in_the_open(fields.has("bearer_token") ? "bearer_token" : "credentials"));
  if (const auto [scheme, address] = split_scheme(http.config.proxy_url); !address.empty())
    check_url(fields, "proxy_url",
              scheme.starts_with("socks5") ? "http://" + std::string(address) : http.config.proxy_url);
  check_tls_files(fields, "tls_config", http.config);
  channel.http = http.config;
  channel.authorization_scheme = http.scheme;
  for (const auto& [field, name] : Channel::Fields{{"password_file", http.password_file},
                                                   {"password_env", http.password_env},
                                                   {"credentials_file", http.credentials_file},
                                                   {"credentials_env", http.credentials_env}}) {
    if (name.empty()) continue;
    if (std::string problem = secret_name_problem(field, name); !problem.empty()) mistake_.add(fields.map(), problem);
    channel.settings[field] = name;
  }
}

void ChannelReader::read_tls(YamlFields& parent, const char* name, Channel& channel) {
  read_tls_fields(parent, name, channel.http, mistake_);
  check_tls_files(parent, name, channel.http);
}

void ChannelReader::check_tls_files(YamlFields& parent, const char* name, const HttpConfig& config) {
  for (const auto& [field, file] :
       Channel::Fields{{"ca_file", config.ca_file}, {"cert_file", config.cert_file}, {"key_file", config.key_file}})
    if (std::string problem = secret_name_problem(field, file); !file.empty() && !problem.empty())
      parent.mistake(name, std::move(problem));
}

void ChannelReader::check_url(YamlFields& fields, const char* name, const std::string& url) {
  if (std::string problem = url_problem(name, url); !problem.empty()) return fields.mistake(name, std::move(problem));
  if (Url::parse(url)->user_info.empty()) return;
  fields.mistake(name, fmt::format("`{}` has a password in it, which is a secret: use {}", name,
                                   name == std::string_view("proxy_url")
                                       ? "`proxy_from_environment`"
                                       : fmt::format("`{0}_file`, `{0}_env`, or `basic_auth` in `http_config`", name)));
}

/// Alertmanager's users change what all channels of a kind say by defining templates such as "slack.default.title".
void ChannelReader::use_defined_defaults(const ChannelKind& kind, Channel& channel) const {
  const bool titled = is_set(channel, "title"),
             worded = channel.kind == "telegram" && (titled || is_set(channel, "text"));
  for (const ChannelSetting& s : kind.settings) {
    const std::string_view name = s.name;
    if (s.type != ChannelSetting::Type::text && s.type != ChannelSetting::Type::html) continue;
    if (is_set(channel, s.name) || (name == "description" && titled) || (name == "message" && worded)) continue;
    if (name == "title" && channel.lists.contains("headers") &&
        std::ranges::any_of(channel.lists["headers"], [](const Channel::Fields& headers) {
          return std::ranges::any_of(headers, [](const auto& h) { return equals_ignore_case(h.first, "Subject"); });
        }))
      continue;
    std::string wanted = fmt::format("{}.default.{}", kind.name, name);
    std::erase(wanted, '_');
    if (wanted == "email.default.title") wanted = "email.default.subject";
    for (const std::string& defined : defined_)
      if (equals_ignore_case(defined, wanted)) channel.settings[s.name] = "{{ template \"" + defined + "\" . }}";
  }
}

}  // namespace weir::processor::alert
