#include "replication/controller/metadata_loss.h"

#include <algorithm>

#include "replication/metadata/image_records.h"
#include "replication/quorum/election.h"

namespace weir::replication {
namespace {

constexpr LeaderEpoch kEpochsSkipped = 100'000;
constexpr ProducerId kProducerIdsSkipped = 1'000'000'000;

bool marks_end(const MetadataRecords::value_type& record) {
  const auto* ids = std::get_if<wire::ProducerIdsRecord>(&record);
  return ids != nullptr && ids->broker_id == kNoBroker;
}

}  // namespace

void MetadataLoss::on_committed(const MetadataRecords& records, LeaderEpoch epoch) {
  pending_ = pending(epoch) && std::ranges::none_of(records, marks_end);
  last_epoch_ = epoch;
}

bool MetadataLoss::pending(LeaderEpoch epoch) const {
  return pending_ || (last_epoch_ != kNoLeaderEpoch && epoch - last_epoch_ >= kAdmissionLeap);
}

MetadataRecords skip_lost_numbers(const MetadataImage& image) {
  MetadataRecords out;
  for (const auto& [name, topic] : image.topics) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      wire::PartitionRecord record = partition_record(*topic, i);
      if (record.leader_epoch > INT32_MAX / 2) continue;
      record.leader_epoch += kEpochsSkipped;
      ++record.partition_epoch;
      out.emplace_back(std::move(record));
    }
  }
  wire::ProducerIdsRecord ids;
  ids.broker_id = kNoBroker;
  ids.next_producer_id = image.next_producer_id + kProducerIdsSkipped;
  out.emplace_back(ids);
  return out;
}

}  // namespace weir::replication
