#include "processor/monitor/host/alert_log.h"

#include <algorithm>

#include "base/util/diag.h"
#include "base/wire/record_batch.h"
#include "broker/topic_creator.h"

namespace weir::main {
namespace {

using processor::alert::AlertRecord;

const TopicPartition kAlerts{kAlertsTopic, 0};
constexpr size_t kReadBytes = 4 << 20;
constexpr size_t kBatchBytes = 512 << 10;
constexpr uint64_t kShrinkBytes = 32 << 20;
constexpr Duration kTimeout = std::chrono::seconds(30), kRetry = std::chrono::milliseconds(500);

std::optional<ConstBytes> value_of(const AlertRecord& r) {
  return r.value ? std::optional(as_bytes(*r.value)) : std::nullopt;
}

}  // namespace

AlertLog::AlertLog(broker::Services& node, Follower& follower)
    : node_(node), follower_(follower), partitions_(node), retry_([this] { begin(reader_); }) {}

void AlertLog::start() {
  started_ = true;
  node_.quorum.add_listener(*this);
  look();
}

void AlertLog::stop() {
  if (!std::exchange(started_, false)) return;
  *alive_ = false;
  ++reader_;
  leads_ = false;
  if (partition_ && watching()) partition_->unwatch(*this);
  node_.runtime.disarm(retry_);
  partitions_.close();
}

/// Notices when the topic is created or replaced, and when this node becomes its leader or stops leading it.
void AlertLog::look() {
  if (!started_) return;
  const auto* topic = node_.image().topic(kAlertsTopic);
  replication::Partition* found = node_.replicas.find(kAlerts);
  if (found != partition_ || (found && !watching())) {
    if (partition_ && watching()) partition_->unwatch(*this);
    partition_ = found;
    if (found) found->watch(*this);
  }
  const Uuid id = topic ? topic->id : Uuid();
  const LeaderEpoch epoch = found && found->leads() ? found->leader_epoch() : kNoLeaderEpoch;
  if (id == topic_ && epoch == lead_epoch_) return;
  topic_ = id;
  lead_epoch_ = epoch;
  start_over({});
}

void AlertLog::start_over(Duration pause) {
  ++reader_;
  next_ = 0;
  leads_ = false;
  current_.clear();
  node_.runtime.disarm(retry_);
  if (lead_epoch_ != kNoLeaderEpoch) lead_from_ = partition_->log_end_offset();
  follower_.on_reset();
  if (!topic_.is_zero()) node_.runtime.arm_in(retry_, pause);
}

void AlertLog::begin(uint64_t reader) {
  partitions_.bounds(kAlerts, -1, [this, reader](Result<PartitionClient::Bounds> b) {
    if (reader != reader_) return;
    if (!b) return node_.runtime.arm_in(retry_, kRetry);
    // The deleted records may have been those that remove a key.
    if (next_ > 0 && next_ < b->log_start_offset) return start_over({});
    next_ = std::max(next_, b->log_start_offset);
    lead_if_all_is_read();
    read(reader);
  });
}

void AlertLog::read(uint64_t reader) {
  partitions_.read(kAlerts, next_, kReadBytes, [this, reader](Result<PartitionClient::Batches> r) {
    if (reader != reader_) return;
    if (!r) return node_.runtime.arm_in(retry_, kRetry);
    take(reader, r->buffers);
  });
}

void AlertLog::take(uint64_t reader, const BufferChain& buffers) {
  std::vector<AlertRecord> out;
  for (const Buffer& b : buffers) {
    wire::BatchIterator batches(b);
    while (auto batch = batches.next()) {
      auto records = wire::RecordIterator::open(*batch);
      while (auto r = records && !batch->is_control() ? records->next() : std::nullopt) {
        if (r->offset < next_ || !r->key) continue;
        AlertRecord& record = out.emplace_back();
        record.key = as_string(*r->key);
        if (r->value) record.value = as_string(*r->value);
        record.value ? (void)(current_[record.key] = *record.value) : (void)current_.erase(record.key);
      }
      next_ = std::max(next_, batch->end_offset());
    }
  }
  if (!out.empty()) follower_.on_records(std::move(out));
  lead_if_all_is_read();
  shrink();
  if (reader == reader_) read(reader);
}

void AlertLog::lead_if_all_is_read() {
  if (leads_ || lead_epoch_ == kNoLeaderEpoch || next_ < lead_from_) return;
  leads_ = true;
  shrink_at_ = kShrinkBytes;
  follower_.on_lead(reader_);
}

void AlertLog::write(uint64_t term, const std::vector<AlertRecord>& records, std::function<void(Status)> done) {
  if (!leads_ || term != reader_) return done(ErrorCode::not_leader_or_follower);
  auto open = std::make_shared<size_t>(1);
  auto failed = std::make_shared<Status>();
  auto finish = [this, alive = alive_, term, open, failed, done = std::move(done)](Status s) {
    if (!s) *failed = s;
    if (--*open > 0) return;
    done(*failed);
    if (*alive && !*failed && term == reader_) start_over(kRetry);
  };
  const wire::RecordBatchBuilder::Options options{.compression = wire::Compression::zstd};
  wire::RecordBatchBuilder batch(options);
  auto flush = [&] {
    ++*open;
    partition_->produce(batch.build(), -1, kTimeout, log::PartitionLog::Origin::coordinator,
                        [finish](Result<replication::ProduceOutcome> outcome) {
                          finish(outcome ? Status() : Status(outcome.error()));
                        });
    batch = wire::RecordBatchBuilder(options);
  };
  for (const AlertRecord& r : records) {
    batch.append(node_.runtime.wall_now(), as_bytes(r.key), value_of(r));
    if (batch.size_in_bytes() >= kBatchBytes) flush();
  }
  if (!batch.empty()) flush();
  finish({});
}

void AlertLog::request(AlertRecord record, std::function<void(Status)> done) {
  node_.topics.ensure(kAlertsTopic, [this, alive = alive_, record = std::move(record), done](ErrorCode code) {
    if (!*alive) return done(ErrorCode::not_leader_or_follower);
    if (code != ErrorCode::none) return done(code);
    wire::RecordBatchBuilder batch;
    batch.append(node_.runtime.wall_now(), as_bytes(record.key), value_of(record));
    partitions_.append(kAlerts, batch.build(), kTimeout,
                       [done](Result<Offset> written) { done(written ? Status() : Status(written.error())); });
  });
}

/// The topic is compacted by its leader, which writes the newest records once more and deletes all before them.
void AlertLog::shrink() {
  if (!leads_ || partition_->log().size_bytes() < shrink_at_ || next_ < partition_->log_end_offset()) return;
  const Offset from = partition_->log_end_offset();
  shrink_at_ = UINT64_MAX;
  std::vector<AlertRecord> all;
  for (const auto& [key, value] : current_) all.push_back({key, value});
  write(reader_, all, [this, alive = alive_, term = reader_, from](Status s) {
    if (!*alive || term != reader_ || !s) return;
    (void)partition_->log().advance_log_start(from);
    shrink_at_ = std::max(kShrinkBytes, 2 * partition_->log().size_bytes());
  });
}

}  // namespace weir::main
