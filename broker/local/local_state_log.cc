#include "broker/local/local_state_log.h"

#include <algorithm>
#include <utility>

#include "base/text/diag.h"
#include "base/text/json_text.h"
#include "base/util/contain.h"
#include "base/util/gather.h"
#include "broker/coordinators/coordinator_runtime.h"

namespace weir::broker {
namespace {

constexpr size_t kStateReadBytes = 4 << 20, kStateBatchBytes = 512 << 10;
constexpr Duration kStateWriteTimeout = std::chrono::seconds(30);
constexpr Duration kStateTick = std::chrono::seconds(1), kStatePause = std::chrono::milliseconds(500);
constexpr Duration kCatchUpPoll = std::chrono::milliseconds(50);

void add_state_record(wire::RecordBatchBuilder& batch, const service::StateRecord& record, WallMillis now) {
  std::vector<wire::RecordHeaderView> headers;
  headers.reserve(record.headers.size());
  for (const auto& [name, value] : record.headers) headers.push_back({name, as_bytes(value)});
  batch.append(now, as_bytes(record.key), record.value ? std::optional(record.value->bytes()) : std::nullopt, headers);
}

}  // namespace

/// This node's leadership of the log.
class LocalStateLog::Term final : public CoordinatorRuntime {
 public:
  Term(LocalStateLog& log, replication::Partition& led)
      : CoordinatorRuntime(log.node_, led), shrink_at(log.shrink_bytes_), log_(log), end_(led.log_end_offset()) {}
  using CoordinatorRuntime::guard;
  using CoordinatorRuntime::partition;

  uint64_t shrink_at;  // size of the log
  bool shrinking = false;
  std::optional<Offset> state_at;     // The follower has written a copy of its state at this offset.
  MonoTime cut_at = MonoTime::max();  // when the records before it are deleted

 private:
  void replay(const CoordinatorRecord&) override {}  // replay_batches() takes its place
  void replay_batches(const Buffer& batches) override { log_.take(batches); }
  void on_loaded() override {
    log_.next_ = std::max(log_.next_, end_);
    log_.follower_.on_lead();
    log_.wake_catch_ups();
    log_.read_on();
  }

