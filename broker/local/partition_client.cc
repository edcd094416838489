#include "broker/local/partition_client.h"

#include <algorithm>
#include <list>
#include <set>

#include "base/cluster/own_topics.h"
#include "base/util/check.h"
#include "base/util/gather.h"
#include "base/wire/aborted_filter.h"
#include "base/wire/messages/fetch.h"
#include "base/wire/messages/list_offsets.h"
#include "base/wire/messages/produce.h"
#include "broker/context/internal_topics.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

using replication::Lane;
using std::chrono::milliseconds;

constexpr int16_t kFetchVersion = 16, kListOffsetsVersion = 7, kProduceVersion = 13;
constexpr Duration kRetry = milliseconds(50);
constexpr Duration kCallTimeout = milliseconds(10'000);
constexpr size_t kStepBytes = 1 << 20;      // read at once: checking them takes a fraction of a millisecond
constexpr size_t kStoredBytes = 256 << 10;  // of a part: it fits into the cache of a processor

/// Errors after which a request may be retried, with whichever node leads by then.
bool may_retry(ErrorCode code) {
  return error_is_retriable(code) || code == ErrorCode::request_timed_out || code == ErrorCode::connection_failed ||
         code == ErrorCode::unknown_topic_id;
}

/// Weir's own topics take no transactions, so they stay readable when damage has put the outcomes of those in doubt.
bool minds_transactions(const service::ReadPartition& target) {
  return target.read_committed && !is_own_topic(target.tp.topic);
}

Offset readable_end(const replication::Partition& partition, const service::ReadPartition& target) {
  using enum replication::Isolation;
  return partition.readable_end(minds_transactions(target) ? read_committed : read_uncommitted);
}

template <class Transactions>
void empty_aborted(BufferChain& buffers, const Transactions& aborted) {
  wire::AbortedFilter filter(aborted);
  for (Buffer& buffer : buffers) buffer = filter.without_aborted(buffer);
}

}  // namespace

/// One read in progress, on this node or a remote leader.
struct PartitionClient::Read : replication::PartitionWatcher, std::enable_shared_from_this<Read> {
  Read(PartitionClient& c, Target t, Offset f, size_t b, std::function<void(Result<Batches>)> d)
      : client(c), target(std::move(t)), tp(target.tp), from(f), bytes_left(b), done(std::move(d)) {}
  void on_partition_moved() override {
    if (!waiting) return;
    waiting = false;
    auto self = shared_from_this();
    partition->unwatch(*this);
    client.waiting_.erase(self);
    client.start_read(self);
  }
  size_t step_bytes() const { return std::min(bytes_left, kStepBytes); }
  void finish(Result<Batches> step) { client.end_step(shared_from_this(), std::move(step)); }

  PartitionClient& client;
  const Target target;
  const TopicPartition& tp;
  Offset from;
  size_t bytes_left;
  Batches got;
  std::function<void(Result<Batches>)> done;
  replication::Partition* partition = nullptr;  // while waiting
  bool waiting = false;
};

struct PartitionClient::Append {
  Target target;
  Buffer batch;
  MonoTime deadline;
  std::function<void(Result<Offset>)> done;
};

/// Fetches from one other node for all reads with one isolation level of the partitions that it leads. There is one
/// request in flight, so the long poll of one read never holds up another for longer than `poll_wait`.
class PartitionClient::Poller : public std::enable_shared_from_this<Poller> {
 public:
  Poller(broker::Services& node, BrokerId leader, Duration poll_wait, Lifetime::Watch client)
      : node_(node), leader_(leader), poll_wait_(poll_wait), client_(std::move(client)) {}

  void add(std::shared_ptr<Read> read) {
    reads_.push_back(std::move(read));
    if (!in_flight_) send();
  }

