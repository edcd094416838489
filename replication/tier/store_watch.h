#pragma once
#include <functional>
#include <map>
#include <set>

#include "base/wire/messages/weir_tiers.h"
#include "replication/tier/tier_context.h"

namespace weir::replication {

/// What a broker does for the store as a whole.
///
/// - It probes its rights at the start, and again after a failure, and logs what is wrong.
/// - It keeps reading the marker, and tells the controller once that it can.
/// - The running broker with the lowest id writes a marker if there is none, as long as the cluster has no tier.
/// - The lowest among those that have read the marker empties deleted tiers. A tier is forgotten only when it has
///   stayed empty for as long as a write may come late.
class StoreWatch {
 public:
  /// `propose` is called when add_to() has something new.
  StoreWatch(TierEnv& env, BrokerId self, std::function<void()> propose)
      : env_(env), self_(self), propose_(std::move(propose)) {}

  /// Call it about once a second. The objects of a deleted tier stay for `delete_delay`.
  void tick(const MetadataImage& image, Duration delete_delay);
  /// Returns whether it has added anything.
  bool add_to(wire::WeirTiersRequest& request, const MetadataImage& image);

 private:
  struct Deleted {
    MonoTime due_at, empty_since = MonoTime::max();
    Lifetime lifetime;
  };
  void probe();
  void read_marker(const MetadataImage& image);
  void write_marker();
  void report_trouble();
  void empty_deleted(const MetadataImage& image, Duration delete_delay);
  void on_swept(const Uuid& id, const Result<size_t>& removed);

  TierEnv& env_;
  const BrokerId self_;
  const std::function<void()> propose_;
  Uuid marker_{};   // the metadata's
  Uuid written_{};  // this node's, which is to replace it
  bool is_written_ = false, is_writing_ = false, lacks_marker_ = false;
  bool has_probed_ = false, has_reported_ = false;
  MonoTime probe_at_{0}, read_at_{0};  // MonoTime::max() while it is under way
  std::map<Uuid, Deleted> deleted_;
  std::set<Uuid> emptied_;
};

}  // namespace weir::replication
