#include "processor/job/values_source.h"

#include "base/cluster/node_clock.h"
#include "base/cluster/time_marks.h"
#include "base/wire/record_batch.h"
#include "processor/job/generated_records.h"
#include "processor/table/values.h"

namespace weir::processor {

namespace {

const Uuid kId = Uuid::from_random(1, 1);  // the same on every host

constexpr int64_t kGeneratedLingerMs = 20;  // records that come to exist within this time form one batch
constexpr int64_t kHostClocksDifferMs = 10'000;
/// Records that are less far ahead wait for their time. The next host could not tell from a checkpoint that they were.
constexpr int64_t kAheadWaitMsMax = 60'000;

}  // namespace

Buffer values_record() {
  wire::RecordBatchBuilder batch;
  batch.append(0, std::nullopt, as_bytes("{}"));
  return batch.build();
}

ValuesSource::ValuesSource(io::Runtime& runtime, Source& others, const CompiledJob& job, KnownId known_id)
    : copies(runtime, job), runtime_(runtime), others_(others), known_id_(std::move(known_id)), wait_timer_([this] {
        for (auto& fetch : std::exchange(waiting_, {})) fetch();
      }) {
  for (size_t i = 0; i < job.inputs.size(); ++i)
    if (const Table& table = job.inputs[i].table; table.generated)
      generated_.try_emplace(table.topic, Generated{i, &table});
}

void ValuesSource::describe_generated(Generated& topic, Described done) {
  WallMillis now = runtime_.lasting_now() + topic.shift_ms;
  if (topic.id.is_zero()) {
    if (known_id_) topic.id = known_id_(topic.input);
    // The runner takes the first answer for the most that earlier hosts can have read.
    if (topic.id.is_zero())
      topic.id = GeneratedRecords(*topic.table, now).id();
    else
      now += kHostClocksDifferMs;
  }
  const TopicBounds bounds{topic.id, {{.high_watermark = GeneratedRecords(*topic.table, topic.id).end_at(now)}}};
  later([done = std::move(done), bounds] { done(bounds); });
}

void ValuesSource::fetch_generated(Generated& topic, const Uuid& id, Offset from, size_t bytes_max, FetchDone done) {
  const GeneratedRecords records(*topic.table, id);
  // When the clock jumps, records go on at their rate: they neither wait for their time nor make up for years.
  const WallMillis wall = runtime_.lasting_now(), next_ms = records.time_of(from);
  if (next_ms > wall + topic.shift_ms + kAheadWaitMsMax ||
      (runtime_.clock().has_just_jumped() && lies_ahead(wall + topic.shift_ms, next_ms)))
    topic.shift_ms = next_ms - wall;
  const WallMillis now = wall + topic.shift_ms;
  const Offset end = records.end_at(now);
  if (from < end && next_ms + kGeneratedLingerMs <= now) {
    return later([=, done = std::move(done)] { done(Batches{{records.read(from, end, bytes_max)}, end, 0}); });
  }
  waiting_.emplace_back(
      [=, this, &topic, done = std::move(done)] { fetch_generated(topic, id, from, bytes_max, done); });
  if (!wait_timer_.armed()) runtime_.arm_in(wait_timer_, std::chrono::milliseconds(kGeneratedLingerMs));
}

void ValuesSource::later(std::function<void()> answer) { runtime_.post(lifetime_.guard(std::move(answer))); }

void ValuesSource::describe(const std::string& topic, int64_t timestamp_ms, Described done) {
  if (auto it = generated_.find(topic); it != generated_.end()) return describe_generated(it->second, std::move(done));
  if (copies.has(topic)) return copies.describe(topic, std::move(done));
  if (topic != kValuesTopic) return others_.describe(topic, timestamp_ms, std::move(done));
  later([done = std::move(done)] { done(TopicBounds{kId, {{.log_start_offset = 0, .high_watermark = 1}}}); });
}

void ValuesSource::look(const std::string& topic, Looked done) {
  if (auto it = generated_.find(topic); it != generated_.end())
    return later([done = std::move(done), id = it->second.id] { done(TopicShape{id, 1}); });
  if (copies.has(topic)) return later([done = std::move(done)] { done(TopicShape{{}, 1}); });
  if (topic != kValuesTopic) return others_.look(topic, std::move(done));
  later([done = std::move(done)] { done(TopicShape{kId, 1}); });
}

void ValuesSource::fetch(const std::string& topic, const Uuid& id, PartitionId partition, Offset from, size_t bytes_max,
                         FetchDone done) {
  if (auto it = generated_.find(topic); it != generated_.end())
    return fetch_generated(it->second, id, from, bytes_max, std::move(done));
  if (copies.has(topic)) return copies.fetch(topic, from, std::move(done));
  if (topic != kValuesTopic) return others_.fetch(topic, id, partition, from, bytes_max, std::move(done));
  if (from == 0) later([done = std::move(done)] { done(Batches{{values_record()}, 1, 0}); });
}

void ValuesSource::scan(const Scan& scan, const std::string& topic, const Uuid& id, PartitionId partition, Offset from,
                        size_t bytes_max, FetchDone done) {
  if (topic != kValuesTopic && !generated_.contains(topic) && !copies.has(topic))
    return others_.scan(scan, topic, id, partition, from, bytes_max, std::move(done));
  fetch(topic, id, partition, from, bytes_max, std::move(done));
}

void ValuesSource::close() {
  lifetime_.end();
  waiting_.clear();
  copies.close();
  others_.close();
}

}  // namespace weir::processor
