#pragma once
#include <cstdint>

namespace weir::processor {

/// Records that a job has read, and those of them that are missing from its results against its will, whether or not
/// another topic keeps them. Tombstones, blank records and those that a filter removes are not missing.
struct RecordCounts {
  int64_t records = 0, late = 0, unreadable = 0;

  int64_t left_out() const { return late + unreadable; }
  RecordCounts& operator+=(const RecordCounts& more) {
    records += more.records;
    late += more.late;
    unreadable += more.unreadable;
    return *this;
  }
  RecordCounts operator-(const RecordCounts& earlier) const {
    return {records - earlier.records, late - earlier.late, unreadable - earlier.unreadable};
  }
};

}  // namespace weir::processor
