// Words the verdicts on groups (backlog_watch.h).
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/service/flink_clients.h"
#include "base/text/counts.h"
#include "base/text/duration.h"
#include "base/text/url_text.h"
#include "broker/diagnosis/health/problem_list.h"

namespace weir::broker::health {
namespace {

using service::BacklogCause;
using service::BacklogKind;
constexpr int64_t kFirstCommitMs = 7000;  // clients commit every five seconds by default

/// Finds the problem of one group.
class GroupProblem {
 public:
  GroupProblem(const Facts& facts, const service::GroupView& group, ProblemList& out)
      : facts_(facts), group_(group), out_(out) {
    for (const service::GroupOffsetView& o : group.offsets) {
      if (o.committed || o.log_end <= o.log_start || o.member_id.empty()) continue;
      ++uncommitted_partitions_;
      uncommitted_records_ += *o.log_end - o.log_start.value_or(0);
    }
  }

  void find() {
    if (!group_.backlog) return add_missing_commits();
    const service::BacklogView& b = *group_.backlog;
    if (b.kind == BacklogKind::ahead) return add_impossible_position();
    const auto has_it = [this](const auto& job) { return job.handover && job.handover->group == group_.group_id; };
    const bool of_flink = service::is_of_handover(group_.group_id);
    const bool of_job = of_flink && std::ranges::any_of(facts_.jobs.jobs, has_it);
    if (of_job && (b.kind == BacklogKind::stopped || b.kind == BacklogKind::idle))
      return;  // job_silent_in_flink says so
    const bool is_restless = b.cause == BacklogCause::rejoining || b.cause == BacklogCause::overrunning ||
                             b.cause == BacklogCause::rebalancing;
    ProblemView& p = is_restless                                           ? add_unrest(b)
                     : b.cause == BacklogCause::stuck && !b.places.empty() ? add_standstill(b)
                                                                           : add_backlog(b);
    p.since_ms = b.since_ms;
    p.of_outage = is_lost(facts_.cluster.quorum);
    // Nobody depends on what a failed handover has left, or on the group that a console consumer makes up for a run.
    if ((of_flink && !of_job) || group_.group_id.starts_with("console-consumer-")) p.severity = Severity::info;
  }

 private:
  ProblemView& add(std::string_view kind, service::NamedValues values) {
    const std::string& id = group_.group_id;
    ProblemView& p = out_.add(kind, id, {"/groups/" + url_encoded(id), command_on("group describe", id)},
                              std::move(values));
    p.about.group = id;
    return p;
  }

  void add_missing_commits() {
    const bool had_time = facts_.cluster.time_ms - group_.rebalance_ms.value_or(0) > kFirstCommitMs;
    if (uncommitted_records_ > 0 && group_.committed_ms && had_time)
      add("group_uncommitted",
          {{{"group", group_.group_id}, {"n", uncommitted_partitions_}, {"records", uncommitted_records_}}});
  }

  void add_impossible_position() {
    const auto o = std::ranges::max_element(group_.offsets, {}, [](const auto& at) {
      return at.log_end && at.committed > at.log_end ? *at.committed - *at.log_end : 0;
    });
    if (o == group_.offsets.end() || !o->log_end || o->committed <= o->log_end) return;
    ProblemView& p = add("group_ahead", {{{"group", group_.group_id},
                                          {"committed", *o->committed},
                                          {"partition", fmt::format("{}-{}", o->topic, o->partition)},
                                          {"end", *o->log_end}}});
    p.next = command_on(fmt::format("group reset --topic={} -p {} --to-earliest --dry-run", o->topic, o->partition),
                        group_.group_id);
  }

  /// How the last member went, as far as the coordinator knows.
  std::string departure(bool has_hung) const {
    if (!group_.departure) return "";
    const service::DepartureView& gone = *group_.departure;
    if (gone.timed_out) return " The last one timed out: it sent no heartbeats, or did not rejoin in time.";
    std::string text = gone.reason.empty() ? "" : fmt::format(" Most recently, {}.", gone.reason);
    if (has_hung)
      text += fmt::format(" It had not got through its records within max.poll.interval.ms ({}).",
                          duration_text(gone.poll_interval_ms));
    return text;
  }

