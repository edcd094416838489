#include "tests/sim/tier_checkers.h"

#include <algorithm>

#include <fmt/format.h>

#include "broker/context/services.h"
#include "replication/partition/replica.h"
#include "replication/tier/tiers.h"

namespace weir::sim {

TierCheckers::TierCheckers(SimCluster& cluster) : world_(cluster.world()), cluster_(cluster), store_(*cluster.store()) {
  store_.watchers.emplace_back([this](const SimNode&, SimStore::Call call, const std::string& name) {
    if (call == SimStore::Call::remove) check_removal(name);
  });
  keep_checking();
}

void TierCheckers::keep_checking() {
  check();
  world_.schedule_in(50ms, Trace::other, 0, [this] { keep_checking(); });
}

void TierCheckers::check() {
  note_images();
  for (int i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.up(i) || !cluster_.machine(i).running()) continue;
    for (const replication::RecordLoss& loss : cluster_.node(i)->services().replicas.take_losses())
      loss.cause == replication::RecordLoss::Cause::store ? check_loss(loss) : other_losses_[i].push_back(loss);
  }
}

void TierCheckers::note_images() {
  for (int i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.up(i)) continue;
    const replication::ImagePtr& image = cluster_.node(i)->services().quorum.image();
    if (std::exchange(images_[i], image) == image) continue;
    for (const auto& [key, tier] : image->tiers)
      note_tier(tier, image->topic(key.first)->partition(key.second)->leader_epoch);
    for (const auto& [id, tier] : image->deleted_tiers) tiers_[id.to_string()].is_deleted = true;
  }
}

void TierCheckers::note_tier(const replication::TierPtr& tier, LeaderEpoch leader_epoch) {
  const auto [found, is_new] = tiers_.try_emplace(tier->id.to_string());
  Known& known = found->second;
  if (is_new) folders_[{tier->topic_id, tier->partition}] = found->first;
  if (known.is_deleted) return;
  known.span = {std::max(known.span.from, tier->start), std::max(known.span.end, tier->end)};
  if (known.latest && *known.latest == *tier) known.leader_epoch = std::max(known.leader_epoch, leader_epoch);
  if (known.latest && tier->version <= known.latest->version && !metadata_is_doubtful) return;
  const replication::TierPtr before = std::exchange(known.latest, tier);
  const LeaderEpoch epoch_before = std::exchange(known.leader_epoch, leader_epoch);
  if (replication::is_empty(*tier) || known.objects.contains(replication::object_path(tier->id, tier->newest))) return;
  if (tier->newest.epoch < epoch_before && !metadata_is_doubtful)
    world_.fail(
        fmt::format("tier {} takes an object of epoch {} in epoch {}", found->first, tier->newest.epoch, epoch_before));
  Offset reached = std::max(known.span.from, before && !metadata_is_doubtful ? before->end : 0);
  replication::TierEntries added;
  expand(*tier, tier->newest, reached, added);
  for (const wire::TierEntry& entry : added) {
    const std::string path = replication::object_path(tier->id, entry.last);
    if (entry.last.base > reached && !metadata_is_doubtful)
      world_.fail(fmt::format("no object has the offsets from {} up to {}", reached, path));
    if (!store_.objects().contains(path) && !store_.lost().contains(path))
      world_.fail(fmt::format("{} is committed, but the store does not have it", path));
    known.objects[path] = entry.last;
    reached = entry.last.end;
  }
}

void TierCheckers::expand(const wire::Tier& tier, const wire::TierObject& object, Offset above,
                          replication::TierEntries& out) {
  const std::string path = replication::object_path(tier.id, object);
  const auto bytes = store_.written().find(path);
  if (bytes == store_.written().end()) return world_.fail(path + " is committed, but was never sent");
  const auto trailer = replication::decode_trailer(as_bytes(*bytes->second).subspan(object.bytes), tier.id, object);
  if (!trailer) return world_.fail(trailer.error().message());
  for (const wire::TierEntry& entry : trailer->index) {
    if (entry.last.end <= above) continue;
    entry.level == 0 ? out.push_back(entry) : expand(tier, entry.last, above, out);
    above = entry.last.end;
  }
}

std::vector<wire::TierObject> TierCheckers::objects_of(const wire::Tier& tier) {
  replication::TierEntries entries;
  if (!replication::is_empty(tier)) expand(tier, tier.newest, tier.start, entries);
  std::vector<wire::TierObject> objects;
  for (const wire::TierEntry& entry : entries) objects.push_back(entry.last);
  return objects;
}

log::OffsetSpan TierCheckers::span_of(const replication::TierKey& key) const {
  const auto folder = folders_.find(key);
  return folder == folders_.end() ? log::OffsetSpan{0, 0} : tiers_.at(folder->second).span;
}

void TierCheckers::check_removal(const std::string& path) {
  note_images();
  const size_t slash = path.find('/');
  const auto known = tiers_.find(path.substr(0, slash));
  if (known == tiers_.end() || known->second.is_deleted) return;
  const auto object = replication::parse_object_name(path.substr(slash + 1));
  if (!object || object->end > known->second.span.from)
    world_.fail(fmt::format("{} is removed, but its tier starts at {}", path, known->second.span.from));
}

