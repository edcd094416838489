#include "tests/sim/workload/replayer.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include "base/util/bytes.h"
#include "base/util/crc32c.h"
#include "base/util/flatten.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/list_offsets.h"
#include "tests/sim/workload/aborted_list.h"
#include "tests/sim/workload/transactor.h"

namespace weir::sim {
namespace {

constexpr int64_t kAskForStart = -2;
constexpr int kFetchesOfReplay = 12;  // until finish()
/// A node answers the requests of one connection in turn.
constexpr std::array kConnections = {Lane::fetch,      Lane::scan,        Lane::view,       Lane::append,
                                     Lane::txn_verify, Lane::txn_markers, Lane::share_state};

}  // namespace

Replayer::Replayer(SimWorld& world, Ledger& ledger, const std::string& name, int brokers,
                   std::vector<std::string> topics)
    : ScriptedClient(world, ledger, name, brokers), topics_(std::move(topics)) {
  for (const std::string& each : topics_) {
    want(each);
    spawn(run(each));
  }
}

bool Replayer::settled(std::string& why) {
  for (const std::string& each : topics_) {
    const Topic* known = topic(each);
    for (PartitionId p = 0; !known || std::cmp_less(p, known->partitions.size()); ++p) {
      if (known_[{each, p}].is_whole) continue;
      why = fmt::format("{}-{} cannot be read from its start to its end", each, p);
      return false;
    }
  }
  return true;
}

void Replayer::fail(const Visit& visit, const std::string& why) {
  ledger().fail(
      fmt::format("{} on node {}, read again at {}: {}", visit.tp.to_string(), visit.at.leader, visit.next, why));
}

Script Replayer::run(std::string name) {
  for (size_t turn = 0, started = 0;; ++turn) {
    co_await pause(finishing_ ? 500ms : 1500ms);
    refresh();
    const Topic* known = topic(name);
    if (!known || known->partitions.empty()) continue;
    // One after the other, the partitions would take minutes from a slow store with small chunks.
    while (finishing_ && started < known->partitions.size())
      spawn(read_whole({name, static_cast<PartitionId>(started++)}));
    if (!finishing_) co_await look_at({name, static_cast<PartitionId>(turn % known->partitions.size())}, Lane::fetch);
  }
}

Script Replayer::read_whole(TopicPartition tp) {
  const Lane lane = kConnections[last_reads_++ % kConnections.size()];
  while (!known_[tp].is_whole) {
    co_await look_at(tp, lane);
    co_await pause(500ms);
  }
  co_return Code::none;
}

Script Replayer::look_at(TopicPartition tp, Lane lane) {
  const Partition* at = partition(tp);
  if (!at || at->epoch < known_[tp].epoch) co_return Code::none;
  const Visit visit{tp, *at, lane};
  known_[tp].epoch = at->epoch;
  co_await replay(visit);
  co_return co_await search(visit);
}

Script Replayer::list_offset(const Visit& visit, int64_t timestamp, Offset& offset) {
  wire::ListOffsetsRequest request;
  request.replica_id = -1;
  request.topics.push_back({visit.tp.topic, {{visit.tp.partition, visit.at.epoch, timestamp}}});
  wire::ListOffsetsResponse response;
  const Code code = co_await ask(visit.at.leader, Lane::read, request, 7, response, 12s);
  if (code != Code::none) co_return code;
  offset = response.topics.at(0).partitions.at(0).offset;
  co_return static_cast<Code>(response.topics[0].partitions[0].error_code);
}

Script Replayer::replay(Visit visit) {
  const bool is_last = finishing_;
  Code code = co_await list_offset(visit, kAskForStart, visit.next);
  if (code != Code::none) co_return code;
  if (const auto& batches = known_[visit.tp].batches; !is_last && !batches.empty() && random().chance(2, 3))
    visit.next = std::max(visit.next, static_cast<Offset>(random().below(batches.rbegin()->first + 1)));
  for (int fetches = 0; is_last || fetches < kFetchesOfReplay; ++fetches) {
    wire::FetchRequest request;
    request.isolation_level = 1;
    request.topics.emplace_back().topic = visit.tp.topic;
    request.topics[0].partitions.push_back({.partition = visit.tp.partition,
                                            .current_leader_epoch = visit.at.epoch,
                                            .fetch_offset = visit.next,
                                            .partition_max_bytes = random().chance(1, 4) ? 300 : 1 << 20});
    wire::FetchResponse response;
    code = co_await ask(visit.at.leader, visit.lane, request, 12, response);
    if (code != Code::none || response.responses.empty()) co_return code;
    const auto& data = response.responses[0].partitions.at(0);
    code = static_cast<Code>(data.error_code);
    if (code == Code::offset_out_of_range) {
      Offset start = 0;
      code = co_await list_offset(visit, kAskForStart, start);
      if (code == Code::none && start <= visit.next) fail(visit, fmt::format("out of range, with the start {}", start));
      co_return code;
    }
    if (code == Code::unknown_server_error || (code == Code::corrupt_message && !ledger().disks_rot))
      fail(visit, Error(code).message());
    if (code != Code::none) co_return code;
    const Buffer bytes = data.records ? flatten(*data.records) : Buffer();
    AbortedList aborted(data.aborted_transactions.value_or({}));
    wire::BatchIterator batches(bytes);
    while (const auto batch = batches.next()) {
      const std::optional<bool> is_aborted = aborted.hides(*batch);
      if (!is_aborted) fail(visit, AbortedList::kDisagreement);
      take(visit, *batch, is_aborted.value_or(false));
    }
    if (visit.next >= data.last_stable_offset) {
      known_[visit.tp].is_whole = is_last;
      break;
    }
    if (bytes.empty()) co_await pause(20ms);
  }
  co_return Code::none;
}

void Replayer::take(Visit& visit, const wire::RecordBatchView& batch, bool is_aborted) {
  if (!batch.crc_matches() || batch.base_offset() > visit.next || batch.end_offset() <= visit.next)
    return fail(visit, fmt::format("the batch at {} is damaged, or is not the next", batch.base_offset()));
  Known& known = known_[visit.tp];
  const std::pair now(crc32c(batch.bytes()), is_aborted);
  if (const auto before = known.batches.emplace(batch.base_offset(), now).first->second; before != now)
    return fail(visit, before.first == now.first ? "a batch was aborted only once" : "a batch has changed");
  auto records = wire::RecordIterator::open(batch);
  while (const auto record = records->next()) {
    if (record->offset < visit.next || is_aborted || batch.is_control()) continue;
    if (visit.tp.topic == Transactor::kTopic) {
      take_count(visit, *record);
      continue;
    }
    known.times[record->offset] = record->timestamp;
    const uint8_t* value = record->value->data();
    ledger().seen(visit.tp, record->offset, {load_be<uint32_t>(value), load_be<int64_t>(value + 8)}, name().c_str());
  }
  visit.next = batch.end_offset();
}

void Replayer::take_count(Visit& visit, const wire::RecordView& record) {
  const auto count = load_be<int64_t>(record.value->data() + 1);
  int64_t& last = visit.counts.try_emplace(record.value->front(), count - 1).first->second;
  if (count < 0 || count != ++last) fail(visit, "an aborted record is shown, or a committed one is hidden");
}

Script Replayer::search(Visit visit) {
  const std::map<Offset, WallMillis>& times = known_[visit.tp].times;
  if (times.empty()) co_return Code::none;
  const auto some = times.lower_bound(static_cast<Offset>(random().below(times.rbegin()->first + 1)));
  const WallMillis timestamp = some->second + static_cast<WallMillis>(random().below(2));
  Offset start_before = 0, found = 0, start = 0;
  Code code = co_await list_offset(visit, kAskForStart, start_before);
  if (code == Code::none) code = co_await list_offset(visit, timestamp, found);
  if (code == Code::none) code = co_await list_offset(visit, kAskForStart, start);
  if (code != Code::none) co_return code;
  const auto first = std::find_if(times.lower_bound(start), times.end(),
                                  [&](const auto& record) { return record.second >= timestamp; });
  const bool is_late = first != times.end() && (found < 0 || found > first->first);
  const bool is_early = found >= 0 && (found < start_before || (times.contains(found) && times.at(found) < timestamp));
  if (is_late || is_early)
    fail(visit, fmt::format("a search for the time {} gives {} instead of {}, with the start {}", timestamp, found,
                            first == times.end() ? kNoOffset : first->first, start));
  co_return code;
}

}  // namespace weir::sim
