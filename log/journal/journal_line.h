#pragma once
#include <functional>
#include <vector>

#include "base/util/lifetime.h"
#include "log/journal/commit_journal.h"

namespace weir::log {

/// Where appends wait for the journal. The journal writes its entries in order, so it gets only what it can write soon.
///
/// An append needs a turn at the disk, room in the ring, and room in memory: its records stay there until they are in
/// their segment, too. Light appends may use more of both than others, and the rest is kept for metadata.
class JournalLine {
 public:
  struct Request {
    DiskScheduler::Kind kind;
    ServiceClass service;
    uint64_t bytes;
    DiskScheduler::Go go;
  };
  /// `make_room` is called while appends wait, with what they wait for.
  enum class Lack : uint8_t { ring, memory };
  JournalLine(io::Runtime& runtime, CommitJournal& journal, DiskScheduler& scheduler, uint64_t unwritten_bytes_max,
              std::function<void(Lack)> make_room)
      : runtime_(runtime),
        journal_(journal),
        scheduler_(scheduler),
        unwritten_bytes_max_(unwritten_bytes_max),
        make_room_(std::move(make_room)) {}
  ~JournalLine() { lifetime_.end(); }

  bool has_room(ServiceClass service) const;
  /// Whether an append need not wait at all.
  bool is_open(ServiceClass service) const { return scheduler_.has_room(service) && has_room(service); }
  /// Calls `go` once there is room, with a turn at the disk.
  void wait(Request request);
  /// Call it when there may be room again.
  void look();
  bool is_shut() const { return !without_room_.empty(); }

  /// What one log has in the journal, but not in its segments, has changed.
  void change_unwritten(uint64_t before, uint64_t now);
  void set_unwritten_bytes_max(uint64_t bytes) { unwritten_bytes_max_ = bytes; }
  uint64_t unwritten_bytes() const { return unwritten_bytes_; }

 private:
  bool has_memory(ServiceClass service) const;

  io::Runtime& runtime_;
  CommitJournal& journal_;
  DiskScheduler& scheduler_;
  uint64_t unwritten_bytes_max_;
  std::function<void(Lack)> make_room_;
  std::vector<Request> without_room_;
  uint64_t unwritten_bytes_ = 0;
  bool look_planned_ = false;
  Lifetime lifetime_;
};

}  // namespace weir::log
