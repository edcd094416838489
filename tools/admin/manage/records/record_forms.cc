#include "tools/admin/manage/records/record_forms.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstring>

#include <fmt/format.h>

#include "base/text/ascii.h"
#include "base/text/hex.h"
#include "base/text/utf8.h"

namespace weir::manage {
namespace {

static_assert(std::endian::native == std::endian::little);

template <class T>
T big_endian_number(std::string_view bytes) {
  T number{};
  std::ranges::reverse_copy(bytes, reinterpret_cast<char*>(&number));
  return number;
}

/// Calls `use` with a zero of the form's type.
template <class F>
std::optional<std::string> with_number_of(Form form, const F& use) {
  if (form == Form::int16) return use(int16_t{});
  if (form == Form::int32) return use(int32_t{});
  if (form == Form::int64) return use(int64_t{});
  if (form == Form::float32) return use(float{});
  return form == Form::float64 ? use(double{}) : std::nullopt;
}

/// As a long it would be above 4e18. A hash of that size has 16 or 17 digits as a double.
bool is_everyday_double(double number) {
  return std::abs(number) >= 1e-9 && std::abs(number) < 1e15 && fmt::formatted_size("{}", std::abs(number)) <= 13;
}

}  // namespace

const std::vector<std::string>& form_names() {
  static const std::vector<std::string> names{"auto", "raw",   "schema", "short", "int",
                                              "long", "float", "double", "uuid"};
  return names;
}

Form form_named(std::string_view name, Form otherwise) {
  const auto found = std::ranges::find(form_names(), name);
  return found == form_names().end() ? otherwise : static_cast<Form>(found - form_names().begin());
}

std::optional<std::string> form_text(Form form, std::string_view bytes) {
  if (form == Form::uuid) return uuid_as_text(bytes);
  return with_number_of(form, [&]<class T>(T /*zero*/) -> std::optional<std::string> {
    if (bytes.size() != sizeof(T)) return std::nullopt;
    return fmt::to_string(big_endian_number<T>(bytes));
  });
}

std::optional<std::string> form_bytes(Form form, std::string_view text) {
  if (form == Form::uuid) return uuid_as_bytes(text);
  return with_number_of(form, [&](auto number) -> std::optional<std::string> {
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
    std::string bytes(reinterpret_cast<const char*>(&number), sizeof number);
    std::ranges::reverse(bytes);
    return bytes;
  });
}

bool is_plain_text(std::string_view bytes) {
  const auto is_control = [](unsigned char c) { return (c < ' ' && c != '\t' && c != '\n' && c != '\r') || c == 0x7F; };
  return std::ranges::none_of(bytes, is_control) && find_invalid_utf8(bytes) == std::string_view::npos;
}

Form likely_form(std::string_view bytes, bool is_key) {
  const size_t size = bytes.size();
  if (size < 2 || size > 16 || !std::has_single_bit(size) || is_plain_text(bytes)) return Form::raw;
  if (!is_key && (size == 2 || size == 16 || bytes[0] != 0 || bytes[1] != 0)) return Form::raw;
  if (size == 8) return is_everyday_double(big_endian_number<double>(bytes)) ? Form::float64 : Form::int64;
  if (size < 8) return size == 2 ? Form::int16 : Form::int32;
  const int version = static_cast<uint8_t>(bytes[6]) >> 4, variant = static_cast<uint8_t>(bytes[8]) >> 6;
  return version >= 1 && version <= 8 && variant == 2 ? Form::uuid : Form::raw;  // RFC 9562 §4
}

}  // namespace weir::manage
