#pragma once
#include <string>
#include <string_view>

#include "base/util/error.h"

namespace weir::main {

/// An error that keeps a node from starting, for the person who starts it. What is wrong with settings or directories
/// is told in a whole sentence already, which then stands alone.
inline std::string startup_text(const Error& error) {
  const bool whole = error.code == ErrorCode::invalid_config || error.code == ErrorCode::invalid_argument ||
                     error.code == ErrorCode::not_found || error.code == ErrorCode::already_exists ||
                     error.code == ErrorCode::inconsistent_cluster_id || std::string_view(error.where) == "lock";
  // A single word is a path or a name, and no sentence.
  return whole && error.detail.find(' ') != std::string::npos ? error.detail : error.message();
}

}  // namespace weir::main
