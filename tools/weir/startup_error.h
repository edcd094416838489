#pragma once
#include <string>

#include "base/util/error.h"

namespace weir::main {

/// An error that keeps a node from starting, for the person who starts it. What is wrong with settings or directories
/// is told in a whole sentence already, which then stands alone.
inline std::string startup_text(const Error& error) {
  const bool whole = error.code == ErrorCode::invalid_config || error.code == ErrorCode::invalid_argument ||
                     error.code == ErrorCode::not_found || error.code == ErrorCode::already_exists ||
                     error.code == ErrorCode::inconsistent_cluster_id || error.is_complete();
  return whole && !error.detail.empty() ? error.detail : error.message();
}

}  // namespace weir::main
