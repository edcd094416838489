#pragma once
#include "base/cluster/node_clock.h"
#include "base/text/diag.h"
#include "tests/log/log_test_util.h"

namespace weir::log {

/// Logs that get what a node gives them each second: a tick of the clock and of the set, and a high watermark.
class TickingLogs : public ::testing::Test {
 protected:
  void SetUp() override {
    diag::set_level(diag::Level::off);
    s_.config.retention_ms = -1;
  }
  void TearDown() override { diag::set_level(diag::Level::info); }

  void open() {
    clock().start(false);
    ASSERT_TRUE(s_.open().ok());
    s_.make();
  }
  void pass(Duration time) {
    for (Duration gone{}; gone < time; gone += 1s) {
      clock().tick();
      for (PartitionLog* log : s_.set->all()) {
        log->set_config(s_.config);
        log->set_listener(&listener_);
        log->set_high_watermark(log->durable_offset());
      }
      s_.set->tick();
      s_.run(1s);
    }
  }
  /// Sets the system's clock, and waits until the node follows it.
  void jump(Duration by) {
    s_.world->node(0).step_wall(by);
    pass(std::chrono::milliseconds(NodeClock::kFollowMs) + 2s);
  }
  void append(const BatchSpec& spec, const std::string& topic = "t") {
    ASSERT_TRUE(s_.log(topic).append_as_leader(make_batch(spec), 0).ok());
  }
  NodeClock& clock() { return s_.world->node(0).process_clock(); }
  WallMillis now() const { return s_.runtime->wall_now(); }

  RecordingListener listener_;
  SimLogs s_{"/data/log", 21};
};

}  // namespace weir::log
