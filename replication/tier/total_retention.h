#pragma once
#include <optional>

#include "replication/tier/tier_index.h"

namespace weir::replication {

/// Finds the start that retention.ms and retention.bytes call for, over one led tier and its log together. Only
/// committed objects count, and they go whole. If all of them have expired, the store is not asked.
class TotalRetention {
 public:
  TotalRetention(TierContext& context, TierIndex& index)
      : c_(context), index_(index), start_(context.tier->start), start_position_(context.tier->start_position) {}

  /// Proposes a change if one is due.
  void look();
  /// Whether the tier's start has moved without this class, so that its position is not known.
  bool is_stale() const { return c_.tier->start > start_; }
  Offset start() const { return start_; }
  int64_t start_position() const { return start_position_; }

 private:
  TierIndex::Wanted keeps() const;
  /// Where the log would start if there were no tier.
  Offset start_of_log() const;
  void want(Offset start, int64_t position);

  TierContext& c_;
  TierIndex& index_;
  Offset start_;
  int64_t start_position_;
  std::optional<wire::TierEntry> first_;  // the oldest object that stays
  bool is_searching_ = false;
};

}  // namespace weir::replication
