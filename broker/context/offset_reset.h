#pragma once
#include <string_view>

#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::broker {

/// The value of share.auto.offset.reset.
struct OffsetReset {
  enum class Kind : uint8_t { earliest, latest, by_duration } kind = Kind::latest;
  int64_t age_ms = 0;  // by_duration

  /// Reads "earliest", "latest", or "by_duration:" and an ISO 8601 duration of days at most (KIP-1106). Errors:
  /// invalid_config.
  static Result<OffsetReset> parse(std::string_view text);
};

}  // namespace weir::broker
