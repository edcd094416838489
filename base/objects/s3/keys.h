#pragma once
#include <cstdint>
#include <string>

#include "base/util/types.h"

namespace weir::s3 {

/// What signs a request.
struct Keys {
  std::string id{}, secret{};
  std::string token{};                // empty unless the keys are temporary
  WallMillis expires_ms = INT64_MAX;  // only STS tells it
};

}  // namespace weir::s3
