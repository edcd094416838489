#include "tools/services/mirror/logs/log_cursor.h"

#include <fmt/format.h>

#include "base/wire/messages/weir_call.h"
#include "tools/admin/client/producer.h"
#include "tools/admin/manage/errors.h"

namespace weir::mirror {

SideLog::Chunk chunk_of(const Buffer& batches, const client::Consumer::Fetched& response,
                        const client::Consumer::Position& position) {
  SideLog::Chunk chunk{.batches = batches, .start = position.log_start};
  if (response.aborted_transactions) chunk.aborted = wire::AbortedFilter(*response.aborted_transactions);
  if (position.end < position.high_watermark) chunk.last_stable = position.end;
  return chunk;
}

Result<Offset> ClientLog::offset_at(int64_t timestamp) {
  TRY_ASSIGN(const auto offsets, client_.list_offsets({tp_}, timestamp));
  if (!offsets.contains(tp_)) return manage::failed("a response lacks " + title(), ErrorCode::malformed);
  return offsets.at(tp_);
}

Result<SideLog::Chunk> ClientLog::fetch(Offset from, bool committed) {
  if (on_fetch) on_fetch(from);
  client::Consumer consumer(client_, {.max_wait_ms = 100, .read_committed = committed});
  consumer.assign(tp_, from);
  Buffer batches;
  client::Consumer::Fetched response;
  const auto polled = consumer.poll_raw([&](const auto&, const Buffer& bytes, const auto& fetched) -> Status {
    batches = bytes;
    response = fetched;
    return {};
  });
  if (polled.code() == ErrorCode::offset_out_of_range) {
    TRY_ASSIGN(const Offset first, start());
    if (first > from) return Chunk{.start = first};
  }
  if (!polled)
    return manage::failed(fmt::format("{} cannot be read: {}", title(), manage::explain(polled.error())),
                          polled.code());
  const auto& position = consumer.positions().at(tp_);
  Chunk chunk = chunk_of(batches, response, position);
  if (chunk.batches.empty() && !consumer.throttled()) {
    const auto node = client_.any();
    if (node && !(*node)->has_api(wire::WeirCallRequest::kApiKey)) chunk.empty_until = position.end;
  }
  return chunk;
}

Result<Offset> ClientLog::append(const Buffer& batch) {
  return client::Producer(client_, {.delivery_timeout_ms = client_.options().retry_ms}).send_batch(tp_, batch);
}

Status LogCursor::fetch(int attempt) {
  constexpr int kEmptyFetchesMax = 300, kFetchesForGap = 50;
  if (attempt == kEmptyFetchesMax) {
    return manage::failed(fmt::format("{} returns nothing at offset {}, although it ends at {}; check its leader",
                                      log_.title(), next_, end_),
                          ErrorCode::request_timed_out);
  }
  TRY_ASSIGN(chunk_, log_.fetch(next_, stable_));
  if (stable_ && chunk_.batches.empty() && chunk_.start <= next_ && chunk_.last_stable < end_) {
    // There may be a gap before the open transaction, so its first batch tells whether that is the obstacle.
    TRY_ASSIGN(SideLog::Chunk beyond, log_.fetch(next_, false));
    const auto first = wire::BatchIterator(beyond.batches).next();
    stable_ = !first || first->end_offset() <= chunk_.last_stable;
    if (!stable_) chunk_ = std::move(beyond);
  }
  if (chunk_.batches.empty() && chunk_.start > next_) from_ = next_ = chunk_.start;
  // The cleaner of an older Kafka may leave a gap at the log's end. A slow read from tiered storage looks the same.
  if (attempt >= kFetchesForGap) next_ = std::max(next_, chunk_.empty_until);
  batches_ = wire::BatchIterator(chunk_.batches);
  return {};
}

Status LogCursor::next_batch() {
  records_.reset();
  for (int attempt = 0; next_ < end_;) {
    batch_ = batches_.next();
    if (!batch_) {
      TRY(fetch(attempt++));
      continue;
    }
    const bool aborted = chunk_.aborted.is_aborted(*batch_);
    if (batch_->end_offset() <= next_) continue;
    next_ = batch_->end_offset();
    if (batch_->base_offset() >= end_) break;
    if (!batch_->crc_matches()) {
      return manage::failed(fmt::format("{} has a damaged batch at offset {}", log_.title(), batch_->base_offset()),
                            ErrorCode::malformed);
    }
    fate_ = !stable_ && batch_->is_transactional() ? Fate::undecided : aborted ? Fate::aborted : Fate::committed;
    return {};
  }
  batch_.reset();
  return {};
}

Status LogCursor::next_record() {
  for (;;) {
    if (records_) {
      while (const auto record = records_->next()) {
        if (record->offset < from_ || record->offset >= end_) continue;
        record_ = *record;
        return {};
      }
      TRY(records_->status());
    }
    TRY(next_batch());
    if (done()) return {};
    if (batch_->is_control() || batch_->records_count() == 0) continue;
    TRY_ASSIGN(records_, wire::RecordIterator::open(*batch_));
  }
}

Status LogCursor::next_committed() {
  do TRY(next_record());
  while (!done() && fate_ == Fate::aborted);
  if (done() || fate_ == Fate::committed) return {};
  return manage::failed(log_.title() + " has an open transaction; `weir transaction ls` shows it",
                        ErrorCode::concurrent_transactions);
}

bool adds_records(const wire::RecordBatchView& batch, Fate fate) {
  if (batch.records_count() == 0) return false;
  if (!batch.is_control()) return fate != Fate::aborted;
  auto records = wire::RecordIterator::open(batch);
  const auto marker = records ? records->next() : std::nullopt;
  if (!marker) return true;
  const auto type = wire::parse_control_key(*marker);
  return !type || *type == wire::ControlType::commit;
}

Result<std::optional<Offset>> first_write(SideLog& log, Offset from, Offset end) {
  for (LogCursor cursor(log, from, end);;) {
    TRY(cursor.next_batch());
    if (cursor.done()) return std::optional<Offset>();
    if (adds_records(cursor.batch(), cursor.fate())) return std::optional(std::max(from, cursor.batch().base_offset()));
  }
}

Result<int64_t> count_committed(SideLog& log, Offset from, Offset end) {
  LogCursor cursor(log, from, end);
  for (int64_t count = 0;; ++count) {
    TRY(cursor.next_committed());
    if (cursor.done()) return count;
  }
}

}  // namespace weir::mirror
