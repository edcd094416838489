#include "processor/sinks/files/part_writer.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/time_marks.h"
#include "base/util/check.h"

namespace weir::processor {

constexpr size_t kDraftWriteBytes = 1 << 20, kRunBytesPerColumn = 4 << 10;
constexpr int64_t kDraftsMax = 100'000;     // also of partitions that wait
constexpr int64_t kKeptDraftsMax = 10'000;  // beyond it, a checkpoint closes all

PartWriter::Partition& PartWriter::find(std::string_view path, WallMillis now) {
  if (const auto known = partitions_.find(path); known != partitions_.end()) return known->second;
  const FileOptions& options = setup_.options;
  Partition& partition = partitions_[std::string(path)];
  partition.since_ms = now;
  if (!commits()) return partition;
  if (!options.by_partition_time)
    partition.commits_after = options.commit_delay_ms == 0 ? 0 : now + options.commit_delay_ms;
  else if (const auto watermark = options.commit_watermark(partition_values(path)))
    partition.commits_after = *watermark;
  else if (untimed_.empty())
    untimed_ = path;
  return partition;
}

PartDraft PartWriter::new_draft(std::string_view partition, WallMillis opened_ms) {
  const int64_t number = drafts_++;
  return {{.path = fmt::format("{}.{}", setup_.folder, number),
           .name = fmt::format("{}{}{:06}{}", partition, setup_.name_start, number, setup_.extension)},
          opened_ms};
}

Status PartWriter::open(std::string_view path, Partition& partition, WallMillis now) {
  if (files_ >= kDraftsMax || std::ssize(partitions_) > kDraftsMax)
    return Error(
        ErrorCode::invalid_config, "file",
        fmt::format("more than {} files wait for a checkpoint, or partitions for their success file; partition by "
                    "columns with fewer values, or raise 'sink.rolling-policy.file-size'",
                    kDraftsMax));
  partition.file = std::make_unique<File>(File{PartBuffer(setup_.schema), new_draft(path, now)});
  ++files_;
  return {};
}

void PartWriter::adopt(PartDraft draft, WallMillis now) {
  ++files_;
  rows_ += draft.rows;
  Partition& partition = find(draft.partition(), now);
  std::unique_ptr<File>& place = draft.state == PartDraft::State::open ? partition.file : closed_.emplace_back();
  place = std::make_unique<File>(File{PartBuffer(nullptr), std::move(draft), now});
}

Status PartWriter::close(Partition& partition) {
  File& file = *closed_.emplace_back(std::move(partition.file));
  file.draft.state = PartDraft::State::closed;
  TRY(file.buffer.end(PartBuffer::End::file));
  measure(file);
  return {};
}

/// After the clock has gone back, files and partitions wait from now on.
void PartWriter::follow_clock(Partition& partition, WallMillis now) const {
  if (pull_back(partition.since_ms, now) && commits() && !setup_.options.by_partition_time)
    partition.commits_after = std::min(partition.commits_after, now + setup_.options.commit_delay_ms);
  if (!partition.file) return;
  pull_back(partition.file->draft.opened_ms, now);
  pull_back(partition.file->written_ms, now);
}

WallMillis PartWriter::rolls_at(const File& file) const {
  return std::min(file.draft.opened_ms + setup_.options.rollover_ms, file.written_ms + setup_.options.inactivity_ms);
}

void PartWriter::measure(File& file) {
  memory_ -= std::exchange(file.memory, file.buffer.memory_bytes());
  memory_ += file.memory;
}

Status PartWriter::add(std::string_view pack, WallMillis now) {
  const size_t run_bytes_max = kRunBytesPerColumn * setup_.columns;
  std::string_view start;  // The last row began with this: its path and the NUL.
  for (Partition* partition = nullptr; !pack.empty();) {
    const std::string_view row = unpack_row(pack);
    if (!partition || !partition->file || !row.starts_with(start)) {
      const std::string_view path = row.substr(0, row.find('\0'));
      start = row.substr(0, path.size() + 1);
      partition = &find(path, now);
      if (!partition->file) TRY(open(path, *partition, now));
    }
    File& file = *partition->file;
    const auto is_large = [&] { return file.buffer.file_bytes(file.draft.bytes) >= setup_.options.file_bytes; };
    const bool was_full = file.buffer.bytes().size() >= kDraftWriteBytes;
    file.buffer.add(row.substr(start.size()));
    file.written_ms = now;
    ++file.draft.rows;
    ++rows_;
    if (file.buffer.run_bytes() >= run_bytes_max || is_large()) {
      TRY(file.buffer.end(PartBuffer::End::run));
      if (is_large()) TRY(close(*partition));
    }
    if (!was_full && file.buffer.bytes().size() >= kDraftWriteBytes) full_.push_back(&file);
    measure(file);
  }
  return {};
}

Status PartWriter::store(File& file) {
  if (!file.buffer.bytes().empty()) TRY(store_.append(file.draft, file.buffer.bytes()));
  file.draft.bytes += std::ssize(file.buffer.bytes());
  file.buffer.drop_bytes();
  measure(file);
  return {};
}

Status PartWriter::seal_closed() {
  for (; !full_.empty(); full_.pop_back()) TRY(store(*full_.back()));
  if (closed_.empty()) return {};
  std::vector<PartDraft*> drafts;
  for (const auto& file : closed_) {
    TRY(store(*file));
    drafts.push_back(&file->draft);
  }
  TRY(batches_.sync(std::move(drafts)));
  for (const auto& file : std::exchange(closed_, {})) {
    memory_ -= file->memory;
    sealed_.push_back(std::move(file->draft));
  }
  return {};
}

/// Ends the largest row groups, and closes a file only if its footer has most of its memory.
Status PartWriter::shrink(size_t memory_max) {
  std::vector<Partition*> largest;
  for (auto& [path, partition] : partitions_)
    if (partition.file) largest.push_back(&partition);
  std::ranges::sort(largest, std::greater(), [](const Partition* p) { return p->file->memory; });
  for (Partition* partition : largest) {
    if (memory_ <= memory_max / 8 * 7) break;
    File& file = *partition->file;
    const size_t before = file.memory;
    TRY(file.buffer.end(PartBuffer::End::row_group));
    TRY(store(file));
    if (!setup_.schema || file.memory < before / 4 * 3) continue;
    TRY(close(*partition));
    TRY(store(file));
  }
  return {};
}

Status PartWriter::relieve(size_t memory_max, WallMillis now) {
  if (std::abs(now - checked_ms_) >= setup_.options.check_ms) {
    checked_ms_ = now;
    for (auto& [path, partition] : partitions_)
      if (partition.file && rolls_at(*partition.file) <= now) TRY(close(partition));
  }
  TRY(seal_closed());
  return memory_ > memory_max ? shrink(memory_max) : Status();
}

Result<PartNote> PartWriter::prepare(const SinkBarrier& barrier, WallMillis now) {
  // A Parquet file cannot be continued without its footer, which is in memory.
  const bool closes = barrier.closes || setup_.schema || files_ > kKeptDraftsMax;
  std::vector<PartDraft*> kept;
  PartNote note;
  for (auto it = partitions_.begin(); it != partitions_.end();) {
    auto& [path, partition] = *it;
    follow_clock(partition, now);
    const bool due = commits() && (barrier.last || (setup_.options.by_partition_time ? barrier.watermark : now) >
                                                       partition.commits_after);
    if (File* file = partition.file.get()) {
      if (closes || due || rolls_at(*file) <= now)
        TRY(close(partition));
      else
        kept.push_back(&file->draft);
      TRY(store(*file));
    }
    if (due) committed_.push_back(path);
    const bool waits = commits() && !due;
    if (waits) note.waiting[path] = partition.since_ms;
    it = waits || partition.file ? std::next(it) : partitions_.erase(it);
  }
  TRY(seal_closed());
  TRY(batches_.sync(kept));
  note.committed = std::exchange(committed_, {});
  note.drafts = std::exchange(sealed_, {});
  for (const PartDraft& draft : note.drafts) {
    --files_;
    rows_ -= draft.rows;
  }
  for (PartDraft* draft : kept) {
    draft->noted = true;
    note.drafts.push_back(*draft);
  }
  return note;
}

WallMillis PartWriter::due_ms() const {
  WallMillis due = INT64_MAX;
  for (const auto& [path, partition] : partitions_) {
    if (partition.file) due = std::min(due, rolls_at(*partition.file));
    if (!setup_.options.by_partition_time) due = std::min(due, partition.commits_after);
  }
  return due;
}

std::vector<PartDraft> PartWriter::unnoted() const {
  std::vector<PartDraft> drafts = sealed_;
  drafts.reserve(static_cast<size_t>(files_));
  for (const auto& file : closed_) drafts.push_back(file->draft);
  for (const auto& [path, partition] : partitions_)
    if (partition.file) drafts.push_back(partition.file->draft);
  std::erase_if(drafts, [](const PartDraft& draft) { return draft.noted; });
  return drafts;
}

void PartWriter::add_to(FileFigures& figures) const {
  figures.open += files_;
  figures.pending_rows += rows_;
  if (commits()) figures.waiting_partitions = std::ssize(partitions_);
}

std::string PartWriter::warning() const {
  if (untimed_.empty()) return {};
  return "partition " + untimed_ +
         " names no time, so it gets no success file before the job ends. Check its rows, "
         "'partition.time-extractor.timestamp-pattern' and 'partition.time-extractor.timestamp-formatter', such as "
         "'yyyyMMdd'.";
}

void PartWriter::check_invariants() const {
  std::vector<const File*> files;
  for (const auto& [path, partition] : partitions_) {
    if (!partition.file) continue;
    CHECK(partition.file->draft.state == PartDraft::State::open, "only open drafts take rows", path);
    files.push_back(partition.file.get());
  }
  for (const auto& file : closed_) files.push_back(file.get());
  for (const File* file : full_) CHECK(std::ranges::count(files, file) == 1, "a full file still exists");
  int64_t rows = 0;
  size_t memory = 0;
  for (const File* file : files) {
    rows += file->draft.rows;
    memory += file->memory;
  }
  for (const PartDraft& draft : sealed_) rows += draft.rows;
  CHECK(std::ssize(files) + std::ssize(sealed_) == files_, "only a note takes a draft away", files_);
  CHECK(rows == rows_, "every row is in one draft", rows, rows_);
  CHECK(memory == memory_, "the drafts' memory is counted", memory, memory_);
}

}  // namespace weir::processor
