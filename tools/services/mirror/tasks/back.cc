#include "tools/services/mirror/tasks/back.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/topic_lineage.h"
#include "base/text/json_writer.h"
#include "base/util/check.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/copy/copies.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/tasks/back_gather.h"
#include "tools/services/mirror/tasks/back_plan.h"
#include "tools/services/mirror/tasks/leaving_side.h"

namespace weir::mirror {
namespace {

/// A topic that was restored since the cutover is as old as its original.
bool is_resident(const ResidentsNote& residents, const copy::Topic& topic) {
  return std::ranges::any_of(residents.topics, [&](int64_t hash) {
    Uuid original = topic.id;
    store_be(original.bytes.data(), hash);
    return same_lineage(original, topic.id);
  });
}

class WayBack : public TaskRun {
 public:
  using TaskRun::TaskRun;

  Status steps() {
    const Status done = options.cancel ? cancel() : go_back();
    if (done || options.cancel || !has(Phase::returning)) return done;
    const std::string way_on = fmt::format(
        "The topics refuse writes here until `weir mirror back {0}` has completed. It continues where it "
        "has stopped; `weir mirror back {0} --cancel` makes them writable again.",
        name());
    if (!summary.problems.empty()) return refuse_problems(way_on);
    return manage::failed(manage::explain(done.error()) + "\n" + way_on, done.code());
  }

 private:
  /// The progress stays, so a later return continues behind what the source has got.
  Status cancel() {
    TRY_ASSIGN(ours_, topics(task.local(), [&](const auto& t) {
                 return chosen.matches(t) && (phase(t) == Phase::returning || phase(t) == Phase::cut);
               }));
    summary.topics = copy::names_in(ours_);
    TRY(check_choice({summary.topics.begin(), summary.topics.end()}, "keep here"));
    copy::Review plan = review();
    plan.steps.push_back(
        fmt::format("Make these topics writable here: {}.", some_of({summary.topics.begin(), summary.topics.end()})));
    TRY(heed(plan));
    TRY(reopen(ours_));
    summary.lines.push_back(fmt::format(
        "The topics are writable here. A later `weir mirror back {}` brings the source what it lacks.", name()));
    return {};
  }

  Status reopen(const copy::Topics& closed, Change also = {}) {
    TRY(task.save({}));  // a deposed run must open nothing
    TRY(copy::release_copies(task.local(), way_back_mark(name()), copy::names_in(closed)));
    TRY(set_phase(closed, Phase::cut, std::move(also)));
    return await_writable(closed);
  }

  Status go_back() {
    TRY_ASSIGN(const copy::Topics staying, choose());
    if (ours_.empty()) {
      TRY(heed(review()));
      return conclude();
    }
    TRY(reach_source("Start it, and run the command again."));
    LeavingSide side(*this, task.local(), kHere, ours_, staying);
    TRY(side.changed());
    // The obstacles come first, so that nobody stops the applications only to learn of one.
    TRY_ASSIGN(copy::Review verdict, examine(side.groups()));
    if (verdict.allows() && !options.force && !options.dry_run) {
      TRY(side.await(quiet_ms()));
      TRY_ASSIGN(verdict, examine(side.groups()));
    }
    TRY(side.review_split(verdict));
    TRY_ASSIGN(const auto open, persist([&] { return side.open_transactions(); }));
    review_aborts(open, verdict);
    TRY(heed(verdict));

    // What the source may still refuse is asked of it while the topics take writes here.
    TRY(prepare_source());
    TRY(close_topics(side));
    TRY(side.settle("`weir transaction ls` shows how to end them."));
    TRY_ASSIGN(const copy::Groups standing, groups(task.local(), ours_, true, &side.groups()));
    TRY(bring_records(standing));
    TRY(bring_groups(standing));
    TRY(set_phase(ours_, Phase::returned));
    return conclude();
  }

  Status read_our_topics() {
    TRY_ASSIGN(ours_, topics(task.local(), [&](const auto& topic) { return ours_.contains(topic); }));
    return {};
  }

  /// Fills `facts_` and `plan_`, and changes nothing.
  Result<copy::Review> examine(const copy::Groups& groups_here) {
    TRY(read_our_topics());
    TRY_ASSIGN(facts_, gatherer_.gather(ours_, groups_here));
    copy::Review verdict = review();
    plan_ = plan_back(facts_, verdict);
    return verdict;
  }

  /// Null for a partition that is newer than the facts.
  const BackFacts::Partition* facts_of(const TopicPartition& tp) const {
    const auto& partitions = facts_.topics.at(tp.topic).partitions;
    return tp.partition < std::ssize(partitions) ? &partitions[static_cast<size_t>(tp.partition)] : nullptr;
  }

