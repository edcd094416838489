#pragma once
#include "base/util/switches.h"

namespace weir::processor::host {

/// A deliberate bug for the simulator to catch (log/faults.h has the rules).
struct Faults {
  bool deposed_host_writes = false;      // a job's new host does not fence the previous one
  bool rows_lost_at_new_leader = false;  // job_bridge.cc: rows are not sent again after a failure
};
WEIR_SWITCHES(Faults, faults)

}  // namespace weir::processor::host
