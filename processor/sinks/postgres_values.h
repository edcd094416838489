#pragma once
#include <optional>
#include <string>
#include <string_view>

#include "processor/sinks/jdbc_dialect.h"
#include "processor/sql/options/jdbc_url.h"

namespace weir::processor {

/// The forms in which values reach the columns of PostgreSQL, so that they arrive as with Flink's INSERT.
///
/// A key that an earlier release could write keeps the form that it had then, or the rows of a stored job would no
/// longer replace the old ones. In a released job, that also holds for its text, bytes and timestamps.
class PostgresValues {
 public:
  using Column = JdbcDialect::Column;
  PostgresValues(const TargetJob& job, PostgresParameters parameters) : job_(job), parameters_(parameters) {}

  /// The type of the server from which a value has to be cast to the column; "" if the column can read its JSON.
  std::string cast_from(Type type, const Column& column) const;
  /// Appends what is cast, as a JSON string. The value is not NULL.
  static void append_text(std::string& out, const TypedValue& value);
  /// Appends a value that is neither NULL nor cast.
  void append_json(std::string& out, const TypedValue& value, const Column& column) const;
  /// For a value that is not cast: why its author may not expect what the column gets; otherwise "".
  static std::string warning_about(const TypedValue& value, const Column& column);

 private:
  bool append_converted(std::string& out, const Vector& v, std::string_view to) const;
  std::optional<int64_t> local_millis(const Vector& v, std::string_view to) const;
  void append_with_offset(std::string& out, const Vector& v, int64_t local_ms) const;

  const TargetJob& job_;
  const PostgresParameters parameters_;
};

}  // namespace weir::processor
