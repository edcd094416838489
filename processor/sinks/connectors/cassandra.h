#pragma once
#include <string>
#include <utility>
#include <vector>

#include "base/util/result.h"
#include "processor/table/outside_table.h"

namespace weir::processor {

/// The options of 'connector' = 'cassandra', but for its login, its certificates and the timeout.
struct CassandraOptions {
  std::vector<std::pair<std::string, uint16_t>> hosts;
  uint16_t consistency = 0;  // as the protocol numbers it
  bool tls = false;
};
/// Errors: invalid_argument.
Result<CassandraOptions> cassandra_options(const OutsideTable& table);

}  // namespace weir::processor
