#pragma once
#include <optional>

#include "replication/tier/tier_index.h"
#include "replication/tier/upkeep.h"

namespace weir::replication {

/// Compares the index of one led tier with a listing, once a day. An object that is missing is written again if the
/// log still has its records. Otherwise they are reported as lost. A node audits one tier at a time.
class Audit {
 public:
  Audit(TierContext& context, TierIndex& index, Upkeep& upkeep);

  void tick();
  /// The log must keep the records from here on, because their object is missing.
  Offset needed_from() const { return needed_from_; }

 private:
  struct Round {
    CreditLine::Credit turn;
    Offset cursor = 0, end = 0;
    StoreAccess::Names names{};  // the page of the listing that the cursor has reached
    bool has_last_page = false;
    log::OffsetSpan missing{};  // a run of objects that is not reported yet
  };
  void step();
  void compare(const TierIndex::Found& found);
  void list_from(const wire::TierObject& object);
  void write_again(TierEntries index);
  void note_missing(log::OffsetSpan offsets);
  void finish(bool is_complete);

  TierContext& c_;
  TierIndex& index_;
  Upkeep& upkeep_;
  MonoTime due_at_;
  std::optional<Round> round_;
  Offset needed_from_ = INT64_MAX;
  Lifetime lifetime_;
};

}  // namespace weir::replication
