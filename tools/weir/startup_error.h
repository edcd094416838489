#pragma once
#include <cstdio>
#include <string>

#include "base/util/result.h"

namespace weir::main {

/// An error that keeps a node from starting, for the person who starts it. What is wrong with settings or directories
/// is told in a whole sentence already, which then stands alone.
inline std::string startup_text(const Error& error) {
  const bool whole = error.code == ErrorCode::invalid_config || error.code == ErrorCode::invalid_argument ||
                     error.code == ErrorCode::not_found || error.code == ErrorCode::already_exists ||
                     error.code == ErrorCode::inconsistent_cluster_id || error.is_complete();
  return whole && !error.detail.empty() ? error.detail : error.message();
}

/// Prints the error, if there is one, and returns the exit code.
inline int report_startup(const Status& status) {
  if (!status) std::fprintf(stderr, "weir: %s\n", startup_text(status.error()).c_str());
  return status ? 0 : 1;
}

}  // namespace weir::main
