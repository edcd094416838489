#pragma once
#include <algorithm>
#include <string_view>

namespace weir::service {

/// Begins the ids of the Kafka clients of a job that is handed over to Flink (processor/host/handover/flink_fence.h).
inline constexpr std::string_view kFlinkClientPrefix = "weir-flink-";

/// Whether the name of an attempt follows the prefix. Other clients and groups are ordinary ones.
constexpr bool is_of_handover(std::string_view id) {
  constexpr std::string_view kForm = "0000000000000000-000000-00000000";
  const auto fits = [](char form, char c) {
    return form == '-' ? c == '-' : (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f');
  };
  return id.starts_with(kFlinkClientPrefix) &&
         std::ranges::equal(kForm, id.substr(kFlinkClientPrefix.size(), kForm.size()), fits);
}

}  // namespace weir::service
