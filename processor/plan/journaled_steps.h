#pragma once
#include <optional>
#include <vector>

#include "processor/plan/plan.h"

namespace weir::processor {

/// Decides what the stamps, lookups and sinks of a pruned plan note and keep, and which sinks get rows in no fixed
/// order.
void plan_journal(CompiledJob& job);
/// Whether the job's rows depend on more than the logs, so that its checkpoints hold notes of a journal
/// (job/format.md).
bool has_journal(const CompiledJob& job);
/// Marks, for each node, the sinks that need undo notes (job/format.md), and the steps that have to give them the
/// replaced rows.
std::vector<bool> undo_steps(const CompiledJob& job);
/// Returns, for each node and input, what a UNION ALL adds to the lanes of its rows; empty if nothing. Two ways from
/// one partition take turns batch by batch, so only in lanes of their own is their order fixed.
std::vector<std::vector<int64_t>> union_lane_shifts(const CompiledJob& job);
/// Whether the node passes its rows on at once, in the lanes in which they came.
bool keeps_lanes(const PlanNode& node);
/// The input whose partitions are the lanes of all of the node's rows; none if there is no such input.
std::optional<int> input_of_lanes(const CompiledJob& job, int node);
/// Marks the nodes in whose rows several ways from one partition share a lane.
std::vector<bool> mixed_lanes(const CompiledJob& job);
/// Null unless the node is a stamp or a lookup.
const ValueMemory* value_memory(const PlanNode& node);
/// They are not among the job's inputs.
std::vector<const Table*> looked_up_tables(const CompiledJob& job);

}  // namespace weir::processor
