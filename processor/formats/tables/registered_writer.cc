#include "processor/formats/tables/registered_writer.h"

#include <utility>

#include "base/util/check.h"
#include "processor/formats/avro/avro_format.h"
#include "processor/formats/protobuf/protobuf_format.h"
#include "processor/formats/schema_source.h"

namespace weir::processor {
namespace {

class PrefixWriter final : public RowEncoder {
 public:
  PrefixWriter(schema::SchemaId id, std::unique_ptr<RowEncoder> payload) : payload_(std::move(payload)) {
    schema::append_prefix(prefix_, id);
  }
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const override {
    payload_->append(out += prefix_, values, row);
  }
  void append_change(std::string& out, const std::vector<const Vector*>& values, size_t row,
                     RowKind kind) const override {
    payload_->append_change(out += prefix_, values, row, kind);
  }
  bool may_refuse() const override { return payload_->may_refuse(); }
  std::string refusal(const std::vector<const Vector*>& values, size_t row) const override {
    return payload_->refusal(values, row);
  }

 private:
  std::string prefix_;
  const std::unique_ptr<RowEncoder> payload_;
};

std::unique_ptr<RowEncoder> with_schema_id(schema::SchemaId id, std::unique_ptr<RowEncoder> payload) {
  return std::make_unique<PrefixWriter>(id, std::move(payload));
}

}  // namespace

Result<std::string> written_schema(const Format& format, const std::vector<RecordField>& fields) {
  const auto* protobuf = std::get_if<ProtobufFormat>(&format);
  if (!protobuf) return avro_writer_schema(std::get<AvroFormat>(format), fields);
  // The numbers of the fields of somebody's message cannot be guessed.
  if (protobuf->schema.empty() && !protobuf->message.empty()) return std::string();
  return protobuf_writer_schema(*protobuf, fields);
}

Result<std::unique_ptr<RowEncoder>> make_registered_writer(const Format& format,
                                                           const std::vector<RecordField>& fields) {
  SchemaSource* source = registry_of(format)->source.get();
  CHECK(source != nullptr, "a plan is connected to its registries before it runs");
  TRY_ASSIGN(const std::string text, written_schema(format, fields));
  if (const auto* protobuf = std::get_if<ProtobufFormat>(&format)) return make_protobuf_encoder(*protobuf, fields);
  TRY_ASSIGN(const schema::SchemaId id, source->id_of(schema::Kind::avro, text));
  return with_schema_id(id, make_avro_writer(std::get<AvroFormat>(format), fields));
}

}  // namespace weir::processor
