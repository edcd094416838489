#pragma once
#include <string_view>

#include "base/util/bytes.h"
#include "base/util/uuid.h"

/// A topic that is restored where it was deleted cannot have its old id, because a node may still have those logs. Its
/// new id differs from the old one only in bytes 2 and 3. So a job can tell it from a new topic of the same name.
namespace weir {

inline Uuid next_in_lineage(Uuid id) {
  if (++id.bytes[3] == 0) ++id.bytes[2];
  return id;
}

/// The part of an id that all ids of its lineage share. It refers to `id`.
inline std::string_view lineage_bytes(const Uuid& id) { return as_string(id.bytes).substr(4); }

inline bool same_lineage(const Uuid& a, const Uuid& b) {
  return a.bytes[0] == b.bytes[0] && a.bytes[1] == b.bytes[1] && lineage_bytes(a) == lineage_bytes(b);
}

}  // namespace weir
