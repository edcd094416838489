#pragma once
#include <vector>

#include "base/views/views.h"
#include "base/wire/record_batch.h"
#include "replication/metadata/image.h"
#include "replication/metadata/metadata_records.h"

namespace weir::broker {

/// What one batch of the metadata log changes in the metadata `before` it, at the batch's time. Pure, so every node
/// finds the same events, also when it replays the log after a restart.
std::vector<service::EventView> metadata_events(const wire::RecordBatchView& batch,
                                                const replication::MetadataRecords& records,
                                                const replication::MetadataImage& before);

}  // namespace weir::broker
