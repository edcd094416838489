#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/sql/schema_sample.h"

namespace weir::processor {

/// Infers a CREATE TABLE from some records of a topic (docs/sql.md, "Topics as tables"). Every record of the sample
/// that is not blank gives a row of that table, and none of its values is changed.
class TopicSample {
 public:
  static constexpr size_t kFieldsMax = 200;  // The limit is for each object.
  static constexpr size_t kAllFieldsMax = 2000;
  static constexpr int kDepthMax = 8;

  /// The records that follow are consecutive ones of a partition.
  void begin_run() { newest_ms_ = 0; }
  void add(std::optional<std::string_view> value, int64_t timestamp_ms);
  int64_t records() const { return records_; }
  /// Takes the columns from schemas instead of the values. Call it last.
  void use_schemas(const SchemaColumns& values, SchemaColumns keys);

  /// `names_value`: the query may read the column `value`, for which blank records and those without a value are rows,
  /// too.
  std::string declaration(const std::string& topic, bool names_value) const;
  /// The name of the column with the record's timestamp.
  std::string time_column() const { return free_name("timestamp"); }

  /// What the values at one place of the records have in common.
  struct Shape {
    /// `mixed` values are read as text.
    enum class Kind : uint8_t { unknown, boolean, integer, real, text, object, array, mixed };
    std::string name;
    Kind kind = Kind::unknown;
    std::vector<Shape> parts{};  // the fields of an object, or the one element of an array
    std::string type{};          // if a schema tells it
  };

 private:
  void merge(Shape& shape, std::string_view json, int depth);
  /// False if the object has fields that cannot be columns.
  bool merge_fields(Shape& object, std::string_view json, int depth);
  /// Appends the columns of the key to `fields`, and returns its options.
  std::string declare_key(std::string& fields) const;
  /// For a column that is no field of the records.
  std::string free_name(std::string name) const;

  Shape top_;
  std::string format_ = "json", schema_option_;
  SchemaColumns keys_;
  bool only_objects_ = true, has_blanks_ = false;
  size_t fields_ = 0;
  int64_t records_ = 0, newest_ms_ = 0, disorder_ms_ = 0;
};

}  // namespace weir::processor
