#pragma once
#include <chrono>
#include <cstdint>
#include <functional>

#include "web/live/loop.h"

namespace weir::web {

/// Runs each task in the call itself.
struct DirectLoop final : Loop {
  void post(std::function<void()> task) override { task(); }
  void after(std::chrono::milliseconds, std::function<void()> task) override { task(); }
  int64_t now_ms() override { return 0; }
};

}  // namespace weir::web
