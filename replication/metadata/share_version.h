#pragma once
#include <string>

#include "base/config/dead_letter_keys.h"
#include "replication/metadata/image.h"

namespace weir::replication {

inline constexpr const char* kShareFeature = "share.version";
/// Dead letters (KIP-1191).
inline constexpr int16_t kDeadLetterVersion = 2;

inline int16_t share_version(const MetadataImage& image) { return image.level_of(kShareFeature); }

/// Empty if the group has none, or the feature is off.
inline std::string dead_letter_topic(const MetadataImage& image, const std::string& group) {
  const ConfigMap& settings = image.config(ConfigType::group, group);
  const auto found = settings.find(config::kLetterTopicKey);
  return found == settings.end() || share_version(image) < kDeadLetterVersion ? "" : found->second;
}

}  // namespace weir::replication
