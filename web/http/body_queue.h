#pragma once
#include <functional>
#include <list>
#include <memory>

#include "base/service/memory_credit.h"
#include "base/util/lifetime.h"
#include "web/live/loop.h"

namespace weir::web {

/// Lets the bodies of requests wait in their sockets until the node has memory for them. A body that arrives slowly
/// gives way to a waiting one of at most half its size, so that slow senders keep no small request out. Lives on the
/// web thread.
class BodyQueue {
 public:
  static constexpr int64_t kPollMs = 20, kSlowMs = 1000;

  /// A body that waits or arrives. It leaves the queue when its owner drops it.
  struct Body {
    std::shared_ptr<service::MemoryCredit> credit;
    size_t bytes = 0;
    std::function<void()> admit;
    /// Is called instead of `admit`, or after it if the body has to give way. The owner then drops the body.
    std::function<void(const Error&)> refuse;
    int64_t since_ms = 0;
    bool is_arriving = false;
  };

  explicit BodyQueue(std::shared_ptr<Loop> loop) : loop_(std::move(loop)) {}

  /// May call the body's functions at once.
  void add(const std::shared_ptr<Body>& body);

 private:
  /// False if the body still waits.
  bool decide(Body& body);
  void displace_for(size_t bytes);
  void poll();
  void poll_soon();

  const std::shared_ptr<Loop> loop_;
  std::list<std::weak_ptr<Body>> bodies_;
  bool polls_ = false;
  Lifetime lifetime_;
};

}  // namespace weir::web
