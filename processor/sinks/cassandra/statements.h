#pragma once
#include "processor/formats/rows/typed_row.h"
#include "processor/sinks/cassandra/connection.h"

namespace weir::processor::cassandra {

/// Matches a script's table with Cassandra's, and turns its rows into requests.
class Statements {
 public:
  Statements(const TargetSetup& setup, uint16_t consistency);

  /// Errors: those of the connection; invalid_config if the tables do not match.
  Status prepare(Connection& node);
  /// As CQL writes it.
  const std::string& keyspace() const { return keyspace_; }
  /// Whether rows set a list that is not frozen.
  bool writes_lists() const;
  /// `row` is a typed row, or the key of one to delete. Errors: invalid_record.
  Result<Request> request(std::string_view row, bool deletes, int64_t timestamp_us);
  void make_readable(OutputRow& row);

 private:
  struct Column {
    std::string quoted, type;
    bool in_key;
  };
  struct Statement {
    std::vector<RecordField> fields;
    TypedRow row{fields};
    std::vector<size_t> columns{};  // for each field
    Prepared prepared{};
  };
  Status describe(Connection& node);
  Status find_columns(Statement& statement) const;
  Status check_key() const;
  Status prepare(Connection& node, Statement& statement, const std::string& text) const;
  /// Each name is followed by `suffix`.
  std::string joined(const std::vector<size_t>& columns, const char* suffix, const char* separator) const;
  std::vector<size_t> key_columns() const;

  const Table table_;
  const std::shared_ptr<const TimeZone> zone_;
  const uint16_t consistency_;
  Statement upsert_{table_.value_fields()}, deletion_{table_.key_fields()};
  // Cassandra's table:
  std::string keyspace_, name_;
  std::vector<std::string> column_names_;
  std::vector<Column> columns_;
};

}  // namespace weir::processor::cassandra
