#include "base/cluster/node_clock.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <vector>

#include "base/util/clock.h"

namespace weir {
namespace {

/// A node that is down still has a say for so long. After that, the steady clocks may have drifted apart.
constexpr int64_t kOthersKeptMs = 3'600'000;
/// A restart within this time raises no doubt.
constexpr int64_t kShortBreakMs = 600'000;
constexpr int64_t kNoiseMs = 1000, kHeardWithinMs = 10'000;

bool differ(int64_t a, int64_t b) { return std::abs(a - b) >= NodeClock::kStepMs; }

/// The monotonic clock stands still while a machine sleeps. The kernel knows for how long, so waking up is no step.
int64_t steady_clock_ms() {
  timespec boot{};
  clock_gettime(CLOCK_BOOTTIME, &boot);
  const int64_t mono_ms = mono_clock_ms();
  return std::max(mono_ms, int64_t{boot.tv_sec} * 1000 + boot.tv_nsec / 1'000'000);
}

/// The system's clock wherever it is close to the offset: it has the corrections of NTP.
WallMillis time_at(const NodeClock::Reading& reading, int64_t offset) {
  return differ(reading.system_ms, reading.steady_ms + offset) ? reading.steady_ms + offset : reading.system_ms;
}

}  // namespace

NodeClock& NodeClock::of_process() {
  static auto* const clock = new NodeClock([] {  // never destroyed: threads ask for the time while the process ends
    return Reading{std::chrono::system_clock::now().time_since_epoch() / 1ms, steady_clock_ms()};
  });
  return *clock;
}

WallMillis wall_clock_ms() { return NodeClock::of_process().now(); }

WallMillis NodeClock::lasting_at(const Reading& reading) const {
  return outvoted_ ? reading.steady_ms + offset_ : time_at(reading, offset_);
}

WallMillis NodeClock::best_at(const Reading& reading) const {
  const int64_t system = reading.system_ms - reading.steady_ms;
  const int64_t agreed = std::min<int64_t>(std::max<int64_t>(system, offset_min_), offset_max_);
  const WallMillis lasting_ms = lasting_at(reading);
  return reading.steady_ms + agreed >= lasting_ms + kStepMs ? time_at(reading, agreed) : lasting_ms;
}

WallMillis NodeClock::now() const {
  const Reading reading = read_();
  return started_ ? best_at(reading) : reading.system_ms;
}

WallMillis NodeClock::without_lead(WallMillis now_ms) const {
  return started_ ? std::min(now_ms, lasting_at(read_())) : now_ms;
}

int64_t NodeClock::lead_ms() const {
  if (!started_) return 0;
  const Reading reading = read_();
  const WallMillis best_ms = best_at(reading);
  return std::max<int64_t>(best_ms - lasting_at(reading), 0);
}

int64_t NodeClock::doubt_ms() const {
  const int64_t lead = lead_ms();  // first, because decide() turns a lead into doubt before it ends the lead
  return lead + doubt_ms_;
}

std::optional<WallMillis> NodeClock::other_ms() const {
  if (!started_) return std::nullopt;
  const Reading reading = read_();
  if (const WallMillis lasting_ms = lasting_at(reading); best_at(reading) > lasting_ms) return lasting_ms;
  return differ(reading.system_ms, reading.steady_ms + own_) ? std::optional(reading.system_ms) : std::nullopt;
}

int64_t NodeClock::unfollowed_step_ms() const {
  if (!started_) return 0;
  const Reading reading = read_();
  return reading.system_ms - time_at(reading, own_);
}

WallMillis NodeClock::own_ms() const {
  const Reading reading = read_();
  return started_ ? time_at(reading, own_) : reading.system_ms;
}

void NodeClock::start(bool has_peers) {
  started_ = false;
  const Reading reading = read_();
  own_ = reading.system_ms - reading.steady_ms;
  offset_ = own_.load();
  outvoted_ = false;
  step_.reset();
  others_.clear();
  earlier_.clear();
  jumped_until_ = INT64_MIN;
  followed_step_ms_ = 0;
  awaits_peers_until_ = has_peers ? reading.steady_ms + kDoubtMs : INT64_MIN;
  decide(reading.steady_ms);
  started_ = true;
}

void NodeClock::recall(WallMillis last_run_ms) {
  if (!started_ || now() - last_run_ms < kShortBreakMs) return;
  const int64_t steady_ms = read_().steady_ms;
  earlier_.push_back({last_run_ms - steady_ms, steady_ms + kDoubtMs});
  decide(steady_ms);
}

void NodeClock::hear(BrokerId node, int64_t ahead_ms, int64_t step_ms, int64_t error_ms) {
  others_[node] = {own_ + ahead_ms, read_().steady_ms, step_ms, error_ms};
  bound_by_others();
}

/// With one more clock among them, the middle lies between these two.
void NodeClock::bound_by_others() {
  std::vector<int64_t> clocks;
  clocks.reserve(others_.size());
  for (const auto& [id, other] : others_) clocks.push_back(other.offset + other.step_ms);
  std::ranges::sort(clocks);
  const size_t half = clocks.size() / 2;
  offset_min_ = half > 0 ? clocks[half - 1] : INT64_MIN;
  offset_max_ = half > 0 ? clocks[clocks.size() - half] : INT64_MAX;
}

void NodeClock::tick() {
  if (!started_) return;
  const Reading reading = read_();
  follow_system(reading);
  decide(reading.steady_ms);
}

void NodeClock::follow_system(const Reading& reading) {
  const int64_t system = reading.system_ms - reading.steady_ms;
  if (reading.steady_ms - followed_at_ >= kDoubtMs) followed_step_ms_ = 0;
  if (!step_ || differ(system, step_->offset)) step_ = {system, reading.steady_ms};
  if (differ(system, own_)) {
    if (reading.steady_ms - step_->steady_ms < kFollowMs) return;
    followed_step_ms_ = system - own_;
    followed_at_ = reading.steady_ms;
    // If the others outvote the new time, they may just be late with the same correction.
    earlier_.push_back({system, reading.steady_ms + kDoubtMs});
  }
  own_ = system;
  step_.reset();
}

void NodeClock::decide(int64_t steady_ms) {
  std::erase_if(others_, [&](const auto& other) { return steady_ms - other.second.steady_ms > kOthersKeptMs; });
  std::erase_if(earlier_, [&](const Offset& earlier) { return earlier.steady_ms <= steady_ms; });
  bound_by_others();

  // With an even number of clocks, any time between the two middle ones has as many for it as against it.
  std::vector<int64_t> clocks{own_};
  for (const auto& [id, other] : others_) clocks.push_back(other.offset);
  std::ranges::sort(clocks);
  const int64_t agreed = std::clamp<int64_t>(own_, clocks[(clocks.size() - 1) / 2], clocks[clocks.size() / 2]);
  // The others' times are measured with some noise, which must not move the time back and forth.
  const bool outvoted = std::abs(agreed - own_) >= (outvoted_ ? kStepMs / 2 : kStepMs);
  int64_t offset = own_;
  if (outvoted) offset = std::abs(agreed - offset_) < kNoiseMs ? offset_.load() : agreed;
  if (differ(offset, offset_)) {
    // If it was not this clock that stepped, the others' correction would take kFollowMs to get here.
    earlier_.push_back({offset_, steady_ms + kDoubtMs + (outvoted && !step_ ? kFollowMs + kHeardWithinMs : 0)});
    jumped_until_ = steady_ms + kDoubtMs;
  }
  // A small distance to the sure time is no reason to distrust the clock, but nothing may expire early by it.
  const int64_t distance_ms = std::max<int64_t>(offset - sure_offset(steady_ms), 0);
  const int64_t doubt_ms = distance_ms < kStepMs ? 0 : distance_ms;

  // Other threads read the two one after the other, and must never see a later time with the smaller doubt.
  doubt_ms_ = std::max<int64_t>(doubt_ms_, doubt_ms);
  margin_ms_ = std::max<int64_t>(margin_ms_, distance_ms - doubt_ms);
  jumped_ = steady_ms < jumped_until_;
  offset_ = offset;
  outvoted_ = outvoted;
  doubt_ms_ = doubt_ms;
  margin_ms_ = distance_ms - doubt_ms;
  if (lead_ms() == 0) return;
  // It will be a jump, too, if the step is taken back.
  jumped_until_ = steady_ms + kDoubtMs;
  jumped_ = true;
}

int64_t NodeClock::sure_offset(int64_t steady_ms) const {
  if (others_.empty() && steady_ms < awaits_peers_until_) return -steady_ms;
  std::vector<int64_t> clocks{own_};
  for (const auto& [id, other] : others_) {
    // A node that has not been heard lately may have been corrected meanwhile.
    const bool is_fresh = steady_ms - other.steady_ms < kFollowMs;
    const int64_t earliest = other.offset - other.error_ms;
    clocks.push_back(is_fresh ? earliest : std::min<int64_t>(earliest, own_));
  }
  std::ranges::sort(clocks);
  int64_t sure = clocks[(clocks.size() - 1) / 2];
  for (const Offset& earlier : earlier_) sure = std::min(sure, earlier.offset);
  return step_ ? std::min(sure, step_->offset) : sure;  // a step back may be a correction
}

}  // namespace weir
