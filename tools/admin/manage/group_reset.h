#pragma once
#include <optional>
#include <string>
#include <vector>

#include "tools/admin/manage/groups.h"

/// Moves the offsets of a group in two steps, so that what is applied is what its user has seen.
namespace weir::manage {

struct OffsetMove {
  std::string topic;
  PartitionId partition = -1;
  std::optional<Offset> from{};  // if a request has it, the group must still be there
  Offset to = -1;
  int64_t lag = 0;  // afterwards
  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("partition", partition).field("from", from).field("to", to).field("lag", lag);
  }
};

/// Has exactly one of `to`, `time`, `offset`, `shift` and `offsets`.
struct ResetRequest {
  std::string to;    // "earliest" or "latest"
  std::string time;  // as parse_time_ms() reads it
  std::optional<int64_t> offset, shift;
  std::vector<OffsetMove> offsets;  // those of a preview
  std::vector<std::string> topics;  // "orders" or "orders:0,2"; empty: the partitions that have a commit
  std::vector<int32_t> partitions;  // Narrows the choice to these partitions.

  int targets() const;
  template <class V>
  void fields(V& v) const {
    v.field("to", to).field("time", time).field("offset", offset).field("shift", shift).field("offsets", offsets);
    v.field("topics", topics).field("partitions", partitions);
  }
};

struct ResetPlan {
  std::string group;
  int32_t members = 0;  // they have to stop before the plan can be applied
  std::vector<OffsetMove> offsets;
  template <class V>
  void fields(V& v) const {
    v.field("group", group).field("members", members).field("offsets", offsets);
  }
};

/// Changes nothing. A group that does not exist counts as one without commits if the request names topics.
Result<ResetPlan> plan_reset(client::Client& client, const std::string& group, const ResetRequest& request);
/// The error for a plan whose group has members: non_empty_group.
Error still_consuming(const ResetPlan& plan);
/// Errors: non_empty_group; policy_violation if the group has committed other offsets since the plan was made.
Status apply_reset(client::Client& client, const ResetPlan& plan);

}  // namespace weir::manage
