#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/util/types.h"
#include "processor/expr/expr.h"
#include "processor/table/generated_table.h"
#include "processor/table/line_format.h"
#include "processor/table/outside_table.h"

namespace weir::processor {

/// What METADATA columns give: properties of a record besides its key and value.
enum class Metadata : uint8_t {
  none,
  topic,
  partition,
  headers,
  leader_epoch,
  offset,
  timestamp,
  timestamp_type,
  event
};

/// A column, or a field of a ROW column. Expressions refer to the values of a record by number: to a column by its
/// index in the table, to a field by `number`. So a query that reads `person.id` needs this one value only.
struct TableColumn {
  std::string name;
  Type type;
  ExprPtr computed;                 // over the values of the record; null: the column is a field of the record
  std::vector<TableColumn> fields;  // of a ROW
  std::shared_ptr<const TableColumn> element;  // of a collection of ROWs or collections; numbered by itself, from 0
  int number = -1;                             // of a field of a ROW
  Metadata metadata = Metadata::none;
  bool is_virtual = false;  // of METADATA: not written
  bool not_null = false;    // as declared, or in the PRIMARY KEY
  bool elements_not_null = false;
  bool refuses_null = false;  // of an output: a NULL fails the job
  std::string event_key{};    // of Metadata::event: see formats/json/change_events.h, or `file.…`

  bool is_written() const { return !computed && !is_virtual; }
  /// What the elements of a collection are, without a name.
  TableColumn element_column() const;
};

/// Whether values of one column can be those of the other: the same type, also inside, and the same names of fields.
bool same_shape(const TableColumn& a, const TableColumn& b);

/// A column as it stands in a record.
struct RecordField {
  std::string name;
  const TableColumn* column;
  int number;
};

enum class StartupMode { earliest, latest, specific_offsets, timestamp };
enum class BoundedMode { unbounded, latest, specific_offsets };

/// What Table::topic holds: a name, sorted names with `;` between them, or a regular expression. See topic_set.h.
enum class TopicChoice : uint8_t { one, list, pattern };

/// Which records a table's source reads.
struct SourceOptions {
  StartupMode startup = StartupMode::earliest;
  std::map<PartitionId, Offset> startup_offsets;
  int64_t startup_timestamp_ms = -1;
  BoundedMode bounded = BoundedMode::unbounded;
  std::map<PartitionId, Offset> bounded_offsets;
  int64_t idle_timeout_ms = 0;            // 0: a silent partition holds back the watermark forever
  int64_t max_wait_ms = 0;                // see WindowWait; 0: only records close windows
  int64_t late_max_ms = 0;                // see WindowAggregateNode
  bool holds_backlog = false;             // see PartitionProgress::backlog_end
  int64_t partition_discovery_ms = 5000;  // how often to look for new partitions; 0: never
  int64_t delay_ms = 0;                   // records are read once they are so old
  bool gives_old_rows = false;            // an update takes its old row back even if the PRIMARY KEY stays
  TopicChoice topics = TopicChoice::one;
  std::string group{};        // reading begins at its committed offsets; `startup` holds where it has none
  bool needs_commit = false;  // or else that is an error
};

enum class TimestampFormat { sql, iso_8601 };

/// The change events around the rows of 'debezium-json', 'debezium-avro-confluent' and 'canal-json'.
enum class Envelope : uint8_t { none, debezium, canal };

/// 'format' = 'json', 'log', 'debezium-json' or 'canal-json' with its options.
struct JsonFormat {
  TimestampFormat timestamps = TimestampFormat::sql;
  // For reading.
  bool ignore_parse_errors = false;
  bool fail_on_missing_field = false;
  bool repairs = false;  // see json_repair.h
  // For writing.
  bool ignore_null_fields = false;
  bool plain_decimals = false;  // 100000 instead of 1E+5
  // Of change events.
  Envelope envelope = Envelope::none;
  bool schema_included = false;
  std::optional<std::string> databases{}, tables{};  // regular expressions: events of others are skipped
  // No option sets it: a fraction is no integer, only true and false are BOOLEAN, and no text follows the object. For
  // tables that were inferred.
  bool exact_types = false;
  bool plain_events = false;          // an event's schema is ignored, and `before` is needed, as up to release 0.2.0
  bool prefixed = false;              // 'json-registry': the id of a schema comes first
  std::optional<LineFormat> lines{};  // 'log': the fields of a line take the place of an object's

