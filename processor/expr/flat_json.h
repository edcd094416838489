#pragma once
#include <string>
#include <string_view>
#include <vector>

#include "base/util/result.h"

namespace weir::processor {

/// A field of a JSON object. Strings are unescaped; everything else is JSON as it was written, so that numbers keep all
/// their digits.
struct JsonField {
  std::string name;
  std::string text;
  enum class Kind : uint8_t { null, boolean, number, string, nested } kind = Kind::null;
};
/// The fields in order. Errors: malformed, if the text is not a JSON object.
Result<std::vector<JsonField>> parse_flat_json(std::string_view json);

}  // namespace weir::processor
