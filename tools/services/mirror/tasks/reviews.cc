#include "tools/services/mirror/tasks/reviews.h"

#include <re2/re2.h>

#include <algorithm>

#include <fmt/format.h>

#include "base/text/shell_word.h"
#include "tools/admin/copy/faults.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/tasks/late_writes.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

void review_moving(const MovingTopics& moving, bool is_forced, copy::Review& review) {
  const auto option = [is_forced](const char* kind) { return is_forced ? "--force" : copy::accept_option(kind); };
  if (!moving.names.empty())
    review.steps.push_back(
        fmt::format("Make these topics writable here, and stop copying them: {}.", some_of(moving.names)));
  for (const auto& [of, claim] : moving.claims) {
    const auto& [group, topic] = of;
    if (!moving.names.contains(topic)) continue;
    if (claim.contested)
      review.object(fmt::format("Group {}: {}. Otherwise it keeps its offsets here.", group, contest_text(of)),
                    option("contested-groups"));
    else if (!moving.at_work_here.contains(group))
      review.object(
          fmt::format("Group {0} has read the copy of {1}, but has no members here. If that was a trial, it "
                      "would skip or repeat records: run `weir group delete {2}`, and the source's offsets are "
                      "copied again. If its consumers have moved early, it keeps its offsets here.",
                      group, topic, shell_word(group)),
          option("early-groups"));
    else
      review.warnings.push_back(
          fmt::format("Group {} has read the copy of {}, so it keeps its offsets here.", group, topic));
  }
  if (copy::faults().groups_seem_early) review.object("A group has read the copy.", option("early-groups"));
  if (!moving.revoked.empty()) {
    review.warnings.push_back(fmt::format(
        "The source has taken rights away within the last hour, and this cluster has followed: {}. If the applications "
        "need them here, `weir acl` restores them.",
        some_of({moving.revoked.begin(), moving.revoked.end()})));
  }
}

void review_transactions(const std::vector<manage::Transaction>& open, copy::Review& review) {
  for (const manage::Transaction& txn : open) {
    review.steps.push_back(fmt::format("Abort {} at the source, if it is still open.", txn.title()));
    if (!may_be_committed_later(txn)) continue;
    review.object(fmt::format("The open {} has a name as Flink gives them. If a checkpoint includes it, aborting it "
                              "loses its records. Start the job at the source again, and stop it with a savepoint.",
                              txn.title()),
                  copy::accept_option("open-transactions"));
  }
}

}  // namespace

bool may_be_committed_later(const manage::Transaction& txn) {
  static const RE2 kFlinkId(R"(.+-\d{1,5}-\d{1,18})");
  return txn.transactional_id && RE2::FullMatch(*txn.transactional_id, kFlinkId);
}

void review_cutover(const CutoverFacts& facts, copy::Review& review) {
  review.steps.emplace_back("Wait until the source is quiet and copied.");
  for (const std::string& topic : facts.orphans) {
    review.object(fmt::format(
        "The source has deleted the topic {0} that was copied. Delete the copy with `weir topic delete {0}`, "
        "or keep it with `weir mirror cutover {1} --topics {0} --force`.",
        topic, facts.moving.mirror));
  }
  for (const Skipped& skipped : facts.skipped) {
    if (facts.uncopied.contains(skipped.topic) && !skipped.harmless)
      review.object(
          fmt::format("Topic {0} is not copied; `--topics '!{0}'` leaves it out. {1}", skipped.topic, skipped.why));
    else if (!skipped.harmless || !skipped.group.empty())
      review.warnings.push_back(skipped.why);
  }
  for (const auto& [partition, why] : facts.stopped)
    review.object(fmt::format("The copy of {} has stopped: {}", partition, why));
  for (const std::string& difference : facts.differences) review.object(fmt::format("{} {}", difference, kCopyAfresh));
  for (const Incident& late : facts.late) review.object(late_write_text(late));
  review_transactions(facts.open, review);
  review_moving(facts.moving, false, review);
  if (!facts.sees_all_groups) {
    review.warnings.emplace_back(
        "The mirror's user lacks Describe on the source cluster, so it sees only the groups that it may describe. "
        "Any others have no offsets here.");
  }
  if (!facts.groups_with_backlog.empty()) {
    review.object(fmt::format("These groups have members at the source, and records left to commit: {}. What they "
                              "commit there after the cutover is not copied, so they would read it again here. Stop "
                              "their consumers.",
                              some_of(facts.groups_with_backlog)),
                  copy::accept_option("attached-groups"));
  } else if (!facts.attached_groups.empty()) {
    review.warnings.push_back(
        fmt::format("These groups still have members at the source, which may have stopped without leaving: {}. "
                    "What they commit there after the cutover is not copied.",
                    some_of(facts.attached_groups)));
  }
}

