#include "base/service/shared_records.h"

#include <algorithm>
#include <cstring>
#include <exception>

#include "base/util/bytes.h"
#include "base/util/memory_account.h"
#include "base/wire/compress.h"

namespace weir::service {

namespace {

constexpr size_t kSharedBytesMax = 64 << 20;
constexpr size_t kRecordsBytesMax = 256 << 20;  // of one batch, as RecordIterator::open() allows

std::atomic<size_t> shared_bytes;  // by all jobs of the process

/// The same batch without compression. Its CRC is not valid.
Result<Buffer> decompressed(const wire::RecordBatchView& batch) {
  using namespace wire::batch_layout;
  TRY_ASSIGN(Buffer records, wire::decompress(batch.compression(), batch.records(), kRecordsBytesMax));
  Buffer out = Buffer::allocate(wire::kBatchHeaderBytes + records.size());
  std::memcpy(out.data(), batch.bytes().data(), wire::kBatchHeaderBytes);
  std::memcpy(out.data() + wire::kBatchHeaderBytes, records.data(), records.size());
  store_be<int32_t>(out.data() + kBatchLength, static_cast<int32_t>(out.size() - wire::kBatchLengthOverhead));
  store_be<int16_t>(out.data() + kAttributes, static_cast<int16_t>(batch.attributes() & ~7));
  return out;
}

}  // namespace

std::shared_ptr<SharedRecords> SharedRecords::of(ConstBytes bytes) {
  size_t batches = 0;
  bool compressed = false;
  wire::BatchIterator all(bytes);
  for (auto b = all.next(); b; b = all.next(), ++batches)
    compressed = compressed || b->compression() != wire::Compression::none;
  if (!compressed) return nullptr;
  std::shared_ptr<SharedRecords> out(new SharedRecords(batches));
  wire::BatchIterator again(bytes);
  for (size_t i = 0; i < batches; ++i) out->batches_[i].at = again.next()->bytes().data();
  return out;
}

SharedRecords::~SharedRecords() {
  for (size_t i = 0; i < count_; ++i) shared_bytes -= batches_[i].plain.size();
}

const Buffer* SharedRecords::plain(const wire::RecordBatchView& batch) {
  Batch* end = batches_.get() + count_;
  Batch* found = std::lower_bound(batches_.get(), end, batch.bytes().data(),
                                  [](const Batch& b, const uint8_t* at) { return b.at < at; });
  if (found == end || found->at != batch.bytes().data()) return nullptr;
  while (true) {
    State now = found->state.load();
    if (now == State::plain) return &found->plain;
    if (now == State::damaged) return nullptr;
    if (now == State::busy) {
      found->state.wait(State::busy);
      continue;
    }
    if (shared_bytes.load() > std::min(kSharedBytesMax, read_ahead_allowance())) return nullptr;
    if (!found->state.compare_exchange_strong(now, State::busy)) continue;
    Result<Buffer> plain = ErrorCode::limit_reached;
    try {
      plain = decompressed(batch);
    } catch (const std::exception&) {
      // Other jobs wait for the state to change. Each then decompresses the batch by itself.
    }
    if (plain) {
      found->plain = std::move(*plain);
      shared_bytes += found->plain.size();
    }
    found->state.store(plain ? State::plain : State::damaged);
    found->state.notify_all();
  }
}

std::vector<std::shared_ptr<SharedRecords>> SharedRecordsIndex::of(const BufferChain& buffers, bool others_read) {
  /// It keeps the bytes, so that their address stands for nothing else while an entry is alive.
  struct Owner {
    Buffer bytes;
    std::shared_ptr<SharedRecords> records;
  };
  if (by_bytes_.size() >= prune_at_) {
    std::erase_if(by_bytes_, [](const auto& entry) { return entry.second.expired(); });
    prune_at_ = 2 * by_bytes_.size() + 64;
  }
  std::vector<std::shared_ptr<SharedRecords>> out;
  for (const Buffer& bytes : buffers) {
    const std::pair<const uint8_t*, size_t> key(bytes.data(), bytes.size());
    const auto known = by_bytes_.find(key);
    out.push_back(known == by_bytes_.end() ? nullptr : known->second.lock());
    if (out.back() || !others_read) continue;
    if (const auto made = SharedRecords::of(bytes))
      by_bytes_[key] = out.back() = {std::make_shared<Owner>(Owner{bytes, made}), made.get()};
  }
  return out;
}

}  // namespace weir::service
