#include "processor/job/scan/piece_reader.h"

#include <algorithm>

#include "base/io/bulk_work.h"
#include "base/util/check.h"
#include "base/util/prefetch.h"
#include "processor/expr/time_range.h"
#include "processor/formats/debezium_rule.h"
#include "processor/functions/user_function.h"

namespace weir::processor {

DecodedRows::DecodedRows(const InputPlan& plan, const TimeZone* zone)
    : reader(plan.table, plan.columns), offsets(kBatchRows) {
  if (plan.table.watermark) watermark_expr.emplace(plan.table.watermark);
  if (plan.table.gives_changes()) deletes.resize(kBatchRows);
  context.zone = zone;
}

Selection without(Selection rows, size_t row, std::vector<uint16_t>& into) {
  std::vector<uint16_t> left;
  rows.each([&](size_t i) {
    if (i != row) left.push_back(static_cast<uint16_t>(i));
  });
  CHECK(left.size() + 1 == rows.count, "a row that is not there has failed", row);
  into = std::move(left);
  return {into.data(), into.size()};
}

PieceReader::PieceReader(int input, const InputPlan& plan, const TimeZone* zone, const std::vector<RecordRange>& skip,
                         OnError on_error)
    : input_(input), plan_(plan), zone_(zone), skip_(skip), on_error_(on_error) {}

void PieceReader::begin(const Piece& piece, std::string_view first_line) {
  piece_ = &piece;
  first_line_ = first_line;
  next_batch_ = at_ = used_ = value_bytes_ = 0;
  open_.clear();
  values_.clear();
  offsets_.clear();
  views_.clear();
  within_record_ = false;
  reached_ = piece.from;
  failure_.reset();
}

bool PieceReader::skips(Offset from, Offset end) const {
  return std::any_of(skip_.begin(), skip_.end(), [&](const RecordRange& r) {
    return r.input == input_ && r.is_of(piece_->partition, piece_->origin) && from >= r.from && end <= r.end;
  });
}

DecodedRows& PieceReader::next_rows() {
  io::give_way();
  if (used_ == rows_.size()) rows_.push_back(std::make_unique<DecodedRows>(plan_, zone_));
  DecodedRows& rows = *rows_[used_++];
  rows.reader.clear();
  rows.context.arena.clear();
  rows.context.failed = false;
  rows.context.failure.clear();
  rows.count = 0;
  rows.skipped = rows.dropped = 0;
  rows.misfits.count = 0;
  rows.watermark = nullptr;
  rows.unreadable.clear();
  rows.continued.clear();
  rows.first_line = first_line_;
  if (joins_lines_) rows.reader.keep_first_line_in(&first_line_);
  std::fill(rows.deletes.begin(), rows.deletes.end(), uint8_t{0});
  return rows;
}

void PieceReader::read(size_t batches_max) {
  // The reader that holds the rest of a record's rows goes on with them.
  if (within_record_) std::swap(rows_[0], rows_[used_ - 1]);
  used_ = 0;
  // The records that are left point into the last batch.
  if (open_.size() > 1) open_.erase(open_.begin(), open_.end() - 1);
  next_rows();
  while (more()) {
    if (at_ == values_.size()) {
      open_batch();
      continue;
    }
    decode_records(batches_max);
    if (at_ < values_.size()) break;
  }
  // What is reported must not depend on `batches_max`: rows that fill a batch are taken before the failure counts.
  if (failure_) --used_;
  for (size_t i = 0; i < used_; ++i)
    if (!eval_watermark(*rows_[i])) used_ = i;
}

/// False: it has failed.
bool PieceReader::eval_watermark(DecodedRows& rows) {
  rows.readable = {nullptr, rows.count};
  const Columns columns{rows.reader.columns()};
  EvalContext& context = rows.context;
  while (rows.watermark_expr && rows.readable.count > 0) {
    rows.watermark = &rows.watermark_expr->eval(columns, rows.readable, context);
    // It is close to the event time, or has overflowed like that.
    rows.readable.each([&](size_t i) {
      if (!rows.watermark->null[i] && !is_safe_time(rows.watermark->ints[i]))
        context.fail(i, "the event time is out of range");
    });
    if (const Vector* exact = rows.reader.exact_watermark()) rows.watermark = exact;
    if (!context.failed) {
      if (on_error_ == OnError::set_aside && plan_.table.source.max_wait_ms > 0) set_aside_untimed(rows);
      return true;
    }
    if (context.failed_row == kNoRow) {
      failure_ = {0, 0, context.failure, true};
      return false;
    }
    const Offset at = rows.offsets[context.failed_row];
    if (on_error_ != OnError::set_aside) {
      failure_ = {at, at + 1, context.failure};
      return false;
    }
    rows.unreadable.emplace_back(at, context.failure);
    rows.readable = without(rows.readable, context.failed_row, rows.readable_rows);
    ++rows.skipped;
    context.failed = false;
    context.failure.clear();
  }
  return true;
}

/// A sender with a wrong clock may write many such records, and the operators would fail at one after the other.
void PieceReader::set_aside_untimed(DecodedRows& rows) {
  const uint8_t* untimed = rows.watermark->null.data();
  if (std::none_of(untimed, untimed + rows.count, std::identity())) return;
  std::vector<uint16_t> timed;
  rows.readable.each([&](size_t i) {
    if (!untimed[i]) return timed.push_back(static_cast<uint16_t>(i));
    rows.unreadable.emplace_back(rows.offsets[i], "its time is missing, unreadable or far from the present");
    ++rows.skipped;
  });
  rows.readable_rows = std::move(timed);
  rows.readable = {rows.readable_rows.data(), rows.readable_rows.size()};
}

/// Lists the records of the next batch.
void PieceReader::open_batch() {
  const wire::RecordBatchView& batch = piece_->batches[next_batch_++];
  values_.clear();
  offsets_.clear();
  views_.clear();
  at_ = 0;
  reached_ = batch.end_offset();
  if (batch.is_control()) return;
  if (!skip_.empty() && skips(batch.base_offset(), batch.end_offset())) {
    rows_[used_ - 1]->skipped += batch.records_count();
    rows_[used_ - 1]->dropped += batch.records_count();
    return;
  }
  const bool share = piece_->shared && batch.compression() != wire::Compression::none;
  const Buffer* plain = share ? piece_->shared->plain(batch) : nullptr;
  auto opened = wire::RecordIterator::open(plain ? *wire::RecordBatchView::parse(*plain) : batch);
  if (!opened) {
    failure_ = {batch.base_offset(), batch.end_offset(), opened.error().message()};
    return;
  }
  open_.push_back(std::move(*opened));
  const bool needs_parts = rows_[0]->reader.needs_parts();
  constexpr size_t kAhead = 2048;
  wire::RecordIterator& records = open_.back();
  const uint8_t* end = nullptr;
  while (const auto r = records.next()) {
    if (r->offset < piece_->from || (piece_->end >= 0 && r->offset >= piece_->end)) continue;
    offsets_.push_back(r->offset);
    if (needs_parts) views_.push_back(*r);
    if (!r->value) {
      values_.emplace_back();
      continue;
    }
    const size_t size = r->value->size();
    values_.emplace_back(reinterpret_cast<const char*>(r->value->data()), size);
    value_bytes_ += size;
    // The processor does not see by itself that all of this will be read: records are first only looked at.
    end = r->value->data() + size;
    for (size_t i = 0; i < size; i += 128) prefetch(end + kAhead + i), prefetch(end + kAhead + i + 64);
  }
  if (!records.status().ok()) {
    failure_ = {batch.base_offset(), batch.end_offset(), records.status().error().message()};
    return;
  }
  // Records are contiguous, so each may be read up to the end of the last one, or up to the end of the buffer if the
  // batch is not compressed.
  if (batch.compression() == wire::Compression::none) end = piece_->buffer_end;
  readable_end_ = reinterpret_cast<const char*>(end);
  parts_ = {piece_->partition};
  if (const PartitionOrigin* origin = piece_->origin)
    parts_.partition = origin->partition, parts_.topic = &origin->topic;
  parts_.leader_epoch = batch.leader_epoch();
  parts_.timestamp_type = batch.timestamp_type();
}

/// Decodes the records of the current batch, as far as there is room for their rows.
void PieceReader::decode_records(size_t batches_max) {
  const bool some_skipped = !skip_.empty();
  DecodedRows* rows = rows_[used_ - 1].get();
  while (at_ < values_.size()) {
    if (rows->count == kBatchRows) {
      if (used_ == batches_max) return;
      rows = &next_rows();
    }
    if (!some_skipped && !within_record_) {
      const size_t room = std::min(values_.size() - at_, kBatchRows - rows->count);
      const size_t run = rows->reader.decode_run({&values_[at_], room}, readable_end_, rows->count);
      std::copy_n(&offsets_[at_], run, &rows->offsets[rows->count]);
      at_ += run, rows->count += run;
      if (run == room) continue;
    }
    const Offset offset = offsets_[at_];
    if (some_skipped && skips(offset, offset + 1)) {
      ++rows->skipped;
      ++rows->dropped;
      first_line_.clear();  // It may be the reason, and would break the next record, too.
    } else if (!decode(*rows)) {
      return;
    }
    if (joins_lines_) rows->first_line = first_line_;
    ++at_;
  }
}

/// Decodes the next record into no row, one row, or a row for each object of an array. In an upsert table, one without
/// a value deletes the row with its key. False: it failed, or there is no room for the rest.
bool PieceReader::decode(DecodedRows& rows) {
  const std::string_view value = values_[at_];
  const Offset offset = offsets_[at_];
  const bool tombstone = !value.data();
  if (!views_.empty() && !within_record_) {
    parts_.record = views_[at_];
    rows.reader.begin_record(parts_);
  }
  auto outcome = within_record_ ? rows.reader.decode_next(rows.count)
                 : tombstone    ? rows.reader.decode_null(rows.count)
                             : rows.reader.decode(value, static_cast<size_t>(readable_end_ - value.data()), rows.count);
  while (true) {
    if (outcome == TableReader::Outcome::failed && on_error_ == OnError::fail) {
      failure_ = {offset, offset + 1, rows.reader.failure()};
      return false;
    }
    const bool aside = outcome == TableReader::Outcome::failed && on_error_ == OnError::set_aside;
    if (aside) rows.unreadable.emplace_back(offset, rows.reader.failure());
    if (outcome == TableReader::Outcome::decoded) {
      if (!rows.deletes.empty())
        rows.deletes[rows.count] = tombstone || rows.reader.takes_back()                              ? 1
                                   : plan_.table.source.gives_old_rows && rows.reader.lacks_old_row() ? kReplacesUntold
                                                                                                      : 0;
      rows.offsets[rows.count++] = offset;
      using Misfit = RecordDecoder::Misfit;
      if (const Misfit misfit = rows.reader.misfit(); !tombstone && misfit != Misfit::none)
        rows.misfits.add({1, input_, piece_->partition, offset, rows.reader.failure(), misfit == Misfit::too_narrow});
    } else if (outcome == TableReader::Outcome::continues) {
      rows.continued.push_back({offset, piece_->batches[next_batch_ - 1].max_timestamp(), rows.reader.is_indented()});
    } else if (outcome != TableReader::Outcome::ignored) {
      ++rows.skipped;
      if (!aside && outcome != TableReader::Outcome::skipped) ++rows.dropped;
    }
    within_record_ = rows.reader.has_more();
    if (!within_record_) return true;
    if (rows.count == kBatchRows) return false;
    outcome = rows.reader.decode_next(rows.count);
  }
}

}  // namespace weir::processor