 private:
  void send() {
    if (!client_ || reads_.empty()) return;
    in_flight_ = true;
    wire::FetchRequest request;
    request.replica_id = -1;
    request.max_wait_ms = static_cast<int32_t>(poll_wait_ / milliseconds(1));
    request.min_bytes = 1;
    request.max_bytes = node_.peers.request_bytes(leader_, Lane::read, 16 << 20);
    request.session_id = 0;
    request.session_epoch = -1;
    request.isolation_level = minds_transactions(reads_.front()->target) ? 1 : 0;
    std::vector<std::shared_ptr<Read>> asked;
    // A request may name a partition only once, so a second read of the same one waits.
    std::set<TopicPartition> taken;
    for (auto it = reads_.begin(); it != reads_.end();) {
      if (taken.contains((*it)->tp)) {
        ++it;
        continue;
      }
      auto topic = (*it)->client.find((*it)->target);
      if (!topic) {
        auto gone = *it;
        it = reads_.erase(it);
        gone->finish(topic.error());
        continue;
      }
      wire::FetchRequest::FetchTopic t;
      t.topic_id = (*topic)->id;
      wire::FetchRequest::FetchPartition p;
      p.partition = (*it)->tp.partition;
      p.fetch_offset = (*it)->from;
      p.partition_max_bytes = static_cast<int32_t>((*it)->step_bytes());
      t.partitions.push_back(p);
      request.topics.push_back(std::move(t));
      taken.insert((*it)->tp);
      asked.push_back(*it);
      it = reads_.erase(it);
    }
    if (asked.empty()) {
      in_flight_ = false;
      return send();
    }
    replication::call<wire::FetchResponse>(node_.peers, leader_, Lane::read, request, kFetchVersion, kCallTimeout,
                                           [self = shared_from_this(), asked](Result<wire::FetchResponse> response) {
                                             self->answered(asked, std::move(response));
                                           });
  }

  void answered(std::vector<std::shared_ptr<Read>> asked, Result<wire::FetchResponse> response) {
    in_flight_ = false;
    // Reads that wait for the same records get them from this response.
    std::set<std::pair<Target, Offset>> places;
    for (const auto& read : asked) places.emplace(read->target, read->from);
    const auto joins = [&](const auto& read) { return places.contains({read->target, read->from}); };
    std::ranges::copy_if(reads_, std::back_inserter(asked), joins);
    reads_.remove_if(joins);
    for (const auto& read : asked) {
      if (!client_) return;  // an earlier reader may have closed it
      const wire::FetchResponse::PartitionData* data = response ? find(*response, read->tp) : nullptr;
      if (!data) {
        read->client.retry_read(read);
        continue;
      }
      auto code = static_cast<ErrorCode>(data->error_code);
      if (code != ErrorCode::none) {
        if (may_retry(code))
          read->client.retry_read(read);
        else
          read->finish(code);
      } else if (!data->records || chain_size(*data->records) == 0) {
        reads_.push_back(read);
      } else {
        Batches out{*data->records, minds_transactions(read->target) ? data->last_stable_offset : data->high_watermark,
                    data->log_start_offset};
        if (data->aborted_transactions) empty_aborted(out.buffers, *data->aborted_transactions);
        read->finish(std::move(out));
      }
    }
    if (!in_flight_) send();
  }

  const wire::FetchResponse::PartitionData* find(const wire::FetchResponse& response, const TopicPartition& tp) const {
    const auto* topic = node_.image().topic(tp.topic);
    for (const auto& t : response.responses) {
      if (!topic || t.topic_id != topic->id) continue;
      for (const auto& p : t.partitions) {
        if (p.partition_index == tp.partition) return &p;
      }
    }
    return nullptr;
  }

  broker::Services& node_;
  BrokerId leader_;
  const Duration poll_wait_;
  Lifetime::Watch client_;
  std::list<std::shared_ptr<Read>> reads_;
  bool in_flight_ = false;
};

void PartitionClient::after(Duration delay, std::function<void()> task) {
  timers_.push_back(nullptr);
  auto slot = std::prev(timers_.end());
  *slot = std::make_unique<io::Timer>([this, slot, task = std::move(task)] {
    auto keep = std::move(task);
    timers_.erase(slot);
    keep();
  });
  node_.runtime.arm_in(**slot, delay);
}

PartitionClient::PartitionClient(broker::Services& node, service::PartitionsOptions options)
    : node_(node), options_(options) {}
