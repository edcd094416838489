#pragma once
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/text/json_writer.h"
#include "base/util/clock.h"
#include "base/views/sight.h"
#include "web/live/channel.h"
#include "web/live/views.h"

namespace weir::web {

/// The outputs whose rows the user may read.
std::shared_ptr<const JobOutputs> readable_outputs(const JobsView& jobs, Sight& sight);

/// The result rows of jobs, kept for the charts of pages that open later, and the "series" channel for them. Bounded in
/// rows per key and in bytes: the job that takes the most memory loses the rows that arrived first. Lives on the web
/// thread.
///
/// Windows that begin in the future come from a wrong clock. They are left out of ranges and of the newest values,
/// unless a table has no others.
class ResultRows {
 public:
  ResultRows(uint64_t first_seq, size_t rows_per_key_max, size_t bytes_max, size_t deltas_max,
             std::function<WallMillis()> clock = wall_clock_ms);

  void table(SeriesTable table);
  /// Rows of a table that was never announced, or with another number of columns, are counted and ignored.
  void rows(std::vector<SeriesRow> rows);
  void drop(const std::string& job);
  /// Called when the inbox has dropped rows: every client then gets a snapshot with `gap`.
  void mark_gap();
  /// Turns everything since the last call into one delta. Returns whether there was anything.
  bool seal();

  uint64_t seq() const { return seq_; }
  bool can_resume(uint64_t from_seq) const { return from_seq <= seq_ && from_seq >= oldest_resume_; }
  std::string snapshot(int64_t id, const SubscriptionFilter& filter, const std::string& epoch, bool gap) const;
  /// `prev` is the last number that the client got, if the filter has left nothing between that and `from_seq`.
  std::string delta(int64_t id, uint64_t from_seq, const SubscriptionFilter& filter,
                    std::optional<uint64_t> prev = {}) const;
  /// The same rows without the WebSocket's envelope, for GET /v1/series.
  std::string document(const SubscriptionFilter& filter) const;
  /// GET /v1/dashboard: the newest value of each metric, its last ten values, and `alerts`, a JSON array.
  std::string dashboard(std::string_view alerts, const SubscriptionFilter& filter = {}) const;

  size_t bytes() const;
  uint64_t rows_rejected() const { return rows_rejected_; }

 private:
  struct Row {
    int64_t start_ms, end_ms;
    uint64_t order;                                       // order of arrival
    std::vector<double> metrics;                          // NaN: unknown
    std::vector<std::pair<uint32_t, std::string>> exact;  // SeriesRow::exact
  };
  struct Series {
    std::vector<std::string> keys;
    std::vector<Row> rows;  // by (end, start)
  };
  struct Arrival {  // to find the row that arrived first
    std::vector<std::string> keys;
    uint64_t order;
  };
  struct Table {
    int64_t index = 0;  // its number on the wire
    SeriesTable schema;
    std::map<std::vector<std::string>, Series> series;
    std::deque<Arrival> arrivals;
    size_t bytes = 0, row_count = 0;
  };
  struct Change {
    int64_t table;
    std::string job;
    std::shared_ptr<const std::string> json;
    enum class Kind : uint8_t { table, row, drop } kind;
  };
  struct Delta {
    uint64_t seq;
    std::vector<Change> changes;
    size_t bytes;
  };

  Table* find(const std::string& job, const std::string& table);
  void put(Table& table, SeriesRow row);
  void evict();
  Table& largest_table();
  static void drop_first_arrival(Table& table);
  static void tidy_arrivals(Table& table);
  int64_t present_until(const Table& table) const;
  void change(Change change);
  bool shows(const Change& change, const SubscriptionFilter& filter) const;
  static size_t row_bytes(const Table& table, const std::vector<std::string>& keys);
  static std::span<const Row> rows_until(const Series& series, int64_t start_ms);
  static std::string table_json(const Table& table);
  static void write_metric(JsonWriter& w, const Row& row, size_t metric);
  static std::string row_json(const Table& table, const Series& series, const Row& row);
  void write_content(JsonWriter& w, const SubscriptionFilter& filter) const;

  uint64_t seq_, oldest_resume_;
  size_t rows_per_key_max_, bytes_max_, deltas_max_;
  int64_t next_table_ = 1;
  uint64_t next_order_ = 1;
  std::function<WallMillis()> clock_;
  size_t delta_bytes_ = 0;
  uint64_t rows_rejected_ = 0;
  std::map<int64_t, Table> tables_;
  std::vector<Change> open_;
  bool gap_ = false;
  std::deque<Delta> deltas_;
};

}  // namespace weir::web
