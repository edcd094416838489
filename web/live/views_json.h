#pragma once
#include <map>
#include <string>

#include "web/live/views.h"

/// Converts the views of backend.h to JSON. A channel is a set of items, key → JSON text, so that a delta is just the
/// items that have changed. Fields have the names of the structs' members.
namespace weir::web {

using Items = std::map<std::string, std::string>;

Items cluster_items(const ClusterView& view);      // meta, health, quorum, node/ID, event/SEQ
Items replication_items(const ClusterView& view);  // meta, TOPIC/PARTITION (six digits, so that they sort)
Items topic_items(const ClusterView& view);        // meta, topic/NAME
Items group_items(const GroupsView& view);         // meta, group/ID
Items job_items(const JobsView& view);             // meta, job/NAME
Items health_items(const DiagnosisView& view);     // diagnosis

/// The items as one document for scripts: {"meta":…, LIST:[…]}.
std::string items_document(const Items& items, std::string_view list, std::string_view prefix);
/// GET /v1/cluster: {"meta":…,"health":…,"quorum":…,"nodes":[…],"events":[…]}.
std::string cluster_document(const Items& items);

}  // namespace weir::web