PartitionClient::~PartitionClient() { close(); }
void PartitionClient::close() {
  lifetime_.end();
  steps_.clear();
  timers_.clear();
  waiting_.clear();  // removes them from the partitions' lists of watchers
}

void PartitionClient::bounds_of(const Target& target, WallMillis timestamp, std::function<void(Result<Bounds>)> done) {
  const TopicPartition& tp = target.tp;
  const auto* image = node_.image().partition(tp);
  if (!image) return done(ErrorCode::unknown_topic_or_partition);
  replication::Partition* partition = node_.replicas.find(tp);
  if (partition && partition->leads()) {
    if (!partition->high_watermark_known()) return done(ErrorCode::offset_not_available);
    Bounds b{partition->log_start_offset(), readable_end(*partition, target), kNoOffset};
    if (timestamp < 0) return done(b);
    return partition->offset_for_timestamp(
        timestamp, b.high_watermark,
        [b, done = std::move(done)](Result<log::TimestampOffset> at) mutable {
          if (!at) return done(at.error());
          b.timestamp_offset = at->offset;
          done(b);
        },
        lifetime_.watch());
  }
  if (image->leader == kNoBroker || image->leader == node_.node_id()) return done(ErrorCode::leader_not_available);
  // A request may name a partition only once, so up to three requests are needed.
  const std::array<int64_t, 3> wanted{-2, -1, timestamp};
  const auto ask = [&](size_t i, auto answered) {
    wire::ListOffsetsRequest request;
    request.replica_id = -1;
    request.isolation_level = minds_transactions(target) ? 1 : 0;
    request.topics.push_back({tp.topic, {{tp.partition, -1, wanted[i]}}});
    replication::call<wire::ListOffsetsResponse>(
        node_.peers, image->leader, wanted[i] < 0 ? Lane::append : Lane::search, request, kListOffsetsVersion,
        kCallTimeout, lifetime_.guard([answered](const Result<wire::ListOffsetsResponse>& r) {
          if (!r) return answered(r.code());
          if (r->topics.size() != 1 || r->topics[0].partitions.size() != 1)
            return answered(ErrorCode::unknown_server_error);
          const auto& p = r->topics[0].partitions[0];
          p.error_code == 0 ? answered(p.offset) : answered(static_cast<ErrorCode>(p.error_code));
        }));
  };
  gather<Offset>(timestamp < 0 ? 2 : 3, ask, [done](const Result<std::vector<Offset>>& at) {
    at ? done(Bounds{(*at)[0], (*at)[1], at->size() > 2 ? (*at)[2] : kNoOffset}) : done(at.error());
  });
}

Result<const replication::TopicImage*> PartitionClient::find(const Target& target) const {
  const auto* topic = node_.image().topic(target.tp.topic);
  if (!topic || static_cast<size_t>(target.tp.partition) >= topic->partitions.size())
    return ErrorCode::unknown_topic_or_partition;
  if (!target.topic_id.is_zero() && topic->id != target.topic_id) return ErrorCode::inconsistent_topic_id;
  return topic;
}

void PartitionClient::read(const Target& target, Offset from, size_t bytes_max,
                           std::function<void(Result<Batches>)> done) {
  if (lifetime_.ended()) return;
  ++open_reads_[target];
  queue_step(std::make_shared<Read>(*this, target, from, bytes_max, std::move(done)));
}

/// A large read takes several steps, and each turn of the loop begins one, so that clients need not wait long.
void PartitionClient::queue_step(const std::shared_ptr<Read>& r) {
  steps_.push_back(r);
  if (steps_.size() == 1) begin_next_step();
}

void PartitionClient::begin_next_step() {
  node_.runtime.post(lifetime_.guard([this] {
    steps_.pop_front();
    if (!steps_.empty()) begin_next_step();
  }));
  start_read(std::shared_ptr(steps_.front()));
}

