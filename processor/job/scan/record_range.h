#pragma once
#include "processor/partition_origin.h"

namespace weir::processor {

/// Records [from, end) of one partition.
struct RecordRange {
  int32_t input = 0;
  PartitionId partition = 0;
  Offset from = 0, end = 0;
  std::string topic{};  // if it is set, `partition` is a number in this topic, and not in the input

  bool is_of(PartitionId number, const PartitionOrigin* origin) const {
    return origin && !topic.empty() ? topic == origin->topic && partition == origin->partition : partition == number;
  }
};

}  // namespace weir::processor
