#pragma once
#include <string_view>

namespace weir {

/// The read-only setting that marks a topic as a copy, to which only its copier writes. It is described only where it
/// is set. Its value is one of these prefixes and a name.
inline constexpr const char* kCopySetting = "weir.copy";
inline constexpr const char* kMirrorMark = "mirror:";
inline constexpr const char* kCutMark = "cut:";  // during a cutover: cut:NAME:ATTEMPT
inline constexpr const char* kRestoreMark = "restore:";
inline constexpr const char* kBackMark = "back:";

/// Whether the records of a topic with this mark come from another cluster. Under `back:` they go to one.
inline bool is_inbound_copy(std::string_view mark) {
  return mark.starts_with(kMirrorMark) || mark.starts_with(kCutMark) || mark.starts_with(kRestoreMark);
}

}  // namespace weir
