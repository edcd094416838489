// The one judge of jobs. Their hosts only measure (base/views/job_progress.h).
#include <algorithm>
#include <span>
#include <utility>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "base/cluster/own_topics.h"
#include "base/cluster/wrong_times.h"
#include "base/text/counts.h"
#include "base/text/duration.h"
#include "base/text/shell_word.h"
#include "base/text/time_text.h"
#include "base/text/url_text.h"
#include "base/views/left_out.h"
#include "base/views/partition_judge.h"
#include "broker/diagnosis/health/problem_list.h"
#include "broker/diagnosis/health/recurrence.h"

namespace weir::broker::health {
namespace {

using service::JobInputView;
using service::JobView;
using service::WaitKind;

/// A fault is a problem after the first time. What may be slow but healthy gets the second.
constexpr int64_t kJobWaitMs = 4000, kJobPatienceMs = 30'000;
constexpr int64_t kJobStretchTimes = 5, kOverdueMs = 10'000;
/// Late records are critical once nearly all have been late for the first time, until others have come for the second.
constexpr int64_t kAllLateMs = 3000, kRecoveredMs = 10'000;
constexpr int64_t kRefusedMs = 60'000;
constexpr size_t kNamedPartitionsMax = 5;
constexpr int64_t kHandoverMs = 300'000, kFlinkSilentMs = 120'000;
/// A backlog matters if it is so much work. A job is saturated if it computes for this share of the time.
constexpr int64_t kJobBacklogMs = 5000, kBusyPercent = 80;
/// A filter that has passed this share of the records is not a rare one. It is named after so many missing rows.
constexpr double kCommonShare = 0.4, kMissedRows = 10;

bool has_stopped_committing(const service::GroupView& g) {
  return g.backlog &&
         (g.backlog->kind == service::BacklogKind::stopped || g.backlog->kind == service::BacklogKind::idle);
}

bool stretch_lasts(const service::JobStretch& stretch) {
  return stretch.times >= kJobStretchTimes && stretch.span_ms() >= kJobPatienceMs;
}

/// Whether `waiting` records or rows are much, at a pace of `done` in the load's span.
bool is_much_work(const service::JobLoad& load, int64_t waiting, int64_t done) {
  return waiting > 0 && waiting >= done * kJobBacklogMs / std::max<int64_t>(load.span_ms, 1);
}

/// A backlog that only wavers does not shrink.
bool backlog_shrinks(const service::JobLoad& load) { return -load.growth * 10 > std::max(load.read, load.written); }

std::string input_name(const JobInputView& in) { return fmt::format("{}-{}", in.topic, in.partition); }

/// Names the record that has set the partition's watermark, as closely as the job knows it.
std::string latest_record_of(const JobInputView& in) {
  if (!in.latest_first) return input_name(in);
  const Offset first = *in.latest_first, last = in.latest_last.value_or(first);
  return first == last ? fmt::format("{} at offset {}", input_name(in), first)
                       : fmt::format("{} at offsets {} to {}", input_name(in), first, last);
}

std::string command_to_read(const JobInputView& in, Offset from, Offset end) {
  return command_on(fmt::format("consume -p {} -o {} --to {}", in.partition, from, end), in.topic);
}

/// Makes the next step show the last records of a partition before an offset.
void offer_records_before(ProblemView& p, const JobInputView& in, std::optional<Offset> end) {
  constexpr Offset kShown = 10;
  if (end > 0) p.next = command_to_read(in, std::max<Offset>(0, *end - kShown), *end);
}

std::string with_full_stop(std::string text) { return text.ends_with('.') ? std::move(text) : text + "."; }

/// Finds the problems of one job.
class JobProblems {
 public:
  JobProblems(const Facts& facts, const JobView& job, ProblemList& out) : facts_(facts), job_(job), out_(out) {}

