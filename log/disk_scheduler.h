#pragma once
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"

namespace weir::log {

/// Shares one disk among the logs of a set. The journal never waits here, but its writes queue in the disk behind what
/// was issued before them. So other work on records asks for a turn, and only a limited number of bytes is in flight.
///
/// For background work that limit, the window, follows the latency of the journal's writes: it is halved when they
/// become slow, and grows while they do not. At its minimum, each step is followed by a pause.
class DiskScheduler {
 public:
  enum class Kind : uint8_t {
    through,    // records that a producer waits for (format.md §13)
    read,       // records that a reader waits for
    behind,     // records that the journal holds; `bytes` is all that the log has to write
    background  // anything else
  };
  /// The right to one operation of about bytes(). It ends with the last reference.
  class Step;
  using Turn = std::shared_ptr<const Step>;

  static constexpr uint64_t kStepBytesMin = 64 << 10;  // what a sync or a small write counts for
  static constexpr uint64_t kWindowMin = 128 << 10, kWindowFirst = 256 << 10, kWindowMax = 8 << 20;
  static constexpr uint64_t kThroughBytesMax = 8 << 20, kReadBytesMax = 8 << 20;  // in flight
  static constexpr uint64_t kThroughBytesBesideSmall = 2 << 20;
  static constexpr uint64_t kBehindBytesMax = 4 << 20;  // with more waiting, write-behind is not keeping up

  /// While `hurried` returns true, background work is not held back, because clients would soon wait for it.
  DiskScheduler(io::Runtime& runtime, std::function<bool()> hurried);
  ~DiskScheduler() { lifetime_.end(); }

  /// Calls `go` when it is the caller's turn, never from inside this call. Each kind is served in order.
  void ask(Kind kind, uint64_t bytes, std::function<void(Turn)> go);
  /// A small append waits for the journal. While there are such appends, less is written through at once, although
  /// writes in flight together would share their flushes.
  void small_append() { small_at_ = runtime_.now(); }
  /// A small write of the journal has ended.
  void journal_wrote(Duration latency);
  /// Returns how long a small write of the journal takes when nothing is in its way.
  Duration usual_latency() const { return usual_latency_; }
  /// When the oldest write-through in flight began, if there is one.
  std::optional<MonoTime> oldest_through() const;
  /// From now on only reads get a turn.
  void stop();

 private:
  struct Request {
    Kind kind;
    uint64_t bytes;
    std::function<void(Turn)> go;
  };
  /// Work that clients wait for has a limit of its own.
  struct Foreground {
    uint64_t bytes = 0;  // in flight
    std::deque<Request> waiting{};
  };
  Foreground* foreground(Kind kind) {
    return kind == Kind::through ? &through_ : kind == Kind::read ? &reads_ : nullptr;
  }
  void grant_soon();
  void grant(Foreground& work, uint64_t bytes_max);
  void grant();
  bool hurried() const;
  void ended(const Step& step);

  io::Runtime& runtime_;
  std::function<bool()> hurried_;
  io::Timer pause_;
  Lifetime lifetime_;
  Foreground through_, reads_;
  std::deque<Request> waiting_;
  std::map<uint64_t, MonoTime> through_began_;  // Says when each step in flight began, by its number.
  uint64_t steps_ = 0;
  uint64_t background_bytes_ = 0;  // in flight
  uint64_t behind_bytes_ = 0;      // waiting
  uint64_t window_ = kWindowFirst;
  Duration usual_latency_ = Duration::max() / 4;
  MonoTime slow_at_{INT64_MIN / 2}, ended_at_{INT64_MIN / 2}, through_at_{INT64_MIN / 2}, small_at_{INT64_MIN / 2};
  bool grant_planned_ = false;
  bool stopped_ = false;
};

class DiskScheduler::Step {
 public:
  Step(DiskScheduler& scheduler, Kind kind, uint64_t bytes)
      : scheduler_(scheduler),
        scheduler_exists_(scheduler.lifetime_.watch()),
        kind_(kind),
        bytes_(bytes),
        number_(++scheduler.steps_),
        began_(scheduler.runtime_.now()) {}
  ~Step() {
    if (scheduler_exists_) scheduler_.ended(*this);
  }
  Step(const Step&) = delete;
  Step& operator=(const Step&) = delete;
  uint64_t bytes() const { return bytes_; }

 private:
  friend class DiskScheduler;
  DiskScheduler& scheduler_;
  Lifetime::Watch scheduler_exists_;
  Kind kind_;
  uint64_t bytes_, number_;
  MonoTime began_;
};

}  // namespace weir::log
