#include "base/schema/avro_binary.h"

namespace weir::schema {

bool AvroInput::take_scalar(const AvroType& type, Scalar& out) {
  using enum AvroType::Kind;
  out.whole = type.scale;
  size_t index = 0;
  switch (type.kind) {
    case boolean:
      if (at_ == end_) return false;
      out.whole = *at_++ == 1;
      return true;
    case int_:
      return take_int(out.whole);
    case long_:
      return take_long(out.whole);
    case float_:
      return take_real<float>(out.real);
    case double_:
      return take_real<double>(out.real);
    case bytes:
    case string:
      return take_bytes(out.bytes);
    case fixed:
      return take_fixed(type.size, out.bytes);
    case enum_:
      if (!take_index(type.symbols.size(), index)) return false;
      out.bytes = type.symbols[index];
      return true;
    case record:
      return take_int(out.whole) && take_bytes(out.bytes);
    default:
      return true;
  }
}

bool AvroInput::skip(const AvroType& type, int depth) {
  if (!count_value(depth)) return false;
  if (Scalar ignored; is_scalar(type)) return take_scalar(type, ignored);
  if (size_t i = 0; type.kind == AvroType::Kind::union_)
    return take_index(type.branches.size(), i) && skip(*type.branches[i], depth);
  if (type.element) return take_elements(type, [&](std::string_view) { return skip(*type.element, depth + 1); });
  for (const AvroType::Field& field : type.fields)
    if (!skip(*field.type, depth + 1)) return false;
  return true;
}

std::string_view without_sign_bytes(std::string_view number) {
  while (number.size() > 1 && number[0] == ((number[1] & 0x80) ? '\xFF' : '\0')) number.remove_prefix(1);
  return number;
}

bool append_avro_scalar(std::string& out, const AvroType& type, const AvroInput::Scalar& value) {
  using enum AvroType::Kind;
  auto append_real = [&](auto real) { out.append(reinterpret_cast<const char*>(&real), sizeof real); };
  switch (type.kind) {
    case boolean:
      out += static_cast<char>(value.whole != 0);
      return true;
    case int_:
    case long_:
      append_avro_long(out, value.whole);
      return type.kind == long_ || value.whole == static_cast<int32_t>(value.whole);
    case float_:
      append_real(static_cast<float>(value.real));
      return true;
    case double_:
      append_real(value.real);
      return true;
    case record:
      append_avro_long(out, value.whole);
      [[fallthrough]];
    case bytes:
    case string:
      append_avro_bytes(out, value.bytes);
      return true;
    case fixed:
      if (type.precision > 0 && !value.bytes.empty() && value.bytes.size() < type.size && type.size <= kAvroDigitsMax)
        out.append(type.size - value.bytes.size(), (value.bytes[0] & 0x80) ? '\xFF' : '\0');
      else if (value.bytes.size() != type.size)
        return false;
      out += value.bytes;
      return true;
    case enum_:
      if (const auto index = type.position(value.bytes)) {
        append_avro_long(out, static_cast<int64_t>(*index));
        return true;
      }
      return false;
    default:
      return true;
  }
}

}  // namespace weir::schema
