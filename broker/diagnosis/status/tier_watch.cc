#include "broker/diagnosis/status/tier_watch.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/cluster/version_levels.h"
#include "base/service/first_findings.h"
#include "broker/diagnosis/health/problem_list.h"
#include "broker/diagnosis/health/resource_trends.h"
#include "replication/metadata/weir_version.h"

namespace weir::broker {
namespace {

constexpr Duration kUnprovenStoreAfter = 2s, kFailingStoreAfter = 10s, kTierAwaitedAfter = 10s;
constexpr Duration kUploadOverdueAfter = 30s;
/// When uploads have passed the records that were overdue, the next ones need this long to be overdue.
constexpr Duration kBacklogEndsAfter = kUploadOverdueAfter + 5s;
constexpr int64_t kDiskFullSoonMs = 86'400'000, kWaitingTopicsNamed = 10;

WallMillis wall_time_of(const TierFacts& f, MonoTime time) { return f.wall_now - (f.now - time) / 1ms; }

/// Whether each kind of call has worked since this node started.
bool is_store_proven(const TierFacts& f) {
  return std::ranges::count(f.image.store.readers, f.self) > 0 &&
         std::ranges::all_of(f.status.counts, [](const auto& calls) { return calls.requests > calls.errors; });
}

std::string why_tier_waits(const replication::MetadataImage& image) {
  if (image.store.id.is_zero()) return "The cluster has not written its marker to the store yet.";
  const std::vector<BrokerId> nodes = image.brokers_without_store();
  if (nodes.empty()) return "Its leader cannot reach the store or the controller.";
  return fmt::format(
      "The store's marker has not been read by {}. Give all nodes the same weir.remote.storage, and share it if it is "
      "a folder.",
      health::nodes_text({nodes.begin(), nodes.end()}));
}

}  // namespace

std::vector<service::Finding> TierWatch::look(const TierFacts& f) {
  std::vector<service::Finding> out;
  if (!f.image.broker(f.self)) return out;  // a node that is only a controller needs no store
  add_store(f, out);
  add_backlog(f, out);
  add_waiting(f, out);
  if (const auto& strangers = f.status.strangers; !strangers.empty())
    out.push_back({.kind = "store_shared",
                   .subject = std::to_string(f.self),
                   .detail = fmt::format("One is {}, of {}.", strangers[0].object, strangers[0].tp.to_string()),
                   .severity = service::Severity::critical,
                   .next = fmt::format("weir config describe broker {}", f.self)});
  return out;
}

void TierWatch::add_store(const TierFacts& f, std::vector<service::Finding>& out) {
  const uint64_t read_errors = f.status.counts[static_cast<size_t>(replication::StoreCall::get)].errors;
  if (std::exchange(read_errors_, read_errors) != read_errors) read_failed_at_ = f.now;
  const auto& trouble = f.status.trouble;
  if (!trouble) return;
  const std::string self = std::to_string(f.self);
  if (f.status.place.empty()) {
    out.push_back({.kind = "store_not_set", .subject = self, .next = "weir config describe broker " + self});
    return;
  }
  if (f.now - trouble->since < (is_store_proven(f) ? kFailingStoreAfter : kUnprovenStoreAfter)) return;
  const bool holds_records = std::ranges::any_of(
      f.image.tiers, [](const auto& tier) { return tier.second->start < tier.second->end; });
  out.push_back({.kind = "store_failing",
                 .subject = self,
                 .detail = trouble->why,
                 .since_ms = wall_time_of(f, trouble->since) / 1000 * 1000,
                 .effect = holds_records && read_failed_at_ >= trouble->since ? "unreadable"
                           : f.image.tiers.empty()                            ? "features_wait"
                                                                              : ""});
}

void TierWatch::add_backlog(const TierFacts& f, std::vector<service::Finding>& out) {
  using Behind = replication::TierStatus::Behind;
  const std::vector<Behind>& behind = f.status.behind;
  if (behind.empty()) {
    backlog_.reset();
    return;
  }
  uint64_t bytes = 0;
  for (const Behind& one : behind) bytes += one.copy_lag_bytes;
  const Behind& oldest = *std::ranges::min_element(behind, {}, &Behind::since);
  if (f.now - oldest.since >= kUploadOverdueAfter) {
    if (!backlog_) backlog_ = Backlog{.since = oldest.since, .first_bytes = bytes};
    backlog_->last_overdue = f.now;
  } else if (backlog_ && f.now - backlog_->last_overdue > kBacklogEndsAfter) {
    backlog_.reset();
  }
  if (!backlog_) return;
  const bool store_fails = f.status.trouble.has_value();
  const bool is_stuck = store_fails || !oldest.why.empty();
  const std::string cause = store_fails ? "The store fails."
                            : is_stuck  ? fmt::format("The upload of {} fails: {}.", oldest.tp.to_string(), oldest.why)
                                        : "If that does not shrink, check the speed of the store and "
                                          "remote.log.manager.copy.max.bytes.per.second.";
  const bool grows = is_stuck || bytes > backlog_->first_bytes;
  const std::string left = grows && f.disk_left_ms ? health::rough_time_left(*f.disk_left_ms) : "";
  const bool fills_disk = grows && f.disk_left_ms.value_or(INT64_MAX) < kDiskFullSoonMs;
  out.push_back(
      {.kind = "uploads_behind",
       .subject = std::to_string(f.self),
       .detail = fmt::format("Up to {} MiB wait on its disk{}. {}", grouped(static_cast<int64_t>(bytes >> 20) + 1),
                             !left.empty() ? ", which will be full in about " + left
                             : fills_disk  ? ", which is about to be full"
                                           : "",
                             cause),
       .severity = grows ? service::Severity::warning : service::Severity::info,
       .since_ms = wall_time_of(f, backlog_->since) / 1000 * 1000,
       .next = health::command_on("topic describe", oldest.tp.topic),
       .of_outage = store_fails,
       .effect = fills_disk ? "running_out" : ""});
}

void TierWatch::add_waiting(const TierFacts& f, std::vector<service::Finding>& out) {
  const auto before = std::exchange(waiting_since_, {});
  std::vector<std::string> overdue;
  for (const TopicPartition& tp : f.status.unborn) {
    const MonoTime since = before.contains(tp.topic) ? before.at(tp.topic) : f.now;
    if (waiting_since_.emplace(tp.topic, since).second && f.now - since >= kTierAwaitedAfter)
      overdue.push_back(tp.topic);
  }
  const auto finding_of = [&](const std::string& topic) -> service::Finding {
    return {.kind = "topic_awaits_tier",
            .subject = topic,
            .detail = why_tier_waits(f.image),
            .severity = service::Severity::warning,
            .about = {.topic = topic},
            .of_outage = true};
  };
  service::add_first_findings(overdue, kWaitingTopicsNamed, finding_of, out);
}

}  // namespace weir::broker
