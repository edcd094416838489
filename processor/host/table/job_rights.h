#pragma once
#include <optional>
#include <string>

#include "base/service/owner.h"
#include "base/views/sight.h"
#include "processor/host/table/job_status.h"
#include "processor/plan/touches.h"

/// What a job needs, and who may see and change it (docs/operate/owners.md).
namespace weir::processor::host {

/// Functions of the user's own are programs on the nodes, which can reach whatever the nodes can.
service::Access access_of_functions();
service::Access access_of(const Touches& touches);
/// No job reads a topic with secrets, or writes to one of Weir's own. No owner's rights count here: without an
/// authorizer, any client can submit a job in a super user's name.
Status require_open_topics(const service::Access& access);

/// `compiled` stands in for what a job without an owner does not store; null: it is not known.
service::JobScope scope_of(const std::optional<service::Owner>& owner, const service::Access* compiled = nullptr);

/// Whether the user may change or remove a job or savepoint: its owner may, and so may those who could have submitted
/// it. `what` is "job orders". Errors: a denial, which names no topic that the user may not describe.
Status require_control(const auth::Rights& rights, const std::optional<service::Owner>& owner, const std::string& what);

/// Removes from a job's status what the user may not see.
void reduce_status(JobStatus& status, const service::JobScope& job, service::Sight& sight);

}  // namespace weir::processor::host
