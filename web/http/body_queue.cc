#include "web/http/body_queue.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

namespace weir::web {

void BodyQueue::add(const std::shared_ptr<Body>& body) {
  body->since_ms = loop_->now_ms();
  bodies_.remove_if([](const std::weak_ptr<Body>& old) { return old.expired(); });
  bodies_.push_back(body);
  if (!decide(*body)) poll_soon();
}

bool BodyQueue::decide(Body& body) {
  const Status taken = body.credit->take_body(body.bytes);
  const int64_t now_ms = loop_->now_ms();
  if (taken) {
    body.is_arriving = true;
    body.since_ms = now_ms;
    body.admit();
    return true;
  }
  const bool is_patient = std::chrono::milliseconds(now_ms - body.since_ms) < service::MemoryCredit::kPatience;
  if (is_patient && taken.code() != ErrorCode::message_too_large) return false;
  body.refuse(taken.error());
  return true;
}

void BodyQueue::displace_for(size_t bytes) {
  const int64_t slow_since_ms = loop_->now_ms() - kSlowMs;
  std::shared_ptr<Body> largest;
  for (const std::weak_ptr<Body>& weak : bodies_) {
    const std::shared_ptr<Body> body = weak.lock();
    if (!body || !body->is_arriving || body->since_ms > slow_since_ms) continue;
    if (!largest || body->credit->bytes() > largest->credit->bytes()) largest = body;
  }
  if (largest && std::cmp_greater_equal(largest->credit->bytes() / 2, bytes))
    largest->refuse(largest->credit->shortage());
}

void BodyQueue::poll() {
  polls_ = false;
  std::vector<std::shared_ptr<Body>> waiting;
  for (const std::weak_ptr<Body>& weak : bodies_)
    if (auto body = weak.lock(); body && !body->is_arriving) waiting.push_back(std::move(body));
  // The room that a slow body gives up must not go to the next large one.
  std::ranges::stable_sort(waiting, {}, &Body::bytes);
  size_t smallest = SIZE_MAX;
  for (const std::shared_ptr<Body>& body : waiting)
    if (!decide(*body)) smallest = std::min(smallest, body->bytes);
  if (smallest == SIZE_MAX) return;
  displace_for(smallest);
  poll_soon();
}

void BodyQueue::poll_soon() {
  if (!std::exchange(polls_, true))
    loop_->after(std::chrono::milliseconds(kPollMs), lifetime_.guard([this] { poll(); }));
}

}  // namespace weir::web
