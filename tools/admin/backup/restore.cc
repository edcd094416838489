#include "tools/admin/backup/restore.h"

#include <algorithm>

#include <fmt/format.h>

#include "tools/admin/backup/restore_act.h"
#include "tools/admin/backup/restore_gather.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

/// Changes nothing. The records are read only if nothing else is in the way, because that may take hours.
Result<RestorePlan> gather_and_plan(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                    const RestoreOptions& options, RestoreFacts& facts) {
  TRY_ASSIGN(facts, gather_restore(client, repository, services, options));
  RestorePlan first = plan_restore(facts, options);
  if (!first.review.allows() && !options.dry_run) return first;
  TRY_ASSIGN(facts.contents, gather_contents(repository, first, options));
  if (options.is_whole()) {
    copy::Notes notes;
    TRY(foresee_own_restore(client, services, own_pieces_of(repository, first.manifest, *facts.contents),
                            first.is_origin, notes));
    for (std::string& line : lines_of_notes(notes)) facts.warnings.push_back(std::move(line));
  }
  return plan_restore(facts, options);
}

Error restore_failure(const Error& error, const char* next) {
  const char* advice = " `weir backup verify TARGET` shows which backups are whole, and --backup chooses one.";
  return manage::failed(fmt::format("{}\n{}{}", manage::explain(error), next, is_damage(error.code) ? advice : ""),
                        error.code);
}

Error restore_refusal(const copy::Review& review) {
  std::string text;
  for (const copy::Objection& objection : review.objections) text += objection.line() + "\n";
  return manage::failed(text + "Nothing was changed.", ErrorCode::policy_violation);
}

}  // namespace

void RestoreOptions::apply_settings(const std::string& topic, manage::SettingValues& values) const {
  for (const auto& [key, value] : settings) values[key] = value;
  if (!topic_settings.contains(topic)) return;
  for (const auto& [key, value] : topic_settings.at(topic)) values[key] = value;
}

Result<Restored> restore_backup(client::Client& client, Repository& repository, service::MakeSavedStates services,
                                const RestoreOptions& options) {
  TRY(repository.scan_existing());
  if (options.number) TRY(repository.check_number(*options.number));
  RestoreFacts facts;
  const auto plan = gather_and_plan(client, repository, services, options, facts);
  if (!plan) return restore_failure(plan.error(), "Nothing was changed.");
  if (!plan->review.allows() && !options.dry_run) return restore_refusal(plan->review);
  for (const std::string& warning : plan->review.warnings) repository.watcher().warn(warning);
  if (!options.dry_run) {
    const auto missing = carry_out_restore(client, repository, services, *plan, *facts.contents, options);
    if (!missing)
      return restore_failure(missing.error(),
                             "The restore is not complete. Once the cause is mended, the same command continues it.");
    TRY(finish_restore(client, repository, *missing, options));
  }
  return Restored{plan->manifest.number,
                  plan->manifest.time_ms,
                  plan->topic_names(),
                  std::ssize(plan->catalog.groups),
                  BackupSummary::of(plan->manifest).bytes,
                  facts.contents->salvage.gaps(),
                  plan->review};
}

}  // namespace weir::backup
