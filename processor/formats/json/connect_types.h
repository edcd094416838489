#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "processor/table/table.h"

namespace weir::schema {
struct JsonTree;
}

namespace weir::processor {

/// Rewrites the values that a schema of Kafka Connect marks as dates, times or decimals into what the format 'json'
/// reads. A column that takes the value as it is, such as a BIGINT for microseconds, is left alone.
class ConnectTypes {
 public:
  /// For the rows of change events with this schema. What is not such a schema changes nothing.
  static ConnectTypes of_event(std::string_view schema, const TableColumn& row, TimestampFormat timestamps);

  /// `json` is one well-formed value. If it does not fit the schema, it is appended unchanged.
  void append(std::string& out, std::string_view json) const;

 private:
  enum class Form : uint8_t { same, row, collection, flag, decimal, scaled_decimal, count, iso_text };

  ConnectTypes() = default;
  ConnectTypes(const schema::JsonTree& schema, const TableColumn& column, TimestampFormat timestamps);
  void choose_scalar(const schema::JsonTree& schema);
  void append_parts(std::string& out, std::string_view json) const;
  /// These return the text for the column; empty for NULL; nothing if the value does not fit.
  std::optional<std::string> scalar_text(std::string_view json) const;
  std::optional<std::string> time_text(__int128 nanos) const;
  std::optional<std::string> iso_text(std::string_view text) const;

  Form form_ = Form::same;
  Type type_;
  char separator_ = ' ';
  int64_t scale_ = 0;                     // Holds a decimal's scale, or the nanoseconds in the unit of a count.
  std::vector<ConnectTypes> parts_;       // the element, or the fields that are rewritten
  std::map<std::string, size_t> fields_;  // their places in `parts_`
};

}  // namespace weir::processor
