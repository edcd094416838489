#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "replication/tier/tier_context.h"

namespace weir::replication {

/// Finds the objects of one led tier, through their trailers. Each call ends within itself if they are in the cache.
/// Errors: those of the store.
class TierIndex {
 public:
  /// Must hold for an entry if it holds for one of its objects.
  using Wanted = std::function<bool(const wire::TierEntry&)>;
  struct Found {
    TrailerPtr in;  // the trailer whose index has the entry; null if no object is wanted
    size_t at = 0;
    Offset tier_end = 0;                  // when the search was made
    WallMillis later_max_timestamp = -1;  // among the objects behind it, if all are wanted

    const wire::TierEntry& entry() const { return in->index[at]; }
  };

  explicit TierIndex(TierContext& context) : c_(context) {}

  /// The first object that ends above `from` and is wanted; any if `wanted` is null.
  void find(Offset from, Wanted wanted, Done<Found> done);
  /// Errors: also not_found and corrupt_message.
  void trailer_of(const wire::TierObject& object, Done<TrailerPtr> done);

 private:
  struct Search;
  struct Rebuild;
  /// The index that ends with the entry's last object. If that trailer is unreadable, the index is made from the
  /// nearest readable one before it, which a listing finds. Only `index` of the result counts.
  /// An entry of level 0 is always treated so.
  void index_of(const wire::TierEntry& entry, const Done<TrailerPtr>& done);
  void search_from_root(const std::shared_ptr<Search>& search);
  void search_in(const std::shared_ptr<Search>& search, const wire::TierEntry& parent);
  /// The search has found an object behind a gap, whose objects may have been put back since the index was written.
  void search_gap(const std::shared_ptr<Search>& search);
  void list_earlier(const std::shared_ptr<Rebuild>& rebuild);
  void try_earlier(const std::shared_ptr<Rebuild>& rebuild);

  TierContext& c_;
  std::map<std::string, std::vector<Done<TrailerPtr>>> loading_;  // by path
  std::map<std::pair<Offset, Offset>, TrailerPtr> rebuilt_;       // by the offsets of their entries
  MonoTime rebuilt_until_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
