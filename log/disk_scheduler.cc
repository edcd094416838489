#include "log/disk_scheduler.h"

#include <algorithm>

#include "base/util/check.h"
#include "log/faults.h"

namespace weir::log {

DiskScheduler::DiskScheduler(io::Runtime& runtime, Hooks hooks)
    : runtime_(runtime),
      hooks_(std::move(hooks)),
      drain_([this] {
        end_drain();  // a probe behind long operations would only measure those
        grant();
      }),
      idle_([this] {
        entries_are_stuck_ = true;
        grant();
      }) {}

void DiskScheduler::ask(Kind kind, uint64_t bytes, Go go) {
  CHECK(kind == Kind::behind || kind == Kind::background, "only the caller knows the class of other work");
  ask(kind, kind == Kind::behind ? ServiceClass::flushing : ServiceClass::upkeep, bytes, std::move(go));
}

void DiskScheduler::ask(Kind kind, ServiceClass service, uint64_t bytes, Go go) {
  if (stopped_ && kind != Kind::read) return;
  if (service == ServiceClass::flushing) behind_bytes_ += bytes;
  queue_.wait(service);
  queued_[static_cast<size_t>(service)].push_back({kind, service, bytes, std::move(go)});
  grant_soon();
}

void DiskScheduler::grant_soon() {
  if (std::exchange(grant_planned_, true)) return;
  runtime_.defer(lifetime_.guard([this] {
    grant_planned_ = false;
    grant();
  }));
}

void DiskScheduler::grant() {
  const MonoTime now = runtime_.now();
  if (queue_.is_draining() && (queue_.is_drained() || in_flight_.empty())) probe();
  queue_.set_hurried(behind_bytes_ > flow::kBehindBytesMax || hooks_.is_hurried());
  while (const std::optional<DiskQueue::Grant> grant = queue_.next(now)) {
    std::deque<Request>& queued = queued_[static_cast<size_t>(grant->service)];
    const Request request = std::move(queued.front());
    queued.pop_front();
    give_turn(request, grant->bytes_max);
  }
  grant_reads_beside_stuck_entries();
  // The latency matters only if it holds work back.
  if (queue_.has_waiting() && !in_flight_.empty() && !queue_.is_draining() && !stopped_ && model().needs_probe(now)) {
    queue_.set_draining(true);
    runtime_.arm_in(drain_, flow::kLatencyMax);
  }
  backed_up_.note(journal_shut_ || queue_.is_backed_up(), now);
}

void DiskScheduler::give_turn(const Request& request, uint64_t bytes_max) {
  if (request.service == ServiceClass::flushing) behind_bytes_ -= request.bytes;
  auto step = std::make_shared<Step>(*this, request.kind, request.service);
  step->bytes_ = step->queued_bytes_ = std::clamp(request.bytes, flow::kOperationBytes, bytes_max);
  queue_.began(DiskQueue::Work::operation, request.service, step->queued_bytes_, runtime_.now());
  request.go(std::move(step));
}

/// Entries that cannot be written, as on a full disk, fill the window of a disk that is idle. Reads need not wait.
void DiskScheduler::grant_reads_beside_stuck_entries() {
  if (in_flight_.empty() && queue_.has_waiting() && !entries_are_stuck_ && !idle_.armed())
    runtime_.arm_in(idle_, flow::kDisk.queue_time);
  for (std::deque<Request>& queued : queued_) {
    while (entries_are_stuck_ && in_flight_.empty()) {
      const auto read = std::ranges::find(queued, Kind::read, &Request::kind);
      if (read == queued.end()) break;
      const Request request = std::move(*read);
      queued.erase(read);
      queue_.leave(request.service);
      give_turn(request, step_bytes());
    }
  }
}

void DiskScheduler::end_drain() {
  runtime_.disarm(drain_);
  queue_.set_draining(false);
  queue_.model().probe_began(runtime_.now());
}

/// What follows the probe does not delay it, so the disk is idle only while it drains.
void DiskScheduler::probe() {
  end_drain();
  is_probing_ = true;
  if (!stopped_) hooks_.write_probe();
  is_probing_ = false;
}

void DiskScheduler::note_journal_shut(bool shut) {
  journal_shut_ = shut;
  backed_up_.note(journal_shut_ || queue_.is_backed_up(), runtime_.now());
}

void DiskScheduler::entry_ended(ServiceClass service, uint64_t bytes) {
  entries_are_stuck_ = false;
  queue_.ended(DiskQueue::Work::entry, service, bytes, runtime_.now());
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
    step.queued_bytes_ = std::max(bytes, flow::kOperationBytes);
    queue_.began(DiskQueue::Work::operation, step.service_, step.queued_bytes_, now);
  }
  runtime_.disarm(idle_);
  in_flight_.erase(step.number_);
  step.alone_ = in_flight_.empty() || is_probing_;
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
    queue_.ended(DiskQueue::Work::operation, step.service_, step.queued_bytes_, now);
  if (was_used) {
    const Duration took = now - step.began_;
    const bool is_kept = mutations().latency_never_rises && model().latency() > Duration{0} && took > model().latency();
    const bool shows_latency = step.used_bytes_ <= flow::kLightBytes || took < model().latency();
    if (step.kind_ == Kind::journal && step.alone_ && shows_latency && !is_kept) queue_.model().measured(took, now);
    const bool for_producers = step.kind_ != Kind::read && step.service_ < ServiceClass::catching_up;
    choice_.measured({step.used_bytes_, for_producers, step.began_, now});
    if (in_flight_.begin()->first == step.number_) {
      const auto cost = static_cast<int64_t>(std::max(step.used_bytes_, flow::kOperationBytes));
      explained_until_ = std::min(now, std::max(explained_until_, step.began_) + flow::kSlowestByte * cost);
    }
    in_flight_.erase(step.number_);
    bytes_ += step.used_bytes_;
  }
  if (queue_.has_waiting()) grant_soon();
}

std::optional<MonoTime> DiskScheduler::write_pending_since() const {
  const auto write = std::ranges::find_if(in_flight_, [](const auto& step) { return step.second.awaited; });
  if (write == in_flight_.end()) return std::nullopt;
  return std::max(write->second.began, explained_until_);
}

void DiskScheduler::stop() {
  stopped_ = true;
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
