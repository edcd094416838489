#include "processor/job/first_progress.h"

namespace weir::processor {

namespace {

Offset first_offset(const SourceOptions& source, PartitionId partition, const PartitionBounds& bounds) {
  switch (source.startup) {
    case StartupMode::earliest:
      return bounds.log_start_offset;
    case StartupMode::latest:
      return bounds.high_watermark;
    case StartupMode::timestamp:
      return bounds.timestamp_offset >= 0 ? bounds.timestamp_offset : bounds.high_watermark;
    case StartupMode::specific_offsets: {
      auto it = source.startup_offsets.find(partition);
      return it == source.startup_offsets.end() ? bounds.log_start_offset : it->second;
    }
  }
  return bounds.log_start_offset;
}

Error no_commit(const std::string& group, const std::string& topic, PartitionId partition, const PartitionBounds& log) {
  const PartitionOrigin from = origin_or(log.origin, topic, partition);
  const std::string where = from.topic + "/" + std::to_string(from.partition);
  const std::string what = log.committed_offset < 0
                               ? "no offset for "
                               : "offset " + std::to_string(log.committed_offset) + ", which is not in the log of ";
  return {ErrorCode::invalid_argument, "job",
          "group `" + group + "` has committed " + what + where +
              "; say where to begin with 'properties.auto.offset.reset' = 'earliest' or 'latest'"};
}

}  // namespace

Result<std::vector<PartitionProgress>> first_progress(const SourceOptions& source, const std::string& name,
                                                      const TopicBounds& topic, bool holds_backlog) {
  std::vector<PartitionProgress> out(topic.partitions.size());
  for (size_t p = 0; p < out.size(); ++p) {
    const auto partition = static_cast<PartitionId>(p);
    out[p].next_offset = first_offset(source, partition, topic.partitions[p]);
    const PartitionBounds& log = topic.partitions[p];
    out[p].origin = log.origin;
    if (log.committed_offset >= log.log_start_offset && log.committed_offset <= log.high_watermark)
      out[p].next_offset = log.committed_offset;
    else if (source.needs_commit)
      return no_commit(source.group, name, partition, log);
    if (holds_backlog) out[p].backlog_end = log.high_watermark;
    if (source.bounded == BoundedMode::latest) out[p].end_offset = topic.partitions[p].high_watermark;
    if (source.bounded != BoundedMode::specific_offsets) continue;
    auto it = source.bounded_offsets.find(partition);
    if (it == source.bounded_offsets.end())
      return Error(ErrorCode::invalid_argument, "job",
                   "'scan.bounded.specific-offsets' has no offset for partition " + std::to_string(p));
    out[p].end_offset = it->second;
  }
  return out;
}

}  // namespace weir::processor
