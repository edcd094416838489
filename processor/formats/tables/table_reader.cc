#include "processor/formats/tables/table_reader.h"

#include "base/schema/registry.h"
#include "base/text/base64.h"
#include "processor/expr/text.h"
#include "processor/expr/time_range.h"
#include "processor/formats/avro/avro_format.h"
#include "processor/formats/csv/csv_decoder.h"
#include "processor/formats/json/change_events.h"
#include "processor/formats/json/json_decoder.h"
#include "processor/formats/lines/line_decoder.h"
#include "processor/formats/protobuf/protobuf_format.h"
#include "processor/formats/raw/raw_format.h"

namespace weir::processor {

namespace {

/// 'json-registry'. JSON is readable without its schema, so the id is only skipped.
class PrefixedJsonDecoder final : public RecordDecoder {
 public:
  explicit PrefixedJsonDecoder(std::unique_ptr<RecordDecoder> json) : json_(std::move(json)) {}
  Outcome decode(std::string_view value, size_t readable, size_t row) override {
    const size_t prefix = schema::id_in_prefix(value) ? schema::kPrefixBytes : 0;
    return json_->decode(value.substr(prefix), readable - prefix, row);
  }
  bool has_more() const override { return json_->has_more(); }
  Outcome decode_next(size_t row) override { return json_->decode_next(row); }
  void clear() override { json_->clear(); }
  const std::vector<const Vector*>& columns() const override { return json_->columns(); }
  const std::string& failure() const override { return json_->failure(); }

