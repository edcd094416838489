#pragma once
#include <string>
#include <string_view>
#include <vector>

/// The sources of an alert or a recorded series say what it was computed from. A user sees it only with the right to
/// each of them. They are names with commas between them: topics, which need Read, and those below. An empty text
/// dates from a time without an authorizer, and counts as kAnySource.
namespace weir::processor::alert {

inline constexpr const char* kNoSource = ":";              // needs nothing
inline constexpr const char* kAnySource = ":any";          // only for super users
inline constexpr const char* kAlertsSource = ":alerts";    // Describe on weir:rules
inline constexpr const char* kClusterSource = ":cluster";  // Describe on the cluster
inline constexpr const char* kLabelledSource = ":labels";  // Describe on the topic, group or job that the labels name

/// Sorted, and each name once.
std::string united_sources(std::string_view a, std::string_view b);

}  // namespace weir::processor::alert
