#include "broker/security/auth/fair_work.h"

#include <utility>

namespace weir::broker {

bool FairWork::add(const std::string& host, std::function<Task()> prepare, Task done) {
  if (count_ >= kWaitingMax || waiting_[host].size() >= kWaitingPerHostMax) return false;
  waiting_[host].push_back({std::move(prepare), std::move(done)});
  ++count_;
  if (!running_) run_next();
  return true;
}

void FairWork::run_next() {
  running_ = true;
  while (count_ > 0) {
    auto turn = waiting_.upper_bound(last_host_);
    if (turn == waiting_.end()) turn = waiting_.begin();
    last_host_ = turn->first;
    Job job = std::move(turn->second.front());
    turn->second.pop_front();
    if (turn->second.empty()) waiting_.erase(turn);
    --count_;
    if (Task work = job.prepare()) {
      return background_.run(std::move(work), [this, done = std::move(job.done)] {
        done();
        run_next();
      });
    }
    job.done();
  }
  running_ = false;
}

}  // namespace weir::broker