  void find() {
    if (job_.handover) return add_silence_of_flink(*job_.handover);
    if (job_.held && age(job_.since_ms) < kHandoverMs) return;
    if (!job_.warnings.empty())
      add(job_.warnings[0].kind == service::WarningKind::sink ? "sink_warning" : "job_warning", job_.created_ms,
          {{{"why", job_.warnings[0].text}}});
    if (job_.state == service::JobState::failed || is_at_work(job_)) add_restarts();
    if (job_.state == service::JobState::failed) return add_failure();
    if (job_.state == service::JobState::paused) return add_pause();
    const auto node = std::ranges::find(facts_.cluster.nodes, job_.node, &service::NodeView::id);
    if (job_.state == service::JobState::stopped && job_.wait)
      add_stop(*job_.wait, node != facts_.cluster.nodes.end() && node->safe_mode);
    if (!is_at_work(job_)) return;
    if (node != facts_.cluster.nodes.end() && (!node->alive || service::is_silent(*node))) {
      add("job_stopped", std::nullopt, {{{"node", node->id}}}).next = "weir node ls";
      return;
    }
    add_lost_rows();
    add_stalled_checkpoint();
    add_failing_sink();
    if (job_.wait && job_.wait->kind != WaitKind::sink) add_wait(*job_.wait);
    if (job_.state == service::JobState::starting) return add_slow_start();
    add_backlog();
    if (!job_.wait) add_missing_results();
  }

 private:
  int64_t age(std::optional<WallMillis> since) const { return since ? facts_.cluster.time_ms - *since : 0; }

  ProblemList::Place place() const { return {"/jobs/" + url_encoded(job_.name), command_on("job show", job_.name)}; }

  ProblemView& add(std::string_view kind, std::optional<WallMillis> since, service::NamedValues values = {}) {
    values.all.emplace_back("job", job_.name);
    ProblemView& p = out_.add(kind, job_.name, place(), std::move(values));
    p.since_ms = since;
    p.about.job = job_.name;
    return p;
  }

  /// These kinds have the values of a finding.
  ProblemView& add_as_finding(std::string_view kind, const std::string& subject, std::optional<WallMillis> since,
                              const std::string& why) {
    ProblemView& p = out_.add(kind, subject, place(), {{{"name", subject}, {"why", why}, {"n", 1}}});
    p.since_ms = since;
    p.about.job = job_.name;
    return p;
  }

  void offer_resume(ProblemView& p, std::string label) const {
    p.next = command_on("job resume", job_.name);
    p.button = {std::move(label), "POST", "/v1/jobs/" + url_encoded(job_.name) + "/resume", service::NamedValues()};
  }

  /// Makes the next step show the last records that the job has read, from any topic if `topic` is none of its own.
  void offer_newest_records(ProblemView& p, std::string_view topic = "") const {
    const auto in = std::ranges::max_element(
        job_.inputs, {}, [topic](const JobInputView& i) { return std::pair(i.topic == topic, i.position); });
    if (in != job_.inputs.end()) offer_records_before(p, *in, in->position);
  }

  std::optional<Recurrence::Series> recurring(const std::vector<WallMillis>& times) const {
    Recurrence recurrence;
    for (const WallMillis at : times)
      if (age(at) > -service::kWatermarkSkewMs) recurrence.add(at);
    return recurrence.lasting(facts_.cluster.time_ms);
  }

  void add_restarts() {
    const auto series = recurring(job_.progress.restarts_ms);
    if (!series) return;
    add("job_restarting", std::nullopt,
        {{{"times", series->times}, {"span_ms", age(series->since_ms)}, {"why", job_.progress.restart_reason}}})
        .of_outage = true;
  }

  void add_failure() {
    using service::JobRemedy;
    ProblemView& p = add("job_failed", job_.since_ms, {{{"why", job_.error.value_or("no reason is known")}}});
    if (job_.remedy == JobRemedy::retry) return offer_resume(p, "retry");
    if (!job_.way_forward.empty()) p.message = with_full_stop(p.message) + " " + job_.way_forward;
    if (job_.remedy == JobRemedy::more_memory) p.next = command_on("job resume --state-bytes-max SIZE", job_.name);
    if (job_.remedy != JobRemedy::skip) return;
    for (const JobInputView& in : job_.inputs)
      if (in.broken_at) p.next = command_to_read(in, *in.broken_at, *in.broken_at + 1);
  }

