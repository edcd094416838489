#include "processor/sql/options/registry_options.h"

#include <algorithm>

#include "base/schema/registry_transports.h"
#include "processor/sql/options/format_options.h"

namespace weir::processor {
namespace {

constexpr std::string_view kRegistryOptions[] = {"url",
                                                 "subject",
                                                 "schema",
                                                 "schema-registry.url",
                                                 "schema-registry.subject",
                                                 "schema-registry.schema",
                                                 "basic-auth.credentials-source",
                                                 "basic-auth.user-info",
                                                 "bearer-auth.credentials-source",
                                                 "bearer-auth.token",
                                                 "ssl.keystore.location",
                                                 "ssl.keystore.password",
                                                 "ssl.truststore.location",
                                                 "ssl.truststore.password",
                                                 "auto.register.schemas",
                                                 "properties"};

/// Like Confluent's client, it takes settings that it does not know.
Status check_client_setting(const ast::Option& o, const std::string& setting) {
  if (setting == "basic.auth.credentials.source" && o.value != "USER_INFO" && o.value != "URL")
    return bad_value(o, {"USER_INFO", "URL"});
  if (setting == "bearer.auth.credentials.source" && o.value != "STATIC_TOKEN") return bad_value(o, {"STATIC_TOKEN"});
  if (setting.ends_with("store.location") &&
      (o.value.ends_with(".jks") || o.value.ends_with(".p12") || o.value.ends_with(".pfx")))
    return sql_error(o.value_at, "'" + o.key +
                                     "' takes a PEM file in WEIR_SECRETS_DIR, not a store of Java; `keytool -list "
                                     "-rfc` and `openssl pkcs12 -nodes` convert one");
  if (setting == "properties" || setting == "ssl.keystore.key")
    return sql_error(o.key_at, "option '" + o.key + "' is not supported, because a secret in it could not be hidden; " +
                                   (setting == "properties" ? "write each setting as '" + o.key + ".NAME' = '…'"
                                                            : "name a PEM file with 'ssl.keystore.location'"));
  return {};
}

}  // namespace

bool is_registry_option(std::string_view name, const std::string& before, std::vector<std::string>& names) {
  std::ranges::transform(kRegistryOptions, std::back_inserter(names),
                         [&](std::string_view known) { return before + std::string(known); });
  return name.starts_with("properties.") || std::ranges::count(kRegistryOptions, name) > 0;
}

Status apply_registry_option(const ast::Option& o, std::string_view name, RegistryOptions& registry,
                             std::string& schema) {
  const auto strip = [&name](std::string_view prefix) {
    if (name.starts_with(prefix)) name.remove_prefix(prefix.size());
  };
  strip("schema-registry.");
  if (name == "url") {
    if (const auto usable = schema::http_transport({o.value}); !usable)
      return sql_error(o.value_at, usable.error().detail + "; without '" + o.key + "', the cluster's own is used");
    registry.url = o.value;
  } else if (name == "subject") {
    registry.subject = o.value;
  } else if (name == "schema") {
    schema = o.value;
  } else if (name.ends_with("auto.register.schemas")) {
    TRY_ASSIGN(registry.registers, boolean_option(o));
  } else {
    strip("properties.");
    strip("schema.registry.");
    std::string setting(name);
    std::ranges::replace(setting, '-', '.');
    TRY(check_client_setting(o, setting));
    registry.client[setting] = o.value;
  }
  return {};
}

}  // namespace weir::processor
