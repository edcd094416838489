#include "tools/services/mirror/logs/log_set.h"

#include <utility>
#include <vector>

#include "base/wire/messages/produce.h"
#include "tools/admin/client/consumer.h"
#include "tools/admin/manage/errors.h"

namespace weir::mirror {

class ClientLogSet::Member final : public SideLog {
 public:
  Member(ClientLogSet& set, const TopicPartition& tp) : set_(set), tp_(tp), alone_(set.client_, tp, set.where_) {}

  std::string title() const override { return alone_.title(); }
  Result<Offset> start() override { return alone_.start(); }
  Result<Offset> end() override {
    const auto known = set_.ends_.extract(tp_);
    return known ? Result<Offset>(known.mapped()) : alone_.end();
  }
  Result<Chunk> fetch(Offset from, bool committed) override {
    auto chunk = committed ? set_.take_read(tp_, from) : std::nullopt;
    return chunk ? Result<Chunk>(std::move(*chunk)) : alone_.fetch(from, committed);
  }
  Result<Offset> append(const Buffer& batch) override { return alone_.append(batch); }

 private:
  ClientLogSet& set_;
  TopicPartition tp_;
  ClientLog alone_;
};

SideLog& ClientLogSet::log(const TopicPartition& tp) {
  std::unique_ptr<SideLog>& member = logs_[tp];
  if (!member) member = std::make_unique<Member>(*this, tp);
  return *member;
}

Status ClientLogSet::expect(const manage::Offsets& reads) {
  std::vector<TopicPartition> partitions;
  partitions.reserve(reads.size());
  for (const auto& [tp, from] : reads) partitions.push_back(tp);
  TRY_ASSIGN(ends_, client_.list_offsets(partitions, -1));
  auto earlier = std::exchange(reads_, {});
  for (const auto& [tp, from] : reads) {
    if (manage::offset_in(ends_, tp) <= from) continue;
    Read& read = earlier[tp];
    reads_[tp] = read.from == from ? std::move(read) : Read{from};
  }
  return {};
}

std::optional<SideLog::Chunk> ClientLogSet::take_read(const TopicPartition& tp, Offset from) {
  const auto found = reads_.find(tp);
  if (found == reads_.end() || found->second.from != from) return std::nullopt;
  if (!found->second.chunk) read_ahead(tp);
  auto read = reads_.extract(tp);
  return read ? std::move(read.mapped().chunk) : std::nullopt;
}

void ClientLogSet::read_ahead(const TopicPartition& first) {
  constexpr size_t kLogsMax = 500, kHeldBytesMax = 32 << 20, kFetchBytes = 8 << 20;
  client::Consumer consumer(client_, {.max_wait_ms = 0, .bytes_max = kFetchBytes});
  size_t logs = 0, held_bytes = 0;
  for (auto it = reads_.find(first); it != reads_.end() && logs++ < kLogsMax; ++it) {
    if (it->second.chunk)
      held_bytes += it->second.chunk->batches.size();
    else
      consumer.assign(it->first, it->second.from);
  }
  if (held_bytes > kHeldBytesMax) return;
  // A log that gets nothing here fetches for itself, and reports its own error.
  const auto polled = consumer.poll_raw([&](const auto& tp, const Buffer& batches, const auto& response) -> Status {
    if (!batches.empty()) reads_.at(tp).chunk = chunk_of(batches, response, consumer.positions().at(tp));
    return {};
  });
  if (polled && *polled > kFetchBytes / 2) return;  // the others may only have found no room
  for (const auto& [tp, position] : consumer.positions())
    if (!reads_.at(tp).chunk) reads_.erase(tp);
}

LogSet::Appended ClientLogSet::append(const Batches& batches) {
  const client::ClientOptions& options = client_.options();
  client::Patience patience(options.retry_ms, options.retry_pause_ms_max, options.stop);
  Appended results;
  for (Batches open = batches;;) {
    produce(open, results);
    std::erase_if(open, [&](const auto& entry) {
      const Result<Offset>& result = results.at(entry.first);
      return result || !error_is_retriable(result.code());
    });
    if (open.empty() || !patience.pause()) return results;
    client_.forget_leaders();
  }
}

void ClientLogSet::produce(const Batches& batches, Appended& results) {
  std::map<BrokerId, wire::ProduceRequest> requests;
  std::map<std::string, Error> unreached;  // by topic, so that its other partitions do not wait for the same lookup
  for (const auto& [tp, batch] : batches) {
    const auto leader = unreached.contains(tp.topic) ? Result<BrokerId>(unreached.at(tp.topic)) : client_.leader(tp);
    if (!leader) {
      unreached.emplace(tp.topic, leader.error());
      results.insert_or_assign(tp, leader.error());
      continue;
    }
    results.insert_or_assign(tp, manage::failed("a response lacks " + tp.to_string(), ErrorCode::malformed));
    manage::entry_for(requests[*leader].topic_data, tp.topic)
        .partition_data.push_back({tp.partition, BufferChain{batch}});
  }
  const auto fail = [&](BrokerId leader, const Error& error) {
    for (const auto& topic : requests.at(leader).topic_data)
      for (const auto& partition : topic.partition_data) results.at({topic.name, partition.index}) = error;
  };

  // Opening a connection, or waiting out a quota, must not use up the time of a request to another leader.
  std::map<BrokerId, client::Connection*> nodes;
  for (const auto& [leader, request] : requests) {
    const auto node = client_.node(leader);
    const Status ready = node ? (*node)->await_turn() : node.error();
    if (ready)
      nodes[leader] = *node;
    else
      fail(leader, ready.error());
  }
  std::map<BrokerId, client::Connection::Sent> awaited;
  for (const auto& [leader, node] : nodes) {
    wire::ProduceRequest& request = requests.at(leader);
    request.acks = -1;
    request.timeout_ms = client_.options().connection.request_timeout_ms;
    // Version 12 is the last one with topic names (KIP-516).
    if (const auto sent = node->send(request, 12))
      awaited[leader] = *sent;
    else
      fail(leader, sent.error());
  }
  for (const auto& [leader, sent] : awaited) {
    const auto response = nodes.at(leader)->receive<wire::ProduceResponse>(sent);
    if (!response) {
      fail(leader, response.error());
      continue;
    }
    for (const auto& topic : response->responses) {
      for (const auto& partition : topic.partition_responses) {
        const TopicPartition tp{topic.name, partition.index};
        if (!batches.contains(tp)) continue;
        const Status taken = client::answered(partition.error_code, tp.to_string(), partition.error_message);
        if (taken)
          results.at(tp) = partition.base_offset;
        else if (taken.code() == ErrorCode::duplicate_sequence_number)  // an earlier response was lost
          results.at(tp) = Offset{kNoOffset};
        else
          results.at(tp) = taken.error();
      }
    }
  }
}

}  // namespace weir::mirror
