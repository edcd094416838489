#include "replication/metadata/history.h"

#include <fmt/format.h>

#include "replication/metadata/weir_version.h"

namespace weir::replication {
namespace {

/// The leader, or else a replica that has all committed records.
BrokerId reporter_of(const PartitionImage& partition) {
  if (partition.leader != kNoBroker) return partition.leader;
  for (const auto* candidates : {&partition.isr, &partition.elr, &partition.last_known_elr})
    if (!candidates->empty()) return candidates->front();
  return kNoBroker;
}

}  // namespace

bool keeps_histories(const MetadataImage& image) {
  constexpr WeirVersion kFirstWithHistories = 5;
  return finalized_level(image) >= kFirstWithHistories;
}

wire::TopicHistory history_at_deletion(const TopicImage& topic) {
  wire::TopicHistory history{.name = topic.name, .id = topic.id, .deleted = true};
  for (const PartitionImage& partition : topic.partitions)
    history.partitions.push_back({.loss_epoch = partition.loss_epoch, .reporter = reporter_of(partition)});
  return history;
}

bool awaits_end(const MetadataImage& image, const Uuid& topic_id, PartitionId partition, BrokerId broker) {
  const auto found = image.deleted.find(topic_id);
  if (found == image.deleted.end() || partition < 0 || partition >= std::ssize(found->second->partitions)) return false;
  const wire::PartitionHistory& history = found->second->partitions[static_cast<size_t>(partition)];
  return history.reporter == broker && history.end < 0;
}

std::string end_cell(const Uuid& topic_id, PartitionId partition) {
  return fmt::format("ended/{}-{}", topic_id.to_string(), partition);
}

std::vector<wire::TopicHistory> all_histories(const MetadataImage& image) {
  std::vector<wire::TopicHistory> all;
  for (const Uuid& id : *image.deleted_ids)
    all.push_back(image.deleted.contains(id) ? *image.deleted.at(id) : wire::TopicHistory{.id = id, .deleted = true});
  for (const auto& [name, topic] : image.topics) {
    const bool has_loss = std::ranges::any_of(topic->partitions, [](const auto& p) { return p.loss_epoch > 0; });
    if (!has_loss && topic->restored_from.empty()) continue;
    all.push_back({.name = name, .id = topic->id, .restored_from = topic->restored_from});
    if (!has_loss) continue;
    for (const PartitionImage& partition : topic->partitions) all.back().partitions.push_back({partition.loss_epoch});
  }
  return all;
}

}  // namespace weir::replication
