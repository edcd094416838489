#pragma once
#include <string>

#include "base/util/result.h"
#include "processor/plan/table.h"

namespace weir::processor {

/// Why a table outside the cluster cannot work as its options and columns say, for a sentence of its own; otherwise "".
std::string outside_table_refusal(const Table& table);

/// The 'url' of a `jdbc` table for libpq, which names some parameters differently from PostgreSQL's JDBC driver.
/// Errors: invalid_argument for the URL of another database.
Result<std::string> libpq_url(const std::string& url);

struct RedisAddress {
  std::string host;
  int port = 6379;
  std::string database;  // "": the default
};
/// Errors: invalid_argument.
Result<RedisAddress> redis_address(const std::string& url);

}  // namespace weir::processor
