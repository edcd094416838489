#include "processor/sinks/connectors/cassandra.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/sinks/connectors/connectors.h"

namespace weir::processor {
namespace {

constexpr size_t kCassandraHostsMax = 64;

const std::map<std::string, uint16_t>& consistency_levels() {
  static const std::map<std::string, uint16_t> kLevels = {{"ONE", 1},         {"TWO", 2},       {"THREE", 3},
                                                          {"QUORUM", 4},      {"ALL", 5},       {"LOCAL_QUORUM", 6},
                                                          {"EACH_QUORUM", 7}, {"LOCAL_ONE", 10}};
  return kLevels;
}

std::string cassandra_refusal(const Table& table) {
  const auto checked = cassandra_options(*table.outside);
  return checked ? login_refusal(*table.outside) : checked.error().detail;
}

}  // namespace

Result<CassandraOptions> cassandra_options(const OutsideTable& table) {
  const auto bad = [](std::string why) { return Error(ErrorCode::invalid_argument, "Cassandra", std::move(why)); };
  // A variable that the script's user has yet to replace passes as a host.
  static const RE2 kHost(R"(\s*(?:\[([\w:.%]+)\]|([\w.${}-]+))(?::([0-9]{1,5}))?\s*(?:[,;]\s*|$))");
  CassandraOptions out{{}, consistency_levels().at(ascii_upper(table.option("consistency")))};
  for (re2::StringPiece rest(table.option("hosts")); !rest.empty();) {
    std::string address, name, digits;
    const int64_t port = RE2::Consume(&rest, kHost, &address, &name, &digits) ? parse_int(digits).value_or(9042) : 0;
    if (port < 1 || port > UINT16_MAX || out.hosts.size() == kCassandraHostsMax)
      return bad(fmt::format("'hosts' is a list of up to {} nodes, such as 'db1,db2:9042,[::1]'", kCassandraHostsMax));
    out.hosts.emplace_back(address + name, port);
  }
  out.tls = equals_ignore_case(table.option("tls"), "true");
  for (const char* option : {"ca-file", "cert-file", "server-name", "insecure-skip-verify"}) {
    if (table.option(option).empty()) continue;
    if (equals_ignore_case(table.option("tls"), "false"))
      return bad(fmt::format("'{}' needs TLS; remove it, or remove 'tls' = 'false'", option));
    out.tls = true;
  }
  return out;
}

OutsideConnector cassandra_connector() {
  using Form = OutsideOption::Form;
  std::vector<const char*> levels;
  for (const auto& [name, number] : consistency_levels()) levels.push_back(name.c_str());
  OutsideConnector out{
      .name = "cassandra",
      .text = "a table of Apache Cassandra. A row that comes again replaces itself. See [cassandra.md](cassandra.md)",
      .options =
          {{.name = "hosts",
            .text = "nodes of one cluster: `HOST[:PORT],…`; the default port is 9042",
            .required = true},
           {.name = "keyspace", .text = "the keyspace", .required = true},
           {.name = "table-name", .text = "an existing table in it", .required = true},
           {.name = "consistency",
            .text = "`ONE`, `TWO`, `THREE`, `QUORUM`, `ALL`, `LOCAL_ONE`, `LOCAL_QUORUM` or `EACH_QUORUM`",
            .otherwise = "LOCAL_QUORUM",
            .values = levels},
           {.name = "username", .text = "the user"},
           {.name = "password-file", .text = "a [secret file](#secrets) with the password"},
           password_option(),
           {.name = "timeout",
            .text = "how long a host may be silent before the next one is tried",
            .otherwise = "10 s"},
           {.name = "tls", .text = "`true`: use TLS; each of the next five options implies it", .form = Form::boolean},
           {.name = "ca-file", .text = "a secret file with the authorities to trust, in PEM (default: the system's)"},
           {.name = "cert-file", .text = "a secret file with the client's certificate"},
           {.name = "key-file", .text = "a secret file with its key"},
           {.name = "server-name",
            .text = "the name in the servers' certificates (default: each one's name in `hosts`)"},
           {.name = "insecure-skip-verify", .text = "`true`: any certificate is accepted", .form = Form::boolean}},
      .refusal = cassandra_refusal,
      .typed_rows = for_all_options,
      .takes_key = true,
      .may_refuse_rows = true,
      .prepares = true,
      .keeps_name = true};
  for (OutsideOption& option : out.options) option.any_case = true;
  return out;
}

}  // namespace weir::processor
