#pragma once
#include <cstdint>

#include "processor/expr/dialect.h"
#include "processor/expr/expr.h"

/// A TIMESTAMP and a TIMESTAMP_LTZ are compared either on the local clock, as make_comparable() does, or as instants.
/// The results differ where the clock is set back or forward. Flink chooses by the operator, the order of the operands
/// and their precisions. These functions make the same choice, and are called before make_comparable().
namespace weir::processor {

enum class Comparison : uint8_t { order, equality, membership };

/// Makes both operands instants if Flink compares them so.
void align_times(ExprPtr& a, ExprPtr& b, Comparison how, Dialect dialect);
/// The same for operands that may become the keys of a join. Stored keys are local times, so these stay local times,
/// and an instant in the repeated hour becomes one that equals no other. They must not be used as values.
void align_time_keys(ExprPtr& a, ExprPtr& b, Comparison how, Dialect dialect);

}  // namespace weir::processor
