#pragma once
#include <cstdint>
#include <string>
#include <string_view>

#include "base/util/result.h"

namespace weir::processor {

/// The layout of a job's state (format.md). A job writes `shared_time` until its steps have times of their own.
enum class StateVersion : uint8_t { first = 1, shared_time = 2, current = 3 };

inline constexpr std::string_view kUnknownVersion = "unknown version";

/// The error for a checkpoint that this release cannot read.
inline Error unknown_checkpoint_version(int version) {
  return {ErrorCode::malformed, "checkpoint",
          std::string(kUnknownVersion) + " " + std::to_string(version) +
              " of the job's checkpoint, which a newer release wrote; the job continues once this node is upgraded"};
}

/// Whether a job failed with that error, in the words of any release. A host with another release may be able to run
/// it, as happens in a rolling upgrade.
inline bool is_unknown_checkpoint_version(std::string_view failure) {
  return failure.starts_with(kUnknownVersion) || failure == "version 1, this program reads 2";
}

}  // namespace weir::processor
