#pragma once
#include <cstdint>
#include <optional>
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// The first stage of a job for one input: what the leaders of its partitions can do for the job's host. It needs no
/// state, so its rows depend on the script and the records alone.
struct ScanPlan {
  std::vector<int> columns;  // that the steps behind it read, by index in the table; ascending
  std::vector<Type> types;   // of these
  size_t table_columns = 0;
  int filter = -1;  // the node behind the scan whose WHERE the rows have passed; -1: none
  /// The nodes behind the scan up to a GROUP BY over windows whose groups leaders and workers can begin; empty: there
  /// is none.
  std::vector<int> to_windows;
  bool calls_user_functions = false;  // then each copy of these nodes would start a process
};

/// Nothing: only the host can read this input, because it needs the records themselves, or keeps the last row of each
/// key.
std::optional<ScanPlan> scan_plan(const CompiledJob& job, size_t input);

/// Equal on two nodes if both would scan alike: it covers the script, its plan and the program's version.
uint64_t scan_fingerprint(const CompiledJob& job);

}  // namespace weir::processor
