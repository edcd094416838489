#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/quorum_structs.h"

namespace weir::wire {

/// A controller's endpoints and features (KIP-919).
struct RegisterControllerRecord {
  static constexpr int16_t kApiKey = 27;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  using ControllerEndpoint = RegisteredListener;
  using ControllerFeature = RegisteredFeature;

  int32_t controller_id = 0;
  weir::Uuid incarnation_id;
  bool zk_migration_ready = false;
  std::vector<ControllerEndpoint> end_points;
  std::vector<ControllerFeature> features;
  bool operator==(const RegisterControllerRecord&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ControllerId", controller_id);
    v.field("IncarnationId", incarnation_id);
    v.field("ZkMigrationReady", zk_migration_ready);
    v.field("EndPoints", end_points);
    v.field("Features", features);
  }
};

}  // namespace weir::wire
