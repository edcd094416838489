#include "processor/host/table/job_rights.h"

#include <fmt/format.h>

#include "base/cluster/own_topics.h"

namespace weir::processor::host {

service::Access access_of_functions() { return {.uses = {auth::kFiles, auth::kSecrets, auth::kNetwork}}; }

service::Access access_of(const Touches& touches) {
  service::Access access{.reads = touches.topics_read, .writes = touches.topics_written, .groups = touches.groups};
  if (!touches.files.empty()) access.uses.insert(auth::kFiles);
  if (!touches.secrets.empty()) access.uses.insert(auth::kSecrets);
  if (!touches.addresses.empty()) access.uses.insert(auth::kNetwork);
  return access;
}

Status require_open_topics(const service::Access& access) {
  const auto refuse = [](const std::string& topic, const char* why) {
    return Error::complete(ErrorCode::invalid_argument, "job", fmt::format("topic `{}` {}", topic, why));
  };
  for (const std::string& topic : access.writes)
    if (is_own_topic(topic)) return refuse(topic, "is one of Weir's own, so no job writes to it; choose another name");
  for (const std::string& topic : access.reads)
    if (is_secret_topic(topic)) return refuse(topic, "may hold passwords, so no job reads it; use the HTTP routes");
  return {};
}

service::JobScope scope_of(const std::optional<service::Owner>& owner, const service::Access* compiled) {
  service::JobScope scope;
  if (owner) scope.owner = owner->who.principal;
  if (const service::Access* access = owner ? &owner->access : compiled) {
    scope.input_topics.assign(access->reads.begin(), access->reads.end());
    scope.output_topics.assign(access->writes.begin(), access->writes.end());
  }
  return scope;
}

Status require_control(const auth::Rights& rights, const std::optional<service::Owner>& owner,
                       const std::string& what) {
  if (rights.unlimited() || (owner && owner->who.principal == rights.who().principal)) return {};
  if (owner && service::Sight(rights).sees(scope_of(owner))) return owner->access.require(rights);
  return Error(ErrorCode::cluster_authorization_failed, "job",
               owner ? fmt::format("{} belongs to another user, whose rights you lack; choose another name", what)
                     : fmt::format("{} belongs to the cluster, so only a super user may change it", what));
}

void reduce_status(JobStatus& status, const service::JobScope& job, service::Sight& sight) {
  if (sight.unlimited()) return;
  if (!job.input_topics.empty()) {
    std::erase_if(status.inputs, [&](const JobStatus::Input& in) { return !sight.sees_topic(in.topic); });
    if (!sight.sees_rows(job, "")) status.printed.clear();
  }
  if (!sight.sees_errors(job)) {
    status.printed.clear();
    if (!status.progress.restart_reason.empty()) status.progress.restart_reason = service::kHiddenReason;
  }
  sight.hide_texts(job, status.error, status.wait, status.warnings);
}

}  // namespace weir::processor::host