  ProblemView& add_unrest(const service::BacklogView& b) {
    const bool overruns = b.cause == BacklogCause::overrunning;
    const std::string why = b.cause == BacklogCause::rebalancing
                                ? fmt::format(
                                      "a rebalance has lasted {}. It waits for a member: see the consumers' logs.",
                                      duration_text(b.age_ms / 1000 * 1000))
                                : fmt::format("its members keep leaving and rejoining, {} so far.{} {}",
                                              count_text(b.times, "time"), departure(overruns),
                                              overruns ? "Raise that setting, or lower max.poll.records."
                                                       : "See the consumers' logs.");
    return add("group_rebalancing", {{{"group", group_.group_id}, {"why", why}}});
  }

  /// It names only the partitions of one topic, because a user needs the right to see that topic.
  static std::string partitions_of(const service::BacklogView& b, bool with_offsets) {
    std::string text;
    int64_t named = 0;
    for (const service::BacklogView::Place& at : b.places) {
      if (at.topic != b.places[0].topic || named == 5) continue;
      text += named++ > 0 ? ", " : "";
      text += with_offsets ? fmt::format("offset {} of ", at.offset) : "";
      text += fmt::format("{}-{}", at.topic, at.partition);
    }
    return named < b.partitions ? text + " and " + count_text(b.partitions - named, "more partition") : text;
  }

  ProblemView& add_standstill(const service::BacklogView& b) {
    const service::BacklogView::Place& at = b.places[0];
    const auto fetches_ahead = [&](const service::GroupOffsetView& o) {
      return o.topic == at.topic && o.partition == at.partition && o.fetched > at.offset;
    };
    const bool rebalances = group_.state.ends_with("Rebalance");
    const std::string why = fmt::format(
        "{}, with {} waiting. {} See the consumer's log.", partitions_of(b, true), count_text(b.records, "record"),
        rebalances    ? "A rebalance is waiting for a member."
        : b.times > 0 ? "Its consumer keeps going back to earlier records, and does not get past that one."
        : std::ranges::any_of(group_.offsets, fetches_ahead) ? "Later records were fetched, but not committed."
                                                             : "Its consumer does not get past that record.");
    ProblemView& p = add("group_stuck", {{{"name", group_.group_id}, {"why", why}, {"n", b.partitions}}});
    p.about.topic = at.topic;
    if (!rebalances) p.next = command_on(fmt::format("consume -p {} -o {} -n 1", at.partition, at.offset), at.topic);
    return p;
  }

  ProblemView& add_backlog(const service::BacklogView& b) {
    const int64_t records = std::max(b.records, group_.lag.value_or(0));
    ProblemView& p = add("group_" + std::string(name_of(b.kind)),
                         {{{"group", group_.group_id},
                           {"age_ms", b.age_ms},
                           {"records", records > 0 ? records : uncommitted_records_},
                           {"uncommitted", uncommitted_records_}}});
    if (b.cause == BacklogCause::unread && !b.places.empty())
      p.message += fmt::format(" Nobody reads {}: assign all partitions, or restart the consumers.",
                               partitions_of(b, false));
    if (b.cause == BacklogCause::timed_out || b.cause == BacklogCause::hung)
      p.message += departure(b.cause == BacklogCause::hung);
    if (b.cause == BacklogCause::retention) p.message += " Retention is about to delete the oldest.";
    if (b.kind == BacklogKind::stopped)
      p.message +=
          " Start its consumers. Only if nobody needs these records, delete the group, which loses its offsets.";
    if (std::ranges::any_of(group_.offsets, [](const service::GroupOffsetView& o) { return !o.log_end; }))
      p.message += " More may wait in partitions whose leader is missing.";
    return p;
  }

  const Facts& facts_;
  const service::GroupView& group_;
  ProblemList& out_;
  int64_t uncommitted_partitions_ = 0, uncommitted_records_ = 0;  // that members read without a commit
};

}  // namespace

void add_group_problems(const Facts& f, ProblemList& out) {
  for (const service::GroupView& group : f.groups.groups) GroupProblem(f, group, out).find();
}

}  // namespace weir::broker::health
