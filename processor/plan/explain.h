#pragma once
#include <string>
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// A step of a job's plan in words, for EXPLAIN and the job's page.
struct PlanStep {
  std::string title;        // "GROUP BY service"
  std::string details;      // "TUMBLE(et, 1 min): COUNT(*), AVG(duration_ms)"
  std::string keeps;        // what its state holds; empty: it has none
  std::vector<int> inputs;  // the steps whose rows it takes, each smaller than its own index
  size_t columns = 0;       // how many of its columns have names: all, unless it is an output
};

/// One step for each node of the plan.
std::vector<PlanStep> explain(const CompiledJob& job);

/// The steps as trees with the outputs at the top, one line for each, and what it keeps behind it.
std::string plan_text(const std::vector<PlanStep>& steps);

}  // namespace weir::processor
