#include "tools/admin/client/consumer.h"

#include <algorithm>

#include "base/util/flatten.h"
#include "base/wire/aborted_filter.h"

namespace weir::client {
namespace {

Buffer committed_batches(const Buffer& bytes, const Consumer::Fetched& data) {
  return data.aborted_transactions ? wire::AbortedFilter(*data.aborted_transactions).without_aborted(bytes) : bytes;
}

}  // namespace

bool Consumer::at_end() const {
  return std::all_of(positions_.begin(), positions_.end(),
                     [](const auto& p) { return p.second.end >= 0 && p.second.next >= p.second.end; });
}

Result<size_t> Consumer::poll(const Each& each) {
  if (positions_.empty()) return size_t{0};
  return client_.retry([&] {
    return round([&](const auto& tp, const Fetched& data, size_t& count) { return take(tp, data, each, count); });
  });
}

Result<size_t> Consumer::poll_batches(const EachBatches& each) {
  return poll_raw([&](const TopicPartition& tp, const Buffer& bytes, const Fetched& data) {
    return each(tp, committed_batches(bytes, data));
  });
}

Result<size_t> Consumer::poll_raw(const EachRaw& each) {
  if (positions_.empty()) return size_t{0};
  auto take = [&](const TopicPartition& tp, const Fetched& data, size_t& count) -> Result<bool> {
    if (!data.records) return true;
    const Buffer bytes = flatten(*data.records);
    Offset next = positions_[tp].next;
    wire::BatchIterator batches(bytes);
    while (auto batch = batches.next()) next = std::max(next, batch->end_offset());
    TRY(batches.status());
    TRY(each(tp, bytes.slice(0, bytes.size() - batches.leftover()), data));
    positions_[tp].next = next;
    count += bytes.size();
    return true;
  };
  return client_.retry([&] { return round(take); });
}

Result<size_t> Consumer::round(const Take& take) {
  std::map<BrokerId, wire::FetchRequest> by_leader;
  for (const auto& [tp, position] : positions_) {
    TRY_ASSIGN(BrokerId id, client_.leader(tp));
    wire::FetchRequest& request = by_leader[id];
    if (request.topics.empty() || request.topics.back().topic != tp.topic)
      request.topics.emplace_back().topic = tp.topic;
    auto& p = request.topics.back().partitions.emplace_back();
    p.partition = tp.partition;
    p.fetch_offset = position.next;
    p.partition_max_bytes = options_.partition_bytes_max;
  }
  // Waiting for one leader must not use up the time of a request to another.
  for (const auto& [id, request] : by_leader) {
    TRY_ASSIGN(Connection * c, client_.node(id));
    TRY(c->await_turn());
  }
  throttled_ = false;
  std::vector<std::pair<Connection*, Connection::Sent>> sent;
  for (auto& [id, request] : by_leader) {
    // Responses are received one after another, so with several leaders each may wait only briefly.
    request.max_wait_ms = by_leader.size() == 1 ? options_.max_wait_ms : std::min(options_.max_wait_ms, 50);
    request.min_bytes = 1;
    request.max_bytes = options_.bytes_max;
    request.isolation_level = options_.read_committed ? 1 : 0;
    TRY_ASSIGN(Connection * c, client_.node(id));
    // Version 12 is the last one with topic names (KIP-516).
    TRY_ASSIGN(auto s, c->send(request, 12));
    sent.emplace_back(c, s);
  }
  // Receive all responses before handling errors: one failing leader must not cost the records that the others have
  // returned.
  std::vector<Result<wire::FetchResponse>> responses;
  for (auto& [c, s] : sent) responses.push_back(c->receive<wire::FetchResponse>(s));
  size_t count = 0;
  Status failed;
  for (auto& response : responses) {
    if (!response) {
      failed = response.error();
      continue;
    }
    throttled_ = throttled_ || response->throttle_time_ms > 0;
    if (response->error_code != 0) failed = answered(response->error_code, "fetch");
    for (const auto& t : response->responses) {
      for (const auto& data : t.partitions) {
        TopicPartition tp{t.topic, data.partition_index};
        if (!positions_.contains(tp)) continue;
        Status met = meet(tp, data);
        auto more = met ? take(tp, data, count) : met.error();
        if (!more)
          failed = more.error();
        else if (!*more)
          return count;
      }
    }
  }
  if (!failed && count == 0) return failed.error();
  if (!failed) client_.forget_leaders();
  return count;
}

Status Consumer::meet(const TopicPartition& tp, const Fetched& data) {
  Position& position = positions_[tp];
  TRY(answered(data.error_code, tp.to_string() + " at offset " + std::to_string(position.next)));
  position.end = options_.read_committed && data.last_stable_offset >= 0 ? data.last_stable_offset
                                                                         : data.high_watermark;
  position.log_start = data.log_start_offset;
  position.high_watermark = data.high_watermark;
  return {};
}

Result<bool> Consumer::take(const TopicPartition& tp, const Fetched& data, const Each& each, size_t& count) {
  if (!data.records) return true;
  Position& position = positions_[tp];
  const Buffer bytes = committed_batches(flatten(*data.records), data);
  wire::BatchIterator batches(bytes);
  while (auto batch = batches.next()) {
    Offset end = batch->end_offset();
    if (end <= position.next) continue;
    if (batch->is_control()) {
      position.next = end;
      continue;
    }
    if (!batch->crc_matches())
      return Error(ErrorCode::corrupt_message, "client",
                   tp.to_string() + " at offset " + std::to_string(batch->base_offset()));
    TRY_ASSIGN(auto records, wire::RecordIterator::open(*batch));
    while (auto record = records.next()) {
      if (record->offset < position.next) continue;
      position.next = record->offset + 1;
      ++count;
      if (!each(tp, *record)) return false;
    }
    TRY(records.status());
    position.next = end;
  }
  TRY(batches.status());
  return true;
}

}  // namespace weir::client
