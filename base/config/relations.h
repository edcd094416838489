#pragma once
#include "base/config/config.h"

/// The rules between settings whose values are valid one by one. Those for listeners and roles are in broker/.
namespace weir::config {

/// Gives the typed members the values with which the node runs: for Kafka's special values, and where one setting has
/// to yield to another. What differs from a value that the user set is named in `warnings`.
/// Errors: invalid_config, with the keys, for values with which a node cannot work.
Status reconcile(BrokerConfig& config, Warnings& warnings);

/// A warning for each of Weir's own limits that is set too low for batches of `bytes`, which the setting `name` allows.
void name_batch_limits(const BrokerConfig& config, std::string_view name, Long bytes, Warnings& warnings);

/// These check the values in force for a topic or a group with these layers. Errors: invalid_config.
Status check_topic_relations(const Layers& layers);
Status check_group_relations(const Layers& layers);
/// Refuses a default retention time of 0, as Kafka does: it is easily taken for "no limit". Errors: invalid_config.
Status check_default_retention(const Layers& layers);

}  // namespace weir::config
