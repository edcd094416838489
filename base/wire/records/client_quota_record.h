#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/nested_structs.h"

namespace weir::wire {

/// A quota was set or removed (KIP-546).
struct ClientQuotaRecord {
  static constexpr int16_t kApiKey = 14;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  using EntityData = QuotaEntityPart;

  std::vector<EntityData> entity;
  std::string key;
  double value = 0.0;
  bool remove = false;
  bool operator==(const ClientQuotaRecord&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Entity", entity);
    v.field("Key", key);
    v.field("Value", value);
    v.field("Remove", remove);
  }
};

}  // namespace weir::wire
