#pragma once
#include <string>

#include "processor/monitor/promql/query.h"

namespace weir::processor::promql {

/// The shortest decimal number without an exponent that reads back as the same value; NaN, +Inf and -Inf.
std::string number_text(double value);

/// `{"resultType":…,"result":…}`, as in the HTTP API of Prometheus. `time_ms` is that of the query, for scalars and
/// strings.
std::string to_json(const Value& value, int64_t time_ms);

}  // namespace weir::processor::promql
