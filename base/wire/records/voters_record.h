#pragma once
#include <optional>
#include <string>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/uuid.h"
#include "base/wire/field.h"
#include "base/wire/quorum_structs.h"

namespace weir::wire {

/// The voters of the metadata quorum from here on (KIP-853).
struct VotersRecord {
  static constexpr int16_t kMinVersion = 0;
  static constexpr int16_t kMaxVersion = 0;
  static constexpr int16_t kFlexibleSince = 0;

  using Endpoint = VoterListener;
  using KRaftVersionFeature = KRaftVersionRange;

  struct Voter {
    int32_t voter_id = 0;
    weir::Uuid voter_directory_id;
    std::vector<Endpoint> endpoints;
    KRaftVersionFeature kraft_version_feature;
    bool operator==(const Voter&) const = default;
    template <class V>
    void fields(V& v) {
      v.field("VoterId", voter_id);
      v.field("VoterDirectoryId", voter_directory_id);
      v.field("Endpoints", endpoints);
      v.field("KRaftVersionFeature", kraft_version_feature);
    }
  };

  int16_t version = 0;
  std::vector<Voter> voters;
  bool operator==(const VotersRecord&) const = default;
  template <class V>
  void fields(V& v) {
    v.field("Version", version);
    v.field("Voters", voters);
  }
};

}  // namespace weir::wire
