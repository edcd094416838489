#include "tools/services/mirror/tasks/verify.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/wire/messages/describe_log_dirs.h"
#include "tools/admin/copy/bulk_requests.h"
#include "tools/admin/manage/errors.h"
#include "tools/admin/manage/quantities.h"
#include "tools/services/mirror/logs/verify_partition.h"
#include "tools/services/mirror/state/reports.h"
#include "tools/services/mirror/tasks/late_commits.h"
#include "tools/services/mirror/tasks/task_run.h"

namespace weir::mirror {
namespace {

/// At its leader.
Result<int64_t> partition_bytes(client::Client& client, const TopicPartition& tp) {
  return client.retry([&]() -> Result<int64_t> {
    wire::DescribeLogDirsRequest request;
    request.topics->push_back({tp.topic, {tp.partition}});
    TRY_ASSIGN(const BrokerId leader, client.leader(tp));
    TRY_ASSIGN(const auto response,
               (client.call_node<wire::DescribeLogDirsRequest, wire::DescribeLogDirsResponse>(leader, request)));
    TRY(client::answered(response.error_code, "the size of " + tp.to_string()));
    for (const auto& directory : response.results)
      for (const auto& topic : directory.topics)
        if (!topic.partitions.empty()) return topic.partitions.front().partition_size;
    return ErrorCode::not_leader_or_follower;
  });
}

class Verification : public TaskRun {
 public:
  using TaskRun::TaskRun;
  std::optional<std::set<std::string>> only;  // narrows --topics

  Status steps() {
    TRY(reach_source("Nothing can be compared without it."));
    TRY(choose());
    const auto partitions = partitions_in(theirs_);
    TRY_ASSIGN(starts_, task.source().list_offsets(partitions, -2));
    TRY_ASSIGN(stable_, task.source().list_offsets(partitions, -1, true));
    TRY_ASSIGN(ends_, task.source().list_offsets(partitions, -1));
    manage::Offsets awaited = ends_;
    std::erase_if(awaited, [&](const auto& entry) { return is_cut(entry.first.topic); });
    TRY(await_copy(awaited, false));
    TRY_ASSIGN(ours_, topics(task.local(), [&](const auto& topic) { return theirs_.contains(topic); }));
    warn_of_losses(ours_);
    TRY_ASSIGN(our_ends_, task.local().list_offsets(partitions_in(ours_), -1));
    TRY_ASSIGN(our_stable_, task.local().list_offsets(partitions_in(ours_), -1, true));

    const auto other_problems = std::exchange(summary.problems, {});  // differences come first
    for (const TopicPartition& tp : partitions) total_ += ends_[tp] - starts_[tp];
    for (const TopicPartition& tp : partitions) {
      const Status read = verify_partition(tp);
      if (!read && may_pass(read.code()) && summary.problems.empty() && other_problems.empty()) return read;
      if (!read) problem(fmt::format("{} cannot be compared: {}", tp.to_string(), manage::explain(read.error())));
      if (task.stopped()) return ErrorCode::cancelled;
      done_ += ends_[tp] - starts_[tp];
    }
    for (const std::string& sentence : other_problems) problem(sentence);
    if (has(Phase::cut) && !only) {
      TRY_ASSIGN(const auto commits, persist([&] { return look_for_late_commits(task, task.source()); }));
      for (const Incident& late : commits)
        if (theirs_.contains(late.topic)) problem(late_commit_text(late));
    }
    summary.topics = copy::names_in(theirs_);
    TRY(refuse_problems());
    TRY(settle_doubts());
    summary.lines.push_back(fmt::format(
        "Both sides are equal: {} in {} of {}.", manage::count_text(summary.records, "record"),
        manage::count_text(std::ssize(partitions), "partition"), manage::count_text(std::ssize(theirs_), "topic")));
    if (removed_ > 0)
      summary.lines.push_back(fmt::format("Retention or compaction has removed {} from one side only.",
                                          manage::count_text(removed_, "record")));
    return {};
  }

