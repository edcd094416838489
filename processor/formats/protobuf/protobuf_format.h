#pragma once
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/schema/schema.h"
#include "processor/formats/record_decoder.h"
#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

/// Flink's protobuf format. The message comes from a schema instead of a Java class, and records may have a registry's
/// prefix. The details of all errors are whole messages.
namespace weir::processor {

/// The arguments are JsonDecoder's.
std::unique_ptr<RecordDecoder> make_protobuf_decoder(const ProtobufFormat& format,
                                                     const std::vector<RecordField>& fields, size_t value_count,
                                                     const std::vector<int>& wanted);

/// `format.schema` if it fits the columns; if it is empty, a schema that follows from them. Errors: invalid_argument.
Result<std::string> protobuf_writer_schema(const ProtobufFormat& format, const std::vector<RecordField>& fields);
/// Writes whole records, and registers their schema if the subject lacks it. Errors: the columns do not fit, or the
/// registry's verdict.
Result<std::unique_ptr<RowEncoder>> make_protobuf_encoder(const ProtobufFormat& format,
                                                          const std::vector<RecordField>& fields);

/// Columns without numbers for the message that `payload` holds, or for the first. Empty if there is none.
std::vector<TableColumn> protobuf_columns(const schema::Schema& schema, std::string_view payload);

}  // namespace weir::processor
