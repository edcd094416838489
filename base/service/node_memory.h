#pragma once
#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "base/config/config.h"
#include "base/util/memory_account.h"
#include "base/util/memory_budget.h"
#include "base/util/shares.h"
#include "base/util/types.h"

namespace weir::service {

class MemoryCredit;

/// The budget that a node's settings give. `machine_bytes` is the default of weir.memory.bytes; 0: unknown.
MemoryBudget memory_budget_of(const config::BrokerConfig& config, uint64_t machine_bytes);

/// What draws on a node's memory with an account of its own.
enum class MemoryUser : uint8_t {
  job,
  query,
  scan,  // for a job on another node
};

/// A node's memory, as all its threads see it: the present limits of its parts, and the accounts of its jobs and
/// queries. Those take what they need until the node is full. Then they wait while the parts give way, and if that is
/// not enough, one of them is stopped:
///
/// - A query never waits long, and goes before any job, because nothing is lost with it. So does a scan.
/// - Among jobs, it is the one that has grown most since memory became tight, or else the largest.
/// - Nothing is stopped if all of them together hold too little for that to help.
///
/// It also keeps the books of the credits of HTTP requests and scrapes (memory_credit.h).
///
/// Lives in a shared_ptr. Any thread may use it.
class NodeMemory : public std::enable_shared_from_this<NodeMemory> {
 public:
  class Account;
  /// Called once, on any thread, with a reason that tells the user what to do.
  using Stop = std::function<void(const std::string& why)>;
  /// Reads how much memory the process holds.
  using Resident = std::function<int64_t()>;

  /// Long enough for responses to be sent, or their stalled connections to be closed.
  static constexpr Duration kJobPatience = std::chrono::seconds(3);
  static constexpr Duration kQueryPatience = std::chrono::seconds(1);
  /// Even if the kernel is about to kill the node, stopped work gets this long to release its memory.
  static constexpr Duration kReleaseTime = std::chrono::milliseconds(300);

  /// Without `resident`, as in the simulator, nothing waits or is stopped.
  NodeMemory(const MemoryBudget& budget, BrokerId node, Resident resident = nullptr);

  std::shared_ptr<Account> open(MemoryUser user, Stop stop);
  /// Stops a job or query if that is due. Returns what the process holds, plus the most that any of them waits for. One
  /// thread calls it, the more often the less is left.
  int64_t look(MonoTime now);
  void set_limits(const PartBytes& limits);
  /// The node was given more or less memory. The limits follow with the next set_limits().
  void set_figure(int64_t bytes) { figure_ = bytes; }

  MemoryBudget budget() const { return first_budget_.with_figure(figure_); }
  size_t limit(MemoryPart part) const { return static_cast<size_t>(limits_[static_cast<size_t>(part)].load()); }
  /// See MemoryBudget::is_tight(). It is as old as the last look().
  bool is_tight() const { return tight_; }
  int64_t resident() const { return resident_ ? resident_() : 0; }
  /// What the open accounts of this kind hold.
  int64_t held(MemoryUser user) const;
  /// How many were stopped since the node started.
  int64_t stopped(MemoryUser user) const { return stopped_[static_cast<size_t>(user)]; }

 private:
  friend MemoryCredit;
  using Accounts = std::vector<std::shared_ptr<Account>>;
  Accounts open_accounts() const;
  bool take_room(MemoryUser user, int64_t bytes);
  /// Makes the parts give way to a credit that was refused. Needs the lock.
  void wish_for(int64_t bytes, MonoTime now);
  int64_t wished(MonoTime now) const;
  /// Null if stopping one would not help.
  std::shared_ptr<Account> first_to_stop() const;

  const MemoryBudget first_budget_;
  std::atomic<int64_t> figure_;
  const BrokerId node_;
  const Resident resident_;
  std::array<std::atomic<int64_t>, kMemoryParts.size()> limits_{};
  std::array<std::atomic<int64_t>, 3> stopped_{};
  std::atomic<size_t> open_count_ = 0;
  std::atomic<bool> tight_ = false;

  mutable std::mutex mutex_;  // for this group
  std::vector<std::weak_ptr<Account>> accounts_;
  int64_t promised_bytes_ = 0;  // large blocks that were admitted, and may not be resident yet
  MonoTime promised_until_{};
  Shares credits_;
  int64_t wished_bytes_ = 0;
  MonoTime wished_until_{};

  std::optional<MonoTime> full_since_, last_stop_;  // they belong to look()
};

class NodeMemory::Account final : public MemoryAccount {
 public:
  Account(std::shared_ptr<NodeMemory> memory, MemoryUser user, Stop stop);
  ~Account() override { close(); }

  void add(int64_t bytes) noexcept override { bytes_ += bytes; }
  void set(int64_t bytes) override;
  int64_t bytes() const override { return std::max<int64_t>(bytes_, 0); }
  void admit(size_t bytes) override;
  size_t read_ahead_bytes() const override;
  bool is_tight() const override { return memory_->is_tight(); }
  /// The work is over. It no longer counts, and does not wait for memory.
  void close();
  /// Why it was stopped; empty if it was not.
  std::string failure() const;

 private:
  friend NodeMemory;
  void stop();

  const std::shared_ptr<NodeMemory> memory_;
  const MemoryUser user_;
  const Stop stop_;
  std::atomic<int64_t> bytes_ = 0, wanted_bytes_ = 0;
  std::atomic<int64_t> checked_bytes_ = 0;   // when set() last asked for room
  std::atomic<int64_t> calm_bytes_ = 0;      // when memory was last not tight
  std::atomic<int64_t> stopped_bytes_ = -1;  // when it was stopped
  std::atomic<bool> closed_ = false;
};

}  // namespace weir::service
