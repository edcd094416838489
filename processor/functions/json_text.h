#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/vector.h"

/// JSON values as parts of their text, with the rules of Jackson, which Flink's JSON functions use.
namespace weir::processor {

enum class JsonKind : uint8_t { null, boolean, number, string, array, object };

/// The first value of a text, without the white space around it; nullopt if the text does not begin with valid JSON.
/// The functions below take such values.
std::optional<std::string_view> first_json_value(std::string_view text);
JsonKind json_kind(std::string_view value);
/// The text of a scalar: strings without quotes and escapes, numbers as Java's Integer or BigDecimal writes them.
void append_json_scalar(std::string& out, std::string_view value);
/// The value without white space. Keys are sorted, and the last of a repeated key counts.
void append_json(std::string& out, std::string_view value);

/// A value that is not null, as Flink's JSON functions write it: a real as a Java BigDecimal, such as 1.0E+10 or
/// 0.000010, where others have 1.0E10 and 1.0E-5.
std::string json_of(const Vector& values, size_t row);

/// A path such as "$.a[0]['b c']", "lax $.a" or "$.items[*].id".
class JsonPath {
 public:
  /// Null if the path is wrong or uses something else of JsonPath: filters, functions, ranges or `..`.
  static std::unique_ptr<JsonPath> compile(std::string_view text);

  /// In lax mode, a missing value is NULL; in strict mode, the default, it is an error.
  bool lax() const { return lax_; }
  /// The value at the path; nullopt if there is none. A path with `*` makes an array of its matches, in `buffer`.
  /// That array is empty for `*` of a scalar, and in lax mode for any path that leads nowhere.
  std::optional<std::string_view> find(std::string_view value, std::string& buffer) const;

 private:
  struct Step {
    enum class Kind : uint8_t { name, index, all } kind;
    std::string name;
    int64_t index = 0;  // negative: from the end
  };
  bool find(std::string_view value, size_t step, std::vector<std::string_view>& out) const;
  bool lax_ = false, definite_ = true;
  std::vector<Step> steps_;
};

}  // namespace weir::processor
