#pragma once
#include <vector>

#include "replication/tier/tier_index.h"

namespace weir::replication {

/// The offsets between a tier's end and its leader's local start. There are some only if the metadata was set back,
/// or if the log's own retention was quicker than the tier's creation.
///
/// The objects that the metadata has forgotten are found by their names. The one that reaches farthest, and among
/// those the one of the highest epoch, is **adopted** as the newest, with all that its index has.
class Gap {
 public:
  enum class State : uint8_t {
    none,
    unknown,  // its objects have not been looked for yet
    adopted,  // the object is not committed yet
    deleted,  // the tier was empty, and no object has these offsets
    lost
  };

  /// `is_new`: the tier was created under this leader, so it cannot have had objects.
  Gap(TierContext& context, TierIndex& index, bool is_new);

  /// Call it regularly, and when the committed tier has changed.
  void step();
  State state() const { return state_; }
  /// Null in any other state.
  const TrailerPtr& adopted() const { return adopted_; }

 private:
  void try_next();
  /// Whether the log continues that object.
  bool fits(const wire::TierObject& object, const wire::TierTrailer& trailer) const;

  TierContext& c_;
  TierIndex& index_;
  State state_;
  bool is_searching_ = false;
  std::vector<wire::TierObject> candidates_;  // the best comes last
  TrailerPtr adopted_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
