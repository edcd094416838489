#include "tests/sim/store_nemesis.h"

#include <algorithm>
#include <vector>

#include "base/text/diag.h"
#include "replication/tier/object.h"

namespace weir::sim {

void draw_tiering(SimStore& store, uint64_t seed, size_t unit_bytes, ClusterOptions& options) {
  SplitMix64 random(seed ^ 0x74696572);
  const auto pick = [&](std::initializer_list<size_t> values) { return values.begin()[random.below(values.size())]; };
  options.store = &store;
  store.latency = pick({1, 5, 50}) * 1ms;
  replication::TierLimits& limits = options.tier_limits;
  limits.chunk_bytes = unit_bytes * pick({1, 2, 4});
  limits.object_bytes = unit_bytes * pick({4, 8, 16});
  limits.index_fanout = pick({2, 3, 4});
  limits.memory_bytes = limits.object_bytes * pick({0, 8, 64});
  limits.listing_names = pick({3, 20, 10'000});
  limits.audit_interval = pick({5, 15}) * 1s;
  limits.late_write_max = pick({25, 35}) * 1s;
  const size_t by = random.below(3);
  options.config["log.local.retention.ms"] = by == 0 ? "-1" : std::to_string(pick({500, 2000, 6000}));
  options.config["log.local.retention.bytes"] = by == 1 ? "-1" : std::to_string(unit_bytes * pick({4, 16, 64}));
  options.config["log.retention.check.interval.ms"] = "1000";
  options.config.emplace("log.segment.delete.delay.ms", std::to_string(pick({0, 3000})));
}

Duration StoreNemesis::some(Duration from, Duration to) {
  return from + Duration(world_.random().below(static_cast<uint64_t>((to - from).count())));
}

void StoreNemesis::later(Duration in, const std::function<void()>& task) {
  world_.schedule_in(in, Trace::fault, 0, [this, task] {
    if (!healed_) task();
  });
}

void StoreNemesis::start() {
  later(some(500ms, 10s), [this] {
    if (const char* fault = strike()) {
      WEIR_INFO("sim: {}", fault);
      ++counts_[fault];
    }
    start();
  });
}

SimNode& StoreNemesis::any_broker() {
  return cluster_.machine(static_cast<int>(world_.random().below(static_cast<uint64_t>(cluster_.brokers()))));
}

void StoreNemesis::fail_calls(SimStore::Call call, const SimStore::Fault& fault) {
  store_.fault(call) = fault;
  later(some(500ms, 8s), [this, call] { store_.fault(call) = {}; });
}

const char* StoreNemesis::strike() {
  using enum SimStore::Fault::Kind;
  Random& random = world_.random();
  const SimStore::Call any_call = replication::kStoreCalls[random.below(replication::kStoreCalls.size())];
  switch (random.below(9)) {
    case 0:
      store_.latency = some(100ms, 700ms);
      later(some(1s, 8s), [this] { store_.latency = latency_; });
      return "store-slow";
    case 1:
      fail_calls(any_call, {hangs, 50, 1 + random.below(3)});
      return "store-hangs";
    case 2:
      for (const SimStore::Call call : replication::kStoreCalls) fail_calls(call, {refused, 100});
      return "store-down";
    case 3:
      fail_calls(any_call, {refused, random.chance(1, 2) ? 30U : 100U});
      return "store-refuses";
    case 4:
      fail_calls(SimStore::Call::put, {late, 50});
      return "store-late";
    case 5:
      fail_calls(SimStore::Call::put, {unanswered, 50, 1 + random.below(2)});
      return "store-unanswered";
    case 6:
      return lose_objects();
    case 7: {
      // No node can notice a folder that is away only between two of its calls, so this lasts longer than three.
      const SimNode* machine = &any_broker();
      if (!store_.is_folder() || !store_.unmounted.insert(machine).second) return nullptr;
      later(some(5s, 12s), [this, machine] { store_.unmounted.erase(machine); });
      return "store-unmounted";
    }
    default: {
      if (!fills_disks_) return nullptr;
      SimFs& fs = any_broker().fs();
      fs.quota_bytes = fs.used_bytes() * 3 / 2;
      later(some(2s, 10s), [&fs] { fs.quota_bytes = UINT64_MAX; });
      return "nearly-full";
    }
  }
}

// The newest object of a tier has its index, so it is lost more often than others.
const char* StoreNemesis::lose_objects() {
  std::vector<std::string> names;
  for (const auto& [name, bytes] : store_.objects())
    if (replication::parse_object_name(name.substr(name.find('/') + 1))) names.push_back(name);
  if (names.empty()) return nullptr;
  size_t last = world_.random().below(names.size());
  const std::string folder = names[last].substr(0, names[last].find('/'));
  if (world_.random().chance(1, 2))
    while (last + 1 < names.size() && names[last + 1].starts_with(folder)) ++last;
  const size_t count = std::min<size_t>(1 + world_.random().below(3), last + 1);
  for (size_t i = 0; i < count; ++i) store_.lose(names[last - i]);
  return "store-loses";
}

void StoreNemesis::heal() {
  healed_ = true;
  store_.latency = latency_;
  store_.fail_all({});
  store_.unmounted.clear();
  for (int i = 0; fills_disks_ && i < cluster_.size(); ++i) cluster_.machine(i).fs().quota_bytes = UINT64_MAX;
}

}  // namespace weir::sim
