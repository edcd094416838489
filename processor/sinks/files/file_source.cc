#include "processor/sinks/files/file_source.h"

#include <algorithm>
#include <cstdlib>

#include "base/util/codec.h"
#include "processor/expr/evaluator.h"
#include "processor/expr/time_range.h"

namespace weir::processor {
namespace {

constexpr size_t kTimeRunsMax = 16'384, kFileBatchBytes = 1 << 20;
constexpr int64_t kUnknownTime = INT64_MIN;

std::string listing_of(const FileRows& rows, const EarliestTimes& earliest) {
  StateWriter out;
  out.count(rows.files.size());
  for (const ListedFile& file : rows.files) {
    out.string(file.path);
    out.u64(file.bytes);
    out.i64(file.modified);
    out.i64(file.end);
    out.count(file.hashes.size());
    for (const uint64_t hash : file.hashes) out.u64(hash);
  }
  out.i64(earliest.run_records);
  out.count(earliest.of_runs.size());
  for (const int64_t time : earliest.of_runs) out.i64(time);
  out.u8(static_cast<uint8_t>(CountingRules::current));
  return std::string(as_string(out.bytes()));
}

/// Notes the event times of decoded rows, whose records have these `offsets`.
void note_event_times(Evaluator& time, const TableReader& reader, const std::vector<Offset>& offsets,
                      EvalContext& context, EarliestTimes& out) {
  const Vector& times = time.eval({reader.columns()}, {nullptr, offsets.size()}, context);
  // The job will fail there, too, but may be told to skip the record.
  if (std::exchange(context.failed, false)) return out.add(offsets.back(), kUnknownTime);
  for (size_t row = 0; row < offsets.size(); ++row)
    if (!times.null[row]) out.add(offsets[row], times.ints[row]);
}

}  // namespace

void EarliestTimes::add(Offset record, int64_t time) {
  for (; static_cast<size_t>(record / run_records) >= kTimeRunsMax; run_records *= 2) {
    of_runs.resize(kTimeRunsMax, INT64_MAX);
    for (size_t run = 0; run < kTimeRunsMax / 2; ++run) of_runs[run] = std::min(of_runs[2 * run], of_runs[2 * run + 1]);
    of_runs.resize(kTimeRunsMax / 2);
  }
  of_runs.resize(static_cast<size_t>(record / run_records) + 1, INT64_MAX);
  of_runs.back() = std::min(of_runs.back(), time);
}

Result<TableCopy> survey_files(const InputPlan& input, const TimeZone* zone, const FileAccess& access,
                               const std::stop_token& stop) {
  FileRows rows(input.table, access, stop);
  TRY(rows.list());
  std::vector<int> wanted = input.columns;
  // Otherwise a title or a row of totals could pass for a row.
  if (const auto* csv = std::get_if<CsvFormat>(&input.table.format); csv && !csv->ignore_parse_errors)
    std::ranges::transform(input.table.value_fields(), std::back_inserter(wanted), &RecordField::number);
  std::optional<Evaluator> time;
  if (input.table.time) collect_columns(*time.emplace(input.table.time).expr(), wanted);
  TableReader reader(input.table, wanted);
  EvalContext context;
  context.zone = zone;
  EarliestTimes earliest;
  for (bool more = true; more; reader.clear(), context.arena.clear()) {
    std::vector<Offset> offsets;
    for (size_t bytes = 0; offsets.size() < kBatchRows && bytes < kFileBatchBytes;) {
      TRY_ASSIGN(const auto record, rows.next());
      if (more = record.has_value(); !more) break;
      TRY_ASSIGN(const bool is_row, rows.decode(reader, time ? context.arena.copy(*record) : *record, offsets.size()));
      if (is_row) offsets.push_back(rows.position() - 1);
      bytes += record->size();
    }
    if (time && !offsets.empty()) note_event_times(*time, reader, offsets, context, earliest);
  }
  std::vector<int64_t>& times = earliest.of_runs;
  for (size_t run = times.size(); run-- > 1;) times[run - 1] = std::min(times[run - 1], times[run]);
  return TableCopy{{}, rows.position(), listing_of(rows, earliest)};
}

FileBatches::FileBatches(const Table& table, const TableCopy& survey, const FileAccess& access,
                         const std::stop_token& stop)
    : rows_(table, access, stop), end_(survey.end) {
  StateReader in(as_bytes(survey.listing));
  rows_.files.resize(in.count(26));
  for (ListedFile& file : rows_.files) {
    file.path = in.string();
    file.bytes = in.u64();
    file.modified = in.i64();
    file.end = in.i64();
    file.hashes.resize(in.count(8));
    for (uint64_t& hash : file.hashes) hash = in.u64();
  }
  earliest_.run_records = std::abs(std::max(in.i64(), -INT64_MAX));
  earliest_.of_runs.resize(in.count(8));
  for (int64_t& time : earliest_.of_runs) time = in.i64();
  rows_.rules = in.at_end() ? CountingRules::v0_3 : static_cast<CountingRules>(in.u8());
  if (!in.ok() || earliest_.run_records <= 0 || rows_.rules > CountingRules::current) rows_.files.clear();
}

Result<Buffer> FileBatches::read(Offset from) {
  if (std::exchange(next_, kNoOffset) != from) TRY(rows_.seek(from));
  wire::RecordBatchBuilder batch({.base_offset = from});
  for (; from < end_ && batch.size_in_bytes() < kFileBatchBytes; ++from) {
    TRY_ASSIGN(const auto record, rows_.next());
    if (!record) return Error(ErrorCode::malformed, "checkpoint", "its list of files is incomplete; start a new job");
    const auto run = static_cast<size_t>(from / earliest_.run_records);
    const int64_t time = run < earliest_.of_runs.size() ? earliest_.of_runs[run] : kUnknownTime;
    batch.append(is_valid_time(time) ? time - 1 : kUnknownTime, std::nullopt, as_bytes(*record));
  }
  next_ = from;
  return batch.build();
}

}  // namespace weir::processor
