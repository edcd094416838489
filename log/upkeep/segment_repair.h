#pragma once
#include <memory>
#include <optional>
#include <string>

#include "log/partition/partition_log_impl.h"
#include "log/repair.h"
#include "log/segment/segment_check.h"

namespace weir::log {

/// Rewrites a damaged segment from its own batches and, where those cannot be read, from another replica's. Batches
/// with the same offset and leader epoch are the same on all replicas. The old file stays until the new one is complete
/// and synced (format.md §11). Bytes that no replica can replace are taken over as they are. Works in small steps on
/// the set's thread.
class SegmentRepair final : public std::enable_shared_from_this<SegmentRepair>, private io::Completion {
 public:
  /// Precondition: SegmentStore::replaceable(segment).
  SegmentRepair(io::Runtime& runtime, std::shared_ptr<PartitionLogImpl> log, SegmentPtr segment, FetchBatches fetch,
                RepairDone on_done);

  void start();
  /// Ends the repair without a result. An operation may still be in flight.
  void stop();
  bool running() const { return on_done_ != nullptr; }

 private:
  /// Wraps a callback, so that it only runs if the repair is still running and its segment is still as it was.
  template <class Fn>
  auto unless_stale(Fn fn);
  bool stale() const;
  void step();
  void fetch();
  /// Checks the batches from the cursor on, and writes them.
  void copy(const BufferChain& batches);
  void complete();
  /// For the next operation on the new file.
  io::Completion& completion();
  void written(int32_t result);
  /// Searches for the first offset after `unreadable` that any replica can read; `readable` is kNoOffset until one is
  /// known.
  void find_end_of_damage(Offset unreadable, Offset readable);
  /// No replica has the offsets from the cursor to `end`. Writes their damaged bytes, if it is known where these are.
  void keep_hole(Offset end);
  void give_up(std::string why);
  void finish(RepairResult result);

  io::Runtime& runtime_;
  const std::shared_ptr<PartitionLogImpl> log_;
  const SegmentPtr segment_;
  const uint64_t generation_;
  const std::string path_;
  const FetchBatches fetch_;
  RepairDone on_done_;
  io::Timer timer_;
  SegmentCheck check_;  // of the new file
  Offset cursor_;
  bool fetched_ = false;              // another replica has provided batches
  std::optional<RepairResult> hole_;  // the first one
  std::shared_ptr<OpenFile> file_;
  std::vector<uint8_t> out_;  // being written; empty during the final sync
  std::shared_ptr<SegmentRepair> in_flight_;
};

}  // namespace weir::log
