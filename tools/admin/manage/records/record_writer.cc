#include "tools/admin/manage/records/record_writer.h"

#include <algorithm>
#include <utility>

#include "tools/admin/manage/records/record_query.h"

namespace weir::manage {
namespace {

constexpr size_t kWriterBatchBytes = 256 << 10, kWriterBatchRecords = 5'000;

size_t estimated_bytes(const client::OutRecord& record) {
  const auto size = [](const std::optional<std::string>& text) { return text ? text->size() : 0; };
  size_t bytes = 20 + size(record.key) + size(record.value);
  for (const auto& [name, value] : record.headers) bytes += 4 + name.size() + size(value);
  return bytes;
}

}  // namespace

RecordWriter::RecordWriter(client::Client& client, client::ProducerOptions options, std::string topic, Written written,
                           Refused refused)
    : client_(client),
      producer_(client, options),
      topic_(std::move(topic)),
      written_(std::move(written)),
      refused_(std::move(refused)) {}

Status RecordWriter::add(IncomingRecord incoming) {
  TRY_ASSIGN(const PartitionId partition, partition_of(incoming));
  Batch& batch = batches_[partition];
  batch.bytes += estimated_bytes(incoming.record);
  batch.records.push_back(std::move(incoming.record));
  batch.numbers.push_back(added_++);
  return batch.bytes < kWriterBatchBytes && batch.records.size() < kWriterBatchRecords ? Status() : send(partition);
}

Status RecordWriter::flush() {
  for (const auto& entry : batches_) TRY(send(entry.first));
  return {};
}

Result<PartitionId> RecordWriter::partition_of(const IncomingRecord& incoming) {
  if (incoming.partition && !incoming.offset) return *incoming.partition;
  if (incoming.partition) {
    TRY_ASSIGN(const client::TopicMetadata* topic, client_.topic(topic_));
    const auto count = std::max<PartitionId>(static_cast<PartitionId>(topic->partitions.size()), 1);
    if (*incoming.partition < count) {
      if (const auto& key = incoming.record.key; key && !stray_key_)
        stray_key_ = std::ranges::count(key_partitions(*key, topic->partitions.size()), *incoming.partition) == 0;
      return *incoming.partition;
    }
    ++displaced_;
    if (!incoming.record.key) return *incoming.partition % count;  // they stay together, and so in order
  }
  if (incoming.record.key) return producer_.partition_for(topic_, incoming.record.key);
  // Records without a key go to one partition until its batch is sent, so that batches get large.
  if (!keyless_) {
    TRY_ASSIGN(keyless_, producer_.partition_for(topic_, std::nullopt));
  }
  return *keyless_;
}

Status RecordWriter::send(PartitionId partition) {
  const Batch batch = std::exchange(batches_[partition], {});
  if (partition == keyless_ && !batch.records.empty()) keyless_.reset();
  size_t count = batch.records.size();
  for (size_t at = 0; at < batch.records.size();) {
    count = std::min(count, batch.records.size() - at);
    const auto base = producer_.send({topic_, partition}, std::span(batch.records).subspan(at, count));
    const ErrorCode code = base.code();
    const bool too_large = code == ErrorCode::message_too_large || code == ErrorCode::record_list_too_large;
    const bool skips = refused_ &&
                       (too_large || code == ErrorCode::invalid_record || code == ErrorCode::invalid_timestamp);
    // The topic refuses a whole batch, so it may take the records in smaller ones.
    if (count > 1 && (too_large || skips)) {
      count /= 2;
      continue;
    }
    if (skips) {
      TRY(refused_(batch.numbers[at++], base.error()));
      continue;
    }
    if (!base) return base.error();
    for (size_t i = 0; i < count; ++i)
      written_(batch.numbers[at + i], partition, *base < 0 ? kNoOffset : *base + static_cast<Offset>(i));
    at += count;
    count *= 2;
  }
  return {};
}

}  // namespace weir::manage
