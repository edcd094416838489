#include "processor/job/scan/scan_stage.h"

#include <algorithm>

#include "processor/faults.h"
#include "processor/ops/calc.h"
#include "processor/outside_wait.h"

namespace weir::processor {

namespace {

constexpr size_t kSmallBytes = 16 << 10;      // a message of this size is worth sending, whatever the records need
constexpr int64_t kScannedGroupBytesMax = 4;  // for each row; then groups are worth sending
constexpr int kRowsInstead = 15;              // messages after one whose groups were not
constexpr size_t kValueBytesMax = 128 << 20;  // of records for one message, decompressed

}  // namespace

ScanStage::ScanStage(std::shared_ptr<const CompiledJob> job, size_t input, ScanPlan plan)
    : job_(std::move(job)),
      input_(input),
      plan_(std::move(plan)),
      reader_(static_cast<int>(input), job_->inputs[input], job_->zone.get(), skip_, PieceReader::OnError::fail),
      writer_(plan_) {
  if (plan_.filter >= 0) where_.emplace(job_->nodes[static_cast<size_t>(plan_.filter)].as<CalcNode>()->where);
  if (!plan_.to_windows.empty()) groups_.emplace(*job_, plan_);
  context_.zone = job_->zone.get();
}

std::optional<Buffer> ScanStage::scan(const Records& records) {
  ScannedRange range{records.from, records.from, -1};
  size_t bytes = 0;
  bool read = true;
  const bool grouping = groups_ && rows_instead_ == 0;
  rows_instead_ = std::max(0, rows_instead_ - 1);
  rows_read_ = 0;
  for (size_t b = 0; b < records.batches.size() && read; ++b) {
    const Buffer& buffer = records.batches[b];
    Piece piece;
    piece.input = static_cast<int>(input_);
    piece.partition = records.partition;
    piece.from = range.end + (faults().seam_skipped && range.end > 0 ? 1 : 0);
    piece.end = records.end;
    piece.buffer_end = buffer.data() + buffer.size();
    if (b < records.shared.size()) piece.shared = records.shared[b].get();
    wire::BatchIterator batches(buffer.bytes());
    while (auto batch = batches.next()) {
      if (batch->end_offset() <= range.end) continue;
      piece.batches.push_back(*batch);
      range.end = batch->end_offset();
      range.newest = std::max(range.newest, batch->max_timestamp());
    }
    read = batches.status().ok() && scan(piece, grouping);
    bytes += reader_.value_bytes();
    read = read && bytes <= kValueBytesMax;
  }
  Buffer message = grouping ? groups_->finish(range) : writer_.finish(range);  // also after a failure, to begin anew
  const bool large = message.size() > kSmallBytes && message.size() > bytes / 4 * 3;
  if (grouping && (large || static_cast<int64_t>(message.size()) > rows_read_ * kScannedGroupBytesMax))
    rows_instead_ = kRowsInstead;
  if (!read || range.end == range.from) return std::nullopt;
  if (!large) return message;
  return grouping ? scan(records) : std::nullopt;  // now as rows
}

/// False: a record cannot be read, or they are too large.
bool ScanStage::scan(const Piece& piece, bool grouping) try {
  reader_.begin(piece);
  do {
    reader_.read(1);
    if (reader_.value_bytes() > kValueBytesMax) return false;
    for (size_t i = 0; i < reader_.size(); ++i) {
      const DecodedRows& rows = reader_.rows(i);
      if (rows.dropped > 0) return false;  // a message does not tell them from tombstones
      rows_read_ += static_cast<int64_t>(rows.readable.count);
      if (!(grouping ? groups_->add(rows) : add(rows))) return false;
    }
  } while (reader_.more());
  return !reader_.failure();
} catch (const OutsideUnavailable&) {
  return false;  // the host waits for the schema
}

/// False: the WHERE fails on one of the rows.
bool ScanStage::add(const DecodedRows& rows) {
  Selection passing = rows.readable;
  if (where_ && passing.count > 0) {
    const Vector& condition = where_->eval({rows.reader.columns()}, passing, context_);
    if (context_.failed) return context_.failed = false, false;
    passing = where_true(condition, passing, passing_);
  }
  writer_.add(rows, passing);
  context_.arena.clear();
  return true;
}

}  // namespace weir::processor