void PartitionClient::end_step(const std::shared_ptr<Read>& r, Result<Batches> step) {
  Batches& got = r->got;
  if (step) {
    size_t batch_bytes = 0;
    wire::BatchIterator last(step->buffers.back().bytes());
    while (const auto batch = last.next()) {
      r->from = std::max(r->from, batch->end_offset());
      batch_bytes = batch->size_in_bytes();
    }
    r->bytes_left -= std::min(r->bytes_left, chain_size(step->buffers));
    std::ranges::move(shared_.of(step->buffers, open_reads_.at(r->target) > 1), std::back_inserter(got.shared));
    std::ranges::move(step->buffers, std::back_inserter(got.buffers));
    got.high_watermark = std::max(step->high_watermark, r->from);
    got.log_start_offset = step->log_start_offset;
    // Another step returns at least one batch, so it is only worth it if half of a batch of this size still fits.
    if (r->bytes_left > batch_bytes / 2 && r->from < got.high_watermark) return queue_step(r);
  }
  if (--open_reads_.at(r->target) == 0) open_reads_.erase(r->target);
  // What was read before an error counts, and the next read gets the error.
  std::exchange(r->done, nullptr)(got.buffers.empty() ? std::move(step) : Result<Batches>(std::move(got)));
}

void PartitionClient::start_read(const std::shared_ptr<Read>& r) {
  if (lifetime_.ended()) return;
  auto topic = find(r->target);
  if (!topic) return r->finish(topic.error());
  replication::Partition* partition = node_.replicas.find(r->tp);
  const bool here = partition && partition->topic_id() == (*topic)->id;
  const bool may_be_in_tier = here && partition->may_have_tier() && r->from < partition->local_start_offset();
  if (here && (partition->leads() || (options_.from_any_replica && !may_be_in_tier))) return read_local(r, *partition);
  BrokerId leader = (*topic)->partitions[static_cast<size_t>(r->tp.partition)].leader;
  if (leader == kNoBroker || leader == node_.node_id()) return retry_read(r);
  auto& poller = pollers_[{leader, minds_transactions(r->target)}];
  if (!poller) poller = std::make_shared<Poller>(node_, leader, options_.poll_wait, lifetime_.watch());
  poller->add(r);
}

void PartitionClient::read_local(const std::shared_ptr<Read>& r, replication::Partition& partition) {
  const Offset end = readable_end(partition, r->target);
  if (r->from >= end || !partition.prepare_read(r->from, lifetime_.watch())) {
    r->waiting = true;
    r->partition = &partition;
    waiting_.insert(r);
    partition.watch(*r);
    return;
  }
  if (minds_transactions(r->target) && partition.log().transactions_suspect()) return retry_read(r);
  Batches out{{}, end, partition.log_start_offset()};
  auto on_read = lifetime_.guard([this, r, out](Result<log::ReadResult> result) mutable {
    if (!result) return may_retry(result.code()) ? retry_read(r) : r->finish(result.error());
    if (result->batches.empty()) return retry_read(r);
    out.buffers = std::move(result->batches);
    if (minds_transactions(r->target)) empty_aborted(out.buffers, result->aborted);
    r->finish(std::move(out));
  });
  partition.read({.from = r->from, .up_to = end, .max_bytes = r->step_bytes(), .sequential = !r->target.may_skip},
                 minds_transactions(r->target), std::move(on_read));
}

service::StoredParts PartitionClient::locate(const Target& target, Offset from, Offset up_to, size_t bytes_max) const {
  service::StoredParts out;
  auto topic = find(target);
  replication::Partition* partition = topic ? node_.replicas.find(target.tp) : nullptr;
  if (!partition || !partition->leads() || partition->topic_id() != (*topic)->id) return out;
  out.high_watermark = readable_end(*partition, target);
  out.log_start_offset = partition->log_start_offset();
  up_to = std::min(up_to, out.high_watermark);
  for (size_t bytes = 0; bytes < bytes_max && from < up_to;) {
    auto part = partition->log().locate({from, up_to, kStoredBytes, false});
    // Aborted batches cannot be emptied in a file.
    if (!part || (target.read_committed && !partition->log().aborted_txns(from, part->next_offset).empty())) break;
    bytes += part->size;
    from = part->next_offset;
    out.parts.push_back(std::move(*part));
  }
  return out;
}

