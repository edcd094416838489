#pragma once
#include <optional>
#include <vector>

#include "base/util/codec.h"
#include "processor/job/core/job_core.h"
#include "processor/job/core/job_position.h"

namespace weir::processor {

/// Remembers where a job began, and how far the event time had come at some of the offsets since then. This tells
/// where the records of an open window begin, whatever their order and their timestamps, and also when older ones are
/// gone. Marks get sparser with their distance from the last one, so their number grows with its logarithm.
class ReadTrail {
 public:
  using Partitions = std::vector<std::vector<PartitionProgress>>;  // by input

  explicit ReadTrail(const CompiledJob& job);

  /// Call it before a partition is set to `to` other than by reading. `have` are those of the input.
  void place(int input, size_t partition, const std::vector<PartitionProgress>& have, const PartitionProgress& to);
  /// The partition had this watermark when all records before `offset` were read.
  void note(int input, size_t partition, Offset offset, int64_t watermark);
  std::vector<std::vector<JobPosition::Partition>> positions(const Partitions& partitions) const;

  void save(StateWriter& out, const Partitions& partitions) const;
  /// `in` may be at its end. `other_rules`: the same records would now give another state.
  void load(StateReader& in, const Partitions& partitions, bool other_rules);

 private:
  struct Partition {
    PartitionTrail trail{};
    size_t thinned = 0;  // marks that were left the last time
  };
  struct Input {
    /// The watermark trails the latest event time by this; without it, the input gets no marks.
    std::optional<int64_t> delay_ms;
    std::vector<Partition> partitions{};
  };

  void break_off(int input, size_t partition, const PartitionProgress& at);

  std::vector<Input> inputs_;
};

}  // namespace weir::processor