  /// A copy that begins later than its source must have deleted those records by its retention. Otherwise the source's
  /// log has begun anew while the copy was empty, and nothing else shows that.
  Status compare_starts(const std::set<std::string>& names) {
    constexpr Offset kComparedOffsets = 100;
    TRY_ASSIGN(theirs_, topics(task.source(), [&](const auto& topic) { return names.contains(topic); }));
    TRY_ASSIGN(ours_, topics(task.local(), [&](const auto& topic) { return theirs_.contains(topic); }));
    TRY_ASSIGN(const manage::Offsets our_starts, task.local().list_offsets(partitions_in(ours_), -2));
    TRY_ASSIGN(starts_, task.source().list_offsets(partitions_in(theirs_), -2));
    TRY_ASSIGN(ends_, task.source().list_offsets(partitions_in(theirs_), -1));
    for (const auto& [tp, our_start] : our_starts) {
      const Offset end = std::min(our_start, ends_[tp]);
      if (starts_[tp] >= end) continue;
      task.progress("comparing the oldest records", 0, 0);
      ClientLog source(task.source(), tp, kAtSource), here(task.local(), tp, kHere);
      const Offset from = std::max(starts_[tp], end - kComparedOffsets);
      TRY_ASSIGN(const Comparison compared, compare_logs(source, here, from, end, allowances(tp)));
      if (compared.first) TRY(differs(tp, compared.first->offset, compared.first->what));
    }
    return {};
  }

 private:
  /// A doubt that a copier has added meanwhile stays.
  Status settle_doubts() {
    std::map<std::string, std::string> compared;
    for (const Incident& doubt : incidents_of(task.state(), "doubt"))
      if (theirs_.contains(doubt.topic)) compared[doubt.key()] = task.state().notes.at(doubt.key());
    if (compared.empty()) return {};
    TRY(task.refresh());
    Change settled;
    for (const auto& [key, note] : compared)
      if (task.state().notes.contains(key) && task.state().notes.at(key) == note) settled.notes[key] = std::nullopt;
    return task.save(settled);
  }

  bool is_cut(const std::string& topic) const {
    return phase(topic) > Phase::cutting ||
           (phase(topic) == Phase::cutting && ours_.contains(topic) && ours_.at(topic).mark.empty());
  }

  /// Leaves the topics that can be compared in `theirs_`.
  Status choose() {
    const bool follows = has(Phase::copying) || task.state().topics.empty();
    const bool wants_new = follows || !has(Phase::returned);
    const auto wanted = [&](const std::string& t) {
      return chosen.matches(t) && (!only || only->contains(t)) && (phase(t) || (wants_new && covers(t)));
    };
    TRY_ASSIGN(theirs_, topics(task.source(), wanted));
    TRY_ASSIGN(ours_,
               topics(task.local(), [&](const auto& t) { return wanted(t) && (phase(t) || theirs_.contains(t)); }));
    std::set<std::string> names;
    for (const auto* side : {&theirs_, &ours_})
      for (const auto& [topic, unused] : *side) names.insert(topic);
    TRY(check_choice(names, "compare"));
    for (const std::string& topic : names) {
      if (!theirs_.contains(topic) && phase(topic) && task.state().topics.at(topic).gone) {
        warn(fmt::format("The source has deleted {}, so its copy is not compared.", topic));
        continue;
      }
      const char* fault = nullptr;
      if (!theirs_.contains(topic))
        fault = "is missing at the source";
      else if (!is_original(topic, theirs_.at(topic)))
        fault = "differs from offset 0 on: the source has deleted it and created it again";
      else if (!ours_.contains(topic) && (is_cut(topic) || !follows))
        fault = "is missing here";
      else if (ours_.contains(topic) && !phase(topic) && ours_.at(topic).mark != mirror_mark(name()))
        fault = "is not copied, because this cluster has another topic of that name";
      if (!fault) continue;
      problem(fmt::format("Topic {} {}.", topic, fault));
      theirs_.erase(topic);
    }
    return {};
  }

