#pragma once
#include <string>

#include "base/auth/rights.h"
#include "base/views/clients.h"
#include "processor/host/table/job_status.h"
#include "processor/plan/plan.h"

/// What the Kafka clients of a handover's attempt prove about Flink's job.
namespace weir::processor::host {

/// A job that lacks slots in Flink counts as running there, and reads some of its partitions.
bool flink_reads_all(const service::ClientsView& clients, const JobStatus& job);
/// Flink may write its first row long after the handover, so its rights are checked before. Errors: policy_violation.
Status require_flink_rights(const service::ClientsView& clients, const CompiledJob& job, const std::string& group,
                            auth::Authority& authority);

}  // namespace weir::processor::host