Result<service::Bounds> PartitionClient::led(const Target& target) const {
  const replication::Partition* partition = node_.replicas.find(target.tp);
  if (!partition || !partition->leads() || partition->topic_id() != target.topic_id)
    return ErrorCode::not_leader_or_follower;
  return Bounds{partition->log_start_offset(), readable_end(*partition, target)};
}

Subscription PartitionClient::watch(const TopicPartition& tp, std::function<void()> moved) {
  struct Watch final : replication::PartitionWatcher {
    void on_partition_moved() override {
      const auto kept = call;  // it may end the subscription
      kept();
    }
    std::function<void()> call;
  };
  auto watch = std::make_shared<Watch>();
  watch->call = std::move(moved);
  node_.replicas.find(tp)->watch(*watch);
  return watch;
}

void PartitionClient::retry_read(const std::shared_ptr<Read>& r) {
  after(kRetry, [this, r] { start_read(r); });
}

void PartitionClient::append(const Target& target, Buffer batch, Duration timeout,
                             std::function<void(Result<Offset>)> done) {
  start_append(
      std::make_shared<Append>(Append{target, std::move(batch), node_.runtime.now() + timeout, std::move(done)}));
}

void PartitionClient::start_append(const std::shared_ptr<Append>& a) {
  if (lifetime_.ended()) return;
  if (is_closed_topic(a->target.tp.topic))
    return finish_append(a, Error(ErrorCode::invalid_topic_exception, "topic", "only its coordinators write to it"));
  auto topic = find(a->target);
  // A topic that is known by its id has existed, so it was deleted, and a retry would not change that.
  if (!topic && !a->target.topic_id.is_zero())
    return std::exchange(a->done, nullptr)(Error(ErrorCode::inconsistent_topic_id, "topic", "it was deleted"));
  if (!topic) return finish_append(a, topic.error());
  const TopicPartition& tp = a->target.tp;
  replication::Partition* partition = node_.replicas.find(tp);
  if (partition && partition->leads() && partition->topic_id() == (*topic)->id) {
    // The log writes offsets into the bytes it keeps: a retry needs its own copy.
    return partition->produce(
        Buffer::copy_of(a->batch), -1, kCallTimeout, log::PartitionLog::Origin::client,
        lifetime_.guard([this, a](Result<replication::ProduceOutcome> outcome) {
          finish_append(a, outcome ? Result<Offset>(outcome->base_offset) : Result<Offset>(outcome.error()));
        }));
  }
  BrokerId leader = (*topic)->partitions[static_cast<size_t>(tp.partition)].leader;
  if (leader == kNoBroker || leader == node_.node_id()) return finish_append(a, ErrorCode::leader_not_available);
  wire::ProduceRequest request;
  request.transactional_id = std::nullopt;
  request.acks = -1;
  request.timeout_ms = static_cast<int32_t>(kCallTimeout.count() / 1'000'000);
  wire::ProduceRequest::TopicProduceData data;
  data.topic_id = (*topic)->id;
  data.partition_data.push_back({tp.partition, BufferChain{a->batch}});
  request.topic_data.push_back(std::move(data));
  replication::call<wire::ProduceResponse>(
      node_.peers, leader, Lane::append, request, kProduceVersion, kCallTimeout,
      lifetime_.guard([this, a](Result<wire::ProduceResponse> r) {
        if (!r) return finish_append(a, r.error());
        if (r->responses.size() != 1 || r->responses[0].partition_responses.size() != 1) {
          return finish_append(a, ErrorCode::unknown_server_error);
        }
        const auto& p = r->responses[0].partition_responses[0];
        if (static_cast<ErrorCode>(p.error_code) == ErrorCode::policy_violation && p.error_message)
          return finish_append(a, Error::complete(ErrorCode::policy_violation, "copy", *p.error_message));
        if (p.error_code != 0) return finish_append(a, static_cast<ErrorCode>(p.error_code));
        finish_append(a, p.base_offset);
      }));
}

void PartitionClient::finish_append(const std::shared_ptr<Append>& a, Result<Offset> result) {
  if (result || !may_retry(result.code()) || node_.runtime.now() >= a->deadline)
    return std::exchange(a->done, nullptr)(std::move(result));
  after(kRetry, [this, a] { start_append(a); });
}

}  // namespace weir::broker
