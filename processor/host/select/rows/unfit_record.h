#pragma once
#include <string>
#include <vector>

#include <fmt/format.h>

#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::processor::host {

struct RecordPlace {
  std::string topic;
  PartitionId partition = 0;
  Offset offset = 0;
  bool operator==(const RecordPlace&) const = default;
  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("partition", partition).field("offset", offset);
  }
};

/// A record that an inferred table cannot hold, because the sample was too narrow. The query would be wrong without it.
/// So it runs again with a sample that includes the record, or it fails.
struct UnfitRecord {
  /// How often a query may start again.
  static constexpr size_t kPlacesMax = 32;

  RecordPlace place;
  std::string why;

  /// Adds the record to the places that are sampled besides the usual ones. False if that cannot help any more.
  bool widen(std::vector<RecordPlace>& also_sampled) const {
    if (also_sampled.size() >= kPlacesMax || std::ranges::contains(also_sampled, place)) return false;
    also_sampled.push_back(place);
    return true;
  }
  Error error() const {
    return Error::complete(
        ErrorCode::invalid_record, "sql",
        fmt::format("the record {0}/{1}/{2} does not fit the columns that Weir has inferred: {3}. "
                    "Run SHOW CREATE TABLE `{0}`, change the column's type, add 'scan.bounded.mode' = 'latest-offset' "
                    "so that the query ends, and put the statement before the query",
                    place.topic, place.partition, place.offset, why));
  }
};

}  // namespace weir::processor::host
