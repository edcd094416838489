#include "processor/monitor/host/record_feed.h"

#include <algorithm>

#include "base/wire/record_batch.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kReadBytes = 256 << 10;
constexpr Duration kPause = std::chrono::seconds(1);  // after an error

}  // namespace

/// Of one partition. Ends when its topic is deleted or forgotten.
struct RecordFeed::Reader : std::enable_shared_from_this<Reader> {
  Reader(RecordFeed& feed, service::ReadTarget t)
      : target(std::move(t)), pause([this, &feed] { feed.begin(shared_from_this()); }) {}
  const service::ReadTarget target;
  Offset next = kNoOffset;
  Offset first_end = kNoOffset;  // end of the partition when it was first read
  bool active = true;
  io::Timer pause;
};

RecordFeed::RecordFeed(service::Node& node, Duration history, Take take)
    : node_(node),
      partitions_(node.partitions({.from_any_replica = true, .poll_wait = std::chrono::milliseconds(250)})),
      history_ms_(history / std::chrono::milliseconds(1)),
      take_(std::move(take)) {
  metadata_ = node.on_metadata([this] {
    for (const std::string& topic : topics_) look_for_partitions(topic);
  });
}

void RecordFeed::stop() {
  *alive_ = false;
  topics_.clear();
  readers_.clear();
  partitions_->close();
}

bool RecordFeed::caught_up() const {
  return std::all_of(readers_.begin(), readers_.end(), [](const auto& entry) {
    const Reader& r = *entry.second;
    return r.first_end != kNoOffset && r.next >= r.first_end;
  });
}

void RecordFeed::follow(const std::string& topic, std::map<service::ReadTarget, Offset> starts) {
  if (!*alive_ || !topics_.insert(topic).second) return;
  starts_.merge(starts);
  look_for_partitions(topic);
}

void RecordFeed::forget(const std::string& topic) {
  topics_.erase(topic);
  std::erase_if(readers_, [&](const auto& entry) {
    if (entry.first.tp.topic != topic) return false;
    entry.second->active = false;
    return true;
  });
}

void RecordFeed::look_for_partitions(const std::string& topic) {
  const auto found = node_.topic(topic);
  if (!found) return;
  for (size_t i = 0; i < found->partitions; ++i) {
    const service::ReadTarget target({topic, static_cast<PartitionId>(i)}, found->id);
    auto [entry, added] = readers_.try_emplace(target);
    if (!added) continue;
    entry->second = std::make_shared<Reader>(*this, target);
    if (const auto start = starts_.extract(target)) entry->second->next = start.mapped();
    node_.runtime.defer([this, alive = alive_, reader = entry->second] {
      if (*alive) begin(reader);
    });
  }
}

/// Finds out where to read.
void RecordFeed::begin(const std::shared_ptr<Reader>& reader) {
  if (!reader->active) return;
  const WallMillis since = std::max<WallMillis>(0, node_.runtime.wall_now() - history_ms_);
  partitions_->bounds(reader->target.tp, since, [this, reader](Result<service::Bounds> bounds) {
    if (!bounds) return node_.runtime.arm_in(reader->pause, kPause);
    const Offset first = bounds->timestamp_offset == kNoOffset ? bounds->high_watermark : bounds->timestamp_offset;
    // After an error it goes on where it was, unless those records are gone.
    if (reader->first_end == kNoOffset) {
      reader->first_end = bounds->high_watermark;
      if (reader->next > bounds->high_watermark) reader->next = kNoOffset;  // the partition has lost records
    }
    reader->next = std::clamp(std::max(reader->next, first), bounds->log_start_offset, bounds->high_watermark);
    read(reader);
  });
}

void RecordFeed::read(const std::shared_ptr<Reader>& reader) {
  if (!reader->active) return;
  partitions_->read(reader->target, reader->next, kReadBytes, [this, reader](Result<service::ReadBatches> read) {
    if (!reader->active) return;
    if (read) return hand_over(reader, std::move(read->buffers));
    const auto topic = node_.topic(reader->target.tp.topic);
    if (topic && topic->id == reader->target.topic_id) return node_.runtime.arm_in(reader->pause, kPause);
    reader->active = false;
    readers_.erase(reader->target);
  });
}

void RecordFeed::hand_over(const std::shared_ptr<Reader>& reader, BufferChain batches) {
  const Offset from = reader->next;
  for (const Buffer& b : batches) {
    wire::BatchIterator iterator(b);
    while (auto batch = iterator.next()) reader->next = std::max(reader->next, batch->end_offset());
  }
  const std::shared_ptr<const void> done(nullptr, [this, alive = alive_, &runtime = node_.runtime, reader](auto) {
    runtime.post([this, alive, reader] {
      if (*alive) read(reader);
    });
  });
  take_({reader->target, std::move(batches), from, reader->next}, done);
}

}  // namespace weir::processor::monitor
