#include "broker/coordinators/coordinator_runtime.h"

#include <algorithm>

#include "base/util/check.h"
#include "base/util/gather.h"
#include "base/wire/messages/describe_topic_partitions.h"
#include "base/wire/record_batch.h"
#include "broker/context/faults.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

constexpr size_t kLoadBytes = 1 << 20;  // replayed in one turn
constexpr Duration kConfirmTimeout = std::chrono::seconds(1);

/// The error that a client gets when its records could not be written.
ErrorCode coordinator_error(ErrorCode code) {
  switch (code) {
    case ErrorCode::none:
    case ErrorCode::invalid_producer_epoch:
    case ErrorCode::transaction_coordinator_fenced:
      return code;
    case ErrorCode::not_enough_replicas:
    case ErrorCode::no_space:
      return ErrorCode::coordinator_not_available;
    case ErrorCode::record_list_too_large:
      return ErrorCode::invalid_commit_offset_size;
    default:
      return ErrorCode::not_coordinator;
  }
}

Buffer make_batch(const CoordinatorRecords& records, WallMillis now) {
  const ProducerIdAndEpoch producer = records.front().producer;
  if (const auto& marker = records.front().marker) {
    CHECK(records.size() == 1, "a marker has a batch of its own", records.size());
    return log::make_txn_marker(producer.id, producer.epoch, *marker, now);
  }
  wire::RecordBatchBuilder batch(
      {.producer_id = producer.id, .producer_epoch = producer.epoch, .transactional = producer.id != kNoProducerId});
  for (const CoordinatorRecord& r : records) {
    CHECK(r.producer == producer, "a batch belongs to one transaction", r.producer.id, producer.id);
    batch.append(now, r.key.bytes(), r.value ? std::optional(r.value->bytes()) : std::nullopt);
  }
  return batch.build();
}

}  // namespace

CoordinatorRuntime::CoordinatorRuntime(Services& node, replication::Partition& partition, Writers writers)
    : node_(node),
      partition_(&partition),
      load_end_(faults().load_to_high_watermark ? partition.high_watermark() : partition.log_end_offset()) {
  if (writers == Writers::clients) load_end_ = 0;
}

void CoordinatorRuntime::start() {
  partition_->watch(*this);
  on_partition_moved();
}

void CoordinatorRuntime::unload() {
  phase_ = Phase::unloaded;
  lifetime_.end();
  std::exchange(partition_, nullptr)->unwatch(*this);
  decider_.fail(ErrorCode::not_coordinator);
  for (const Done& done : std::exchange(to_confirm_, {})) done(ErrorCode::not_coordinator);
  on_unloaded();
}

void CoordinatorRuntime::tick() {
  if (phase_ == Phase::waiting) return on_partition_moved();
  if (!loaded()) return;
  if (decider_.waiting() > 0) decider_.expire(node_.runtime.now(), ErrorCode::coordinator_not_available);
  on_timer();
}

void CoordinatorRuntime::on_partition_moved() {
  const auto self = shared_from_this();  // a response may drop the last reference
  if (loaded()) return decider_.committed(partition_->high_watermark());
  if (phase_ != Phase::waiting || partition_->high_watermark() < load_end_) return;
  phase_ = Phase::loading;
  load();
}

void CoordinatorRuntime::load() {
  if (next_offset() >= load_end_) {
    phase_ = Phase::loaded;
    return on_loaded();
  }
  read_on(load_end_, kLoadBytes, [this](const Status& read) {
    if (read) return load();
    if (!std::exchange(load_failed_, true))
      WEIR_ERROR("{} cannot be loaded: {}; its clients have to wait", partition_->tp().to_string(),
                 read.error().message());
    phase_ = Phase::waiting;  // the next tick continues here
  });
}

void CoordinatorRuntime::read_on(Offset end, size_t bytes, std::function<void(Status)> done) {
  next_offset_ = next_offset();
  auto take = [this, done = std::move(done)](const Result<log::ReadResult>& read) {
    if (!read) return done(read.error());
    if (read->next_offset <= next_offset_) return done(Error(ErrorCode::corrupt_message, "read", "the log ends early"));
    for (const Buffer& batches : read->batches) replay_batches(batches);
    decider_.replayed(next_offset_ = read->next_offset);
    if (partition_) decider_.committed(partition_->high_watermark());
    node_.runtime.post(guard([done] { done({}); }));
  };
  // All of its clients wait while it loads.
  const ServiceClass service = loaded() ? ServiceClass::catching_up : ServiceClass::light;
  const bool sequential = loaded() || next_offset_ < partition_->local_start_offset();
  partition_->read({next_offset_, end, bytes, true, sequential, {}, service}, /*with_aborted=*/false,
                   guard(std::move(take)));
}

