#include "processor/formats/parquet/parquet_writer.h"

#include "base/util/version.h"
#include "processor/formats/parquet/row_shredder.h"
#include "processor/formats/rows/typed_row.h"

namespace weir::processor {
namespace {

constexpr std::string_view kParquetMagic = "PAR1";

class CheckedParquetRows final : public TypedRowWriter {
 public:
  CheckedParquetRows(const std::vector<RecordField>& fields, const ParquetOptions& options)
      : TypedRowWriter(fields), schema_(make_parquet_schema(fields, options)) {}

  bool may_refuse() const override { return true; }
  std::string refusal(const std::vector<const Vector*>& values, size_t row) const override {
    std::string bytes;
    append(bytes, values, row);
    const Status fits = shred_row(*schema_, bytes, nullptr);
    return fits ? "" : fits.error().detail;
  }

 private:
  std::shared_ptr<const ParquetSchema> schema_;
};

}  // namespace

std::unique_ptr<RowEncoder> make_parquet_rows(const std::vector<RecordField>& fields, const ParquetOptions& options) {
  // The other units hold the years 0 to 9999 many times over.
  if (options.timestamps != ParquetOptions::Timestamps::nanos) return std::make_unique<TypedRowWriter>(fields);
  return std::make_unique<CheckedParquetRows>(fields, options);
}

ParquetWriter::ParquetWriter(std::shared_ptr<const ParquetSchema> schema) : schema_(std::move(schema)) {}
ParquetWriter::ParquetWriter(ParquetWriter&&) noexcept = default;
ParquetWriter& ParquetWriter::operator=(ParquetWriter&&) noexcept = default;
ParquetWriter::~ParquetWriter() = default;

Status ParquetWriter::add(std::string_view row, std::string& out) {
  const ParquetOptions& options = schema_->options;
  if (columns_.empty()) {
    columns_.reserve(schema_->leaves.size());
    for (const ParquetLeaf& leaf : schema_->leaves) columns_.emplace_back(leaf, options);
  }
  TRY(shred_row(*schema_, row, columns_.data()));
  const bool measures = (unmeasured_bytes_ += row.size()) >= options.group_bytes / 64;
  if (measures) unmeasured_bytes_ = 0;
  if (++group_rows_ >= options.group_rows || (measures && group_bytes() >= options.group_bytes)) end_row_group(out);
  return {};
}

void ParquetWriter::begin_file(std::string& out) {
  if (written_bytes_ == 0) {
    out += kParquetMagic;
    written_bytes_ = kParquetMagic.size();
  }
}

void ParquetWriter::end_row_group(std::string& out) {
  if (group_rows_ == 0) return;
  begin_file(out);
  out.reserve(out.size() + group_bytes());
  const size_t start = out.size();
  size_t encoded_bytes = 0;
  ThriftStruct group;  // RowGroup
  group.list(1, ThriftStruct::Kind::structure, columns_.size());
  for (ParquetColumn& column : std::exchange(columns_, {})) {
    group.raw(column.finish(out, written_bytes_ + out.size() - start).bytes());
    encoded_bytes += column.encoded_bytes();
  }
  groups_ += group.i64(2, encoded_bytes).i64(3, group_rows_).i64(5, written_bytes_).i64(6, out.size() - start).bytes();
  written_bytes_ += out.size() - start;
  file_rows_ += std::exchange(group_rows_, 0);
  ++group_count_;
}

void ParquetWriter::finish(std::string& out) {
  constexpr auto kStructs = ThriftStruct::Kind::structure;
  begin_file(out);
  end_row_group(out);
  ThriftStruct file;  // FileMetaData
  file.i32(1, 1).list(2, kStructs, schema_->elements.size());
  for (const std::string& element : schema_->elements) file.raw(element);
  file.i64(3, file_rows_).list(4, kStructs, group_count_).raw(groups_);
  if (!schema_->spark_schema.empty())
    file.list(5, kStructs, 1)
        .raw(ThriftStruct()
                 .binary(1, "org.apache.spark.sql.parquet.row.metadata")
                 .binary(2, schema_->spark_schema)
                 .bytes());
  // Readers trust the statistics only if they can parse the writer's name, and each column has a ColumnOrder.
  file.binary(6, "weir version " + std::string(kVersion) + " (build release)")
      .list(7, kStructs, schema_->leaves.size());
  for (size_t i = 0; i < schema_->leaves.size(); ++i) file.raw(ThriftStruct().nested(1, {}).bytes());
  const std::string footer = file.bytes();
  const auto size = static_cast<uint32_t>(footer.size());
  out.append(footer).append(reinterpret_cast<const char*>(&size), sizeof size).append(kParquetMagic);
}

size_t ParquetWriter::group_bytes() const {
  size_t sum = 0;
  for (const ParquetColumn& column : columns_) sum += column.size_bytes();
  return sum;
}

size_t ParquetWriter::file_bytes() const { return written_bytes_ + group_bytes() + groups_.size(); }

size_t ParquetWriter::memory_bytes() const {
  size_t sum = groups_.capacity();
  for (const ParquetColumn& column : columns_) sum += column.memory_bytes();
  return sum;
}

}  // namespace weir::processor
