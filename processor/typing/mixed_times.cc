#include "processor/typing/mixed_times.h"

#include "processor/expr/fine_time.h"
#include "processor/typing/coercion.h"

namespace weir::processor {
namespace {

/// 0001-01-01 00:00:00.007, which a database still takes as the key of a lookup.
constexpr int64_t kUnmatchedTimeMs = -62'135'596'800'000 + 7;

/// In Flink, a literal has only the digits that are written.
int precision_in_flink(const Expr& time) {
  const bool is_whole_second = time.op == Op::literal && time.type.is_timestamp() && time.integer % 1000 == 0;
  return is_whole_second ? static_cast<int>(time.text.size()) : time.type.precision;
}

bool compares_instants(const Expr& a, const Expr& b, Comparison how, Dialect dialect) {
  if (dialect < Dialect::v0_3 || !a.type.is_any_timestamp() || !b.type.is_any_timestamp() ||
      a.type.is_instant() == b.type.is_instant())
    return false;
  const int left = precision_in_flink(a);
  const int right = precision_in_flink(b);
  const bool left_decides = how == Comparison::membership || (how == Comparison::order ? left > right : left == right);
  return (left_decides ? a : b).type.is_instant();
}

}  // namespace

void align_times(ExprPtr& a, ExprPtr& b, Comparison how, Dialect dialect) {
  if (!compares_instants(*a, *b, how, dialect)) return;
  ExprPtr& local = a->type.is_instant() ? b : a;
  local = coerce(local, local->type.is_timestamp() ? kTimestampLtz3 : Type{TypeKind::fine_timestamp_ltz, 9});
}

void align_time_keys(ExprPtr& a, ExprPtr& b, Comparison how, Dialect dialect) {
  if (!compares_instants(*a, *b, how, dialect)) return;
  const Type type = a->type.is_timestamp() && b->type.is_timestamp() ? kTimestamp3 : Type{TypeKind::fine_timestamp, 9};
  ExprPtr& instant = a->type.is_instant() ? a : b;
  const ExprPtr local = coerce(instant, type);
  const ExprPtr is_repeated = make_call(Op::ne, kBoolean, {coerce(local, instant->type), instant});
  const ExprPtr unmatched = type.is_timestamp() ? make_integer(kUnmatchedTimeMs, type)
                                                : make_decimal(nanos_of({kUnmatchedTimeMs, 0}), type);
  instant = make_call(Op::case_, type, {is_repeated, unmatched, local});
}

}  // namespace weir::processor
