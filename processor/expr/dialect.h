#pragma once
#include <cstdint>

namespace weir::processor {

/// The rules by which a script is compiled, named after the first release that had them. A job keeps its dialect for
/// life. So a correction that would refuse a stored script, give it a plan that its state does not fit, or move its
/// rows to other partitions applies only from a new dialect on. The numbers are stored.
enum class Dialect : uint8_t { v0_1 = 1, v0_2 = 2, v0_3 = 3 };

inline constexpr Dialect kNewestDialect = Dialect::v0_3;

}  // namespace weir::processor
