#include "base/views/views.h"

#include <algorithm>

namespace weir::service {

std::string_view event_kind_name(EventKind kind) {
  switch (kind) {
    case EventKind::leader_change:
      return "leader_change";
    case EventKind::isr_shrink:
      return "isr_shrink";
    case EventKind::isr_expand:
      return "isr_expand";
    case EventKind::node_up:
      return "node_up";
    case EventKind::node_down:
      return "node_down";
    case EventKind::controller_change:
      return "controller_change";
    case EventKind::topic_created:
      return "topic_created";
    case EventKind::topic_deleted:
      return "topic_deleted";
    case EventKind::job_state:
      return "job_state";
    case EventKind::log_dir_offline:
      return "log_dir_offline";
    case EventKind::replica_damaged:
      return "replica_damaged";
    case EventKind::replica_moved:
      return "replica_moved";
    case EventKind::topic_changed:
      return "topic_changed";
    case EventKind::quorum_lost:
      return "quorum_lost";
    case EventKind::problem:
      return "problem";
    case EventKind::alert:
      return "alert";
    case EventKind::drill:
      return "drill";
    case EventKind::other:
      break;
  }
  return "other";
}

}  // namespace weir::service
