#include "tests/sim/checkers.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wire/record_batch.h"
#include "broker/context/services.h"
#include "broker/coordinators/group/group_coordinator.h"
#include "broker/coordinators/share/share_sessions.h"
#include "broker/coordinators/txn/txn_coordinator.h"

namespace weir::sim {
namespace {

constexpr int64_t kSlackMs = 100;  // a clock may have been set back since the last check

/// FNV hash of what nodes must agree on. The quorum's leader is not part of it: each node has its own view.
class Hash {
 public:
  void add(uint64_t v) {
    for (int i = 0; i < 8; ++i, v >>= 8) h_ = (h_ ^ (v & 0xff)) * 0x100000001b3ull;
  }
  void add(const std::string& s) {
    add(s.size());
    for (char c : s) h_ = (h_ ^ static_cast<uint8_t>(c)) * 0x100000001b3ull;
  }
  void add(const std::vector<BrokerId>& ids) {
    add(ids.size());
    for (BrokerId id : ids) add(static_cast<uint64_t>(id));
  }
  uint64_t value() const { return h_; }

 private:
  uint64_t h_ = 0xcbf29ce484222325ull;
};

uint64_t hash_of(const replication::MetadataImage& image) {
  Hash h;
  for (const auto& [name, t] : image.topics) {
    h.add(name);
    for (uint8_t b : t->id.bytes) h.add(b);
    for (const auto& p : t->partitions) {
      h.add(p.replicas), h.add(p.isr), h.add(p.elr), h.add(p.adding_replicas), h.add(p.removing_replicas);
      h.add(p.last_known_elr), h.add(static_cast<uint64_t>(p.unclean_epoch)), h.add(p.lossy);
      h.add(static_cast<uint64_t>(p.leader)), h.add(static_cast<uint64_t>(p.leader_epoch)),
          h.add(static_cast<uint64_t>(p.partition_epoch));
    }
  }
  for (const auto& [id, b] : image.brokers)
    h.add(static_cast<uint64_t>(id)), h.add(static_cast<uint64_t>(b->epoch)), h.add(b->fenced),
        h.add(b->in_controlled_shutdown);
  for (const auto& [key, map] : image.configs) {
    h.add(static_cast<uint64_t>(key.first)), h.add(key.second);
    for (const auto& [k, v] : *map) h.add(k), h.add(v);
  }
  for (const auto& [name, level] : image.features) h.add(name), h.add(static_cast<uint64_t>(level));
  h.add(static_cast<uint64_t>(image.next_producer_id));
  return h.value();
}

}  // namespace

void Checkers::check() {
  ++checks_;
  for (int i = 0; i < cluster_.size(); ++i) {
    // A node that starts with a clock that is off by minutes cannot know. No larger error may erase anything: the node
    // goes on with the time that it had, which includes an error that was too small to be a step.
    const Duration error = cluster_.machine(i).wall_error();
    if (std::chrono::abs(error) / 1ms < NodeClock::kStepMs) small_errors_[i] = error;
    const Duration refused = error > 600s ? error - small_errors_[i] : 0s;
    latest_wall_ = std::max(latest_wall_, cluster_.machine(i).wall() - refused / 1ms);
  }
  for (int i = 0; i < cluster_.size(); ++i) start_of(i);  // before watermarks from after a start are noted
  for (int i = 0; i < cluster_.size(); ++i) {
    if (cluster_.up(i) && cluster_.machine(i).running()) check_node(i);
  }
  cluster_.check_services();
}

void Checkers::check_node(int i) {
  broker::Services& s = cluster_.node(i)->services();
  for (const replication::RecordLoss& loss : s.replicas.take_losses()) {
    // Damaged records may be deleted while the disks of the other replicas fail, too.
    if (loss.cause == replication::RecordLoss::Cause::damage && ledger_.disks_rot) continue;
    world_.fail(fmt::format("{} on node {}: the offsets from {} to {} are reported as lost (cause {})",
                            loss.tp.to_string(), i + 1, loss.offsets.from, loss.offsets.end,
                            static_cast<int>(loss.cause)));
  }
  check_readiness(i);
  std::set<const Seen*> held;
  for (replication::Partition* p : s.replicas.all()) {
    const TopicPartition& tp = p->tp();
    const LeaderEpoch epoch = p->leader_epoch();
    if (p->leads()) {
      auto [it, made] = leaders_.try_emplace({p->topic_id(), tp.partition, epoch}, i);
      if (!made && it->second != i) {
        world_.fail(
            fmt::format("{}: nodes {} and {} both lead epoch {}", tp.to_string(), it->second + 1, i + 1, epoch));
      }
    }
    const Offset start = p->log_start_offset(), lso = p->last_stable_offset(), hw = p->high_watermark(),
                 end = p->log_end_offset();
    if (start > lso || lso > hw || hw > end || p->log().durable_offset() > end) {
      world_.fail(fmt::format("{} on node {}: log start {}, last stable {}, high watermark {}, durable {}, log end {}",
                              tp.to_string(), i + 1, start, lso, hw, p->log().durable_offset(), end));
    }
    Seen& seen = watermarks_[{i, p->topic_id(), tp.partition}];
    held.insert(&seen);
    if (start > seen.log_start && ledger_.has_retention(tp))
      ledger_.check_retention(tp, start, latest_wall_ + kSlackMs);
    // A follower that has nothing in common with its leader; it may have fetched records already.
    // Or one that was reassigned away and back.
    const replication::PartitionImage* placed = s.image().partition(tp);
    if (placed && p->leads()) check_eligible(*p, *placed);
    Offset& deleted_below = deleted_below_[{p->topic_id(), tp.partition}];
    deleted_below = std::max(deleted_below, start);
    if (p->leads()) check_acknowledgments(*p, deleted_below);
    const bool added = placed && std::ranges::count(placed->adding_replicas, i + 1) > 0;
    const bool starts_again = start == end || start < seen.log_start || added;
    const bool fell = seen.life == cluster_.life(i) && hw < seen.high_watermark && !starts_again;
    if (fell) {
      const int32_t damages = p->view(world_.now()).damages;  // after damage a replica starts again
      if (damages == seen.damages) {
        world_.fail(fmt::format("{} on node {}: high watermark fell from {} (epoch {}) to {} (epoch {})",
                                tp.to_string(), i + 1, seen.high_watermark, seen.epoch, hw, epoch));
      }
      // It may have been emptied and damaged again since the last check. That damage explains the next fall.
      seen.damages = p->log().damaged() ? damages - 1 : damages;
    }
    seen = {cluster_.life(i), hw, epoch, seen.life == cluster_.life(i) ? seen.damages : 0, start};
  }
  // A replica that was reassigned away is deleted. If it returns, it is a new one, which may lead by the next check.
  for (auto& [key, seen] : watermarks_)
    if (std::get<0>(key) == i && !held.contains(&seen)) seen.high_watermark = 0;
  const replication::QuorumView q = s.quorum.view();
  if (std::string_view(q.role) == "leader") {
    auto [it, made] = quorum_leaders_.try_emplace(q.epoch, i);
    if (!made && it->second != i)
      world_.fail(fmt::format("nodes {} and {} both lead the quorum in epoch {}", it->second + 1, i + 1, q.epoch));
    // Others only vote for a candidate whose own vote is on disk. A single voter does not wait for that.
    if (s.quorum.voters().size() > 1) last_led_[i] = q.epoch;
  }
  if (auto led = last_led_.find(i); led != last_led_.end() && q.epoch <= led->second) {
    if (q.epoch < led->second || q.voted_for != i + 1)
      world_.fail(fmt::format("node {} has forgotten that it voted for itself in epoch {}", i + 1, led->second));
  }
  auto& [life, hw] = quorum_watermarks_[i];
  if (life == cluster_.life(i) && q.high_watermark < hw) {
    world_.fail(fmt::format("node {}: the quorum's high watermark fell from {} to {}", i + 1, hw, q.high_watermark));
  }
  life = cluster_.life(i), hw = q.high_watermark;
  if (q.high_watermark > q.log_end)
    world_.fail(fmt::format("node {}: the quorum's high watermark {} is above its log end {}", i + 1, q.high_watermark,
                            q.log_end));
  const replication::ImagePtr& image = s.quorum.image();
  if (last_image_[i] != image.get()) {
    last_image_[i] = image.get();
    check_image(i, *image);
  }
  s.logs.check_invariants();
  s.groups.check_invariants();
  s.transactions.check_invariants();
  s.share_sessions.check_invariants();
}

void Checkers::check_acknowledgments(replication::Partition& leader, Offset deleted_below) {
  for (const replication::ReplicaState& counted : leader.view(world_.now()).replicas) {
    // If the log starts inside a batch, a follower goes back to the beginning of that batch, whose records are deleted.
    // That log start may be one of an earlier leader, which this one never learned.
    if (counted.durable_end <= deleted_below) continue;
    const int i = counted.broker - 1;
    if (i < 0 || i >= cluster_.size() || !cluster_.up(i) || !cluster_.machine(i).running()) continue;
    replication::Partition* own = cluster_.node(i)->services().replicas.find(leader.topic_id(), leader.tp().partition);
    // A log that has lost records ends below the offset that it once acknowledged.
    if (own == nullptr || own->leader_epoch() != leader.leader_epoch() || own->log_end_offset() < counted.durable_end)
      continue;
    if (const Offset durable = own->log().durable_offset(); durable < counted.durable_end)
      world_.fail(fmt::format("{}: its leader counts {} as durable on node {}, but only {} is", leader.tp().to_string(),
                              counted.durable_end, counted.broker, durable));
  }
}

Checkers::Start& Checkers::start_of(int i) {
  Start& start = starts_[i];
  if (start.life != cluster_.life(i)) {
    start = {cluster_.life(i)};
    for (const auto& [key, seen] : watermarks_) {
      Offset& end = start.committed[{std::get<1>(key), std::get<2>(key)}];
      end = std::max(end, seen.high_watermark);
    }
  }
  return start;
}

void Checkers::check_readiness(int i) {
  Start& start = start_of(i);
  if (start.readiness.was_ready() || !start.readiness.obstacle(*cluster_.node(i)).empty()) return;
  broker::Services& s = cluster_.node(i)->services();
  for (replication::Partition* p : s.replicas.all()) {
    const replication::PartitionImage* placed = s.image().partition(p->tp());
    // These cannot catch up, or nothing relies on them yet.
    if (!placed || placed->leader == kNoBroker || s.image().broker(i + 1)->read_only ||
        std::ranges::count(placed->adding_replicas, i + 1) > 0)
      continue;
    if (const Offset end = start.committed[{p->topic_id(), p->tp().partition}]; p->log_end_offset() < end)
      world_.fail(
          fmt::format("node {} lets the next one stop, but its {} ends at {}, and {} was committed before its start",
                      i + 1, p->tp().to_string(), p->log_end_offset(), end));
  }
}

void Checkers::check_eligible(replication::Partition& leader, const replication::PartitionImage& placed) {
  for (BrokerId id : placed.elr) {
    if (!cluster_.up(id - 1) || placed.in_doubt(id)) continue;
    broker::Services& s = cluster_.node(id - 1)->services();
    const replication::PartitionImage* known = s.image().partition(leader.tp());
    replication::Partition* replica = s.replicas.find(leader.topic_id(), leader.tp().partition);
    if (!replica || !known || *known != placed || replica->log_end_offset() >= leader.high_watermark()) continue;
    world_.fail(fmt::format("{}: node {} is an eligible leader, but ends at {}, below the high watermark {}",
                            leader.tp().to_string(), id, replica->log_end_offset(), leader.high_watermark()));
  }
}

void Checkers::check_image(int i, const replication::MetadataImage& image) {
  auto [it, made] = images_.try_emplace(image.offset, hash_of(image));
  if (!made && it->second != hash_of(image))
    world_.fail(fmt::format("node {}'s metadata image at offset {} differs from another node's", i + 1, image.offset));
  if (!made) return;
  if (const std::string broken = image.check_invariants(); !broken.empty())
    world_.fail(fmt::format("the metadata at offset {}: {}", image.offset, broken));
}

bool Checkers::converged(std::string& why) {
  Offset offset = -1;
  for (int i = 0; i < cluster_.size(); ++i) {
    if (!cluster_.up(i)) return why = fmt::format("node {} does not run: {}", i + 1, cluster_.start_error()), false;
    broker::Services& s = cluster_.node(i)->services();
    const replication::QuorumView q = s.quorum.view();
    if (!cluster_.node(i)->ready()) return why = fmt::format("node {} is not ready", i + 1), false;
    if (i < cluster_.brokers() && q.broker_fenced) return why = fmt::format("node {} is fenced", i + 1), false;
    const auto& image = *s.quorum.image();
    if (offset >= 0 && image.offset != offset)
      return why = fmt::format("node {}'s image is at {}, node 1's at {}", i + 1, image.offset, offset), false;
    offset = image.offset;
    if (s.quorum.voters() != cluster_.node(0)->services().quorum.voters())
      return why = fmt::format("nodes 1 and {} know different voters", i + 1), false;
    for (const auto& [name, t] : image.topics) {
      for (size_t p = 0; p < t->partitions.size(); ++p) {
        const auto& image_p = t->partitions[p];
        if (image_p.leader == kNoBroker || image_p.isr.size() != image_p.replicas.size()) {
          return why = fmt::format("{}-{}: leader {}, {} of {} replicas in sync", name, p, image_p.leader,
                                   image_p.isr.size(), image_p.replicas.size()),
                 false;
        }
        if (!image_p.last_known_elr.empty()) return why = fmt::format("{}-{} has a replica in doubt", name, p), false;
        if (std::find(image_p.replicas.begin(), image_p.replicas.end(), i + 1) == image_p.replicas.end()) continue;
        auto* partition = s.replicas.find(TopicPartition{name, static_cast<PartitionId>(p)});
        if (!partition) return why = fmt::format("{}-{} is missing on node {}", name, p, i + 1), false;
        if (partition->high_watermark() != partition->log_end_offset()) {
          return why = fmt::format("{}-{} on node {}: high watermark {}, log end {}", name, p, i + 1,
                                   partition->high_watermark(), partition->log_end_offset()),
                 false;
        }
        if (partition->last_stable_offset() != partition->high_watermark()) {
          return why = fmt::format("{}-{} on node {}: the transaction at offset {} hangs", name, p, i + 1,
                                   partition->last_stable_offset()),
                 false;
        }
        // After all clocks were set back, the clients' too, older records lie in the future and are not due.
        const auto is_not_due = [&](const auto& segment) {
          return segment.max_timestamp > s.runtime.wall_now() + 20'000;
        };
        if (ledger_.has_retention(partition->tp()) && partition->log_start_offset() < partition->log_end_offset() &&
            std::ranges::none_of(partition->log().segments(), is_not_due))
          return why = fmt::format("{}-{} on node {} still has records after retention.ms", name, p, i + 1), false;
      }
    }
  }
  for (int i = 0; i < cluster_.size(); ++i) {
    check_readiness(i);
    if (const std::string obstacle = starts_[i].readiness.obstacle(*cluster_.node(i)); !obstacle.empty())
      return why = fmt::format("node {} holds up a rolling restart: {}", i + 1, obstacle), false;
  }
  return true;
}

/// Reads the batches of the partition in [from, end).
std::vector<std::vector<uint8_t>> Checkers::read_all(replication::Partition& partition, Offset from, Offset end,
                                                     bool& ok) {
  std::vector<std::vector<uint8_t>> batches;
  Offset next = from;
  ok = true;
  while (ok && next < end) {
    bool done = false;
    std::string error;
    partition.log().read({.from = next, .up_to = end}, [&](Result<log::ReadResult> r) {
      done = true;
      if (!r) {
        error = r.error().message();
        return;
      }
      std::vector<uint8_t> bytes;
      for (const Buffer& b : r->batches) bytes.insert(bytes.end(), b.data(), b.data() + b.size());
      wire::BatchIterator it(bytes);
      while (auto b = it.next()) batches.emplace_back(b->bytes().begin(), b->bytes().end());
      if (r->next_offset <= next) error = "a read brings nothing";
      next = r->next_offset;
    });
    if (!world_.run_until([&] { return done; }, 10s)) error = "a read does not end";
    if (!error.empty()) {
      world_.fail(fmt::format("{} at {}: {}", partition.tp().to_string(), next, error));
      ok = false;
    }
  }
  return batches;
}

namespace {

/// What every replica of a compacted log still has, however far it was compacted: the last record of each key, but for
/// tombstones. Each as bytes, sorted.
std::vector<std::vector<uint8_t>> last_records(const std::vector<std::vector<uint8_t>>& batches) {
  using Records = std::map<std::string, std::pair<Offset, std::optional<std::string>>>;
  Records last;
  std::map<ProducerId, Records> open;  // transactions
  for (const auto& bytes : batches) {
    const auto batch = wire::RecordBatchView::parse(bytes);
    CHECK(batch.ok(), "a log has a batch that is none");
    auto records = wire::RecordIterator::open(*batch);
    Records& to = batch->is_transactional() ? open[batch->producer_id()] : last;
    while (auto record = records->next()) {
      if (!batch->is_control()) {
        auto& [offset, value] = to[std::string(as_string(record->key.value_or(ConstBytes())))];
        offset = record->offset;
        value = record->value ? std::optional<std::string>(as_string(*record->value)) : std::nullopt;
        continue;
      }
      if (*wire::parse_control_key(*record) == wire::ControlType::commit)
        for (const auto& [key, entry] : to) last[key] = std::max(last[key], entry);
      to.clear();
    }
  }
  std::vector<std::vector<uint8_t>> out;
  for (const auto& [key, entry] : last) {
    if (!entry.second) continue;
    const std::string text = fmt::format("{}@{}={}", key, entry.first, *entry.second);
    out.emplace_back(text.begin(), text.end());
  }
  return out;
}

}  // namespace

void Checkers::check_table(const table::Rows& expected) {
  for (int i = 0; i < cluster_.brokers(); ++i) {
    replication::Partition* replica = cluster_.node(i)->services().replicas.find({table::kTopic, 0});
    if (!replica) continue;
    const Offset start = replica->log_start_offset(), end = replica->high_watermark();
    const auto aborted = replica->log().aborted_txns(start, end);  // first, since compaction goes on during the read
    bool ok = true;
    const auto batches = read_all(*replica, start, end, ok);
    if (!ok) return;
    if (const std::string wrong = table::check_replica(batches, aborted, expected); !wrong.empty())
      return world_.fail(fmt::format("the compacted topic on node {} {}", i + 1, wrong));
  }
}

void Checkers::compare_logs() {
  // Offsets topics keep growing meanwhile, so this compares only what every replica has committed by now.
  // One replica may learn of deleted records earlier than another, so the highest log start counts.
  std::map<TopicPartition, Offset> starts, ends;
  for (int i = 0; i < cluster_.size(); ++i) {
    for (replication::Partition* p : cluster_.node(i)->services().replicas.all()) {
      auto [it, made] = ends.try_emplace(p->tp(), p->high_watermark());
      if (!made) it->second = std::min(it->second, p->high_watermark());
      Offset& start = starts[p->tp()];
      start = std::max(start, p->log_start_offset());
    }
  }
  std::map<TopicPartition, std::pair<int, std::vector<std::vector<uint8_t>>>> first;
  for (int i = 0; i < cluster_.size(); ++i) {
    for (replication::Partition* p : cluster_.node(i)->services().replicas.all()) {
      bool ok = true;
      auto batches = read_all(*p, starts[p->tp()], ends[p->tp()], ok);
      if (!ok) return;
      if (p->log().config().cleanup_compact) batches = last_records(batches);
      if (const auto* known = ledger_.content(p->tp());
          known && static_cast<Offset>(known->size()) > p->log_end_offset()) {
        return world_.fail(fmt::format("{} on node {} ends at {}, clients know of {} records", p->tp().to_string(),
                                       i + 1, p->log_end_offset(), known->size()));
      }
      auto [it, made] = first.try_emplace(p->tp(), i, std::move(batches));
      if (made) continue;
      const auto& other = it->second.second;
      for (size_t b = 0; b < std::max(other.size(), batches.size()); ++b) {
        if (b >= other.size() || b >= batches.size() || other[b] != batches[b]) {
          return world_.fail(fmt::format("{}: the logs of nodes {} and {} differ from batch or key {} on ({} and {})",
                                         p->tp().to_string(), it->second.first + 1, i + 1, b, other.size(),
                                         batches.size()));
        }
      }
    }
  }
}

}  // namespace weir::sim
