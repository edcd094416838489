#pragma once
#include <string>

#include "base/http/http_client.h"
#include "processor/monitor/alert/yaml_fields.h"

namespace weir::processor::alert {

/// How to reach a server, as a receiver's `http_config` and a scrape job say it. The caller decides which files may be
/// named, and reads them for each request, since secrets are replaced while the node runs.
struct HttpFields {
  HttpConfig config;
  std::string password_file;
  std::string scheme = "Bearer", credentials, credentials_file;  // of the header Authorization
};

/// Reads these fields of the mapping; the caller reads any others, and calls done().
HttpFields read_http_fields(YamlFields& fields, Mistake& mistake);

}  // namespace weir::processor::alert
