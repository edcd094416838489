#pragma once
#include <list>
#include <map>

#include "base/util/types.h"
#include "broker/admission/admission.h"
#include "broker/net/shared_bytes.h"

namespace weir::broker {

class Connection;

/// Memory of the requests of all connections, incomplete ones and those in progress. While it is full, only connections
/// without a request in progress are read.
///
/// A long request asks for memory before each receive, and waits in its socket if there is none. The last quarter goes
/// only to requests that can be completed with it. If incomplete requests leave no room for that, one of them may
/// exceed the limit. While requests wait, connections that hardly send are closed: soon if they hold much, and
/// otherwise after two minutes.
///
/// Producers that wait for a slow replica must not take it all. So a long request begins only while those of its lane
/// hold less than is free. Its lane is not known before it has arrived, so the connection's last one stands for it.
class RequestMemory {
 public:
  static constexpr size_t kProgressBytes = 16 << 10;
  static constexpr int kProgressTicks = 5, kHarmlessTicks = 120;
  static constexpr size_t kShortBytesMax = 2 * kProgressBytes;  // such a request never waits
  using Lane = Admission::Lane;                                 // 0: none

  /// A connection's incomplete request.
  class Arrival {
   public:
    explicit Arrival(Connection& connection) : connection_(connection) {}
    /// A request stays in the memory where it began.
    RequestMemory& memory_or(RequestMemory& other) const { return memory_ != nullptr ? *memory_ : other; }

   private:
    friend RequestMemory;
    using Line = std::multimap<MonoTime, Arrival*>;
    Connection& connection_;
    RequestMemory* memory_ = nullptr;  // where it is counted
    std::list<Arrival*>::iterator among_all_;
    Line* line_ = nullptr;  // where it waits
    Line::iterator in_line_;
    Lane lane_ = 0;
    size_t bytes_ = 0, wanted_bytes_ = 0, frame_bytes_ = 0;
    size_t received_at_mark_ = 0;
    int slow_ticks_ = 0;  // since the mark
  };
  struct Need {
    size_t received = 0;       // what has arrived of the frame
    size_t after_receive = 0;  // the most that it takes after the next receive
    size_t frame = 0;
    Lane lane = 0;
  };

  /// `limit_name` is for the log.
  RequestMemory(size_t limit, const char* limit_name) : bytes(limit), limit_name_(limit_name) {}
  /// Whether the connection may receive more of its request. If not, it is told to continue when it may.
  bool ask(Arrival& arrival, const Need& need, MonoTime now);
  /// The request is complete, or the connection is closed.
  static void release(Arrival& arrival);
  /// Counts a complete request, until give().
  void take(Lane lane, size_t request_bytes);
  void give(Lane lane, size_t request_bytes);
  void set_limit(size_t limit);
  /// Call it every second.
  void tick();
  size_t waiting() const { return waiting_; }

  SharedBytes bytes;

 private:
  struct Share {
    size_t bytes = 0;
    Arrival::Line line{};  // requests that have not begun
  };
  bool has_share(const Share& share) const;
  /// Calls Connection::continue_soon() for those that get memory.
  void serve_lines();
  void leave_line(Arrival& arrival);
  bool grant(Arrival& arrival);
  void count(Arrival& arrival, size_t bytes);

  const char* limit_name_;
  size_t unfinished_ = 0;
  std::list<Arrival*> arrivals_;
  std::map<Lane, Share> shares_;  // requests without a lane, and those that have begun, wait in that of lane 0
  size_t waiting_ = 0;
  Arrival* favoured_ = nullptr;  // it may exceed the limit
};

}  // namespace weir::broker
