#pragma once
#include <memory>
#include <string>
#include <vector>

#include "base/schema/schema.h"
#include "processor/formats/record_decoder.h"
#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

/// Flink's formats 'avro', 'avro-confluent' and 'debezium-avro-confluent'. A record is one value in Avro's binary
/// encoding. With a registry, the id of its schema comes first; without one, the schema follows from the columns.
namespace weir::processor {

/// The arguments are JsonDecoder's. Bytes after the value are ignored, as in Flink; but see `refuses_prefix`.
std::unique_ptr<RecordDecoder> make_avro_decoder(const AvroFormat& format, const std::vector<RecordField>& fields,
                                                 size_t value_count, const std::vector<int>& wanted);
/// For the table's value, and its METADATA columns that come from the event. An event gives all of its rows or none.
std::unique_ptr<RecordDecoder> make_debezium_avro_decoder(const Table& table, size_t value_count,
                                                          const std::vector<int>& wanted);

/// Writes what follows the id. It refuses every row if avro_writer_schema() fails.
std::unique_ptr<RowEncoder> make_avro_writer(const AvroFormat& format, const std::vector<RecordField>& fields);
/// The text to register. Errors: invalid_argument if the option `schema` does not fit the columns.
Result<std::string> avro_writer_schema(const AvroFormat& format, const std::vector<RecordField>& fields);

/// Why the format has no form for a column; empty if it has one.
std::string avro_refusal(const AvroFormat& format, const std::string& name, const TableColumn& column);

}  // namespace weir::processor
