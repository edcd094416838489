#include "processor/keys/sort_key.h"

#include "processor/keys/ordered_bytes.h"

namespace weir::processor {

void SortKeyEncoder::append(std::string& out, const std::vector<const Vector*>& columns, size_t row) const {
  for (size_t c = 0; c < parts_.size(); ++c) {
    const Vector& v = *columns[c];
    bool null = v.null[row];
    const char tag = null == parts_[c].nulls_first ? '\0' : '\1';
    if (!null && !v.type.is_string()) {
      const uint64_t bits = v.type.is_float() ? ordered_bits(v.reals[row]) : ordered_bits(v.ints[row]);
      uint8_t bytes[9] = {static_cast<uint8_t>(tag)};
      store_be(bytes + 1, parts_[c].descending ? ~bits : bits);
      out.append(as_string(bytes));
      continue;
    }
    out += tag;
    if (null) continue;
    size_t from = out.size();
    append_ordered_text(out, v.strings[row]);
    if (parts_[c].descending)
      for (size_t i = from; i < out.size(); ++i) out[i] = static_cast<char>(~out[i]);
  }
}

}  // namespace weir::processor
