#include "processor/formats/tables/table_writer.h"

#include <utility>

#include "base/text/diag.h"
#include "base/text/json_text.h"
#include "processor/formats/avro/avro_format.h"
#include "processor/formats/csv/csv_writer.h"
#include "processor/formats/json/change_events.h"
#include "processor/formats/json/json_writer.h"
#include "processor/formats/parquet/parquet_writer.h"
#include "processor/formats/raw/raw_format.h"
#include "processor/formats/rows/part_row.h"
#include "processor/formats/rows/print_writer.h"
#include "processor/formats/rows/typed_row.h"
#include "processor/formats/tables/registered_writer.h"
#include "processor/functions/user_function.h"
#include "processor/table/file_options.h"

namespace weir::processor {

namespace {

std::unique_ptr<RowEncoder> make_encoder(const Format& format, const std::vector<RecordField>& fields) {
  if (registry_of(format)) return nullptr;  // until open()
  if (const auto* json = std::get_if<JsonFormat>(&format)) return std::make_unique<JsonWriter>(*json, fields);
  if (const auto* csv = std::get_if<CsvFormat>(&format)) return std::make_unique<CsvWriter>(*csv, fields);
  if (const auto* avro = std::get_if<AvroFormat>(&format)) return make_avro_writer(*avro, fields);
  return std::make_unique<RawWriter>(std::get<RawFormat>(format), fields);
}

bool takes_typed_values(const Table& sink) {
  return sink.outside && sink.outside->traits().typed_rows && sink.outside->traits().typed_rows(*sink.outside);
}

std::unique_ptr<RowEncoder> make_key_encoder(const Table& sink, bool kept) {
  if (!sink.key_format) return nullptr;
  if (sink.outside && !kept) return std::make_unique<TypedRowWriter>(sink.key_fields());
  return make_encoder(*sink.key_format, sink.key_fields());
}

std::unique_ptr<RowEncoder> make_file_encoder(const Table& sink) {
  const std::vector<RecordField> fields = sink.file_fields();
  if (sink.outside->option("format") != "parquet") return make_encoder(sink.format, fields);
  return make_parquet_rows(fields, *parquet_options(sink.outside->options, fields));
}

std::unique_ptr<RowEncoder> make_value_encoder(const Table& sink, bool kept) {
  if (writes_part_files(sink)) return make_part_row_writer(sink, make_file_encoder(sink));
  if (takes_typed_values(sink) && !kept) return std::make_unique<TypedRowWriter>(sink.value_fields());
  if (sink.has_connector("print")) return std::make_unique<PrintWriter>(sink);
  if (sink.envelope() == Envelope::none || registry_of(sink.format))
    return make_encoder(sink.format, sink.value_fields());
  return std::make_unique<ChangeWriter>(std::get<JsonFormat>(sink.format), sink.value_fields());
}

}  // namespace

TableWriter::TableWriter(const Table& sink, bool kept)
    : name_(sink.name),
      value_(make_value_encoder(sink, kept)),
      key_(make_key_encoder(sink, kept)),
      logs_changes_(sink.logs_changes()),
      upsert_(sink.upsert),
      raw_(std::holds_alternative<RawFormat>(sink.format)) {
  if (!value_ || (sink.key_format && !key_)) registered_ = sink;
  add_required(sink.columns, {});
  if (sink.envelope() != Envelope::none) primary_key_ = make_encoder(JsonFormat{}, sink.primary_key_fields());
}

void TableWriter::add_required(const std::vector<TableColumn>& columns, const Required& outer) {
  for (size_t c = 0; c < columns.size(); ++c) {
    Required column{outer.name + (outer.path.empty() ? "" : ".") + columns[c].name, outer.path};
    column.path.push_back(c);
    if (columns[c].refuses_null) required_.push_back(column);
    add_required(columns[c].fields, column);
  }
}

bool TableWriter::open(EvalContext& context) {
  if (!registered_ || (value_ && (key_ || !registered_->key_format))) return true;
  const auto make = [&](std::unique_ptr<RowEncoder>& encoder, const Format& format,
                        const std::vector<RecordField>& fields) {
    if (encoder) return true;
    auto made = make_registered_writer(format, fields);
    if (made)
      encoder = std::move(*made);
    else
      context.fail(kNoRow, "table `" + name_ + "` cannot be written: " + made.error().detail);
    return encoder != nullptr;
  };
  const Table& sink = *registered_;
  return make(value_, sink.format, sink.value_fields()) &&
         (!sink.key_format || make(key_, *sink.key_format, sink.key_fields()));
}

void TableWriter::check(const std::vector<const Vector*>& values, Selection rows, EvalContext& context) {
  if (rows.count == 0 || !open(context)) return;
  bool warned = false;
  for (const Required& column : required_) {
    rows.each([&](size_t i) {
      const Vector* v = values[column.path[0]];
      size_t depth = 1;
      while (depth < column.path.size() && !v->null[i]) v = v->fields[column.path[depth++]];
      if (depth < column.path.size() || !v->null[i]) return;
      if (accepts_nulls_) {
        if (!std::exchange(warned, true))
          WEIR_WARN(
              "a job writes NULL to column {} of table {}, which is NOT NULL or in the PRIMARY KEY; its release "
              "allowed that, but a new job would fail",
              json_text(column.name), json_text(name_));
        return;
      }
      context.fail(i, "column `" + column.name +
                          "` is NOT NULL or in the PRIMARY KEY, and the query gives NULL; SET "
                          "'table.exec.sink.not-null-enforcer' = 'DROP' leaves such rows out");
    });
  }
  if (warned) required_.clear();
  check_schemas(values, rows, context);
}

void TableWriter::check_schemas(const std::vector<const Vector*>& values, Selection rows, EvalContext& context) const {
  for (const RowEncoder* encoder : {value_.get(), key_.get()}) {
    if (!encoder || !encoder->may_refuse()) continue;
    rows.each([&](size_t i) {
      if (context.failed && context.failed_row <= i) return;
      if (std::string why = encoder->refusal(values, i); !why.empty()) context.fail(i, std::move(why));
    });
  }
}

}  // namespace weir::processor