  /// The oldest unread record is no older than the newest one that the job has read.
  bool is_near_retention(const JobInputView& in) const {
    if (in.lag.value_or(0) == 0) return false;
    for (const service::PartitionView& partition : facts_.cluster.partitions)
      if (partition.topic == in.topic && partition.partition == in.partition && in.position &&
          partition.log_start > in.position)
        return true;
    const auto topic = std::ranges::find(facts_.cluster.topics, in.topic, &service::TopicView::name);
    if (topic == facts_.cluster.topics.end() || topic->retention_ms <= 0 || topic->cleanup_policy == "compact")
      return false;
    return std::min(age(job_.since_ms), in.lag_ms.value_or(INT64_MAX)) > *topic->retention_ms / 4 * 3;
  }

  void add_pause() {
    ProblemView& p = add("job_paused", job_.since_ms);
    offer_resume(p, "resume");
    if (job_.held) p.severity = Severity::warning;  // nobody has asked for so long a pause
    const auto in = std::ranges::find_if(job_.inputs, [this](const JobInputView& i) { return is_near_retention(i); });
    if (in == job_.inputs.end()) return;
    p.severity = Severity::warning;
    p.message += fmt::format(" Retention is reaching the records of `{}` that it has not read.", in->topic);
  }

  /// Flink commits with each checkpoint. Its silence does no harm while no record waits.
  void add_silence_of_flink(const service::JobHandoverView& to) {
    if (to.group.empty()) return;  // the user may not see it
    const auto group = std::ranges::find(facts_.groups.groups, to.group, &service::GroupView::group_id);
    const bool known = group != facts_.groups.groups.end();
    const WallMillis since = known ? group->committed_ms.value_or(to.time_ms) : to.time_ms;
    if (known ? !has_stopped_committing(*group) : age(since) < kFlinkSilentMs) return;
    ProblemView& p = add("job_silent_in_flink", since,
                         {{{"url", to.flink_url}, {"id", to.flink_job}, {"age_ms", age(since)}}});
    p.of_outage = !known;  // its coordinator may be away
  }

  void add_lost_rows() {
    const service::JobTrendsView& t = job_.trends;
    add_left_out_records();
    add_late_versions();
    // A wrong time harms only a job that waits for its watermark.
    if (job_.due_ms || job_.late_rows > 0) add_wrong_times();
    if (t.refused_ms && age(t.refused_ms) <= kRefusedMs)
      add("sink_refusing", std::nullopt, {{{"rows", job_.refused_rows.value_or(0)}}});
  }

  /// Late and unreadable records count together. The rarer of the two is a problem only if it would be one by itself.
  void add_left_out_records() {
    const service::JobTrendsView& t = job_.trends;
    const bool too_many = service::left_out_ratio(t, facts_.cluster.time_ms) > service::kLeftOutRatioMax;
    const auto matters = [&](int64_t rows, int64_t of_rows, bool is_more_common) {
      return too_many && (is_more_common || service::left_out_ratio(rows, of_rows) > service::kLeftOutRatioMax);
    };
    const bool all_late = drops_all_as_late();
    if (all_late || matters(t.late_rows, t.late_of_rows, t.late_rows >= t.skipped_rows)) {
      ProblemView& p = add("job_drops_late", t.late_since_ms,
                           {{{"late", t.late_rows},
                             {"rows", t.late_of_rows},
                             {"watermark", rfc3339(job_.watermark_ms.value_or(0) / 1000 * 1000)}}});
      if (!all_late) p.severity = Severity::warning;
      point_to_left_out_records(p);
    }
    if (matters(t.skipped_rows, t.skipped_of_rows, t.skipped_rows > t.late_rows))
      point_to_left_out_records(
          add("job_skips_records", t.skipped_since_ms, {{{"rows", t.skipped_rows}, {"of", t.skipped_of_rows}}}));
  }

