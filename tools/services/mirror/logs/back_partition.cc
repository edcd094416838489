#include "tools/services/mirror/logs/back_partition.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "base/util/check.h"
#include "base/util/crc32c.h"
#include "tools/admin/manage/errors.h"
#include "tools/services/mirror/logs/survey_partition.h"

namespace weir::mirror {
namespace {

constexpr size_t kLandmarksMax = 2'000, kSentBatchesMax = 100;

int64_t crc_of(const wire::RecordView& record) {
  return crc32c(record.value.value_or(ConstBytes()), crc32c(record.key.value_or(ConstBytes())));
}

bool is_too_large(ErrorCode code) {
  return code == ErrorCode::message_too_large || code == ErrorCode::record_list_too_large;
}

int32_t sequence_of(const ReturnProgress& progress) { return static_cast<int32_t>(progress.written & INT32_MAX); }

wire::RecordBatchBuilder next_batch_of(const ReturnProgress& progress, wire::Compression compression) {
  return wire::RecordBatchBuilder({.compression = compression,
                                   .producer_id = progress.producer,
                                   .producer_epoch = 0,
                                   .base_sequence = sequence_of(progress)});
}

/// Which of the sent batches the source has taken. Its cleaner keeps a batch's range, but not all of its records.
std::optional<ReturnProgress::Batch> identify(const ReturnProgress& progress, const wire::RecordBatchView& taken) {
  int64_t last_crc = -1;
  if (auto records = wire::RecordIterator::open(taken))
    while (const auto record = records->next()) last_crc = crc_of(*record);
  std::optional<ReturnProgress::Batch> best;
  const auto rank = [&](const ReturnProgress::Batch& batch) {
    return std::pair(batch.last_crc != last_crc, batch.end);
  };
  for (const ReturnProgress::Batch& batch : progress.sent)
    if (batch.records == taken.last_offset_delta() + 1 && (!best || rank(batch) < rank(*best))) best = batch;
  return taken.base_sequence() == sequence_of(progress) ? best : std::nullopt;
}

}  // namespace

Error source_error(const std::string& what, const Error& error) {
  if (!auth::is_denial(error.code)) return manage::failed(what + ": " + manage::explain(error), error.code);
  return manage::failed(
      what +
          ": the mirror's user lacks a right at the source. docs/operate/migrating-from-kafka.md lists those it needs",
      ErrorCode::policy_violation);
}

Status PartitionReturn::refuse_unless_forced(const std::string& what) {
  if (foreign_change_.empty()) foreign_change_ = source_.title() + " " + what;
  if (rules_.force) return {};
  return manage::failed(foreign_change_ + "; --force appends this cluster's records anyway",
                        ErrorCode::policy_violation);
}

void PartitionReturn::pass_over(Offset source_offset) {
  if (source_offset == progress_.at.source) return;
  auto& landmarks = progress_.landmarks;
  if (landmarks.back().here != progress_.at.here) landmarks.push_back(progress_.at);
  if (landmarks.size() > 1 && landmarks[landmarks.size() - 2].here == progress_.at.here) landmarks.pop_back();
  progress_.at.source = source_offset;
  landmarks.push_back(progress_.at);
  for (auto& landmark : landmarks) landmark.source = std::min(landmark.source, source_offset);
  if (landmarks.size() > kLandmarksMax) landmarks.resize(kLandmarksMax);
}

void PartitionReturn::accept(ReturnProgress::Batch batch, Offset base_offset) {
  pass_over(base_offset);
  progress_.at = {std::max(progress_.at.here, batch.end), base_offset + batch.records};
  // A late batch may have records that this replica lacks, and that it has therefore passed.
  for (auto& landmark : progress_.landmarks)
    if (landmark.here >= batch.end && landmark.here > progress_.landmarks.front().here)
      landmark.source = progress_.at.source;
  progress_.written += batch.records;
  progress_.sent.clear();
}

Status PartitionReturn::catch_up() {
  TRY_ASSIGN(const Offset end, source_.end());
  const Offset known = progress_.at.source;
  if (end < known)
    TRY(refuse_unless_forced(fmt::format("has lost records: it ends at offset {}, not at {}", end, known)));
  LogCursor cursor(source_, known, end);
  TRY(cursor.next_batch());
  if (cursor.log_start() > known) {
    // Retention may take a batch at once, because it has the original timestamps.
    const auto gone = std::ranges::find(progress_.sent, cursor.log_start() - known, &ReturnProgress::Batch::records);
    if (gone != progress_.sent.end())
      accept(*gone, known);
    else
      TRY(refuse_unless_forced(
          fmt::format("was written after the cutover, from offset {} on, and has deleted that since", known)));
  }
  while (!cursor.done()) {
    const wire::RecordBatchView& batch = cursor.batch();
    if (batch.is_idempotent() && batch.producer_id() == progress_.producer) {
      const auto ours = identify(progress_, batch);
      if (!ours) TRY(rules_.save(progress_));  // fails if another run has taken over
      if (ours)
        accept(*ours, batch.base_offset());
      else
        TRY(refuse_unless_forced(fmt::format("has taken a batch twice, at offset {}", batch.base_offset())));
    } else if (adds_records(batch, cursor.fate())) {
      TRY(refuse_unless_forced(
          fmt::format("was written by somebody else after the cutover, first at offset {}{}", batch.base_offset(),
                      batch.is_idempotent() ? fmt::format(" (producer {})", batch.producer_id()) : "")));
    }
    TRY(cursor.next_batch());
  }
  pass_over(end);
  return {};
}

Result<Buffer> PartitionReturn::offer_records(Offset stop) {
  LogCursor& cursor = *cursor_;
  wire::RecordBatchBuilder builder = next_batch_of(progress_, cursor.batch().compression());
  ReturnProgress::Batch planned;
  do {
    const wire::RecordView& record = cursor.record();
    builder.append(record.timestamp, record.key, record.value, record.headers());
    planned = {record.offset + 1, builder.count(), crc_of(record)};
    TRY(cursor.next_committed());
  } while (cursor.offset() < stop &&
           builder.size_in_bytes() + encoded_bytes(cursor.record()) <= rules_.batch_bytes_max);
  return offer(builder, planned);
}

Status PartitionReturn::replace_tombstones() {
  constexpr size_t kKeyBytesMax = 64 << 20, kBytesPerKey = 80;
  const Offset cut = progress_.landmarks.front().here;
  TRY_ASSIGN(const Offset start, here_.start());
  LogCursor theirs(source_, start, progress_.landmarks.front().source);
  TRY(theirs.next_record());
  while (!theirs.done()) {
    std::set<std::string, std::less<>> keys;
    const auto forget = [&](const wire::RecordView& record) {
      if (const auto found = record.key ? keys.find(as_string(*record.key)) : keys.end(); found != keys.end())
        keys.erase(found);
    };
    for (size_t bytes = 0; !theirs.done() && bytes < kKeyBytesMax;) {
      const wire::RecordView& record = theirs.record();
      if (theirs.fate() == Fate::committed && record.key) {
        if (!record.value)
          forget(record);
        else if (keys.emplace(as_string(*record.key)).second)
          bytes += record.key->size() + kBytesPerKey;
      }
      TRY(theirs.next_record());
    }
    // Behind the cut, the source has the tombstones of an earlier run.
    for (LogCursor cursor : {LogCursor(here_, start, end_), LogCursor(source_, cut, progress_.at.source)}) {
      TRY(cursor.next_record());
      while (!cursor.done() && !keys.empty()) {
        if (cursor.fate() != Fate::aborted) forget(cursor.record());
        TRY(cursor.next_record());
      }
    }
    while (!keys.empty()) {
      wire::RecordBatchBuilder builder = next_batch_of(progress_, wire::Compression::none);
      auto key = keys.begin();
      do builder.append(*rules_.tombstone_time, as_bytes(*key++), std::nullopt);
      while (key != keys.end() && builder.size_in_bytes() + key->size() + kBytesPerKey <= rules_.batch_bytes_max);
      const bool is_first_attempt = progress_.sent.empty();
      progress_.replaced_tombstones = true;
      const Buffer batch = offer(builder, {cut, builder.count(), crc_of({.key = as_bytes(*std::prev(key))})});
      TRY(rules_.save(progress_));
      TRY(take(source_.append(batch)));
      if (!progress_.sent.empty()) continue;
      if (!is_first_attempt) return replace_tombstones();  // the source may have taken other keys
      keys.erase(keys.begin(), key);
    }
  }
  return {};
}

Buffer PartitionReturn::offer(const wire::RecordBatchBuilder& builder, ReturnProgress::Batch planned) {
  CHECK(!offer_, "a partition has two batches under way");
  CHECK(progress_.producer != kNoProducerId, "a batch without a producer id could be taken twice");
  offer_ = {planned, builder.size_in_bytes(), progress_.sent.empty()};
  std::erase(progress_.sent, planned);
  if (progress_.sent.size() == kSentBatchesMax) progress_.sent.erase(progress_.sent.begin());
  progress_.sent.push_back(planned);
  return builder.build();
}

Status PartitionReturn::take(const Result<Offset>& appended) {
  CHECK(offer_.has_value(), "a response has no batch");
  const Offer offered = *std::exchange(offer_, std::nullopt);
  if (is_too_large(appended.code()) && offered.planned.records > 1) {
    rules_.batch_bytes_max = offered.plain_bytes / 2;
    cursor_.reset();
    return {};
  }
  if (!appended && appended.code() != ErrorCode::out_of_order_sequence_number) {
    return source_error(fmt::format("{} does not take the records from offset {} on, a batch of {} bytes",
                                    source_.title(), progress_.at.here, offered.plain_bytes),
                        appended.error());
  }
  const int64_t before = progress_.written;
  if (appended && *appended == progress_.at.source && progress_.sent.size() == 1)
    accept(offered.planned, *appended);
  else
    TRY(catch_up());
  // After an earlier attempt, the source may not have taken just the records that the cursor has passed.
  if (!offered.is_first_attempt) cursor_.reset();
  if (progress_.written > before) return {};
  return manage::failed(source_.title() + " does not show the last batch that it has taken; check its replicas",
                        ErrorCode::request_timed_out);
}

Status PartitionReturn::begin(Offset end, std::set<Offset> stops) {
  end_ = end;
  stops_ = std::move(stops);
  TRY(catch_up());
  if (rules_.tombstone_time && progress_.at.here > 0 && progress_.at.here == progress_.landmarks.front().here)
    return replace_tombstones();
  return {};
}

Result<Buffer> PartitionReturn::next_batch() {
  for (Offset& at = progress_.at.here; at < end_;) {
    if (stops_.contains(at) && progress_.landmarks.back().here < at && progress_.landmarks.size() < kLandmarksMax)
      progress_.landmarks.push_back(progress_.at);
    if (!cursor_) TRY(cursor_.emplace(here_, at, end_).next_committed());
    const auto next = stops_.upper_bound(at);
    const Offset stop = next == stops_.end() ? end_ : std::min(end_, *next);
    const Offset first = std::min(cursor_->offset(), stop);
    progress_.deleted += std::max<int64_t>(0, std::min(cursor_->log_start(), first) - at);
    at = first;
    if (at < stop) return offer_records(stop);
  }
  return Buffer();
}

Result<Offset> PartitionReturn::translate(Offset offset) {
  const auto& landmarks = progress_.landmarks;
  if (offset < landmarks.front().here) return std::min(offset, landmarks.front().source);
  const auto next = std::ranges::lower_bound(landmarks, offset, {}, &ReturnProgress::Landmark::here);
  const ReturnProgress::Landmark above = next == landmarks.end() ? progress_.at : *next;
  if (offset >= above.here) return above.source;
  const ReturnProgress::Landmark below = *std::prev(next);
  TRY_ASSIGN(const int64_t after, count_committed(here_, offset, above.here));
  TRY_ASSIGN(const Offset start, here_.start());
  if (!rules_.compacted && offset >= start && landmarks.size() < kLandmarksMax) return above.source - after;
  // Counting is right only if this replica has the records that were written.
  TRY_ASSIGN(const int64_t before, count_committed(here_, below.here, offset));
  if (!progress_.replaced_tombstones && before + after == above.source - below.source) return below.source + before;
  inexact_ = true;
  return below.source;
}

}  // namespace weir::mirror
