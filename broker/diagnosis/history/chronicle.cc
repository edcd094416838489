#include "broker/diagnosis/history/chronicle.h"

#include <algorithm>
#include <utility>

#include "base/cluster/time_marks.h"

namespace weir::broker {
namespace {

constexpr Duration kChronicleTick = std::chrono::seconds(1), kChronicleRetry = std::chrono::milliseconds(100);
/// Like the topic of the metrics, this one is not created while the nodes of a new cluster are still joining.
constexpr Duration kCreationDelay = std::chrono::seconds(5);
constexpr Duration kLeadersTurn = std::chrono::seconds(4);
constexpr Duration kWritePauseMax = std::chrono::minutes(1);
constexpr size_t kChronicleBatchBytes = 256 << 10, kEntryBytesMax = 16 << 10, kWaitersMax = 1000;

size_t hash_of_key(std::string_view key) { return std::hash<std::string_view>()(key); }

}  // namespace

Chronicle::Chronicle(LocalNode& node, std::string topic, Offset records_kept, bool stored, Reader& reader)
    : node_(node),
      tp_{std::move(topic), 0},
      records_kept_(records_kept),
      stored_(stored),
      reader_(reader),
      born_ms_(node.runtime.wall_now()) {
  round_.end();
}

Offset Chronicle::window_for(LocalNode& node, Offset shown) {
  constexpr Offset kWithUsers = 100'000;
  return node.authority.enforces() || node.services().authenticator != nullptr ? kWithUsers : shown;
}

void Chronicle::start() {
  if (!stored_) return;
  create_after_ = node_.runtime.now() + kCreationDelay;
  metadata_ = node_.on_metadata([this] {
    write_after_ = {};
    if (node_.leader(tp_) != leader_) node_.runtime.arm_in(timer_, {});
  });
  node_.runtime.arm_in(timer_, {});
}

void Chronicle::stop() {
  round_.end();
  metadata_ = nullptr;
  node_.runtime.disarm(timer_);
  if (partitions_) partitions_->close();
  release([](const Waiter&) { return true; }, false);
}

void Chronicle::note(Entry entry) {
  if (!stored_) {
    take(entry.key, entry.value, next_++, entry.time_ms);
    return forget(next_ - records_kept_);
  }
  const size_t hash = hash_of_key(entry.key);
  if (hashes_.contains(hash)) return;
  if (metadata_ && std::ranges::count(pending_, hash, &Pending::hash) > 0) return;
  if (pending_.size() == kPendingMax) pending_.pop_front();
  pending_.push_back({std::move(entry), hash, node_.runtime.now(), rounds_ + 1});
  ++version_;
}

void Chronicle::sync(std::function<void(bool)> done) {
  if (!metadata_ || out_of_reach_ || waiters_.size() == kWaitersMax) return done(!stored_);
  waiters_.push_back({rounds_ + 1, node_.runtime.now() + kSyncTimeout, std::move(done)});
  node_.runtime.arm_in(timer_, {});
}

void Chronicle::each_pending(const std::function<void(std::string_view)>& take) const {
  for (const Pending& pending : pending_) take(pending.entry.value);
}

void Chronicle::tick() {
  const MonoTime now = node_.runtime.now();
  node_.runtime.arm_in(timer_, waiters_.empty() ? kChronicleTick : kChronicleRetry);
  follow_leader();
  if (!waiters_.empty() && waiters_.front().deadline <= now) {
    out_of_reach_ = true;
    release([](const Waiter&) { return true; }, false);
  }
  if (round_.ended() && needs_round()) begin_round();
}

/// A request to a leader that hangs would hold up the round long after another node has taken over.
void Chronicle::follow_leader() {
  const Uuid id = node_.topic(tp_.topic).value_or(service::Topic()).id;
  if (id == topic_id_ && node_.leader(tp_) == leader_) return;
  leader_ = node_.leader(tp_);
  round_.end();
  partitions_ = node_.partitions();
  out_of_reach_ = out_of_reach_ && leader_ == kNoBroker;
  if (std::exchange(topic_id_, id) != id) start_over();
}

void Chronicle::start_over() {
  forget(INT64_MAX);
  first_ = next_ = 0;
}

bool Chronicle::is_due(const Pending& pending) const {
  return !pending.entry.shared || !waiters_.empty() || leader_ == node_.node_id() ||
         node_.runtime.now() - pending.noted_at >= kLeadersTurn;
}

bool Chronicle::needs_round() const {
  if (!waiters_.empty()) return true;
  if (topic_id_.is_zero()) return !pending_.empty() && node_.runtime.now() >= create_after_;
  const replication::Partition* replica = node_.services().replicas.find(tp_);
  return out_of_reach_ || !replica || replica->high_watermark() > next_ ||
         std::ranges::any_of(pending_, [this](const Pending& p) { return is_due(p); });
}

void Chronicle::begin_round() {
  round_.renew();
  ++rounds_;
  if (topic_id_.is_zero()) {
    if (pending_.empty()) return end_round(true);
    create_after_ = node_.runtime.now() + kCreationDelay;
    return node_.ensure_topic(tp_.topic, round_.guard([this](ErrorCode) { end_round(false); }));
  }
  const auto on_bounds = [this](const Result<service::Bounds>& bounds) {
    if (!bounds) return end_round(false);
    if (bounds->high_watermark < next_) start_over();  // the log has lost records
    forget(std::max(bounds->log_start_offset, bounds->high_watermark - records_kept_));
    next_ = std::max(next_, first_);
    read_to(bounds->high_watermark);
  };
  partitions_->bounds(tp_, -1, round_.guard(on_bounds));
}

void Chronicle::read_to(Offset end) {
  if (next_ >= end) return write();
  const auto on_read = [this, end](const Result<service::ReadBatches>& read) {
    if (!read) return end_round(false);
    next_ = service::each_record(read->buffers, next_, [this](const wire::RecordView& r) {
      if (r.key && r.value) take(as_string(*r.key), as_string(*r.value), r.offset, r.timestamp);
    });
    forget(next_ - records_kept_);
    drop_written();
    // In a later turn: the log may have all of it in memory.
    node_.runtime.post(round_.guard([this, end] { read_to(end); }));
  };
  partitions_->read({tp_, topic_id_}, next_, kChronicleBatchBytes, round_.guard(on_read));
}

void Chronicle::write() {
  drop_written();
  wire::RecordBatchBuilder batch;
  std::unordered_set<size_t> written;
  for (const Pending& p : pending_) {
    if (p.round > rounds_ || !is_due(p) || batch.size_in_bytes() >= kChronicleBatchBytes) continue;
    batch.append(node_.runtime.wall_now(), as_bytes(p.entry.key), as_bytes(p.entry.value));
    written.insert(p.hash);
  }
  if (written.empty()) return end_round(true);
  if (node_.runtime.now() < write_after_) return end_round(false);
  const auto on_written = [this, written](const Result<Offset>& base) {
    if (!base) {
      // A write that has timed out may still be committed, and so may each of its repetitions.
      write_pause_ = std::clamp(2 * write_pause_, kChronicleRetry, kWritePauseMax);
      write_after_ = node_.runtime.now() + write_pause_;
      return end_round(false);
    }
    write_pause_ = {};
    for (Pending& p : pending_)
      if (written.contains(p.hash)) p.committed_below = *base + std::ssize(written);
    read_to(*base + std::ssize(written));
  };
  partitions_->append({tp_, topic_id_}, batch.build(), {}, round_.guard(on_written));
}

void Chronicle::end_round(bool succeeded) {
  round_.end();
  if (!succeeded) return;
  out_of_reach_ = false;
  release([this](const Waiter& w) { return w.round <= rounds_; }, true);
  if (!waiters_.empty()) node_.runtime.arm_in(timer_, {});
}

void Chronicle::take(std::string_view key, std::string_view value, Offset offset, WallMillis written_ms) {
  const size_t hash = hash_of_key(key);
  if (value.size() > kEntryBytesMax || !hashes_.insert(hash).second) return;
  known_.push_back({offset, written_ms, hash});
  reader_.take(offset, value);
  ++version_;
}

void Chronicle::forget(Offset first) {
  if (first <= first_) return;
  first_ = first;
  for (; !known_.empty() && known_.front().offset < first; known_.pop_front()) hashes_.erase(known_.front().hash);
  reader_.forget(first);
  ++version_;
}

/// After a restart, a node notes again what may have been written so long ago that its record is gone.
void Chronicle::drop_written() {
  WallMillis horizon_ms = first_ == 0 ? 0 : known_.empty() ? born_ms_ : known_.front().written_ms;
  if (lies_ahead(horizon_ms, node_.runtime.wall_now())) horizon_ms = 0;  // better twice than never
  version_ += std::erase_if(pending_, [&](const Pending& p) {
    return hashes_.contains(p.hash) || p.committed_below <= next_ || (p.entry.shared && p.entry.time_ms < horizon_ms);
  });
}

void Chronicle::release(const std::function<bool(const Waiter&)>& is_over, bool succeeded) {
  while (!waiters_.empty() && is_over(waiters_.front())) {
    const auto done = std::move(waiters_.front().done);
    waiters_.pop_front();
    done(succeeded);
  }
}

}  // namespace weir::broker
