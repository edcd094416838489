#pragma once
#include <functional>
#include <memory>
#include <string>
#include <utility>

#include "base/service/fault_scope.h"
#include "base/util/lifetime.h"

namespace weir::processor::monitor {

/// Makes the scopes in which pushed requests are decoded. If one crashes the decoder's thread, its sender gets 400
/// before the node exits, and so does not try the same request on the next node. Lives on the event loop.
class PushScopes {
 public:
  explicit PushScopes(io::Runtime& loop) : loop_(loop) {}

  /// `refuse` responds with the error. It is not called after stop().
  std::shared_ptr<service::FaultScope> make(std::string name, std::function<void(const Error&)> refuse);
  void stop();

 private:
  io::Runtime& loop_;
  std::function<void()> crash_told_;  // lets the node exit
  io::Timer crash_timer_{[this] { std::exchange(crash_told_, nullptr)(); }};
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
