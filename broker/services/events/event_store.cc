#include "broker/services/events/event_store.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <xxhash.h>

#include "base/cluster/entity_setting.h"
#include "base/cluster/own_topics.h"
#include "base/service/partitions.h"
#include "base/text/diag.h"
#include "broker/coordinators/coordinator_runtime.h"
#include "broker/services/events/event_headers.h"
#include "broker/services/events/event_index.h"
#include "log/txn_marker.h"

namespace weir::broker {
namespace {

constexpr size_t kScanBytes = 256 << 10;   // of the log, in a turn
constexpr size_t kReadBytes = 16 << 10;    // for the events of one entity, which rarely lie side by side
constexpr size_t kReplyBytes = 512 << 10;  // a response that has reached this ends
constexpr Offset kTailMax = 10'000;        // new records that a request waits for; with more, it has to come again
constexpr Duration kReadTime = std::chrono::seconds(2);  // for one page; in a tier, each event may cost a request
constexpr Duration kAppendTimeout = std::chrono::seconds(10);
/// An index stays for this long after its last use. Otherwise, partitions whose indexes do not fit into memory together
/// would be read over and over. One for which there is no room is tried again after the same time.
constexpr Duration kInUse = std::chrono::minutes(1);
/// An index with an open transaction follows its log also without requests, because compaction removes markers.
constexpr Duration kFollowEvery = std::chrono::seconds(1);

wire::WeirEventsResponse failure(const Error& error) {
  wire::WeirEventsResponse out;
  out.error_code = static_cast<int16_t>(error.code);
  out.error = error.detail;
  return out;
}

/// An exception fails the request.
void serve_events(service::FaultScope& subject, const EventService::Reply& reply, const std::function<void()>& work) {
  if (const Status done = subject.attempt(work); !done) reply(failure(done.error()));
}

}  // namespace

/// One led partition, for as long as this node leads it in one epoch.
class EventStore::Part final : public CoordinatorRuntime {
 public:
  Part(EventStore& store, replication::Partition& led)
      : CoordinatorRuntime(store.node_, led, Writers::clients), store_(store), tp_(led.tp()) {}

  size_t bytes() const { return index_.bytes(); }
  /// Whether it has given up its index, and a new Part may try again.
  bool is_spent() const { return no_room_until_ && *no_room_until_ <= node().runtime.now(); }
  MonoTime last_use{};

  void handle(wire::WeirEventsRequest request, Reply reply) {
    waiting_.push_back({std::move(request), std::move(reply)});
    pump();
  }
  /// Answers everything that is open, and does nothing from then on.
  void close(Error why) {
    closed_by_ = std::move(why);
    unload();
    refuse_waiting(closed_by_);
  }

 private:
  struct Waiting {
    wire::WeirEventsRequest request;
    Reply reply;
  };
  struct Reading {
    std::string key;
    std::vector<Offset> offsets;
    size_t next = 0, found = 0;  // how many of those offsets were looked for, and how many held a record
    MonoTime ends_at = MonoTime::max();
    wire::RecordBatchBuilder events;
    wire::WeirEventsResponse response;
    Reply reply;
  };

  void refuse_waiting(const Error& why) {
    for (auto& r : std::exchange(waiting_, {})) r.reply(failure(why));
  }
  EventIndex::Hash hash(ConstBytes text) const { return XXH3_64bits_withSeed(text.data(), text.size(), store_.seed_); }

  /// Handles the requests one after the other, each with an index that has reached the log's end.
  void pump() {
    while (loaded() && !reading_) {
      if (no_room_until_) return refuse_waiting(no_room());
      const Offset missing = log_end_offset() - next_offset();
      if (missing <= 0) index_.settle_below(partition().last_stable_offset());
      const bool follows = index_.has_open_transactions();
      if (follows && !follow_.armed()) node().runtime.arm_in(follow_, kFollowEvery);
      if (missing > kTailMax) {
        // The index is being made, or much has been written since it was last used. Others share the connection that
        // the request came on, so it must not wait.
        refuse_waiting(Error(
            ErrorCode::coordinator_load_in_progress, "events",
            "the index of " + tp_.to_string() + " is being made, " + std::to_string(missing) + " records are left"));
      } else if (waiting_.empty() && !(follows && missing > 0)) {
        return;
      }
      if (missing > 0) {
        reading_ = true;
        return read_on(log_end_offset(), kScanBytes, [this](const Status& read) { on_read(read); });
      }
      Waiting next = std::move(waiting_.front());
      waiting_.pop_front();
      if (const Status whole = check_whole(); !whole) {
        next.reply(failure(whole.error()));
        continue;
      }
      serve_events(*store_.subject_, next.reply, [&] { next.request.append ? append_events(next) : read(next); });
    }
  }

