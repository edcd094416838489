#include "processor/job/core/row_lane.h"

#include <algorithm>
#include <utility>

#include "base/io/bulk_work.h"
#include "processor/faults.h"
#include "processor/functions/user_function.h"
#include "processor/keys/group_table.h"

namespace weir::processor {

namespace {

constexpr size_t kMarksPerBatch = 16;
constexpr const char* kLateReason = "it came after its windows had closed";

/// Names a row in the journal. A record may have several.
uint64_t stream_of_row(const Piece& piece, const std::vector<Offset>& offsets, size_t row) {
  const Offset* own = &offsets[row];
  const int64_t place[] = {piece.input, piece.partition, *own, own - std::lower_bound(offsets.data(), own, *own)};
  return GroupTable::hash_of(reinterpret_cast<const uint8_t*>(place), sizeof place);
}

}  // namespace

RowLane::RowLane(OperatorGraph& graph, Partitions& partitions, SideRecords& side, const CompiledJob& job,
                 bool keep_late)
    : trail(job),
      job_(job),
      graph_(graph),
      partitions_(partitions),
      side_(side),
      keep_late_(keep_late),
      watermark_before_(kBatchRows) {
  context_.zone = job.zone.get();
}

bool RowLane::fail(const Piece& piece, Offset from, Offset end, const std::string& why) {
  failure = {{piece.input, piece.partition, from, end}, why};
  return false;
}

bool RowLane::take(const Piece& piece, const PieceReader& reader) {
  PartitionProgress& progress = partitions_[static_cast<size_t>(piece.input)][static_cast<size_t>(piece.partition)];
  for (size_t i = 0; i < reader.size(); ++i) {
    if (!take_rows(piece, reader.rows(i), progress)) return false;
    io::give_way();
  }
  if (const auto& f = reader.failure()) {
    fail(piece, f->from, f->end, f->why);
    failure->of_no_record = f->of_no_record;
    return false;
  }
  if (reader.more()) return true;
  progress.next_offset = std::max(progress.next_offset, reader.reached());
  if (piece.damage.empty()) return true;
  fail(piece, reader.reached(), reader.reached(), piece.damage);
  failure->in_log = true;
  failure->unread = piece.stored != nullptr;
  return false;
}

bool RowLane::leave_out_failed_row(const Piece& piece, const std::vector<Offset>& offsets, Selection& rows) {
  const size_t row = context_.failed_row;
  const std::string why = std::exchange(context_.failure, {});
  context_.failed = false;
  if (row == kNoRow) {
    fail(piece, 0, 0, why);
    failure->of_no_record = true;
    return false;
  }
  const Offset at = offsets[row];
  const bool aside = side_.takes(piece.input, SideRecords::Kind::unreadable);
  if (failures_ && (aside || skips_failures_)) failures_->note(stream_of_row(piece, offsets, row), {why});
  if (!aside) return fail(piece, at, at + 1, why);
  side_.add(piece.input, piece.partition, at, SideRecords::Kind::unreadable, why);
  rows = without(rows, row, readable_);
  return true;
}

void RowLane::repeat_failure(const Piece& piece, const std::vector<Offset>& offsets, Selection rows) {
  rows.each([&](size_t i) {
    if (context_.failed) return;
    if (const auto noted = failures_->next(stream_of_row(piece, offsets, i)))
      context_.fail(i, std::string(noted->value));
  });
  failures_->rewind();
}

PartitionProgress RowLane::follow_watermark(int input, const DecodedRows& from, PartitionProgress progress) {
  const bool confirms = job_.inputs[static_cast<size_t>(input)].table.source.max_wait_ms > 0;
  int64_t w = progress.event_time_watermark, offered = progress.offered_watermark;
  size_t latest = 0;
  from.readable.each([&](size_t i) {
    watermark_before_[i] = from.offsets[i] < progress.backlog_end ? kNoWatermark : w;
    if (!from.watermark || from.watermark->null[i]) return;
    int64_t own = from.watermark->ints[i];
    if (confirms) {
      // A raised watermark lies beyond the last offer, and the records in between must still end the silence.
      if (own < std::min(w, offered)) return;
      own = std::min(own, std::exchange(offered, own));
      if (own > watermark_ceiling) return;
    }
    if (own < w) return;
    w = own;
    latest = i;
  });
  if (w > progress.event_time_watermark) progress.latest_first = progress.latest_last = from.offsets[latest];
  progress.event_time_watermark = w;
  progress.offered_watermark = offered;
  return progress;
}

void RowLane::follow_continued_lines(const Piece& piece, const DecodedRows& from, ContinuedLines& run) {
  const bool aside = side_.takes(piece.input, SideRecords::Kind::unreadable);
  size_t row = 0;
  for (const ContinuedLine& line : from.continued) {
    for (; row < from.count && from.offsets[row] < line.offset; ++row) run = {};
    if (run.add(line)) continue;
    ++rows_skipped;
    ++(aside ? rows_set_aside : rows_dropped);
    if (aside)
      side_.add(piece.input, piece.partition, line.offset, SideRecords::Kind::unreadable, ContinuedLines::kTooMany);
  }
  if (row < from.count) run = {};
}

bool RowLane::take_rows(const Piece& piece, const DecodedRows& from, PartitionProgress& progress) {
  for (const auto& [offset, why] : from.unreadable)
    side_.add(piece.input, piece.partition, offset, SideRecords::Kind::unreadable, why);
  const size_t n = from.count;
  if (n == 0) {
    follow_continued_lines(piece, from, progress.continued);
    progress.first_line = from.first_line;
    rows_skipped += from.skipped;
    rows_dropped += from.dropped;
    rows_set_aside += std::ssize(from.unreadable);
    return true;
  }
  RowBatch rows;
  rows.columns.at = from.reader.columns();
  rows.size = n;
  rows.rows = from.readable;
  rows.lane = int64_t{piece.input} << 32 | piece.partition;
  PartitionProgress after = follow_watermark(piece.input, from, progress);
  if (!from.deletes.empty()) rows.taken_back = from.deletes.data();
  if (!send(piece, rows, from.offsets, -1)) return false;
  for (size_t k = 0; k < rows.rows.count; k += rows.rows.count / kMarksPerBatch + 1) {
    const size_t i = rows.rows.rows ? rows.rows.rows[k] : k;
    trail.note(piece.input, static_cast<size_t>(piece.partition), from.offsets[i], watermark_before_[i]);
  }
  progress = std::move(after);
  follow_continued_lines(piece, from, progress.continued);
  progress.first_line = from.first_line;
  progress.next_offset = std::max(progress.next_offset, from.offsets[n - 1] + 1);
  if (progress.rests()) progress.status = PartitionStatus::active;
  rows_in += static_cast<int64_t>(rows.rows.count);
  const auto failed = static_cast<int64_t>(from.readable.count - rows.rows.count);
  rows_skipped += from.skipped + failed;
  rows_dropped += from.dropped;
  rows_set_aside += std::ssize(from.unreadable) + failed;
  misfits.add(from.misfits);
  for (size_t i = 0; i < n; i += n / NullColumns::kSampleRows + 1)
    if (from.deletes.empty() || from.deletes[i] != 1)
      null_columns.look(static_cast<size_t>(piece.input), from.reader.columns(), i);
  return true;
}

bool RowLane::take(const Piece& piece, const ScannedBatch& scanned, int filter) {
  PartitionProgress& progress = partitions_[static_cast<size_t>(piece.input)][static_cast<size_t>(piece.partition)];
  RowBatch rows;
  rows.columns.at = scanned.columns();
  rows.size = scanned.size();
  rows.rows = {nullptr, scanned.size()};
  rows.lane = int64_t{piece.input} << 32 | piece.partition;
  for (size_t i = 0; i < rows.size; ++i)
    watermark_before_[i] = std::max(progress.event_time_watermark, scanned.watermark_before()[i]);
  if (rows.size > 0 && !send(piece, rows, scanned.offsets(), filter)) return false;
  move(piece, scanned.watermark(), scanned.rows_read(), scanned.records_skipped(), scanned.records_dropped());
  if (rows.size > 0) progress.next_offset = std::max(progress.next_offset, scanned.offsets()[rows.size - 1] + 1);
  return true;
}

bool RowLane::take(const Piece& piece, ScannedGroups& groups, int windows) {
  const PartitionProgress& progress = partitions_[static_cast<size_t>(piece.input)]
                                                 [static_cast<size_t>(piece.partition)];
  if (!groups.sound()) {
    fail(piece, 0, 0, "the node that reads partition " + std::to_string(piece.partition) + " gives bad groups");
    failure->of_no_record = true;
    return false;
  }
  const bool late_count = faults().late_rows_counted || faults().late_groups_counted;
  graph_.merge(windows, groups.windows(), late_count ? kNoWatermark : progress.event_time_watermark);
  move(piece, groups.watermark(), groups.rows_read(), groups.records_skipped(), groups.records_dropped());
  return true;
}

/// Moves the partition past what its leader has read.
void RowLane::move(const Piece& piece, int64_t watermark, int64_t rows_read, int64_t skipped, int64_t dropped) {
  PartitionProgress& progress = partitions_[static_cast<size_t>(piece.input)][static_cast<size_t>(piece.partition)];
  if (watermark > progress.event_time_watermark)
    progress.latest_first = progress.next_offset, progress.latest_last = kNoOffset;
  progress.event_time_watermark = std::max(progress.event_time_watermark, watermark);
  progress.next_offset = std::max(progress.next_offset, piece.scanned_to);
  if (piece.scanned_to > 0)
    trail.note(piece.input, static_cast<size_t>(piece.partition), piece.scanned_to, progress.event_time_watermark);
  if (progress.latest_last == kNoOffset && piece.scanned_to > progress.latest_first)
    progress.latest_last = piece.scanned_to - 1;
  if (rows_read > 0 && progress.rests()) progress.status = PartitionStatus::active;
  rows_in += rows_read;
  rows_skipped += skipped;
  rows_dropped += dropped;
  io::give_way();
}

bool RowLane::send(const Piece& piece, RowBatch& rows, const std::vector<Offset>& offsets, int filter) {
  if (!faults().late_rows_counted) rows.watermark_before = watermark_before_.data();
  const bool late_aside = side_.takes(piece.input, SideRecords::Kind::late);
  if (keep_late_ || late_aside) rows.late = &late_;
  while (rows.rows.count > 0) {
    if (failures_ && failures_->replays()) repeat_failure(piece, offsets, rows.rows);
    if (!context_.failed)
      filter < 0 ? graph_.prepare(piece.input, rows, context_) : graph_.prepare_passed(filter, rows, context_);
    if (!context_.failed) break;
    if (!leave_out_failed_row(piece, offsets, rows.rows)) {
      context_.arena.clear();
      return false;
    }
  }
  if (rows.rows.count > 0) filter < 0 ? graph_.batch(piece.input, rows) : graph_.batch_passed(filter, rows);
  for (uint16_t i : late_) {
    if (keep_late_) late.push_back({piece.input, piece.partition, offsets[i]});
    if (late_aside) side_.add(piece.input, piece.partition, offsets[i], SideRecords::Kind::late, kLateReason);
  }
  late_.clear();
  context_.arena.clear();
  return true;
}

}  // namespace weir::processor
