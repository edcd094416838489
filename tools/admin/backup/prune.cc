#include "tools/admin/backup/prune.h"

#include <algorithm>
#include <set>

#include "base/util/check.h"
#include "base/util/clock.h"
#include "tools/admin/backup/damage.h"
#include "tools/admin/backup/history.h"
#include "tools/admin/backup/own_pieces.h"
#include "tools/admin/backup/verify.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

constexpr int64_t kUnfinishedStaysMs = int64_t{7} * 86'400'000;

Result<PruneFacts::Backup> facts_of_backup(Repository& repository, int64_t number, const KnownDamage& damage) {
  const auto manifest = repository.manifest(number);
  if (!manifest && !is_damage(manifest.code())) return manifest.error();
  if (!manifest) return PruneFacts::Backup{.number = number, .has_manifest = false, .damage = manifest.error().detail};
  PruneFacts::Backup backup{.number = number, .time_ms = manifest->time_ms, .cluster_id = manifest->cluster_id};
  if (const auto stored = repository.objects().find(manifest_name(number)); stored != repository.objects().end())
    backup.stored_ms = stored->second.modified;
  for (const auto& [tp, saved] : manifest->partitions) {
    backup.topics.insert(saved.topic_id);
    backup.has_records |= !saved.extents.empty() && tp.topic != "metrics";
    if (!saved.extents.empty()) backup.filled[tp.topic].id = saved.topic_id;
  }
  for (const auto& [tp, saved] : manifest->partitions)
    if (backup.filled.contains(tp.topic)) backup.filled.at(tp.topic).starts += static_cast<uint64_t>(saved.start);
  if (const auto catalog = catalog_of(*manifest)) {
    for (const auto& [name, subject] : catalog->schemas)
      if (!subject.versions.empty()) backup.names.insert("subject/" + name);
  } else {
    backup.damage = catalog.error().detail;
  }
  for (const auto* blobs : {&manifest->own_state, &manifest->packs}) {
    for (const Blob& blob : *blobs)
      if (const Status whole = damage.check(repository, blob); !whole) backup.damage = whole.error().detail;
  }
  return backup;
}

/// A restore of some topics leaves these out, so it does not replace the backup.
Status add_own_names(Repository& repository, PruneFacts::Backup& backup) {
  TRY_ASSIGN(const Manifest manifest, repository.manifest(backup.number));
  if (manifest.own_state.empty()) return {};
  const auto piece = repository.get(manifest.own_state[0]);
  const auto entries = piece ? parse_own_piece(*piece) : piece.error();
  if (!entries) return is_damage(entries.code()) ? Status() : entries.error();
  for (const service::SavedEntry& entry : *entries)
    if (entry.kind == "job" || entry.kind == "user" || entry.key.starts_with("rules/"))
      backup.names.insert(entry.kind + "/" + entry.key);
  return {};
}

Status add_losses(Repository& repository, PruneFacts& facts) {
  std::set<std::string> clusters;
  for (auto backup = facts.backups.rbegin(); backup != facts.backups.rend(); ++backup) {
    if (!backup->has_manifest || clusters.contains(backup->cluster_id)) continue;
    TRY_ASSIGN(const Manifest manifest, repository.manifest(backup->number));
    const auto breaks = history_of(repository, manifest);
    if (is_damage(breaks.code())) continue;
    if (!breaks) return breaks.error();
    clusters.insert(backup->cluster_id);
    // The first backup of a cluster continues that of another, whose own backups are judged by themselves.
    const int64_t first = std::ranges::find(facts.backups, backup->cluster_id, &PruneFacts::Backup::cluster_id)->number;
    for (const copy::Break& at : *breaks)
      if (at.is_open_loss() && at.backup >= first) facts.losses.push_back(at);
  }
  return {};
}

