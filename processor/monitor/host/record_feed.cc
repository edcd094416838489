#include "processor/monitor/host/record_feed.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/wire/record_batch.h"
#include "processor/monitor/host/row_allowance.h"

namespace weir::processor::monitor {
namespace {

constexpr size_t kFeedBytes = 256 << 10, kRowBytes = 1 << 20;  // of one read
constexpr Duration kErrorPause = std::chrono::seconds(1), kFeedBehind = std::chrono::seconds(30);
/// After more rows than a page can show. If it sees less than a tenth of them anyway, a smaller sample will do.
constexpr Duration kRowPause = std::chrono::milliseconds(500), kFloodPause = 4 * kRowPause;
constexpr Offset kFloodRows = 10 * RecordFeed::kBacklogRows;

Offset end_of_batches(const BufferChain& batches, Offset from) {
  for (const Buffer& b : batches) {
    wire::BatchIterator iterator(b);
    while (auto batch = iterator.next()) from = std::max(from, batch->end_offset());
  }
  return from;
}

}  // namespace

/// What the dashboard has got of one partition.
struct RecordFeed::Rows {
  explicit Rows(std::function<void()> go_on) : pause(std::move(go_on)) {}
  Offset next = 0;
  bool apart = true;  // the rows are read by themselves, or that pauses; otherwise they come with the reader's records
  bool flooded = false;
  RowAllowance allowance;
  io::Timer pause;
};

/// Of one partition. Ends when its topic is deleted or forgotten.
struct RecordFeed::Reader : std::enable_shared_from_this<Reader> {
  Reader(RecordFeed& feed, service::ReadPartition t)
      : target(std::move(t)), pause([this, &feed] { feed.begin(shared_from_this()); }) {}
  /// Whether the next rows will soon come with this one's records.
  bool is_at_rows() const { return next != kNoOffset && next <= rows->next && rows->next - next <= kBacklogRows; }
  void aim_at(Offset end, MonoTime now) {
    if (!goal_since && next < end) goal = end, goal_since = now;
  }