  /// Makes the topics read-only. Records that arrived after the review are reviewed now, and an objection to them
  /// makes the topics writable again.
  Status close_topics(const LeavingSide& side) {
    copy::Topics closing = ours_;
    std::erase_if(closing, [&](const auto& entry) { return phase(entry.first) == Phase::returning; });
    Change begun, undone;
    for (const auto& [topic, here] : ours_) {
      begun.notes["back/" + topic] = "{}";
      if (!task.state().notes.contains("back/" + topic)) undone.notes["back/" + topic] = std::nullopt;
    }
    TRY(set_phase(ours_, Phase::returning, begun));
    TRY(copy::mark_copies(task.local(), way_back_mark(name()), copy::names_in(ours_)));
    TRY(read_our_topics());
    TRY_ASSIGN(const manage::Offsets ends, ends_under(way_back_mark(name()), ours_));
    const auto is_reviewed = [&](const auto& entry) {
      const BackFacts::Partition* known = facts_of(entry.first);
      return known && known->pending.end >= entry.second;
    };
    if (std::ranges::all_of(ends, is_reviewed)) return {};
    TRY_ASSIGN(const copy::Review verdict, examine(side.groups()));
    if (heed(verdict)) return prepare_source();
    summary.lines.back() = "No record has gone back in this run.";
    TRY(reopen(closing, std::move(undone)));
    return refuse_problems();
  }

  /// Fills `ours_`, and returns the other topics that are writable here.
  Result<copy::Topics> choose() {
    if (has(Phase::cutting))
      return refuse(fmt::format("A cutover was interrupted. Run `weir mirror cutover {}` first.", name()));
    TRY_ASSIGN(const auto residents, read_note<ResidentsNote>(task.state(), kResidentsKey));
    TRY_ASSIGN(const copy::Topics all, topics(task.local(), [](const auto&) { return true; }));
    const bool has_moved = has(Phase::cut) || has(Phase::returning);
    copy::Topics staying;
    std::set<std::string> known, left;
    for (const auto& [topic, here] : all) {
      const bool is_free = !phase(topic) && here.mark.empty() && !task.of_another_mirror(topic);
      const bool is_new = has_moved && covers(topic) && !is_resident(residents, here);
      if (chosen.matches(topic) && (phase(topic) == Phase::cut || phase(topic) == Phase::returning ||
                                    (is_free && (is_new || chosen.names(topic))))) {
        ours_[topic] = here;
        known.insert(topic);
      } else if (here.mark.empty()) {
        staying[topic] = here;
        if (is_free && chosen.matches(topic) && topic != "metrics") left.insert(topic);
      }
    }
    for (const auto& [topic, state] : task.state().topics) {
      if (!chosen.matches(topic) || state.phase == Phase::copying) continue;
      known.insert(topic);
      if (state.phase == Phase::returned || all.contains(topic)) continue;
      warn(fmt::format("Topic {} was deleted here. The source keeps what it has.", topic));
      deleted_[topic] = {};
    }
    TRY(check_choice(known, "bring back after a cutover"));
    if (!left.empty()) {
      warn(fmt::format(
          "These topics stay here, because they are older than the cutover or outside the mirror's pattern: {}. "
          "--topics brings those that it names.",
          some_of(left)));
    }
    return staying;
  }

  /// Only adds to the source, so it may be repeated.
  Status prepare_source() {
    task.progress("preparing the source", 0, 0);
    TRY(task.save({}));  // a deposed run must change nothing there
    TRY(persist([&] { return bring_schemas(); }));
    TRY(persist([&] { return extend_source(); }));
    std::map<std::string, manage::SettingsEdit> edits;
    for (const auto& [topic, bytes] : plan_.batch_limits) edits[topic].set["max.message.bytes"] = std::to_string(bytes);
    const auto failures = copy::alter_many(task.source(), manage::Resource::topic, edits);
    if (failures && failures->empty()) return {};
    return source_error("the source does not raise max.message.bytes",
                        failures ? failures->begin()->second : failures.error());
  }

  Status bring_schemas() {
    if (!gatherer_.registry()) return {};
    copy::Notes notes;
    const Status applied = copy::apply_schemas(schema::RegistryClient(gatherer_.registry()), gatherer_.schemas(),
                                               {.follow = true}, notes);
    return applied ? heed_notes(notes) : source_error("the source's registry does not take schemas", applied.error());
  }

