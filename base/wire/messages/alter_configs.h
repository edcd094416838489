#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/nested_structs.h"

namespace weir::wire {

/// Replaces all dynamic settings of a resource (KIP-133); superseded by IncrementalAlterConfigs.
struct AlterConfigsRequest {
  static constexpr int16_t kApiKey = 33;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 2;
  static constexpr int16_t kFlexibleSince = 2;

  struct AlterableConfig {
    std::string name;
    std::optional<std::string> value{std::in_place};
    bool operator==(const AlterableConfig&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Name", name);
      v.field("Value", value, always().nullable());
    }
  };

  struct AlterConfigsResource {
    int8_t resource_type = 0;
    std::string resource_name;
    std::vector<AlterableConfig> configs;
    bool operator==(const AlterConfigsResource&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("ResourceType", resource_type);
      v.field("ResourceName", resource_name);
      v.field("Configs", configs);
    }
  };

  std::vector<AlterConfigsResource> resources;
  bool validate_only = false;
  bool operator==(const AlterConfigsRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Resources", resources);
    v.field("ValidateOnly", validate_only);
  }
};

struct AlterConfigsResponse {
  static constexpr int16_t kApiKey = 33;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 2;
  static constexpr int16_t kFlexibleSince = 2;

  using AlterConfigsResourceResponse = AlteredConfigsResult;

  int32_t throttle_time_ms = 0;
  std::vector<AlterConfigsResourceResponse> responses;
  bool operator==(const AlterConfigsResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ThrottleTimeMs", throttle_time_ms);
    v.field("Responses", responses);
  }
};

}  // namespace weir::wire
