#include "broker/services/events/event_store.h"

#include <set>

#include <fmt/format.h>

#include "base/util/bytes.h"
#include "base/util/crc32c.h"
#include "base/wire/messages/incremental_alter_configs.h"
#include "base/wire/record_batch.h"
#include "broker/services/events/event_headers.h"
#include "log/txn_marker.h"
#include "replication/partition/copy.h"
#include "tests/broker/services/events/event_world.h"

namespace weir::broker {
namespace {

constexpr const char* kKey = "42";

BufferChain event(const std::string& id, const std::string& data, const std::string& key = kKey) {
  wire::RecordBatchBuilder batch;
  const wire::RecordHeaderView header{kEventIdHeader, as_bytes(id)};
  batch.append(0, as_bytes(key), as_bytes(data), {&header, 1});
  return {batch.build()};
}

wire::WeirEventsRequest to_read(int32_t count, bool newest = false) {
  wire::WeirEventsRequest r;
  r.topic = "orders";
  r.key = kKey;
  r.max_events = count;
  r.newest = newest;
  return r;
}

void accept_partial_histories_in(EventWorld& w) {
  wire::IncrementalAlterConfigsRequest request;
  request.resources.push_back({2, "orders", {{"weir.entities", 0, "partial"}}});
  w.processes.at(0)->node.quorum.call(request, 1, 5s, [](const auto&) {});
  w.world.run_for(1s);
}

struct Found {
  Offset offset;
  std::string data;
};
std::vector<Found> events_of(const wire::WeirEventsResponse& r) {
  std::vector<Found> out;
  for (const Buffer& b : r.events.value_or(BufferChain())) {
    wire::BatchIterator batches(b.bytes());
    while (auto batch = batches.next()) {
      auto records = wire::RecordIterator::open(*batch);
      while (auto e = records->next()) out.push_back({e->offset, std::string(as_string(*e->value))});
    }
  }
  return out;
}

/// What all writers of a cluster have done.
struct Log {
  int ids = 0;
  std::set<Offset> acknowledged;
  int conflicts = 0;
  bool over = false;
};

/// Reads the entity's version and appends behind it, again and again. An event holds the version that it expected.
class Writer {
 public:
  Writer(EventWorld::Process& process, Log& log) : process_(process), log_(log), timer_([this] { step(); }) { pause(); }

