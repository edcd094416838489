#include "base/service/memory_credit.h"

#include <algorithm>
#include <new>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "base/util/clock.h"

namespace weir::service {
namespace {

constexpr Duration kCreditPoll = std::chrono::milliseconds(10);

/// Makes a credit the account of this thread while it lives.
class CountedThread {
 public:
  explicit CountedThread(MemoryAccount& credit) : credit_(credit), outer_(std::exchange(t_memory_account, &credit)) {}
  ~CountedThread() {
    t_memory_account = outer_;
    t_memory_has_grown = false;
    credit_.add(std::exchange(t_unreported_bytes, unreported_));
  }
  CountedThread(const CountedThread&) = delete;
  CountedThread& operator=(const CountedThread&) = delete;

 private:
  MemoryAccount& credit_;
  MemoryAccount* const outer_;
  const int64_t unreported_ = std::exchange(t_unreported_bytes, 0);
};

}  // namespace

MemoryCredit::MemoryCredit(std::shared_ptr<NodeMemory> memory, std::string user)
    : memory_(std::move(memory)), user_(std::move(user)) {}

MemoryCredit::~MemoryCredit() { hold(0); }

Error MemoryCredit::shortage() const {
  return Error::complete(
      ErrorCode::broker_not_available, "memory",
      fmt::format("node {} has no memory to spare for this now; try again. If that lasts, send less at a "
                  "time, or raise weir.memory.bytes",
                  memory_->node_));
}

Status MemoryCredit::grow_to(int64_t bytes, Use use) {
  if (bytes <= held_) return {};
  const WithoutMemoryAccount under_lock;
  const MemoryBudget budget = memory_->budget();
  const int64_t figure = budget.figure(), most = use == Use::body ? figure / 4 : figure / 2;
  if (bytes > most) {
    return Error::complete(
        ErrorCode::message_too_large, "memory",
        fmt::format("this needs more than the {} MiB of memory that node {} allows for {}; send less at a "
                    "time, or raise weir.memory.bytes",
                    most >> 20, memory_->node_, use == Use::body ? "a body" : "decoding"));
  }
  const std::lock_guard lock(memory_->mutex_);
  Shares& all = memory_->credits_;
  all.release(user_, static_cast<size_t>(held_));
  const auto others = static_cast<int64_t>(all.total());
  const int64_t part = budget.ceiling(MemoryPart::requests);
  bool fits = use == Use::work
                  ? others + bytes <= most
                  : others < part / 8 || all.has_room(user_, static_cast<size_t>(part), static_cast<size_t>(bytes));
  // What others hold may not be resident yet. Jobs may fill the node, so credits have a floor, as each part has.
  if (const int64_t growth = others + bytes - used_; fits && others + bytes > figure / 64) {
    fits = memory_->resident() + growth <= budget.usable() - figure / 32;
    if (!fits) memory_->wish_for(growth, mono_clock());
  }
  if (fits) held_ = bytes;
  all.take(user_, static_cast<size_t>(held_));
  return fits ? Status() : shortage();
}

void MemoryCredit::hold(int64_t bytes) {
  if (bytes == held_) return;
  const WithoutMemoryAccount under_lock;
  const std::lock_guard lock(memory_->mutex_);
  memory_->credits_.take(user_, static_cast<size_t>(bytes));
  memory_->credits_.release(user_, static_cast<size_t>(std::exchange(held_, bytes)));
}

Status MemoryCredit::take_body(size_t bytes) {
  const auto size = static_cast<int64_t>(std::min<size_t>(bytes, MemoryBudget::kUnlimited));
  if (size > kTinyBodyBytes) TRY(grow_to(size, Use::body));
  add(std::max<int64_t>(size - used_, 0));
  return {};
}

void MemoryCredit::add(int64_t bytes) noexcept {
  used_ = std::max<int64_t>(used_ + bytes, 0);
  if (used_ > held_) hold(used_);
}

void MemoryCredit::admit(size_t bytes) {
  if (std::uncaught_exceptions() > 0) return;
  const int64_t wanted = used_ + static_cast<int64_t>(std::clamp<size_t>(bytes, kStepBytes, MemoryBudget::kUnlimited));
  Status grown = grow_to(wanted, Use::work);
  if (grown) return;
  wanted_ = wanted;
  refusal_ = grown.error();
  throw std::bad_alloc();
}

/// Libraries turn std::bad_alloc into errors of their own, so `refusal_` tells what has happened.
bool MemoryCredit::attempt(const std::function<void()>& work) {
  const int64_t before = used_;
  refusal_.reset();
  try {
    const CountedThread counted(*this);
    work();
  } catch (const std::bad_alloc&) {
    if (!refusal_) throw;
  }
  if (refusal_) used_ = before;
  hold(used_);
  return !refusal_;
}

Status MemoryCredit::spend(const std::function<void()>& work, Duration patience) {
  const MonoTime until = mono_clock() + patience;
  while (!attempt(work)) {
    if (refusal_->code == ErrorCode::message_too_large) return *refusal_;
    do {
      if (mono_clock() >= until) return *refusal_;
      std::this_thread::sleep_for(kCreditPoll);
    } while (!grow_to(wanted_, Use::work));
  }
  return {};
}

}  // namespace weir::service
