#include "replication/controller/broker_lifecycle.h"

#include <gtest/gtest.h>

#include <vector>

#include "tests/sim/sim_runtime.h"
#include "tests/sim/sim_world.h"

namespace weir::replication {
namespace {

/// A broker at epoch 7 whose controller has not responded to several heartbeats.
class OpenHeartbeats : public testing::Test {
 protected:
  void SetUp() override {
    lifecycle_.start();
    grant_epoch(7);
    world_->run_for(1s);
    ASSERT_GE(heartbeats_.size(), 3U);
  }
  void grant_epoch(BrokerEpoch epoch) {
    registrations_.back()(wire::BrokerRegistrationResponse{.broker_epoch = epoch});
  }
  void refuse_as_stale(size_t heartbeat) {
    heartbeats_.at(heartbeat)(
        wire::BrokerHeartbeatResponse{.error_code = static_cast<int16_t>(ErrorCode::stale_broker_epoch)});
  }

  std::unique_ptr<sim::SimWorld> world_ = sim::SimWorld::single();
  std::vector<std::function<void(Result<wire::BrokerRegistrationResponse>)>> registrations_;
  std::vector<std::function<void(Result<wire::BrokerHeartbeatResponse>)>> heartbeats_;
  BrokerLifecycle lifecycle_{world_->runtime(),
                             {.registration = {}, .heartbeat_interval = 200ms, .session_timeout = 3s},
                             {[this](const auto&, Duration, auto done) { registrations_.push_back(std::move(done)); },
                              [this](const auto&, Duration, auto done) { heartbeats_.push_back(std::move(done)); }}};
};

TEST_F(OpenHeartbeats, SeveralRefusalsOfOneEpochLeadToOneRegistration) {
  refuse_as_stale(0);
  refuse_as_stale(1);
  EXPECT_EQ(registrations_.size(), 2U);
  grant_epoch(9);
  refuse_as_stale(2);
  EXPECT_EQ(registrations_.size(), 2U);
  EXPECT_EQ(lifecycle_.epoch(), 9);
}

TEST_F(OpenHeartbeats, AResponseForAnEarlierEpochDoesNotUnfenceTheBroker) {
  refuse_as_stale(1);
  grant_epoch(9);
  heartbeats_.at(0)(wire::BrokerHeartbeatResponse{.is_fenced = false});
  EXPECT_TRUE(lifecycle_.fenced());
}

}  // namespace
}  // namespace weir::replication
