#pragma once
#include <atomic>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include "base/service/node_memory.h"
#include "base/service/service.h"
#include "broker/node.h"

namespace weir::main {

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
  void give_back_if_needed();

  broker::Node& node_;
  service::NodeMemory& memory_;
  MonoTime gave_back_at_{};
  Duration giving_back_took_{};
  bool was_tight_ = false;
  const std::shared_ptr<std::atomic<bool>> posted_ = std::make_shared<std::atomic<bool>>(false);
  std::mutex mutex_;
  std::condition_variable ended_;
  bool ends_ = false;
  std::thread thread_;
};

}  // namespace weir::main
