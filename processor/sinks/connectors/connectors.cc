#include "processor/sinks/connectors/connectors.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <re2/re2.h>

#include "base/text/duration.h"
#include "processor/expr/text.h"
#include "processor/table/refused_rows.h"

namespace weir::processor {
namespace {

constexpr int64_t kOutsideTimeoutMsMax = 3'600'000;

/// Options of the systems that may refuse single rows. Redis and files take every row or none.
const std::vector<OutsideOption>& refusal_options() {
  static const std::vector<OutsideOption> kOptions = {
      {.name = kErrorTolerance,
       .text = "what a row does that the system refuses: `none`: it ends the job; `all`: it is left out and counted",
       .values = {"none", "all"}},
      {.name = kErrorTopic, .text = "a topic for these rows, with the reason in a header"}};
  return kOptions;
}

/// Options of the systems that take HTTP requests.
const std::vector<OutsideOption>& request_options() {
  static const std::vector<OutsideOption> kOptions = {
      {.name = "token-file", .text = "a [secret file](#secrets) with a bearer token, or InfluxDB's token"},
      plain_option("token", "the token itself, which is [never shown](#secrets)"),
      {.name = "username", .text = "the user, for basic authentication"},
      {.name = "password-file", .text = "a secret file with the password"},
      password_option(),
      {.name = "timeout", .text = "how long a request may take before it is sent again", .otherwise = "30 s"},
      {.name = "sink.buffer-flush.max-rows", .text = "the most rows in a request", .otherwise = "1000"},
      {.name = "proxy-url",
       .text = "`http://HOST:PORT`, `https://…` or `socks5://…`; the node's environment is not used"},
      {.name = "ca-file", .text = "a secret file with the authorities to trust, in PEM (default: the system's)"},
      {.name = "cert-file", .text = "a secret file with the client's certificate"},
      {.name = "key-file", .text = "a secret file with its key"},
      {.name = "server-name", .text = "the name in the server's certificate (default: the host of `url`)"},
      {.name = "insecure-skip-verify", .text = "`true`: any certificate is accepted", .values = {"true", "false"}}};
  return kOptions;
}

std::string request_refusal(const OutsideTable& table) {
  static const RE2 kProxy(R"(|(https?|socks5h?)://\S+)");
  if (!RE2::FullMatch(table.option("proxy-url"), kProxy)) return "'proxy-url' has the form http://HOST:PORT";
  // A variable that the script's user has yet to replace is not judged.
  const std::string& url = table.option("url");
  if (!url.empty() && !url.starts_with("http://") && !url.starts_with("https://") && !url.starts_with("${"))
    return "'url' has the form http://HOST/… or https://…";
  if (const std::string& text = table.option("sink.buffer-flush.max-rows"); !text.empty()) {
    const int64_t rows = parse_int(text).value_or(0);
    if (rows < 1 || rows > 1000) return "'sink.buffer-flush.max-rows' is a number from 1 to 1000";
  }
  return login_refusal(table);
}

std::vector<OutsideConnector> connectors_with_own_options() {
  return {
#define WEIR_CONNECTOR(declare, make) declare(),
#include "processor/sinks/connectors/connectors.def"
#undef WEIR_CONNECTOR
  };
}

std::vector<OutsideConnector> all_connectors() {
  std::vector<OutsideConnector> out = connectors_with_own_options();
  for (OutsideConnector& c : out) {
    if (c.takes_requests) c.options.insert(c.options.end(), request_options().begin(), request_options().end());
    if (c.may_refuse_rows) c.options.insert(c.options.end(), refusal_options().begin(), refusal_options().end());
  }
  return out;
}

}  // namespace

const std::vector<OutsideConnector>& outside_connectors() {
  static const std::vector<OutsideConnector> kConnectors = all_connectors();
  return kConnectors;
}

std::string login_refusal(const OutsideTable& table, bool password_needs_user) {
  const auto has = [&](const std::string& option) { return !table.option(option).empty(); };
  const std::string password = has("password") ? "password" : "password-file",
                    token = has("token") ? "token" : "token-file";
  if (has("username") && !has(password)) return "'username' needs 'password-file' or 'password'";
  if (password_needs_user && has(password) && !has("username")) return "'" + password + "' needs 'username'";
  if (has(token) && has("username")) return "'" + token + "' and 'username' exclude each other";
  if (has("key-file") && !has("cert-file")) return "'key-file' needs 'cert-file'";
  return {};
}

std::string outside_table_refusal(const Table& table) {
  const OutsideTable& outside = *table.outside;
  for (const std::string secret : {"password", "token"})
    if (!outside.option(secret).empty() && !outside.option(secret + "-file").empty())
      return fmt::format("'{0}' and '{0}-file' exclude each other", secret);
  if (const std::string& text = outside.option("timeout"); !text.empty()) {
    const int64_t ms = parse_duration(text, DurationStyle::flink).value_or(0);
    if (ms <= 0 || ms > kOutsideTimeoutMsMax) return "'timeout' is a duration of up to an hour, such as '30 s'";
  }
  const OutsideConnector& connector = outside.traits();
  if (std::string why = connector.takes_requests ? request_refusal(outside) : ""; !why.empty()) return why;
  return connector.refusal ? connector.refusal(table) : "";
}

std::vector<DocRow> outside_option_docs() {
  std::vector<DocRow> out;
  auto add = [&](const OutsideOption& o) {
    std::string text = o.text;
    if (*o.otherwise) text += " (default: `" + std::string(o.otherwise) + "`)";
    if (o.required) text += "; required";
    out.push_back({o.name, text, ""});
  };
  std::vector<std::string> with_requests, with_refusals;
  for (const OutsideConnector& c : connectors_with_own_options()) {
    out.push_back({"'connector' = '" + std::string(c.name) + "'", c.text, ""});
    for (const OutsideOption& o : c.options)
      if (*o.text) add(o);
    if (c.takes_requests) with_requests.emplace_back(c.name);
    if (c.may_refuse_rows) with_refusals.emplace_back(c.name);
  }
  out.push_back(
      {fmt::to_string(fmt::join(with_requests, ", ")), "these also have options for their [requests](#http)", ""});
  for (const OutsideOption& o : request_options()) add(o);
  out.push_back({fmt::to_string(fmt::join(with_refusals, ", ")),
                 "these also have options for [rows that the system refuses](#rows-that-a-system-refuses)", ""});
  for (const OutsideOption& o : refusal_options()) add(o);
  return out;
}

}  // namespace weir::processor