  LocalStateLog& log_;
  const Offset end_;  // at the election
};

LocalStateLog::LocalStateLog(Services& node, service::Node& events, TopicPartition tp, Follower& follower,
                             uint64_t shrink_bytes, Readers readers)
    : node_(node),
      events_(events),
      tp_(std::move(tp)),
      follower_(follower),
      shrink_bytes_(shrink_bytes),
      readers_(readers),
      partitions_(node, {.from_any_replica = true}) {
  started_.end();
  reading_.end();
}

LocalStateLog::~LocalStateLog() {
  catch_ups_.clear();  // their owner is being destroyed
  LocalStateLog::stop();
}

void LocalStateLog::start() {
  started_.renew();
  stopped_ = false;
  metadata_ = events_.on_metadata([this] { look(); });
  node_.replicas.on_leadership(started_.guard([this](replication::Partition& p, bool leads) {
    if (p.tp() == tp_) leads ? look() : resign();
  }));
  look();
}

void LocalStateLog::stop() {
  started_.end();
  reading_.end();
  metadata_ = nullptr;
  node_.runtime.disarm(timer_);
  if (term_) std::exchange(term_, nullptr)->unload();
  partitions_.close();
  stopped_ = true;
  pursue_all();
}

void LocalStateLog::start_over() {
  if (started_.ended()) return;
  paused_until_ = node_.runtime.now() + kStatePause;
  node_.runtime.arm(timer_, paused_until_);
  resign();
  reset();
}

bool LocalStateLog::leads() const { return term_ && term_->loaded(); }

Offset LocalStateLog::log_start_offset() const { return term_->partition().log_start_offset(); }

Offset LocalStateLog::log_end_offset() const { return term_->log_end_offset(); }

void LocalStateLog::confirm_end(const std::function<void(Result<Offset>)>& done) {
  // Only the ISR is asked, but an eligible replica outside it could have been elected, too.
  const replication::PartitionImage* image = node_.image().partition(tp_);
  if (!leads() || !image || !image->elr.empty()) return done(ErrorCode::not_leader_or_follower);
  term_->confirm(
      {Buffer::copy_of(as_bytes(std::string_view("confirm"))), std::nullopt},
      [done, end = term_->high_watermark()](ErrorCode code) { code == ErrorCode::none ? done(end) : done(code); });
}

replication::Partition* LocalStateLog::local_replica() const {
  replication::Partition* replica = node_.replicas.find(tp_);
  return replica && replica->topic_id() == topic_id_ ? replica : nullptr;
}

/// Whether an unclean election has removed records that the follower has had. A replica that is merely short may be
/// catching up.
bool LocalStateLog::has_diverged() const {
  replication::Partition* replica = local_replica();
  if (term_ || !replica || known_ != taken_.end_offset) return false;
  return (replica->leads() || replica->log().latest_epoch() > taken_.epoch) &&
         replica->log().epoch_end(taken_.epoch).end_offset < known_;
}

/// Notices when the topic is created or replaced, and when this node is elected.
void LocalStateLog::look() {
  const replication::TopicImage* topic = node_.image().topic(tp_.topic);
  if (const Uuid id = topic ? topic->id : Uuid(); id != topic_id_ || has_diverged()) {
    topic_id_ = id;
    resign();
    reset();
  }
  if (topic_id_.is_zero() || node_.runtime.now() < paused_until_) return;
  if (replication::Partition* replica = local_replica(); !term_ && replica && replica->leads()) elect(*replica);
  if (!timer_.armed() && !is_idle()) node_.runtime.arm_in(timer_, kStateTick);
  read_on();
}

void LocalStateLog::tick() {
  look();
  if (const auto term = term_) term->tick();
  if (leads() && term_->partition().log().size_bytes() >= term_->shrink_at) shrink({});
  if (leads() && node_.runtime.now() >= term_->cut_at) end_shrink();
}

void LocalStateLog::reset() {
  reading_.end();
  next_ = known_ = 0;
  taken_ = {};
  follower_.on_reset();
}

void LocalStateLog::elect(replication::Partition& partition) {
  reading_.end();
  continue_at(partition.log_start_offset());
  next_ = 0;
  const auto term = term_ = std::make_shared<Term>(*this, partition);
  follower_.on_elected();
  term->start();
}

void LocalStateLog::resign() {
  if (!term_) return;
  std::exchange(term_, nullptr)->unload();
  next_ = std::max(next_, known_);
  if (is_idle()) {
    reading_.end();
    next_ = known_ = 0;
  }
  follower_.on_resigned();
}

/// Records that were deleted unread may have deleted keys. What is left holds the whole state (shrink()).
void LocalStateLog::continue_at(Offset log_start) {
  if (known_ > 0 && known_ < log_start) reset();
  next_ = std::max(next_, log_start);
  known_ = std::max(known_, log_start);
}

void LocalStateLog::read_on() {
  if (started_.ended() || !reading_.ended() || topic_id_.is_zero() || (term_ && !term_->loaded())) return;
  if (is_idle() || node_.runtime.now() < paused_until_) return;
  if (const replication::Partition* replica = local_replica()) continue_at(replica->log_start_offset());
  reading_.renew();
  const Lifetime::Watch counts = reading_.watch();
  const auto again = reading_.guard([this] {
    reading_.end();
    read_on();
  });
  partitions_.read({tp_, topic_id_}, next_, kStateReadBytes, [=, this](const Result<service::ReadBatches>& read) {
    if (!counts) return;
    if (has_diverged()) return look();
    if (read) {
      for (const Buffer& batches : read->buffers)
        if (counts) take(batches);
      return node_.runtime.defer(again);
    }
    if (read.code() != ErrorCode::offset_out_of_range) {
      if (read.code() != ErrorCode::unknown_topic_or_partition && read.code() != ErrorCode::inconsistent_topic_id)
        WEIR_ERROR("{} cannot be read: {}", tp_.topic, read.error().message());
      return reading_.end();  // the next tick tries again
    }
    partitions_.bounds(tp_, -1, [this, counts](const Result<service::Bounds>& bounds) {
      if (!counts) return;
      reading_.end();
      if (!bounds || (next_ >= bounds->log_start_offset && next_ <= bounds->high_watermark)) return;
      if (next_ > bounds->high_watermark) reset();  // the log has lost records
      continue_at(bounds->log_start_offset);
      read_on();
    });
  });
}

void LocalStateLog::take(const Buffer& batches) {
  const auto replay = [this](const wire::RecordView& r) {
    if (!r.key) return;
    const Status replayed = contain("record", [&] { return follower_.replay(r, r.offset < known_); });
    if (replayed || r.offset < known_) return;
    WEIR_ERROR("{}: the record {} at offset {} is skipped: {}", tp_.topic, json_text(as_string(*r.key).substr(0, 200)),
               r.offset, replayed.error().message());
  };
  next_ = service::each_record(batches, next_, replay, [this](const wire::RecordBatchView& batch, const Error& why) {
    WEIR_ERROR("{}: the batch at offset {} is skipped: {}", tp_.topic, batch.base_offset(), why.message());
  });
  known_ = std::max(known_, next_);
  if (replication::Partition* replica = local_replica(); replica && known_ <= replica->log_end_offset())
    if (const auto epoch = replica->log().epoch_of(known_ - 1)) taken_ = {*epoch, known_};
  follower_.on_replayed();
  wake_catch_ups();
}

void LocalStateLog::write(const std::vector<service::StateRecord>& records, Done done, wire::Compression compression) {
  if (!leads()) return done(ErrorCode::not_leader_or_follower);
  const auto term = term_;  // a refusal may end it
  replication::Partition& partition = term->partition();
  const Gather<Status> all(std::move(done));
  for (auto record = records.begin(); record != records.end();) {
    wire::RecordBatchBuilder batch({.compression = compression});
    while (record != records.end() && batch.size_in_bytes() < kStateBatchBytes)
      add_state_record(batch, *record++, node_.runtime.wall_now());
    partition.produce(batch.build(), -1, kStateWriteTimeout, log::PartitionLog::Origin::coordinator,
                      [part = status_part(all)](const auto& outcome) { part(outcome ? Status() : outcome.error()); });
  }
  all.seal();
}

void LocalStateLog::request_all(std::vector<service::StateRecord> records, Done done) {
  events_.ensure_topic(tp_.topic, [this, started = started_.watch(), records = std::move(records),
                                   done = std::move(done)](ErrorCode code) {
    if (!started) return done(ErrorCode::broker_not_available);
    if (code != ErrorCode::none) return done(code);
    wire::RecordBatchBuilder batch(
        {.compression = records.size() > 1 ? wire::Compression::zstd : wire::Compression::none});
    for (const service::StateRecord& record : records) add_state_record(batch, record, node_.runtime.wall_now());
    partitions_.append(tp_, batch.build(), kStateWriteTimeout,
                       [done](const Result<Offset>& written) { done(written ? Status() : Status(written.error())); });
  });
}

void LocalStateLog::catch_up(Duration timeout, Done done) {
  pursue(std::make_shared<CatchUp>(CatchUp{std::move(done), node_.runtime.now() + timeout}));
}

/// Ends the wait, or keeps it for the next look.
void LocalStateLog::pursue(const std::shared_ptr<CatchUp>& wait) {
  if (stopped_) return wait->done(ErrorCode::broker_not_available);
  const BrokerId leader = events_.leader(tp_);
  const bool started = !started_.ended();  // until then, the node may not know of the topic
  if (started && !wait->end && std::exchange(wait->asked, leader) != leader) {
    partitions_.bounds(tp_, -1, [this, wait](const Result<service::Bounds>& bounds) {
      wait->asked = kNoBroker;
      if (!bounds || wait->end) return;
      wait->end = bounds->high_watermark;
      wake_catch_ups();
    });
  }
  // A follower may have dropped its state at this node's election, and has it again only when the log is loaded.
  const bool loading = leader == node_.config.node_id && !leads();
  const bool current = wait->end && known_ >= *wait->end && !loading;
  if (current || (started && !events_.topic(tp_.topic))) return wait->done({});
  if (node_.runtime.now() >= wait->until)
    return wait->done(wait->end ? ErrorCode::request_timed_out : ErrorCode::leader_not_available);
  catch_ups_.push_back(wait);
  if (!catch_up_timer_.armed()) node_.runtime.arm_in(catch_up_timer_, kCatchUpPoll);
}

void LocalStateLog::pursue_all() {
  for (const auto& wait : std::exchange(catch_ups_, {})) pursue(wait);
}

void LocalStateLog::wake_catch_ups() {
  if (!catch_ups_.empty()) node_.runtime.arm_in(catch_up_timer_, Duration(0));
}

void LocalStateLog::read(Offset offset, std::function<void(Result<Buffer>)> done) {
  if (!leads()) return done(ErrorCode::not_leader_or_follower);
  term_->partition().log().read({.from = offset, .up_to = offset + 1, .max_bytes = 1, .service = ServiceClass::light},
                                [offset, done = std::move(done)](const Result<log::ReadResult>& read) {
                                  if (!read) return done(read.error());
                                  Result<Buffer> value = ErrorCode::not_leader_or_follower;
                                  service::each_record(read->batches, offset, [&](const wire::RecordView& r) {
                                    if (r.offset == offset && r.value) value = Buffer::copy_of(*r.value);
                                  });
                                  done(std::move(value));
                                });
}

void LocalStateLog::shrink(Duration grace) {
  // The follower must have had everything: a deletion in flight would come before the copy of what it deletes.
  if (!leads() || term_->shrinking || next_ < term_->log_end_offset()) return;
  term_->shrinking = true;
  follower_.write_state(term_->guard([this, grace, from = term_->log_end_offset()](const Status& written) {
    term_->state_at = written ? std::optional(from) : std::nullopt;
    term_->cut_at = node_.runtime.now() + grace;
    if (grace == Duration{}) end_shrink();
  }));
}

void LocalStateLog::end_shrink() {
  log::PartitionLog& log = term_->partition().log();
  if (term_->state_at && log.advance_log_start(*term_->state_at).ok()) follower_.on_shrunk();
  term_->shrinking = false;
  term_->cut_at = MonoTime::max();
  // The size includes old records in the newest segment. It is set after a failure, too, which is not retried at once.
  term_->shrink_at = std::max(shrink_bytes_, 2 * log.size_bytes());
}

}  // namespace weir::broker