/// Reads the backups that a plan relies on, until it relies on none that was not read.
Result<PrunePlan> gather_and_plan_prune(Repository& repository, const PruneOptions& options,
                                        const KnownDamage& damage) {
  PruneFacts facts{.now_ms = wall_clock_ms()};
  facts.store_now_ms = repository.lock().taken_ms().value_or(facts.now_ms);
  for (const int64_t number : repository.numbers()) {
    TRY(repository.advance("Listing", std::ssize(facts.backups), std::ssize(repository.numbers()), 0));
    Result<PruneFacts::Backup> backup = facts_of_backup(repository, number, damage);
    // A backup that the user names goes even if it cannot be read.
    if (!backup && std::ranges::count(options.numbers, number) == 0) return backup.error();
    facts.backups.push_back(backup ? std::move(*backup) : PruneFacts::Backup{.number = number});
  }
  if (options.numbers.empty()) TRY(add_losses(repository, facts));
  if (spans_a_loss(facts)) {
    for (PruneFacts::Backup& backup : facts.backups)
      if (backup.has_manifest) TRY(add_own_names(repository, backup));
  }
  for (;;) {
    PrunePlan plan = plan_prune(facts, options);
    if (plan.unread.empty() || !plan.review.allows()) return plan;
    TRY_ASSIGN(const auto summaries, verify_backups(repository, plan.unread, Depth::contents));
    for (const BackupSummary& summary : summaries) {
      PruneFacts::Backup& backup = *std::ranges::find(facts.backups, summary.number, &PruneFacts::Backup::number);
      backup.was_read = true;
      if (!summary.problems.empty()) backup.damage = summary.problems.front();
      if (!options.dry_run) note_damage(repository, summary.damaged);
    }
  }
}

void add_blobs(const Manifest& manifest, std::set<std::string>& names) {
  for (const auto* blobs : {&manifest.own_state, &manifest.packs})
    for (const Blob& blob : *blobs) names.insert(blob.name());
}

/// The objects of these backups, and those of an interrupted one that may yet be continued.
Result<std::set<std::string>> objects_needed(Repository& repository, const std::vector<int64_t>& kept) {
  std::set<std::string> needed;
  for (const int64_t number : kept) {
    TRY(repository.lock().renew());
    TRY_ASSIGN(const Manifest manifest, repository.manifest(number));
    needed.insert(manifest_name(number));
    add_blobs(manifest, needed);
  }
  const auto unfinished = repository.manifest(0);
  if (!unfinished && !is_damage(unfinished.code())) return unfinished.error();
  if (unfinished && wall_clock_ms() - unfinished->time_ms < kUnfinishedStaysMs) {
    needed.insert(kUnfinishedObject);
    add_blobs(*unfinished, needed);
  }
  return needed;
}

Status remove_others(Repository& repository, const PrunePlan& plan, const std::set<std::string>& needed,
                     const KnownDamage& damage) {
  CHECK(plan.review.allows() && plan.unread.empty(), "the plan is final, and has no objection");
  TRY(repository.write_index(plan.kept));
  if (!needed.contains(kUnfinishedObject)) TRY(repository.store().remove(kUnfinishedObject));
  // Manifests sort before blobs, so an interruption leaves only whole backups.
  int64_t done = 0;
  for (const auto& [name, object] : repository.objects()) {
    ++done;
    if (needed.contains(name)) continue;
    TRY(repository.advance("Removing", done, std::ssize(repository.objects()), 0));
    TRY(repository.store().remove(name));
  }
  for (const std::string& note : damage.notes)
    if (const std::string blob = blob_of_note(note); !needed.contains(blob) || !damage.blobs.contains(blob))
      TRY(repository.store().remove(note));
  return {};
}

}  // namespace

Result<Pruned> prune_backups(Repository& repository, const PruneOptions& options) {
  TRY(repository.scan_existing());
  if (!options.dry_run) {
    TRY(repository.lock().take(options.wait_ms));
    TRY(repository.scan());
  }
  if (const Status& index = repository.index_status(); !index)
    return manage::failed("nothing was removed, because " + index.error().detail + ". The next backup rebuilds it",
                          index.code());
  for (const int64_t number : options.numbers) TRY(repository.check_number(number));
  TRY_ASSIGN(const KnownDamage damage, KnownDamage::read(repository));
  TRY_ASSIGN(const PrunePlan plan, gather_and_plan_prune(repository, options, damage));
  for (const std::string& warning : plan.review.warnings) repository.watcher().warn(warning);
  if (!plan.review.allows()) return Pruned{.kept = repository.numbers(), .review = plan.review};

  Pruned pruned{.removed = plan.removed, .kept = plan.kept, .review = plan.review};
  pruned.last_of_topics.assign(plan.last_of_topics.begin(), plan.last_of_topics.end());
  pruned.last_of_records.assign(plan.last_of_records.begin(), plan.last_of_records.end());
  TRY_ASSIGN(const std::set<std::string> needed, objects_needed(repository, plan.kept));
  for (const auto& [name, object] : repository.objects())
    if (!needed.contains(name)) pruned.freed_bytes += object.bytes;
  if (!options.dry_run) TRY(remove_others(repository, plan, needed, damage));
  return pruned;
}

}  // namespace weir::backup
