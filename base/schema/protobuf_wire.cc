#include "base/schema/protobuf_wire.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "base/util/bytes.h"
#include "base/util/long_step.h"
#include "base/util/varint.h"

namespace weir::schema::protobuf {

namespace {

enum class Wire : uint8_t { varint, fixed64, delimited, group_start, group_end, fixed32 };

Wire wire_of(Field::Type type) {
  switch (type) {
    case Field::TYPE_DOUBLE:
    case Field::TYPE_FIXED64:
    case Field::TYPE_SFIXED64:
      return Wire::fixed64;
    case Field::TYPE_FLOAT:
    case Field::TYPE_FIXED32:
    case Field::TYPE_SFIXED32:
      return Wire::fixed32;
    case Field::TYPE_STRING:
    case Field::TYPE_BYTES:
    case Field::TYPE_MESSAGE:
      return Wire::delimited;
    default:
      return Wire::varint;
  }
}

bool take_raw(std::string_view& rest, Wire wire, uint64_t& bits, std::string_view& bytes) {
  if (wire == Wire::varint) return take_varint(rest, bits);
  uint64_t size = wire == Wire::fixed32 ? 4 : 8;
  if (wire > Wire::fixed32 || (wire == Wire::delimited && !take_varint(rest, size)) || size > rest.size()) return false;
  if (wire == Wire::delimited)
    bytes = rest.substr(0, size);
  else
    bits = size == 4 ? load_le<uint32_t>(as_bytes(rest).data()) : load_le<uint64_t>(as_bytes(rest).data());
  rest.remove_prefix(size);
  return true;
}

void append_tag(std::string& out, const Field& field, Wire wire) {
  append_varint(out, static_cast<uint64_t>(field.number()) << 3 | static_cast<uint64_t>(wire));
}

template <class T>
bool parse_as(std::string_view text, int64_t& out) {
  T v = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), v);
  out = static_cast<int64_t>(v);
  return error == std::errc() && end == text.data() + text.size();
}

}  // namespace

bool take_varint(std::string_view& rest, uint64_t& out) {
  const uint8_t* start = as_bytes(rest).data();
  const size_t size = get_uvarint<64>(start, start + rest.size(), out);
  rest.remove_prefix(size);
  return size > 0;
}

void append_varint(std::string& out, uint64_t v) {
  uint8_t bytes[kVarint64Max];
  out += as_string({bytes, put_uvarint(bytes, v)});
}

bool can_be_read_as(const Field& written, const Field& read) {
  const auto may_be_delimited = [](const Field& f) { return f.is_repeated() || wire_of(f.type()) == Wire::delimited; };
  return wire_of(written.type()) == wire_of(read.type()) || (may_be_delimited(written) && may_be_delimited(read));
}

Value default_of(const Field& field) {
  switch (field.cpp_type()) {
    case Field::CPPTYPE_INT32:
      return {&field, field.default_value_int32()};
    case Field::CPPTYPE_INT64:
      return {&field, field.default_value_int64()};
    case Field::CPPTYPE_UINT32:
      return {&field, field.default_value_uint32()};
    case Field::CPPTYPE_UINT64:
      return {&field, static_cast<int64_t>(field.default_value_uint64())};
    case Field::CPPTYPE_DOUBLE:
      return {&field, std::bit_cast<int64_t>(field.default_value_double())};
    case Field::CPPTYPE_FLOAT:
      return {&field, std::bit_cast<int64_t>(double{field.default_value_float()})};
    case Field::CPPTYPE_BOOL:
      return {&field, field.default_value_bool()};
    case Field::CPPTYPE_ENUM:
      return {&field, field.default_value_enum()->number()};
    case Field::CPPTYPE_STRING:
      return {&field, 0, field.default_value_string()};
    default:
      return {&field};
  }
}

bool FieldValues::take(const Field& field, std::string_view& rest) {
  const Field::Type type = field.type();
  uint64_t bits = 0;
  Value v{&field};
  if (!take_raw(rest, wire_of(type), bits, v.bytes)) return false;
  const auto low = static_cast<uint32_t>(bits);
  switch (type) {
    case Field::TYPE_FLOAT:
      v.set_real(std::bit_cast<float>(low));
      break;
    case Field::TYPE_INT32:
    case Field::TYPE_SFIXED32:
    case Field::TYPE_ENUM:
      v.whole = static_cast<int32_t>(low);
      break;
    case Field::TYPE_UINT32:
      v.whole = low;
      break;
    case Field::TYPE_SINT32:
      v.whole = unzigzag32(low);
      break;
    case Field::TYPE_SINT64:
      v.whole = unzigzag64(bits);
      break;
    case Field::TYPE_BOOL:
      v.whole = bits != 0;
      break;
    default:
      v.whole = static_cast<int64_t>(bits);
  }
  if (type == Field::TYPE_INT32 || type == Field::TYPE_UINT32) v.cut_bits = v.whole ^ static_cast<int64_t>(bits);
  if (type == Field::TYPE_SINT32) v.cut_bits = v.whole ^ unzigzag64(bits);
  values_.push_back(v);
  return true;
}

