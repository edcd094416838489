#include "tools/admin/backup/prune.h"

#include <algorithm>
#include <set>

#include "base/util/check.h"
#include "base/util/clock.h"
#include "tools/admin/backup/damage.h"
#include "tools/admin/backup/own_pieces.h"
#include "tools/admin/backup/verify.h"
#include "tools/admin/manage/errors.h"

namespace weir::backup {
namespace {

constexpr int64_t kUnfinishedStaysMs = int64_t{7} * 86'400'000;

Result<PruneFacts::Backup> facts_of_backup(Target& target, int64_t number, const KnownDamage& damage) {
  const auto manifest = target.manifest(number);
  if (!manifest && !is_damage(manifest.code())) return manifest.error();
  if (!manifest) return PruneFacts::Backup{.number = number, .has_manifest = false, .damage = manifest.error().detail};
  PruneFacts::Backup backup{.number = number, .time_ms = manifest->time_ms, .cluster_id = manifest->cluster_id};
  if (const auto stored = target.objects().find(manifest_name(number)); stored != target.objects().end())
    backup.stored_ms = stored->second.modified;
  for (const auto& [tp, saved] : manifest->partitions) {
    backup.topics[saved.topic_id] += saved.end;
    backup.has_records |= !saved.extents.empty() && tp.topic != "metrics";
  }
  if (auto catalog = catalog_of(*manifest)) {
    backup.internal_topic_ids = std::move(catalog->internal_topic_ids);
    for (const auto& [name, subject] : catalog->schemas)
      if (!subject.versions.empty()) backup.names.insert("subject/" + name);
  } else {
    backup.damage = catalog.error().detail;
  }
  for (const auto* blobs : {&manifest->own_state, &manifest->packs}) {
    for (const Blob& blob : *blobs)
      if (const Status whole = damage.check(target, blob); !whole) backup.damage = whole.error().detail;
  }
  return backup;
}

/// A restore of some topics leaves these out, so it does not replace the backup.
Status add_own_names(Target& target, PruneFacts::Backup& backup) {
  TRY_ASSIGN(const Manifest manifest, target.manifest(backup.number));
  if (manifest.own_state.empty()) return {};
  const auto piece = target.get(manifest.own_state[0]);
  const auto entries = piece ? parse_own_piece(*piece) : piece.error();
  if (!entries) return is_damage(entries.code()) ? Status() : entries.error();
  for (const OwnEntry& entry : *entries)
    if (entry.kind == "job" || entry.kind == "user" || entry.key.starts_with("rules/"))
      backup.names.insert(entry.kind + "/" + entry.key);
  return {};
}

/// Reads the backups that a plan relies on, until it relies on none that was not read.
Result<PrunePlan> gather_and_plan(Target& target, const PruneOptions& options, const KnownDamage& damage) {
  PruneFacts facts{.now_ms = wall_clock_ms()};
  facts.store_now_ms = target.lock().taken_ms().value_or(facts.now_ms);
  for (const int64_t number : target.numbers()) {
    TRY(target.advance("Listing", std::ssize(facts.backups), std::ssize(target.numbers()), 0));
    if (std::ranges::count(options.numbers, number) > 0) {
      facts.backups.push_back({.number = number});
    } else {
      TRY_ASSIGN(facts.backups.emplace_back(), facts_of_backup(target, number, damage));
    }
  }
  if (options.numbers.empty() && spans_a_loss(facts)) {
    for (PruneFacts::Backup& backup : facts.backups)
      if (backup.has_manifest) TRY(add_own_names(target, backup));
  }
  for (;;) {
    PrunePlan plan = plan_prune(facts, options);
    if (plan.unread.empty() || !plan.review.allows()) return plan;
    TRY_ASSIGN(const auto summaries, verify_backups(target, plan.unread, Depth::contents));
    for (const BackupSummary& summary : summaries) {
      PruneFacts::Backup& backup = *std::ranges::find(facts.backups, summary.number, &PruneFacts::Backup::number);
      backup.was_read = true;
      if (!summary.problems.empty()) backup.damage = summary.problems.front();
      if (!options.dry_run) note_damage(target, summary.damaged);
    }
  }
}

void add_blobs(const Manifest& manifest, std::set<std::string>& names) {
  for (const auto* blobs : {&manifest.own_state, &manifest.packs})
    for (const Blob& blob : *blobs) names.insert(blob.name());
}

/// The objects of these backups, and those of an interrupted one that may yet be continued.
Result<std::set<std::string>> objects_needed(Target& target, const std::vector<int64_t>& kept) {
  std::set<std::string> needed;
  for (const int64_t number : kept) {
    TRY(target.lock().renew());
    TRY_ASSIGN(const Manifest manifest, target.manifest(number));
    needed.insert(manifest_name(number));
    add_blobs(manifest, needed);
  }
  const auto unfinished = target.manifest(0);
  if (!unfinished && !is_damage(unfinished.code())) return unfinished.error();
  if (unfinished && wall_clock_ms() - unfinished->time_ms < kUnfinishedStaysMs) {
    needed.insert(kUnfinishedObject);
    add_blobs(*unfinished, needed);
  }
  return needed;
}

Status remove_others(Target& target, const PrunePlan& plan, const std::set<std::string>& needed,
                     const KnownDamage& damage) {
  CHECK(plan.review.allows() && plan.unread.empty(), "the plan is final, and has no objection");
  TRY(target.write_index(plan.kept));
  if (!needed.contains(kUnfinishedObject)) TRY(target.store().remove(kUnfinishedObject));
  // Manifests sort before blobs, so an interruption leaves only whole backups.
  int64_t done = 0;
  for (const auto& [name, object] : target.objects()) {
    ++done;
    if (needed.contains(name)) continue;
    TRY(target.advance("Removing", done, std::ssize(target.objects()), 0));
    TRY(target.store().remove(name));
  }
  for (const std::string& note : damage.notes)
    if (const std::string blob = blob_of_note(note); !needed.contains(blob) || !damage.blobs.contains(blob))
      TRY(target.store().remove(note));
  return {};
}

}  // namespace

Result<Pruned> prune_backups(Target& target, const PruneOptions& options) {
  TRY(target.scan_existing());
  if (!options.dry_run) {
    TRY(target.lock().take(options.wait_ms));
    TRY(target.scan());
  }
  if (const Status& index = target.index_status(); !index)
    return manage::failed("nothing was removed, because " + index.error().detail + ". The next backup rebuilds it",
                          index.code());
  for (const int64_t number : options.numbers) TRY(target.check_number(number));
  TRY_ASSIGN(const KnownDamage damage, KnownDamage::read(target));
  TRY_ASSIGN(const PrunePlan plan, gather_and_plan(target, options, damage));
  for (const std::string& warning : plan.review.warnings) target.watcher().warn(warning);
  if (!plan.review.allows()) return Pruned{.kept = target.numbers(), .review = plan.review};

  Pruned pruned{.removed = plan.removed, .kept = plan.kept, .review = plan.review};
  TRY_ASSIGN(const std::set<std::string> needed, objects_needed(target, plan.kept));
  for (const auto& [name, object] : target.objects())
    if (!needed.contains(name)) pruned.freed_bytes += object.bytes;
  if (!options.dry_run) TRY(remove_others(target, plan, needed, damage));
  return pruned;
}

}  // namespace weir::backup
