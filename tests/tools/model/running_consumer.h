#pragma once
#include <map>
#include <set>
#include <string>

#include "tests/tools/model/application.h"

namespace weir::model {

/// A consumer that keeps running while its topic is deleted and restored. It keeps its positions in memory, checks no
/// leader epoch, and starts over if a position is out of range.
class RunningConsumer {
 public:
  explicit RunningConsumer(const Application& application) : application_(application) {}

  /// Reads to the end. It fails if it gets a record again, or misses one that was written since the last call.
  Status poll();
  /// The topic is back. Reads to the end, and expects nothing of what the application has written so far.
  Status resume();

 private:
  const Application& application_;
  std::map<PartitionId, Offset> positions_;
  std::set<std::string> got_, not_due_;
};

}  // namespace weir::model
