#include "processor/host/homes/job_placer.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/text/diag.h"
#include "processor/job/savepoints/state_meaning.h"

namespace weir::processor::host {
namespace {

constexpr Duration kTopicWait = std::chrono::seconds(5), kSafeModeHolds = std::chrono::seconds(5);
constexpr int64_t kSafeModeSkewMs = 60'000;
constexpr int64_t kBalancedStateBytesMax = 64 << 20;
constexpr int64_t kMovesAtOnce = 8;

}  // namespace

void JobPlacer::on_resigned() {
  term_.renew();
  pending_.clear();
  last_leaders_.clear();
  last_up_ = 0;
}

void JobPlacer::on_safe_mode(const std::string& node, WallMillis said_ms) {
  if (said_ms > node_.runtime.wall_now() - kSafeModeSkewMs) safe_until_[node] = node_.runtime.now() + kSafeModeHolds;
}

JobSpread::Leaders JobPlacer::leaders() const {
  JobSpread::Leaders out;
  const size_t homes = node_.topic(kJobStateTopic).value_or(service::Topic()).partitions;
  for (HomeId home = kMainHome; std::cmp_less(home, homes); ++home) {
    const BrokerId leader = node_.leader(partition_of_home(home));
    if (leader != kNoBroker && !safe_until_.contains(std::to_string(leader))) out[home] = leader;
  }
  return out;
}

JobSpread JobPlacer::spread() const {
  JobSpread out(leaders());
  for (const auto& [name, job] : table_.jobs()) {
    const auto pending = pending_.find(job.definition.id);
    const auto placement = pending == pending_.end() ? table_.placement(job.definition) : pending->second.placement;
    if (placement && !job.definition.has_ended(table_.status(name))) out.add(placement->home);
  }
  return out;
}

void JobPlacer::create_topic() {
  if (topic_asked_ && node_.runtime.now() < *topic_asked_ + kCalm) return;
  topic_asked_ = node_.runtime.now();
  node_.ensure_topic(kJobStateTopic, [](ErrorCode code) {
    if (code != ErrorCode::none)
      WEIR_WARN("jobs stay on one node until {} is created: {}", kJobStateTopic, Error(code).message());
  });
}

/// A node that is away would lead none of the topic's partitions, so then its creation is left to balance().
bool JobPlacer::awaits_topic() {
  const service::BrokerCount brokers = node_.brokers();
  if (node_.topic(kJobStateTopic) || brokers.up < std::max<size_t>(2, brokers.registered)) return false;
  create_topic();
  return node_.runtime.now() < *topic_asked_ + kTopicWait;
}

void JobPlacer::look() {
  if (!log_.leads()) return;
  const auto& stored = table_.placements();
  std::erase_if(pending_, [&](const auto& written) {
    const auto found = stored.find(written.first);
    return found == stored.end() ? !written.second.placement : written.second.placement == found->second;
  });
  std::set<std::string_view> ids;
  std::optional<JobSpread> counts;
  for (const auto& [name, job] : table_.jobs()) {
    const std::string& id = job.definition.id;
    ids.insert(id);
    if (pending_.contains(id)) continue;
    if (const auto now = table_.placement(job.definition)) {
      advance(id, *now);
    } else if (main_.has_state(id)) {
      write(id, JobPlacement());
    } else if (!awaits_topic()) {
      if (!counts) counts = spread();
      const HomeId home = counts->emptiest().value_or(kMainHome);
      counts->add(home);
      write(id, JobPlacement{home});
    }
  }
  for (const auto& [id, placement] : stored)
    if (!ids.contains(id) && !pending_.contains(id)) write(id, std::nullopt);
}

void JobPlacer::advance(const std::string& job_id, const JobPlacement& now) {
  if (table_.move(job_id, JobMove::kArrived))
    return write(job_id, JobPlacement{now.home, std::nullopt, now.number, now.pinned});
  const JobMove* move = table_.move(job_id, JobMove::kWanted);
  if (!move || node_.leader(partition_of_home(move->home)) == kNoBroker) return;
  const auto from = move->home == now.home ? std::nullopt : std::optional(now.home);
  write(job_id, JobPlacement{move->home, from, move->number, move->pinned});
}

/// A write that has failed may still be in the log, so nothing else is decided for the job until it is replayed.
void JobPlacer::write(const std::string& job_id, const std::optional<JobPlacement>& placement) {
  if (!log_.leads()) return;
  pending_[job_id] = {placement};
  log_.write({record_of(job_id, placement)}, term_.guard([this, job_id](const Status& written) {
    if (const auto pending = pending_.find(job_id); !written && pending != pending_.end())
      pending->second.failed = true;
  }));
}

void JobPlacer::tick() {
  const MonoTime now = node_.runtime.now();
  std::erase_if(safe_until_, [now](const auto& node) { return node.second <= now; });
  if (!log_.leads()) return;
  for (const auto& [id, pending] : std::map(pending_))
    if (pending.failed) write(id, pending.placement);
  const size_t up = node_.brokers().up;
  if (JobSpread::Leaders present = leaders(); present != last_leaders_ || up != last_up_) {
    last_leaders_ = std::move(present);
    last_up_ = up;
    calm_since_ = now;
  }
  if (up > 1 && now >= calm_since_ + kCalm && pending_.empty()) balance();
}

/// Whether a move would go unnoticed. A job's files would be split between the nodes.
bool JobPlacer::may_move(const JobDefinition& job) const {
  const auto placed = table_.placements().find(job.id);
  if (placed == table_.placements().end() || placed->second.pinned || placed->second.from) return false;
  const JobStatus& status = table_.status(job.name);
  if (!job.owns(status) || status.state != JobState::running || status.catching_up ||
      status.state_bytes > kBalancedStateBytesMax)
    return false;
  const Result<ScriptPtr>* script = scripts_.find(job.name);
  return script && *script && !uses_rocksdb(*(**script)->job) && !(**script)->writes_files;
}

void JobPlacer::balance() {
  if (!node_.topic(kJobStateTopic)) {
    if (!table_.placements().empty()) create_topic();
    return;
  }
  JobSpread counts = spread();
  if (std::ranges::none_of(last_leaders_, [&](const auto& led) { return counts.surplus(led.first) > 0; })) return;
  std::map<HomeId, std::vector<const JobDefinition*>> movable;
  for (const auto& [name, job] : table_.jobs())
    if (may_move(job.definition)) movable[table_.placement(job.definition)->home].push_back(&job.definition);
  int64_t moves = std::ranges::count_if(table_.placements(),
                                        [](const auto& placed) { return placed.second.from.has_value(); });
  for (; moves < kMovesAtOnce && !movable.empty(); ++moves) {
    const auto fullest = std::ranges::max_element(
        movable, {}, [&](const auto& home) { return std::pair(counts.surplus(home.first), home.second.size()); });
    const HomeId from = fullest->first;
    if (counts.surplus(from) == 0) return;
    const HomeId to = *counts.emptiest();
    const JobDefinition& job = *fullest->second.back();
    fullest->second.pop_back();
    if (fullest->second.empty()) movable.erase(fullest);
    counts.add(from, -1);
    counts.add(to);
    WEIR_INFO("job {} moves to node {}, which has fewer jobs", job.name, node_.leader(partition_of_home(to)));
    write(job.id, JobPlacement{to, from, table_.placement(job)->number + 1});
  }
}

Result<JobMove> JobPlacer::plan_move(const JobDefinition& job, std::optional<BrokerId> node) const {
  const auto now = table_.placement(job);
  if (!now || now->from)
    return Error(ErrorCode::already_exists, "job",
                 "job " + job.name + " is on its way to a node; try again when it runs");
  JobSpread counts = spread();
  const bool fits = counts.surplus(now->home) == 0;
  if (!job.has_ended(table_.status(job.name))) counts.add(now->home, -1);
  const std::optional<HomeId> home = counts.emptiest(node);
  if (!home) {
    std::string why = fmt::format("no node can take the job: none outside safe mode leads a partition of {}",
                                  kJobStateTopic);
    if (node && safe_until_.contains(std::to_string(*node))) {
      why = fmt::format("node {} cannot take the job: it is in safe mode", *node);
    } else if (node) {
      why = fmt::format(
          "node {} cannot take the job: it leads no partition of {}. It must be up and not drained. If it has just "
          "returned, try again later; if it is new, run `weir balance`",
          *node, kJobStateTopic);
    }
    return Error(ErrorCode::invalid_argument, "job", why);
  }
  const JobSpread::Leaders led = leaders();
  const bool stays = now->home != kMainHome && led.contains(now->home) && (node ? led.at(now->home) == *node : fits);
  return JobMove{.number = now->number + 1, .home = stays ? now->home : *home, .pinned = node.has_value()};
}

}  // namespace weir::processor::host
