#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/wire/field.h"

namespace weir::wire {

/// A share group member's client and subscription (KIP-932).
struct ShareGroupMemberMetadataValue {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  std::optional<std::string> rack_id;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> subscribed_topic_names;
  bool operator==(const ShareGroupMemberMetadataValue&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("RackId", rack_id, always().nullable());
    v.field("ClientId", client_id);
    v.field("ClientHost", client_host);
    v.field("SubscribedTopicNames", subscribed_topic_names);
  }
};

}  // namespace weir::wire