  /// Nothing tells whose events the missing records were, so every entity is in doubt. A compacted topic holds
  /// snapshots.
  Status check_whole() {
    const std::optional<Offset> missing = partition().log_start_offset() > 0 ? 0 : first_missing_;
    if (!missing || partition().log().config().cleanup_compact ||
        histories_of(node().image().config(replication::ConfigType::topic, tp_.topic)) == Histories::partial)
      return {};
    return Error(ErrorCode::offset_out_of_range, "events",
                 fmt::format("{} has lost records at offset {}, to retention, deletion, compaction or damage, so the "
                             "entity may lack events. Restore the topic from a backup. {}",
                             tp_.to_string(), *missing, accept_partial_histories(tp_.topic)));
  }
  void note_missing(Offset offset) { first_missing_ = first_missing_.value_or(offset); }

  void replay(const CoordinatorRecord&) override {}  // replay_batches() takes its place
  void replay_batches(const Buffer& batches) override {
    if (!indexed_) return;
    indexed_ = store_.subject_->attempt([&] {
      wire::BatchIterator all(batches);
      while (const auto batch = all.next()) index_batch(*batch);
    });
  }
  void index_batch(const wire::RecordBatchView& batch) {
    const bool has_gap = batch.records_count() < batch.end_offset() - indexed_end_;
    // With such a batch, a restore skips the offsets that were used after its backup. That sets all histories back.
    const bool skips_offsets = batch.records_count() == 0 && !batch.is_idempotent();
    if (has_gap && !skips_offsets) note_missing(indexed_end_);
    indexed_end_ = batch.end_offset();
    if (batch.is_control()) {
      if (const auto marker = log::read_txn_marker(log::BatchHeader(batch.bytes().data())))
        index_.end_transaction(batch.producer_id(), marker->commit);
      return;
    }
    const auto transaction = batch.is_transactional() ? std::optional(batch.producer_id()) : std::nullopt;
    const auto add = [&](const wire::RecordView& r) {
      if (r.key) index_.add(hash(*r.key), id_of(r), r.offset, transaction);
    };
    service::each_record(batch.bytes(), next_offset(), add, [&](const wire::RecordBatchView&, const Error& why) {
      WEIR_ERROR("{}: the events of the batch at offset {} cannot be read: {}", tp_.to_string(), batch.base_offset(),
                 why.message());
      note_missing(batch.base_offset());
    });
  }

