#pragma once
#include <algorithm>
#include <cstddef>
#include <unordered_set>
#include <utility>

#include "base/util/types.h"
#include "broker/net/log_limit.h"
#include "broker/net/request_memory.h"
#include "broker/net/shared_bytes.h"

namespace weir::broker {

class Connection;

/// Memory of the responses of all connections that are not sent yet.
class AnswerMemory {
 public:
  explicit AnswerMemory(size_t limit) : bytes(limit) {}

  /// Memory reserved for a response while it is being built.
  class Claim {
   public:
    Claim() = default;
    Claim(AnswerMemory& memory, size_t size) : memory_(&memory), size_(size) { memory.bytes.take(size); }
    Claim(Claim&& o) noexcept : memory_(std::exchange(o.memory_, nullptr)), size_(o.size_) {}
    Claim& operator=(Claim&& o) noexcept {
      std::swap(memory_, o.memory_);
      std::swap(size_, o.size_);
      return *this;
    }
    ~Claim() {
      if (memory_) memory_->bytes.give(size_);
    }
    size_t size() const { return memory_ ? size_ : SIZE_MAX; }

   private:
    AnswerMemory* memory_ = nullptr;
    size_t size_ = 0;
  };
  /// Reserves up to `wanted` bytes, but only a part of what is left, so that there is always something for the next
  /// response. Even if nothing is left it reserves kClaimMin, so that every client makes progress.
  Claim claim(size_t wanted) {
    const size_t left = bytes.limit() - std::min(bytes.used(), bytes.limit());
    return {*this, std::min(wanted, std::max(kClaimMin, left / 4))};
  }

  /// While memory is nearly full, closes connections whose clients read nothing, those that have stalled longest first.
  /// At twice the limit they get less time.
  void close_stalled(MonoTime now);

  SharedBytes bytes;
  std::unordered_set<Connection*> connections;  // the open ones that have ever had a response

  static constexpr size_t kClaimMin = 64 << 10;
  static constexpr Duration kStalledAfter{30'000'000'000}, kStalledAfterInEmergency{2'000'000'000};
};

/// Limits what the connections of a shard may use together: memory, requests per turn and log lines. Responses to other
/// nodes have a limit of their own, so that clients cannot hold up replication.
struct NetMemory {
  NetMemory(size_t request_bytes, size_t answer_bytes)
      : requests(request_bytes, "weir.memory.bytes, weir.request.memory.bytes"),
        answers(answer_bytes),
        peer_answers(std::max(answer_bytes / 4, kPeersMin)) {}

  /// Whether a connection that took `mine` requests in this turn may take another: a few, or only one if many were
  /// taken in the turn, because a long turn delays all connections.
  bool may_take(size_t mine, MonoTime turn) const {
    return mine < (turn == turn_ && taken_ >= kTurnIsFull ? 1 : kFramesPerTurn);
  }
  void took_one(MonoTime turn) {
    if (turn != turn_) turn_ = turn, taken_ = 0;
    ++taken_;
  }

  /// Logs how many connections were closed without a line of their own (Connection::refuse). Called every second.
  void report_refused(MonoTime now);

  RequestMemory requests;
  RequestMemory logins{16 << 20, "the limit before logins"};  // incomplete requests of those who have not authenticated
  AnswerMemory answers, peer_answers;
  LogLimit refusals;

  static constexpr size_t kPeersMin = 32 << 20;
  static constexpr size_t kFramesPerTurn = 8, kTurnIsFull = 64;

 private:
  MonoTime turn_{0};
  size_t taken_ = 0;
};

}  // namespace weir::broker