  bool drops_all_as_late() const {
    const service::JobTrendsView& t = job_.trends;
    if (t.late_rows < service::kLeftOutRecordsMin || age(t.late_last_ms) > service::kLateStretchMs) return false;
    // A WHERE takes records away before they can be late, so their share alone does not tell.
    if (!job_.due_ms && stretch_lasts(job_.progress.silent)) return true;
    return t.late_rows * 10 >= t.late_of_rows * 9 && age(t.late_since_ms) - age(t.late_last_ms) >= kAllLateMs &&
           t.input_ms <= t.late_last_ms.value_or(0) + kRecoveredMs;
  }

  /// Names the partitions, and makes the next step show the records.
  void point_to_left_out_records(ProblemView& p) const {
    offer_newest_records(p);
    std::vector<std::string> names;
    for (const JobInputView& in : job_.inputs) {
      if (!in.broken_at || std::ranges::count(names, input_name(in)) > 0) continue;
      if (names.empty()) offer_records_before(p, in, *in.broken_at + 1);
      names.push_back(input_name(in));
    }
    if (job_.left_out_topics.size() == 1) p.next = command_on("consume -o -10 -e", job_.left_out_topics[0]);
    if (names.empty()) return;
    const size_t named = std::min(names.size(), kNamedPartitionsMax);
    std::string list = fmt::format("{}", fmt::join(std::span(names).first(named), ", "));
    if (named < names.size()) list += fmt::format(" and {} more", names.size() - named);
    p.message += fmt::format(" The records are from {}.", list);
    p.values.all.emplace_back("origins", list);
  }

  bool is_in_future(std::optional<WallMillis> watermark_ms) const {
    return -age(watermark_ms) > service::kWatermarkSkewMs;
  }

  /// Each partition's own watermark decides which of its records are late, so one partition in the future is enough.
  /// Only the clock tells that it is: in a backfill, a partition may rightly be far ahead of the others.
  void add_wrong_times() {
    std::vector<const JobInputView*> ahead;
    for (const JobInputView& in : job_.inputs)
      if (is_in_future(in.watermark_ms)) ahead.push_back(&in);
    if (ahead.empty()) return;
    std::ranges::stable_sort(ahead, std::ranges::greater(), &JobInputView::watermark_ms);
    const JobInputView& worst = *ahead[0];
    std::string records, offsets;
    for (const JobInputView* in : std::span(ahead).first(std::min(ahead.size(), kNamedPartitionsMax))) {
      records += (records.empty() ? "" : ", ") + latest_record_of(*in);
      if (in->topic == worst.topic && in->latest_first)
        offsets += fmt::format("{}partition:{},offset:{}", offsets.empty() ? "" : ";", in->partition,
                               in->latest_last.value_or(*in->latest_first) + 1);
    }
    if (ahead.size() > kNamedPartitionsMax) records += fmt::format(" and {} more", ahead.size() - kNamedPartitionsMax);
    ProblemView& p = add("job_watermark_ahead", std::nullopt,
                         {{{"ahead_ms", -age(worst.watermark_ms)}, {"record", records}}});
    if (!is_in_future(job_.watermark_ms) && job_.late_rows.value_or(0) == 0) p.severity = Severity::info;
    if (!worst.latest_first) return;
    p.message += fmt::format(" In 'scan.startup.specific-offsets', that is '{}'.", offsets);
    p.next = command_to_read(worst, *worst.latest_first, worst.latest_last.value_or(*worst.latest_first) + 1);
  }