 private:
  const std::unique_ptr<RecordDecoder> json_;
};

std::unique_ptr<RecordDecoder> make_decoder(const Format& format, const std::vector<RecordField>& fields,
                                            size_t value_count, const std::vector<int>& wanted) {
  if (const auto* json = std::get_if<JsonFormat>(&format)) {
    if (json->lines) return std::make_unique<LineDecoder>(*json, *json->lines, fields, value_count, wanted);
    auto plain = std::make_unique<JsonDecoder>(*json, fields, value_count, wanted);
    if (json->prefixed) return std::make_unique<PrefixedJsonDecoder>(std::move(plain));
    return plain;
  }
  if (const auto* csv = std::get_if<CsvFormat>(&format))
    return std::make_unique<CsvDecoder>(*csv, fields, value_count, wanted);
  if (const auto* avro = std::get_if<AvroFormat>(&format)) return make_avro_decoder(*avro, fields, value_count, wanted);
  if (const auto* protobuf = std::get_if<ProtobufFormat>(&format))
    return make_protobuf_decoder(*protobuf, fields, value_count, wanted);
  return std::make_unique<RawDecoder>(std::get<RawFormat>(format), fields, value_count, wanted);
}

std::unique_ptr<RecordDecoder> make_value_decoder(const Table& table, size_t value_count,
                                                  const std::vector<int>& wanted) {
  if (table.envelope() == Envelope::none) return make_decoder(table.format, table.value_fields(), value_count, wanted);
  if (registry_of(table.format)) return make_debezium_avro_decoder(table, value_count, wanted);
  return std::make_unique<ChangeDecoder>(table, value_count, wanted);
}

/// {"name":value,…} with the last value of a repeated name.
std::string headers_json(const wire::RecordView& record, bool text) {
  std::vector<wire::RecordHeaderView> headers = record.headers();
  std::string out = "{";
  for (size_t i = 0; i < headers.size(); ++i) {
    bool repeated = false;
    for (size_t k = i + 1; k < headers.size(); ++k) repeated = repeated || headers[k].key == headers[i].key;
    if (repeated) continue;
    if (out.size() > 1) out += ',';
    append_json_string(out, headers[i].key);
    out += ':';
    if (!headers[i].value) {
      out += "null";
    } else if (text) {
      append_json_string(out, as_string(*headers[i].value));
    } else {
      out += '"';
      append_base64(out, as_string(*headers[i].value));
      out += '"';
    }
  }
  return out + "}";
}

}  // namespace

TableReader::TableReader(const Table& table, const std::vector<int>& wanted) : table_(table) {
  const std::vector<Type> types = table.value_types();
  value_ = make_value_decoder(table, types.size(), wanted);
  columns_ = value_->columns();
  if (table.key_format) {
    key_ = make_decoder(*table.key_format, table.key_fields(), types.size(), wanted);
    // A column that is in both takes its value from the record's value, unless there may be none.
    for (size_t n = 0; n < columns_.size(); ++n)
      if (!columns_[n] || (table.upsert && key_->columns()[n])) columns_[n] = key_->columns()[n];
  }
  for (int number : wanted) {
    auto n = static_cast<size_t>(number);
    if (n >= table.columns.size() || table.columns[n].metadata == Metadata::none ||
        table.columns[n].metadata == Metadata::event)
      continue;
    metadata_.push_back(std::make_unique<MetadataColumn>());
    metadata_.back()->source = table.columns[n].metadata;
    metadata_.back()->values.reset(types[n]);
    columns_[n] = &metadata_.back()->values;
  }
  if (!of_files_ || !table.watermark) return;
  metadata_.push_back(std::make_unique<MetadataColumn>());
  metadata_.back()->source = Metadata::timestamp;
  metadata_.back()->values.reset(kTimestampLtz3);
}

void TableReader::take_key_line(std::string_view& value, size_t& readable) {
  const size_t end = value.find('\n');
  parts_.record.key = as_bytes(value.substr(0, end));
  value.remove_prefix(end + 1);
  readable -= end + 1;
}

void TableReader::clear() {
  value_->clear();
  if (key_) key_->clear();
  arena_.clear();
}

TableReader::Outcome TableReader::decode_null(size_t row) {
  if (!table_.upsert && value_->decode_null(row) == Outcome::skipped) return Outcome::skipped;
  // The decoders own their columns and write each row again.
  for (const Vector* column : value_->columns())
    if (column) const_cast<Vector*>(column)->null[row] = 1;
  return read_parts(row);
}

TableReader::Outcome TableReader::read_parts(size_t row) {
  failure_.clear();
  for (auto& column : metadata_) read_metadata(*column, row);
  if (!key_) return Outcome::decoded;
  if (!parts_.record.key) return key_->decode_null(row);
  std::string_view key = as_string(*parts_.record.key);
  Outcome outcome = key_->decode(key, key.size(), row);
  if (outcome == Outcome::failed) failure_ = (of_files_ ? "the path: " : "the key: ") + key_->failure();
  if (outcome == Outcome::decoded && key_->has_more()) {
    failure_ = "the key has several rows, which is not supported";
    return Outcome::failed;
  }
  return outcome;
}

void TableReader::read_metadata(MetadataColumn& column, size_t row) {
  Vector& out = column.values;
  out.null[row] = 0;
  switch (column.source) {
    case Metadata::none:
    case Metadata::event:
      break;
    case Metadata::topic:
      out.strings[row] = parts_.topic ? *parts_.topic : table_.topic;
      break;
    case Metadata::partition:
      out.ints[row] = parts_.partition;
      break;
    case Metadata::headers:
      out.strings[row] = arena_.copy(headers_json(parts_.record, out.type.element == TypeKind::string));
      break;
    case Metadata::leader_epoch:
      out.ints[row] = parts_.leader_epoch;
      out.null[row] = parts_.leader_epoch == kNoLeaderEpoch;
      break;
    case Metadata::offset:
      out.ints[row] = parts_.record.offset;
      break;
    case Metadata::timestamp:
      out.ints[row] = parts_.record.timestamp;
      out.null[row] = !is_valid_time(parts_.record.timestamp);
      break;
    case Metadata::timestamp_type:
      out.strings[row] = parts_.timestamp_type == wire::TimestampType::log_append_time ? "LogAppendTime" : "CreateTime";
      break;
  }
}

}  // namespace weir::processor
