#include "broker/coordinators/share/led_share.h"

#include <algorithm>

#include "base/wire/aborted_filter.h"
#include "broker/context/faults.h"
#include "broker/context/offset_reset.h"
#include "broker/context/topic_settings.h"
#include "broker/coordinators/group/group_coordinator.h"
#include "broker/coordinators/share/letter_topic.h"
#include "broker/coordinators/share/share_sessions.h"
#include "broker/coordinators/share_state/share_state_client.h"
#include "replication/metadata/share_version.h"

namespace weir::broker {

LedShare::LedShare(Services& node, ShareKey key, replication::Partition& partition)
    : node_(node), key_(std::move(key)), leader_epoch_(partition.leader_epoch()) {
  partition.watch(*this);
}

replication::Partition* LedShare::partition() const {
  replication::Partition* partition = node_.replicas.find(key_.tp.topic_id, key_.tp.partition);
  const bool serves = failure_ == ErrorCode::none && partition &&
                      partition->check_leader_epoch(leader_epoch_, true) == ErrorCode::none;
  return serves ? partition : nullptr;
}

void LedShare::read_config() {
  if (std::exchange(config_read_at_, node_.image().offset) != node_.image().offset)
    config_ = config::make_group_config(layers_of_group(node_.image(), node_.config, key_.group));
  if (state_)
    state_->limits = {config_.share_partition_max_record_locks, config_.share_delivery_count_limit,
                      std::chrono::milliseconds(config_.share_record_lock_duration_ms),
                      config_.share_renew_acknowledge_enable,
                      !replication::dead_letter_topic(node_.image(), key_.group).empty()};
}

// --- loading

void LedShare::start() {
  using Response = wire::ReadShareGroupStateSummaryResponse;
  node_.share_state_client.call<Response, wire::ReadShareGroupStateSummaryRequest>(
      key_, {}, [weak = weak_from_this()](Result<Response::PartitionResult> stored) {
        const auto self = weak.lock();
        if (!self) return;
        if (!stored) return self->fail(stored.code());
        stored->start_offset >= 0 ? self->load() : self->check_group();
      });
}

void LedShare::check_group() {
  using Response = wire::ShareGroupDescribeResponse;
  auto described = [weak = weak_from_this()](const Result<Response>& response) {
    const auto self = weak.lock();
    if (!self) return;
    const replication::TopicImage* topic = self->node_.image().topic(self->key_.tp.topic_id);
    if (!topic) return self->fail(ErrorCode::unknown_topic_id);
    auto subscribes = [&](const Response::Member& m) {
      return std::ranges::count(m.subscribed_topic_names, topic->name);
    };
    if (response && response->groups.size() == 1 && std::ranges::any_of(response->groups[0].members, subscribes))
      return self->load();
    self->refused_ = true;
    self->fail(ErrorCode::group_id_not_found);
  };
  const wire::ShareGroupDescribeRequest request{{key_.group}};
  const BrokerId coordinator = coordinator_of(node_.image(), kOffsetsTopic, key_.group);
  if (coordinator == kNoBroker) return described(ErrorCode::coordinator_not_available);
  if (coordinator == node_.node_id()) return described(node_.groups.describe(request));
  replication::call<Response>(node_.peers, coordinator, replication::Lane::share_state, request,
                              wire::ShareGroupDescribeRequest::kMaxVersion, std::chrono::seconds(3), described);
}

void LedShare::load() {
  using Response = wire::ReadShareGroupStateResponse;
  node_.share_state_client.call<Response, wire::ReadShareGroupStateRequest>(
      key_, {.leader_epoch = leader_epoch_}, [weak = weak_from_this()](Result<Response::PartitionResult> stored) {
        const auto self = weak.lock();
        if (!self) return;
        if (!stored) return self->fail(stored.code());
        self->state_epoch_ = stored->state_epoch;
        self->needs_start_ = stored->start_offset < 0;
        if (self->needs_start_) return self->find_start();
        RecordRanges records(stored->start_offset);
        records.merge(stored->state_batches);
        self->begin(std::move(records), false);
      });
}

void LedShare::verify() {
  using Response = wire::ReadShareGroupStateSummaryResponse;
  if (!state_) return;  // it is being loaded
  ++verifications_;
  node_.share_state_client.call<Response, wire::ReadShareGroupStateSummaryRequest>(
      key_, {}, [weak = weak_from_this()](Result<Response::PartitionResult> stored) {
        const auto self = weak.lock();
        if (!self) return;
        --self->verifications_;
        if (!stored) return self->fail(stored.code());
        const bool same = stored->state_epoch == self->state_epoch_ && stored->start_offset >= 0;
        same ? self->on_partition_moved() : self->fail(ErrorCode::fenced_state_epoch);
      });
}

void LedShare::find_start() {
  replication::Partition* led = partition();
  if (!led || !led->high_watermark_known()) return;  // on_partition_moved() comes back
  needs_start_ = false;
  read_config();
  const Result<OffsetReset> parsed = OffsetReset::parse(config_.share_auto_offset_reset);
  const OffsetReset reset = parsed ? *parsed : OffsetReset{};
  const Offset end = led->high_watermark();
  if (reset.kind != OffsetReset::Kind::by_duration)
    return begin(RecordRanges(reset.kind == OffsetReset::Kind::earliest ? led->log_start_offset() : end), true);
  const WallMillis since = std::max<WallMillis>(0, node_.runtime.wall_now() - reset.age_ms);
  led->offset_for_timestamp(since, end, [weak = weak_from_this(), end](Result<log::TimestampOffset> at) {
    if (const auto self = weak.lock())
      at ? self->begin(RecordRanges(at->offset < 0 ? end : at->offset), true) : self->fail(at.code());
  });
}

void LedShare::begin(RecordRanges records, bool is_new) {
  const Offset start = records.start();
  auto ready = [weak = weak_from_this(), records = std::move(records)] {
    const auto self = weak.lock();
    if (!self) return;
    self->state_.emplace(records);
    self->read_config();
    if (self->archiving() > 0) self->store();
    self->on_partition_moved();
  };
  if (!is_new) return ready();
  // Stored before anything is delivered: the next leader would choose a later start, and skip the records in between.
  using Response = wire::WriteShareGroupStateResponse;
  node_.share_state_client.call<Response, wire::WriteShareGroupStateRequest>(
      key_, {.state_epoch = state_epoch_, .leader_epoch = leader_epoch_, .start_offset = start},
      [weak = weak_from_this(), ready](Result<Response::PartitionResult> written) {
        if (const auto self = weak.lock()) written ? ready() : self->fail(written.code());
      });
}

// --- delivery

bool LedShare::has_records() const {
  replication::Partition* led = state_ && verifications_ == 0 ? partition() : nullptr;
  const std::optional<Offset> next = led ? state_->next_offset() : std::nullopt;
  if (!next) return false;
  const Offset end = config_.share_isolation_level == "read_committed" ? led->last_stable_offset()
                                                                       : led->high_watermark();
  const Offset from = std::max(*next, led->log_start_offset());
  return from < end && led->prepare_read(from);
}

void LedShare::acquire(SharePartition::Claim claim, size_t bytes_max, std::function<void(Result<Acquired>)> done) {
  replication::Partition& led = *partition();
  if (const auto next = state_->next_offset(); next && *next < led.log_start_offset()) led.note_missed(*next);
  if (state_->skip_to(led.log_start_offset())) store();
  const std::optional<Offset> from = state_->next_offset();
  if (!from || !led.prepare_read(*from)) return done(Acquired{});
  const auto isolation = config_.share_isolation_level == "read_committed" ? replication::Isolation::read_committed
                                                                           : replication::Isolation::read_uncommitted;
  led.read(*from, bytes_max, true, isolation,
           [weak = weak_from_this(), claim = std::move(claim), from = *from,
            done = std::move(done)](Result<log::ReadResult> read) {
             const auto self = weak.lock();
             if (!self || !self->partition()) return done(ErrorCode::not_leader_or_follower);
             if (read.code() == ErrorCode::offset_out_of_range) return done(Acquired{});  // deleted in the meantime
             read ? done(self->take(claim, from, *read)) : done(self->partition()->read_error(read.code()));
           });
}

LedShare::Acquired LedShare::take(const SharePartition::Claim& claim, Offset from, const log::ReadResult& read) {
  wire::AbortedFilter aborted(config_.share_isolation_level == "read_committed" ? read.aborted
                                                                                : std::vector<log::AbortedTxn>{});
  std::vector<SharePartition::Batch> batches;
  std::vector<Buffer> slices;
  for (const Buffer& buffer : read.batches) {
    wire::BatchIterator iterator(buffer);
    while (const auto b = iterator.next()) {
      batches.push_back(
          {b->base_offset(), b->end_offset(), aborted.is_aborted(*b) || b->is_control() || b->records_count() == 0});
      slices.push_back(buffer.slice(buffer.size() - iterator.leftover() - b->size_in_bytes(), b->size_in_bytes()));
    }
  }
  const Offset start = state_->records().start();
  Acquired out{{}, state_->acquire(claim, from, batches, node_.runtime.now())};
  watch_locks();
  auto range = out.ranges.begin();
  for (size_t i = 0; i < batches.size(); ++i) {
    while (range != out.ranges.end() && range->last < batches[i].base) ++range;
    if (range == out.ranges.end() || range->first >= batches[i].end) continue;
    out.batches.push_back(std::move(slices[i]));
    out.end_offset = batches[i].end;
  }
  if (state_->records().start() > start) store();
  return out;
}

void LedShare::acknowledge(const std::string& member, std::span<const AcknowledgementBatch> batches, Done done) {
  if (failure_ != ErrorCode::none) return done(failure_);
  // Nothing has been acquired from a state that is still loading.
  const ErrorCode code = state_ ? state_->acknowledge(member, batches, node_.runtime.now())
                                : ErrorCode::invalid_record_state;
  if (code != ErrorCode::none || faults().acknowledgement_not_stored) return wake(), done(code);
  watch_locks();
  store(std::move(done));
}

void LedShare::watch_locks() {
  const MonoTime due = node_.runtime.now() + state_->limits.lock_duration;
  if (!lock_timer_.armed() || due < lock_timer_.due()) node_.runtime.arm(lock_timer_, due);
}

void LedShare::expire_locks() {
  read_config();
  const bool expired = state_->expire_locks(node_.runtime.now());
  if (const auto next = state_->next_expiry()) node_.runtime.arm(lock_timer_, *next);
  if (expired) store();
}

void LedShare::release_all(const std::string& member) {
  if (state_ && state_->release_all(member)) store();
}

void LedShare::tick() {
  read_config();
  std::erase_if(waiting_, [](const auto& entry) { return entry.first.expired(); });
  on_partition_moved();
}

void LedShare::on_partition_moved() {
  if (!partition())
    return fail(node_.image().topic(key_.tp.topic_id) ? ErrorCode::not_leader_or_follower
                                                      : ErrorCode::unknown_topic_id);
  if (needs_start_) return find_start();
  if (has_records()) wake();
}

void LedShare::wait(std::weak_ptr<void> owner, std::function<void()> wake) {
  waiting_.emplace_back(std::move(owner), std::move(wake));
}

void LedShare::wake() {
  if (waiting_.empty()) return;
  node_.runtime.defer([waiting = std::exchange(waiting_, {})] {
    for (const auto& [owner, wake] : waiting)
      if (const auto alive = owner.lock()) wake();
  });
}

// --- storing

void LedShare::store(Done done) {
  if (failure_ != ErrorCode::none) return done ? done(failure_) : void();
  if (done) to_store_.push_back(std::move(done));
  dirty_ = true;
  if (has_records()) wake();
  if (!writing_) write();
}

/// One write is in flight at a time, with everything that has changed since the last one.
void LedShare::write() {
  using Request = wire::WriteShareGroupStateRequest;
  using Response = wire::WriteShareGroupStateResponse;
  writing_ = true;
  dirty_ = false;
  constexpr size_t kLettersAtOnce = 2000;
  std::vector<DeadLetter> letters = state_->due_letters(sending_letters_ ? 0 : kLettersAtOnce);
  sending_letters_ |= !letters.empty();
  const RecordRanges& records = state_->records();
  node_.share_state_client.call<Response, Request>(
      key_,
      {0, state_epoch_, leader_epoch_, records.start(), records.complete_count(),
       records.stored<Request::StateBatch>()},
      [self = shared_from_this(), given_up = state_->take_given_up(), letters = std::move(letters),
       waiting = std::exchange(to_store_, {})](Result<Response::PartitionResult> written) {
        self->writing_ = false;
        if (!written) self->fail(written.code());
        if (written && given_up > 0) self->node_.share_sessions.note_given_up(self->key_, given_up);
        for (const Done& done : waiting) done(written ? ErrorCode::none : self->failure_);
        if (written && !letters.empty()) self->send_letters(letters);
        if (self->dirty_ && !self->writing_ && self->failure_ == ErrorCode::none) self->write();
      });
}

void LedShare::fail(ErrorCode code) {
  if (failure_ != ErrorCode::none) return;
  // Clients know what to do about this one: they refresh their metadata and fetch again.
  failure_ = code == ErrorCode::unknown_topic_id ? code : ErrorCode::not_leader_or_follower;
  const auto self = shared_from_this();
  for (const Done& done : std::exchange(to_store_, {})) done(failure_);
  wake();
}

// --- dead letters

void LedShare::send_letters(const std::vector<DeadLetter>& letters) {
  replication::Partition* led = partition();
  if (!led) return on_partition_moved();
  // Each attempt follows a write of the state, which fails if this leader was replaced or the offsets were reset.
  LetterWriter::Done done = [self = shared_from_this(), letters](Result<size_t> count) {
    if (count) self->state_->letters_done(std::span(letters).first(*count));
    if (self->letter_error_.empty()) self->letters_failing_since_ = self->node_.runtime.now();
    self->letter_error_ = count ? "" : count.error().detail;
    self->sending_letters_ = false;
    self->store();
  };
  if (faults().letter_not_awaited) std::exchange(done, [](const Result<size_t>&) {})(letters.size());
  node_.share_sessions.letters().write(key_.group, *led, letters, std::move(done));
}

std::optional<service::Finding> LedShare::letter_problem() const {
  constexpr Duration kPatience = std::chrono::seconds(10);
  const replication::Partition* led = partition();
  if (!led || !state_ || !(state_->limits.dead_letters || sending_letters_)) return std::nullopt;
  const LetterTopic topic(node_, key_.group, led->tp().topic);
  service::Finding found{.kind = "dead_letters_failing",
                         .subject = key_.group,
                         .detail = topic.unfit.empty() ? topic.denied : topic.unfit,
                         .about = {.topic = led->tp().topic, .group = key_.group}};
  if (found.detail.empty() && node_.runtime.now() - letters_failing_since_ >= kPatience)
    found.detail = letter_error_, found.of_outage = true;
  return found.detail.empty() ? std::nullopt : std::optional(found);
}

}  // namespace weir::broker
