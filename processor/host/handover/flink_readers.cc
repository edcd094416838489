#include "processor/host/handover/flink_readers.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/service/flink_clients.h"
#include "base/service/owner.h"
#include "processor/host/table/job_rights.h"

namespace weir::processor::host {

bool flink_reads_all(const service::ClientsView& clients, const JobStatus& job) {
  std::set<TopicPartition> fetched;
  for (const service::ClientView& client : clients.clients)
    for (const service::ClientTopicView& topic : client.topics)
      for (const PartitionId partition : topic.partitions) fetched.insert({topic.topic, partition});
  return !fetched.empty() && std::ranges::all_of(job.inputs, [&](const JobStatus::Input& in) {
    return fetched.contains({in.topic, in.partition}) || (in.end_offset && in.position >= in.end_offset);
  });
}

Status require_flink_rights(const service::ClientsView& clients, const CompiledJob& job, const std::string& group,
                            auth::Authority& authority) {
  service::Access needed{.reads = access_of(touches_of(job)).reads};
  for (const OutputPlan& out : job.outputs)
    if (out.is_insert() && !out.table.outside) needed.writes.insert(out.table.topic);
  for (const service::ClientView& client : clients.clients) {
    if (client.topics.empty()) continue;  // it may not have logged in, or is Flink's JobManager
    const auth::Rights rights(authority, {"User:" + client.user, client.host});
    std::string right = needed.lacking(rights);
    if (right.empty() && !rights.may(auth::Operation::read, auth::ResourceType::group, group))
      right = fmt::format("Read on the groups with the prefix `{}`", service::kFlinkClientPrefix);
    if (!right.empty())
      return Error(ErrorCode::policy_violation, "job",
                   fmt::format("Flink's user {} lacks {}; grant that, and try again", client.user, right));
  }
  return {};
}

}  // namespace weir::processor::host