bool FieldValues::add(const Message& message, std::string_view bytes) {
  int64_t open_groups = 0;  // no schema has groups, so they are skipped
  while (!bytes.empty()) {
    uint64_t tag = 0;
    if (!take_varint(bytes, tag) || tag < 8 || tag > UINT32_MAX) return false;
    const auto wire = static_cast<Wire>(tag & 7);
    const auto number = static_cast<int>(tag >> 3);
    const Field* field = message.FindFieldByNumber(number);
    if (!field && message.extension_range_count() > 0)
      field = message.file()->pool()->FindExtensionByNumber(&message, number);
    if (open_groups > 0) field = nullptr;
    if (field && wire == wire_of(field->type())) {
      if (!take(*field, bytes)) return false;
    } else if (wire == Wire::group_start || wire == Wire::group_end) {
      if ((open_groups += wire == Wire::group_start ? 1 : -1) < 0) return false;
    } else {
      std::string_view packed;
      if (!take_raw(bytes, wire, tag, packed)) return false;
      while (field && field->is_repeated() && !packed.empty())
        if (!take(*field, packed)) return false;
    }
  }
  return open_groups == 0;
}

void FieldValues::keep_last_of_each_oneof() {
  if (std::ranges::count_if(values_, [](const Value& v) { return v.field->real_containing_oneof() != nullptr; }) < 2)
    return;
  std::map<int, const Field*> last;  // null once another field of the oneof has come between
  for (auto v = values_.rbegin(); v != values_.rend(); ++v) {
    if (!v->field->real_containing_oneof()) continue;
    const Field*& kept = last.emplace(v->field->containing_oneof()->index(), v->field).first->second;
    if (kept != v->field) kept = v->field = nullptr;
  }
  std::erase_if(values_, [](const Value& v) { return !v.field; });
}

bool FieldValues::read(const Message& message, Values pieces) {
  stop_if_overdue();
  values_.clear();
  for (const Value& piece : pieces)
    if (!add(message, piece.bytes)) return false;
  if (message.real_oneof_decl_count() > 0) keep_last_of_each_oneof();
  const auto before = [](const Value& a, const Value& b) { return a.field->number() < b.field->number(); };
  if (!std::is_sorted(values_.begin(), values_.end(), before)) std::stable_sort(values_.begin(), values_.end(), before);
  return true;
}

bool FieldValues::read(const Message& message, std::string_view bytes) {
  const Value whole{.bytes = bytes};
  return read(message, Values(&whole, 1));
}

Values FieldValues::of(const Field& field) const {
  const auto first = std::partition_point(values_.begin(), values_.end(),
                                          [&](const Value& v) { return v.field->number() < field.number(); });
  return {first, std::find_if(first, values_.end(), [&](const Value& v) { return v.field != &field; })};
}

Value FieldValues::last_or_default(const Field& field) const {
  const Values found = of(field);
  return found.empty() ? default_of(field) : found.back();
}

std::optional<std::vector<std::pair<std::string, std::vector<Value>>>> map_entries(Values entries) {
  std::vector<std::pair<std::string, std::vector<Value>>> out;
  std::map<std::string, size_t> places;
  FieldValues fields;
  for (const Value& entry : entries) {
    const Message& type = *entry.field->message_type();
    if (!fields.read(type, entry.bytes)) return std::nullopt;
    const auto [place, added] = places.emplace(key_text(fields.last_or_default(*type.field(0))), out.size());
    if (added) out.emplace_back().first = place->first;
    const Values values = fields.of(*type.field(1));
    out[place->second].second.assign(values.begin(), values.end());
  }
  return out;
}

std::string key_text(const Value& key) {
  switch (key.field->cpp_type()) {
    case Field::CPPTYPE_STRING:
      return std::string(key.bytes);
    case Field::CPPTYPE_BOOL:
      return key.whole ? "true" : "false";
    case Field::CPPTYPE_UINT64:
      return std::to_string(static_cast<uint64_t>(key.whole));
    default:
      return std::to_string(key.whole);
  }
}

bool parse_key(std::string_view text, Value& out) {
  switch (out.field->cpp_type()) {
    case Field::CPPTYPE_STRING:
      out.bytes = text;
      return true;
    case Field::CPPTYPE_BOOL:
      return (out.whole = text == "true") || text == "false";
    case Field::CPPTYPE_UINT32:
      return parse_as<uint32_t>(text, out.whole);
    case Field::CPPTYPE_UINT64:
      return parse_as<uint64_t>(text, out.whole);
    case Field::CPPTYPE_INT64:
      return parse_as<int64_t>(text, out.whole);
    default:
      return parse_as<int32_t>(text, out.whole);
  }
}

void append_value(std::string& out, const Value& value) {
  const Field& field = *value.field;
  if (value.is_implied() && !field.containing_type()->map_key()) return;
  const Field::Type type = field.type();
  const Wire wire = wire_of(type);
  if (!field.is_repeated() || !field.is_packed()) append_tag(out, field, wire);
  auto bits = static_cast<uint64_t>(value.whole);
  if (type == Field::TYPE_FLOAT) bits = std::bit_cast<uint32_t>(static_cast<float>(value.real()));
  if (type == Field::TYPE_UINT32) bits = static_cast<uint32_t>(bits);
  if (type == Field::TYPE_SINT32 || type == Field::TYPE_SINT64) bits = zigzag64(value.whole);
  if (wire == Wire::varint) return append_varint(out, bits);
  if (wire == Wire::delimited) {
    append_varint(out, value.bytes.size());
    out += value.bytes;
    return;
  }
  uint8_t bytes[sizeof bits];
  store_le(bytes, bits);
  out += as_string(bytes).substr(0, wire == Wire::fixed32 ? 4 : 8);
}

void end_repeated(std::string& out, size_t start, const Field& field) {
  if (out.size() == start || !field.is_packed()) return;
  std::string head;
  append_tag(head, field, Wire::delimited);
  append_varint(head, out.size() - start);
  out.insert(start, head);
}

}  // namespace weir::schema::protobuf
