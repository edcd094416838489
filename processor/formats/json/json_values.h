#pragma once
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "processor/expr/arena.h"
#include "processor/expr/time_parser.h"
#include "processor/expr/vector.h"
#include "processor/formats/json/json_reader.h"
#include "processor/table/table.h"

namespace weir::processor {

class NestedElements;

/// Converts JSON values to the types of columns, like Flink's json format. The functions return false if the value has
/// no such form; the row's value is undefined then.
class JsonValues {
 public:
  explicit JsonValues(const JsonFormat& format);
  ~JsonValues();

  /// Tells what the elements of a collection column are if they are ROWs or collections.
  void set_element(const Vector& column, const TableColumn& element);

  /// `real`: the number has a fraction or an exponent. `token` and `s` must stay valid as long as the row.
  bool store_number(std::string_view token, bool real, Vector& out, size_t row);
  bool store_boolean(bool value, Vector& out, size_t row);
  bool store_string(std::string_view s, Vector& out, size_t row);
  /// A value of any kind, which is copied.
  bool store(const JsonReader::Value& value, Vector& out, size_t row);

  /// Set when a value has failed because it is, or holds, a number that an integer cannot hold.
  bool met_wide_number = false;

  /// Holds the copies until it is cleared.
  Arena& arena() { return arena_; }

 private:
  std::optional<int64_t> timestamp_of(std::string_view text, Type type, int64_t* finer = nullptr) const;
  bool store_collection(const JsonReader::Value& value, Vector& out, size_t row);

  const JsonFormat format_;
  Arena arena_;
  std::map<const Vector*, std::unique_ptr<NestedElements>> nested_;  // only looked up
};

/// A STRING takes an object or array as text. Other columns convert each of its numbers by themselves.
inline JsonReader::Numbers numbers_for(Type column) {
  return column.is_text() ? JsonReader::Numbers::as_in_java : JsonReader::Numbers::as_written;
}

/// What to add to the message if a text is a time with an offset and the column has none, or the reverse.
std::string_view time_zone_hint(std::string_view text, Type column);

struct JsonStyle {
  char separator = ' ';         // between date and time
  bool plain_decimals = false;  // 100000 instead of 1E+5
};
/// Appends a value that is not null, as Flink writes it. A ROW is not a value: JsonWriter writes its fields.
void append_json_value(std::string& out, const Vector& v, size_t row, const JsonStyle& style);

}  // namespace weir::processor
