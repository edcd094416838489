#include <algorithm>

#include <fmt/format.h>

#include "base/util/check.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/copy/copies.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/tasks/actions.h"
#include "tools/services/mirror/tasks/late_writes.h"
#include "tools/services/mirror/tasks/reviews.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

class Stop : public TaskRun {
 public:
  Stop(Work& work, const TaskOptions& with) : TaskRun(work, with), work_(work) {}

  Status steps() {
    task.progress("checking what would be left behind", 0, 0);
    TRY_ASSIGN(const copy::Topics marked, marked_topics());
    if (task.state().definition.name.empty() && marked.empty()) return no_such_mirror(work_.mirror());
    const StopFacts facts = gather(marked);
    copy::Review plan = review();
    review_stop(facts, plan);
    TRY(heed(plan));

    CHECK(plan.allows() && !options.dry_run, "a mirror is stopped only without an objection", work_.mirror());
    task.progress("making the topics writable", 0, 0);
    for (const auto& [mark, some] : topics_by_mark(marked))
      TRY(copy::release_copies(task.local(), mark, copy::names_in(some)));
    TRY(work_.remove());
    summary.topics = copy::names_in(marked);
    conclude(facts);
    return {};
  }

 private:
  /// The marks decide, so that topics are found even if the mirror's state is lost.
  Result<copy::Topics> marked_topics() {
    const std::string& mirror = work_.mirror();
    copy::Notes unread;
    TRY_ASSIGN(copy::Topics here, copy::read_topics(task.local(), {}, unread));
    std::erase_if(unread, [&](const copy::Note& note) { return !phase(note.name); });
    TRY(copy::refuse_notes(unread));
    std::erase_if(here, [&](const auto& entry) {
      const std::string& mark = entry.second.mark;
      return mark != mirror_mark(mirror) && mark != way_back_mark(mirror) && !mark.starts_with(kCutMark + mirror + ":");
    });
    return here;
  }

  StopFacts gather(const copy::Topics& marked) {
    StopFacts facts{.mirror = work_.mirror(), .late = known_late_writes(task.state())};
    auto reports = task.reports();
    for (const auto& [topic, state] : task.state().topics) {
      const bool is_uncut = state.phase <= Phase::cutting;
      if (is_uncut && !marked.contains(topic)) continue;
      facts.topics[state.phase].insert(topic);
      for (PartitionId p = 0; is_uncut && !state.gone && p < marked.at(topic).partitions; ++p) {
        const CopyReport& report = reports[{topic, p}];
        if (!report.source_end || report.copied < *report.source_end || !report.trouble.empty())
          facts.incomplete.insert(topic);
      }
    }
    if (!has(Phase::cut)) return facts;
    client::Client source = impatient_source();
    const auto found = look_for_late_writes(task, source);
    facts.has_seen_source = found && found->is_complete;
    // Unlike late records, a late commit can be made up for, so only the present ones count.
    if (facts.has_seen_source) std::erase_if(facts.late, [](const Incident& late) { return !late.group.empty(); });
    for (const Incident& late : found ? found->found : std::vector<Incident>()) {
      const auto is_same = [&](const Incident& known) {
        return known.topic == late.topic && known.group == late.group;
      };
      if (std::ranges::none_of(facts.late, is_same)) facts.late.push_back(late);
    }
    return facts;
  }

  void conclude(StopFacts facts) {
    const auto topics = [&](Phase one, std::optional<Phase> other = std::nullopt) {
      const int64_t count = std::ssize(facts.topics[one]) + (other ? std::ssize(facts.topics[*other]) : 0);
      return count == 0 ? "" : manage::count_text(count, "topic");
    };
    const std::string uncut = topics(Phase::copying, Phase::cutting), moved = topics(Phase::cut, Phase::returning),
                      returned = topics(Phase::returned);
    const bool is_source_spent = uncut.empty() && returned.empty() && facts.late.empty() && facts.has_seen_source &&
                                 mirrored.is_all() && !task.state().notes.contains(kLeftOutKey);
    summary.lines = {fmt::format(
        "Mirror {} is stopped. Its topics keep their records and take writes; the source is unchanged.", facts.mirror)};
    if (!uncut.empty())
      summary.lines.push_back(
          fmt::format("Next: keep using {} at the source. To mirror them again, delete the copies here first.", uncut));
    if (!moved.empty())
      summary.lines.push_back(fmt::format("Next: keep using {} here{}. There is no way back any more.", moved,
                                          is_source_spent ? ", and retire the source" : ""));
    if (!returned.empty())
      summary.lines.push_back(fmt::format(
          "Next: keep using {} at the source, and delete the copies here, so that nobody writes to them.", returned));
  }

  Work& work_;
};

}  // namespace

Result<TaskSummary> stop_mirror(Work& work, const TaskOptions& options) {
  Stop stop(work, options);
  return stop.run([&] { return stop.steps(); });
}

}  // namespace weir::mirror
