#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The forms that a key or a value can have. Numbers are big-endian, as Kafka's serializers write them.
namespace weir::manage {

enum class Form : uint8_t { automatic, raw, schema, int16, int32, int64, float32, float64, uuid };

/// As users write them, in the order of Form.
const std::vector<std::string>& form_names();
inline const std::string& name_of_form(Form form) { return form_names()[static_cast<size_t>(form)]; }
/// `otherwise` if there is no such name.
Form form_named(std::string_view name, Form otherwise);

/// For numbers and UUIDs. Both give nothing if the input does not fit, and for other forms.
std::optional<std::string> form_text(Form form, std::string_view bytes);
std::optional<std::string> form_bytes(Form form, std::string_view text);

/// Whether this is UTF-8 without control characters, apart from tabs and line ends.
bool is_plain_text(std::string_view bytes);
/// The number or UUID that the bytes probably are, or raw. Values are often binary in other ways, so of them only small
/// whole numbers are recognized.
Form likely_form(std::string_view bytes, bool is_key);

}  // namespace weir::manage
