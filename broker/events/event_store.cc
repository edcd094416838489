#include "broker/events/event_store.h"

#include <algorithm>
#include <deque>
#include <list>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <xxhash.h>

#include "base/util/diag.h"
#include "base/wire/record_batch.h"
#include "broker/events/event_headers.h"
#include "broker/events/event_index.h"

namespace weir::broker {
namespace {

constexpr size_t kScanBytes = 256 << 10;   // of the log, in a turn
constexpr size_t kReadBytes = 16 << 10;    // for the events of one entity, which rarely lie side by side
constexpr size_t kReplyBytes = 512 << 10;  // a response that has reached this ends
constexpr Offset kTailMax = 10'000;        // new records that a request waits for; with more, it has to come again
constexpr Duration kAppendTimeout = std::chrono::seconds(10);
/// An index stays for this long after its last use. Otherwise, partitions whose indexes do not fit into memory together
/// would be read over and over. One for which there is no room is tried again after the same time.
constexpr Duration kInUse = std::chrono::minutes(1);

wire::WeirEventsResponse failure(const Error& error) {
  wire::WeirEventsResponse out;
  out.error_code = static_cast<int16_t>(error.code);
  out.error = error.detail;
  return out;
}

template <class F>
void each_record(const BufferChain& chain, F take) {
  for (const Buffer& b : chain) {
    wire::BatchIterator batches(b.bytes());
    while (auto batch = batches.next()) {
      if (batch->is_control()) continue;
      auto records = wire::RecordIterator::open(*batch);
      if (!records) continue;
      while (auto r = records->next()) take(*r);
    }
  }
}

Offset end_of(const BufferChain& chain) {
  Offset end = 0;
  for (const Buffer& b : chain) {
    wire::BatchIterator batches(b.bytes());
    while (auto batch = batches.next()) end = std::max(end, batch->end_offset());
  }
  return end;
}

}  // namespace

/// One led partition, for as long as this node leads it in one epoch.
class EventStore::Part final : public replication::PartitionWatcher, public std::enable_shared_from_this<Part> {
 public:
  Part(EventStore& store, const replication::Partition& partition)
      : store_(store),
        tp_(partition.tp()),
        topic_id_(partition.topic_id()),
        epoch_(partition.leader_epoch()),
        next_(partition.log_start_offset()) {}

  bool is_of(const replication::Partition& p) const {
    return !closed_ && p.leads() && p.topic_id() == topic_id_ && p.leader_epoch() == epoch_;
  }
  size_t bytes() const { return index_.bytes(); }
  MonoTime last_use{};

  void handle(wire::WeirEventsRequest request, Reply reply) {
    waiting_.push_back({std::move(request), std::move(reply)});
    pump();
  }
  /// Answers everything that is open, and does nothing from then on.
  void close(const Error& why) {
    closed_ = true;
    refuse_waiting(why);
    for (auto& r : std::exchange(uncommitted_, {})) r.reply(failure(why));
  }

 private:
  struct Waiting {
    wire::WeirEventsRequest request;
    Reply reply;
  };
  /// A response that says something about the record before `end`, which could still be lost.
  struct Uncommitted {
    Offset end;
    wire::WeirEventsResponse response;
    Reply reply;
  };
  struct Reading {
    std::string key;
    std::vector<Offset> offsets;
    size_t next = 0;
    wire::RecordBatchBuilder events;
    wire::WeirEventsResponse response;
    Reply reply;
  };

  void refuse_waiting(const Error& why) {
    for (auto& r : std::exchange(waiting_, {})) r.reply(failure(why));
  }

  /// Null, and closed, if this node no longer leads it.
  replication::Partition* partition() {
    replication::Partition* p = closed_ ? nullptr : store_.node_.replicas.find(tp_);
    if (p && is_of(*p)) return p;
    if (!closed_) close(Error(ErrorCode::not_leader_or_follower));
    return nullptr;
  }
  EventIndex::Hash hash(ConstBytes text) const { return XXH3_64bits_withSeed(text.data(), text.size(), store_.seed_); }
  static EventIndex::Range committed(const replication::Partition& p) {
    return {p.log_start_offset(), p.high_watermark()};
  }

  /// Handles the requests one after the other, each with an index that has reached the log's end.
  void pump() {
    while (!reading_) {
      replication::Partition* p = partition();
      if (!p) return;
      if (store_.node_.runtime.now() < no_room_until_) return refuse_waiting(no_room());
      const Offset missing = p->log_end_offset() - next_;
      if (missing > kTailMax) {
        // The index is being made, or much has been written since it was last used. Others share the connection that
        // the request came on, so it must not wait.
        refuse_waiting(Error(
            ErrorCode::coordinator_load_in_progress, "events",
            "the index of " + tp_.to_string() + " is being made, " + std::to_string(missing) + " records are left"));
      } else if (waiting_.empty()) {
        return;
      }
      if (missing > 0) return read_on(*p);
      Waiting next = std::move(waiting_.front());
      waiting_.pop_front();
      next.request.append ? append(*p, std::move(next)) : read(*p, std::move(next));
    }
  }

