#pragma once
#include <vector>

#include "base/wire/messages/metadata.h"
#include "tools/services/mirror/state/state.h"

/// Tells a source that has come back empty, under its old cluster id, from one that has deleted some topics. Pure.
namespace weir::mirror {

inline constexpr const char* kSourceLifeKey = "sync/source";

/// Topics are named by a hash of their id, or of their name if they have none.
struct SourceLife {
  /// A few of the source's topics, internal ones first. While one of them exists, the source has kept its data.
  std::vector<int64_t> witnesses{};
  /// The originals that the mirror had when they all vanished together with the witnesses. Empty while it is well.
  std::vector<int64_t> lost{};

  bool operator==(const SourceLife&) const = default;
  void fields(auto& v) const { v.field("witnesses", witnesses).field("lost", lost); }
};

SourceLife stored_life(const State& state);
/// `source` lists all topics. A loss ends when the old topics are back, or when none of their copies is left to follow.
SourceLife next_life(const State& state, const wire::MetadataResponse& source);

}  // namespace weir::mirror
