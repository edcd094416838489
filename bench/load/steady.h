// Loads that begin at once, but count only `seconds` from the time `from_ns` on. So several of them, and the script
// that watches the broker, measure the same span, and none of them measures its own start.
#pragma once

#include "bench/load/client.h"

namespace weir::bench {

/// Runs producers at full speed, and counts what is acknowledged.
Outcome flood(const Options& options);

/// Runs one producer at a fixed rate. Each delay counts from the time for which the record was planned. The fields
/// `early_ms` and `late_ms` are the medians of the first and the last fifth, which differ if a queue grows.
/// `missing` counts the records that have not arrived `wait_seconds` after the end.
Outcome paced(const Options& options);

/// Runs rounds in which new consumers start together and read the whole topic. The topic must begin at offset 0.
Outcome reread(const Options& options);

}  // namespace weir::bench
