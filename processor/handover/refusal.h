#pragma once
#include <string>

#include "base/util/error.h"

namespace weir::processor {

inline constexpr const char*
    kExportInstead = "to move the job by hand, adapt the script that `weir job export --flink` prints";

inline constexpr const char*
    kChangeScript = "change that, continue from a savepoint (`weir job savepoint`), and hand the new job over";

inline Error handover_refusal(const std::string& why, const std::string& next_step = kExportInstead) {
  return Error::complete(ErrorCode::unsupported, "handover", why + "; " + next_step);
}

}  // namespace weir::processor
