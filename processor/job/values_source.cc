#include "processor/job/values_source.h"

#include "base/wire/record_batch.h"
#include "processor/plan/values.h"

namespace weir::processor {

namespace {

const Uuid kId = Uuid::from_random(1, 1);  // the same on every host

}  // namespace

Buffer values_record() {
  wire::RecordBatchBuilder batch;
  batch.append(0, std::nullopt, as_bytes("{}"));
  return batch.build();
}

void ValuesSource::later(std::function<void()> answer) {
  runtime_.post([alive = alive_, answer = std::move(answer)] {
    if (*alive) answer();
  });
}

void ValuesSource::describe(const std::string& topic, int64_t timestamp_ms, Described done) {
  if (topic != kValuesTopic) return others_.describe(topic, timestamp_ms, std::move(done));
  later([done = std::move(done)] { done(TopicBounds{kId, {{.log_start_offset = 0, .high_watermark = 1}}}); });
}

void ValuesSource::look(const std::string& topic, Looked done) {
  if (topic != kValuesTopic) return others_.look(topic, std::move(done));
  later([done = std::move(done)] { done(TopicShape{kId, 1}); });
}

void ValuesSource::fetch(const std::string& topic, const Uuid& id, PartitionId partition, Offset from, size_t bytes_max,
                         FetchDone done) {
  if (topic != kValuesTopic) return others_.fetch(topic, id, partition, from, bytes_max, std::move(done));
  if (from == 0) later([done = std::move(done)] { done(Batches{{values_record()}, 1, 0}); });
}

void ValuesSource::scan(const Scan& scan, const std::string& topic, const Uuid& id, PartitionId partition, Offset from,
                        size_t bytes_max, FetchDone done) {
  if (topic != kValuesTopic) return others_.scan(scan, topic, id, partition, from, bytes_max, std::move(done));
  fetch(topic, id, partition, from, bytes_max, std::move(done));
}

void ValuesSource::close() {
  *alive_ = false;
  others_.close();
}

}  // namespace weir::processor
