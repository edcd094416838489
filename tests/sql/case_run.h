#pragma once
#include <memory>
#include <vector>

#include "base/util/result.h"
#include "processor/plan/plan.h"
#include "processor/sink.h"
#include "tests/sql/case_file.h"

namespace weir::processor {

/// What happens to the job before every batch.
enum class Interruption : uint8_t { none, restart, savepoint };

/// One way to feed the input of a file to a job. All of them must give the same rows.
struct Schedule {
  const char* name;
  size_t batch_rows;  // or a fortieth of a long partition
  Interruption interruption;
  uint64_t seed;         // 0: partitions in turn, whole batches
  bool scanned = false;  // by the partitions' leaders, every other time
};
inline constexpr Schedule kSchedules[] = {{"all at once", 1000, Interruption::none, 0},
                                          {"record by record", 1, Interruption::none, 0},
                                          {"restarted before every batch", 9, Interruption::restart, 5},
                                          {"from a savepoint before every record", 1, Interruption::savepoint, 7},
                                          {"partitions interleaved at random", 3, Interruption::none, 11, true}};

/// Feeds the input to a JobCore as the schedule says. Errors: of the job.
Result<std::vector<OutputRow>> run_case(const CaseFile& file, std::shared_ptr<const CompiledJob> job,
                                        const Schedule& schedule);

}  // namespace weir::processor
