#pragma once
#include <map>
#include <string>
#include <vector>

#include "tools/services/mirror/logs/log_set.h"

namespace weir::mirror {

/// A log that returns two batches at a time, and checks sequences as a broker does.
class MemoryLog final : public SideLog {
 public:
  struct Aborted {
    ProducerId producer_id;
    Offset first_offset, marker;
  };

  /// Adds a batch of one record. An empty value makes a tombstone, and a producer makes it transactional.
  void add(const std::string& key, const std::string& value, ProducerId producer = kNoProducerId,
           WallMillis time = 1'000, const std::string& header = "h") {
    wire::RecordBatchBuilder builder({.producer_id = producer, .transactional = producer != kNoProducerId});
    const wire::RecordHeaderView headers[] = {{header, std::nullopt}};
    builder.append(time, as_bytes(key), value.empty() ? std::nullopt : std::optional(as_bytes(value)), headers);
    if (producer != kNoProducerId) open_.try_emplace(producer, end_);
    store(builder.build());
  }
  void finish(ProducerId producer, bool commit) {
    wire::RecordBatchBuilder builder({.producer_id = producer, .transactional = true, .control = true});
    builder.append_control(commit ? wire::ControlType::commit : wire::ControlType::abort, 0, {});
    if (!commit) aborted_.push_back({producer, open_.at(producer), end_});
    open_.erase(producer);
    store(builder.build());
  }
  void remove(Offset offset) {
    wire::RecordBatchBuilder empty({.base_offset = offset});
    empty.extend_to(offset);
    batches_[offset] = as_string(empty.build().bytes());
  }
  std::vector<std::string> values(Offset from) {
    std::vector<std::string> out;
    for (LogCursor cursor(*this, from, end_); cursor.next_committed() && !cursor.done();)
      out.emplace_back(as_string(cursor.record().value.value_or(ConstBytes())));
    return out;
  }

  std::string title() const override { return "t-0"; }
  Result<Offset> start() override { return first; }
  Result<Offset> end() override { return end_; }
  Result<Chunk> fetch(Offset from, bool committed) override {
    Chunk chunk{.start = first};
    if (from < first) return chunk;
    for (const auto& [producer, offset] : open_) chunk.last_stable = std::min(chunk.last_stable, offset);
    std::string bytes;
    int count = 0;
    for (auto it = batches_.lower_bound(from); it != batches_.end() && count++ < 2; ++it)
      if (!committed || it->first < chunk.last_stable) bytes += it->second;
    chunk.batches = Buffer::copy_of(as_bytes(bytes));
    auto overlapping = aborted_;
    std::erase_if(overlapping, [&](const Aborted& txn) { return !committed || txn.marker < from; });
    chunk.aborted = wire::AbortedFilter(overlapping);
    return chunk;
  }
  Result<Offset> append(const Buffer& batch) override {
    if (before_append) TRY(before_append(batch));
    return deliver(batch);
  }
  Result<Offset> deliver(const Buffer& batch) {
    const auto view = *wire::RecordBatchView::parse(batch);
    if (batch.size() > bytes_max) return ErrorCode::message_too_large;
    const std::pair range(view.base_sequence(), view.last_sequence());
    if (taken_.contains(range)) return taken_.at(range);
    if (!taken_.empty() && range.first != taken_.rbegin()->first.second + 1)
      return ErrorCode::out_of_order_sequence_number;
    return taken_[range] = store(batch);
  }

  Offset first = 0;
  size_t bytes_max = SIZE_MAX;
  std::function<Status(const Buffer&)> before_append{};

 private:
  Offset store(const Buffer& batch) {
    Buffer placed = Buffer::copy_of(batch.bytes());
    wire::set_base_offset(placed.mutable_bytes(), end_);
    const Offset last = wire::RecordBatchView::parse(placed)->last_offset();
    batches_[last] = as_string(placed.bytes());
    return std::exchange(end_, last + 1);
  }

  std::map<Offset, std::string> batches_;  // by last offset
  Offset end_ = 0;
  std::map<ProducerId, Offset> open_;
  std::vector<Aborted> aborted_;
  std::map<std::pair<int32_t, int32_t>, Offset> taken_;
};

/// The partitions of one topic.
class MemoryLogSet final : public LogSet {
 public:
  explicit MemoryLogSet(std::vector<MemoryLog*> logs) : logs_(std::move(logs)) {}

  SideLog& log(const TopicPartition& tp) override { return *logs_.at(static_cast<size_t>(tp.partition)); }
  Status expect(const manage::Offsets&) override { return {}; }
  Appended append(const Batches& batches) override {
    Appended out;
    for (const auto& [tp, batch] : batches) out.emplace(tp, log(tp).append(batch));
    return out;
  }

 private:
  std::vector<MemoryLog*> logs_;
};

}  // namespace weir::mirror
