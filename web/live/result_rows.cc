#include "web/live/result_rows.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <tuple>

#include "base/text/json_writer.h"
#include "base/util/check.h"

namespace weir::web {
namespace {
constexpr size_t kDeltaBytesMax = 8 * 1024 * 1024;
constexpr size_t kSeriesBytes = 300;         // what a series takes besides its rows
constexpr int64_t kClocksDifferMs = 60'000;  // A window that begins later than this from now is in the future.

/// Start of the range: `range_ms` before the end of the newest window, without overflow for any event time.
int64_t range_start(int64_t newest_end_ms, int64_t range_ms) {
  return newest_end_ms < INT64_MIN + range_ms ? INT64_MIN : newest_end_ms - range_ms;
}

bool passes(const SeriesTable& table, const SubscriptionFilter& filter) {
  return (filter.job.empty() || filter.job == table.job) &&
         (!filter.outputs || filter.outputs->contains({table.job, table.topic}));
}
}  // namespace

std::shared_ptr<const JobOutputs> readable_outputs(const JobsView& jobs, Sight& sight) {
  auto out = std::make_shared<JobOutputs>();
  for (const JobView& job : jobs.jobs)
    for (const std::string& topic : job.output_topics)
      if (sight.sees_rows(job.scope(), topic)) out->emplace(job.name, topic);
  return out;
}

ResultRows::ResultRows(uint64_t first_seq, size_t rows_per_key_max, size_t bytes_max, size_t deltas_max,
                       std::function<WallMillis()> clock)
    : seq_(first_seq),
      oldest_resume_(first_seq),
      rows_per_key_max_(rows_per_key_max),
      bytes_max_(bytes_max),
      deltas_max_(deltas_max),
      clock_(std::move(clock)) {}

ResultRows::Table* ResultRows::find(const std::string& job, const std::string& table) {
  for (auto& [index, candidate] : tables_) {
    if (candidate.schema.job == job && candidate.schema.table == table) return &candidate;
  }
  return nullptr;
}

void ResultRows::table(SeriesTable schema) {
  Table* table = find(schema.job, schema.table);
  if (table) {
    const auto parts = [](const SeriesTable& t) { return std::tie(t.topic, t.keys, t.metrics); };
    if (parts(table->schema) == parts(schema)) return;
    tables_.erase(table->index);  // the old rows no longer fit
  }
  const int64_t index = next_table_++;
  table = &tables_[index];
  table->index = index;
  table->schema = std::move(schema);
  change(
      {table->index, table->schema.job, std::make_shared<const std::string>(table_json(*table)), Change::Kind::table});
}

void ResultRows::rows(std::vector<SeriesRow> rows) {
  for (auto& row : rows) {
    Table* table = find(row.job, row.table);
    if (!table || row.keys.size() != table->schema.keys.size() || row.metrics.size() != table->schema.metrics.size()) {
      ++rows_rejected_;
      continue;
    }
    put(*table, std::move(row));
  }
  evict();
}

void ResultRows::put(Table& table, SeriesRow in) {
  auto& series = table.series[in.keys];
  if (series.rows.empty()) {
    series.keys = in.keys;
    table.bytes += kSeriesBytes;
  }
  Row row{in.window_start_ms, in.window_end_ms, next_order_++, {}, std::move(in.exact)};
  row.metrics.reserve(in.metrics.size());
  for (const auto& metric : in.metrics)
    row.metrics.push_back(metric.value_or(std::numeric_limits<double>::quiet_NaN()));
  change({table.index, table.schema.job, std::make_shared<const std::string>(row_json(table, series, row)),
          Change::Kind::row});

  auto before = [](const Row& a, const Row& b) {
    return std::tie(a.end_ms, a.start_ms) < std::tie(b.end_ms, b.start_ms);
  };
  auto at = std::lower_bound(series.rows.begin(), series.rows.end(), row, before);
  if (at != series.rows.end() && at->end_ms == row.end_ms && at->start_ms == row.start_ms) {
    row.order = at->order;
    *at = std::move(row);
    return;
  }
  table.arrivals.push_back({std::move(in.keys), row.order});
  series.rows.insert(at, std::move(row));
  table.bytes += row_bytes(table, series.keys);
  ++table.row_count;
  if (series.rows.size() > rows_per_key_max_) {  // several go at once, as the others have to move
    const size_t n = 1 + rows_per_key_max_ / 16;
    series.rows.erase(series.rows.begin(), series.rows.begin() + static_cast<ptrdiff_t>(n));
    table.bytes -= n * row_bytes(table, series.keys);
    table.row_count -= n;
    tidy_arrivals(table);
  }
}

size_t ResultRows::bytes() const {
  size_t sum = 0;
  for (const auto& [index, table] : tables_) sum += table.bytes;
  return sum;
}

void ResultRows::evict() {
  constexpr size_t kBytesAtOnce = 16 << 10;  // Finding the largest job looks at all tables.
  for (size_t used = bytes(); used > bytes_max_; used = bytes()) {
    Table& table = largest_table();
    const size_t goal = table.bytes - std::min({table.bytes, used - bytes_max_, kBytesAtOnce});
    while (table.bytes > goal) drop_first_arrival(table);
  }
}

/// The largest table of the job that takes the most memory. Precondition: there is a table.
ResultRows::Table& ResultRows::largest_table() {
  std::map<std::string_view, size_t> job_bytes;
  for (const auto& [index, table] : tables_) job_bytes[table.schema.job] += table.bytes;
  const auto size = [&](const auto& entry) {
    return std::pair(job_bytes[entry.second.schema.job], entry.second.bytes);
  };
  return std::ranges::max_element(tables_, {}, size)->second;
}

void ResultRows::drop_first_arrival(Table& table) {
  const Arrival first = std::move(table.arrivals.front());
  table.arrivals.pop_front();
  const auto series = table.series.find(first.keys);
  if (series == table.series.end()) return;
  std::vector<Row>& rows = series->second.rows;
  const auto row = std::ranges::find(rows, first.order, &Row::order);
  if (row == rows.end()) return;  // already removed by the limit per key
  rows.erase(row);
  table.bytes -= row_bytes(table, first.keys);
  --table.row_count;
  if (!rows.empty()) return;
  table.series.erase(series);
  table.bytes -= kSeriesBytes;
}

/// From time to time, removes arrivals whose row is gone, so that the list stays as bounded as the rows are.
void ResultRows::tidy_arrivals(Table& table) {
  if (table.arrivals.size() < 2 * table.row_count + 1024) return;
  std::erase_if(table.arrivals, [&](const Arrival& arrival) {
    const auto series = table.series.find(arrival.keys);
    return series == table.series.end() || std::ranges::count(series->second.rows, arrival.order, &Row::order) == 0;
  });
}

/// The latest start of the windows that count as present or past.
int64_t ResultRows::present_until(const Table& table) const {
  const int64_t until_ms = clock_() + kClocksDifferMs;
  const auto has_some = [&](const auto& series) { return !rows_until(series.second, until_ms).empty(); };
  return std::ranges::any_of(table.series, has_some) ? until_ms : INT64_MAX;
}

std::span<const ResultRows::Row> ResultRows::rows_until(const Series& series, int64_t start_ms) {
  std::span<const Row> rows = series.rows;
  while (!rows.empty() && rows.back().start_ms > start_ms) rows = rows.first(rows.size() - 1);
  return rows;
}

void ResultRows::drop(const std::string& job) {
  bool any = false;
  for (auto it = tables_.begin(); it != tables_.end();) {
    if (it->second.schema.job != job) {
      ++it;
      continue;
    }
    it = tables_.erase(it);
    any = true;
  }
  if (!any) return;
  JsonWriter w;
  w.value(job);
  change({0, job, std::make_shared<const std::string>(w.take()), Change::Kind::drop});
}

void ResultRows::mark_gap() { gap_ = true; }

void ResultRows::change(Change c) { open_.push_back(std::move(c)); }

bool ResultRows::seal() {
  if (open_.empty() && !gap_) return false;
  Delta delta{++seq_, std::move(open_), 0};
  open_.clear();
  for (const auto& c : delta.changes) delta.bytes += c.json->size() + c.job.size() + 96;
  delta_bytes_ += delta.bytes;
  deltas_.push_back(std::move(delta));
  while (!deltas_.empty() && (gap_ || deltas_.size() > deltas_max_ || delta_bytes_ > kDeltaBytesMax)) {
    delta_bytes_ -= deltas_.front().bytes;
    oldest_resume_ = deltas_.front().seq;
    deltas_.pop_front();
  }
  gap_ = false;
  return true;
}

size_t ResultRows::row_bytes(const Table& table, const std::vector<std::string>& keys) {
  size_t bytes = sizeof(Row) + sizeof(Arrival) + table.schema.metrics.size() * sizeof(double) + 64;
  for (const auto& key : keys) bytes += key.size() + sizeof(std::string);
  return bytes;
}

std::string ResultRows::table_json(const Table& table) {
  JsonWriter w;
  w.begin_object().field("t", table.index).field("job", table.schema.job).field("table", table.schema.table);
  w.field("topic", table.schema.topic).field("keys", table.schema.keys).field("metrics", table.schema.metrics);
  return w.end_object().take();
}

// [table, [key, …], window start, window end, [metric, …]]
std::string ResultRows::row_json(const Table& table, const Series& series, const Row& row) {
  JsonWriter w;
  w.begin_array().value(table.index).value(series.keys).value(row.start_ms).value(row.end_ms).begin_array();
  for (size_t m = 0; m < row.metrics.size(); ++m) write_metric(w, row, m);
  return w.end_array().end_array().take();
}

void ResultRows::write_metric(JsonWriter& w, const Row& row, size_t metric) {
  auto exact = std::find_if(row.exact.begin(), row.exact.end(), [&](const auto& e) { return e.first == metric; });
  if (exact != row.exact.end())
    w.raw(exact->second);
  else
    w.value(row.metrics[metric]);
}

void ResultRows::write_content(JsonWriter& w, const SubscriptionFilter& filter) const {
  w.key("tables").begin_array();
  for (const auto& [index, table] : tables_) {
    if (passes(table.schema, filter)) w.raw(table_json(table));
  }
  w.end_array().key("rows").begin_array();
  for (const auto& [index, table] : tables_) {
    if (!passes(table.schema, filter)) continue;
    const int64_t until_ms = filter.range_ms ? present_until(table) : INT64_MAX;
    int64_t newest_end_ms = INT64_MIN;
    for (const auto& [keys, series] : table.series)
      if (const auto rows = rows_until(series, until_ms); !rows.empty())
        newest_end_ms = std::max(newest_end_ms, rows.back().end_ms);
    const int64_t from = filter.range_ms ? range_start(newest_end_ms, *filter.range_ms) : INT64_MIN;
    for (const auto& [keys, series] : table.series) {
      for (const auto& row : rows_until(series, until_ms)) {
        if (row.end_ms > from) w.raw(row_json(table, series, row));
      }
    }
  }
  w.end_array();
}

std::string ResultRows::snapshot(int64_t id, const SubscriptionFilter& filter, const std::string& epoch,
                                 bool gap) const {
  JsonWriter w;
  w.begin_object()
      .field("op", "snapshot")
      .field("id", id)
      .field("channel", "series")
      .field("epoch", epoch)
      .field("seq", seq_);
  if (gap) w.field("gap", true);
  write_content(w, filter);
  return w.end_object().take();
}

bool ResultRows::shows(const Change& change, const SubscriptionFilter& filter) const {
  if (!filter.job.empty() && filter.job != change.job) return false;
  if (!filter.outputs) return true;
  if (change.kind == Change::Kind::drop)
    return std::ranges::count(*filter.outputs, change.job, &JobOutputs::value_type::first) > 0;
  const auto table = tables_.find(change.table);
  return table != tables_.end() && passes(table->second.schema, filter);
}

std::string ResultRows::delta(int64_t id, uint64_t from_seq, const SubscriptionFilter& filter,
                              std::optional<uint64_t> prev) const {
  CHECK(can_resume(from_seq), "delta outside of the kept window");
  JsonWriter w;
  w.begin_object().field("op", "delta").field("id", id).field("prev", prev.value_or(from_seq)).field("seq", seq_);
  bool any = false;
  // In the order in which they happened: "changes" holds tables as objects, rows as arrays, dropped jobs as strings.
  w.key("changes").begin_array();
  for (const auto& delta : deltas_) {
    if (delta.seq <= from_seq) continue;
    for (const auto& c : delta.changes) {
      if (!shows(c, filter)) continue;
      w.raw(*c.json);
      any = true;
    }
  }
  w.end_array().end_object();
  return any ? w.take() : std::string();
}

std::string ResultRows::document(const SubscriptionFilter& filter) const {
  JsonWriter w;
  w.begin_object();
  write_content(w, filter);
  return w.end_object().take();
}

std::string ResultRows::dashboard(std::string_view alerts, const SubscriptionFilter& filter) const {
  constexpr size_t kTrendValues = 10;
  auto name_of = [](const Table& table, const Series& series, size_t metric) {
    std::string name = table.schema.table;
    for (const auto& key : series.keys) name += "." + key;
    return name + "." + table.schema.metrics[metric];
  };
  auto each = [&](auto&& visit) {
    for (const auto& [index, table] : tables_) {
      if (!passes(table.schema, filter)) continue;
      const int64_t until_ms = present_until(table);
      for (const auto& [keys, series] : table.series) {
        const std::span<const Row> rows = rows_until(series, until_ms);
        for (size_t m = 0; m < table.schema.metrics.size(); ++m) {
          if (!rows.empty()) visit(name_of(table, series, m), rows, m);
        }
      }
    }
  };
  JsonWriter w;
  w.begin_object().key("current_metrics").begin_object();
  each([&](const std::string& name, std::span<const Row> rows, size_t m) {
    w.key(name);
    write_metric(w, rows.back(), m);
  });
  w.end_object().key("trends").begin_object();
  each([&](const std::string& name, std::span<const Row> rows, size_t m) {
    w.key(name).begin_array();
    for (const Row& row : rows.last(std::min(rows.size(), kTrendValues))) {
      w.begin_object().field("timestamp", row.end_ms).key("value");
      write_metric(w, row, m);
      w.end_object();
    }
    w.end_array();
  });
  return w.end_object().key("alerts").raw(alerts).end_object().take();
}

}  // namespace weir::web