  /// A copy may only clean as its source would. After the cutover, its own settings count, too.
  Allowances allowances(const TopicPartition& tp) {
    const bool cut = is_cut(tp.topic);
    const std::array rules{&theirs_.at(tp.topic), &(cut ? ours_ : theirs_).at(tp.topic)};
    Allowances out{.compacted = has_policy(*rules[0], "compact") || has_policy(*rules[1], "compact")};
    out.expired = [=, this, bytes = std::optional<Result<int64_t>>()](WallMillis time) mutable {
      if (cut && is_repartition_topic(tp.topic)) return true;
      for (const copy::Topic* rule : rules) {
        if (!has_policy(*rule, "delete")) continue;
        const int64_t ms = number_setting(*rule, "retention.ms"), bytes_max = number_setting(*rule, "retention.bytes");
        if (ms >= 0 && time <= wall_clock_ms() - ms) return true;
        if (bytes_max >= 0 && !bytes) bytes = partition_bytes(task.local(), tp);
        if (bytes_max >= 0 && (has_policy(*rule, "compact") || (*bytes && **bytes >= bytes_max))) return true;
      }
      return false;
    };
    const int64_t kept_ms = std::min(number_setting(*rules[0], "delete.retention.ms"),
                                     number_setting(*rules[1], "delete.retention.ms"));
    out.recent_tombstone = [kept_ms](WallMillis time) {
      return time <= wall_clock_ms() && time > wall_clock_ms() - kept_ms;
    };
    out.later_tombstones_expired = cut && our_ends_[tp] > cut_of(tp) &&
                                   task.state().topics.at(tp.topic).cut_ms < wall_clock_ms() - kept_ms;
    return out;
  }

  Status differs(const TopicPartition& tp, Offset offset, std::string_view what) {
    problem(fmt::format("{} differs at offset {}: {}.", tp.to_string(), offset, what));
    return {};
  }

  Status verify_partition(const TopicPartition& tp) {
    const bool cut = is_cut(tp.topic), returned = phase(tp.topic) == Phase::returned;
    if (!our_ends_.contains(tp)) return cut && !returned ? differs(tp, 0, "the partition is missing here") : Status();
    ClientLog source(task.source(), tp, kAtSource), here(task.local(), tp, kHere);
    source.on_fetch = [&](Offset at) {
      task.progress("comparing records", done_ + std::min(at, ends_[tp]) - starts_[tp], total_);
    };
    const Offset wanted = cut ? cut_of(tp) : ends_[tp], end = std::min({wanted, ends_[tp], our_ends_[tp]});
    const Allowances allowed = allowances(tp);
    TRY_ASSIGN(const Comparison compared, compare_logs(source, here, starts_[tp], end, allowed));
    summary.records += compared.equal;
    removed_ += compared.removed;
    if (allowed.compacted && allowed.later_tombstones_expired && compared.removed > 0)
      warn(fmt::format(
          "The cutover is older than delete.retention.ms of {}, so a key that is missing here counts as deleted.",
          tp.topic));
    if (compared.first) return differs(tp, compared.first->offset, compared.first->what);
    if (end < wanted)
      return differs(tp, end, end == ends_[tp] ? "the source ends there, before the cut" : "the copy ends there");
    if (our_stable_[tp] < std::min(end, stable_[tp]))
      return differs(tp, our_stable_[tp], "a transaction is open here that has ended at the source");
    if (!cut) return {};

    TRY_ASSIGN(const auto progress, read_note<ReturnProgress>(task.state(), return_key(tp)));
    if (returned && compared.equal > 0 && progress.written > 0 && progress.landmarks.front().here < wanted)
      return differs(tp, progress.landmarks.front().here,
                     "records from before the cut went back, so the source has them twice");
    if (returned)
      return progress.written == 0 ? Status() : verify_returned(tp, source, here, progress, allowed.compacted);
    if (phase(tp.topic) == Phase::returning || !progress.sent.empty()) {
      problem(
          fmt::format("Topic {} has gone back only in part; `weir mirror back {}` completes that.", tp.topic, name()));
      return {};
    }
    const Offset known = std::max(end, progress.at.source);
    if (starts_[tp] > known)
      return differs(tp, known, "the source was written after the cutover, and has deleted that since");
    TRY_ASSIGN(const auto late, first_write(source, known, ends_[tp]));
    return late ? differs(tp, *late, "the source was written after the cutover, and that is missing here") : Status();
  }

