#include "broker/coordinators/share/letter_batch.h"

#include "base/wire/record_batch.h"

namespace weir::broker {
namespace {

class LetterPacker {
 public:
  explicit LetterPacker(const LetterDraft& draft) : draft_(draft) {}

  void copy_from(const wire::RecordBatchView& batch) {
    add_bare_below(batch.base_offset());
    if (batch.is_control() || next() >= batch.end_offset()) return;
    auto records = wire::RecordIterator::open(batch);
    while (const auto record = records ? records->next() : std::nullopt) {
      add_bare_below(record->offset);
      if (next() == record->offset) add(&*record);
    }
  }
  LetterBatch finish() {
    add_bare_below(INT64_MAX);
    out_.bytes = builder_.build();
    return std::move(out_);
  }

 private:
  /// A batch with several letters has at most this size, whatever the topic allows.
  static constexpr size_t kBytesMax = size_t{1} << 20;
  /// An offset within a batch, and with it the record's length, can take this many bytes more than the first one.
  static constexpr size_t kDeltaBytes = 5;

  Offset next() const {
    return full_ || out_.letters == draft_.letters.size() ? INT64_MAX : draft_.letters[out_.letters].offset;
  }
  void add_bare_below(Offset end) {
    while (next() < end) add(nullptr);
  }
  void append(wire::RecordBatchBuilder& to, const wire::RecordView* record) const {
    const DeadLetter& letter = draft_.letters[out_.letters];
    const std::string partition = std::to_string(draft_.source.partition);
    const std::string offset = std::to_string(letter.offset);
    const std::string count = std::to_string(letter.delivery_count);
    // Programs tell the causes apart by these texts, so they are Kafka's.
    const char* cause = letter.rejected ? "Offset rejected by client."
                                        : "Offset delivery count exceeded the threshold.";
    const std::vector<wire::RecordHeaderView> headers{{"__dlq.errors.topic", as_bytes(draft_.source.topic)},
                                                      {"__dlq.errors.partition", as_bytes(partition)},
                                                      {"__dlq.errors.offset", as_bytes(offset)},
                                                      {"__dlq.errors.group", as_bytes(draft_.group)},
                                                      {"__dlq.errors.delivery.count", as_bytes(count)},
                                                      {"__dlq.errors.message", as_bytes(cause)}};
    to.append(draft_.now, record ? record->key : std::nullopt, record ? record->value : std::nullopt, headers);
  }
  size_t size_alone(const wire::RecordView* record) const {
    wire::RecordBatchBuilder alone;
    append(alone, record);
    return alone.size_in_bytes();
  }
  void add(const wire::RecordView* record) {
    size_t alone = size_alone(record);
    if (record && alone > draft_.bytes_max) {
      record = nullptr;
      alone = size_alone(nullptr);
    }
    const size_t more = alone - wire::kBatchHeaderBytes + kDeltaBytes;
    full_ = !builder_.empty() && builder_.size_in_bytes() + more > std::min(draft_.bytes_max, kBytesMax);
    if (full_) return;
    if (draft_.originals && !record) out_.without_record.push_back(next());
    append(builder_, record);
    ++out_.letters;
  }

  const LetterDraft& draft_;
  wire::RecordBatchBuilder builder_;
  LetterBatch out_;
  bool full_ = false;
};

}  // namespace

LetterBatch make_letter_batch(const LetterDraft& draft) {
  LetterPacker packer(draft);
  for (const Buffer& bytes : draft.originals.value_or(BufferChain{})) {
    wire::BatchIterator batches(bytes);
    while (const auto batch = batches.next()) packer.copy_from(*batch);
  }
  return packer.finish();
}

}  // namespace weir::broker
