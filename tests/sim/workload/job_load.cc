#include "tests/sim/workload/job_load.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "base/text/json_writer.h"
#include "base/util/check.h"
#include "base/wire/messages/create_topics.h"
#include "base/wire/messages/delete_topics.h"
#include "base/wire/messages/produce.h"
#include "base/wire/messages/weir_call.h"
#include "base/wire/record_batch.h"
#include "processor/host/job_host.h"
#include "processor/host/link/lookup_databases.h"
#include "processor/host/routes/job_messages.h"
#include "processor/host/table/job_definition.h"
#include "processor/sink.h"
#include "processor/sql/stored_script.h"
#include "processor/state/checkpoint_parts.h"
#include "processor/state/checkpoint_version.h"
#include "tests/processor/job/fake_database.h"

namespace weir::sim {
namespace {

constexpr WallMillis kEventTimeStartMs = 1'767'225'600'000;  // as the wall clocks
constexpr int64_t kCloseAfterMs = 3'600'000;
constexpr uint64_t kKeyTurnMs = 2000;
constexpr Duration kRowsTimeout{60'000'000'000};
constexpr Duration kTopicTimeout{12'000'000'000};
constexpr Duration kSaveTimeout{20'000'000'000};
constexpr ProducerId kProducerId = 1'000'000'000;  // the cluster hands out ids from 0 on

/// Where a job with one input continues after its checkpoint, by partition (processor/state/format.md); empty if the
/// checkpoint has parts.
std::vector<Offset> next_offsets(ConstBytes checkpoint) {
  StateReader in(checkpoint);
  CHECK(in.u8() == processor::kCheckpointVersion, "a checkpoint of this program");
  processor::PartList parts;
  parts.load(in);
  if (!parts.ids().empty()) return {};
  auto skip_id = [&] { in.u64(), in.u64(); };
  for (uint64_t inputs = in.count(); inputs > 0; --inputs) skip_id(), in.count();
  for (uint64_t outputs = in.count(); outputs > 0; --outputs) {
    skip_id();
    for (uint64_t positions = in.count(); positions > 0; --positions) in.i64();
    for (uint64_t closed = in.count(); closed > 0; --closed) {
      in.i64();
      for (uint64_t keys = in.count(); keys > 0; --keys) in.u64();
    }
  }
  const std::string_view core = in.string();
  CHECK(in.ok() && in.at_end(), "a whole checkpoint");
  StateReader state(as_bytes(core));
  const bool has_backlog_ends = static_cast<processor::StateVersion>(state.u8()) == processor::StateVersion::current;
  state.u64(), state.i64(), state.i64();
  CHECK(state.count() == 1, "the job has one input");
  std::vector<Offset> next(state.count(25));
  for (Offset& offset : next) {
    offset = state.i64(), state.i64(), state.i64(), state.u8();
    if (has_backlog_ends) state.i64();
  }
  return next;
}

const JobKind& kind_of_job(uint64_t seed, int number) {
  if (number == 1 && seed % 2 == 0) return journaled_job_kinds()[seed / 2 % journaled_job_kinds().size()];
  return job_kinds()[(seed + static_cast<uint64_t>(number)) % job_kinds().size()];
}

}  // namespace

JobLoad::JobLoad(SimWorld& world, SimCluster& cluster, Ledger& ledger, int number)
    : Client(world, ledger, name_of(number), cluster.brokers()),
      world_(world),
      cluster_(cluster),
      kind_(kind_of_job(world.seed(), number)),
      number_(number) {
  for (const char* topic : {input_topic_.c_str(), output_topic_.c_str(), kJobsTopic, kJobStateTopic}) want(topic);
  processor::host::g_simulated_databases = processor::FakeDatabase::with(
      [&world](const std::string&) { return database_rows(world.now().ns / 1'000'000); });
}

JobLoad::~JobLoad() { processor::host::g_simulated_databases = nullptr; }

std::string JobLoad::script() const {
  const std::string sql = fmt::format(
      "SET 'execution.checkpointing.interval' = '5 s';\n"
      "CREATE TABLE i (ts BIGINT, k STRING, v BIGINT, et AS TO_TIMESTAMP_LTZ(ts, 3), WATERMARK FOR et AS et - INTERVAL "
      "'{}' SECOND) WITH ('connector'='kafka','topic'='{}','format'='json');\n"
      "CREATE TABLE o ({}) WITH ({},'topic'='{}');\n"
      "INSERT INTO o {};",
      kWatermarkDelayMs / 1000, input_topic_, kind_.columns,
      kind_.upsert ? "'connector'='upsert-kafka','key.format'='json','value.format'='json'"
                   : "'connector'='kafka','format'='json'",
      output_topic_, kind_.query);
  if (!kind_.reduce) return sql;
  return processor::script_to_store(
      "CREATE TABLE d (k STRING, n INT, total INT, age BIGINT) WITH ('connector'='jdbc',"
      "'url'='jdbc:postgresql://127.0.0.1/simulated','table-name'='d');\n" +
      sql);
}

void JobLoad::start() {
  refresh();
  define();
}

void JobLoad::define() {
  // If a job finds no output topic, it creates one with a single partition: wait for ours.
  const Topic* output = topic(output_topic_);
  if (!output || output->partitions.size() < kOutputPartitions || !topic(kJobStateTopic) ||
      topic(kJobStateTopic)->partitions.empty()) {
    refresh();
    return after(100ms, [this] { define(); });
  }
  processor::host::JobDefinition job{
      .id = job_, .name = job_, .sql = script(), .created_ms = runtime().wall_now(), .spread = number_ > 0};
  wire::RecordBatchBuilder batch;
  const std::string key = "job/" + job.name, value = job.to_json();
  batch.append(runtime().wall_now(), as_bytes(key), as_bytes(value));
  produce({kJobsTopic, 0}, batch.build(), [this] {
    feed();
    move_later();
    replace_later();
  });
}

/// The script has another text and the same meaning, so the model's rows hold.
void JobLoad::replace_later() {
  after(std::chrono::milliseconds(random().below(20'000)), [this] {
    if (finishing_) return;
    const std::string sql = fmt::format("-- {}\n{}", random().below(1000), processor::script_as_written(script()));
    const std::string body = JsonWriter().value(processor::host::NewJob{.sql = sql, .name = job_}).take();
    wire::WeirCallRequest request{
        "POST", "/v1/jobs", "wait=false&replace=true", "application/json", {body.begin(), body.end()}};
    call<wire::WeirCallResponse>(any_broker(), Lane::call, std::move(request), 0, 3s,
                                 [this](const Result<wire::WeirCallResponse>& r) {
                                   replacements_ += r && r->status == 202;
                                   replace_later();
                                 });
  });
}

void JobLoad::move_later() {
  after(std::chrono::milliseconds(random().below(12'000)), [this] {
    if (finishing_) return;
    const std::string body = fmt::format(R"({{"node":{}}})", any_broker());
    wire::WeirCallRequest request{
        "POST", "/v1/jobs/" + job_ + "/move", "wait=false", "application/json", {body.begin(), body.end()}};
    call<wire::WeirCallResponse>(any_broker(), Lane::call, std::move(request), 0, 3s,
                                 [this](const Result<wire::WeirCallResponse>& r) {
                                   moves_ += r && r->status == 202;
                                   move_later();
                                 });
  });
}

void JobLoad::feed() {
  if (holding_) {
    held_ = true;
    return;
  }
  // Event time goes on steadily: after a step back of the clock, all records would rightly be late.
  const WallMillis now = kEventTimeStartMs + runtime().now().ns / 1'000'000;
  if (finishing_) {
    return write(closed_, {{.ts = now + kCloseAfterMs, .k = "end"}}, [this] {
      if (++closed_ < kInputPartitions) feed();
    });
  }
  std::vector<JobRecord> records;
  for (uint64_t n = 1 + random().below(8); n > 0; --n) {
    // Each key is silent now and then, so that its sessions end.
    const uint64_t key = (static_cast<uint64_t>(now) / kKeyTurnMs + random().below(2)) % 4;
    const int64_t ts = now - static_cast<int64_t>(random().below(static_cast<uint64_t>(kind_.disorder_ms)));
    records.push_back(
        {.ts = ts / 10 * 10, .k = fmt::format("k{}", key), .v = static_cast<int64_t>(random().below(1000))});
  }
  write(static_cast<PartitionId>(random().below(kInputPartitions)), std::move(records),
        [this] { after(std::chrono::milliseconds(5 + random().below(40)), [this] { feed(); }); });
}

/// One batch is in flight at a time and has a sequence, so the log holds the records once and in this order.
void JobLoad::write(PartitionId partition, std::vector<JobRecord> records, std::function<void()> done) {
  Written& to = input_[static_cast<size_t>(partition)];
  wire::RecordBatchBuilder batch(
      {.producer_id = kProducerId, .producer_epoch = 0, .base_sequence = static_cast<int32_t>(to.end)});
  for (JobRecord& r : records) {
    const std::string value = fmt::format(R"({{"ts":{},"k":"{}","v":{}}})", r.ts, r.k, r.v);
    batch.append(runtime().wall_now(), std::nullopt, as_bytes(value));
    r.watermark_before = to.watermark;
    to.watermark = std::max(to.watermark, r.ts - kWatermarkDelayMs);
    to.records.push_back(std::move(r));
    ++to.end;
  }
  produce({input_topic_, partition}, batch.build(), std::move(done));
}

/// Retries until the batch is acknowledged.
void JobLoad::produce(const TopicPartition& tp, Buffer batch, std::function<void()> done) {
  auto again = [this, tp, batch, done] {
    refresh();
    after(100ms, [this, tp, batch, done] { produce(tp, batch, done); });
  };
  const Topic* known = topic(tp.topic);
  const Partition* to = partition(tp);
  if (!to || to->leader == kNoBroker || known->id == deleted_id_) return again();
  wire::ProduceRequest request;
  request.acks = -1;
  request.timeout_ms = 2000;
  auto& data = request.topic_data.emplace_back();
  data.topic_id = known->id;
  data.partition_data.push_back({tp.partition, BufferChain{batch}});
  call<wire::ProduceResponse>(
      to->leader, Lane::append, std::move(request), 13, 3s, [again, done](Result<wire::ProduceResponse> r) {
        bool written = r && r->responses.size() == 1 && r->responses[0].partition_responses.size() == 1 &&
                       r->responses[0].partition_responses[0].error_code == 0;
        written ? done() : again();
      });
}

/// Whether the job's last committed checkpoint covers everything that was written to the input. Its status does not
/// tell that: a new host shows those of earlier ones while it reads them.
bool JobLoad::saved_all() {
  for (int i = 0; i < cluster_.brokers(); ++i) {
    const std::optional<Buffer> checkpoint = cluster_.up(i) ? cluster_.jobs(i)->last_checkpoint(job_) : std::nullopt;
    if (!checkpoint) continue;
    const std::vector<Offset> next = next_offsets(*checkpoint);
    return std::equal(next.begin(), next.end(), input_.begin(), input_.end(),
                      [](Offset offset, const Written& w) { return offset == w.end; });
  }
  return false;
}

void JobLoad::recreate_input() {
  holding_ = true;
  if (world_.run_until([&] { return held_ && saved_all(); }, kSaveTimeout)) return delete_input();
  holding_ = false;
  if (std::exchange(held_, false)) feed();
}

void JobLoad::delete_input() {
  deleted_id_ = topic(input_topic_)->id;
  wire::DeleteTopicsRequest request;
  request.topics.emplace_back().name = input_topic_;
  request.timeout_ms = 10000;
  call<wire::DeleteTopicsResponse>(any_broker(), Lane::controller, std::move(request), 6, kTopicTimeout,
                                   [this](Result<wire::DeleteTopicsResponse> r) {
                                     const auto code = r && r->responses.size() == 1
                                                           ? static_cast<Code>(r->responses[0].error_code)
                                                           : Code::request_timed_out;
                                     // The topic existed: an earlier request has deleted it.
                                     if (code == Code::none || code == Code::unknown_topic_or_partition)
                                       return create_input();
                                     after(300ms, [this] { delete_input(); });
                                   });
}

/// Repeats the request until the metadata has the new topic: a controller that was deposed may still know the old one.
void JobLoad::create_input() {
  const Topic* created = topic(input_topic_);
  if (created && created->id != deleted_id_ && created->partitions.size() == kInputPartitions) {
    for (Written& w : input_) w.end = 0;
    holding_ = held_ = false;
    return feed();
  }
  wire::CreateTopicsRequest request;
  auto& t = request.topics.emplace_back();
  t.name = input_topic_;
  t.num_partitions = kInputPartitions;
  t.replication_factor = -1;
  request.timeout_ms = 10000;
  call<wire::CreateTopicsResponse>(any_broker(), Lane::controller, std::move(request), 7, kTopicTimeout,
                                   [this](const Result<wire::CreateTopicsResponse>&) {
                                     refresh();
                                     after(300ms, [this] { create_input(); });
                                   });
}

std::vector<Buffer> JobLoad::read(const TopicPartition& tp) {
  std::vector<Buffer> out;
  for (int i = 0; i < cluster_.brokers(); ++i) {
    replication::Partition* p = cluster_.up(i) ? cluster_.node(i)->services().replicas.find(tp) : nullptr;
    if (!p || !p->leads()) continue;
    Offset next = p->log_start_offset();
    const Offset end = p->high_watermark();
    while (next < end && !world_.failed()) {
      bool done = false, is_deposed = false;
      p->read({.from = next, .up_to = end}, /*with_aborted=*/false, [&](Result<log::ReadResult> r) {
        done = true;
        is_deposed = !p->leads() && r.code() == ErrorCode::not_leader_or_follower;
        if (is_deposed) return;
        if (!r || r->next_offset <= next) return world_.fail("a read of " + tp.to_string() + " failed");
        next = r->next_offset;
        out.insert(out.end(), r->batches.begin(), r->batches.end());
      });
      if (!world_.run_until([&] { return done; }, 10s)) world_.fail("a read of " + tp.to_string() + " does not end");
      if (!is_deposed) continue;
      world_.run_for(1s);  // only the leader reads a tier
      return read(tp);
    }
    return out;
  }
  return out;
}

std::vector<std::string> JobLoad::output() {
  std::vector<std::string> rows;
  std::set<std::string> numbers;
  std::map<std::string, std::string> last;
  auto take = [&](const wire::RecordView& r) {
    if (!r.value) return void(last.erase(std::string(as_string(*r.key))));
    std::string value(as_string(*r.value));
    if (kind_.upsert) {
      last[std::string(as_string(*r.key))] = std::move(value);
      return;
    }
    for (const auto& h : r.headers()) {
      if (h.key == processor::kSequenceHeader && !numbers.emplace(as_string(*h.value)).second)
        world_.fail(fmt::format("row {} of the {} job was written twice", as_string(*h.value), kind_.name));
    }
    rows.push_back(std::move(value));
  };
  for (PartitionId p = 0; p < kOutputPartitions; ++p) {
    for (const Buffer& b : read({output_topic_, p})) {
      wire::BatchIterator batches(b.bytes());
      while (auto batch = batches.next()) {
        auto records = wire::RecordIterator::open(*batch);
        while (auto r = records->next()) take(*r);
      }
    }
  }
  for (auto& [key, value] : last) rows.push_back(std::move(value));
  if (kind_.reduce) rows = kind_.reduce(rows);
  std::sort(rows.begin(), rows.end());
  return rows;
}

void JobLoad::check() {
  JobInput input{.watermark = INT64_MAX};
  for (const Written& w : input_) {
    input.records.insert(input.records.end(), w.records.begin(), w.records.end());
    input.watermark = std::min(input.watermark, w.watermark);
  }
  std::vector<std::string> expected = kind_.rows(input);
  std::sort(expected.begin(), expected.end());
  std::vector<std::string> rows;
  const MonoTime until = world_.now() + kRowsTimeout;
  while (!world_.failed() && (rows = output()) != expected && world_.now() < until) world_.run_for(500ms);
  world_.run_for(2s);  // an extra row would appear now
  if (!world_.failed()) rows = output();
  if (world_.failed()) return;
  rows_ = rows.size();
  if (rows == expected) return;
  std::vector<std::string> missing, extra;
  std::set_difference(expected.begin(), expected.end(), rows.begin(), rows.end(), std::back_inserter(missing));
  std::set_difference(rows.begin(), rows.end(), expected.begin(), expected.end(), std::back_inserter(extra));
  std::string state;
  for (int i = 0; i < cluster_.brokers(); ++i)
    for (const service::JobView& job : cluster_.jobs(i)->view().jobs)
      if (job.name == job_)
        state = fmt::format("; {} is {} {}", job_, service::name_of(job.state), job.error.value_or(text_of(job.wait)));
  world_.fail(fmt::format(
      "the {} job wrote {} rows, and its input gives {}: {} are missing (first {}), {} are wrong (first {}){}",
      kind_.name, rows.size(), expected.size(), missing.size(), missing.empty() ? "none" : missing[0], extra.size(),
      extra.empty() ? "none" : extra[0], state));
}

}  // namespace weir::sim