  /// The records that went back have other offsets, so they are paired by counting from the last one.
  Status verify_returned(const TopicPartition& tp, SideLog& source, SideLog& here, const ReturnProgress& progress,
                         bool compacted) {
    const ReturnProgress::Landmark from = progress.landmarks.front(), to = progress.at;
    if (ends_[tp] < to.source) return differs(tp, ends_[tp], "the source has lost records that went back");
    const auto next_returned = [&](LogCursor& cursor) -> Status {
      do TRY(cursor.next_record());
      while (!cursor.done() && cursor.batch().producer_id() != progress.producer);
      return {};
    };
    TRY_ASSIGN(int64_t our_count, count_committed(here, from.here, to.here));
    int64_t their_count = -1;
    LogCursor counter(source, from.source, to.source);
    for (; their_count < 0 || !counter.done(); ++their_count) TRY(next_returned(counter));
    const auto not_compared = [&] {
      warn(fmt::format("Topic {} has been cleaned since it went back, so not all records after the cut are compared.",
                       tp.topic));
      return Status();
    };
    if (compacted && (our_count != progress.written || their_count != progress.written)) return not_compared();
    if (their_count < our_count && counter.log_start() <= from.source)
      return differs(tp, from.here,
                     fmt::format("{} records follow the cut here, but only {} at the source", our_count, their_count));
    LogCursor theirs(source, from.source, to.source), ours(here, from.here, to.here);
    for (; their_count > our_count; --their_count) TRY(next_returned(theirs));
    for (; our_count > their_count; --our_count) TRY(ours.next_committed());
    for (; our_count > 0; --our_count, ++summary.records) {
      TRY(next_returned(theirs));
      TRY(ours.next_committed());
      if (theirs.done() || ours.done()) return not_compared();
      wire::RecordView expected = ours.record();
      if (theirs.batch().timestamp_type() == wire::TimestampType::log_append_time)
        expected.timestamp = theirs.record().timestamp;
      const char* what = record_difference(theirs.record(), expected);
      if (!what) continue;
      TRY_ASSIGN(const int64_t left, count_committed(source, from.source, to.source));
      if (left < their_count) return not_compared();
      return differs(tp, ours.offset(), fmt::format("{} (offset {} at the source)", what, theirs.offset()));
    }
    return {};
  }

  copy::Topics theirs_, ours_;
  manage::Offsets starts_, stable_, ends_, our_stable_, our_ends_;
  int64_t done_ = 0, total_ = 0, removed_ = 0;
};

}  // namespace

Result<TaskSummary> verify(Task& task, const TaskOptions& options) {
  Verification work(task, options);
  return work.run([&] { return work.steps(); });
}

Result<std::vector<std::string>> unproven_differences(Task& task, int64_t timeout_ms,
                                                      const std::set<std::string>& topics) {
  TRY(task.refresh());
  const TaskOptions options{.timeout_ms = timeout_ms};
  Verification starts(task, options);
  TRY(starts.compare_starts(topics));
  std::vector<std::string> differences = starts.summary.problems;
  Verification doubted(task, options);
  doubted.only = doubted_among(task.state(), topics);
  if (doubted.only->empty()) return differences;
  TRY_ASSIGN(const TaskSummary compared, doubted.run([&] { return doubted.steps(); }));
  differences.insert(differences.end(), compared.problems.begin(), compared.problems.end());
  return differences;
}

}  // namespace weir::mirror
