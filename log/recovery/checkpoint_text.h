#pragma once
#include <map>
#include <string>

#include "base/util/result.h"
#include "base/util/topic_partition.h"
#include "base/util/types.h"

namespace weir::log {

/// Kafka's three *-offset-checkpoint files: a version line (0), a count line, then "topic partition offset" lines.
using OffsetMap = std::map<TopicPartition, Offset>;
std::string offsets_to_text(const OffsetMap& offsets);

}  // namespace weir::log
