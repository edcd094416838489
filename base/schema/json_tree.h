#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::schema {

/// A JSON value that keeps the order of its members and the digits of its numbers.
struct JsonTree {
  enum class Kind : uint8_t { null, boolean, number, string, array, object };

  Kind kind = Kind::null;
  std::string text{};               // a string without its escapes; the token of a number or a boolean
  std::string name{};               // Only a member of an object has a name.
  std::vector<JsonTree> items{};    // elements, or members; a repeated name has its first place and its last value
  std::vector<uint32_t> by_name{};  // the indexes of the members in the order of their names

  bool is_null() const { return kind == Kind::null; }
  bool is_boolean() const { return kind == Kind::boolean; }
  bool is_number() const { return kind == Kind::number; }
  bool is_string() const { return kind == Kind::string; }
  bool is_array() const { return kind == Kind::array; }
  bool is_object() const { return kind == Kind::object; }
  /// A member of an object, or null. Takes logarithmic time.
  const JsonTree* find(std::string_view member) const;
  /// The value of a member that is a string, or "".
  std::string_view string_at(std::string_view member) const;
  /// Nullopt unless it is a number without a fraction or an exponent that fits.
  std::optional<int64_t> integer() const;
  /// Without blanks. `sorted`: members in the order of their names.
  std::string dump(bool sorted = false) const;
};

inline constexpr size_t kJsonValuesMax = 1'000'000;

/// Takes a byte order mark and comments. `depth_max` counts arrays and objects. Errors: `code`, with line and column.
Result<JsonTree> parse_json(std::string_view text, int depth_max, ErrorCode code);

}  // namespace weir::schema