  /// Creates the topics and partitions that were added here.
  Status extend_source() {
    const auto explained = [](const Status& status, const std::string& what) -> Status {
      // An earlier request may have got through.
      if (status || status.code() == ErrorCode::topic_already_exists || status.code() == ErrorCode::invalid_partitions)
        return {};
      return source_error("the source does not create " + what, status.error());
    };
    if (!plan_.topics.empty()) {
      TRY_ASSIGN(const auto created, manage::create_topics(task.source(), plan_.topics));
      for (const manage::CreatedTopic& topic : created) TRY(explained(topic.status, "topic " + topic.name));
    }
    if (!plan_.partitions.empty())
      TRY(explained(manage::add_partitions(task.source(), plan_.partitions), "the new partitions"));
    TRY_ASSIGN(const copy::Topics theirs, copy::list_topics(task.source()));
    if (std::ranges::includes(partitions_in(theirs), partitions_in(ours_))) return {};
    return manage::failed("the source does not show its new partitions yet; check its nodes",
                          ErrorCode::request_timed_out);
  }

  /// For what the source refuses although the review had no objection.
  Status heed_notes(const copy::Notes& notes) {
    const Status complete = copy::refuse_notes(notes);
    if (!complete && (!options.force || error_is_retriable(complete.code())))
      return manage::failed("At the source: " + complete.error().detail, complete.code());
    for (const copy::Note& note : notes)
      if (note.level != copy::Note::Level::differs) warn(note.line());
    return {};
  }

  using Stops = std::map<TopicPartition, std::set<Offset>>;

  /// The partitions that have not gone back in full, as their progress is stored.
  Result<std::vector<ReturnJob>> unfinished_jobs(const manage::Offsets& ends, const Stops& stops) {
    std::vector<ReturnJob> jobs;
    for (const auto& [tp, end] : ends) {
      const BackFacts::Topic& topic = facts_.topics.at(tp.topic);
      TRY_ASSIGN(ReturnJob job, gatherer_.job_of(tp, topic.here));
      if (job.progress.at.here >= end) continue;
      job.end = end;
      if (stops.contains(tp)) job.stops = stops.at(tp);
      job.rules.batch_bytes_max = std::min(job.rules.batch_bytes_max,
                                           static_cast<size_t>(size_limit_of(topic.there).bytes));
      if (cut_of(tp) > 0 && tombstones_may_have_expired(topic.here, topic.cut_ms, wall_clock_ms()))
        job.rules.tombstone_time = wall_clock_ms();
      if (job.progress.producer == kNoProducerId) {
        const auto id = producer_.id();
        if (!id) return source_error("the source gives out no producer id", id.error());
        job.progress.producer = *id;
      }
      jobs.push_back(std::move(job));
    }
    return jobs;
  }

  /// One attempt. It adds to `done_` what it gets through.
  Status write_records(const manage::Offsets& ends, const Stops& stops) {
    TRY_ASSIGN(std::vector<ReturnJob> jobs, unfinished_jobs(ends, stops));
    manage::Offsets saved;
    done_ = total_;
    for (const ReturnJob& job : jobs) {
      saved[job.tp] = job.progress.at.here;
      done_ -= job.end - job.progress.at.here;
    }
    const SaveJobs save = [&](const std::vector<const ReturnJob*>& changed) -> Status {
      Change change;
      for (const ReturnJob* job : changed) change.notes[return_key(job->tp)] = JsonWriter().value(job->progress).take();
      TRY(task.save(change));
      for (const ReturnJob* job : changed)
        done_ += job->progress.at.here - std::exchange(saved.at(job->tp), job->progress.at.here);
      task.progress("writing records to the source", done_, total_);
      return {};
    };
    ClientLogSet source(task.source(), kAtSource), here(task.local(), kHere);
    const Status written = return_records(source, here, jobs, save);
    for (const ReturnJob& job : jobs) {
      if (job.forced && facts_of(job.tp)->foreign_change.empty())
        warn(
            fmt::format("The source has changed {} while it went back. Groups that have read on here skip what "
                        "others wrote there.",
                        job.tp.topic));
    }
    // A new limit takes a moment to reach the leaders.
    if (written.code() == ErrorCode::message_too_large && !plan_.batch_limits.empty())
      return manage::failed(written.error().detail, ErrorCode::request_timed_out);
    return written;
  }