void review_forced_cutover(const ForcedCutoverFacts& facts, copy::Review& review) {
  const auto object = [&](const char* what, const std::set<std::string>& names) {
    if (!names.empty()) review.object(fmt::format("{}: {}.", what, some_of(names)), "--force");
  };
  std::set<std::string> behind;
  for (const auto& [tp, report] : facts.reports) {
    const auto end = manage::offset_in(facts.ends, tp);
    if (!end) continue;
    if (report.source_end > *end)
      behind.insert(fmt::format("{} (offsets {} to {})", tp.to_string(), *end, *report.source_end - 1));
    if (report.halted)
      review.object(fmt::format("The copy of {} had stopped: {}", tp.to_string(), report.trouble), "--force");
  }
  object("These records of the source are missing here", behind);
  object("These topics are missing here", facts.absent);
  object("These topics may have keys that the source has deleted", facts.doubted);
  object("Open transactions are aborted here, although the source may have committed them", facts.torn);
  review_moving(facts.moving, true, review);
  review.object(
      "The cutover is forced. The source's last records, topics and schemas may be missing, its last transactions may "
      "be here only in part, and groups may read their last records again.",
      "--force");
}

void review_stop(const StopFacts& facts, copy::Review& review) {
  const auto in = [&](Phase phase) {
    return facts.topics.contains(phase) ? facts.topics.at(phase) : std::set<std::string>();
  };
  std::set<std::string> uncut = in(Phase::copying), read_only = in(Phase::returned);
  uncut.merge(in(Phase::cutting));
  read_only.merge(in(Phase::returning));
  read_only.insert(uncut.begin(), uncut.end());
  if (!read_only.empty()) review.steps.push_back(fmt::format("Make these topics writable: {}.", some_of(read_only)));
  review.steps.push_back(fmt::format("Remove mirror {}, and with it the way back.", facts.mirror));

  if (!in(Phase::returning).empty()) {
    review.object(fmt::format("The way back is not finished, so the source lacks records. Run `weir mirror back {0}` "
                              "again, or `weir mirror back {0} --cancel` to stay here.",
                              facts.mirror),
                  "--force");
  }
  if (!uncut.empty()) {
    const std::string lack = facts.incomplete.empty()
                                 ? "The source may get newer records and offsets."
                                 : fmt::format("The source may have records that are not here: {}.",
                                               some_of(facts.incomplete));
    review.object(fmt::format("There was no cutover for {}, and the copy cannot be continued after a stop. {} To spare "
                              "the source for a while, lower the mirror's --rate instead.",
                              manage::count_text(std::ssize(uncut), "topic"), lack),
                  facts.incomplete.empty() ? "--yes" : "--force");
  }
  for (const Incident& late : facts.late) {
    // Confluent's registry writes to its log by itself, as when it restarts.
    if (late.topic == "_schemas")
      review.warnings.emplace_back(
          "The source's registry has written to _schemas. Schemas that it got after the cutover are not here.");
    else
      review.object(late_write_text(late), "--force");
  }
  if (!facts.has_seen_source)
    review.warnings.emplace_back(
        "The source could not be checked for records that were written there after the cutover.");
}

}  // namespace weir::mirror
