#pragma once
#include <map>
#include <memory>
#include <string>

#include "processor/expr/fine_time.h"
#include "processor/formats/rows/typed_row.h"
#include "processor/sinks/database_connection.h"
#include "processor/sinks/target.h"

namespace weir::processor {

/// Beside a table that jobs write to: the last rows of each output, and the epoch of their writer.
inline constexpr const char* kOutputsTable = "weir_job_outputs";

/// One table in a database, with the statements in which databases differ.
class JdbcDialect {
 public:
  /// A column on the server.
  struct Column {
    std::string name, type;
    bool is_key = false;
  };
  /// The zone in which the text of a timestamp stands for an instant; null: UTC. Empty: the text is the value.
  using Clock = std::optional<const TimeZone*>;

  JdbcDialect(const char* name, const TargetSetup& setup);
  virtual ~JdbcDialect() = default;

  const char* const system;
  virtual DatabaseConnection& server() = 0;
  /// Looks up the table and its columns. The rest of the class needs that.
  Status describe();
  /// As statements name it.
  const std::string& table() const { return table_; }
  /// Finds a column by its name in the script. Errors: invalid_config.
  Result<Column> find_column(const std::string& name) const;
  const Column& column(const std::string& name) const { return columns_.at(name); }

  virtual std::string quoted(std::string_view name) const = 0;
  virtual std::string text_literal(std::string_view text) const = 0;
  /// The condition that a row has this key.
  std::string has_key(const TypedRow& key, bool writes) const;

  // Reading.
  /// What has to precede a SELECT.
  virtual std::string reading_settings() const { return {}; }
  /// The most rows that a SELECT gives; 0: all.
  virtual int64_t rows_max() const { return 0; }
  /// What to select for a value of this type.
  virtual std::string selected(const Column& column, Type type) const = 0;
  virtual Clock clock(const Column& column, Type type, bool writes) const = 0;

  // Writing.
  virtual Status create_outputs_table() = 0;
  /// What makes an INSERT into that table leave a row that exists.
  virtual const char* unless_known() const = 0;
  /// Errors: invalid_config if rows would be doubled in the table.
  virtual Status check_writable() { return {}; }
  /// Adds a row, or the key of one to delete, to a list for write().
  virtual Status add(std::string& list, const TypedRow& row, bool deletes) = 0;
  virtual Status write(const std::string& list, bool deletes) = 0;
  /// See Target.
  virtual bool refuses_all(const Error& /*refusal*/) { return false; }
  virtual std::string warning() const { return {}; }

 protected:
  /// Sets `table_` and `found_`.
  virtual Status find_table() = 0;
  virtual std::string bytes_literal(const std::string& hex) const = 0;
  /// For a date, a time or a timestamp.
  virtual std::string time_literal(const std::string& text, const Column& /*column*/, Type /*type*/) const {
    return text_literal(text);
  }
  std::string literal(const TypedValue& value, bool writes) const;
  std::string time_text(const Vector& value, Clock clock) const;
  static std::string enclosed(std::string_view text, char quote);
  /// Between single quotes, with backslashes for escapes.
  static std::string escaped(std::string_view text, const char* nul);

  const TargetJob job_;
  const std::string table_name_;
  const std::vector<std::string> key_names_;
  std::vector<std::string> names_;  // in the script
  std::string table_;
  std::map<std::string, Column> found_;    // by the names that find them exactly, or in lower case
  std::map<std::string, Column> columns_;  // by their names in the script
};

using MadeDialect = Result<std::unique_ptr<JdbcDialect>>;
/// Chooses the dialect by the table's 'url' option.
MadeDialect make_jdbc_dialect(const TargetSetup& setup, bool reads);
MadeDialect make_postgres_dialect(const TargetSetup& setup, DatabaseConnection::Settings settings);
MadeDialect make_mysql_dialect(const TargetSetup& setup, DatabaseConnection::Settings settings);

}  // namespace weir::processor