 private:
  void pause() {
    process_.node.runtime.arm_in(timer_, std::chrono::milliseconds(process_.node.runtime.random().below(30)));
  }
  void step() {
    if (log_.over) return;
    if (process_.node.runtime.random().chance(1, 5)) write_past_the_store();
    process_.client.call(to_read(0), [this](const Result<wire::WeirEventsResponse>& r) {
      if (!r) return pause();
      auto append = to_read(0);
      append.expected_version = r->version;
      append.append = event(std::to_string(++log_.ids), std::to_string(r->version));
      process_.client.call(append, [this](const Result<wire::WeirEventsResponse>& written) {
        if (written && written->error_code == 0) log_.acknowledged.insert(written->version);
        if (written && written->error_code != 0) ++log_.conflicts;
        pause();
      });
    });
  }
  /// Like a producer that knows nothing of versions.
  void write_past_the_store() {
    auto* partition = process_.node.replicas.find({"orders", 0});
    if (partition && partition->leads())
      partition->produce(event("", "outside").front(), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
  }

  EventWorld::Process& process_;
  Log& log_;
  io::Timer timer_;
};

/// Returns what went wrong, or "".
std::string with_failovers(uint64_t seed, Log& log) {
  EventWorld w(seed, 3, {}, [&](EventWorld::Process& p) { p.more = std::make_shared<Writer>(p, log); });
  SplitMix64 rng(seed);
  for (int round = 0; round < 6; ++round) {
    w.world.run_for(std::chrono::milliseconds(rng.below(1500)));
    const int victim = rng.chance(2, 3) ? w.leader() : static_cast<int>(rng.below(3));
    if (victim < 0) continue;
    w.kill(victim);
    w.world.run_for(std::chrono::milliseconds(rng.below(3000)));
    w.cluster.start(victim);
  }
  w.world.run_for(10s);
  log.over = true;
  std::vector<Found> all;
  for (bool more = true; more;) {
    auto page = to_read(1000);
    page.after = all.empty() ? -1 : all.back().offset;
    std::optional<Result<wire::WeirEventsResponse>> r;
    w.processes.begin()->second->client.call(page, [&](Result<wire::WeirEventsResponse> got) { r = std::move(got); });
    if (!w.world.run_until([&] { return r.has_value(); }, 60s) || !*r) return "the events cannot be read";
    for (Found& e : events_of(**r)) all.push_back(std::move(e));
    more = (*r)->more;
  }
  Offset before = -1;
  for (const Found& e : all) {
    if (e.data != "outside" && e.data != std::to_string(before))
      return fmt::format("the event at {} was to follow {}, but follows {}", e.offset, e.data, before);
    log.acknowledged.erase(e.offset);
    before = e.offset;
  }
  if (!log.acknowledged.empty()) return fmt::format("the event at {} is lost", *log.acknowledged.begin());
  return all.size() < 50 ? "hardly anything was written" : "";
}

TEST(EventStore, NoUpdateIsLostOverFailoversAndBesideOtherProducers) {
  int conflicts = 0;
  for (uint64_t seed = 1; seed <= 12; ++seed) {
    Log log;
    EXPECT_EQ(with_failovers(seed, log), "") << "seed " << seed;
    conflicts += log.conflicts;
  }
  EXPECT_GT(conflicts, 100) << "the writers must get in each other's way";
}

TEST(EventStore, AConflictIsReportedOnlyWhenItsEventIsCommitted) {
  EventWorld w(1, 3);
  w.world.run_for(1s);
  EventWorld::Process& p = *w.processes.at(w.leader());
  replication::Partition& partition = *p.node.replicas.find({"orders", 0});
  partition.produce(event("", "outside").front(), -1, 5s, log::PartitionLog::Origin::client, [](const auto&) {});
  auto append = to_read(0);
  append.expected_version = -1;
  append.append = event("1", "{}");
  std::optional<Offset> committed;
  p.client.call(append, [&](const Result<wire::WeirEventsResponse>& r) {
    EXPECT_EQ(r->error_code, static_cast<int16_t>(ErrorCode::invalid_update_version));
    committed = partition.high_watermark();
  });
  ASSERT_TRUE(w.world.run_until([&] { return committed.has_value(); }, 60s));
  EXPECT_EQ(committed, 1);
}

TEST(EventStore, AnEventOfATransactionCountsOnlyOnceThatIsCommitted) {
  for (const bool commit : {false, true}) {
    EventWorld w;
    EventWorld::Process& p = *w.processes.at(0);
    const auto write = [&](Buffer batch) {
      p.node.replicas.find({"orders", 0})
          ->produce(std::move(batch), -1, 5s, log::PartitionLog::Origin::coordinator,
                    [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); });
      w.world.run_for(1s);
    };
    const auto ask = [&](const wire::WeirEventsRequest& request) {
      std::optional<Result<wire::WeirEventsResponse>> response;
      p.client.call(request, [&](Result<wire::WeirEventsResponse> r) { response = std::move(r); });
      w.world.run_until([&] { return response.has_value(); }, 60s);
      return response.value();
    };
    write(event("1", "placed").front());
    wire::RecordBatchBuilder paid({.producer_id = 7, .producer_epoch = 0, .transactional = true});
    paid.append(0, as_bytes(kKey), as_bytes("paid"));
    write(paid.build());
    auto cancel = to_read(0);
    cancel.expected_version = 0;
    cancel.append = event("2", "cancelled");
    EXPECT_EQ(events_of(*ask(to_read(9))).size(), 1U);
    EXPECT_EQ(ask(cancel).code(), ErrorCode::concurrent_transactions);

    write(log::make_txn_marker(7, 0, {.commit = commit}, 0));
    EXPECT_EQ(ask(cancel)->error_code != 0, commit) << "a conflict";
    const std::vector<Found> found = events_of(*ask(to_read(9)));
    ASSERT_EQ(found.size(), 2U);
    EXPECT_EQ(found[1].data, commit ? "paid" : "cancelled");
  }
}

TEST(EventStore, ABatchThatCannotBeReadFailsReadsUntilThatIsAccepted) {
  namespace layout = wire::batch_layout;
  EventWorld w;
  EventWorld::Process& p = *w.processes.at(0);
  const Buffer plain = event("2", "lost").front();
  std::vector<uint8_t> bytes(plain.bytes().begin(), plain.bytes().end());
  store_be<int16_t>(&bytes[layout::kAttributes], static_cast<int16_t>(wire::Compression::gzip));
  store_be<uint32_t>(&bytes[layout::kCrc], crc32c(ConstBytes(bytes).subspan(layout::kAttributes)));
  for (const Buffer& batch : {event("1", "first").front(), Buffer::copy_of(bytes), event("3", "last").front()}) {
    p.node.replicas.find({"orders", 0})
        ->produce(batch, -1, 5s, log::PartitionLog::Origin::coordinator,
                  [](const auto& outcome) { EXPECT_TRUE(outcome.ok()); });
  }
  w.world.run_for(1s);
  static std::string logged;
  diag::set_sink([](diag::Level, std::string_view line) { logged += line; });
  diag::set_level(diag::Level::error);
  ErrorCode refusal = ErrorCode::none;
  p.client.call(to_read(10), [&](const Result<wire::WeirEventsResponse>& r) { refusal = r.code(); });
  w.world.run_for(1s);
  diag::set_sink(nullptr);
  EXPECT_EQ(refusal, ErrorCode::offset_out_of_range);
  accept_partial_histories_in(w);
  std::vector<Found> found;
  p.client.call(to_read(10), [&](const Result<wire::WeirEventsResponse>& r) { found = events_of(*r); });
  w.world.run_for(1s);
  ASSERT_EQ(found.size(), 2U);
  EXPECT_EQ(found[1].offset, 2);
  EXPECT_NE(logged.find("the batch at offset 1 cannot be read"), std::string::npos) << logged;
}

TEST(EventStore, AnIndexThatDoesNotFitIsRefused) {
  EventWorld w(1, 1, {.index_bytes_max = 5'000});
  EventWorld::Process& p = *w.processes.at(0);
  std::optional<Result<wire::WeirEventsResponse>> last;
  for (int i = 0; i < 200 && (!last || *last); ++i) {
    auto append = to_read(0);
    append.key = std::to_string(i);
    append.append = event(std::to_string(i), "{}", append.key);
    last.reset();
    p.client.call(append, [&](Result<wire::WeirEventsResponse> r) { last = std::move(r); });
    ASSERT_TRUE(w.world.run_until([&] { return last.has_value(); }, 60s));
  }
  EXPECT_EQ(last->code(), ErrorCode::limit_reached);
}

TEST(EventStore, AnIndexInUseIsNotDroppedForAnother) {
  EventWorld w(1, 1, {.index_bytes_max = 5'000});
  EventWorld::Process& p = *w.processes.at(0);
  std::optional<ErrorCode> made;
  p.node.topics.ensure("bills", [&](ErrorCode code) { made = code; }, {{"retention.ms", "-1"}});
  ASSERT_TRUE(w.world.run_until([&] { return made.has_value(); }, 60s));
  int next = 0;
  auto append_to = [&](const char* topic) {
    auto append = to_read(0);
    append.topic = topic;
    append.key = std::to_string(++next);
    append.append = event(append.key, "{}", append.key);
    std::optional<ErrorCode> code;
    p.client.call(append, [&](Result<wire::WeirEventsResponse> r) { code = r.code(); });
    EXPECT_TRUE(w.world.run_until([&] { return code.has_value(); }, 60s));
    return *code;
  };
  for (int i = 0; i < 15; ++i) ASSERT_EQ(append_to("orders"), ErrorCode::none);
  ErrorCode last = ErrorCode::none;
  for (int i = 0; i < 100 && last == ErrorCode::none; ++i) last = append_to("bills");
  EXPECT_EQ(last, ErrorCode::limit_reached);
  EXPECT_EQ(append_to("orders"), ErrorCode::none);
  w.world.run_for(120s);
  EXPECT_EQ(append_to("bills"), ErrorCode::none) << "`orders` is no longer in use";
}

TEST(EventStore, ReadsACopyWithHighOffsetsAndDoesNotWriteToIt) {
  constexpr Offset kFar = Offset{1} << 33;
  EventWorld w;
  EventWorld::Process& process = *w.processes.at(0);
  accept_partial_histories_in(w);
  const wire::WeirCopyTopicsRequest mark{wire::WeirCopyTopicsRequest::kMark, "mirror:m", {{"orders"}}};
  process.node.quorum.call(mark, 0, 5s, [](const auto&) {});
  w.world.run_for(1s);
  replication::Partition& partition = *process.node.replicas.find({"orders", 0});
  for (const Offset offset : {kFar, 2 * kFar}) {
    Buffer batch = event(std::to_string(offset), "x").front();
    wire::set_base_offset(batch.mutable_bytes(), offset);
    replication::append_copy(partition, {mark.mark, partition.log_end_offset(), batch}, 0, 5s, [](const Status&) {});
  }
  const auto handle = [&](wire::WeirEventsRequest request) {
    std::optional<wire::WeirEventsResponse> response;
    request.topic_id = partition.topic_id();
    w.world.run_for(1s);
    process.store.handle(std::move(request), [&](wire::WeirEventsResponse r) { response = std::move(r); });
    w.world.run_until([&] { return response.has_value(); });
    return response.value();
  };
  handle(to_read(5));  // begins the index
  EXPECT_EQ(events_of(handle(to_read(5))).at(0).offset, kFar);
  EXPECT_TRUE(handle(to_read(5)).more);
  EXPECT_EQ(events_of(handle(to_read(5, true))).at(0).offset, 2 * kFar);
  wire::WeirEventsRequest append = to_read(0);
  append.append = event("new", "x");
  EXPECT_EQ(static_cast<ErrorCode>(handle(append).error_code), ErrorCode::policy_violation);
}

}  // namespace
}  // namespace weir::broker
