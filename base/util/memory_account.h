#pragma once
#include <cstddef>
#include <cstdint>
#include <utility>

namespace weir {

/// The memory of one job or query (base/service/node_memory.h). The allocator reports to the account of its thread, so
/// code that allocates for a job need not know of it. Any thread may use it.
class MemoryAccount {
 public:
  /// Threads report their allocations in steps of this size.
  static constexpr int64_t kStepBytes = 512 << 10;
  /// A smaller allocation never waits or fails, because it may happen under a lock or in a destructor.
  static constexpr size_t kRefusableBytes = 8 << 10;

  virtual ~MemoryAccount() = default;
  /// `bytes` is negative for what was freed.
  virtual void add(int64_t bytes) noexcept = 0;
  /// Replaces the sum, which drifts when memory passes from one thread to another. Waits and throws as admit() does.
  virtual void set(int64_t bytes) = 0;
  virtual int64_t bytes() const = 0;
  /// Waits until the node has room for `bytes` more. Throws std::bad_alloc if the work has to end instead.
  virtual void admit(size_t bytes) = 0;
  /// How much the work may hold of records that it has read ahead, and of rows that are not written yet.
  virtual size_t read_ahead_bytes() const = 0;
  /// Whether the node has so little left that the work should rather use the disk.
  virtual bool is_tight() const = 0;
};

/// Set while this thread works for a job or query (service::FaultScope).
inline thread_local MemoryAccount* t_memory_account = nullptr;
/// What this thread has allocated, or freed, and not reported yet.
inline thread_local int64_t t_unreported_bytes = 0;
/// Whether it has reported growth since it last asked for room.
inline thread_local bool t_memory_has_grown = false;

/// While it lives, this thread's allocations are not counted, and never refused. For code that survives no exception.
class WithoutMemoryAccount {
 public:
  WithoutMemoryAccount() = default;
  ~WithoutMemoryAccount() { t_memory_account = account_; }
  WithoutMemoryAccount(const WithoutMemoryAccount&) = delete;
  WithoutMemoryAccount& operator=(const WithoutMemoryAccount&) = delete;

 private:
  MemoryAccount* const account_ = std::exchange(t_memory_account, nullptr);
};

/// Called after an allocation, and with a negative size after a release.
inline void count_memory(int64_t bytes) noexcept {
  if (t_memory_account == nullptr) return;
  t_unreported_bytes += bytes;
  if (t_unreported_bytes > -MemoryAccount::kStepBytes && t_unreported_bytes < MemoryAccount::kStepBytes) return;
  t_memory_has_grown |= t_unreported_bytes > 0;
  t_memory_account->add(std::exchange(t_unreported_bytes, 0));
}

/// Called before an allocation that may be refused. It asks for room about once in each step.
inline void await_memory(size_t bytes) {
  if (t_memory_account == nullptr) return;
  if (std::exchange(t_memory_has_grown, false) || bytes >= MemoryAccount::kStepBytes) t_memory_account->admit(bytes);
}

/// Tells how much the work of this thread holds by its own count. See MemoryAccount::set().
inline void report_memory(int64_t bytes) {
  if (t_memory_account != nullptr) t_memory_account->set(bytes);
}

/// See MemoryAccount::read_ahead_bytes(). Work without an account has no limit.
inline size_t read_ahead_allowance() { return t_memory_account ? t_memory_account->read_ahead_bytes() : SIZE_MAX; }
inline bool memory_is_tight() { return t_memory_account != nullptr && t_memory_account->is_tight(); }

}  // namespace weir
