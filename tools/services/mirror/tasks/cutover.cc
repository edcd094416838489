#include "tools/services/mirror/tasks/cutover.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/text/json_writer.h"
#include "base/util/check.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/copy/copies.h"
#include "tools/admin/manage/acls.h"
#include "tools/admin/manage/errors.h"
#include "tools/services/mirror/state/access_notes.h"
#include "tools/services/mirror/tasks/late_writes.h"
#include "tools/services/mirror/tasks/leaving_side.h"
#include "tools/services/mirror/tasks/reviews.h"
#include "tools/services/mirror/tasks/source_producers.h"
#include "tools/services/mirror/tasks/verify.h"
#include "tools/services/mirror/tasks/writers.h"

namespace weir::mirror {
namespace {

std::set<std::string> name_set(const copy::Topics& topics) {
  const auto names = copy::names_in(topics);
  return {names.begin(), names.end()};
}

/// The release is the one step that cannot be undone. Before it the topics are sealed: they get a mark that only this
/// attempt knows, which fences the copiers, the sync and earlier attempts.
class Cutover : public TaskRun {
 public:
  Cutover(Task& of, const TaskOptions& with, Sync& sync) : TaskRun(of, with), sync_(sync) {}

  Status steps() {
    if (options.dry_run && has(Phase::cutting))
      return refuse("A cutover was interrupted. Run it again without --dry-run.");
    if (options.dry_run && is_left()) return options.force ? force() : move();
    if (!options.dry_run) TRY(recover());
    for (int attempt = 0; is_left() && !released_; ++attempt) {
      constexpr int kAttemptsMax = 5;
      if (attempt == kAttemptsMax)
        return refuse("The source changes again after each pause. Stop its applications, and run the command again.");
      const Status tried = options.force ? force() : move();
      if (!released_) TRY(recover());
      if (!tried) return tried.error();
    }
    return conclude();
  }

 private:
  std::string seal_prefix() const { return kCutMark + name() + ":"; }
  std::set<std::string> chosen_in(Phase wanted) const {
    std::set<std::string> out;
    for (const auto& [topic, state] : task.state().topics)
      if (state.phase == wanted && chosen.matches(topic)) out.insert(topic);
    return out;
  }
  /// The sync may not have met the chosen topics yet.
  bool is_left() const {
    return !chosen_in(Phase::copying).empty() || task.state().topics.empty() ||
           (has(Phase::copying) && chosen_in(Phase::cut).empty());
  }
  Status check_choice_with(const copy::Topics& moving) {
    std::set<std::string> all = chosen_in(Phase::cut);
    for (const auto& [topic, unused] : moving) all.insert(topic);
    return check_choice(all, "cut over");
  }
  Result<copy::Topics> copies() {
    TRY_ASSIGN(copy::Topics found,
               topics(task.local(), [&](const auto& t) { return phase(t) == Phase::copying && chosen.matches(t); }));
    return topics_by_mark(found)[mirror_mark(name())];
  }

  /// Completes an attempt that has released its topics, and undoes any other: the source may be in use again.
  Status recover() {
    TRY_ASSIGN(copy::Topics begun,
               topics(task.local(), [&](const auto& t) { return phase(t) && *phase(t) <= Phase::cutting; }));
    copy::Topics deleted;
    for (const auto& [topic, state] : task.state().topics)
      if (state.phase == Phase::cutting && !begun.contains(topic)) deleted[topic] = {};
    TRY(set_phase(deleted, Phase::copying));
    std::erase_if(begun, [&](const auto& t) {
      return phase(t.first) == Phase::copying && !t.second.mark.starts_with(seal_prefix());
    });
    for (const auto& [mark, some] : topics_by_mark(begun)) {
      if (!mark.empty()) TRY(raced(copy::mark_copies(task.local(), mirror_mark(name()), copy::names_in(some), mark)));
      TRY(set_phase(some, mark.empty() ? Phase::cut : Phase::copying));
    }
    return {};
  }

  /// Another mark than expected means that an earlier attempt was still under way. The next run sorts that out.
  static Status raced(const Status& status) {
    return status.code() == ErrorCode::policy_violation
               ? manage::failed(status.error().detail, ErrorCode::request_timed_out)
               : status;
  }

  /// Returns the ends of the logs, which are committed and no longer move.
  Result<manage::Offsets> seal(const copy::Topics& moving) {
    seal_ = fmt::format("{}{}", seal_prefix(), wall_clock_ms());
    TRY(set_phase(moving, Phase::cutting));
    TRY(raced(copy::mark_copies(task.local(), seal_, copy::names_in(moving), mirror_mark(name()))));
    return ends_under(seal_, moving);
  }

