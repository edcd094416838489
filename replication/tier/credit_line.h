#pragma once
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "replication/partition/throttle.h"

namespace weir::replication {

/// Shares a limit, such as the memory for uploads, among users who take turns. One of them always gets what it asks
/// for while nothing is taken, so work advances under any limit.
class CreditLine {
 public:
  /// Returns to its line when it is destroyed.
  class Held {
   public:
    Held(CreditLine& line, size_t amount) : line_(line), is_open_(line.lifetime_.watch()) { resize(amount); }
    ~Held() { resize(0); }
    Held(const Held&) = delete;
    Held& operator=(const Held&) = delete;
    /// May exceed the limit.
    void resize(size_t amount);
    size_t amount() const { return amount_; }

   private:
    CreditLine& line_;
    const Lifetime::Watch is_open_;
    size_t amount_ = 0;
  };
  using Credit = std::shared_ptr<Held>;
  using User = std::optional<Lifetime::Watch>;
  /// Gives back one credit that can be spared, and returns whether there was one. `is_needed`: a user waits for it.
  using Spare = std::function<bool(bool is_needed)>;

  CreditLine(io::Runtime& runtime, size_t limit, Spare spare = nullptr)
      : runtime_(runtime), limit_(limit), spare_(std::move(spare)), timer_([this] { serve(); }) {}

  /// Calls `turn` in a later turn of the loop, with the credit. It gets null if its user has ended by then.
  void wait(const User& user, size_t amount, std::function<void(Credit)> turn);
  /// For work that nobody waits for yet. Null if the amount is not free, or others wait.
  Credit try_take(size_t amount);
  Credit take(size_t amount) { return std::make_shared<Held>(*this, amount); }
  /// Call it when more can be spared.
  void look_again();

  void set_limit(size_t limit);
  size_t limit() const { return limit_; }
  size_t used() const { return used_; }
  /// No credit is given while this one asks for a delay.
  Throttle& throttle() { return throttle_; }

 private:
  struct Waiting {
    size_t amount = 0;
    std::function<void(Credit)> turn;
  };
  struct Queue {
    User user;
    std::deque<Waiting> waiting;
  };
  bool make_room(size_t amount, bool is_needed);
  void serve();

  io::Runtime& runtime_;
  size_t limit_, used_ = 0;
  const Spare spare_;
  Throttle throttle_;
  std::list<Queue> queues_;  // the first is next
  io::Timer timer_;
  Lifetime lifetime_;
};

}  // namespace weir::replication
