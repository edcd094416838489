#pragma once
#include <memory>

#include "replication/tier/tier_reader.h"

namespace weir::replication {

/// Searches a led partition by time: its tier below the local start, and its log from there on. The store is left
/// alone if the records below the local start are known to be older.
class TimeSearch {
 public:
  using TimeDone = Done<log::TimestampOffset>;

  TimeSearch(TierContext& context, TierIndex& index, TierReader& reader)
      : c_(context), index_(index), reader_(reader) {}

  /// See PartitionLog.
  void first_at(WallMillis timestamp, Offset up_to, TimeDone done, CreditLine::User user);
  void newest(const TimeDone& done, const CreditLine::User& user);

 private:
  struct Search {
    WallMillis timestamp = -1;
    Offset cursor = 0, up_to = 0;
    TimeDone done;
    CreditLine::User user;
  };
  using SearchPtr = std::shared_ptr<Search>;

  /// Whether a record below the local start may have this timestamp or a later one.
  bool may_be_in_tier(WallMillis timestamp) const;
  log::ReadRequest request_at(const Search& search) const;
  void step(const SearchPtr& search);
  void search_log(const SearchPtr& search);
  void search_object(const SearchPtr& search, const wire::TierObject& object);
  void search_chunk(const SearchPtr& search);
  /// Raises the search's timestamp to the largest of [cursor, up_to), and then looks for that one.
  void raise_timestamp(const SearchPtr& search);

  TierContext& c_;
  TierIndex& index_;
  TierReader& reader_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
