#include "processor/formats/tables/result_reader.h"

#include <algorithm>
#include <cmath>

#include "processor/expr/decimal.h"
#include "processor/expr/fine_time.h"
#include "processor/expr/text.h"
#include "processor/expr/time_range.h"
#include "processor/formats/json/json_writer.h"
#include "processor/formats/tables/table_reader.h"
#include "processor/formats/tables/table_writer.h"
#include "processor/sink.h"

namespace weir::processor {
namespace {

/// Resets the options that are meant for the records of other producers, and would skip or change the job's own.
void read_as_written(Format& format) {
  if (auto* json = std::get_if<JsonFormat>(&format)) {
    json->ignore_parse_errors = json->fail_on_missing_field = false;
    json->databases = json->tables = std::nullopt;
  } else if (auto* csv = std::get_if<CsvFormat>(&format)) {
    csv->ignore_parse_errors = csv->allow_comments = csv->trim_spaces = csv->header = false;
    csv->no_header = true;
    csv->empty_is_null = !csv->null_literal;
  } else if (auto* avro = std::get_if<AvroFormat>(&format)) {
    avro->refuses_prefix = false;
  } else if (auto* protobuf = std::get_if<ProtobufFormat>(&format)) {
    protobuf->ignore_parse_errors = protobuf->read_default_values = false;
  }
}

Table table_as_written(Table table) {
  read_as_written(table.format);
  if (table.key_format) read_as_written(*table.key_format);
  return table;
}

void add_field_numbers(const TableColumn& column, std::vector<int>& out) {
  for (const TableColumn& field : column.fields) {
    out.push_back(field.number);
    add_field_numbers(field, out);
  }
}

/// A decoder gives the fields of a ROW as columns of their own, and an encoder expects them inside the ROW.
void link_row_fields(const TableColumn& column, size_t number, const std::vector<const Vector*>& values) {
  for (const TableColumn& field : column.fields) {
    const auto inner = static_cast<size_t>(field.number);
    const_cast<Vector*>(values[number])->fields.push_back(values[inner]);
    link_row_fields(field, inner, values);
  }
}

}  // namespace

std::optional<std::string> result_key_text(const Table& table, size_t column, const Vector& values, size_t row) {
  if (values.null[row] != 0) return std::nullopt;
  if (values.type.is_text()) return std::string(values.strings[row]);
  const auto* own = std::get_if<JsonFormat>(&table.format);
  const JsonFormat json = own != nullptr ? *own : JsonFormat{.plain_decimals = true};
  std::string text;
  JsonWriter(json, {{"", &table.columns[column], 0}}).append(text, {&values}, row);
  constexpr size_t kNameBytes = std::string_view(R"({"":)").size();
  const size_t quotes = text[kNameBytes] == '"' ? 1 : 0;
  return text.substr(kNameBytes + quotes, text.size() - kNameBytes - 2 * quotes - 1);
}

ResultReader::ResultReader(const CompiledJob& job, size_t output, std::string job_id)
    : table_(table_as_written(job.outputs[output].table)),
      shape_(shape_of(job, output)),
      zone_(job.zone),
      job_id_(std::move(job_id)) {
  std::vector<int> all;
  for (size_t c = 0; c < table_.columns.size(); ++c) {
    all.push_back(static_cast<int>(c));
    add_field_numbers(table_.columns[c], all);
  }
  reader_ = std::make_unique<TableReader>(table_, all);
  for (size_t c = 0; c < table_.columns.size(); ++c) link_row_fields(table_.columns[c], c, reader_->columns());
  row_.keys.resize(shape_.keys.size());
  row_.numbers.resize(shape_.numbers.size());
}

ResultReader::~ResultReader() = default;

const ResultRow* ResultReader::read(const wire::RecordView& record) {
  const std::optional<int64_t> told_end = read_headers(record);
  const bool decoded = decode(record);
  const bool of_a_job = !row_.writer.empty();
  failed_ = !decoded && record.value && of_a_job && row_.writer == job_id_;
  if (!decoded || (of_a_job && row_.writer != job_id_ && !is_written_alike(record))) return nullptr;
  row_.written_ms = record.timestamp;
  if (!find_window(told_end)) return nullptr;
  for (size_t k = 0; k < shape_.keys.size(); ++k)
    row_.keys[k] = result_key_text(table_, shape_.keys[k], *reader_->columns()[shape_.keys[k]], 0);
  take_numbers();
  return &row_;
}

/// Sets the writer. Returns the end of the window, if the job has told it.
std::optional<int64_t> ResultReader::read_headers(const wire::RecordView& record) {
  std::optional<int64_t> end;
  row_.writer.clear();
  for (const wire::RecordHeaderView& header : record.headers()) {
    const std::string_view text = header.value ? as_string(*header.value) : "";
    // A job that was restored from a backup adds a dot and the name of that restore to its id.
    if (header.key == kJobHeader) row_.writer = text.substr(0, text.find_first_of("./"));
    if (header.key == kWindowHeader) end = parse_int(text.substr(0, text.find('/')));
  }
  return shape_.tells_end && end && *end != 0 && is_valid_time(*end) ? end : std::nullopt;
}

bool ResultReader::decode(const wire::RecordView& record) {
  reader_->clear();
  reader_->begin_record({.record = record});
  if (!record.value) {
    row_.deleted = table_.upsert;
    // A deletion by fewer columns than the keys does not say which series it is about.
    const auto is_told = [this](size_t c) {
      return std::ranges::count(table_.key_columns, table_.columns[c].name) > 0;
    };
    return std::ranges::all_of(shape_.keys, is_told) && reader_->decode_null(0) == TableReader::Outcome::decoded;
  }
  TableReader::Outcome outcome = reader_->decode(as_string(*record.value), record.value->size(), 0);
  while (outcome == TableReader::Outcome::decoded && reader_->has_more()) outcome = reader_->decode_next(0);
  if (outcome != TableReader::Outcome::decoded) return false;
  row_.deleted = reader_->takes_back();
  return true;
}

bool ResultReader::is_written_alike(const wire::RecordView& record) {
  if (!writer_) writer_ = std::make_unique<TableWriter>(table_);
  if (EvalContext context; !writer_is_open_) writer_is_open_ = writer_->open(context);
  if (!*writer_is_open_) return false;  // the subject lacks this table's schema
  const std::vector<const Vector*>& values = reader_->columns();
  std::string key, value;
  if (writer_->has_key(values, 0)) writer_->append_key(key, values, 0);
  if (key != (record.key ? as_string(*record.key) : "")) return false;
  if (!record.value) return true;
  if (writer_->logs_changes())
    writer_->append_change(value, values, 0, row_.deleted ? RowKind::deletion : RowKind::insert);
  else
    writer_->append(value, values, 0);
  if (std::holds_alternative<JsonFormat>(table_.format)) drop_newer_numbers(value, as_string(*record.value));
  return value == as_string(*record.value);
}

/// Takes the numbers that the other job did not have out of a row in JSON.
void ResultReader::drop_newer_numbers(std::string& row, std::string_view other) const {
  for (const size_t c : shape_.numbers) {
    if (reader_->columns()[c]->null[0] == 0) continue;
    std::string field = ",";
    append_json_string(field, table_.columns[c].name);
    field += ":null";
    if (const size_t at = row.find(field); at != std::string::npos && other.find(field) == std::string_view::npos)
      row.erase(at, field.size());
  }
}

/// The bound of the window that a column holds, on the clock of the job's zone.
std::optional<int64_t> ResultReader::local_time_in(std::optional<size_t> column) const {
  if (!column || reader_->columns()[*column]->null[0] != 0) return std::nullopt;
  const Vector& values = *reader_->columns()[*column];
  int64_t time = values.type.is_fine_timestamp() ? load_fine_time(values.strings[0]).millis : values.ints[0];
  if (zone_ && values.type.is_instant()) time = zone_->to_local(time);
  return shape_.roles[*column] == ColumnRole::window_time ? time + 1 : time;
}

/// The job tells the end with each record, because a table need not have a column for it. A column may also be cut to
/// seconds, or hold the time of another zone if the job was replaced. False if the row has no time.
bool ResultReader::find_window(std::optional<int64_t> told_end) {
  const TimeZone* zone = zone_.get();
  const WindowSpec& window = shape_.window;
  std::optional<int64_t> start = local_time_in(shape_.start_column), end = local_time_in(shape_.end_column);
  if (told_end) {
    row_.end_ms = shape_.has_instants ? *told_end : window_instant(zone, *told_end);
    // A window that ends where the clock jumps ends on the clock from before the jump.
    const int64_t local = zone != nullptr && shape_.has_instants ? zone->to_local(*told_end - 1) + 1 : *told_end;
    const bool has_both = start && end && shape_.roles[*shape_.end_column] == ColumnRole::window_end;
    if (has_both && window_instant(zone, *end) != row_.end_ms) *start += local - *end;
    end = local;
  } else if (end || start) {
    if (!end) end = *start + window.size_ms;
    row_.end_ms = window_instant(zone, *end);
  } else if (shape_.start_column || shape_.end_column) {
    return false;
  } else {
    row_.end_ms = row_.written_ms;
    row_.start_ms = row_.end_ms - window.size_ms;
    row_.previous_end_ms = row_.end_ms - 1;
    return is_valid_time(row_.end_ms);
  }
  row_.start_ms = window_instant(zone, start ? *start : start_before(*end));
  if (window.kind == WindowKind::tumble)
    row_.previous_end_ms = row_.start_ms;
  else
    row_.previous_end_ms = is_aligned(window.kind) ? window_instant(zone, *end - window.slice_ms) : row_.end_ms - 1;
  row_.previous_end_ms = std::min(row_.previous_end_ms, row_.end_ms - 1);
  return true;
}

int64_t ResultReader::start_before(int64_t local_end) const {
  const WindowSpec& window = shape_.window;
  if (window.kind != WindowKind::cumulate) return local_end - window.size_ms;
  const int64_t last = local_end - 1;
  return last - ((last - window.offset_ms) % window.size_ms + window.size_ms) % window.size_ms;
}

void ResultReader::take_numbers() {
  constexpr double kExactMax = 0x1p53;
  row_.exact.clear();
  for (size_t n = 0; n < shape_.numbers.size(); ++n) {
    const Vector& values = *reader_->columns()[shape_.numbers[n]];
    row_.numbers[n].reset();
    if (row_.deleted || values.null[0] != 0) continue;
    double number = 0;
    std::string digits;
    if (values.type.is_integer()) {
      number = static_cast<double>(values.ints[0]);
      if (std::abs(number) >= kExactMax) append_int(digits, values.ints[0]);
    } else if (values.type.is_decimal()) {
      const Int128 unscaled = load_decimal(values.strings[0]);
      number = decimal_to_double(unscaled, values.type);
      if (std::abs(number) >= kExactMax) append_decimal(digits, unscaled, values.type.scale);
    } else if (values.type.kind == TypeKind::float_) {
      // The FLOAT 0.1 is to be 0.1, as people read it in the row, and not 0.10000000149.
      std::string text;
      append_float(text, static_cast<float>(values.reals[0]));
      number = parse_double(text).value_or(values.reals[0]);
    } else {
      number = values.reals[0];
    }
    if (std::isfinite(number)) row_.numbers[n] = number;
    if (!digits.empty()) row_.exact.emplace_back(static_cast<uint32_t>(n), std::move(digits));
  }
}

}  // namespace weir::processor
