#include "broker/context/suspects.h"

#include <algorithm>

namespace weir::broker {
namespace {
constexpr Duration kProbeTimeout{200'000'000};
}  // namespace

Suspects::Suspects(io::Runtime& runtime, replication::Transport& peers)
    : runtime_(runtime), peers_(peers), timer_([this] { look(); }) {
  peers_.on_disconnect(lifetime_.guard([this](BrokerId node) { on_disconnect(node); }));
}

void Suspects::when_clear(Duration delay, std::function<void()> done) {
  const MonoTime lately = runtime_.now() - kCatchUp;
  const Duration held_up_lately = runtime_.leeway().deadline(lately, Duration{0}) - lately;
  delay = std::max(delay, held_up_lately);
  if (delay == Duration{0}) return after_suspicions(std::move(done));
  auto it = delayed_.insert(delayed_.end(), {nullptr, std::move(done)});
  it->timer = std::make_unique<io::Timer>([this, it] {
    auto d = std::move(*it);
    delayed_.erase(it);
    after_suspicions(std::move(d.done));
  });
  runtime_.arm_in(*it->timer, delay);
}

void Suspects::after_suspicions(std::function<void()> done) {
  if (suspected_.empty()) return done();
  waiting_.push_back(std::move(done));
}

void Suspects::on_disconnect(BrokerId node) {
  const replication::BrokerImage* broker = image_ ? image_->broker(node) : nullptr;
  if (!broker || broker->fenced || suspected_.contains(node)) return;
  suspected_[node] = {broker->epoch, runtime_.now() + kHoldMax};
  if (!timer_.armed()) runtime_.arm_in(timer_, kHoldMax);
  // If the node accepts connections, its metadata is not about to change: the connection broke for another reason, or
  // the node is already back.
  peers_.probe(node, kProbeTimeout, lifetime_.guard([this, node](bool reachable) {
    if (reachable) clear(node);
  }));
}

void Suspects::on_image(const replication::ImagePtr& image) {
  image_ = image;
  std::erase_if(suspected_, [&](const auto& s) {
    const replication::BrokerImage* broker = image_->broker(s.first);
    return !broker || broker->fenced || broker->epoch != s.second.epoch;
  });
  look();
}

void Suspects::clear(BrokerId node) {
  suspected_.erase(node);
  look();
}

/// Clears suspicions that are too old, and runs the waiting callbacks when no node is suspected.
void Suspects::look() {
  const MonoTime now = runtime_.now();
  std::erase_if(suspected_, [&](const auto& s) { return s.second.until <= now; });
  if (!suspected_.empty()) {
    MonoTime next = MonoTime::max();
    for (const auto& [id, s] : suspected_) next = std::min(next, s.until);
    return runtime_.arm(timer_, next);
  }
  runtime_.disarm(timer_);
  auto waiting = std::move(waiting_);
  waiting_.clear();
  for (auto& done : waiting) done();
}

}  // namespace weir::broker
