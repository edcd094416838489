#include "processor/monitor/yaml/http_fields.h"

namespace weir::processor::alert {

HttpFields read_http_fields(YamlFields& fields, Mistake& mistake, HttpFields::Variables variables) {
  constexpr const char*
      kOneLogin = "use only one of `basic_auth`, `authorization`, `bearer_token` and `bearer_token_file`";
  const bool from_variables = variables == HttpFields::Variables::allowed;
  // An empty text counts as a missing field, as in Prometheus.
  HttpFields out;
  HttpConfig& config = out.config;
  config.follow_redirects = fields.flag("follow_redirects", true);
  fields.flag("enable_http2", true);  // it only allows HTTP/2
  config.proxy_url = fields.text("proxy_url");
  config.no_proxy = fields.text("no_proxy");
  config.proxy_from_environment = fields.flag("proxy_from_environment", false);
  if (config.proxy_from_environment && !(config.proxy_url + config.no_proxy).empty())
    fields.mistake("proxy_from_environment", "`proxy_from_environment` excludes `proxy_url` and `no_proxy`");
  out.credentials = fields.text("bearer_token");
  out.credentials_file = fields.text("bearer_token_file");
  if (from_variables) out.credentials_env = fields.text("bearer_token_env");
  int logins = !out.credentials.empty() + !out.credentials_file.empty() + !out.credentials_env.empty();
  if (logins > 1) fields.mistake("bearer_token_file", kOneLogin);
  for (const char* name : {"authorization", "basic_auth"})
    if (fields.has(name) && ++logins > 1) fields.mistake(name, kOneLogin);
  if (fields.has("authorization")) {
    YamlFields login(fields.node("authorization"), "`authorization`", mistake);
    out.scheme = login.text("type").empty() ? "Bearer" : login.text("type");
    out.credentials = login.text("credentials");
    out.credentials_file = login.text("credentials_file");
    if (from_variables) out.credentials_env = login.text("credentials_env");
    if (login.has("credentials") + login.has("credentials_file") + !out.credentials_env.empty() != 1)
      login.mistake("credentials", "`authorization` needs either `credentials` or `credentials_file`");
    login.done();
  }
  if (fields.has("basic_auth")) {
    YamlFields login(fields.node("basic_auth"), "`basic_auth`", mistake);
    login.require("username");
    config.username = login.text("username");
    config.password = login.text("password");
    out.password_file = login.text("password_file");
    if (from_variables) out.password_env = login.text("password_env");
    if (!config.password.empty() + !out.password_file.empty() + !out.password_env.empty() > 1)
      login.mistake("password", "use either `password` or `password_file`");
    login.done();
  }
  read_tls_fields(fields, "tls_config", config, mistake);
  if (fields.has("oauth2")) fields.mistake("oauth2", "`oauth2` is not supported: use `authorization` with a token");
  return out;
}

void read_tls_fields(YamlFields& fields, const char* name, HttpConfig& config, Mistake& mistake) {
  if (!fields.has(name)) return;
  YamlFields tls(fields.node(name), "`tls_config`", mistake);
  config.ca_file = tls.text("ca_file");
  config.cert_file = tls.text("cert_file");
  config.key_file = tls.text("key_file");
  config.server_name = tls.text("server_name");
  config.insecure_skip_verify = tls.flag("insecure_skip_verify", false);
  if (config.cert_file.empty() != config.key_file.empty())
    tls.mistake("cert_file", "`cert_file` and `key_file` belong together: set both");
  tls.done();
}

}  // namespace weir::processor::alert
