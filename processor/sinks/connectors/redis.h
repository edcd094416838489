#pragma once
#include <string>

#include "base/util/result.h"

namespace weir::processor {

struct RedisAddress {
  std::string host;
  int port = 6379;
  std::string database;  // "": the default
};
/// Errors: invalid_argument.
Result<RedisAddress> redis_address(const std::string& url);

}  // namespace weir::processor
