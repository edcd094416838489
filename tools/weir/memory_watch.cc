#include "tools/weir/memory_watch.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/io/socket_buffers.h"
#include "base/metrics/exposition.h"
#include "base/text/diag.h"
#include "base/util/clock.h"
#include "base/util/huge_pages.h"
#include "base/util/machine_limits.h"
#include "base/util/process_memory.h"
#include "log/validator.h"

namespace weir::main {
namespace {

constexpr Duration kLookPauseMin = std::chrono::milliseconds(5), kLookPauseMax = std::chrono::milliseconds(250);
constexpr Duration kReadDefaultEvery = std::chrono::seconds(1), kAskKernelPauseMin = std::chrono::milliseconds(50);
constexpr int64_t kGrowthBytesPerMs = 2 << 20;  // the process does not grow faster

}  // namespace

uint64_t default_memory_bytes(const std::optional<cluster::LocalCluster>& local_cluster) {
  const size_t nodes = local_cluster ? local_cluster->nodes().size() : 1;
  return nodes > 0 ? machine_memory() / nodes : 0;
}

int64_t held_memory_bytes() { return process_resident_bytes() + io::SocketMemory::of_process().held(); }

MemoryWatch::MemoryWatch(broker::Node& node)
    : node_(node),
      memory_(*node.services().memory),
      local_cluster_(cluster::LocalCluster::of_node(node.services().config.path)),
      was_given_figure_(node.services().config.weir_memory_bytes > 0) {
  const int64_t figure = memory_.budget().figure();
  if (const auto machine = static_cast<int64_t>(machine_memory()); machine > 0 && figure > machine)
    WEIR_WARN(
        "this node has {} MiB of memory, but weir.memory.bytes allows it {} MiB, so it may be killed; lower that "
        "setting, or remove it",
        machine >> 20, figure >> 20);
  apply_figure();
  thread_ = std::thread([this] { watch(); });
}

MemoryWatch::~MemoryWatch() {
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  ended_.notify_one();
  thread_.join();
}

void MemoryWatch::watch() {
  std::unique_lock lock(mutex_);
  while (!ends_) {
    follow_default();
    give_back_if_needed();
    const MonoTime now = mono_clock();
    const bool is_due = now >= asked_kernel_at_ + kAskKernelPauseMin;
    if (is_due) {
      asked_kernel_at_ = now;
      io::SocketMemory::of_process().look(now);
    }
    // The kernel cannot take spare records away, so the node has to be quicker than other programs grow.
    const bool keeps_spare = memory_.limit(MemoryPart::spare_records) > 0;
    if (is_due || keeps_spare) offered_bytes_ = was_given_figure_ ? static_cast<int64_t>(free_memory()) : 0;
    const int64_t demand = memory_.look(mono_clock());
    if (!posted_->exchange(true)) {
      node_.services().runtime.post([&node = node_, posted = posted_, demand, offered = offered_bytes_] {
        *posted = false;
        node.follow_memory(demand, offered);
      });
    }
    const int64_t left = memory_.budget().usable() - demand;
    const int64_t room = keeps_spare ? std::min(left, offered_bytes_ / 4) : left;
    const Duration until_full = std::chrono::milliseconds(room / kGrowthBytesPerMs);
    ended_.wait_for(lock, std::clamp(until_full, kLookPauseMin, kLookPauseMax));
  }
}

/// A container may be resized while it runs, and a local cluster may gain or lose nodes.
void MemoryWatch::follow_default() {
  const MonoTime now = mono_clock();
  if (node_.services().config.weir_memory_bytes > 0 || now < read_default_at_ + kReadDefaultEvery) return;
  read_default_at_ = now;
  was_given_figure_ = has_memory_limit();
  const auto figure = static_cast<int64_t>(default_memory_bytes(local_cluster_));
  const int64_t before = memory_.budget().figure();
  if (figure == 0 || figure == before) return;
  memory_.set_figure(figure);
  apply_figure();
  // The memory of a virtual machine may change by small amounts all the time.
  if (std::abs(figure - before) > before / 32)
    WEIR_INFO("this node now has {} MiB of memory instead of {} MiB", figure >> 20, before >> 20);
}

void MemoryWatch::apply_figure() {
  const MemoryBudget budget = memory_.budget();
  keep_freed_memory(static_cast<size_t>(budget.figure() / 64));
  log::limit_decompression(static_cast<size_t>(budget.figure()));
  io::SocketMemory::of_process().set_pool_bytes(budget.socket_pool());
}

/// What they have freed still counts as resident, and would push out the rest of them.
bool MemoryWatch::has_shed_spare_records() {
  const MemoryBudget budget = memory_.budget();
  const auto limit = static_cast<int64_t>(memory_.limit(MemoryPart::spare_records));
  spare_peak_ = std::max(spare_peak_, limit);
  const bool is_needed = memory_.resident() > budget.spare_below() || offered_bytes_ < budget.figure() / 4;
  return is_needed && limit < spare_peak_ - budget.figure() / 64;
}

/// Freed memory is the first cache to give way. Unless it is needed now, this takes a twentieth of the time at most.
void MemoryWatch::give_back_if_needed() {
  const MemoryBudget budget = memory_.budget();
  const bool tight = memory_.is_tight();
  if (!std::exchange(was_tight_, tight) && tight) give_back_startup_pages();
  const auto best_cache = static_cast<size_t>(budget.limits()[MemoryPart::tail_cache]);
  const bool has_shed = has_shed_spare_records();
  if (!has_shed && !tight && memory_.limit(MemoryPart::tail_cache) >= best_cache / 2) return;
  const bool urgent = has_shed || memory_.resident() > budget.usable();
  const MonoTime now = mono_clock();
  if (now < gave_back_at_ + (urgent ? 2 * giving_back_took_ : std::max(20 * giving_back_took_, kLookPauseMax))) return;
  spare_peak_ = static_cast<int64_t>(memory_.limit(MemoryPart::spare_records));
  huge_pages::release_unused();
  give_back_memory();
  gave_back_at_ = mono_clock();
  giving_back_took_ = gave_back_at_ - now;
}

void MemoryWatch::add_metrics(metrics::Exposition& out) {
  using metrics::Metric;
  using service::MemoryUser;
  const std::array<std::pair<MemoryUser, const char*>, 3> users = {
      {{MemoryUser::job, "job"}, {MemoryUser::query, "query"}, {MemoryUser::scan, "scan"}}};
  out.add(Metric::memory_limit, memory_.budget().figure());
  out.add(Metric::memory_used, memory_.resident());
  for (const MemoryPart part : kMemoryParts)
    out.add(Metric::memory_allowed, static_cast<int64_t>(memory_.limit(part)), {memory_part_name(part)});
  out.add(Metric::memory_allowed, int64_t{0}, {"shared_reads"});  // a released series; log_reads has these records
  for (const auto& [user, name] : users) out.add(Metric::memory_held, memory_.held(user), {name});
  for (const auto& [user, name] : users) out.add(Metric::memory_stops, memory_.stopped(user), {name});
}

}  // namespace weir::main
