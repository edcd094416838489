#pragma once
#include <cstdint>

namespace weir::wire {

struct Layout;

/// No version: higher than that of any message.
inline constexpr int16_t kNoVersion = 32767;

/// In which versions of its message a field is present, in which of them it may be null, and its tag if it is tagged
/// (KIP-482).
struct Facet {
  int16_t from;
  int16_t to;
  int16_t null_from;
  int16_t null_to;
  int16_t tag;  // -1 if the field is not tagged

  constexpr bool present(int16_t version) const { return version >= from && version <= to; }
  constexpr bool may_be_null(int16_t version) const { return version >= null_from && version <= null_to; }
};

}  // namespace weir::wire
