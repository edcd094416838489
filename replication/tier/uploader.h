#pragma once
#include <deque>
#include <memory>
#include <optional>
#include <string>

#include "replication/tier/object_draft.h"
#include "replication/tier/tier_index.h"

namespace weir::replication {

/// Writes the stable records of one led partition to the store, once they fill an object or local retention wants them.
///
/// It drafts one object at a time, and sends several at once. They form a **chain** that continues the committed tier,
/// and each has the earlier ones in its index. So an object is proposed only when all before it are stored. A write
/// that fails is repeated with the same name and bytes.
class Uploader {
 public:
  Uploader(TierContext& context, TierIndex& index);

  /// Begins the next object if it is due.
  void step();
  /// Call it when the committed tier has changed.
  void on_tier();
  /// The records below are to be uploaded even if they do not fill an object.
  void set_due(Offset below) { due_below_ = below; }
  /// The records between the tier's end and the local start are lost, so the next object begins behind them.
  void pass_gap() { passes_gap_ = true; }
  /// Called when an object has been stored that is already below the tier's start.
  std::function<void()> on_garbage;

  /// The last object that may be committed; null if there is none.
  TrailerPtr stored() const;
  /// The stable records that no object has been drafted for.
  uint64_t waiting_bytes() const;
  /// Since when the tier lacks records that were due; none if it has kept up.
  std::optional<MonoTime> behind_since() const;
  /// Why the last attempt has failed; empty if it has not.
  const std::string& failure() const { return failure_; }

 private:
  struct Upload {
    enum class State : uint8_t { unsent, sent, stored } state = State::unsent;
    TrailerPtr trailer;
    BufferChain bytes;
    CreditLine::Credit credit;

    const wire::TierEntry& entry() const { return trailer->index.back(); }
  };
  struct Backlog {
    Offset end = 0;
    MonoTime since;
  };

  Offset next_offset() const { return chain_.empty() ? c_.tier->end : chain_.back()->entry().last.end; }
  Offset stable_offset() const;
  bool is_due() const;
  bool may_draft() const;
  void find_previous(const CreditLine::Credit& credit);
  /// `previous` is null if the tier is empty.
  void draft(const TrailerPtr& previous, const CreditLine::Credit& credit);
  void add(ObjectDraft draft, const TrailerPtr& previous, wire::TierEntry entry, CreditLine::Credit credit);
  void send(const std::shared_ptr<Upload>& upload);
  void pause(const std::string& why);
  void retry();

  TierContext& c_;
  TierIndex& index_;
  std::deque<std::shared_ptr<Upload>> chain_;
  Offset due_below_ = 0;
  bool is_drafting_ = false, passes_gap_ = false;
  uint32_t objects_ = 0;
  std::optional<Backlog> backlog_;
  std::string failure_;
  MonoTime busy_until_{0};
  Duration pause_{0};
  io::Timer retry_timer_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
