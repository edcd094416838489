#include "base/service/node_memory.h"

#include <algorithm>
#include <exception>
#include <new>
#include <thread>

#include <fmt/format.h>

#include "base/util/clock.h"

namespace weir::service {
namespace {

constexpr int64_t kResponseBytesMax = 1 << 30, kPeerResponseBytesMin = 32 << 20;
constexpr int64_t kTransferBytesMax = 256 << 20;
constexpr int64_t kReadCachePerTailCache = 16;
constexpr int64_t kPromisedBlockBytes = 4 << 20;
constexpr Duration kPromisedFor = std::chrono::milliseconds(200), kAskAgainAfter = std::chrono::milliseconds(5);
/// Longer than the pause after which a sender tries again.
constexpr Duration kWishedFor = std::chrono::seconds(10);
constexpr int64_t kQueryWorthStoppingBytes = 1 << 20;

}  // namespace

MemoryBudget memory_budget_of(const config::BrokerConfig& config, uint64_t machine_bytes) {
  using enum MemoryPart;
  PartBytes caps;
  caps[requests] = config.weir_request_memory_bytes;
  caps[responses] = config.weir_answer_memory_bytes > 0 ? config.weir_answer_memory_bytes : kResponseBytesMax;
  caps[peer_responses] = std::max(caps[responses] / 4, kPeerResponseBytesMin);
  caps[job_reads] = MemoryBudget::kUnlimited;
  caps[tail_cache] = config.weir_tail_cache_bytes;
  caps[transfers] = config.weir_remote_storage.empty() ? 0 : kTransferBytesMax;
  caps[log_reads] = kReadCachePerTailCache * std::min(caps[tail_cache], MemoryBudget::kUnlimited);
  caps[samples] = config.weir_series_memory_bytes;
  caps[spare_records] = MemoryBudget::kUnlimited;
  const int64_t figure = config.weir_memory_bytes > 0 ? config.weir_memory_bytes : static_cast<int64_t>(machine_bytes);
  return {figure > 0 ? figure : MemoryBudget::kUnlimited, caps};
}

NodeMemory::NodeMemory(const MemoryBudget& budget, BrokerId node, Resident resident)
    : first_budget_(budget), figure_(budget.figure()), node_(node), resident_(std::move(resident)) {
  set_limits(budget.limits());
}

void NodeMemory::set_limits(const PartBytes& limits) {
  for (const MemoryPart part : kMemoryParts) limits_[static_cast<size_t>(part)] = limits[part];
}

std::shared_ptr<NodeMemory::Account> NodeMemory::open(MemoryUser user, Stop stop) {
  const WithoutMemoryAccount under_lock;
  auto account = std::make_shared<Account>(shared_from_this(), user, std::move(stop));
  const std::lock_guard lock(mutex_);
  std::erase_if(accounts_, [](const std::weak_ptr<Account>& old) { return old.expired(); });
  accounts_.push_back(account);
  return account;
}

NodeMemory::Accounts NodeMemory::open_accounts() const {
  Accounts out;
  const std::lock_guard lock(mutex_);
  for (const std::weak_ptr<Account>& weak : accounts_)
    if (auto account = weak.lock(); account && !account->closed_) out.push_back(std::move(account));
  return out;
}

int64_t NodeMemory::held(MemoryUser user) const {
  int64_t bytes = 0;
  for (const auto& account : open_accounts())
    if (account->user_ == user) bytes += account->bytes();
  return bytes;
}

/// Queries leave the last bytes to jobs. Large blocks count for a moment before they are resident, so that two threads
/// are not given the same room.
bool NodeMemory::take_room(MemoryUser user, int64_t bytes) {
  const int64_t left = budget().usable() - (user == MemoryUser::job ? 0 : figure_ / 32) - resident_();
  if (bytes < kPromisedBlockBytes) return bytes <= left;
  const std::lock_guard lock(mutex_);
  if (const MonoTime now = mono_clock(); now >= promised_until_) {
    promised_bytes_ = 0;
    promised_until_ = now + kPromisedFor;
  }
  if (promised_bytes_ + bytes > left) return false;
  promised_bytes_ += bytes;
  return true;
}

void NodeMemory::wish_for(int64_t bytes, MonoTime now) {
  if (now < wished_until_ && bytes < wished_bytes_) return;
  wished_bytes_ = bytes;
  wished_until_ = now + kWishedFor;
}

int64_t NodeMemory::wished(MonoTime now) const {
  const std::lock_guard lock(mutex_);
  return now < wished_until_ ? wished_bytes_ : 0;
}

std::shared_ptr<NodeMemory::Account> NodeMemory::first_to_stop() const {
  std::shared_ptr<Account> first;
  std::pair<bool, int64_t> highest{false, -1};
  int64_t all_bytes = 0;
  for (const auto& account : open_accounts()) {
    const int64_t bytes = account->bytes() + account->wanted_bytes_;
    const int64_t growth = std::max<int64_t>(bytes - account->calm_bytes_, 0);
    const bool expendable = account->user_ != MemoryUser::job && account->bytes() >= kQueryWorthStoppingBytes;
    all_bytes += bytes;
    if (const std::pair rank(expendable, growth + bytes / 16); rank > highest) {
      highest = rank;
      first = account;
    }
  }
  return all_bytes >= figure_ / 32 ? first : nullptr;
}

int64_t NodeMemory::look(MonoTime now) {
  const int64_t held_bytes = resident();
  const Accounts accounts = open_accounts();
  int64_t wanted = 0, wanted_by_job = 0;
  for (const auto& account : accounts) {
    wanted = std::max<int64_t>(wanted, account->wanted_bytes_);
    if (account->user_ == MemoryUser::job) wanted_by_job = std::max<int64_t>(wanted_by_job, account->wanted_bytes_);
  }
  tight_ = budget().is_tight(held_bytes + wanted);
  if (!tight_)
    for (const auto& account : accounts) account->calm_bytes_ = account->bytes();

  const int64_t demand = held_bytes + std::max(wanted, wished(now));
  if (held_bytes + wanted_by_job <= budget().usable()) {
    full_since_.reset();
    return demand;
  }
  if (!full_since_) full_since_ = now;
  const bool in_danger = held_bytes > (budget().usable() + figure_) / 2;
  const bool due = now >= *full_since_ + kJobPatience ||
                   (in_danger && (!last_stop_ || now >= *last_stop_ + kReleaseTime));
  if (const auto first = due ? first_to_stop() : nullptr) {
    first->stop();
    full_since_ = last_stop_ = now;
  }
  return demand;
}

NodeMemory::Account::Account(std::shared_ptr<NodeMemory> memory, MemoryUser user, Stop stop)
    : memory_(std::move(memory)), user_(user), stop_(std::move(stop)) {
  ++memory_->open_count_;
}

void NodeMemory::Account::close() {
  if (!closed_.exchange(true)) --memory_->open_count_;
}

void NodeMemory::Account::set(int64_t bytes) {
  bytes_ = bytes;
  if (std::abs(bytes - checked_bytes_) < kStepBytes) return;
  if (bytes > checked_bytes_.exchange(bytes)) admit(kStepBytes);
}

void NodeMemory::Account::admit(size_t bytes) {
  if (!memory_->resident_ || std::uncaught_exceptions() > 0) return;
  const WithoutMemoryAccount not_again;
  const auto wanted = static_cast<int64_t>(std::clamp<size_t>(bytes, kStepBytes, MemoryBudget::kUnlimited));
  if (memory_->take_room(user_, wanted)) return;
  wanted_bytes_ += wanted;
  const MonoTime began = mono_clock();
  while (!closed_ && memory_->first_to_stop() && !memory_->take_room(user_, wanted)) {
    if (user_ != MemoryUser::job && mono_clock() >= began + kQueryPatience) stop();
    std::this_thread::sleep_for(kAskAgainAfter);
  }
  wanted_bytes_ -= wanted;
  if (closed_) throw std::bad_alloc();
}

size_t NodeMemory::Account::read_ahead_bytes() const {
  return memory_->limit(MemoryPart::job_reads) / std::max<size_t>(memory_->open_count_, 1);
}

/// The owner learns of it before any of the work's threads throws.
void NodeMemory::Account::stop() {
  int64_t never = -1;
  if (!stopped_bytes_.compare_exchange_strong(never, bytes() + wanted_bytes_)) return;
  ++memory_->stopped_[static_cast<size_t>(user_)];
  stop_(failure());
  close();
}

std::string NodeMemory::Account::failure() const {
  if (stopped_bytes_ < 0) return "";
  const char* remedy = user_ == MemoryUser::job ? "let old keys expire with 'table.exec.state.ttl', or keep groups on "
                                                  "disk with 'state.backend.type' = 'rocksdb'"
                                                : "or ask for less at a time";
  return fmt::format(
      "it needs at least {} MiB of memory, which node {} cannot spare of its {} MiB; give the node more memory "
      "(weir.memory.bytes), {}",
      std::max<int64_t>(stopped_bytes_ >> 20, 1), memory_->node_, memory_->figure_ >> 20, remedy);
}

}  // namespace weir::service