  Status release(const copy::Topics& moving, const manage::Offsets& ends, const copy::Groups& at_cut,
                 copy::SourceNumbers numbers) {
    CHECK(summary.problems.empty() && !options.dry_run, "topics are released only without an objection", name());
    CHECK(!seal_.empty() && ends.size() == partitions_in(moving).size(), "every partition is sealed", name());
    std::map<std::string, std::set<int64_t>> positions;
    for (const auto& [group_name, group] : at_cut)
      for (const auto& [topic, hash] : position_hashes(group_name, group)) positions[topic].insert(hash);
    Change change;
    for (const auto& [topic, here] : moving) {
      (change.topics[topic] = task.state().topics.at(topic))->cut_ms = wall_clock_ms();
      const CutoverNote note{here.id.to_string(), {positions[topic].begin(), positions[topic].end()}};
      change.notes[cut_key(topic)] = JsonWriter().value(note).take();
    }
    for (const auto& [tp, end] : ends) change.topics.at(tp.topic)->forks.push_back({end});
    for (const Incident& earlier : incidents_of(task.state(), "written"))
      if (moving.contains(earlier.topic)) change.notes[earlier.key()] = std::nullopt;
    if (!has(Phase::cut) && !has(Phase::returning)) {
      TRY_ASSIGN(const copy::Topics present, copy::list_topics(task.local(), mirrored));
      ResidentsNote residents;
      for (const auto& [topic, here] : present)
        if (!phase(topic)) residents.topics.push_back(id_hash(here));
      std::ranges::sort(residents.topics);
      change.notes[kResidentsKey] = JsonWriter().value(residents).take();
    }
    TRY(task.save(change));
    TRY(raced(copy::release_copies(task.local(), seal_, copy::names_in(moving), numbers)));
    released_ = true;
    summary.groups = std::ranges::count_if(at_cut, [](const auto& entry) { return !entry.second.offsets.empty(); });
    return set_phase(moving, Phase::cut);
  }

  Result<copy::SourceNumbers> source_numbers(const copy::Topics& moving) {
    copy::SourceNumbers numbers;
    TRY_ASSIGN(const auto metadata, task.source().metadata(copy::names_in(moving)));
    for (const auto& topic : metadata.topics)
      for (const auto& partition : topic.partitions)
        numbers.leader_epoch = std::max(numbers.leader_epoch, partition.leader_epoch);
    // Other brokers give out ids from other blocks. A user who may only read gets none; then the new era has to do.
    if (const auto id = client::Producer(task.source(), {}).id()) numbers.producer_id = *id + 1'000'000;
    numbers.producer_id = std::max(numbers.producer_id, highest_transactional_producer(task.source()));
    return numbers;
  }

  /// The source's topics that are still in use there: the chosen ones, and the others.
  Result<std::pair<copy::Topics, copy::Topics>> divide_source() {
    TRY_ASSIGN(const copy::Topics all, copy::list_topics(task.source()));
    copy::Topics leaving, staying;
    for (const auto& [topic, at_source] : all) {
      const Phase now = phase(topic).value_or(Phase::copying);
      if (now == Phase::cut) continue;
      (now <= Phase::cutting && covers(topic) && chosen.matches(topic) ? leaving : staying)[topic] = at_source;
    }
    return std::pair(leaving, staying);
  }

  Result<MovingTopics> facts_of(const copy::Topics& moving) {
    MovingTopics out{name(), name_set(moving), stored_claims(task.state())};
    out.revoked = recent_revocations(task.state(), out.names, wall_clock_ms());
    if (out.claims.empty()) return out;
    TRY_ASSIGN(const copy::Groups here, groups(task.local(), moving, false));
    for (const auto& [group_name, group] : here)
      if (group.active) out.at_work_here.insert(group_name);
    return out;
  }

  /// Has the sync make the copies that are missing. The facts are only those about copies that cannot follow.
  Result<CutoverFacts> make_copies(const copy::Topics& leaving) {
    CutoverFacts facts{.moving = {name(), name_set(leaving)}};
    TRY_ASSIGN(copy::Topics moving, copies());
    if (partitions_in(moving) != partitions_in(leaving)) {
      TRY_ASSIGN(const SyncReport report, sync_.full_round(task));
      facts.skipped = report.skipped;
      TRY_ASSIGN(moving, copies());
    }
    for (const auto& [topic, here] : moving)
      if (!leaving.contains(topic) || !is_original(topic, leaving.at(topic))) facts.orphans.insert(topic);
    for (const auto& [topic, there] : leaving)
      if (!moving.contains(topic)) facts.uncopied.insert(topic);
    return facts;
  }
  bool allows(const CutoverFacts& facts) const {
    copy::Review trial = review();
    review_cutover(facts, trial);
    return trial.allows();
  }

