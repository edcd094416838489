#include "log/recovery/checkpoint_text.h"

namespace weir::log {

std::string offsets_to_text(const OffsetMap& offsets) {
  std::string out = "0\n" + std::to_string(offsets.size()) + "\n";
  for (const auto& [tp, offset] : offsets) {
    CHECK(offset >= 0, "a checkpointed offset is never negative", offset);
    out += tp.topic + " " + std::to_string(tp.partition) + " " + std::to_string(offset) + "\n";
  }
  return out;
}

}  // namespace weir::log
