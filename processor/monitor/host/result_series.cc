#include "processor/monitor/host/result_series.h"

#include <simdjson.h>
#include <xxhash.h>

#include <algorithm>
#include <optional>

#include "processor/monitor/series/metric_record.h"

namespace weir::processor::monitor {
namespace {

using processor::SeriesStore;
using simdjson::dom::element;

/// A job with a row per user is no metric, and must leave room for those that are.
constexpr size_t kColumnSeriesMax = 10'000;

bool has(const std::vector<std::string>& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

/// Adds what tells this value from others. The text of numbers would cost more than the rest of the row.
void add_identity(std::string& out, const element& value) {
  out += static_cast<char>(value.type());
  uint64_t bits = 0;
  if (std::string_view text; !value.get(text)) {
    bits = text.size();
    out += text;
  } else if (int64_t integer; !value.get(integer)) {
    bits = static_cast<uint64_t>(integer);
  } else {
    out += simdjson::minify(value);
  }
  out.append(reinterpret_cast<const char*>(&bits), sizeof bits);
}

processor::Labels labels_of(const std::vector<std::string>& keys, std::string_view row) {
  using processor::JsonField;
  processor::Labels labels;
  const auto fields = processor::parse_flat_json(row);
  if (!fields) return labels;
  for (const JsonField& f : *fields)
    if (f.kind != JsonField::Kind::null && has(keys, f.name)) labels.push_back({f.name, f.text});
  return labels;
}

}  // namespace

std::vector<ResultTable> ResultTable::of(const processor::CompiledJob& job) {
  std::vector<ResultTable> out;
  for (size_t o : host::series_outputs(job)) {
    const processor::Table& table = job.outputs[o].table;
    out.push_back({table.name, table.topic, host::output_columns(job, o)});
  }
  return out;
}

bool ResultTable::skip_if_too_old(SeriesStore& store, const wire::RecordBatchView& batch) const {
  // Jobs do not compress, and decompressing twice would cost more than this saves.
  if (!columns.by_window_end || batch.compression() != wire::Compression::none) return false;
  auto too_old = [&](const std::optional<wire::RecordView>& row) {
    if (!row || !row->value) return false;
    const auto fields = processor::parse_flat_json(as_string(*row->value));
    return fields && store.is_too_old(columns.window_of(*fields, row->timestamp).end_ms);
  };
  auto rows = wire::RecordIterator::open(batch);
  if (!rows || !too_old(rows->next())) return false;
  rows->skip(std::max(batch.records_count(), 2) - 2);
  if (batch.records_count() > 1 && !too_old(rows->next())) return false;
  store.count_too_old(static_cast<uint64_t>(batch.records_count()) * columns.metrics.size());
  return true;
}

std::optional<WallMillis> ResultTable::add(SeriesStore& store, std::string_view row, WallMillis written_ms) const {
  static thread_local simdjson::dom::parser parser;
  static thread_local std::string identity;
  simdjson::dom::object fields;
  if (parser.parse(row.data(), row.size()).get(fields)) return std::nullopt;
  identity = name;
  std::string_view start, end;
  for (auto [field, value] : fields) {
    if (has(columns.keys, field)) {
      add_identity(identity, value);
    } else if (std::string_view text; !value.get(text)) {
      if (field == columns.window_start) start = text;
      if (field == columns.window_end) end = text;
    }
  }
  const int64_t end_ms = columns.window_of(start, end, written_ms).end_ms;
  const XXH128_hash_t hash = XXH3_128bits(identity.data(), identity.size());
  std::optional<processor::Labels> keys;
  for (auto [field, value] : fields) {
    double number = 0;
    if (value.get(number) || !has(columns.metrics, field)) continue;
    const processor::Sample sample{end_ms, number};
    const SeriesStore::Alias alias{hash.high64, XXH3_64bits_withSeed(field.data(), field.size(), hash.low64)};
    if (store.refuse(sample) || store.append(alias, sample)) continue;
    if (!keys) keys = labels_of(columns.keys, row);
    processor::Labels labels = *keys;
    labels.push_back({processor::kMetricName, name + "_" + std::string(field)});
    processor::normalize(labels);
    store.remember(alias, labels, store.append(labels, sample, kColumnSeriesMax));
  }
  return end_ms;
}

}  // namespace weir::processor::monitor
