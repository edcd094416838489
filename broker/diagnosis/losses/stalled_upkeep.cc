#include "broker/diagnosis/losses/stalled_upkeep.h"

#include <algorithm>
#include <limits>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/cluster/wrong_times.h"
#include "base/service/first_findings.h"
#include "base/text/counts.h"
#include "base/text/duration.h"
#include "base/text/time_text.h"
#include "broker/coordinators/group/group_coordinator.h"
#include "broker/coordinators/share_state/share_coordinator.h"
#include "broker/coordinators/txn/txn_coordinator.h"

namespace weir::broker {
namespace {

constexpr Duration kLoadStalledAfter = 20s;
constexpr Duration kCompactionRetriedWithin = 300s;  // otherwise nothing is left to compact
constexpr int64_t kStalledLogsNamed = 10;            // for each cause

}  // namespace

std::vector<service::Finding> StalledUpkeep::look() {
  std::vector<service::Finding> out;
  const MonoTime now = node_.runtime.now();
  const auto before = std::exchange(loads_, {});
  const auto add_loads = [&](const char* topic, const auto& partitions, const char* clients) {
    std::vector<std::pair<PartitionId, Offset>> stalled;
    for (const auto& [partition, led] : partitions.all()) {
      if (led->loaded()) continue;
      const TopicPartition tp{topic, partition};
      const auto known = before.find(tp);
      const bool stands = known != before.end() && known->second.offset == led->load_offset();
      const Load load = loads_[tp] = stands ? known->second : Load{led->load_offset(), now};
      if (now - load.since >= kLoadStalledAfter) stalled.emplace_back(partition, load.offset);
    }
    const auto finding_of = [&](const auto& load) -> service::Finding {
      return {
          .kind = "not_advancing",
          .subject = fmt::format("Loading of {}", topic),
          .detail = fmt::format("Node {} cannot load {}-{} beyond offset {}, so its {} wait. Start the nodes of its "
                                "other replicas, and look for damage in this node's log.",
                                node_.node_id(), topic, load.first, load.second, clients),
          .severity = service::Severity::critical,
          .next = fmt::format("weir topic describe {}", topic),
          .of_outage = true,
          .effect = "requests_fail"};
    };
    service::add_first_findings(stalled, kStalledLogsNamed, finding_of, out);
  };
  add_loads(kOffsetsTopic, node_.groups.led(), "groups");
  add_loads(kTransactionsTopic, node_.transactions.led(), "transactional producers");
  add_loads(kShareStateTopic, node_.share_states.led(), "share groups");
  add_compactions(out);
  add_late_compactions(out);
  add_retentions(out);
  add_early_expiries(out);
  return out;
}

void StalledUpkeep::add_compactions(std::vector<service::Finding>& out) const {
  for (const auto& [tp, failure] : node_.logs.compaction_failures()) {
    // A full disk and damage are problems of their own, and may be over before the next pass.
    const bool explained = failure.code == ErrorCode::no_space || failure.code == ErrorCode::corrupt_message;
    if ((explained && failure.passes == 1) || node_.runtime.now() > failure.retry_at + kCompactionRetriedWithin)
      continue;
    out.push_back({.kind = "not_advancing",
                   .subject = "Compaction of " + tp.to_string(),
                   .detail = fmt::format(
                       "Node {} cannot compact {}: {}. Check that node's disk; it tries again every ten minutes.",
                       node_.node_id(), tp.to_string(), failure.why),
                   .about = {.topic = tp.topic}});
  }
}

void StalledUpkeep::add_late_compactions(std::vector<service::Finding>& out) const {
  const auto all = node_.logs.late_compactions();
  const double rate = node_.config.log_cleaner_io_max_bytes_per_second;
  const char* remedy = rate > 0 && rate < std::numeric_limits<double>::max()
                           ? "Raise log.cleaner.io.max.bytes.per.second, and restart that node."
                           : "Raise min.cleanable.dirty.ratio or max.compaction.lag.ms of the busiest compacted "
                             "topics, or move some of their partitions to other nodes.";
  const auto finding_of = [&](const auto& entry) -> service::Finding {
    const auto& [tp, late] = entry;
    return {.kind = "not_advancing",
            .subject = "Compaction of " + tp.topic,
            .detail = fmt::format(
                "Node {} does not keep up with the compaction of {}. That partition has been {} for {}. {}",
                node_.node_id(), tp.to_string(), late.overdue ? "past its max.compaction.lag.ms" : "due",
                duration_text(late.due_for / 10s * 10'000), remedy),
            .about = {.topic = tp.topic},
            .next = fmt::format("weir config describe topic {} --all", tp.topic),
            .of_outage = true};
  };
  service::add_first_findings(all, kStalledLogsNamed, finding_of, out);
}

void StalledUpkeep::add_retentions(std::vector<service::Finding>& out) const {
  constexpr int64_t kMinuteMs = 60'000, kDayMs = 86'400'000;
  auto all = node_.logs.blocked_retentions();
  std::erase_if(all, [&](const auto& entry) {
    const replication::Partition* partition = node_.replicas.find(entry.first);
    return !partition || !partition->leads();
  });
  const auto finding_of = [&](const auto& entry) -> service::Finding {
    const auto& [tp, blocked] = entry;
    const int64_t ahead_ms = std::max(blocked.timestamp - node_.runtime.wall_now(), kMinuteMs);
    return {.kind = "not_advancing",
            .subject = "Retention of " + tp.to_string(),
            .detail = fmt::format("Retention deletes nothing from {}, because a record in its oldest segment has a "
                                  "timestamp {} in the future. The records before offset {} were written more than "
                                  "retention.ms ago, and the next step deletes them for good. A lower "
                                  "message.timestamp.after.max.ms makes the topic refuse such records.",
                                  tp.to_string(),
                                  duration_text(ahead_ms - ahead_ms % (ahead_ms > kDayMs ? kDayMs : kMinuteMs)),
                                  blocked.due_below),
            .about = {.topic = tp.topic},
            .next = fmt::format("weir topic truncate {} --partition {} --before-offset {}", tp.topic, tp.partition,
                                blocked.due_below)};
  };
  service::add_first_findings(all, kStalledLogsNamed, finding_of, out);
}

void StalledUpkeep::add_early_expiries(std::vector<service::Finding>& out) const {
  std::map<std::string, log::EarlyExpiry> by_topic;
  for (const auto& [tp, early] : node_.logs.early_expiries()) {
    if (is_own_topic(tp.topic)) continue;
    log::EarlyExpiry& sum = by_topic[tp.topic];
    sum.records += early.records;
    if (!looks_like_seconds(sum.timestamp)) sum.timestamp = early.timestamp;
  }
  const auto finding_of = [&](const auto& entry) -> service::Finding {
    const auto& [topic, early] = entry;
    const bool in_seconds = looks_like_seconds(early.timestamp);
    const char* remedy = in_seconds ? "The producer seems to write seconds for milliseconds. Correct it"
                                    : "To keep such records, raise the topic's retention.ms";
    return {
        .kind = "topic_expires_records",
        .subject = topic,
        .detail = fmt::format("Node {} has deleted {} of them, with timestamps such as {}. {}, or set "
                              "message.timestamp.type=LogAppendTime on the topic.",
                              node_.node_id(), grouped(early.records), rfc3339(early.timestamp / 1000 * 1000), remedy),
        .severity = in_seconds ? service::Severity::warning : service::Severity::info,
        .count = early.records,
        .about = {.topic = topic},
        .next = fmt::format("weir config describe topic {} --all", topic)};
  };
  service::add_first_findings(by_topic, kStalledLogsNamed, finding_of, out);
}

}  // namespace weir::broker
