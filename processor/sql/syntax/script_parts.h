#pragma once
#include <string>
#include <vector>

namespace weir::processor {

/// Splits a script that has a SELECT beside other queries into scripts that run in turn: one with all INSERTs, if there
/// are any, and one for each SELECT with the declarations before it. Every statement keeps its line and column. Any
/// other script is its own only part.
std::vector<std::string> script_parts(const std::string& script);

}  // namespace weir::processor
