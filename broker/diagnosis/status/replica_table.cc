#include "broker/diagnosis/status/replica_table.h"

#include <algorithm>

namespace weir::broker {
namespace {

size_t hash_of_replica(std::string_view topic, PartitionId partition) {
  return std::hash<std::string_view>()(topic) + static_cast<size_t>(partition);
}

/// Neighbouring partitions tend to change together, so they share a bucket.
size_t bucket_of_replica(size_t hash) { return hash / 8 % ReplicaTable::kBuckets; }

}  // namespace

bool ReplicaFigures::is_notable() const {
  return has_traffic() || damaged || !transactions.empty() ||
         (leads && high_watermark != kNoOffset && high_watermark < log_end) ||
         std::ranges::any_of(replicas, [](const ReplicaState& r) { return r.caught_up_ago_ms > 0; });
}

std::vector<ReplicaTable::Slot>::const_iterator ReplicaTable::Bucket::find(size_t hash, std::string_view topic) const {
  for (auto at = std::ranges::lower_bound(slots, hash, {}, &Slot::hash); at != slots.end() && at->hash == hash; ++at)
    if (at->replica->topic == topic) return at;
  return slots.end();
}

void ReplicaTable::put(std::shared_ptr<const ReplicaFigures> replica) {
  const size_t hash = hash_of_replica(replica->topic, replica->partition), index = bucket_of_replica(hash);
  if (!unshared_[index]) buckets_[index] = std::make_shared<Bucket>(buckets_[index] ? *buckets_[index] : Bucket());
  unshared_.set(index);
  Bucket& bucket = *buckets_[index];
  if (const auto old = bucket.find(hash, replica->topic); old != bucket.slots.end()) {
    --size_;
    bytes_ -= old->replica->size_bytes;
    bucket.notable -= old->notable;
    bucket.slots.erase(old);
  }
  if (replica->removed) return;
  const bool notable = replica->is_notable();
  ++size_;
  bytes_ += replica->size_bytes;
  bucket.notable += notable;
  bucket.slots.insert(std::ranges::lower_bound(bucket.slots, hash, {}, &Slot::hash),
                      {hash, notable, std::move(replica)});
}

const ReplicaFigures* ReplicaTable::find(std::string_view topic, PartitionId partition) const {
  const size_t hash = hash_of_replica(topic, partition);
  const Bucket* bucket = buckets_[bucket_of_replica(hash)].get();
  if (!bucket) return nullptr;
  const auto at = bucket->find(hash, topic);
  return at == bucket->slots.end() ? nullptr : at->replica.get();
}

void ReplicaTable::each_in(size_t bucket, const Visit& visit) const {
  if (!buckets_[bucket]) return;
  for (const Slot& slot : buckets_[bucket]->slots) visit(*slot.replica);
}

void ReplicaTable::each_notable(const Visit& visit) const {
  for (const auto& bucket : buckets_) {
    if (!bucket || bucket->notable == 0) continue;
    for (const Slot& slot : bucket->slots)
      if (slot.notable) visit(*slot.replica);
  }
}

void ReplicaTable::each_changed(const ReplicaTable& earlier, const Visit& visit) const {
  const Visit if_changed = [&](const ReplicaFigures& r) {
    if (earlier.find(r.topic, r.partition) != &r) visit(r);
  };
  for (size_t i = 0; i < kBuckets; ++i)
    if (buckets_[i] != earlier.buckets_[i]) each_in(i, if_changed);
}

}  // namespace weir::broker
