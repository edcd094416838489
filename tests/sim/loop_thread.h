#pragma once
#include <functional>

#include "processor/job/job_worker.h"

namespace weir::sim {

/// Stands in for the thread of a service: its work is done on the node's event loop.
class LoopThread final : public processor::JobThread {
 public:
  explicit LoopThread(io::Runtime& runtime) : runtime_(runtime) {}
  io::Runtime& runtime() override { return runtime_; }
  void call(const std::function<void()>& task) override { task(); }

 private:
  io::Runtime& runtime_;
};

}  // namespace weir::sim