  const service::ReadPartition target;
  Offset next = kNoOffset;
  Offset first_end = kNoOffset;  // end of the partition when it was first read
  bool is_new = false;           // the partition was created while its topic was followed
  Offset gap_from = 0, gap_end = 0;
  Offset goal = 0;                     // an end of the partition
  std::optional<MonoTime> goal_since;  // none: the series have all records before it
  bool active = true;
  std::string error;  // of the last attempt
  io::Timer pause;
  std::shared_ptr<Rows> rows;  // null: none are shown
};

RecordFeed::RecordFeed(service::Node& node, Duration history, Take take)
    : node_(node),
      partitions_(node.partitions({.from_any_replica = true})),
      history_ms_(history / std::chrono::milliseconds(1)),
      take_(std::move(take)) {
  metadata_ = node.on_metadata([this] {
    drop_readers([this](const service::ReadPartition& target) {
      const auto topic = node_.topic(target.tp.topic);
      return !topic || topic->id != target.topic_id;
    });
    for (const std::string& topic : topics_) look_for_partitions(topic, true);
  });
}

void RecordFeed::stop() {
  lifetime_.end();
  topics_.clear();
  drop_readers([](const service::ReadPartition&) { return true; });
  partitions_->close();
}

std::string RecordFeed::missing() const {
  std::string out;
  for (const auto& [target, r] : readers_) {
    if (r->first_end != kNoOffset && r->next >= r->first_end) continue;
    const std::string name = fmt::format("partition {} of topic {}", target.tp.partition, target.tp.topic);
    if (node_.leader(target.tp) == kNoBroker) return name + " has no leader; start a node that has a replica of it";
    if (!r->error.empty()) return name + " cannot be read: " + r->error;
    if (out.empty())
      out = r->first_end == kNoOffset
                ? name + " is about to be read"
                : fmt::format("{} has been read up to offset {} of {}", name, r->next, r->first_end);
  }
  return out;
}

std::vector<RecordFeed::Trouble> RecordFeed::troubles() const {
  std::vector<Trouble> out;
  for (const auto& [target, r] : readers_)
    if (const bool behind = r->goal_since && node_.runtime.now() - *r->goal_since >= kFeedBehind;
        behind || r->gap_end > 0)
      out.push_back({target, behind, r->gap_from, r->gap_end});
  return out;
}

void RecordFeed::follow(const std::string& topic, std::map<service::ReadPartition, Offset> starts) {
  if (lifetime_.ended() || !topics_.insert(topic).second) return;
  starts_.merge(starts);
  look_for_partitions(topic, false);
}

void RecordFeed::show(const std::string& topic, bool shown) {
  shown_.erase(topic);
  if (shown) shown_.insert(topic);
  for (const auto& [target, reader] : readers_)
    if (target.tp.topic == topic) start_rows(reader);
}

void RecordFeed::forget(const std::string& topic) {
  topics_.erase(topic);
  shown_.erase(topic);
  drop_readers([&](const service::ReadPartition& target) { return target.tp.topic == topic; });
}

void RecordFeed::drop_readers(const std::function<bool(const service::ReadPartition&)>& which) {
  std::erase_if(readers_, [&](const auto& entry) {
    if (!which(entry.first)) return false;
    Reader& reader = *entry.second;
    reader.active = false;
    // The last reference to either may go on another thread.
    node_.runtime.disarm(reader.pause);
    if (const auto rows = std::exchange(reader.rows, nullptr)) node_.runtime.disarm(rows->pause);
    return true;
  });
}

void RecordFeed::look_for_partitions(const std::string& topic, bool are_new) {
  const auto found = node_.topic(topic);
  if (!found) return;
  for (size_t i = 0; i < found->partitions; ++i) {
    const service::ReadPartition target({topic, static_cast<PartitionId>(i)}, found->id);
    auto [entry, added] = readers_.try_emplace(target);
    if (!added) continue;
    entry->second = std::make_shared<Reader>(*this, target);
    entry->second->is_new = are_new;
    if (const auto start = starts_.extract(target)) entry->second->next = start.mapped();
    node_.runtime.defer([this, reader = entry->second] {
      if (reader->active) begin(reader);
    });
    start_rows(entry->second);
  }
}

/// Finds out where to read.
void RecordFeed::begin(const ReaderPtr& reader) {
  // A reader that continues skips only what is surely too old.
  const WallMillis now = reader->next == kNoOffset ? node_.runtime.wall_now() : node_.runtime.sure_now();
  const WallMillis since = std::max<WallMillis>(0, now - history_ms_);
  partitions_->readable_bounds(reader->target.tp, since, [this, reader](Result<service::Bounds> bounds) {
    if (!reader->active) return;
    if (!bounds) return try_later(*reader, bounds.error());
    const Offset first = bounds->timestamp_offset == kNoOffset ? bounds->high_watermark : bounds->timestamp_offset;
    const bool is_first = reader->first_end == kNoOffset;
    // After an error it goes on where it was, unless those records are gone.
    if (reader->first_end == kNoOffset && reader->next > bounds->high_watermark)
      reader->next = kNoOffset;  // the partition has lost records
    if (reader->first_end == kNoOffset || reader->first_end > bounds->high_watermark)
      reader->first_end = bounds->high_watermark;
    const bool skips = first <= bounds->log_start_offset &&
                       std::max<Offset>(reader->next, 0) < bounds->log_start_offset;
    if (skips) reader->gap_from = reader->next, reader->gap_end = bounds->log_start_offset;
    reader->next = std::clamp(std::max(reader->next, first), bounds->log_start_offset, bounds->high_watermark);
    if (reader->next == bounds->high_watermark) reader->goal_since.reset();
    reader->aim_at(bounds->high_watermark, node_.runtime.now());
    if (is_first || skips)
      take_({.target = reader->target,
             .batches = {},
             .next = reader->next,
             .from = reader->next,
             .deleted_before = skips ? reader->next : 0},
            nullptr);
    read(reader);
  });
}

void RecordFeed::try_later(Reader& reader, const Error& error) {
  reader.error = error.message();
  // A partition that has just got its leader is soon ready, and queries wait for it.
  const bool soon = reader.first_end == kNoOffset && node_.leader(reader.target.tp) != kNoBroker;
  node_.runtime.arm_in(reader.pause, soon ? kErrorPause / 10 : kErrorPause);
}

void RecordFeed::read(const ReaderPtr& reader) {
  if (!reader->active) return;
  if (reader->next >= reader->goal) reader->goal_since.reset();
  partitions_->read(reader->target, reader->next, kFeedBytes, [this, reader](Result<service::ReadBatches> got) {
    if (!reader->active) return;
    if (!got) return try_later(*reader, got.error());
    reader->error.clear();
    reader->aim_at(got->high_watermark, node_.runtime.now());
    const Offset from = std::exchange(reader->next, end_of_batches(got->buffers, reader->next));
    Records records{reader->target, std::move(got->buffers), reader->next, from};
    records.live_from = reader->is_new ? 0 : reader->first_end;
    if (Rows* rows = reader->rows.get(); rows && !rows->apart && rows->next < reader->next) {
      records.shown_from = rows->next;
      count_rows(*rows, reader->next);
    }
    take_(std::move(records), afterwards([this, reader] { read(reader); }));
  });
}

std::shared_ptr<const void> RecordFeed::afterwards(std::function<void()> then) {
  return {nullptr, [&runtime = node_.runtime, then = lifetime_.guard(std::move(then))](auto) mutable {
            runtime.post(std::move(then));
          }};
}

void RecordFeed::start_rows(const ReaderPtr& reader) {
  if (const auto rows = std::exchange(reader->rows, nullptr)) node_.runtime.disarm(rows->pause);
  if (!shown_.contains(reader->target.tp.topic)) return;
  reader->rows = std::make_shared<Rows>([this, &r = *reader] { skip_rows(r.shared_from_this()); });
  node_.runtime.arm_in(reader->rows->pause, Duration(0));
}

/// Goes on with the newest rows: what a page could not show in time is skipped.
void RecordFeed::skip_rows(const ReaderPtr& reader) {
  partitions_->readable_bounds(
      reader->target.tp, -1, [this, reader, rows = reader->rows](Result<service::Bounds> bounds) {
        if (reader->rows != rows) return;
        if (!bounds) return node_.runtime.arm_in(rows->pause, kRowPause);
        const Offset newest = std::max(bounds->log_start_offset, bounds->high_watermark - kBacklogRows);
        rows->flooded = rows->next > 0 && newest - rows->next > kFloodRows;
        if (rows->next < newest || rows->next > bounds->high_watermark) rows->next = newest;
        read_rows(reader);
      });
}

void RecordFeed::read_rows(const ReaderPtr& reader) {
  const std::shared_ptr<Rows> rows = reader->rows;
  rows->apart = !reader->is_at_rows();
  if (!rows->apart) return;
  service::ReadPartition target = reader->target;
  target.may_skip = true;
  partitions_->read(target, rows->next, kRowBytes, [this, reader, rows](Result<service::ReadBatches> got) {
    if (reader->rows != rows) return;
    if (!got) return node_.runtime.arm_in(rows->pause, kRowPause);
    const Offset from = rows->next;
    const bool allowed = count_rows(*rows, end_of_batches(got->buffers, from));
    if (allowed) rows->apart = !reader->is_at_rows();
    take_({reader->target, std::move(got->buffers), rows->next, kNone, from},
          afterwards([this, reader, rows, more = allowed && rows->apart] {
            if (more && reader->rows == rows) read_rows(reader);
          }));
  });
}

/// Notes that the rows before `next` are shown. Returns false if the next ones have to wait.
bool RecordFeed::count_rows(Rows& rows, Offset next) {
  if (rows.allowance.take(next - std::exchange(rows.next, next), node_.runtime.now())) return true;
  rows.apart = true;
  node_.runtime.arm_in(rows.pause, std::exchange(rows.flooded, false) ? kFloodPause : kRowPause);
  return false;
}

}  // namespace weir::processor::monitor
