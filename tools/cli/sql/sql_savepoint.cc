#include "tools/cli/sql/sql_savepoint.h"

#include <cstdlib>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "processor/job/savepoints/state_match.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/stored_script.h"
#include "tools/cli/job_client.h"
#include "tools/cli/next_command.h"

namespace weir::cli {
namespace {

constexpr const char* kOlderRules =
    "The job keeps the types and settings of the release that started the old one, because its state depends on "
    "them.\n";

/// The script whose state a job is to start with.
struct SavedScript {
  std::string sql;
  std::string name;  // for messages
};

Result<SavedScript> find_saved_script(client::Client& client, const SubmitOptions& options,
                                      const processor::CompiledJob& plan) {
  const std::string savepoint = processor::savepoint_of(plan), job = options.name.empty() ? plan.name : options.name;
  TRY_ASSIGN(const JobListing all, JobClient(client).list(true));
  for (const auto& taken : all.savepoints)
    if (taken.name == savepoint && taken.script)
      return SavedScript{stored_text(*taken.script), fmt::format("savepoint `{}`", savepoint)};
  for (const std::string& name : {savepoint, job})
    for (const JobDetails& old : all.jobs)
      if (old.name == name && old.script)
        return SavedScript{stored_text(*old.script),
                           fmt::format("a savepoint of job {} (`{}` is not taken yet)", name, savepoint)};
  return failed(fmt::format("there is no savepoint `{}`; {} takes it", savepoint,
                            "`weir job savepoint JOB --as " + shell_word(savepoint) + "`"),
                ErrorCode::not_found);
}

bool names_a_cluster(const ClusterOptions& options) {
  const char* brokers = std::getenv("WEIR_BROKERS");
  return !options.bootstrap.empty() || !options.dir.empty() || (brokers != nullptr && brokers[0] != '\0');
}

}  // namespace

Result<std::string> check_savepoint(const SubmitOptions& options, const processor::CompiledJob& plan) {
  const std::string savepoint = processor::savepoint_of(plan);
  if (savepoint.empty() || plan.purpose != processor::ScriptPurpose::job) return std::string();
  auto client = connect(options.cluster);
  // Scripts are also checked where there is no cluster, such as in a build.
  if (!client && !names_a_cluster(options.cluster))
    return fmt::format("It was NOT compared with savepoint `{}`: name the cluster with -b HOST:PORT.\n", savepoint);
  if (!client) return client.error();
  TRY_ASSIGN(const SavedScript saved, find_saved_script(*client, options, plan));
  const auto writer = processor::compile_stored(saved.sql);
  const std::string why = writer ? processor::state_mismatch(*writer, plan) : writer.error().message();
  const bool older = writer && processor::as_released_job(*writer, plan);
  if (!why.empty() && !older) return failed(fmt::format("the script cannot start from {}: {}", saved.name, why));
  return fmt::format("It can start from {}. Rows that are already written are not written again.\n{}", saved.name,
                     older ? kOlderRules : "");
}

Status follow_savepoint(const SubmitOptions& options, processor::CompiledJob& plan) {
  if (processor::savepoint_of(plan).empty()) return {};
  TRY_ASSIGN(client::Client client, connect(options.cluster));
  const auto saved = find_saved_script(client, options, plan);
  // Whether the job can start is for the node to say.
  if (!saved) return saved.code() == ErrorCode::not_found ? Status() : saved.error();
  const auto writer = processor::compile_stored(saved->sql);
  if (auto older = writer ? processor::as_released_job(*writer, plan) : std::nullopt) {
    plan = std::move(*older);
    fmt::print(stderr, "weir: {}", kOlderRules);
    for (const std::string& warning : plan.warnings) fmt::print(stderr, "weir: {}\n", warning);
  }
  return {};
}

}  // namespace weir::cli
