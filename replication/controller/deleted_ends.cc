#include "replication/controller/deleted_ends.h"

#include <map>

#include "base/util/bytes.h"
#include "replication/metadata/history.h"

namespace weir::replication {

DeletedEnds::Ends DeletedEnds::to_report(const MetadataImage& image) {
  const auto& ids = *image.deleted_ids;
  for (auto id = ids.rbegin(); id != ids.rend() && *id != last_seen_; ++id) open_.insert(*id);
  if (!ids.empty()) last_seen_ = ids.back();
  Ends ends;
  std::erase_if(open_,
                [&](const Uuid& id) { return !image.deleted.contains(id) || !collect(*image.deleted.at(id), ends); });
  return ends;
}

bool DeletedEnds::collect(const wire::TopicHistory& topic, Ends& out) {
  bool is_open = false;
  for (PartitionId index = 0; index < std::ssize(topic.partitions); ++index) {
    if (out.size() == kPerHeartbeat) return true;
    const wire::PartitionHistory& partition = topic.partitions[static_cast<size_t>(index)];
    if (partition.reporter != self_) continue;
    const std::string cell = end_cell(topic.id, index);
    const std::vector<uint8_t> stored = logs_.read_cell(cell);
    if (stored.size() != sizeof(Offset)) {
      const log::PartitionLog* held = logs_.find({topic.name, index});
      is_open |= held != nullptr && held->topic_id() == topic.id;  // Its removal stores the end.
    } else if (partition.end < 0) {
      out.push_back({topic.id, index, load_be<Offset>(stored.data())});
      is_open = true;
    } else {
      logs_.write_cell(cell, {}, [](const Status&) {});
    }
  }
  return is_open;
}

MetadataRecords record_deleted_ends(const MetadataImage& image, const wire::BrokerHeartbeatRequest& heartbeat) {
  std::map<Uuid, wire::RemoveTopicRecord> changed;
  for (const auto& [id, partition, end] : heartbeat.deleted_ends) {
    if (end < 0 || !awaits_end(image, id, partition, heartbeat.broker_id)) continue;
    if (!changed.contains(id)) changed[id] = {id, image.deleted.at(id)->partitions};
    changed[id].partitions[static_cast<size_t>(partition)].end = end;
  }
  MetadataRecords records;
  for (auto& [id, record] : changed) records.emplace_back(std::move(record));
  return records;
}

}  // namespace weir::replication