  bool operator==(const JsonFormat&) const = default;
};

/// 'format' = 'csv' with its options.
struct CsvFormat {
  char delimiter = ',';
  std::optional<char> quote = '"';
  std::optional<char> escape;
  std::optional<std::string> null_literal;
  // For reading.
  bool allow_comments = false;
  bool ignore_parse_errors = false;
  bool header = false, no_header = false;  // 'csv.header' is true, or false; with neither, the names decide
  bool trim_spaces = false, empty_is_null = false;
  bool allow_trailing_delimiter = true, ignore_more_fields = false, needs_all_fields = false;
  bool of_file = false;  // an empty field is NULL unless it is text, and a timestamp may have a `T`
  // For writing.
  bool short_decimals = false;   // 1E+5 instead of 100000.00
  bool quotes_decimals = false;  // like texts, as in releases 0.1.0 and 0.1.1
};

/// 'format' = 'raw' with its options.
struct RawFormat {
  bool little_endian = false;
};

class SchemaSource;

/// A format's schema registry.
struct RegistryOptions {
  std::string url{};                            // empty: the cluster's own
  std::string subject{};                        // empty: TOPIC-key or TOPIC-value
  std::map<std::string, std::string> client{};  // credentials and TLS, by the names of Confluent's client
  bool registers = true;                        // false: the subject must have the schema that is written
  std::shared_ptr<SchemaSource> source{};       // null until the plan is about to run
};

/// 'format' = 'avro', 'avro-confluent' or 'debezium-avro-confluent' with its options.
struct AvroFormat {
  bool legacy_timestamps = true;              // TIMESTAMP(3) is Avro's timestamp-millis, and others have no form
  std::optional<RegistryOptions> registry{};  // none: 'avro'
  Envelope envelope = Envelope::none;
  std::string schema{};         // empty: it follows from the columns
  bool refuses_prefix = false;  // 'avro' fails at what looks like a registry's record; not up to release 0.2.0
};

/// 'format' = 'protobuf' with its options.
struct ProtobufFormat {
  RegistryOptions registry{};
  std::string schema{};   // the text of a .proto file
  std::string message{};  // its name, or that of its class in Java; empty: the first
  // For reading.
  bool ignore_parse_errors = false;
  bool read_default_values = false;
  bool exact_types = false;  // as in JsonFormat: a decimal is not rounded
  // For writing.
  bool prefixed = true;        // with the id of the schema and the indexes of the message
  std::string null_literal{};  // for NULL strings in arrays and maps
};

/// How a record's bytes hold the columns.
using Format = std::variant<JsonFormat, CsvFormat, RawFormat, AvroFormat, ProtobufFormat>;
/// Null if the format has no registry.
const RegistryOptions* registry_of(const Format& format);
RegistryOptions* registry_of(Format& format);
/// The value of the option 'format'.
const char* format_name(const Format& format);

/// 'sink.partitioner'
enum class Partitioner : uint8_t { by_key, round_robin, fixed };

/// A table of CREATE TABLE: a topic, the columns of its records, and how they are read and written.
struct Table {
  std::string name;
  std::string topic;                            // "CONNECTOR:NAME", which is no topic's name, if it lies outside
  std::shared_ptr<const OutsideTable> outside;  // of the cluster; null: a topic
  bool upsert = false;                          // a record replaces the one before it with the same key
  std::vector<TableColumn> columns;
  int time_column = -1;  // of WATERMARK FOR
  ExprPtr time;          // its value over the physical columns
  ExprPtr watermark;
  SourceOptions source;
  Format format;
  // The records' keys, if there is a format for them.
  std::optional<Format> key_format;
  std::vector<std::string> key_columns;  // names, in the order of the key's fields
  std::string key_prefix;                // of these names, but not of the key's fields
  bool value_has_key = true;             // the value holds these columns too
  std::vector<std::string> primary_key{};
  Partitioner partitioner = Partitioner::by_key;
  bool exactly_once = false;                          // 'sink.delivery-guarantee' demands it
  std::shared_ptr<const GeneratedTable> generated{};  // 'connector' = 'datagen'; then `topic` is no topic's name,
                                                      // either
  std::vector<std::string> partition_columns{};       // PARTITIONED BY

  Envelope envelope() const;
  bool has_connector(std::string_view name) const { return outside && outside->connector == name; }
  bool has_files() const { return has_connector("filesystem"); }
  /// Whether a record may belong to the one before it; see job/continued_lines.h.
  bool continues_lines() const;
  /// Whether a row may be made of two records, so that those of a partition must be decoded in their order.
  bool joins_lines() const;
  /// Whether the rows of its records change those before them.
  bool gives_changes() const { return upsert || envelope() != Envelope::none; }
  /// Whether it takes changing rows without a key: each change, also a row that is taken back, is written by itself.
  bool logs_changes() const;

  /// The columns that a record's value and its key hold. They point into the table.
  std::vector<RecordField> value_fields() const;
  std::vector<RecordField> key_fields() const;
  std::vector<RecordField> primary_key_fields() const;
  /// Of a `filesystem` table: the columns in the names of its folders, and the other ones of value_fields().
  std::vector<RecordField> partition_fields() const;
  std::vector<RecordField> file_fields() const;
  /// The types of all values of a record, by number.
  std::vector<Type> value_types() const;
};

}  // namespace weir::processor