void CoordinatorRuntime::replay_batches(const Buffer& bytes) {
  wire::BatchIterator batches(bytes);
  while (const auto batch = batches.next()) {
    ProducerIdAndEpoch producer;
    if (batch->is_transactional()) producer = {batch->producer_id(), batch->producer_epoch()};
    if (batch->is_control()) {
      const auto marker = log::read_txn_marker(log::BatchHeader(batch->bytes().data()));
      if (marker) replay({{}, std::nullopt, producer, marker});
      continue;
    }
    auto records = wire::RecordIterator::open(*batch);
    while (const auto r = records ? records->next() : std::nullopt) {
      if (r->key)
        replay(
            {Buffer::copy_of(*r->key), r->value ? std::optional(Buffer::copy_of(*r->value)) : std::nullopt, producer});
    }
    if (const Status read = records ? records->status() : Status(records.error()); !read)
      WEIR_ERROR("{}: records of the batch at offset {} are skipped: {}", partition_->tp().to_string(),
                 batch->base_offset(), read.error().message());
  }
}

Result<Offset> CoordinatorRuntime::append(const CoordinatorRecords& records) {
  const Offset before = partition_->log_end_offset();
  auto refusal = std::make_shared<ErrorCode>(ErrorCode::none);
  // Commits arrive through on_partition_moved(). The callback only tells of a refusal, or of a disk that has failed.
  partition_->produce(
      make_batch(records, node_.runtime.wall_now()), -1,
      std::chrono::milliseconds(node_.config.offsets_commit_timeout_ms), log::PartitionLog::Origin::coordinator,
      guard([this, refusal](const Result<replication::ProduceOutcome>& outcome) {
        *refusal = outcome.code();
        if (outcome.code() != ErrorCode::kafka_storage_error) return;
        node_.runtime.defer(guard([this] { decider_.expire(MonoTime::max(), ErrorCode::not_coordinator); }));
      }));
  if (partition_->log_end_offset() > before) return partition_->log_end_offset();
  CHECK(*refusal != ErrorCode::none, "records were neither appended nor refused", before);
  return coordinator_error(*refusal);
}

ErrorCode CoordinatorRuntime::write(const CoordinatorRecords& records) {
  CHECK(phase_ >= Phase::loaded, "a write before the log is loaded");
  return decider_.apply(records).code();
}

void CoordinatorRuntime::at_commit(Done done) {
  if (faults().respond_before_commit) return done(ErrorCode::none);
  decider_.at_commit(std::move(done),
                     node_.runtime.now() + std::chrono::milliseconds(node_.config.offsets_commit_timeout_ms));
}

void CoordinatorRuntime::commit(const CoordinatorRecords& records, Done done) {
  const ErrorCode code = write(records);
  code == ErrorCode::none ? at_commit(std::move(done)) : done(code);
}

void CoordinatorRuntime::when_committed(std::function<void()> task) {
  decider_.at_commit([task = std::move(task)](ErrorCode code) {
    if (code == ErrorCode::none) task();
  });
}

void CoordinatorRuntime::confirm(const CoordinatorRecord& no_op, Done done) {
  // The calls of one turn share a round of requests.
  if (to_confirm_.empty()) node_.runtime.defer(guard([this, no_op] { send_confirmation(no_op); }));
  to_confirm_.push_back(std::move(done));
}

void CoordinatorRuntime::send_confirmation(const CoordinatorRecord& no_op) {
  using Request = wire::DescribeTopicPartitionsRequest;
  using Response = wire::DescribeTopicPartitionsResponse;
  struct Witnesses {
    bool agree = true;
  };
  const Done done = [waiting = std::exchange(to_confirm_, {})](ErrorCode code) {
    for (const Done& one : waiting) one(code);
  };
  const Gather<Witnesses> all([weak = weak_from_this(), no_op, done](Witnesses witnesses) {
    const auto self = weak.lock();
    if (!self || !self->loaded()) return done(ErrorCode::not_coordinator);
    witnesses.agree ? done(ErrorCode::none) : self->commit({no_op}, done);
  });
  const TopicPartition& tp = partition_->tp();
  const Request request{{{tp.topic}}, 1, Request::Cursor{tp.topic, tp.partition}};
  for (const BrokerId replica : partition_->view(node_.runtime.now()).isr) {
    if (replica == node_.node_id()) continue;
    replication::call<Response>(
        node_.peers, replica, replication::Lane::view, request, 0, kConfirmTimeout,
        [part = all.part(), id = partition_->topic_id(), epoch = partition_->leader_epoch()](Result<Response> r) {
          part->agree = part->agree && r && r->topics.size() == 1 && r->topics[0].topic_id == id &&
                        r->topics[0].partitions.size() == 1 && r->topics[0].partitions[0].leader_epoch <= epoch;
          part.done();
        });
  }
  all.seal();
}

bool CoordinatorRuntime::stalled() const {
  if (high_watermark() == log_end_offset()) return false;
  return std::ranges::all_of(partition_->view(node_.runtime.now()).replicas, [this](const auto& replica) {
    return !replica.in_sync || replica.durable_end == log_end_offset();
  });
}

}  // namespace weir::broker
