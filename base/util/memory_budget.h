#pragma once
#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace weir {

/// The parts of a node that can work with more or with less memory.
enum class MemoryPart : uint8_t {
  requests,
  responses,
  peer_responses,  // to other nodes
  job_reads,       // what jobs, scans and SELECTs read ahead
  tail_cache,      // it includes what a follower has fetched and not yet written
  transfers,       // objects of tiers on their way to the store or to a reader, and their trailers
  log_reads,       // the read cache: older records that a reader has yet to reach
  samples,         // those of metrics; queries read the rest from disk
  spare_records,   // the newest records, for readers that have not come yet; they get what nothing else uses
};
inline constexpr std::array kMemoryParts = {MemoryPart::requests,  MemoryPart::responses,  MemoryPart::peer_responses,
                                            MemoryPart::job_reads, MemoryPart::tail_cache, MemoryPart::transfers,
                                            MemoryPart::log_reads, MemoryPart::samples,    MemoryPart::spare_records};
std::string_view memory_part_name(MemoryPart part);

/// A number of bytes for each part.
class PartBytes {
 public:
  int64_t& operator[](MemoryPart part) { return bytes_[static_cast<size_t>(part)]; }
  int64_t operator[](MemoryPart part) const { return bytes_[static_cast<size_t>(part)]; }
  int64_t sum() const;

 private:
  std::array<int64_t, kMemoryParts.size()> bytes_{};
};

/// Derives the limit of each part from the node's one figure for memory, and from what is really in use. Pure.
///
/// Nothing is set aside for a part that is idle. The state of jobs, queries and metadata take what they need, and the
/// parts share the rest. As that shrinks, the samples of metrics give way first, then the other caches, and then
/// requests, responses and the reads of jobs. Each part keeps a small floor, with which it still advances.
///
/// Spare records give way before all of them. They fill the memory that is unused now, except for a quarter of the
/// figure, into which the others can grow until the next look.
class MemoryBudget {
 public:
  /// Stands for a node whose memory is unknown, so that only the caps count.
  static constexpr int64_t kUnlimited = int64_t{1} << 50;

  /// `caps` are the most that the settings allow each part.
  MemoryBudget(int64_t figure, const PartBytes& caps);

  /// The budget for the same caps.
  MemoryBudget with_figure(int64_t figure) const { return {figure, caps_}; }

  /// `resident` is all that the process and its sockets hold. `used` tells how much of that the parts are known to
  /// hold. `offered` is what the machine could give the process besides; without it, there are no spare records.
  PartBytes limits(int64_t resident = 0, const PartBytes& used = {}, int64_t offered = 0) const;
  /// CHECKs the rules above for the limits that these arguments give.
  void check_invariants(int64_t resident, const PartBytes& used, int64_t offered = 0) const;

  int64_t figure() const { return figure_; }
  /// What the process may hold. The rest of the figure is for the kernel, and for growth between two looks.
  int64_t usable() const { return usable_; }
  /// Whether so little is left that nothing should grow which need not.
  bool is_tight(int64_t resident) const { return resident > usable_ - figure_ / 8; }
  /// Above this, spare records give way.
  int64_t spare_below() const { return usable_ - figure_ / 4; }
  /// The size of each pool of socket buffers (base/io/socket_buffers.h). What they really hold counts as resident.
  int64_t socket_pool() const { return figure_ / 16; }
  int64_t floor(MemoryPart part) const { return floors_[part]; }
  int64_t ceiling(MemoryPart part) const { return ceilings_[part]; }

 private:
  int64_t room(int64_t resident, const PartBytes& used) const;

  int64_t figure_, usable_;
  PartBytes caps_, floors_, ceilings_;
};

}  // namespace weir