  void on_read(const Status& read) {
    reading_ = false;
    if (!indexed_) return store_.close(tp_, indexed_.error());
    if (!read && read.code() != ErrorCode::offset_out_of_range) return store_.close(tp_, read.error());
    if (!store_.make_room()) {
      WEIR_WARN("{}", no_room().detail);
      no_room_until_ = node().runtime.now() + kInUse;
      index_ = {};
    }
    pump();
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

  void append_events(const Waiting& r) {
    std::vector<EventIndex::Hash> ids;
    bool sound = true;
    service::each_record(*r.request.append, 0, [&](const wire::RecordView& event) {
      ids.push_back(id_of(event));
      sound = sound && event.key && as_string(*event.key) == r.request.key && ids.back() != 0;
    });
    if (ids.empty() || !sound || r.request.append->size() != 1)
      return r.reply(failure(Error(ErrorCode::invalid_request, "events", "not a batch of events of this entity")));
    const EventIndex::Range log{partition().log_start_offset(), log_end_offset()};
    const auto verdict = index_.decide(hash(as_bytes(r.request.key)), r.request.expected_version, ids, log);
    if (verdict.kind == EventIndex::Verdict::Kind::append) {
      // The log writes offsets into the bytes that it keeps.
      return produce(Buffer::copy_of(r.request.append->front()),
                     [reply = r.reply, count = std::ssize(ids)](const Result<replication::ProduceOutcome>& outcome) {
                       if (!outcome) return reply(failure(outcome.error()));
                       reply({.version = outcome->base_offset + count - 1});
                     });
    }
    if (verdict.kind == EventIndex::Verdict::Kind::undecided)
      return r.reply(failure({ErrorCode::concurrent_transactions, "events",
                              "an open transaction has events of this entity, so its version is not known yet. Try "
                              "again; `weir transaction ls` shows the transaction"}));
    wire::WeirEventsResponse response{.version = verdict.version};
    response.repeated = verdict.kind == EventIndex::Verdict::Kind::repeated;
    if (!response.repeated) response.error_code = error_number(ErrorCode::invalid_update_version);
    if (verdict.version < high_watermark()) return r.reply(response);
    // The event that the response is about could still be lost.
    at_commit([this, response, reply = r.reply](ErrorCode code) {
      reply(code == ErrorCode::none ? response : failure(closed_by_));
    });
  }

  /// An exception from within the log is not a request's to catch: the node could not trust the partition any more.
  void produce(Buffer batch, std::function<void(Result<replication::ProduceOutcome>)> done) noexcept {
    partition().produce(std::move(batch), -1, kAppendTimeout, log::PartitionLog::Origin::client, std::move(done));
  }

  void read(const Waiting& r) {
    // A new leader may not know yet that acknowledged events are committed.
    if (!partition().high_watermark_known()) return r.reply(failure(Error(ErrorCode::offset_not_available)));
    const EventIndex::Hash entity = hash(as_bytes(r.request.key));
    const EventIndex::Range log = index_.readable(entity, {partition().log_start_offset(), high_watermark()});
    auto page = index_.find(entity, r.request.after, static_cast<size_t>(std::max(0, r.request.max_events)),
                            r.request.newest, log);
    auto reading = std::make_shared<Reading>();
    reading->key = r.request.key;
    // The response is one batch, whose offsets are relative and have 31 bits.
    const Offset kept = page.offsets.empty() ? 0 : r.request.newest ? page.offsets.back() : page.offsets.front();
    page.more |= std::erase_if(page.offsets, [&](Offset offset) { return std::abs(offset - kept) > INT32_MAX; }) > 0;
    if (!page.offsets.empty()) reading->events = wire::RecordBatchBuilder({.base_offset = page.offsets.front()});
    reading->offsets = std::move(page.offsets);
    reading->response = {.version = index_.version(entity, log), .more = page.more};
    reading->reply = r.reply;
    if (!r.request.newest) reading->ends_at = node().runtime.now() + kReadTime;
    read_events(reading);
  }

  void read_events(const std::shared_ptr<Reading>& r) {
    if (r->found < r->next) {
      if (!loaded()) return r->reply(failure(Error(ErrorCode::not_leader_or_follower)));
      note_missing(r->offsets[r->found]);
      if (const Status whole = check_whole(); !whole) return r->reply(failure(whole.error()));
    }
    const bool is_late = !r->events.empty() && node().runtime.now() >= r->ends_at;
    if (is_late || r->events.size_in_bytes() >= kReplyBytes || r->next == r->offsets.size()) {
      r->response.more = r->response.more || r->next < r->offsets.size();
      if (!r->events.empty()) r->response.events = BufferChain{r->events.build()};
      return r->reply(std::move(r->response));
    }
    if (!loaded()) return r->reply(failure(Error(ErrorCode::not_leader_or_follower)));
    const auto self = std::static_pointer_cast<Part>(shared_from_this());
    const log::ReadRequest request{.from = r->offsets[r->next],
                                   .up_to = partition().high_watermark(),
                                   .max_bytes = kReadBytes,
                                   .service = ServiceClass::light};
    partition().read(request, /*with_aborted=*/false,
                     [self, r, subject = store_.subject_](const Result<log::ReadResult>& read) {
                       if (!read && read.code() != ErrorCode::offset_out_of_range)
                         return r->reply(failure(read.error()));
                       self->node().runtime.post([self, r, subject, batches = read ? read->batches : BufferChain()] {
                         serve_events(*subject, r->reply, [&] { collect(*r, batches), self->read_events(r); });
                       });
                     });
  }

  /// Takes the events that are wanted out of what was read. Those that compaction or retention has removed are left
  /// out.
  static void collect(Reading& r, const BufferChain& batches) {
    const Offset first = r.offsets[r.next];
    const Offset end = service::each_record(batches, first, [&](const wire::RecordView& event) {
      while (r.next < r.offsets.size() && r.offsets[r.next] < event.offset) ++r.next;
      if (r.next == r.offsets.size() || r.offsets[r.next] != event.offset) return;
      if (r.events.size_in_bytes() >= kReplyBytes) return;
      ++r.next;
      ++r.found;
      if (!event.key || as_string(*event.key) != r.key) return;
      r.events.append_at(event.offset, event.timestamp, event.key, event.value, event.headers());
    });
    if (r.events.size_in_bytes() >= kReplyBytes) return;
    while (r.next < r.offsets.size() && r.offsets[r.next] < std::max(end, first + 1)) ++r.next;
  }

  EventStore& store_;
  const TopicPartition tp_;
  EventIndex index_;
  Offset indexed_end_ = 0;
  std::optional<Offset> first_missing_;  // the log lacks a record at this offset, or soon after
  Status indexed_;                       // an exception leaves the index incomplete
  std::deque<Waiting> waiting_;
  std::optional<MonoTime> no_room_until_;
  bool reading_ = false;
  Error closed_by_{ErrorCode::not_leader_or_follower};
  io::Timer follow_{guard([this] { pump(); })};
};

EventStore::EventStore(broker::Services& node, EventStoreOptions options)
    : node_(node), options_(options), seed_(node.runtime.random().next()) {
  node_.events = this;
  node_.replicas.on_leadership(lifetime_.guard([this](replication::Partition& partition, bool) {
    close(partition.tp(), Error(ErrorCode::not_leader_or_follower));
  }));
}
EventStore::~EventStore() {
  EventStore::stop([] {});
}

void EventStore::stop(std::function<void()> done) {
  lifetime_.end();
  node_.events = nullptr;
  for (auto& [tp, part] : std::exchange(parts_, {})) part->close(Error(ErrorCode::broker_not_available));
  done();
}

void EventStore::close(const TopicPartition& tp, const Error& why) {
  if (const auto part = parts_.extract(tp)) part.mapped()->close(why);
}

void EventStore::handle(wire::WeirEventsRequest request, Reply reply) {
  if (lifetime_.ended()) return reply(failure(Error(ErrorCode::broker_not_available)));
  if (options_.safe_mode) {
    return reply(failure({ErrorCode::broker_not_available, "events",
                          fmt::format("node {}, which leads the partition, is in safe mode", node_.node_id())}));
  }
  if (is_internal_topic(request.topic)) {
    return reply(failure({ErrorCode::invalid_topic_exception, "events",
                          request.topic + " holds the cluster's own state; use another topic for events"}));
  }
  if (*requests_ >= options_.requests_max)
    return reply(failure(Error(ErrorCode::limit_reached, "events", "too many requests are in progress")));
  const TopicPartition tp{request.topic, request.partition};
  replication::Partition* partition = node_.replicas.find(tp);
  if (!partition || !partition->leads() || partition->topic_id() != request.topic_id)
    return reply(failure(Error(ErrorCode::not_leader_or_follower)));
  // After an exception, a request may be answered by two places.
  const Reply once = [open = requests_, reply = std::make_shared<Reply>(std::move(reply))](auto response) {
    if (*reply) --*open, std::exchange(*reply, nullptr)(std::move(response));
  };
  ++*requests_;
  const Status taken = subject_->attempt([&] {
    if (parts_.contains(tp) && parts_[tp]->is_spent()) close(tp, Error(ErrorCode::coordinator_load_in_progress));
    if (!parts_.contains(tp)) parts_.emplace(tp, std::make_shared<Part>(*this, *partition)).first->second->start();
    const std::shared_ptr<Part> part = parts_[tp];  // a response may close it
    part->last_use = node_.runtime.now();
    part->handle(std::move(request), once);
  });
  if (!taken) close(tp, taken.error()), once(failure(taken.error()));  // it may have stopped in the middle of a read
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
    parts_.extract(oldest).mapped()->close(Error(ErrorCode::coordinator_load_in_progress));
  }
  return true;
}

}  // namespace weir::broker
