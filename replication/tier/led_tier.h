#pragma once
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "base/wire/messages/weir_tiers.h"
#include "replication/tier/audit.h"
#include "replication/tier/gap.h"
#include "replication/tier/time_search.h"
#include "replication/tier/total_retention.h"
#include "replication/tier/uploader.h"

namespace weir::replication {

/// One partition's tier, on its leader, for one leader epoch. It drives the parts, and makes one **proposal** of all
/// that they want changed in the tier's record. It never acts on a proposal, only on what the metadata shows.
class LedTier final : public TierSource, private PartitionWatcher {
 public:
  struct Hooks {
    std::function<void()> propose;  // proposal() has something new
    std::function<void()> on_closed;
  };
  LedTier(TierEnv& env, Replica& replica, bool is_new, Hooks hooks);
  ~LedTier() override;

  /// Call it about once a second.
  void tick();
  /// Applies local retention. Call it about once a second while the replica changes or its disk is nearly full.
  void trim_log();
  /// Applies retention.ms and retention.bytes.
  void apply_retention();
  /// None if the record is as it should be, or if the same was proposed a moment ago.
  std::optional<wire::WeirTiersRequest::Change> take_proposal();

  const Replica& replica() const { return c_.replica; }
  const Uploader& uploader() const { return uploader_; }
  const Upkeep& upkeep() const { return upkeep_; }

  // --- TierSource
  void abandon() override;
  void on_changed() override;
  bool prepare_read(Offset from, const Reader& reader) override { return reader_.prepare(from, reader); }
  void read(const log::ReadRequest& request, Done<log::ReadResult> done) override;
  void offset_for_timestamp(WallMillis timestamp, Offset up_to, TimeDone done, Reader reader) override;
  void offset_of_max_timestamp(TimeDone done, Reader reader) override;
  bool awaits_uploads() const override;

 private:
  /// A caller that waits.
  struct Open {
    MonoTime deadline;
    std::function<void(const Error&)> fail;
  };
  void on_partition_moved() override;
  /// Wraps `done` so that it is called once, at the deadline or at the end of the leadership at the latest.
  template <class T>
  Done<T> open(Done<T> done, MonoTime deadline);
  wire::Tier wanted_tier() const;
  void step_gap();
  void suspect_loss(log::OffsetSpan offsets);

  const Hooks hooks_;
  TierContext c_;
  TierIndex index_{c_};
  TierReader reader_{c_, index_};
  TimeSearch times_{c_, index_, reader_};
  Uploader uploader_{c_, index_};
  TotalRetention retention_{c_, index_};
  Gap gap_;
  Upkeep upkeep_{c_};
  Audit audit_{c_, index_, upkeep_};

  std::map<uint64_t, Open> open_;
  uint64_t opened_ = 0;
  std::multimap<int64_t, std::function<void()>> unconfirmed_;  // by the version of the record that confirms them
  std::set<std::pair<Offset, Offset>> suspected_;
  int64_t proposed_version_ = -1;
  MonoTime proposed_at_;
  Offset stable_seen_ = kNoOffset;
};

/// Applies local retention to any replica of a tier, as far as the tier has its records below `end`. Only a leader
/// goes by the topic's limits, and its followers follow. Returns the offset below which records are to leave the disk.
Offset trim_replica(TierEnv& env, Replica& replica, Offset end,
                    const std::function<void(const log::SegmentInfo&)>& on_deleted = nullptr);

}  // namespace weir::replication
