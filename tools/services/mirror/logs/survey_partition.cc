#include "tools/services/mirror/logs/survey_partition.h"

#include <algorithm>

namespace weir::mirror {
namespace {

int64_t bytes_alone(const wire::RecordView& record, wire::Compression codec) {
  wire::RecordBatchBuilder builder({.compression = codec});
  builder.append(record.timestamp, record.key, record.value, record.headers());
  return static_cast<int64_t>(builder.build().size());
}

void add_to_survey(const wire::RecordView& record, wire::Compression codec, const SizeLimit& limit,
                   RecordSurvey& survey) {
  const auto bytes = static_cast<int64_t>(encoded_bytes(record));
  ++survey.records;
  survey.bytes += bytes;
  survey.keyless |= !record.key;
  if (record.timestamp != -1) {
    survey.oldest = std::min(survey.oldest, record.timestamp);
    survey.newest = std::max(survey.newest, record.timestamp);
  }
  constexpr int64_t kFrameBytes = 200;  // compressing random bytes adds a frame and a small share
  if (bytes + bytes / 4 + kFrameBytes <= limit.bytes) return;
  const int64_t needed = std::max(bytes_alone(record, codec), limit.codec ? bytes_alone(record, *limit.codec) : 0);
  if (needed > limit.bytes) survey.oversized_bytes = std::max(survey.oversized_bytes, needed);
}

}  // namespace

size_t encoded_bytes(const wire::RecordView& record) {
  return 36 + (record.key ? record.key->size() : 0) + (record.value ? record.value->size() : 0) +
         record.header_bytes.size();
}

Result<RecordSurvey> survey_records(SideLog& log, RecordSurvey survey, Offset end, const SizeLimit& limit) {
  const Offset from = survey.end;
  for (LogCursor cursor(log, from, end);;) {
    TRY(cursor.next_batch());
    const Offset expected = std::max(survey.end, cursor.log_start());
    if (cursor.done()) {
      survey.cleaned |= expected < end;
      survey.end = std::max(from, end);
      return survey;
    }
    const wire::RecordBatchView& batch = cursor.batch();
    survey.cleaned |= batch.base_offset() > expected || batch.records_count() <= batch.last_offset_delta();
    survey.end = batch.end_offset();
    if (batch.is_control() || batch.records_count() == 0 || cursor.fate() == Fate::aborted) continue;
    survey.undecided |= cursor.fate() == Fate::undecided;
    TRY_ASSIGN(auto records, wire::RecordIterator::open(batch));
    while (const auto record = records.next())
      if (record->offset >= from && record->offset < end) add_to_survey(*record, batch.compression(), limit, survey);
    if (!records.status()) return records.status().error();
  }
}

}  // namespace weir::mirror
