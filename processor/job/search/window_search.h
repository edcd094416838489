#pragma once
#include <map>
#include <memory>
#include <string>

#include "processor/job/search/topic_search.h"
#include "processor/plan/plan.h"

namespace weir::processor {

/// A window of a job's output.
struct SoughtWindow {
  std::string table;
  WallMillis start_ms = 0, end_ms = 0;  // instants
  /// Values of key columns of the table, as result_key_text() gives them; "NULL" for null. Without any, every key
  /// matches.
  std::map<std::string, std::string> key{};
  size_t limit = 100;    // Each list has at most this many records.
  std::string column{};  // If set, the result also has the records behind this column of the table.
  WallMillis job_created_ms = 0;
};

/// Finds the input records of a window by evaluating the job's own expressions once more. A record is late if the
/// watermark of its own partition had passed the window, so the log alone tells it from those that were counted
/// (watermark_replay.h), and the running job has to remember nothing. docs/monitor/dashboard.md lists the caveats.
///
/// The result has `counted` and `late`, each {"count","records":[{"partition","offset","event_time_ms","value"}]} with
/// the earliest records. With a column, `selected` has those of `counted` that are behind it (column_cause.h);
/// windows.openapi.yaml has the details. Errors: not_found for another table; invalid_argument for another key or
/// column; unsupported if the windows are not in event time.
Result<std::unique_ptr<TopicSearch>> search_window(std::shared_ptr<const CompiledJob> job, const SoughtWindow& window);

}  // namespace weir::processor
