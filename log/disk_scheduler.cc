#include "log/disk_scheduler.h"

#include <algorithm>

namespace weir::log {
namespace {

constexpr Duration kSlowerBy = 500us;    // than twice the usual latency
constexpr Duration kGrowAfter = 100ms;   // a slow write of the journal
constexpr Duration kIdleAfter = 200ms;   // then the window no longer tells what the disk can take
constexpr Duration kBulkLasts = 100ms;   // after a write-through
constexpr Duration kSmallLasts = 100ms;  // after a small append
constexpr Duration kStepPauseMax = 5ms;
constexpr Duration kSlowestByte = 1us;  // a disk that takes longer is not just busy

}  // namespace

DiskScheduler::DiskScheduler(io::Runtime& runtime, std::function<bool()> hurried)
    : runtime_(runtime), hurried_(std::move(hurried)), pause_([this] { grant(); }), idle_([this] {
        entries_are_stuck_ = true;
        grant();
      }) {}

DiskScheduler::Paced* DiskScheduler::paced(Kind kind) {
  if (kind == Kind::behind || kind == Kind::background) return &background_;
  return kind == Kind::through ? &through_ : nullptr;
}

void DiskScheduler::ask(Kind kind, uint64_t bytes, Go go) {
  CHECK(paced(kind) == &background_, "only the caller knows the class of other work");
  ask(kind, kind == Kind::behind ? ServiceClass::flushing : ServiceClass::upkeep, bytes, std::move(go));
}

void DiskScheduler::ask(Kind kind, ServiceClass service, uint64_t bytes, Go go) {
  if (stopped_ && kind != Kind::read) return;
  if (kind == Kind::behind) behind_bytes_ += bytes;
  Request request{kind, service, bytes, std::move(go)};
  if (Paced* work = paced(kind))
    work->waiting.push_back(std::move(request));
  else
    enqueue(std::move(request));
  grant_soon();
}

void DiskScheduler::enqueue(Request request) {
  queue_.wait(request.service);
  queued_[static_cast<size_t>(request.service)].push_back(std::move(request));
}

void DiskScheduler::grant_soon() {
  if (std::exchange(grant_planned_, true)) return;
  runtime_.defer(lifetime_.guard([this] {
    grant_planned_ = false;
    grant();
  }));
}

/// Beside write-through, which fills the disk's queue anyway, holding back would only starve the checkpoints.
bool DiskScheduler::hurried() const {
  return behind_bytes_ > kBehindBytesMax || runtime_.now() - through_at_ < kBulkLasts || hurried_();
}

/// Lets the first request join the queue, if it fits.
bool DiskScheduler::pass(Paced& work, uint64_t bytes_max) {
  if (work.waiting.empty()) return false;
  Request& request = work.waiting.front();
  const uint64_t bytes = std::clamp(request.bytes, DiskQueue::kOperationBytes, bytes_max);
  if (work.bytes + bytes > bytes_max) return false;
  if (request.kind == Kind::behind) behind_bytes_ -= request.bytes;
  work.bytes += request.bytes = bytes;
  enqueue(std::move(request));
  work.waiting.pop_front();
  return true;
}

void DiskScheduler::grant() {
  const MonoTime now = runtime_.now();
  while (pass(through_, now - small_at_ < kSmallLasts ? kThroughBytesBesideSmall : kThroughBytesMax)) through_at_ = now;
  if (background_.bytes == 0 && now - ended_at_ > kIdleAfter) window_ = std::min(window_, kWindowFirst);
  while (hurried() ? pass(background_, kWindowMax) : !pause_.armed() && pass(background_, window_)) continue;
  const auto give_turn = [&](const Request& request, uint64_t bytes_max) {
    auto step = std::make_shared<Step>(*this, request.kind, request.service);
    step->paced_bytes_ = request.bytes;
    step->bytes_ = step->queued_bytes_ = std::clamp(request.bytes, DiskQueue::kOperationBytes, bytes_max);
    queue_.began(DiskQueue::Work::operation, request.service, step->queued_bytes_, now);
    request.go(std::move(step));
  };
  while (const std::optional<DiskQueue::Grant> grant = queue_.next()) {
    std::deque<Request>& queued = queued_[static_cast<size_t>(grant->service)];
    const Request request = std::move(queued.front());
    queued.pop_front();
    give_turn(request, grant->bytes_max);
  }
  // Entries that cannot be written, as on a full disk, fill the window of a disk that is idle. Reads need not wait.
  if (in_flight_.empty() && queue_.has_waiting() && !entries_are_stuck_ && !idle_.armed())
    runtime_.arm_in(idle_, DiskQueue::kQueueTime);
  for (std::deque<Request>& queued : queued_) {
    while (entries_are_stuck_ && in_flight_.empty()) {
      const auto read = std::ranges::find(queued, Kind::read, &Request::kind);
      if (read == queued.end()) break;
      const Request request = std::move(*read);
      queued.erase(read);
      queue_.leave(request.service);
      give_turn(request, queue_.step_bytes());
    }
  }
  backed_up_.note(journal_shut_ || queue_.has_waiting(), now);
}

void DiskScheduler::note_journal_shut(bool shut) {
  journal_shut_ = shut;
  backed_up_.note(journal_shut_ || queue_.has_waiting(), runtime_.now());
}

void DiskScheduler::entry_ended(ServiceClass service, uint64_t bytes, MonoTime began) {
  entries_are_stuck_ = false;
  queue_.ended(DiskQueue::Work::entry, service, bytes, began, runtime_.now());
  if (queue_.has_waiting()) grant_soon();
}

DiskScheduler::Turn DiskScheduler::begin_group(uint64_t bytes) {
  auto step = std::make_shared<Step>(*this, Kind::journal, ServiceClass::control);
  step->use(bytes);
  return step;
}

/// An operation may be larger than its grant, because a batch is written whole.
void DiskScheduler::used(Step& step, uint64_t bytes) {
  const MonoTime now = runtime_.now();
  if (step.kind_ != Kind::journal) {
    queue_.cancel(step.service_, step.queued_bytes_, now);
    step.queued_bytes_ = std::max(bytes, DiskQueue::kOperationBytes);
    queue_.began(DiskQueue::Work::operation, step.service_, step.queued_bytes_, now);
  }
  runtime_.disarm(idle_);
  in_flight_.erase(step.number_);
  step.alone_ = in_flight_.empty();
  step.number_ = ++steps_;
  step.used_bytes_ = bytes;
  step.began_ = now;
  in_flight_[step.number_] = {now, step.kind_ <= Kind::sync};
}

void DiskScheduler::ended(const Step& step) {
  const MonoTime now = runtime_.now();
  const bool was_used = step.number_ > 0;
  if (!was_used)
    queue_.cancel(step.service_, step.queued_bytes_, now);
  else if (step.kind_ != Kind::journal)  // a group counts by its entries
    queue_.ended(DiskQueue::Work::operation, step.service_, step.queued_bytes_, step.began_, now);
  if (was_used) {
    if (step.kind_ == Kind::journal)
      queue_.measured(now - step.began_, step.alone_ && step.used_bytes_ < DiskQueue::kOperationBytes);
    const bool for_producers = step.kind_ != Kind::read && step.service_ < ServiceClass::catching_up;
    choice_.measured({step.used_bytes_, for_producers, step.began_, now}, queue_.base());
    if (in_flight_.begin()->first == step.number_) {
      const auto cost = static_cast<int64_t>(std::max(step.used_bytes_, DiskQueue::kOperationBytes));
      explained_until_ = std::min(now, std::max(explained_until_, step.began_) + kSlowestByte * cost);
    }
    in_flight_.erase(step.number_);
    bytes_ += step.used_bytes_;
  }
  if (Paced* work = paced(step.kind_)) work->bytes -= step.paced_bytes_;
  if (paced(step.kind_) == &background_) background_ended(step);
  if (!background_.waiting.empty() || !through_.waiting.empty() || queue_.has_waiting()) grant_soon();
}

void DiskScheduler::background_ended(const Step& step) {
  const MonoTime now = ended_at_ = runtime_.now();
  if (now - slow_at_ > kGrowAfter)
    window_ = std::min(window_ + step.bytes_ / 4, kWindowMax);
  else if (window_ == kWindowMin && now > step.began_ && !stopped_)
    runtime_.arm_in(pause_, std::min(now - step.began_, kStepPauseMax));
}

void DiskScheduler::journal_wrote(Duration latency) {
  usual_latency_ = std::min(latency, usual_latency_ + usual_latency_ / 256 + Duration{1});
  const MonoTime now = runtime_.now();
  const bool beside_work = background_.bytes > 0 || now - ended_at_ <= latency;
  if (!beside_work || latency <= 2 * usual_latency_ + kSlowerBy) return;
  // Writes that were in flight together report the same delay.
  if (now - slow_at_ >= latency) window_ = std::max(window_ / 2, kWindowMin);
  slow_at_ = now;
}

std::optional<MonoTime> DiskScheduler::write_pending_since() const {
  const auto write = std::ranges::find_if(in_flight_, [](const auto& step) { return step.second.awaited; });
  if (write == in_flight_.end()) return std::nullopt;
  return std::max(write->second.began, explained_until_);
}

void DiskScheduler::stop() {
  stopped_ = true;
  runtime_.disarm(pause_);
  through_.waiting.clear();
  background_.waiting.clear();
  for (std::deque<Request>& queued : queued_) {
    std::erase_if(queued, [this](const Request& request) {
      if (request.kind != Kind::read) queue_.leave(request.service);
      return request.kind != Kind::read;
    });
  }
}

void DiskScheduler::check_invariants() const {
  const std::string broken = queue_.check_invariants();
  CHECK(broken.empty(), "the account of the disk's queue is wrong", broken);
}

}  // namespace weir::log
