#pragma once
#include <array>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/types.h"
#include "processor/partition_origin.h"
#include "processor/plan/plan.h"
#include "processor/record_header.h"

namespace weir::processor {

class OperatorGraph;

/// Records that a job cannot use and writes to topics of their own. They are collected while batches are processed and
/// written afterwards in the order of their offsets, so that neither batch boundaries nor restarts change their
/// sequences.
class SideRecords {
 public:
  enum class Kind : uint8_t { unreadable, late };

  /// `job` must outlive it.
  explicit SideRecords(const CompiledJob& job);

  /// Whether there is a topic for such records of the input.
  bool takes(int input, Kind kind) const { return output(input, kind) >= 0; }
  /// A record with several rows may be added more than once. Precondition: takes().
  void add(int input, PartitionId partition, Offset offset, Kind kind, const std::string& reason);
  /// Writes the partition's records that were added and are in `batches`. Precondition: so were earlier ones.
  void write(int input, PartitionId partition, const OriginPtr& origin, const Buffer& batches, OperatorGraph& graph);

 private:
  int output(int input, Kind kind) const { return outputs_[static_cast<size_t>(input)][static_cast<size_t>(kind)]; }

  const CompiledJob& job_;
  std::vector<std::array<int, 2>> outputs_;  // by input and kind; -1: none
  std::map<std::tuple<int, PartitionId, Offset, Kind>, std::string> reasons_;
};

}  // namespace weir::processor
