#pragma once
#include <algorithm>
#include <cstdint>
#include <string>

#include "base/util/types.h"

namespace weir::s3 {

/// What signs a request.
struct Keys {
  std::string id{}, secret{};
  std::string token{};                // empty unless the keys are temporary
  WallMillis expires_ms = INT64_MAX;  // known only for the keys of a role
};

/// Whether a key or token that a server has sent can be put into a header.
inline bool fits_a_header(const std::string& text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) { return c > ' ' && c <= '~'; });
}

}  // namespace weir::s3