  void add_stalled_checkpoint() {
    const std::optional<WallMillis> since = job_.progress.checkpoint_stalled_since_ms;
    if (age(since) < kJobPatienceMs) return;
    ProblemView& p = add_as_finding(
        "not_advancing", "Checkpointing of job " + job_.name, since,
        fmt::format("Job {} cannot store its checkpoint. Check the replicas of {} and {}, and their disks.", job_.name,
                    kJobStateTopic, kJobsTopic));
    p.next = command_on("topic describe", kJobStateTopic);
    p.of_outage = true;
  }

  /// Safe mode is a problem of the job's node.
  void add_stop(const service::JobWait& wait, bool in_safe_mode) {
    if (wait.kind == WaitKind::owner_right || (wait.kind == WaitKind::unknown && !in_safe_mode))
      add("job_waiting", job_.since_ms, {{{"what", wait.text}}});
  }

  /// A sink that keeps failing is one problem, also while it works.
  void add_failing_sink() {
    const bool fails = job_.wait && job_.wait->kind == WaitKind::sink;
    const std::optional<WallMillis> since = job_.trends.waiting_since_ms;
    if (const auto series = recurring(job_.progress.sink_outages_ms)) {
      const std::string why = fmt::format("table `{}` again and again: it has failed or stalled {} times in {}.{}",
                                          job_.progress.failed_sink, series->times,
                                          duration_text(age(series->since_ms) / 1000 * 1000),
                                          fails ? " It now waits for " + job_.wait->text : "");
      add("sink_failing", std::nullopt, {{{"why", why}}});
    } else if (fails && (!since || age(since) >= kJobWaitMs)) {
      add("sink_failing", since, {{{"why", job_.wait->text}}});
    }
  }

  /// Whether the job is only doing what takes its time.
  bool is_harmless(WaitKind kind, int64_t for_ms) const {
    // A job without any input must not hold up an upgrade because only a later release knows the kind.
    if (kind == WaitKind::unknown)
      return job_.state == service::JobState::running && job_.rows_in == 0 && job_.lag == 0;
    if (kind == WaitKind::long_step || kind == WaitKind::lookup_retry) return for_ms < kJobPatienceMs;
    return kind == WaitKind::first_record || kind == WaitKind::file_check || kind == WaitKind::table_copy ||
           kind == WaitKind::move;
  }

  void add_wait(const service::JobWait& wait) {
    const std::optional<WallMillis> since = job_.trends.waiting_since_ms;
    if (since && age(since) < kJobWaitMs) return;
    ProblemView& p = add("job_waiting", since, {{{"what", wait.text}}});
    if (is_harmless(wait.kind, age(since))) p.severity = Severity::info;
    if (wait.kind == WaitKind::topic || wait.kind == WaitKind::topics || wait.kind == WaitKind::topic_pattern)
      p.next = "weir topic ls";
  }

  void add_slow_start() {
    const std::optional<WallMillis> since = job_.since_ms > 0 ? job_.since_ms : std::nullopt;
    if (!job_.wait && age(since) > kJobPatienceMs) add("job_starting", since, {{{"age_ms", age(since)}}});
  }

  /// Blames a backlog on the sink or the job's core if either is the limit. A backlog that shrinks is only a note.
  void add_backlog() {
    const service::JobTrendsView& t = job_.trends;
    const std::optional<service::JobLoad>& load = job_.progress.load;
    const Severity severity = load && backlog_shrinks(*load) ? Severity::info : Severity::warning;
    if (load && is_much_work(*load, load->unwritten, load->written)) {
      ProblemView& p = add("sink_slow", std::nullopt,
                           {{{"table", load->output},
                             {"written", load->written},
                             {"span_ms", load->span_ms},
                             {"rows", load->unwritten}}});
      p.severity = severity;
      p.of_outage = true;
      return;
    }
    const bool lags = load ? is_much_work(*load, load->lag, load->read) : job_.state == service::JobState::running;
    const bool saturated = load && lags && 100 * load->busy_ms >= kBusyPercent * load->span_ms;
    const std::string handover = "weir job handover " + shell_word(job_.name) + " --flink URL";
    if (saturated) {
      ProblemView& p = add_as_finding(
          "job_saturated", job_.name, t.lagging_since_ms,
          fmt::format("A job runs on one node. If no node has more CPU time for it, `{}` continues it on a Flink "
                      "cluster.",
                      handover));
      p.severity = severity;
      p.next = handover;
    }
    // Old timestamps do not show that a record has waited.
    const bool stuck = age(t.input_ms) > kJobPatienceMs;
    if (job_.wait || age(t.lagging_since_ms) <= kJobPatienceMs || !(stuck || (lags && job_.lag_ms > kJobPatienceMs)))
      return;
    ProblemView& p = add(
        "job_behind", std::nullopt,
        {{{"age_ms", std::max(job_.lag_ms.value_or(0), age(t.input_ms))}, {"records", job_.lag.value_or(0)}}});
    if (!stuck) p.severity = severity;
    if (saturated) p.next = handover;
    if (load && 2 * load->lookup_ms > load->span_ms) p.message += " It waits for its lookups most of the time.";
  }

