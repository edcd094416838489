#pragma once
#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <thread>

#include "base/service/node_memory.h"
#include "base/service/service.h"
#include "broker/node.h"
#include "tools/cluster/local_cluster.h"

namespace weir::main {

/// The default of weir.memory.bytes: what the machine or the container has now, in equal parts for the nodes of a local
/// cluster. 0: unknown.
uint64_t default_memory_bytes(const std::optional<cluster::LocalCluster>& local_cluster);

/// What counts against weir.memory.bytes: the resident memory of the process, and the buffers of its sockets.
int64_t held_memory_bytes();

/// Keeps the process within weir.memory.bytes. It reads what the process really holds, returns freed memory to the
/// system when the node needs it, and has the node's limits follow. It has a thread of its own, because a busy event
/// loop must not delay that, and a large heap takes long to trim.
class MemoryWatch final : public service::Service {
 public:
  explicit MemoryWatch(broker::Node& node);
  ~MemoryWatch() override;

  void stop(std::function<void()> done) override { done(); }
  void add_metrics(metrics::Exposition& out) override;

 private:
  void watch();
  void follow_default();
  void apply_figure();
  bool has_shed_spare_records();
  void give_back_if_needed();

  broker::Node& node_;
  service::NodeMemory& memory_;
  const std::optional<cluster::LocalCluster> local_cluster_;
  MonoTime read_default_at_{}, asked_kernel_at_{}, gave_back_at_{};
  Duration giving_back_took_{};
  bool was_tight_ = false;
  bool was_given_figure_;      // by the setting or a cgroup; only then does the node keep spare records
  int64_t offered_bytes_ = 0;  // see MemoryBudget::limits()
  int64_t spare_peak_ = 0;     // their highest limit since memory was last given back
  const std::shared_ptr<std::atomic<bool>> posted_ = std::make_shared<std::atomic<bool>>(false);
  std::mutex mutex_;
  std::condition_variable ended_;
  bool ends_ = false;
  std::thread thread_;
};

}  // namespace weir::main
