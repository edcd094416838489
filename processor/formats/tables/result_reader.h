#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/wire/record_batch.h"
#include "processor/expr/vector.h"
#include "processor/plan/output_shape.h"

namespace weir::processor {

class TableReader;
class TableWriter;

/// A row of a job's result, as its OutputShape describes it.
struct ResultRow {
  WallMillis start_ms = 0, end_ms = 0;             // instants
  std::vector<std::optional<std::string>> keys{};  // see result_key_text()
  std::vector<std::optional<double>> numbers{};    // none for NULL, NaN and infinity
  /// The digits of the numbers that are too large for a double to hold, by index in `numbers`.
  std::vector<std::pair<uint32_t, std::string>> exact{};
  bool deleted = false;  // the row of this window and these keys is taken back; it has no numbers

  /// The window of the same keys before this one ends at this time, at the latest.
  WallMillis previous_end_ms = 0;
  WallMillis written_ms = 0;
  std::string writer{};  // the id of the job that wrote it; empty: some other producer
};

/// A key as labels and charts have it: as in the table's JSON, without quotes. None for NULL.
std::optional<std::string> result_key_text(const Table& table, size_t column, const Vector& values, size_t row);

/// Reads the topic of a job's output back, with the job's own formats. Not thread-safe.
///
/// The topic may also hold the rows of other jobs, such as the one that this job has replaced. Those are read only if
/// this job would have written the same bytes for them. Otherwise they have other columns, and mean something else. In
/// JSON, they may lack numbers that this job has added.
class ResultReader {
 public:
  /// The registries of the output must be connected, and must not register schemas. Then read() may throw
  /// OutsideUnavailable.
  ResultReader(const CompiledJob& job, size_t output, std::string job_id);
  ~ResultReader();

  /// Null if the record holds no row of this result. The row is valid until the next call.
  const ResultRow* read(const wire::RecordView& record);
  /// Whether the last record gave no row although the job itself wrote it.
  bool has_failed() const { return failed_; }
  const OutputShape& shape() const { return shape_; }

 private:
  std::optional<int64_t> read_headers(const wire::RecordView& record);
  bool decode(const wire::RecordView& record);
  bool is_written_alike(const wire::RecordView& record);
  void drop_newer_numbers(std::string& row, std::string_view other) const;
  std::optional<int64_t> local_time_in(std::optional<size_t> column) const;
  bool find_window(std::optional<int64_t> told_end);
  int64_t start_before(int64_t local_end) const;
  void take_numbers();

  const Table table_;
  const OutputShape shape_;
  const std::shared_ptr<const TimeZone> zone_;
  const std::string job_id_;
  std::unique_ptr<TableReader> reader_;
  std::unique_ptr<TableWriter> writer_;
  std::optional<bool> writer_is_open_;
  ResultRow row_;
  bool failed_ = false;
};

}  // namespace weir::processor