  void add_missing_results() {
    const service::JobProgressView& progress = job_.progress;
    const bool is_quiet = age(job_.trends.input_ms) > kJobPatienceMs;
    if (is_quiet && job_.watermark_ms && job_.lag == 0)
      add("job_quiet", job_.trends.input_ms, {{{"age_ms", age(job_.trends.input_ms)}}});
    if (progress.hold && job_.state == service::JobState::running) add_hold(*progress.hold, is_quiet);
    if (stretch_lasts(progress.emptied)) return add_emptied_column();
    if (!stretch_lasts(progress.silent)) return;
    if (!job_.due_ms) return add_silent_filter();
    if (stretch_lasts(progress.standing)) add_standing_time(*job_.due_ms);
  }

  /// Names the partition for which a step waits while others are ahead. It is a note until the step's rows are overdue.
  void add_hold(const service::JobHold& hold, bool is_quiet) {
    if (!hold.others_ms || (hold.watermark_ms && is_in_future(hold.others_ms))) return;
    const auto in = std::ranges::find_if(
        job_.inputs, [&](const JobInputView& i) { return i.topic == hold.topic && i.partition == hold.partition; });
    if (in != job_.inputs.end() && in->idle) return;  // a record of any partition would do
    if (hold.in_transaction) return;                  // `transaction_open` names it, and the job
    const bool in_seconds = looks_like_seconds(hold.watermark_ms.value_or(0)) && !looks_like_seconds(*hold.others_ms);
    const bool is_far_behind = hold.watermark_ms ? *hold.watermark_ms < *hold.others_ms - service::kWatermarkSkewMs &&
                                                       age(hold.watermark_ms) > service::kWatermarkSkewMs
                                                 : age(hold.since_ms) >= kJobWaitMs;
    const bool all_have_stopped = is_quiet && hold.watermark_ms;
    if (all_have_stopped ? *hold.others_ms < hold.due_ms : !is_far_behind && !stretch_lasts(hold.overdue)) return;
    if (hold.lag > 0 && !in_seconds) return;  // the job is reading its records
    const bool has_old_times = in_seconds || (hold.watermark_ms && hold.gets_records);
    ProblemView& p = add(has_old_times ? "job_held_by_old_times" : "job_held_by_partition", hold.since_ms,
                         {{{"partition", fmt::format("{}-{}", hold.topic, hold.partition)},
                           {"since", rfc3339(hold.since_ms / 1000 * 1000)},
                           {"watermark", rfc3339(hold.watermark_ms.value_or(0) / 1000 * 1000)}}});
    const bool is_overdue = *hold.others_ms - kOverdueMs >= hold.due_ms || stretch_lasts(hold.overdue);
    if (all_have_stopped || (!in_seconds && !is_overdue)) p.severity = Severity::info;
    p.next = command_on("topic describe", hold.topic);
    if (has_old_times && in != job_.inputs.end()) offer_records_before(p, *in, in->position);
  }

