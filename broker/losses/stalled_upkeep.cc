#include "broker/losses/stalled_upkeep.h"

#include <fmt/format.h>

#include "broker/group/group_coordinator.h"
#include "broker/share/share_coordinator.h"
#include "broker/txn/txn_coordinator.h"

namespace weir::broker {
namespace {

constexpr Duration kLoadStalledAfter = 20s;
constexpr Duration kCompactionRetriedWithin = 300s;  // otherwise nothing is left to compact

}  // namespace

std::vector<service::Finding> StalledUpkeep::look() {
  std::vector<service::Finding> out;
  const MonoTime now = node_.runtime.now();
  const auto before = std::exchange(loads_, {});
  const auto add_loads = [&](const char* topic, const auto& partitions, const char* clients) {
    bool named = false;
    for (const auto& [partition, led] : partitions.all()) {
      if (led->loaded()) continue;
      const TopicPartition tp{topic, partition};
      const auto known = before.find(tp);
      const bool stands = known != before.end() && known->second.offset == led->load_offset();
      const Load load = loads_[tp] = stands ? known->second : Load{led->load_offset(), now};
      if (now - load.since < kLoadStalledAfter || std::exchange(named, true)) continue;
      out.push_back({.kind = "not_advancing",
                     .subject = fmt::format("Loading of {}", topic),
                     .detail = fmt::format("Node {} cannot load partition {} beyond offset {}, so its {} wait. Start "
                                           "the nodes of its other replicas, and look for damage in this node's log.",
                                           node_.node_id(), partition, load.offset, clients),
                     .severity = service::Severity::critical,
                     .next = fmt::format("weir topic describe {}", topic),
                     .of_outage = true});
    }
  };
  add_loads(kOffsetsTopic, node_.groups.led(), "groups");
  add_loads(kTransactionsTopic, node_.transactions.led(), "transactional producers");
  add_loads(kShareStateTopic, node_.share_states.led(), "share groups");
  add_compactions(out);
  return out;
}

void StalledUpkeep::add_compactions(std::vector<service::Finding>& out) const {
  for (const auto& [tp, failure] : node_.logs.compaction_failures()) {
    // A full disk and damage are problems of their own, and may be over before the next pass.
    const bool explained = failure.code == ErrorCode::no_space || failure.code == ErrorCode::corrupt_message;
    if ((explained && failure.passes == 1) || node_.runtime.now() > failure.retry_at + kCompactionRetriedWithin)
      continue;
    out.push_back(
        {.kind = "not_advancing",
         .subject = "Compaction of " + tp.to_string(),
         .detail = fmt::format("It fails on node {}: {}. Check that node's disk; it tries again every ten minutes.",
                               node_.node_id(), failure.why),
         .count = failure.passes,
         .about = {.topic = tp.topic}});
  }
}

}  // namespace weir::broker
