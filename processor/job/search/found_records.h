#pragma once
#include <map>
#include <optional>
#include <string>
#include <tuple>

#include "base/text/json_writer.h"
#include "base/util/types.h"
#include "processor/job/search/column_cause.h"

namespace weir::processor {

/// Counts the records that a search has found, and keeps the first ones in an order.
class FoundRecords {
 public:
  struct Record {
    WallMillis time_ms = 0;
    PartitionId partition = 0;
    Offset offset = 0;
    bool late = false;       // It counts in a later window than its own.
    long double ranked = 0;  // unused if the earliest come first
  };

  explicit FoundRecords(size_t limit, ColumnCause::Order order = ColumnCause::Order::earliest)
      : limit_(limit), order_(order) {}

  void add(const Record& record);
  int64_t count() const { return count_; }
  /// Lists where the values of the partition's new records belong. The pointers are valid until the next add().
  void add_missing_values(PartitionId partition, std::multimap<Offset, std::string*>& missing);
  /// Writes `count` and `records`.
  void fields(JsonWriter& out) const;

 private:
  struct Kept {
    Record record;
    std::optional<std::string> value{};
  };

  const size_t limit_;
  const ColumnCause::Order order_;
  int64_t count_ = 0;
  std::map<std::tuple<long double, WallMillis, PartitionId, Offset>, Kept> first_;
};

}  // namespace weir::processor
