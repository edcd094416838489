#pragma once
#include <array>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "base/util/time_spent.h"
#include "log/disk_counts.h"
#include "log/disk_queue.h"
#include "log/write_choice.h"

namespace weir::log {

/// Shares one disk among the logs of a set: all work on records asks for a turn, which DiskQueue gives.
///
/// That limits a wait to some ten milliseconds. A fast disk can do better, so two kinds of work are paced before they
/// get there. Less is written through while small appends arrive. And background work has a window that follows the
/// latency of the journal's writes: it is halved when they become slow, and grows while they do not. At its minimum,
/// each step is followed by a pause.
class DiskScheduler {
 public:
  enum class Kind : uint8_t {
    journal,    // records that a producer waits for, on their way to the journal
    through,    // the same, on their way to their segment (format.md §13)
    sync,       // the same, when they are there
    read,       // records that a reader waits for
    behind,     // records that the journal holds, and their sync; `bytes` is all that the log has to write
    background  // anything else
  };
  /// The right to one operation of about bytes(). It ends with the last reference.
  class Step;
  using Turn = std::shared_ptr<Step>;
  using Go = std::function<void(Turn)>;

  static constexpr uint64_t kWindowMin = 128 << 10, kWindowFirst = 256 << 10, kWindowMax = 8 << 20;
  static constexpr uint64_t kThroughBytesMax = 8 << 20, kThroughBytesBesideSmall = 2 << 20;  // in flight
  static constexpr uint64_t kBehindBytesMax = 4 << 20;  // with more waiting, write-behind is not keeping up

  /// While `hurried` returns true, background work is not held back, because clients would soon wait for it.
  DiskScheduler(io::Runtime& runtime, std::function<bool()> hurried);
  ~DiskScheduler() { lifetime_.end(); }

  /// Calls `go` when it is the caller's turn, never from inside this call. Each class is served in order.
  void ask(Kind kind, ServiceClass service, uint64_t bytes, Go go);
  /// For the kinds behind and background.
  void ask(Kind kind, uint64_t bytes, Go go);
  /// Whether an entry may go to the journal without a turn.
  bool has_room(ServiceClass service) const { return queue_.has_room(service); }
  uint64_t step_bytes() const { return queue_.step_bytes(); }

  /// An entry counts from when the journal has it until its group, whose write `began`, is durable.
  void entry_added(ServiceClass service, uint64_t bytes) {
    queue_.began(DiskQueue::Work::entry, service, bytes, runtime_.now());
  }
  void entry_ended(ServiceClass service, uint64_t bytes, MonoTime began);
  /// The journal writes a group. It never waits here, because its entries have.
  Turn begin_group(uint64_t bytes);
  /// Whether appends wait for room in the journal.
  void note_journal_shut(bool shut);

  /// A small append waits for the journal. While there are such appends, less is written through at once, although
  /// writes in flight together would share their flushes.
  void small_append() { small_at_ = runtime_.now(); }
  /// A small write of the journal has ended.
  void journal_wrote(Duration latency);
  /// Returns how long a small write of the journal takes when nothing is in its way.
  Duration usual_latency() const { return usual_latency_; }
  /// Since when the oldest write that holds up acknowledgements has been in flight, if there is one. The time that the
  /// operations before it needed does not count: a busy disk is not a stalled one.
  std::optional<MonoTime> write_pending_since() const;
  WriteChoice& choice() { return choice_; }
  DiskCounts counts() const { return {bytes_, steps_, backed_up_.total(runtime_.now())}; }
  /// From now on only reads get a turn.
  void stop();
  void check_invariants() const;

 private:
  struct Request {
    Kind kind;
    ServiceClass service;
    uint64_t bytes;
    Go go;
  };
  /// Work that is paced before it joins the queue.
  struct Paced {
    uint64_t bytes = 0;  // in the queue or in flight
    std::deque<Request> waiting{};
  };
  struct InFlight {
    MonoTime began;
    bool awaited;  // by an acknowledgement
  };
  Paced* paced(Kind kind);
  void grant_soon();
  void grant();
  bool pass(Paced& work, uint64_t bytes_max);
  void enqueue(Request request);
  bool hurried() const;
  void used(Step& step, uint64_t bytes);
  void ended(const Step& step);
  void background_ended(const Step& step);

  io::Runtime& runtime_;
  std::function<bool()> hurried_;
  io::Timer pause_;
  io::Timer idle_;  // runs while work waits for a disk that has nothing to do
  Lifetime lifetime_;
  Paced through_, background_;
  DiskQueue queue_;
  WriteChoice choice_;
  std::array<std::deque<Request>, kServiceClasses> queued_;
  std::map<uint64_t, InFlight> in_flight_;   // by the numbers of their steps
  MonoTime explained_until_{INT64_MIN / 2};  // by the operations that have ended in their order
  uint64_t steps_ = 0;
  uint64_t behind_bytes_ = 0;  // waiting
  uint64_t window_ = kWindowFirst;
  Duration usual_latency_ = Duration::max() / 4;
  MonoTime slow_at_{INT64_MIN / 2}, ended_at_{INT64_MIN / 2}, through_at_{INT64_MIN / 2}, small_at_{INT64_MIN / 2};
  uint64_t bytes_ = 0;
  TimeSpent backed_up_;
  bool journal_shut_ = false;
  bool entries_are_stuck_ = false;
  bool grant_planned_ = false;
  bool stopped_ = false;
};

class DiskScheduler::Step {
 public:
  Step(DiskScheduler& scheduler, Kind kind, ServiceClass service)
      : scheduler_(scheduler),
        scheduler_exists_(scheduler.lifetime_.watch()),
        kind_(kind),
        service_(service),
        began_(scheduler.runtime_.now()) {}
  ~Step() {
    if (scheduler_exists_) scheduler_.ended(*this);
  }
  Step(const Step&) = delete;
  Step& operator=(const Step&) = delete;
  uint64_t bytes() const { return bytes_; }
  /// The operation begins now, and reads or writes that many bytes. The syncs of a round each call it on one step.
  void use(uint64_t bytes) {
    if (scheduler_exists_) scheduler_.used(*this, bytes);
  }

 private:
  friend class DiskScheduler;
  DiskScheduler& scheduler_;
  Lifetime::Watch scheduler_exists_;
  Kind kind_;
  ServiceClass service_;
  uint64_t bytes_ = 0, paced_bytes_ = 0, queued_bytes_ = 0;  // what was granted, and what it counts for
  uint64_t used_bytes_ = 0, number_ = 0;                     // set by use()
  bool alone_ = false;                                       // likewise
  MonoTime began_;
};

}  // namespace weir::log