  /// Changes nothing that a sync round would not.
  Result<CutoverFacts> gather(const copy::Topics& leaving, LeavingSide& side) {
    CutoverFacts facts;
    TRY_ASSIGN(facts.differences, unproven_differences(task, options.timeout_ms, name_set(leaving)));
    TRY_ASSIGN(const SyncReport report, sync_.full_round(task));
    facts.skipped = report.skipped;
    TRY_ASSIGN(facts.moving, facts_of(leaving));
    TRY_ASSIGN(facts.open, side.open_transactions());
    facts.attached_groups = side.attached_groups();
    facts.sees_all_groups = !auth::is_denial(manage::list_acls(task.source()).code());
    if (chosen_in(Phase::cut).empty()) return facts;
    TRY_ASSIGN(const LateWrites late, look_for_late_writes(task, task.source()));
    for (const Incident& written : late.found)
      if (chosen.matches(written.topic) && written.group.empty()) facts.late.push_back(written);
    return facts;
  }

  /// Gives all objections without waiting, because the applications may still be running. This is the dry run, and the
  /// end of a run that has found `faults` in its copies.
  Status rehearse(copy::Topics leaving, const copy::Topics& staying, const CutoverFacts& faults) {
    std::erase_if(leaving,
                  [&](const auto& t) { return faults.orphans.contains(t.first) || faults.uncopied.contains(t.first); });
    LeavingSide side(*this, task.source(), kAtSource, leaving, staying);
    TRY(side.changed());
    TRY_ASSIGN(CutoverFacts facts, gather(leaving, side));
    facts.orphans = faults.orphans;
    facts.uncopied = faults.uncopied;
    for (const auto& [tp, report] : task.reports())
      if (leaving.contains(tp.topic) && !report.trouble.empty()) facts.stopped[tp.to_string()] = report.trouble;
    copy::Review plan = review();
    TRY(side.review_split(plan));
    review_cutover(facts, plan);
    TRY_ASSIGN(const copy::Topics moving, copies());
    warn_of_losses(moving);
    return heed(plan);
  }

