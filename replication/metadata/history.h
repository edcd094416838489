#pragma once
#include <vector>

#include "replication/metadata/image.h"

/// What the metadata remembers of each partition's past. Backups and restores decide by it.
///
/// | break | is kept as |
/// |---|---|
/// | a loss | PartitionImage::loss_epoch |
/// | a restore | TopicImage::restored_from |
/// | a deletion | MetadataImage::deleted, with the end of each partition |
///
/// Writes go on until the leader learns of a deletion, so only that broker knows the end. It is the partition's
/// reporter: it stores the end before it erases the log, and repeats it in its heartbeats until the metadata has it.
namespace weir::replication {

/// False while records from before level 5 are replayed. Snapshots of that time have no histories, and all nodes must
/// agree.
bool keeps_histories(const MetadataImage& image);
/// The history of a topic that is being deleted. No end is known yet.
wire::TopicHistory history_at_deletion(const TopicImage& topic);
/// Whether the metadata lacks the end of this deleted partition, and expects it from this broker.
bool awaits_end(const MetadataImage& image, const Uuid& topic_id, PartitionId partition, BrokerId broker);
/// The name of the cell in which the reporter keeps that end, as a big-endian i64.
std::string end_cell(const Uuid& topic_id, PartitionId partition);
/// The deleted topics in the order of their deletion, and then the others that have had a break.
std::vector<wire::TopicHistory> all_histories(const MetadataImage& image);

}  // namespace weir::replication