  /// Some versions always come a little out of order. It is a warning if they keep doing so.
  void add_late_versions() {
    const service::JobProgressView& progress = job_.progress;
    if (progress.late_versions.times == 0) return;
    ProblemView& p = add("job_late_versions", progress.late_versions.since_ms,
                         {{{"topic", progress.late_versions_topic}, {"versions", progress.late_version_count}}});
    if (!stretch_lasts(progress.late_versions)) p.severity = Severity::info;
    offer_newest_records(p, progress.late_versions_topic);
  }

  void add_emptied_column() {
    const service::JobProgressView& progress = job_.progress;
    const std::string why = fmt::format(
        "{} of job {} is now always NULL, although it used to have a value in the records of `{}`. If its field has a "
        "new name or type, correct the sender or the job's table.",
        progress.emptied_column.empty() ? "A nested column" : "The column `" + progress.emptied_column + "`", job_.name,
        progress.emptied_topic);
    const bool silent = stretch_lasts(progress.silent) && !job_.due_ms;
    ProblemView& p = add_as_finding(silent ? "job_without_output" : "not_advancing",
                                    silent ? job_.name : "A column of job " + job_.name, progress.emptied.since_ms,
                                    why);
    if (!silent) p.effect = "results_partial";
    offer_newest_records(p, progress.emptied_topic);
  }

  void add_standing_time(int64_t due_ms) {
    const service::JobProgressView& progress = job_.progress;
    const int64_t at_ms = progress.standing_at_ms, for_ms = progress.standing.span_ms();
    const bool in_seconds = looks_like_seconds(at_ms);
    const char* remedy = "Check the column of the table's WATERMARK, and the sender's clock.";
    if (in_seconds) remedy = "Its times fit seconds that are read as milliseconds; use TO_TIMESTAMP_LTZ(…, 0).";
    ProblemView& p = add_as_finding("job_without_output", job_.name, progress.standing.since_ms,
                                    fmt::format("Its rows wait for the watermark of `{}`, which stands at {}. {}",
                                                progress.standing_topic, rfc3339(at_ms / 1000 * 1000), remedy));
    // Times that are rounded to minutes stand regularly.
    const bool overdue = at_ms > due_ms - for_ms && for_ms > 2 * progress.last_stand_ms;
    if (!in_seconds && !overdue) p.severity = Severity::info;
    offer_newest_records(p, progress.standing_topic);
  }

  void add_silent_filter() {
    const int64_t read = job_.progress.silent_records, before = job_.rows_in.value_or(0) - read;
    ProblemView& p = add_as_finding(
        "job_without_output", job_.name, job_.progress.silent.since_ms,
        fmt::format("None of the last {} records has passed its WHERE, join or deduplication. "
                    "If it should write some, compare the newest records with its columns and conditions.",
                    grouped(read)));
    const double share = static_cast<double>(job_.rows_out.value_or(0)) / static_cast<double>(before + 1);
    // With state, what has passed once may rightly not pass again.
    const bool expected = job_.state_keys.value_or(0) == 0 && share >= kCommonShare &&
                          share * static_cast<double>(std::min(read, before)) >= kMissedRows;
    if (!expected) p.severity = Severity::info;
    offer_newest_records(p);
  }

  const Facts& facts_;
  const JobView& job_;
  ProblemList& out_;
};

}  // namespace

void add_job_problems(const Facts& f, ProblemList& out) {
  if (!f.jobs.current) out.add("jobs_unknown", "jobs", {"/jobs", "weir job ls"}, {{{"node", f.cluster.local_node}}});
  for (const JobView& job : f.jobs.jobs) JobProblems(f, job, out).find();
}

std::vector<ProblemView> diagnose_job(const JobView& job, WallMillis now) {
  Facts facts;
  facts.cluster.time_ms = now;
  ProblemList out;
  JobProblems(facts, job, out).find();
  return out.finish().problems;
}

}  // namespace weir::broker::health
