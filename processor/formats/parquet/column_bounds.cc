#include "processor/formats/parquet/column_bounds.h"

#include <cmath>

#include "base/text/characters.h"

namespace weir::processor {
namespace {

/// Removes the last byte, or the last character of a text, even an incomplete one, and returns it.
std::string pop_bound_end(std::string& bound, bool is_text) {
  size_t size = bound.size() - 1;
  while (is_text && size > 0 && is_continuation(bound[size])) --size;
  std::string end = bound.substr(size);
  bound.resize(size);
  return end;
}

/// Makes the bound greater than all values that begin with it. False if nothing is.
bool raise_bound(std::string& bound, bool is_text) {
  while (!bound.empty()) {
    std::string end = pop_bound_end(bound, is_text);
    if (end == "\xFF") continue;
    end.back() = static_cast<char>(static_cast<uint8_t>(end.back()) + 1);
    if (!is_text || utf8_length(end) == end.size()) {
      bound += end;
      return true;
    }
  }
  return false;
}

/// Gives a floating-point zero this sign byte, and leaves other numbers alone.
void sign_zero_bound(std::string& bound, char sign) {
  if (bound.find_first_not_of('\0') >= bound.size() - 1 && (bound.back() & 0x7F) == 0) bound.back() = sign;
}

}  // namespace

template <class Key>
void ColumnBounds::widen(const PlainValues& values, Key key) {
  std::string_view min = has_values_ ? min_ : values.at(0), max = has_values_ ? max_ : min;
  auto min_key = key(min), max_key = key(max);
  values.each([&](std::string_view value) {
    const auto value_key = key(value);
    if (value_key < min_key) {
      min = value;
      min_key = value_key;
    }
    if (max_key < value_key) {
      max = value;
      max_key = value_key;
    }
  });
  const size_t kept = leaf_.width ? leaf_.width : bytes_max_ + 1;
  min_ = min.substr(0, kept);
  max_ = max.substr(0, kept);
  has_values_ = true;
}

template <class Number>
void ColumnBounds::widen_numbers(const PlainValues& values) {
  widen(values, [this](std::string_view value) {
    const auto number = load_le<Number>(as_bytes(value).data());
    if (std::isnan(number)) has_nan_ = true;
    return number;
  });
}

void ColumnBounds::add(const PlainValues& values) {
  using Physical = ParquetLeaf::Physical;
  if (values.bytes().empty()) return;
  switch (leaf_.physical) {
    case Physical::boolean:
      return widen_numbers<uint8_t>(values);
    case Physical::int32:
      return widen_numbers<int32_t>(values);
    case Physical::int64:
      return widen_numbers<int64_t>(values);
    case Physical::float32:
      return widen_numbers<float>(values);
    case Physical::float64:
      return widen_numbers<double>(values);
    case Physical::bytes:
      return widen(values, [](std::string_view value) { return value; });
    case Physical::fixed:
      return widen(values, [](std::string_view value) { return std::pair(static_cast<int8_t>(value[0]), value); });
    case Physical::int96:
      return;  // it has no order
  }
}

ThriftStruct ColumnBounds::statistics(size_t nulls) const {
  ThriftStruct out;
  out.i64(3, nulls);
  // To Spark and DuckDB, NaN is the greatest number. Bounds must not contain it, so they would hide it from `x > 1`.
  if (!has_values_ || has_nan_) return out;
  std::string min = min_, max = max_;
  if (leaf_.is_float()) {
    sign_zero_bound(min, '\x80');
    sign_zero_bound(max, 0);
  }
  if (leaf_.width == 0 && min.size() > bytes_max_) pop_bound_end(min, leaf_.is_text);
  if (leaf_.width == 0 && max.size() > bytes_max_) {
    pop_bound_end(max, leaf_.is_text);
    if (!raise_bound(max, leaf_.is_text)) return out;
  }
  return out.binary(5, max).binary(6, min).flag(7, max == max_).flag(8, min == min_);  // the flags: whether exact
}

}  // namespace weir::processor
