#include "broker/local/shared_reads.h"

#include <algorithm>

#include "base/wire/record_batch.h"

namespace weir::broker {
namespace {

constexpr size_t kStepBytes = 1 << 20;  // read at once: checking them takes a fraction of a millisecond
constexpr Duration kKeepFor = std::chrono::seconds(2);

Offset end_of(const BufferChain& buffers, Offset from) {
  Offset end = from;
  wire::BatchIterator batches(buffers.empty() ? ConstBytes() : buffers.back().bytes());
  while (auto batch = batches.next()) end = std::max(end, batch->end_offset());
  return end;
}

size_t first_batch_bytes(ConstBytes bytes) {
  const auto batch = wire::BatchIterator(bytes).next();
  return batch ? batch->size_in_bytes() : 0;
}

/// How many bytes of batches end at or before `offset`.
size_t bytes_before(Offset offset, ConstBytes bytes) {
  size_t before = 0;
  wire::BatchIterator batches(bytes);
  for (auto batch = batches.next(); batch && batch->end_offset() <= offset; batch = batches.next())
    before += batch->size_in_bytes();
  return before;
}

}  // namespace

SharedReads::SharedReads(io::Runtime& runtime, Read read, std::function<size_t()> kept_bytes_max)
    : runtime_(runtime),
      read_(std::move(read)),
      kept_bytes_max_(std::move(kept_bytes_max)),
      timer_([this] { clean_up(); }) {}

void SharedReads::close() {
  lifetime_.end();
  if (timer_.armed()) runtime_.disarm(timer_);
  logs_.clear();
  kept_.clear();
  waiting_.clear();
}

void SharedReads::read(const service::ReadPartition& target, Offset from, size_t bytes_max, Done done) {
  if (lifetime_.ended()) return;
  Log& log = logs_[target];
  if (auto was = log.resting.find(from); was != log.resting.end()) log.resting.erase(was);
  std::erase_if(log.resting, [&](const auto& reader) { return reader.second + kKeepFor <= runtime_.now(); });
  step(std::make_shared<Reader>(Reader{target, from, bytes_max, std::move(done), {}}));
}

void SharedReads::step(const ReaderPtr& reader) {
  Log& log = logs_[reader->target];
  log.used = runtime_.now();
  const Offset from = reader->next;
  if (auto after = log.parts.upper_bound(from); after != log.parts.begin()) {
    const Part& part = std::prev(after)->second;
    if (from < part.end) return take(reader, log, part);
  }
  auto& readers = log.reads[from];
  readers.push_back(reader);
  if (readers.size() > 1) return;
  waiting_.push_back({reader->target, from, std::min(reader->bytes_left, kStepBytes)});
  if (!began_) begin_next();
}

void SharedReads::begin_next() {
  if (waiting_.empty()) return;
  const Waiting next = std::move(waiting_.front());
  waiting_.pop_front();
  began_ = true;
  runtime_.post(lifetime_.guard([this] {
    began_ = false;
    begin_next();
  }));
  read_(next.target, next.from, next.bytes, lifetime_.guard([this, next](Result<service::ReadBatches> result) {
    on_read(next.target, next.from, std::move(result));
  }));
}

void SharedReads::on_read(const service::ReadPartition& target, Offset from, Result<service::ReadBatches> result) {
  Log& log = logs_[target];
  const std::vector<ReaderPtr> readers = std::move(log.reads.extract(from).mapped());
  const auto alive = lifetime_.watch();  // a reader may end all this
  log.used = runtime_.now();
  if (!timer_.armed()) runtime_.arm_in(timer_, kKeepFor);
  if (!result) {
    for (const ReaderPtr& r : readers) {
      // What was read before the error counts; the next read gets the error.
      r->got.buffers.empty() ? r->done(result.error()) : r->done(std::move(r->got));
      if (!alive) return;
    }
    return;
  }
  log.high_watermark = result->high_watermark;
  log.log_start_offset = result->log_start_offset;
  Part part{end_of(result->buffers, from), std::move(result->buffers), {}};
  // A name alone may soon belong to another topic, with other records at the same offsets.
  const bool needed_later = !target.topic_id.is_zero() && others_follow(log, part.end);
  if (needed_later || readers.size() > 1)
    for (const Buffer& b : part.buffers) part.shared.push_back(service::SharedRecords::of(b));
  part.shared.resize(part.buffers.size());
  if (needed_later) keep(target, log, from, part);
  for (const ReaderPtr& r : readers) {
    take(r, log, part);
    if (!alive) return;
  }
}

/// Whether a reader that is not among those of the last read has yet to get to `end`.
bool SharedReads::others_follow(const Log& log, Offset end) {
  return (!log.resting.empty() && log.resting.begin()->first < end) ||
         (!log.reads.empty() && log.reads.begin()->first < end);
}

void SharedReads::take(const ReaderPtr& reader, Log& log, const Part& part) {
  for (size_t i = 0; i < part.buffers.size(); ++i) {
    const size_t before = bytes_before(reader->next, part.buffers[i]);
    if (before == part.buffers[i].size()) continue;
    reader->got.buffers.push_back(part.buffers[i].slice(before));
    reader->got.shared.push_back(part.shared[i]);
  }
  reader->next = std::max(reader->next, part.end);
  reader->bytes_left -= std::min(reader->bytes_left, chain_size(part.buffers));
  // Reads may end in another order than they began, and the last one knows an older high watermark.
  reader->got.high_watermark = std::max(log.high_watermark, part.end);
  reader->got.log_start_offset = log.log_start_offset;
  // Another read returns at least one batch, so it is only worth it if half of a batch of this size still fits.
  const size_t batch_bytes = part.buffers.empty() ? 0 : first_batch_bytes(part.buffers.back());
  if (reader->bytes_left > batch_bytes / 2 && reader->next < log.high_watermark) {
    return runtime_.post(lifetime_.guard([this, reader] { step(reader); }));
  }
  log.resting.emplace(reader->next, runtime_.now());
  reader->done(std::move(reader->got));
}

void SharedReads::keep(const service::ReadPartition& target, Log& log, Offset from, Part part) {
  const size_t bytes = chain_size(part.buffers);
  kept_bytes_ += bytes;
  kept_.push_back({target, from, bytes, runtime_.now()});
  log.parts.insert_or_assign(from, std::move(part));
  while (kept_bytes_ > kept_bytes_max_()) forget_oldest();
}

void SharedReads::forget_oldest() {
  const Kept& oldest = kept_.front();
  logs_.at(oldest.target).parts.erase(oldest.from);
  kept_bytes_ -= oldest.bytes;
  kept_.pop_front();
}

void SharedReads::clean_up() {
  const MonoTime now = runtime_.now();
  while (!kept_.empty() && kept_.front().at + kKeepFor <= now) forget_oldest();
  std::erase_if(logs_, [&](const auto& entry) {
    const Log& log = entry.second;
    return log.parts.empty() && log.reads.empty() && log.used + kKeepFor <= now;
  });
  // A read in flight arms the timer when it ends.
  const bool more = std::any_of(logs_.begin(), logs_.end(), [](const auto& l) { return l.second.reads.empty(); });
  if (!kept_.empty() || more) runtime_.arm_in(timer_, kKeepFor);
}

}  // namespace weir::broker
