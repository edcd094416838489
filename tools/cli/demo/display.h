#pragma once
#include <string>
#include <string_view>
#include <vector>

/// Turns what the nodes send into what the demo prints.
namespace weir::cli::demo {

/// One line for each alert of a webhook's payload, such as "CRITICAL firing: SUMMARY". A resolved alert is named
/// instead, because its summary describes the failure. Control characters become spaces.
std::vector<std::string> alert_lines(std::string_view payload);

/// The object "current_metrics" of /v1/dashboard, indented; empty until a window has closed.
std::string current_metrics(std::string_view dashboard);

}  // namespace weir::cli::demo
