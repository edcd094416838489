#pragma once
#include <memory>

#include "processor/expr/evaluator.h"
#include "processor/formats/row_encoder.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Turns rows of a sink table into the records of its topic, as the table's formats say.
class TableWriter {
 public:
  /// Systems outside the cluster that take values one by one get typed rows (typed_row.h), unless the rows are `kept`:
  /// a checkpoint then holds their bytes, or a topic their hashes, and every release has to find JSON there.
  explicit TableWriter(const Table& sink, bool kept = false);
  void append(std::string& out, const std::vector<const Vector*>& values, size_t row) const {
    value_->append(out, values, row);
  }
  /// See Table::logs_changes().
  bool logs_changes() const { return logs_changes_; }
  void append_change(std::string& out, const std::vector<const Vector*>& values, size_t row, RowKind kind) const {
    value_->append_change(out, values, row, kind);
  }
  /// Whether the row's record has a value, and a key. Rows that replace each other always have a key.
  bool has_value(const std::vector<const Vector*>& values, size_t row) const {
    return !raw_ || !value_->is_null(values, row);
  }
  bool has_key(const std::vector<const Vector*>& values, size_t row) const {
    return key_ && (upsert_ || !key_->is_null(values, row));
  }
  void append_key(std::string& out, const std::vector<const Vector*>& values, size_t row) const {
    key_->append(out, values, row);
  }
  /// Of a table of change events: its PRIMARY KEY as JSON, whatever the records' keys are.
  std::string primary_key(const std::vector<const Vector*>& values, size_t row) const {
    std::string out;
    primary_key_->append(out, values, row);
    return out;
  }
  /// Registers the schemas, if the formats have a registry; that must precede the first row. False: it has failed.
  bool open(EvalContext& context);
  /// Calls open(), and fails the first row that a schema cannot hold, or with a NULL in a column that refuses it.
  void check(const std::vector<const Vector*>& values, Selection rows, EvalContext& context);
  void check_schemas(const std::vector<const Vector*>& values, Selection rows, EvalContext& context) const;
  /// Lets check() warn of the first such row instead.
  void accept_nulls() { accepts_nulls_ = true; }

 private:
  /// A column or a field of a ROW that refuses NULL.
  struct Required {
    std::string name;
    std::vector<size_t> path;  // the column, then the fields
  };
  void add_required(const std::vector<TableColumn>& columns, const Required& outer);

  std::string name_;
  std::optional<Table> registered_;  // the table, if it has a registry
  std::unique_ptr<RowEncoder> value_, key_, primary_key_;
  bool logs_changes_, upsert_, raw_, accepts_nulls_ = false;
  std::vector<Required> required_;
};

}  // namespace weir::processor
