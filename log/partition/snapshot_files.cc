// The .snapshot files of a log (format.md §7). The pool of threads encodes a large snapshot.
#include <algorithm>
#include <utility>

#include "base/text/diag.h"
#include "log/partition/partition_log_impl.h"
#include "log/partition/segment_store.h"

namespace weir::log {
namespace {

constexpr size_t kSnapshotsKept = 2;  // besides those of segments
/// A snapshot saves a start from reading records. It is worth writing only if those are several times its size.
constexpr uint64_t kAppendedPerProducer = 256;

std::string snapshot_name(Offset at) { return segment_file_name(at, ".snapshot"); }

}  // namespace

void SegmentStore::save_base_snapshot(const SegmentPtr& segment) {
  const std::shared_ptr<ProducerSnapshot>& snapshot = segment->producers;
  if (snapshot->is_large() && !snapshot->is_encoded()) return start_snapshot_encoding(snapshot);
  files_.add_snapshot(segment->base);  // now, so that a truncation removes it
  const auto work = [path = files_.name_of(*segment, ".snapshot"),
                     bytes = snapshot->bytes()](io::FileSystem& fs) -> Status {
    TRY(fs.write_file(path, 0, *bytes));
    return sync_file(fs, path);
  };
  start(IoKind::files_sync, segment,
        {work, [this, segment] { release_in_pool(std::exchange(segment->producers, nullptr)); }});
}

/// Even freeing that much memory takes milliseconds.
void SegmentStore::release_in_pool(std::shared_ptr<ProducerSnapshot> snapshot) {
  if (!snapshot || !snapshot->is_large()) return;
  host_.run_in_pool([snapshot = std::move(snapshot)]() mutable { snapshot.reset(); }, [] {});
}

void SegmentStore::producer_forgotten(Offset changed_at) {
  // A start takes the producers of the batches after the newest snapshot for as recent as the segment's last append.
  const Offset newest = files_.snapshots.empty() ? 0 : files_.snapshots.back();
  if (changed_at < newest || host_.memory_only() || std::exchange(snapshot_outdated_, true)) return;
  host_.note_dirty(log_);
}

bool SegmentStore::save_inner_snapshot() {
  const ProducerState& producers = contents_.producers;
  const uint64_t appended_max = std::max(host_.bytes_per_snapshot(), kAppendedPerProducer * producers.size());
  if (std::exchange(may_take_snapshot_, false) && (snapshot_outdated_ || bytes_since_snapshot_ > appended_max)) {
    if (may_write_inner_snapshot(contents_.end())) inner_snapshot_ = producers.snapshot(contents_.end());
    snapshot_outdated_ = false;
    bytes_since_snapshot_ = 0;
  }
  if (!inner_snapshot_) return false;
  if (inner_snapshot_->is_large() && !inner_snapshot_->is_encoded()) {
    start_snapshot_encoding(inner_snapshot_);
    return true;
  }
  const auto snapshot = std::exchange(inner_snapshot_, nullptr);
  const Offset at = snapshot->offset();
  if (at < contents_.segments.front()->base || !may_write_inner_snapshot(at)) return false;
  io_snapshot_at_ = at;
  return start(IoKind::files, nullptr, writing_inner_snapshot(snapshot));
}

bool SegmentStore::may_write_inner_snapshot(Offset at) const {
  // No snapshot of a history that the journal does not have yet: a crash could bring the truncated records back.
  if (stopped_ || !files_.made() || !journal_.cuts().empty() || files_.has_snapshot(at)) return false;
  if (log_.doubts_producers()) return false;
  // Nor over one of the truncated records: without a sync, a power failure could bring that one back.
  for (const FileChange& c : file_changes_) {
    if (std::ranges::count(c.snapshots, at) > 0) return false;
  }
  return std::ranges::count(doomed_files_, snapshot_name(at)) == 0;
}

void SegmentStore::write_snapshot() {
  const Offset at = contents_.end();
  if (io_snapshot_at_ != kNoOffset || !may_write_inner_snapshot(at)) return;
  const auto bytes = std::make_shared<std::vector<uint8_t>>(contents_.producers.encode(at));
  (void)files_.take(writing_inner_snapshot(std::make_shared<ProducerSnapshot>(at, bytes))).ok();
}

FileStep SegmentStore::writing_inner_snapshot(const std::shared_ptr<ProducerSnapshot>& snapshot) {
  const Offset at = snapshot->offset();
  const std::string path = files_.path(snapshot_name(at));
  FileStep retiring = retiring_old_snapshots(path);
  // It counts from now on, so that a truncation removes it.
  files_.snapshots.insert(std::ranges::upper_bound(files_.snapshots, at), at);
  own_snapshots_from_ = std::min(own_snapshots_from_, at);
  const bool large = snapshot->is_large();
  if (large) files_.names_changed();
  const auto written = std::make_shared<Status>();
  const auto work = [path, large, written, bytes = snapshot->bytes()](io::FileSystem& fs) {
    *written = fs.write_file(path, 0, *bytes);
    if (*written && large) *written = sync_file(fs, path);
    if (!*written) (void)fs.remove(path).ok();
    return Status();
  };
  const auto then = [this, at, written, kept = snapshot]() mutable {
    release_in_pool(std::move(kept));
    if (*written) return;
    if (written->code() != ErrorCode::no_space)
      WEIR_WARN("{}: no producer snapshot: {}", id_.tp.to_string(), written->error().message());
    std::erase(files_.snapshots, at);
  };
  return both(std::move(retiring), {work, then});
}

void SegmentStore::start_snapshot_encoding(const std::shared_ptr<ProducerSnapshot>& snapshot) {
  const auto bytes = std::make_shared<std::vector<uint8_t>>();
  begin_io(IoKind::snapshot_encoding, nullptr);
  host_.run_in_pool([bytes, image = snapshot->image(), at = snapshot->offset()] { *bytes = image.encode(at); },
                    [this, snapshot, bytes] {
                      snapshot->set_encoded(bytes);
                      io_done(0);
                    });
}

void SegmentStore::doom_inner_snapshots(Offset end) {
  std::erase_if(files_.snapshots, [&](Offset at) {
    if (at >= end || contents_.is_segment_base(at)) return false;
    doomed_files_.push_back(snapshot_name(at));
    return true;
  });
}

FileStep SegmentStore::retiring_old_snapshots(const std::string& next) {
  FileStep all;
  size_t kept = 1;  // the next one
  for (size_t i = files_.snapshots.size(); i-- > 0;) {
    if (contents_.is_segment_base(files_.snapshots[i]) || ++kept <= kSnapshotsKept) continue;
    // Creating a file costs far more than renaming one. Until it is overwritten, its offset shows that it is invalid.
    const std::string old = files_.path(snapshot_name(files_.snapshots[i]));
    // One that a start found may hold a later offset than its name says, from records that were cut since.
    const auto retire = [old, next, is_own = files_.snapshots[i] >= own_snapshots_from_](io::FileSystem& fs) {
      if (!is_own || !fs.rename(old, next)) (void)fs.remove(old).ok();
      return Status();
    };
    all = both(std::move(all), {retire});
    files_.names_changed();  // a later truncation does not remove it again
    files_.snapshots.erase(files_.snapshots.begin() + static_cast<ptrdiff_t>(i));
  }
  return all;
}

}  // namespace weir::log
