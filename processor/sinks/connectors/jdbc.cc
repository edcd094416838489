#include <algorithm>
#include <iterator>
#include <map>

#include "base/text/ascii.h"
#include "processor/expr/text.h"
#include "processor/sinks/connectors/connectors.h"
#include "processor/sql/options/jdbc_url.h"

namespace weir::processor {
namespace {

/// The further options of Flink's `jdbc`, which docs/use/databases.md describes.
std::vector<OutsideOption> flink_jdbc_options() {
  using Form = OutsideOption::Form;
  const std::map<Form, std::vector<const char*>> names = {
      {Form::text, {"driver", "compatible-mode", "scan.partition.column"}},
      {Form::number,
       {"scan.fetch-size", "scan.partition.lower-bound", "scan.partition.upper-bound", "lookup.cache.max-rows",
        "sink.buffer-flush.max-rows"}},
      {Form::count, {"scan.partition.num", "lookup.partial-cache.max-rows", "lookup.max-retries", "sink.max-retries"}},
      {Form::duration,
       {"connection.max-retry-timeout", "lookup.cache.ttl", "lookup.partial-cache.expire-after-write",
        "lookup.partial-cache.expire-after-access", "sink.buffer-flush.interval"}},
      {Form::boolean,
       {"scan.auto-commit", "lookup.cache.caching-missing-key", "lookup.partial-cache.cache-missing-key"}}};
  std::vector<OutsideOption> out = {plain_option("lookup.cache", "", {}, {"NONE", "PARTIAL", "FULL"}),
                                    plain_option("filter.handling.policy", "", {}, {"ALWAYS", "NEVER"})};
  for (const auto& [form, of_form] : names)
    for (const char* name : of_form) out.push_back(plain_option(name, "", form));
  return out;
}

std::string reading_refusal(const OutsideTable& table) {
  const auto given = [&](std::string_view prefix) {
    return std::ranges::count_if(table.options,
                                 [&](const auto& o) { return o.first.starts_with(prefix) && !o.second.empty(); });
  };
  if (given("scan.partition.") % 4 != 0)
    return "'scan.partition.column', '….num', '….lower-bound' and '….upper-bound' belong together; give all or none";
  if (parse_int(table.option("scan.partition.lower-bound")) > parse_int(table.option("scan.partition.upper-bound")))
    return "'scan.partition.lower-bound' is above 'scan.partition.upper-bound'";
  if (given("lookup.cache.max-rows") != given("lookup.cache.ttl"))
    return "'lookup.cache.max-rows' and 'lookup.cache.ttl' belong together; give both or neither";
  if (equals_ignore_case(table.option("lookup.cache"), "PARTIAL") &&
      given("lookup.partial-cache.max-rows") + given("lookup.partial-cache.expire-") == 0)
    return "'lookup.cache' = 'PARTIAL' needs 'lookup.partial-cache.max-rows' or '….expire-after-write'";
  return {};
}

std::string jdbc_refusal(const Table& table) {
  const std::string& url = table.outside->option("url");
  if (is_mysql_url(url)) {
    if (const auto checked = mysql_address(url); !checked) return checked.error().detail;
  } else if (const auto checked = libpq_url(url); !checked) {
    return checked.error().detail;
  }
  return reading_refusal(*table.outside);
}

}  // namespace

OutsideConnector jdbc_connector() {
  OutsideConnector out{
      .name = "jdbc",
      .text =
          "a table of PostgreSQL, MySQL or MariaDB, as in Flink. Each row is written once. "
          "[databases.md](databases.md) "
          "has Flink's further options, and how such a table is read",
      .options = {{.name = "url",
                   .text = "`jdbc:postgresql://HOST:PORT/DATABASE`, `jdbc:mysql://…` or `jdbc:mariadb://…`",
                   .required = true},
                  {.name = "table-name",
                   .text = "the table, perhaps as `SCHEMA.TABLE`; to read PostgreSQL, also `(SELECT …) AS t`",
                   .required = true},
                  {.name = "username", .text = "the user"},
                  {.name = "password-file", .text = "a [secret file](#secrets) with the password"},
                  password_option(),
                  {.name = "timeout",
                   .text = "how long a statement may take before it is tried again",
                   .otherwise = "5 min"}},
      .refusal = jdbc_refusal,
      .typed_rows = for_all_options,
      .takes_key = true,
      .may_refuse_rows = true,
      .in_flink = true};
  std::ranges::copy(flink_jdbc_options(), std::back_inserter(out.options));
  return out;
}

}  // namespace weir::processor