  void read_on(replication::Partition& p) {
    reading_ = true;
    next_ = std::max(next_, p.log_start_offset());
    p.read(next_, kScanBytes, true, replication::Isolation::log_end,
           [self = shared_from_this()](Result<log::ReadResult> result) {
             self->reading_ = false;
             if (self->closed_) return;
             if (!result && result.code() != ErrorCode::offset_out_of_range) return self->close(result.error());
             if (result) self->take(result->batches);
             // Others get a turn while much is read.
             self->store_.node_.runtime.post([self] { self->pump(); });
           });
  }

  void take(const BufferChain& batches) {
    each_record(batches, [&](const wire::RecordView& r) {
      if (r.offset >= next_ && r.key) index_.add(hash(*r.key), id_of(r), r.offset);
    });
    next_ = std::max(next_, end_of(batches));
    if (store_.make_room()) return;
    if (no_room_until_ == MonoTime{}) WEIR_WARN("{}", no_room().detail);
    no_room_until_ = store_.node_.runtime.now() + kInUse;
    index_ = {};
    next_ = 0;
  }
  Error no_room() const {
    return {
        ErrorCode::limit_reached, "events",
        fmt::format("this node has no room for the index of {}, so its events can neither be appended nor read by "
                    "key: {} MiB are in use for all partitions that it leads. Let other nodes lead some of them. If "
                    "this one is too large by itself, move its entities to a topic with more partitions",
                    tp_.to_string(), store_.options_.index_bytes_max >> 20)};
  }
  EventIndex::Hash id_of(const wire::RecordView& r) const {
    const auto id = header_of(r, kEventIdHeader);
    return id ? hash(as_bytes(*id)) : 0;
  }

  void append(replication::Partition& p, Waiting r) {
    std::vector<EventIndex::Hash> ids;
    bool sound = true;
    each_record(*r.request.append, [&](const wire::RecordView& event) {
      ids.push_back(id_of(event));
      sound = sound && event.key && as_string(*event.key) == r.request.key && ids.back() != 0;
    });
    if (ids.empty() || !sound || r.request.append->size() != 1)
      return r.reply(failure(Error(ErrorCode::invalid_request, "events", "not a batch of events of this entity")));
    const EventIndex::Range log{p.log_start_offset(), p.log_end_offset()};
    const auto verdict = index_.decide(hash(as_bytes(r.request.key)), r.request.expected_version, ids, log);
    if (verdict.kind == EventIndex::Verdict::Kind::append) {
      // The log writes offsets into the bytes that it keeps.
      return p.produce(Buffer::copy_of(r.request.append->front()), -1, kAppendTimeout,
                       log::PartitionLog::Origin::client,
                       [reply = std::move(r.reply),
                        count = static_cast<Offset>(ids.size())](const Result<replication::ProduceOutcome>& outcome) {
                         if (!outcome) return reply(failure(outcome.error()));
                         wire::WeirEventsResponse response;
                         response.version = outcome->base_offset + count - 1;
                         reply(std::move(response));
                       });
    }
    wire::WeirEventsResponse response;
    response.version = verdict.version;
    response.repeated = verdict.kind == EventIndex::Verdict::Kind::repeated;
    if (!response.repeated) response.error_code = static_cast<int16_t>(ErrorCode::invalid_update_version);
    reply_committed(p, {verdict.version + 1, std::move(response), std::move(r.reply)});
  }

  /// Replies once the records that the response is about can no longer be lost.
  void reply_committed(replication::Partition& p, Uncommitted u) {
    if (p.high_watermark() >= u.end) return u.reply(std::move(u.response));
    uncommitted_.push_back(std::move(u));
    if (!watching()) p.watch(*this);
  }
  void on_partition_moved() override {
    const auto self = shared_from_this();  // a reply may drop the last reference
    replication::Partition* p = partition();
    if (!p) return;
    std::list<Uncommitted> ready;
    for (auto u = uncommitted_.begin(); u != uncommitted_.end();) {
      const auto next = std::next(u);
      if (p->high_watermark() >= u->end) ready.splice(ready.end(), uncommitted_, u);
      u = next;
    }
    if (uncommitted_.empty()) p->unwatch(*this);
    for (Uncommitted& u : ready) u.reply(std::move(u.response));
  }

  void read(replication::Partition& p, Waiting r) {
    // A new leader may not know yet that acknowledged events are committed.
    if (!p.high_watermark_known()) return r.reply(failure(Error(ErrorCode::offset_not_available)));
    const EventIndex::Hash entity = hash(as_bytes(r.request.key));
    const EventIndex::Range log = committed(p);
    auto page = index_.find(entity, r.request.after, static_cast<size_t>(std::max(0, r.request.max_events)),
                            r.request.newest, log);
    auto reading = std::make_shared<Reading>();
    reading->key = std::move(r.request.key);
    reading->offsets = std::move(page.offsets);
    reading->response.version = index_.version(entity, log);
    reading->response.more = page.more;
    reading->reply = std::move(r.reply);
    read_events(reading);
  }

