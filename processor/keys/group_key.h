#pragma once
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "processor/expr/vector.h"

namespace weir::processor {

/// Encodes grouping keys as bytes. Each column is a byte (0: null, 1: a value) and the value: 8 bytes, or a string's
/// length (4 bytes) and its bytes. -0.0 equals 0.0, and all NaNs are equal.
class GroupKeyCodec {
 public:
  explicit GroupKeyCodec(std::vector<Type> types) : types_(std::move(types)) {}

  /// Encodes row `row` into `into`; the view is valid until `into` changes.
  std::string_view encode(const std::vector<const Vector*>& columns, size_t row, std::vector<uint8_t>& into) const;
  /// The inverse, into row `row`. Strings point into `key`.
  void decode(std::string_view key, std::vector<Vector>& columns, size_t first_column, size_t row) const;
  /// Null first, then by value: strings by bytes, numbers numerically, false before true.
  bool less(std::string_view a, std::string_view b) const;
  /// A number that is never greater for a lesser key, so that most comparisons need no more than it.
  uint64_t prefix(std::string_view key) const;
  /// Appends the key as bytes that compare as less() does: each column as SortKeyEncoder writes it.
  void append_ordered(std::string_view key, std::string& out) const;
  /// The inverse: replaces `key`. False if the bytes are no such key.
  bool from_ordered(std::string_view ordered, std::string& key) const;
  /// Whether untrusted bytes are a valid key of these types.
  bool valid(std::string_view key) const;
  const std::vector<Type>& types() const { return types_; }

 private:
  std::vector<Type> types_;
};

/// The encoded keys of the rows of a batch. They are encoded column by column, which is faster than row by row, unless
/// they are too large for that: many rows may share one long string.
class EncodedKeys {
 public:
  static constexpr size_t kBytesMax = 4 << 20;  // of all keys at once

  /// The codec and the columns must stay valid while keys are read.
  void encode(const GroupKeyCodec& codec, const std::vector<const Vector*>& columns, Selection rows);
  /// Valid until the next call of either function.
  std::string_view of(size_t row) { return all_ ? keys_[row] : codec_->encode(*columns_, row, bytes_); }
  /// All keys by row, or null if they are too large to be there at once.
  const std::string_view* all() const { return all_ ? keys_.data() : nullptr; }

 private:
  const GroupKeyCodec* codec_ = nullptr;
  const std::vector<const Vector*>* columns_ = nullptr;
  bool all_ = true;
  std::vector<std::string_view> keys_ = std::vector<std::string_view>(kBatchRows);
  std::vector<uint8_t> bytes_;
};

}  // namespace weir::processor
