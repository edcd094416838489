#include "replication/tier/tiers.h"

#include <algorithm>

#include "replication/tier/led_tier.h"
#include "replication/tier/store_watch.h"

namespace weir::replication {
namespace {

constexpr Duration kFirstRoundAfter = 30s;
constexpr Duration kChangeTiersTimeout = 5s;
constexpr size_t kTierChangesMax = 2000;  // in one request

TierKey key_of(const Partition& partition) { return {partition.topic_id(), partition.tp().partition}; }

}  // namespace

Tiers::Tiers(io::Runtime& runtime, log::LogSet& logs, TiersOptions options)
    : options_(std::move(options)),
      env_(std::make_unique<TierEnv>(runtime, logs, options_.store, options_.limits)),
      next_round_(runtime.now() + std::min(options_.retention_interval, kFirstRoundAfter)) {}

Tiers::~Tiers() { CHECK(led_.empty(), "the replicas go first", led_.size()); }

void Tiers::attach(ReplicaManager& replicas) {
  replicas_ = &replicas;
  watch_ = std::make_unique<StoreWatch>(*env_, replicas.node_id(), [this] {
    has_news_ = true;
    propose_soon();
  });
}

std::unique_ptr<TierSource> Tiers::lead(Replica& replica, bool is_new) {
  const TierKey key = key_of(replica);
  const auto propose = [this, key] {
    proposing_.insert(key);
    propose_soon();
  };
  auto led = std::make_unique<LedTier>(*env_, replica, is_new,
                                       LedTier::Hooks{propose, [this, key] { led_.erase(key); }});
  CHECK(led_.emplace(key, led.get()).second, "a tier is led once", key.second);
  return led;
}

bool Tiers::is_in_use() const { return options_.store || !replicas_->image()->tiers.empty(); }

void Tiers::stop() { env_->is_stopping = true; }

void Tiers::set_memory(size_t bytes) {
  const TierLimits& limits = env_->limits;
  if (limits.memory_bytes > 0) bytes = limits.memory_bytes;
  env_->uploads.set_limit(bytes / 2);
  env_->trailers.set_limit(bytes / 16);
  env_->chunks.line().set_limit(bytes / 2 - bytes / 16);
  env_->object_bytes = std::clamp(bytes / 4, limits.chunk_bytes, limits.object_bytes);
}

size_t Tiers::memory_used() const { return env_->uploads.used() + env_->trailers.used() + env_->chunks.line().used(); }

void Tiers::tick(const Conditions& conditions) {
  env_->uploads.throttle().set_rate(conditions.copy_rate);
  env_->chunks.line().throttle().set_rate(conditions.fetch_rate);
  env_->chunks.tick();
  watch_->tick(*replicas_->image(), conditions.delete_delay);
  const MonoTime now = env_->runtime.now();
  const bool is_round = now >= next_round_ || conditions.hurries_retention || env_->logs.is_nearly_full();
  const uint64_t seen = std::exchange(changes_seen_, replicas_->changes());
  if (is_round) {
    next_round_ = now + options_.retention_interval;
    for (Partition* partition : replicas_->all()) visit(static_cast<Replica&>(*partition), true);
  } else {
    replicas_->changed_since(seen, [this](Partition& partition) { visit(static_cast<Replica&>(partition), false); });
  }
  for (const auto& [key, led] : led_) led->tick();
  std::erase_if(unborn_, [this](const TierKey& key) { return !awaiting_tier(key); });
}

void Tiers::visit(Replica& replica, bool applies_retention) {
  if (!replica.may_have_tier()) return;
  if (const auto led = led_.find(key_of(replica)); led != led_.end()) {
    led->second->trim_log();
    if (applies_retention) led->second->apply_retention();
  } else if (replica.leads()) {
    unborn_.insert(key_of(replica));
  } else if (replica.tier()) {
    // Outside the ISR, its log may have records that the tier lacks, at the same offsets.
    trim_replica(*env_, replica, replica.follows() && replica.in_sync() ? replica.tier()->end : 0);
  }
}

Replica* Tiers::awaiting_tier(const TierKey& key) const {
  auto* replica = static_cast<Replica*>(replicas_->find(key.first, key.second));
  return replica && replica->leads() && !replica->tier() && replica->tier_settings().is_wanted ? replica : nullptr;
}

void Tiers::propose_soon() {
  if (is_asking_ || std::exchange(is_planned_, true)) return;
  env_->runtime.defer(lifetime_.guard([this] {
    is_planned_ = false;
    propose();
  }));
}

void Tiers::propose() {
  const MetadataImage& image = *replicas_->image();
  wire::WeirTiersRequest request;
  while (!proposing_.empty() && request.changes.size() < kTierChangesMax) {
    const auto led = led_.find(proposing_.extract(proposing_.begin()).value());
    if (const auto change = led != led_.end() ? led->second->take_proposal() : std::nullopt)
      request.changes.push_back(*change);
  }
  const bool has_news = std::exchange(has_news_, false);
  if (has_news && env_->store.sees_marker() && image.brokers_without_store().empty()) {
    for (const TierKey& key : unborn_) {
      const Replica* replica = request.changes.size() < kTierChangesMax ? awaiting_tier(key) : nullptr;
      if (replica == nullptr) continue;
      const Offset start = replica->local_start_offset();
      request.changes.push_back(
          {replica->leader_epoch(), {.topic_id = key.first, .partition = key.second, .start = start, .end = start}});
    }
  }
  if (!(has_news && watch_->add_to(request, image)) && request.changes.empty()) return;
  is_asking_ = true;
  options_.change(std::move(request), kChangeTiersTimeout, lifetime_.guard([this](const auto&) {
    is_asking_ = false;
    propose_soon();
  }));
}

TierStatus Tiers::status() const {
  TierStatus status{.place = env_->store.place(), .trouble = env_->store.trouble()};
  for (size_t i = 0; i < kStoreCalls.size(); ++i) status.counts[i] = env_->store.counts(kStoreCalls[i]);
  for (const auto& [key, led] : led_) {
    const Replica& replica = led->replica();
    status.delete_lag_bytes += led->upkeep().delete_lag_bytes();
    if (const auto since = led->uploader().behind_since())
      status.behind.push_back(
          {replica.tp(), *since, replica.log().bytes_from(replica.tier()->end), led->uploader().failure()});
    if (!led->upkeep().stranger().empty()) status.strangers.push_back({replica.tp(), led->upkeep().stranger()});
  }
  for (const TierKey& key : unborn_)
    if (const Replica* replica = awaiting_tier(key)) status.unborn.push_back(replica->tp());
  return status;
}

}  // namespace weir::replication
