#pragma once
#include <string>
#include <vector>

#include "replication/controller/controller_state.h"

/// The controller's part of `weir balance` and `weir node drain`. These commands keep their state in two defaults of
/// all brokers, so nobody has to stay until their moves end.
namespace weir::replication {

/// The brokers in weir.drained.nodes.
std::vector<BrokerId> drained_brokers(const MetadataImage& image);
/// Checks weir.drained.nodes among the overrides of a broker, or of all if `resource` is empty.
PartError check_drained_brokers(const std::string& resource, const ConfigMap& overrides);
/// Adds the record that takes a broker off that list, if it is on it.
void forget_drained(const MetadataImage& image, BrokerId broker, MetadataRecords& out);

/// Whether weir.move.bytes.per.second is set for all brokers.
bool has_planned_moves(const MetadataImage& image);
/// Once no partition is being reassigned: elects up to `limit` preferred leaders and, with the last of them, removes
/// that setting.
MetadataRecords finish_planned_moves(ControllerContext c, size_t limit);

}  // namespace weir::replication
