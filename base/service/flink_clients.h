#pragma once
#include <string_view>

namespace weir::service {

/// Begins the ids of the Kafka clients of a job that is handed over to Flink (processor/host/flink_fence.h).
inline constexpr std::string_view kFlinkClientPrefix = "weir-flink-";

}  // namespace weir::service
