#include "replication/tier/credit_line.h"

#include <algorithm>

namespace weir::replication {
namespace {

constexpr Duration kLookAgainAfter = 200ms;  // more may be spared as time passes, and a rate may change

}  // namespace

void CreditLine::Held::resize(size_t amount) {
  if (!is_open_) return;
  line_.used_ = line_.used_ - amount_ + amount;
  if (std::exchange(amount_, amount) > amount) line_.look_again();
}

void CreditLine::wait(const User& user, size_t amount, std::function<void(Credit)> turn) {
  auto queue = std::ranges::find(queues_, user, &Queue::user);
  if (queue == queues_.end()) queue = queues_.insert(queues_.end(), {user, {}});
  queue->waiting.push_back({amount, std::move(turn)});
  look_again();
}

CreditLine::Credit CreditLine::try_take(size_t amount) {
  const bool is_free = queues_.empty() && throttle_.delay(runtime_.now()) == Duration{0};
  return is_free && make_room(amount, false) ? take(amount) : nullptr;
}

void CreditLine::look_again() {
  if (!queues_.empty() && (!timer_.armed() || timer_.due() > runtime_.now())) runtime_.arm(timer_, runtime_.now());
}

void CreditLine::set_limit(size_t limit) {
  if (std::exchange(limit_, limit) < limit) look_again();
  make_room(0, true);
}

bool CreditLine::make_room(size_t amount, bool is_needed) {
  while (used_ > 0 && used_ + amount > limit_)
    if (!spare_ || !spare_(is_needed)) return false;
  return true;
}

void CreditLine::serve() {
  while (!queues_.empty()) {
    Queue& queue = queues_.front();
    const bool has_ended = queue.user && !*queue.user;
    if (const Duration delay = throttle_.delay(runtime_.now()); !has_ended && delay > Duration{0})
      return runtime_.arm_in(timer_, std::min(delay, kLookAgainAfter));
    if (!has_ended && !make_room(queue.waiting.front().amount, true)) return runtime_.arm_in(timer_, kLookAgainAfter);
    const Waiting next = std::move(queue.waiting.front());
    queue.waiting.pop_front();
    if (queue.waiting.empty())
      queues_.pop_front();
    else
      queues_.splice(queues_.end(), queues_, queues_.begin());
    next.turn(has_ended ? nullptr : take(next.amount));
  }
}

}  // namespace weir::replication
