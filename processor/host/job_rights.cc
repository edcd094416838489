#include "processor/host/job_rights.h"

#include <fmt/format.h>

#include "base/text/url_text.h"
#include "processor/plan/file_options.h"
#include "processor/plan/journaled_steps.h"
#include "processor/plan/refused_rows.h"
#include "processor/plan/topic_set.h"

namespace weir::processor::host {
namespace {

void add_outside_access(const Table& declared, service::Access& access) {
  for (const RegistryOptions* registry :
       {registry_of(declared.format), declared.key_format ? registry_of(*declared.key_format) : nullptr}) {
    if (!registry || registry->url.empty()) continue;
    access.uses.insert(auth::kNetwork);
    for (const auto& [option, file] : registry->client)
      if (option.ends_with(".location")) access.uses.insert(auth::kSecrets);
  }
  if (!declared.outside) return;
  const OutsideTable& table = *declared.outside;
  if (table.connector == "filesystem")
    access.uses.insert(auth::kFiles);
  else if (table.connector != "print" && table.connector != "blackhole")
    access.uses.insert(auth::kNetwork);
  if (!s3_url(table.option("path")).empty()) access.uses.insert({auth::kNetwork, auth::kSecrets});  // the node's login
  for (const auto& [option, file] : table.options)
    if ((option.ends_with("-file") && !file.empty()) ||
        (option == "url" && path_decode(file).find("sslkey") != std::string::npos))  // libpq's key file
      access.uses.insert(auth::kSecrets);
}

}  // namespace

service::Access access_of_functions() { return {.uses = {auth::kFiles, auth::kSecrets, auth::kNetwork}}; }

service::Access outside_access_of(const CompiledJob& job) {
  service::Access access;
  for (const InputPlan& in : job.inputs) add_outside_access(in.table, access);
  for (const OutputPlan& out : job.outputs) add_outside_access(out.table, access);
  for (const Table* table : looked_up_tables(job)) add_outside_access(*table, access);
  return access;
}

service::Access access_of(const CompiledJob& job, bool calls_functions) {
  service::Access access = calls_functions ? access_of_functions() : service::Access();
  for (const InputPlan& in : job.inputs) {
    for (const std::string& topic : guarded_topics(in.table)) access.reads.insert(topic);
    if (!in.table.source.group.empty()) access.groups.insert(in.table.source.group);
  }
  access.uses.merge(outside_access_of(job).uses);
  for (const OutputPlan& out : job.outputs) {
    const std::string topic = out.table.outside ? refused_rows(*out.table.outside).topic : out.table.topic;
    if (!topic.empty()) access.writes.insert(topic);
  }
  return access;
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
  if (sight.sees_errors(job)) return;
  status.printed.clear();
  if (status.error) status.error = service::kHiddenReason;
  service::hide_sink_warnings(status.warnings);
  // A sink's error follows the name of its table.
  if (status.waiting_for && status.waiting_for->starts_with("table `")) status.waiting_for = "one of its sinks";
  if (status.waiting_for && status.waiting_for->find(": ") != std::string::npos) status.waiting_for = "another system";
}

}  // namespace weir::processor::host
