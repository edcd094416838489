#include "processor/formats/raw/raw_format.h"

#include <algorithm>
#include <bit>

#include "base/util/bytes.h"

namespace weir::processor {

namespace {

/// Bytes of a number; 0 for types that are bytes themselves.
size_t width(TypeKind kind) {
  switch (kind) {
    case TypeKind::boolean:
    case TypeKind::tinyint:
      return 1;
    case TypeKind::smallint:
      return 2;
    case TypeKind::integer:
    case TypeKind::float_:
      return 4;
    case TypeKind::bigint:
    case TypeKind::double_:
      return 8;
    default:
      return 0;
  }
}

}  // namespace

bool raw_holds(Type type) { return type.is_text() || type.kind == TypeKind::bytes || width(type.kind) > 0; }

RawDecoder::RawDecoder(const RawFormat& format, const std::vector<RecordField>& fields, size_t value_count,
                       const std::vector<int>& wanted)
    : format_(format), storage_(fields[0].column->type), columns_(value_count) {
  if (std::find(wanted.begin(), wanted.end(), fields[0].number) != wanted.end())
    columns_[static_cast<size_t>(fields[0].number)] = &storage_;
}

RecordDecoder::Outcome RawDecoder::decode(std::string_view value, size_t /*readable*/, size_t row) {
  storage_.null[row] = 0;
  const size_t size = width(storage_.type.kind);
  if (size == 0) {
    storage_.strings[row] = value;
    return Outcome::decoded;
  }
  if (value.size() != size) {
    failure_ = "a " + type_name(storage_.type) + " has " + std::to_string(size) + " bytes, the record " +
               std::to_string(value.size());
    return Outcome::failed;
  }
  uint64_t bits = 0;
  for (size_t i = 0; i < size; ++i)
    bits = bits << 8 | static_cast<uint8_t>(value[format_.little_endian ? size - 1 - i : i]);
  if (storage_.type.kind == TypeKind::double_)
    storage_.reals[row] = std::bit_cast<double>(bits);
  else if (storage_.type.kind == TypeKind::float_)
    storage_.reals[row] = static_cast<double>(std::bit_cast<float>(static_cast<uint32_t>(bits)));
  else if (storage_.type.is_boolean())
    storage_.ints[row] = bits != 0;
  else
    storage_.ints[row] = wrap_to(storage_.type.kind, static_cast<int64_t>(bits));
  return Outcome::decoded;
}

void RawWriter::append(std::string& out, const std::vector<const Vector*>& values, size_t row) const {
  const Vector& v = *values[column_];
  if (v.null[row]) return;
  const size_t size = width(v.type.kind);
  if (size == 0) return void(out += v.strings[row]);
  uint64_t bits = v.type.kind == TypeKind::double_  ? std::bit_cast<uint64_t>(written_real(v, row))
                  : v.type.kind == TypeKind::float_ ? std::bit_cast<uint32_t>(static_cast<float>(written_real(v, row)))
                                                    : static_cast<uint64_t>(v.ints[row]);
  for (size_t i = 0; i < size; ++i) out += static_cast<char>(bits >> 8 * (format_.little_endian ? i : size - 1 - i));
}

}  // namespace weir::processor
