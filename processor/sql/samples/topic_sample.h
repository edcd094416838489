#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/sql/samples/sampled_field.h"
#include "processor/sql/samples/schema_sample.h"
#include "processor/sql/syntax/column_uses.h"

namespace weir::processor {

/// Whether a record's value has fields: it is a JSON object, an array of them, or begins with the id of a schema.
bool is_structured(std::string_view value);

/// Infers a CREATE TABLE from some records of a topic (docs/use/sql.md, "Topics as tables"). A column has the type of
/// most of its values. A value is never changed to fit it.
class TopicSample {
 public:
  struct Record {
    int64_t timestamp_ms;
    bool begins_run;
  };
  struct Declaration {
    std::string sql;
    std::vector<std::string> notes;  // a sentence for each column that the query compares in a way that may surprise
  };

  /// The records that follow are consecutive ones of a partition.
  void begin_run() { begins_run_ = true; }
  void add(std::optional<std::string_view> value, int64_t timestamp_ms);
  /// Adds a record as a job reads it with 'json.repair'. Each object of an array becomes a record.
  void add_as_read(std::optional<std::string_view> value, int64_t timestamp_ms);
  /// Adds a record that a job would leave out.
  void add_other(std::string_view value, int64_t timestamp_ms);
  /// Says that the objects are the fields of lines, which a table reads with these options.
  void use_lines(std::string options);
  /// Takes the columns from schemas instead of the values. Call it last.
  void use_schemas(const SchemaColumns& values, SchemaColumns keys);

  Declaration declaration(const std::string& topic, const ColumnUses& uses = {}) const;
  /// The name of the column with the record's timestamp.
  std::string time_column() const { return free_name("timestamp"); }

  const std::vector<Record>& records() const { return records_; }
  /// The records that are JSON objects, or the columns of the schema.
  const SampledField& top() const { return top_; }
  /// How many records are neither blank nor JSON objects, and the beginning of the first.
  int64_t others() const { return others_; }
  const std::string& first_other() const { return first_other_; }
  /// How many records add_as_read() has taken apart.
  int64_t arrays() const { return arrays_; }
  bool has_schema() const { return format_ != "json" && !has_lines(); }
  bool has_lines() const { return format_ == "log"; }
  /// The options of a table that reads the values, each followed by a comma.
  std::string format_options() const;

 private:
  /// Appends the columns of the key to `fields`, and returns its options.
  std::string declare_key(std::string& fields) const;
  /// For a column that is no field of the records.
  std::string free_name(std::string name) const;
  /// The longest time by which a record's timestamp is behind an earlier one.
  int64_t disorder_ms() const;

  SampledField top_;
  std::vector<Record> records_;
  std::string format_ = "json", schema_option_, first_other_;
  SchemaColumns keys_;
  bool begins_run_ = true;
  bool needs_value_ = false;  // the fields do not show all of a record
  int64_t others_ = 0, arrays_ = 0;
  size_t fields_ = 0;
};

}  // namespace weir::processor
