#pragma once
#include <string>
#include <vector>

#include "base/util/result.h"

namespace weir::sim {

/// Deliberate bugs in the shipped code, behind switches (log/faults.h, replication/faults.h, broker/context/faults.h,
/// processor/host/table/faults.h, processor/monitor/alert/faults.h). Each must be caught: by whole clusters with the
/// faults in workload/mutations_test.cc or, if seeds hit it too rarely, by the unit test named here.
struct Mutation {
  const char* name;
  const char* what;
  bool& (*flag)();
  const char* unit_test = nullptr;
};
const std::vector<Mutation>& mutations();
/// Turns all off except the named one (empty: all off). Errors: invalid_argument.
Status set_mutation(const std::string& name);

}  // namespace weir::sim
