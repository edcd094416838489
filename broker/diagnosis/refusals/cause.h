#pragma once
#include <cstdint>

namespace weir::broker {

/// Why the node refuses or closes a connection.
enum class RefusalCause : uint8_t {
#define CAUSE(name, severity, remedy) name,
#include "broker/diagnosis/refusals/causes.def"
};

}  // namespace weir::broker
