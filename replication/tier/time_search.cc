#include "replication/tier/time_search.h"

#include <algorithm>

#include "log/segment/record_search.h"

namespace weir::replication {
namespace {

Error failed_search(const Error& error) { return {ErrorCode::kafka_storage_error, "search", error.detail}; }

std::vector<log::BatchHeader> batches_of(const log::ReadResult& read) {
  std::vector<log::BatchHeader> batches;
  for (const Buffer& bytes : read.batches)
    for (size_t at = 0; at < bytes.size(); at += batches.back().size()) batches.emplace_back(bytes.data() + at);
  return batches;
}

}  // namespace

bool TimeSearch::may_be_in_tier(WallMillis timestamp) const {
  const Offset local_start = c_.replica.local_start_offset();
  return c_.tier->start < local_start && (c_.older_end < local_start || timestamp <= c_.older_max_timestamp);
}

log::ReadRequest TimeSearch::request_at(const Search& search) const {
  return {.from = search.cursor, .max_bytes = c_.env.limits.chunk_bytes, .reader = search.user};
}

void TimeSearch::first_at(WallMillis timestamp, Offset up_to, TimeDone done, CreditLine::User user) {
  step(std::make_shared<Search>(Search{timestamp, 0, up_to, std::move(done), std::move(user)}));
}

void TimeSearch::step(const SearchPtr& search) {
  search->cursor = std::max(search->cursor, c_.tier->start);
  const Offset local_start = c_.replica.local_start_offset();
  if (search->cursor >= local_start || !may_be_in_tier(search->timestamp)) return search_log(search);
  if (search->cursor >= c_.tier->end)
    return search->done(failed_search({ErrorCode::not_found, "", "records are lost"}));
  const auto is_late = [timestamp = search->timestamp](const wire::TierEntry& entry) {
    return entry.max_timestamp >= timestamp;
  };
  index_.find(search->cursor, is_late, [this, search](const Result<TierIndex::Found>& found) {
    if (!found) return search->done(failed_search(found.error()));
    search->cursor = std::max(search->cursor, found->in ? found->entry().from : found->tier_end);
    if (!found->in || search->cursor >= c_.replica.local_start_offset()) return step(search);
    if (const log::OffsetSpan gap{search->cursor, found->entry().last.base}; !gap.empty())
      return search->done(failed_search({ErrorCode::not_found, "", "records are lost"}));
    search_object(search, found->entry().last);
  });
}

void TimeSearch::search_log(const SearchPtr& search) {
  const Offset start = c_.replica.local_start_offset();
  const auto on_found = [this, search, start](Result<log::TimestampOffset> found) {
    // The log does not tell that it has left out the records which it has lost meanwhile.
    const Offset start_now = c_.replica.local_start_offset();
    if (start_now == start || (found && found->offset >= 0 && found->offset < start_now))
      return search->done(std::move(found));
    search->cursor = std::max(search->cursor, start);
    step(search);
  };
  c_.log().offset_for_timestamp(search->timestamp, search->up_to, lifetime_.guard(on_found), search->user);
}

void TimeSearch::search_object(const SearchPtr& search, const wire::TierObject& object) {
  index_.trailer_of(object, [this, search, object](const Result<TrailerPtr>& trailer) {
    if (is_unreadable(trailer.code())) c_.suspect_loss({object.base, object.end});
    if (!trailer) return search->done(failed_search(trailer.error()));
    for (const auto& chunk : (*trailer)->chunks) {
      if (chunk.end > search->cursor && chunk.max_timestamp >= search->timestamp) return search_chunk(search);
      search->cursor = std::max(search->cursor, chunk.end);
    }
    step(search);
  });
}

void TimeSearch::search_chunk(const SearchPtr& search) {
  reader_.read(request_at(*search), [this, search](const Result<log::ReadResult>& read) {
    if (read.code() == ErrorCode::offset_out_of_range) return step(search);
    if (!read) return search->done(read.error());
    for (const log::BatchHeader batch : batches_of(*read)) {
      if (batch.max_timestamp() < search->timestamp) continue;
      auto found = log::first_record_at(batch, search->timestamp, std::max(search->cursor, c_.tier->start));
      if (found && found->offset == kNoOffset) continue;
      if (found) found->leader_epoch = batch.leader_epoch();
      return search->done(std::move(found));
    }
    search->cursor = read->next_offset;
    step(search);
  });
}

void TimeSearch::newest(const TimeDone& done, const CreditLine::User& user) {
  const auto on_local = [this, done, user](const Result<log::TimestampOffset>& local) {
    if (!local || !may_be_in_tier(local->timestamp)) return done(local);
    const auto on_found = [local, done](const Result<log::TimestampOffset>& found) {
      done(found && found->offset == kNoOffset ? local : found);
    };
    const auto search = std::make_shared<Search>(Search{local->timestamp, c_.tier->start, 0, on_found, user});
    index_.find(search->cursor, nullptr, [this, search](const Result<TierIndex::Found>& first) {
      if (!first) return search->done(failed_search(first.error()));
      search->timestamp = std::max(search->timestamp, first->later_max_timestamp);
      // The largest timestamp of the first object may be that of a deleted record.
      if (first->in && first->entry().max_timestamp > search->timestamp) {
        search->cursor = std::max(search->cursor, first->entry().last.base);
        search->up_to = first->entry().last.end;
      }
      raise_timestamp(search);
    });
  };
  c_.log().offset_of_max_timestamp(lifetime_.guard(on_local), user);
}

void TimeSearch::raise_timestamp(const SearchPtr& search) {
  if (search->cursor >= search->up_to) {
    if (search->timestamp < 0) return search->done(log::TimestampOffset{});
    return first_at(search->timestamp, INT64_MAX, search->done, search->user);
  }
  reader_.read(request_at(*search), [this, search](const Result<log::ReadResult>& read) {
    if (!read) return search->done(failed_search(read.error()));
    for (const log::BatchHeader batch : batches_of(*read)) {
      const Result<WallMillis> largest = log::max_timestamp_from(batch, search->cursor);
      if (!largest) return search->done(largest.error());
      search->timestamp = std::max(search->timestamp, *largest);
    }
    search->cursor = read->next_offset;
    raise_timestamp(search);
  });
}

}  // namespace weir::replication
