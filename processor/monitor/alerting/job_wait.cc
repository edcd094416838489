#include "processor/monitor/alerting/job_wait.h"

#include <utility>

#include "base/cluster/own_topics.h"

namespace weir::processor::monitor {
namespace {

constexpr Duration kJobWaitMax = std::chrono::seconds(3), kJobWaitPoll = std::chrono::milliseconds(10);

}  // namespace

void JobWait::then(std::function<void()> work) {
  if (!told_ || node_.safe_mode || !node_.topic(kJobsTopic)) return work();
  if (!partitions_) partitions_ = node_.partitions();
  const auto waiter = std::make_shared<Waiter>(Waiter{std::move(work), node_.runtime.now() + kJobWaitMax});
  waiters_.push_back(waiter);
  partitions_->bounds({kJobsTopic, 0}, -1, [waiter](const Result<service::Bounds>& bounds) {
    waiter->end = bounds ? bounds->high_watermark : 0;
  });
  if (!timer_.armed()) node_.runtime.arm_in(timer_, kJobWaitPoll);
}

void JobWait::release() {
  for (const std::shared_ptr<Waiter>& waiter : std::exchange(waiters_, {})) {
    if ((waiter->end != kNoOffset && told_(waiter->end)) || node_.runtime.now() >= waiter->until)
      waiter->work();
    else
      waiters_.push_back(waiter);
  }
  if (!waiters_.empty()) node_.runtime.arm_in(timer_, kJobWaitPoll);
}

void JobWait::stop() {
  told_ = nullptr;
  waiters_.clear();
  node_.runtime.disarm(timer_);
  if (partitions_) partitions_->close();
}

}  // namespace weir::processor::monitor
