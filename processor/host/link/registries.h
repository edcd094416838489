#pragma once
#include <memory>
#include <string>

#include "base/auth/rights.h"
#include "base/schema/registry_client.h"
#include "base/service/node.h"
#include "processor/formats/schema_source.h"
#include "processor/plan/plan.h"
#include "processor/sinks/file_access.h"

namespace weir::processor::host {

/// Renewing a subject's versions holds up a job's step. The pause is a hundred times as long, so a registry that hangs
/// costs the job a hundredth of its time. It is at least a second, and at most a minute if the registry answered.
Duration pause_after_renewal(Duration took, bool answered);

/// The schema registries as one run of a plan reaches them. Nothing is asked before a record needs it.
struct Registries {
  schema::Transport own;
  FileAccess files{};
  auth::Rights rights{};  // for those outside the cluster

  static Registries of(service::Node& node, const auth::Rights& rights, FileAccess files);

  std::shared_ptr<SchemaSource> source(const RegistryOptions& options, const std::string& default_subject) const;
  /// Gives each format of the plan its source.
  std::shared_ptr<const CompiledJob> connected(CompiledJob job) const;
  /// The same for a look at the job's topics, which never registers a schema.
  std::shared_ptr<const CompiledJob> for_reading(CompiledJob job) const;
};

}  // namespace weir::processor::host
