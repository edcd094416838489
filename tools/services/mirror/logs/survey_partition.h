#pragma once
#include <cstdint>
#include <optional>

#include "tools/services/mirror/logs/log_cursor.h"

namespace weir::mirror {

/// What decides whether the source takes a partition's records. It covers those that are or may be committed.
struct RecordSurvey {
  Offset end = 0;  // The offsets below this one have been read.
  int64_t records = 0, bytes = 0;
  WallMillis oldest = INT64_MAX, newest = INT64_MIN;  // Only records with a timestamp count.
  int64_t oversized_bytes = 0;  // the largest batch of one record that exceeds the limit; 0 if none does
  bool keyless = false;         // a record has no key
  bool undecided = false;       // a transaction is open
  bool cleaned = false;         // records were removed from the middle of the log
};

/// How the source measures a batch.
struct SizeLimit {
  int64_t bytes = INT64_MAX;
  std::optional<wire::Compression> codec{};  // set if it compresses the batch again
};

/// An upper bound for the size of a record in a batch.
size_t encoded_bytes(const wire::RecordView& record);

/// Adds the records from `survey.end` to `end`.
Result<RecordSurvey> survey_records(SideLog& log, RecordSurvey survey, Offset end, const SizeLimit& limit);

}  // namespace weir::mirror