  void read_events(const std::shared_ptr<Reading>& r) {
    const bool full = r->events.size_in_bytes() >= kReplyBytes;
    if (full || r->next == r->offsets.size()) {
      r->response.more = r->response.more || r->next < r->offsets.size();
      if (!r->events.empty()) r->response.events = BufferChain{r->events.build()};
      return r->reply(std::move(r->response));
    }
    replication::Partition* p = partition();
    if (!p) return r->reply(failure(Error(ErrorCode::not_leader_or_follower)));
    p->read(r->offsets[r->next], kReadBytes, true, replication::Isolation::read_uncommitted,
            [self = shared_from_this(), r](const Result<log::ReadResult>& result) {
              if (!result && result.code() != ErrorCode::offset_out_of_range) return r->reply(failure(result.error()));
              self->collect(*r, result ? result->batches : BufferChain());
              self->store_.node_.runtime.post([self, r] { self->read_events(r); });
            });
  }

  /// Takes the events that are wanted out of what was read. Those that compaction or retention has removed are left
  /// out.
  static void collect(Reading& r, const BufferChain& batches) {
    const Offset end = std::max(end_of(batches), r.offsets[r.next] + 1);
    each_record(batches, [&](const wire::RecordView& event) {
      while (r.next < r.offsets.size() && r.offsets[r.next] < event.offset) ++r.next;
      if (r.next == r.offsets.size() || r.offsets[r.next] != event.offset) return;
      if (r.events.size_in_bytes() >= kReplyBytes) return;
      ++r.next;
      if (!event.key || as_string(*event.key) != r.key) return;
      r.events.append_at(event.offset, event.timestamp, event.key, event.value, event.headers());
    });
    if (r.events.size_in_bytes() >= kReplyBytes) return;
    while (r.next < r.offsets.size() && r.offsets[r.next] < end) ++r.next;
  }

  EventStore& store_;
  const TopicPartition tp_;
  const Uuid topic_id_;
  const LeaderEpoch epoch_;
  EventIndex index_;
  Offset next_;  // to read into the index
  std::deque<Waiting> waiting_;
  std::list<Uncommitted> uncommitted_;
  MonoTime no_room_until_{};
  bool reading_ = false, closed_ = false;
};

EventStore::EventStore(broker::Services& node, EventStoreOptions options)
    : node_(node), options_(options), seed_(node.runtime.random().next()) {
  node_.events = this;
}
EventStore::~EventStore() {
  EventStore::stop([] {});
}

void EventStore::stop(std::function<void()> done) {
  stopped_ = true;
  node_.events = nullptr;
  for (auto& [tp, part] : std::exchange(parts_, {})) part->close(Error(ErrorCode::broker_not_available));
  done();
}

std::shared_ptr<EventStore::Part> EventStore::part(const wire::WeirEventsRequest& request) {
  const TopicPartition tp{request.topic, request.partition};
  const replication::Partition* partition = node_.replicas.find(tp);
  auto& known = parts_[tp];
  if (known && (!partition || !known->is_of(*partition)))
    std::exchange(known, nullptr)->close(Error(ErrorCode::not_leader_or_follower));
  if (!known && partition && partition->leads() && partition->topic_id() == request.topic_id)
    known = std::make_shared<Part>(*this, *partition);
  if (known) return known;
  parts_.erase(tp);
  return nullptr;
}

void EventStore::handle(wire::WeirEventsRequest request, Reply reply) {
  if (stopped_) return reply(failure(Error(ErrorCode::broker_not_available)));
  if (*requests_ >= options_.requests_max)
    return reply(failure(Error(ErrorCode::limit_reached, "events", "too many requests are in progress")));
  const auto to = part(request);
  if (!to) return reply(failure(Error(ErrorCode::not_leader_or_follower)));
  to->last_use = node_.runtime.now();
  ++*requests_;
  to->handle(std::move(request), [open = requests_, reply = std::move(reply)](wire::WeirEventsResponse response) {
    --*open;
    reply(std::move(response));
  });
}

bool EventStore::make_room() {
  size_t bytes = 0;
  for (const auto& [tp, part] : parts_) bytes += part->bytes();
  while (bytes > options_.index_bytes_max) {
    const auto oldest = std::min_element(parts_.begin(), parts_.end(), [](const auto& a, const auto& b) {
      return a.second->last_use < b.second->last_use;
    });
    if (oldest->second->last_use + kInUse > node_.runtime.now()) return false;
    bytes -= oldest->second->bytes();
    const auto part = std::move(oldest->second);
    parts_.erase(oldest);
    part->close(Error(ErrorCode::coordinator_load_in_progress));
  }
  return true;
}

}  // namespace weir::broker
