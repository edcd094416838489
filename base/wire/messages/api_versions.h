#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"

namespace weir::wire {

/// Asks which APIs and versions the broker supports; the first request of most clients (KIP-35). Names the client's
/// software from version 3 on (KIP-511).
struct ApiVersionsRequest {
  static constexpr int16_t kApiKey = 18;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 5;
  static constexpr int16_t kFlexibleSince = 3;

  std::string client_software_name;
  std::string client_software_version;
  /// The node that the client means to reach: both or neither (KIP-1242).
  std::optional<std::string> cluster_id{};
  int32_t node_id = -1;
  bool operator==(const ApiVersionsRequest&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ClientSoftwareName", client_software_name, since(3));
    v.field("ClientSoftwareVersion", client_software_version, since(3));
    v.field("ClusterId", cluster_id, since(5).nullable());
    v.field("NodeId", node_id, since(5));
  }
};

/// Version ranges of all APIs and, in tagged fields, the features (KIP-584). The response to an unsupported version is
/// an error in version 0 (KIP-511).
struct ApiVersionsResponse {
  static constexpr int16_t kApiKey = 18;
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 5;
  static constexpr int16_t kFlexibleSince = 3;

  struct ApiVersion {
    int16_t api_key = 0;
    int16_t min_version = 0;
    int16_t max_version = 0;
    bool operator==(const ApiVersion&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("ApiKey", api_key);
      v.field("MinVersion", min_version);
      v.field("MaxVersion", max_version);
    }
  };

  struct SupportedFeatureKey {
    std::string name;
    int16_t min_version = 0;
    int16_t max_version = 0;
    bool operator==(const SupportedFeatureKey&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Name", name, since(3));
      v.field("MinVersion", min_version, since(3));
      v.field("MaxVersion", max_version, since(3));
    }
  };

  struct FinalizedFeatureKey {
    std::string name;
    int16_t max_version_level = 0;
    int16_t min_version_level = 0;
    bool operator==(const FinalizedFeatureKey&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("Name", name, since(3));
      v.field("MaxVersionLevel", max_version_level, since(3));
      v.field("MinVersionLevel", min_version_level, since(3));
    }
  };

  /// Our own extension, sent only to other nodes (replication/quorum/identity.h).
  struct NodeIdentity {
    int32_t node_id = -1;
    std::string cluster_id;
    weir::Uuid incarnation_id;
    weir::Uuid directory_id;
    int32_t leader_id = -1;       // of the metadata quorum, if the node is in contact with one
    bool lacks_metadata = false;  // so it may not vote
    /// Its own incarnation id, and those that respond to it as voters. Empty before release 0.3.0.
    std::vector<weir::Uuid> reaches{};
    bool operator==(const NodeIdentity&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("NodeId", node_id);
      v.field("ClusterId", cluster_id);
      v.field("IncarnationId", incarnation_id);
      v.field("DirectoryId", directory_id);
      v.field("LeaderId", leader_id);
      v.field("LacksMetadata", lacks_metadata);
      v.field("Reaches", reaches, since(3).tagged(0));
    }
  };

  int16_t error_code = 0;
  std::vector<ApiVersion> api_keys;
  int32_t throttle_time_ms = 0;
  std::vector<SupportedFeatureKey> supported_features;
  int64_t finalized_features_epoch = -1;
  std::vector<FinalizedFeatureKey> finalized_features;
  bool zk_migration_ready = false;
  NodeIdentity identity;
  bool operator==(const ApiVersionsResponse&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("ErrorCode", error_code);
    v.field("ApiKeys", api_keys);
    v.field("ThrottleTimeMs", throttle_time_ms, since(1));
    v.field("SupportedFeatures", supported_features, since(3).tagged(0));
    v.field("FinalizedFeaturesEpoch", finalized_features_epoch, since(3).tagged(1));
    v.field("FinalizedFeatures", finalized_features, since(3).tagged(2));
    v.field("ZkMigrationReady", zk_migration_ready, since(3).tagged(3));
    v.field("Identity", identity, since(3).tagged(10'000));
  }
};

}  // namespace weir::wire