  /// Ends the source's open transactions. Returns false if the source has changed in another way.
  Result<bool> settle_source(LeavingSide& side, const copy::Topics& leaving) {
    TRY(side.settle(
        "Nothing has moved. To fence their producers, the mirror's user needs Write on the transactional ids, and "
        "Kafka 3.0. A longer --timeout waits until they expire; --force aborts them only in the copy."));
    TRY_ASSIGN(const bool changed, side.changed());
    if (!changed) return true;
    // A fenced producer that is still alive may begin again.
    TRY(side.await(std::min<int64_t>(quiet_ms(), 2'000)));
    TRY_ASSIGN(const auto stable, task.source().list_offsets(partitions_in(leaving), -1, true));
    if (stable != side.ends()) return false;
    TRY(await_copy(side.ends(), true));
    TRY(refuse_problems());
    return true;
  }

  Status note_left_out(const copy::Topics& staying) {
    std::vector<std::string> names = copy::names_in(staying);
    std::erase_if(names, [&](const std::string& topic) { return phase(topic) || !covers(topic); });
    if (names.empty() && !task.state().notes.contains(kLeftOutKey)) return {};
    return task.save(
        {.notes = {
             {kLeftOutKey, names.empty() ? std::nullopt : std::optional(fmt::format("{}", fmt::join(names, ",")))}}});
  }

  /// Returns without a release if the source has changed at a late step. The facts are reviewed before the first step
  /// that cannot be undone, which is to abort transactions, and again before the release.
  Status move() {
    TRY(reach_source(kWithoutSource));
    TRY_ASSIGN(const auto divided, divide_source());
    const copy::Topics& leaving = divided.first;
    TRY_ASSIGN(const CutoverFacts faults, make_copies(leaving));
    if (allows(faults)) TRY(check_choice_with(leaving));
    if (options.dry_run || !allows(faults)) return rehearse(leaving, divided.second, faults);
    LeavingSide side(*this, task.source(), kAtSource, leaving, divided.second);
    TRY(side.await(quiet_ms()));
    // A consumer that was killed stays a member until its session ends.
    if (!review().given.contains(copy::accept_option("attached-groups"))) {
      TRY_ASSIGN(const bool is_still_quiet, side.await_departures());
      if (!is_still_quiet) return {};
    }
    if (side.ends().size() != partitions_in(leaving).size()) return {};
    copy::Review split = review();
    TRY(side.review_split(split));
    TRY(await_copy(side.ends(), true));
    TRY(refuse_problems());
    TRY_ASSIGN(CutoverFacts facts, gather(leaving, side));
    facts.groups_with_backlog = side.groups_with_backlog();
    copy::Review first = split;
    review_cutover(facts, first);
    if (!first.allows()) return heed(first);
    TRY_ASSIGN(bool changed, side.changed());
    if (changed) return {};
    TRY_ASSIGN(const bool is_settled, settle_source(side, leaving));
    if (!is_settled) return {};

    task.progress("copying offsets and schemas", 0, 0);
    TRY_ASSIGN(const copy::Topics moving, copies());
    TRY_ASSIGN(const copy::SourceNumbers numbers, source_numbers(moving));
    TRY_ASSIGN(const manage::Offsets ends, seal(moving));
    TRY_ASSIGN(const SyncReport report, persist([&] { return sync_.last_round(task, chosen_in(Phase::cutting)); }));
    TRY_ASSIGN(const auto lastly, divide_source());
    TRY_ASSIGN(changed, side.changed());
    TRY(task.refresh());
    if (changed || ends != side.ends() || partitions_in(lastly.first) != partitions_in(moving) ||
        !doubted_among(task.state(), name_set(moving)).empty() ||
        !std::ranges::all_of(lastly.first, [&](const auto& t) { return is_original(t.first, t.second); }))
      return {};
    facts.skipped = report.skipped;
    TRY_ASSIGN(facts.moving, facts_of(moving));
    facts.attached_groups = side.attached_groups();
    facts.groups_with_backlog = side.groups_with_backlog();
    copy::Review last = split;
    review_cutover(facts, last);
    warn_of_losses(moving);
    TRY(heed(last));
    TRY(note_left_out(lastly.second));
    return release(moving, ends, side.groups(), numbers);
  }

  /// Changes nothing at the source, which may be in use.
  Status force() {
    TRY_ASSIGN(const copy::Topics moving, copies());
    TRY(check_choice_with(moving));
    ForcedCutoverFacts facts{.reports = task.reports(), .absent = chosen_in(Phase::copying)};
    std::erase_if(facts.absent, [&](const std::string& topic) { return moving.contains(topic); });
    TRY_ASSIGN(facts.ends, options.dry_run ? task.local().list_offsets(partitions_in(moving), -1) : seal(moving));
    TRY_ASSIGN(const copy::Groups at_cut, groups(task.local(), moving, false));
    for (const auto& [id, writer] : find_writers(task.local(), moving))
      for (const TopicPartition& tp : writer.open)
        facts.torn.insert(fmt::format("{} (producer {})", tp.to_string(), id));
    TRY(task.refresh());
    TRY_ASSIGN(facts.moving, facts_of(moving));
    facts.doubted = doubted_among(task.state(), facts.moving.names);
    copy::Review plan = review();
    review_forced_cutover(facts, plan);
    warn_of_losses(moving);
    TRY(heed(plan));
    return release(moving, facts.ends, at_cut, {});
  }

  /// A writer may have been slower than the pause, or may have come back since an earlier run.
  void look_behind_cut() {
    client::Client source = impatient_source();
    const auto found = look_for_late_writes(task, source);
    if (!(found && found->is_complete) && !options.force)
      warn(fmt::format("The source could not be checked for writes after the cut; `weir mirror verify {}` does that.",
                       name()));
    for (const Incident& late : found ? found->found : known_late_writes(task.state())) {
      if (!chosen.matches(late.topic)) continue;
      options.force ? warn(late_write_text(late)) : problem(late_write_text(late));
    }
  }

  Status conclude() {
    if (const auto gone = chosen_in(Phase::returning); !gone.empty()) {
      return refuse(
          fmt::format("These topics are on their way back: {0}. `weir mirror back {1}` completes that, and "
                      "`weir mirror back {1} --cancel` makes them writable here again.",
                      some_of(gone), name()));
    }
    TRY(check_choice_with({}));
    TRY_ASSIGN(const copy::Topics moved,
               topics(task.local(), [&](const auto& t) { return phase(t) == Phase::cut && chosen.matches(t); }));
    TRY(await_writable(moved));
    summary.topics = copy::names_in(moved);
    look_behind_cut();
    summary.lines.push_back(fmt::format("Cut over, and writable here: {}.", some_of(chosen_in(Phase::cut))));
    summary.lines.push_back(
        fmt::format("Start the applications with this cluster's address. `weir mirror back {0}` is the way back, "
                    "until `weir mirror stop {0}`.",
                    name()));
    return {};
  }

  static constexpr const char* kWithoutSource = "If it is gone for good, --force cuts over with what has been copied.";

  Sync& sync_;
  std::string seal_;
  bool released_ = false;
};

}  // namespace

Result<TaskSummary> cutover(Task& task, const TaskOptions& options, Sync& sync) {
  Cutover work(task, options, sync);
  return work.run([&] { return work.steps(); });
}

}  // namespace weir::mirror
