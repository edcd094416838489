#pragma once
#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "processor/plan/plan.h"

/// Tells from a plan which inputs have a say in the event time of each step.
namespace weir::processor {

enum class Say : uint8_t {
  as_versions,  // The input reaches the step only as the versions of a temporal join.
  full,
};

struct StepSources {
  std::map<int, Say> inputs;
  bool is_timed = false;     // it holds rows until its watermark releases them
  bool feeds_timed = false;  // its rows reach such a step
  bool by_clock = false;     // it follows the job's clock instead of a watermark

  bool takes(int input, Say say) const { return is_timed && inputs.contains(input) && inputs.at(input) == say; }
};

/// By node. A step has the inputs that flow into it. It also has those of a later step that needs its rows in step with
/// others: a UNION ALL orders the rows of several steps by time, and a window must see held changes when they are due.
std::vector<StepSources> time_sources(const CompiledJob& job);
/// Whether the node gives its rows when the watermark reaches their event time.
bool waits_for_event_time(const PlanNode& node);
/// The size of the node's windows, the gap of its sessions or the WITHIN of its pattern; otherwise 0.
int64_t longest_window_ms(const PlanNode& node);
/// How far a table's WATERMARK stays behind its event time; none if that is no constant.
std::optional<int64_t> constant_watermark_delay(const Table& table);

}  // namespace weir::processor