void TierCheckers::check_loss(const replication::RecordLoss& loss) {
  reported_[loss.tp].emplace(loss.offsets.from, loss.offsets.end);
  const Known& known = tiers_.at(folders_.at({loss.topic_id, loss.tp.partition}));
  Offset explained = loss.offsets.from;
  for (const std::string& path : store_.lost()) {
    const auto object = replication::parse_object_name(path.substr(path.find('/') + 1));
    if (!path.starts_with(known.latest->id.to_string()) || object->base >= loss.offsets.end ||
        object->end <= loss.offsets.from)
      continue;
    if (object->base <= explained) explained = std::max(explained, object->end);
    if (puts_back) world_.schedule_in(3s, Trace::other, 0, [this, path] { store_.put_back(path); });
  }
  if (explained < loss.offsets.end)
    world_.fail(fmt::format("{}: the offsets from {} to {} are reported as lost, but the store has not lost {}",
                            loss.tp.to_string(), loss.offsets.from, loss.offsets.end, explained));
}

bool TierCheckers::is_reported(const TopicPartition& tp, log::OffsetSpan offsets) const {
  if (const auto reports = reported_.find(tp); reports != reported_.end())
    for (const auto& [from, end] : reports->second)
      if (from <= offsets.from) offsets.from = std::max(offsets.from, end);
  return offsets.empty();
}

bool TierCheckers::is_trimmed(replication::Partition& replica, std::string& why) {
  const replication::TierSettings& settings = static_cast<replication::Replica&>(replica).tier_settings();
  why = fmt::format("{} has no tier", replica.tp().to_string());
  if (!replica.tier()) return !settings.is_wanted;
  const std::vector<log::SegmentInfo> segments = replica.log().segments();
  why = fmt::format("a replica of {} keeps a segment below its start", replica.tp().to_string());
  if (segments.size() > 1 && segments[1].base_offset <= replica.local_start_offset()) return false;
  if (!replica.leads() || !settings.copies) return true;
  why = fmt::format("{} keeps the offsets from {} to {} on a disk, and its tier ends at {}", replica.tp().to_string(),
                    replica.local_start_offset(), replica.log_end_offset(), replica.tier()->end);
  for (const replication::ReplicaState& other : replica.view(world_.now()).replicas) {
    if (other.broker == replica.leader() || other.local_start >= replica.local_start_offset()) continue;
    why += fmt::format(", but node {} starts at {}", other.broker, other.local_start);
    return false;
  }
  const uint64_t behind_first = segments.size() > 1 ? replica.log().bytes_from(segments[1].base_offset) : 0;
  // A mirror keeps its last segment.
  if (behind_first == 0 && (!replica.copy_mark().empty() || segments[0].bytes == 0)) return true;
  const bool expires_soon = settings.local_ms >= 0 && settings.local_ms < 60'000;
  return !expires_soon && (settings.local_bytes < 0 || std::cmp_less(behind_first, settings.local_bytes));
}

bool TierCheckers::has_no_garbage(const replication::MetadataImage& image, std::string& why) const {
  why = "a deleted tier is not forgotten";
  if (!image.deleted_tiers.empty()) return false;
  for (const auto& [folder, known] : tiers_) {
    const auto first = store_.objects().upper_bound(folder + "/");
    if (first == store_.objects().end() || !first->first.starts_with(folder)) continue;
    why = fmt::format("{} remains, but its tier {}", first->first,
                      known.is_deleted ? "is deleted" : fmt::format("starts at {}", known.span.from));
    if (known.is_deleted || first->first < folder + "/" + replication::names_above(known.span.from)) return false;
  }
  return true;
}

bool TierCheckers::settled(std::string& why) {
  check();
  for (int i = 0; i < cluster_.size(); ++i) {
    if (cluster_.up(i) && cluster_.node(i)->ready()) continue;
    why = fmt::format("node {} does not serve. {}", i + 1, cluster_.start_error());
    return false;
  }
  const replication::MetadataImage& image = cluster_.node(0)->services().image();
  if (!has_no_garbage(image, why)) return false;
  for (int i = 0; i < cluster_.brokers(); ++i) {
    broker::Services& node = cluster_.node(i)->services();
    const replication::TierStatus status = node.tiers->status();
    if (!status.strangers.empty() && !metadata_is_doubtful)
      world_.fail(fmt::format("node {} takes {} for a stranger's", i + 1, status.strangers[0].object));
    why = fmt::format("node {} has trouble with the store: {}", i + 1, status.trouble ? status.trouble->why : "");
    if (status.trouble) return false;
    why = fmt::format("the uploads of node {} are behind", i + 1);
    if (!status.behind.empty()) return false;
    for (replication::Partition* replica : node.replicas.all())
      if (!is_trimmed(*replica, why)) return false;
  }
  for (const auto& [key, tier] : image.tiers) {
    for (const wire::TierObject& object : objects_of(*tier)) {
      const std::string path = replication::object_path(tier->id, object);
      if (store_.objects().contains(path)) continue;
      why = path + " is missing, and neither written again nor reported";
      return false;
    }
  }
  return true;
}

}  // namespace weir::sim