  Status bring_records(const copy::Groups& standing) {
    Stops stops;
    for (const auto& [group_name, group] : standing)
      for (const auto& [tp, position] : group.offsets) stops[tp].insert(position.offset);
    TRY_ASSIGN(const manage::Offsets ends, ends_under(way_back_mark(name()), ours_));
    std::map<TopicPartition, int64_t> known_deleted;
    for (const auto& [tp, end] : ends) {
      const BackFacts::Partition* known = facts_of(tp);
      CHECK(known != nullptr, "a partition goes back without a review", tp.to_string());
      TRY_ASSIGN(const ReturnJob job, gatherer_.job_of(tp, ours_.at(tp.topic)));
      known_deleted[tp] = job.progress.deleted + std::max<int64_t>(0, known->start - known->at.here);
      total_ += std::max<int64_t>(0, end - known->cut);
    }
    // The timeout counts from the last progress.
    for (int64_t before = -1;; before = done_) {
      const Status written = persist([&] { return write_records(ends, stops); });
      if (written) break;
      if (!may_pass(written.code()) || done_ <= std::max<int64_t>(0, before)) return written;
    }
    for (const auto& [tp, end] : ends) {
      TRY_ASSIGN(const ReturnJob job, gatherer_.job_of(tp, ours_.at(tp.topic)));
      CHECK(job.progress.at.here >= end, "the stored progress is short of the end", tp.to_string());
      summary.records += job.progress.written;
      if (job.progress.deleted > known_deleted.at(tp) && !is_repartition_topic(tp.topic))
        warn(fmt::format("Up to {} of {} expired here while the others went back.",
                         manage::count_text(job.progress.deleted - known_deleted.at(tp), "record"), tp.to_string()));
    }
    return {};
  }

  /// Turns the group's offsets into the source's.
  Status translate(const std::string& group_name, copy::Group& group) {
    for (auto& entry : group.offsets) {
      const TopicPartition& tp = entry.first;
      TRY(persist([&]() -> Status {
        TRY_ASSIGN(ReturnJob job, gatherer_.job_of(tp, ours_.at(tp.topic)));
        ClientLog source(task.source(), tp, kAtSource), here(task.local(), tp, kHere);
        PartitionReturn partition(source, here, job.progress, job.rules);
        TRY_ASSIGN(entry.second.offset, partition.translate(entry.second.offset));
        if (partition.inexact() && !(facts_.groups.contains(group_name) && facts_.groups.at(group_name).inexact))
          warn(fmt::format("Group {} has moved in {} while it went back, and may read some records again.",
                           some_of({group_name}), tp.to_string()));
        return {};
      }));
    }
    return {};
  }

  Status bring_groups(const copy::Groups& known) {
    TRY_ASSIGN(const copy::Groups here, groups(task.local(), ours_, true, &known));
    TRY_ASSIGN(BackGatherer::GroupsToSet to_set, gatherer_.await_groups(ours_, here));
    copy::Groups& wanted = to_set.wanted;
    std::set<std::string> joined;  // since the review
    for (const auto& [group_name, theirs] : to_set.there) {
      if (!theirs.active) continue;
      wanted.erase(group_name);
      if (!facts_.groups.contains(group_name) || !facts_.groups.at(group_name).occupied) joined.insert(group_name);
    }
    if (!joined.empty()) {
      const std::string sentence = fmt::format(
          "These groups have members at the source, so their offsets cannot be set there: {}.", some_of(joined));
      if (!options.force) return refuse(sentence + " Stop the members, and run the command again.");
      warn(sentence);
    }
    task.progress("setting the source's groups", 0, 0);
    for (auto& [group_name, group] : wanted) TRY(translate(group_name, group));
    summary.groups = std::ssize(wanted);
    return persist([&]() -> Status {
      TRY(task.save({}));  // a deposed run must set no group back
      copy::Notes notes;
      const Status applied = copy::apply_groups(task.source(), wanted, copy::Commit::plain, notes);
      return applied ? heed_notes(notes) : source_error("the source does not set the groups", applied.error());
    });
  }

  Status conclude() {
    TRY(set_phase(deleted_, Phase::returned));
    for (const auto& [topic, state] : task.state().topics)
      if (state.phase == Phase::returned && chosen.matches(topic)) summary.topics.push_back(topic);
    summary.lines.push_back(fmt::format("Back at the source, and read-only here: {}.",
                                        some_of({summary.topics.begin(), summary.topics.end()})));
    if (!ours_.empty())
      summary.lines.push_back(fmt::format("Wrote {} and set {}.", manage::count_text(summary.records, "record"),
                                          manage::count_text(summary.groups, "group")));
    summary.lines.push_back(
        fmt::format("Start the applications with the source's address. To move in again, run `weir mirror stop {}`, "
                    "delete these topics here, and start a new mirror.",
                    name()));
    return {};
  }

  copy::Topics ours_, deleted_;
  BackGatherer gatherer_{*this};
  BackFacts facts_;
  BackPlan plan_;
  client::Producer producer_{task.source(), {}};
  int64_t done_ = 0, total_ = 0;
};

}  // namespace

Result<TaskSummary> back(Task& task, const TaskOptions& options) {
  WayBack work(task, options);
  return work.run([&] { return work.steps(); });
}

}  // namespace weir::mirror
