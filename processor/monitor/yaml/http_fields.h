#pragma once
#include <string>

#include "base/http/http_client.h"
#include "processor/monitor/yaml/yaml_fields.h"

namespace weir::processor::alert {

/// How to reach a server, as a receiver's `http_config` and a scrape job say it. The caller decides which files may be
/// named, and reads them for each request, since secrets are replaced while the node runs.
struct HttpFields {
  /// Whether `password_env` and `credentials_env` may name environment variables.
  enum class Variables : uint8_t { refused, allowed };
  HttpConfig config;
  std::string password_file;
  std::string scheme = "Bearer", credentials, credentials_file;  // These make the header Authorization.
  std::string password_env, credentials_env;
};

/// Reads these fields of the mapping; the caller reads any others, and calls done().
HttpFields read_http_fields(YamlFields& fields, Mistake& mistake,
                            HttpFields::Variables variables = HttpFields::Variables::refused);
/// Reads the field `name`, a `tls_config`, if it is there.
void read_tls_fields(YamlFields& fields, const char* name, HttpConfig& config, Mistake& mistake);

}  // namespace weir::processor::alert
