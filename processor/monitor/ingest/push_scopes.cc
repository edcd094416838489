#include "processor/monitor/ingest/push_scopes.h"

#include <chrono>

namespace weir::processor::monitor {
namespace {

constexpr Duration kResponseWait = std::chrono::milliseconds(200);  // for a response to leave before the node exits

}  // namespace

std::shared_ptr<service::FaultScope> PushScopes::make(std::string name, std::function<void(const Error&)> refuse) {
  auto on_crash = [this, alive = lifetime_.watch(), refuse = std::move(refuse)](const std::string& why,
                                                                                std::function<void()> told) {
    if (!alive) return told();
    refuse(Error(ErrorCode::invalid_request, "push", "the request is refused because " + why));
    crash_told_ = std::move(told);
    loop_.arm_in(crash_timer_, kResponseWait);
  };
  return service::FaultScope::make(loop_, std::move(name), std::move(on_crash));
}

void PushScopes::stop() {
  lifetime_.end();
  loop_.disarm(crash_timer_);
  if (crash_told_) std::exchange(crash_told_, nullptr)();
}

}  // namespace weir::processor::monitor
