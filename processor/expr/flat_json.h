#pragma once
#include <span>
#include <string_view>

#include "base/util/result.h"

namespace weir::processor {

/// A field of a JSON object. Strings are unescaped; everything else is JSON as it was written, so that numbers keep all
/// their digits.
struct JsonField {
  std::string_view name, text;
  enum class Kind : uint8_t { null, boolean, number, string, nested } kind = Kind::null;
};
/// The fields in order, valid until the next call on this thread. Errors: malformed, if the text is not a JSON object.
Result<std::span<const JsonField>> parse_flat_json(std::string_view json);

}  // namespace weir::processor
