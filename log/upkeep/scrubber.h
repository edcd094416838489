#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/io/background_work.h"
#include "log/log_set.h"
#include "log/partition/partition_log_impl.h"
#include "log/segment/segment_check.h"

namespace weir::log {

/// How far the scrubber is, stored in the cell `scrub` (format.md §9), so that a restart does not begin again.
struct ScrubPlace {
  WallMillis began = -1;  // of the round; -1: there was none
  TopicPartition tp;      // next segment: the first of this log at or above `from`; no topic: the round has ended
  Offset from = 0;

  bool ended() const { return tp.topic.empty(); }
  std::vector<uint8_t> encode() const;
  static ScrubPlace decode(ConstBytes bytes);
};

/// Reads the segments of a set from the disk, active ones as far as they are synced, round after round, to find damage
/// before somebody needs the records. Damaged records are handled like those that a read finds. Index files that are
/// lost or wrong are rebuilt. Works in small steps; the pool of threads checks the CRCs. It reads by position instead
/// of PartitionLog::read(), which relies on the index and on memory.
class Scrubber {
 public:
  using Logs = std::map<TopicPartition, std::shared_ptr<PartitionLogImpl>>;
  struct Hooks {
    std::function<std::vector<uint8_t>()> read_place;
    std::function<void(ConstBytes)> write_place;
  };
  static constexpr size_t kChunk = 512u << 10;  // read in one step, unless a batch is larger

  Scrubber(io::Runtime& runtime, DiskScheduler& scheduler, const Logs& logs, ScrubOptions options, Hooks hooks);
  ~Scrubber();

  /// Begins a round if one is due. Call it about every second.
  void tick();
  /// A reader found an index of this segment missing or wrong: it is checked before all others, even if the rounds are
  /// turned off.
  void check_soon(const TopicPartition& tp, Offset segment);
  void stop();
  const ScrubCounts& counts() const { return counts_; }

 private:
  struct Work;
  struct Read;
  void begin_next();
  void begin(const std::shared_ptr<PartitionLogImpl>& log, const SegmentPtr& segment, bool urgent);
  void step();
  void step_after(size_t bytes);
  void read(DiskScheduler::Turn turn);
  void read_done(int32_t result);
  /// The batches in the first `sound_to` of the bytes have the right CRC.
  void check(ConstBytes bytes, size_t sound_to);
  void end_segment();
  void found_damage(FilePos at, const Error& why);
  void leave();
  void note_place(bool now);

  io::Runtime& runtime_;
  DiskScheduler& scheduler_;
  const Logs& logs_;
  const ScrubOptions options_;
  const Hooks hooks_;
  io::Timer timer_;
  io::BackgroundWork pool_;
  std::optional<ScrubPlace> place_;
  MonoTime place_noted_{INT64_MIN / 2};
  std::deque<std::pair<TopicPartition, Offset>> urgent_;
  std::shared_ptr<Work> work_;
  Buffer buffer_;  // for the next segment
  ScrubCounts counts_;
  bool opening_ = false;  // the next segment
  bool stopped_ = false;
};

}  // namespace weir::log
