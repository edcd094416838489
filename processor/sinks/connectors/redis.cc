#include "processor/sinks/connectors/redis.h"

#include "base/http/url.h"
#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/sinks/connectors/connectors.h"

namespace weir::processor {
namespace {

std::string redis_refusal(const Table& declared) {
  const OutsideTable& table = *declared.outside;
  if (const auto checked = redis_address(table.option("url")); !checked) return checked.error().detail;
  if (const std::string& text = table.option("max-length"); !text.empty()) {
    if (table.option("command") != "XADD") return "'max-length' needs 'command' = 'XADD'";
    if (parse_int(text).value_or(0) < 1) return "'max-length' is a number of entries, at least 1";
  }
  return login_refusal(table, /*password_needs_user=*/false);
}

std::string redis_key_refusal(const OutsideTable& table, bool has_key) {
  const std::string& command = table.option("command");
  const bool needs_key = command == "HSET" || command == "SET";
  if (needs_key == has_key) return {};
  if (needs_key) return "'command' = '" + command + "' needs PRIMARY KEY (…) NOT ENFORCED";
  return "PRIMARY KEY has no effect: rows cannot be replaced with 'command' = '" + command + "'";
}

bool redis_writes_fields(const OutsideTable& table) {
  return table.option("command") == "HSET" || table.option("command") == "XADD";
}

}  // namespace

OutsideConnector redis_connector() {
  return {
      .name = "redis",
      .text = "keys of Redis. Each row is written once: a hash `weir:JOB/OUTPUT` knows the last one",
      .options =
          {{.name = "url", .text = "`redis://HOST:PORT/DATABASE`", .required = true},
           {.name = "command",
            .text = "`HSET`: a hash for each PRIMARY KEY; `SET`: the same, as JSON; `XADD`: an entry of a stream; "
                    "`PUBLISH`: a message as JSON",
            .otherwise = "HSET",
            .values = {"HSET", "SET", "XADD", "PUBLISH"}},
           {.name = "key",
            .text =
                "the stream or channel, or what the keys begin with: `KEY:COLUMN:COLUMN` (default: the table's name)"},
           {.name = "max-length",
            .text = "the most entries that a stream keeps; older ones are deleted, read or not (default: no limit)"},
           {.name = "username", .text = "the user"},
           {.name = "password-file", .text = "a [secret file](#secrets) with the password"},
           password_option(),
           {.name = "timeout",
            .text = "how long an answer may take before the job connects again",
            .otherwise = "30 s"},
           {.name = "encoding",
            .text = "`raw` (the default) or `json`: the [form of keys and fields](#redis)",
            .values = {"raw", "json"}}},
      .refusal = redis_refusal,
      .key_refusal = redis_key_refusal,
      .typed_rows = redis_writes_fields};
}

Result<RedisAddress> redis_address(const std::string& url) {
  if (const auto parts = Url::parse(url, {"redis"}); parts && parts->user_info.empty()) {
    RedisAddress out;
    out.host = parts->host;
    out.port = static_cast<int>(parse_int(parts->port).value_or(out.port));
    out.database = parts->target.substr(1);
    if (std::ranges::all_of(out.database, is_digit)) return out;
  }
  const char* hint = url.starts_with("rediss:") ? "; Weir has no TLS for Redis, so name a local tunnel such as stunnel"
                     : url.find('@') != std::string::npos ? "; a login goes into 'username' and 'password-file'"
                                                          : "";
  return Error(ErrorCode::invalid_argument, "Redis",
               std::string("'url' does not have the form redis://HOST:PORT/DATABASE") + hint);
}

}  // namespace weir::processor
