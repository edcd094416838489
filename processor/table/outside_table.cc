#include "processor/table/outside_table.h"

#include <algorithm>

#include "base/text/ascii.h"
#include "base/text/duration.h"
#include "base/util/check.h"
#include "processor/expr/text.h"

namespace weir::processor {

const std::string& OutsideTable::option(const std::string& name) const {
  static const std::string kNone;
  const auto it = options.find(name);
  return it == options.end() ? kNone : it->second;
}

std::optional<LookupCacheOptions> lookup_cache_options(const OutsideTable& table) {
  const auto rows = [&](const char* name) { return parse_int(table.option(name)).value_or(0); };
  const auto ms = [&](const char* name) {
    return parse_duration(table.option(name), DurationStyle::flink).value_or(0);
  };
  const auto unless_false = [&](const char* name) { return !equals_ignore_case(table.option(name), "false"); };
  if (equals_ignore_case(table.option("lookup.cache"), "PARTIAL")) {
    for (const char* limit : {"max-rows", "expire-after-write", "expire-after-access"})
      if (parse_duration(table.option(std::string("lookup.partial-cache.") + limit), DurationStyle::flink) == 0)
        return std::nullopt;
    return LookupCacheOptions{rows("lookup.partial-cache.max-rows"), ms("lookup.partial-cache.expire-after-write"),
                              ms("lookup.partial-cache.expire-after-access"),
                              unless_false("lookup.partial-cache.cache-missing-key")};
  }
  if (rows("lookup.cache.max-rows") <= 0 || ms("lookup.cache.ttl") <= 0) return std::nullopt;
  return LookupCacheOptions{rows("lookup.cache.max-rows"), ms("lookup.cache.ttl"), 0,
                            unless_false("lookup.cache.caching-missing-key")};
}

const OutsideConnector* find_outside_connector(const std::string& name) {
  const auto& all = outside_connectors();
  const auto it = std::find_if(all.begin(), all.end(), [&](const OutsideConnector& c) { return c.name == name; });
  return it == all.end() ? nullptr : &*it;
}

const OutsideConnector& OutsideTable::traits() const {
  const OutsideConnector* found = find_outside_connector(connector);
  CHECK(found != nullptr, "the binder knows the connector", connector);
  return *found;
}

std::string outside_key_refusal(const OutsideTable& table, bool has_key) {
  const OutsideConnector& connector = table.traits();
  if (connector.key_refusal) return connector.key_refusal(table, has_key);
  if (!has_key || connector.takes_key) return {};
  return "PRIMARY KEY has no effect: rows cannot be replaced with 'connector' = '" + table.connector + "'";
}

}  // namespace weir::processor
