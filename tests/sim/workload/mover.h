#pragma once
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// Reassigns the first partition of some topics to three random brokers, or cancels that, every few seconds. In the end
/// no reassignment may be left, and no throttle of planned moves. The other clients notice whether records are lost.
class Mover final : public ScriptedClient {
 public:
  /// Precondition: there are at least three brokers.
  Mover(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, std::vector<std::string> topics);
  bool settled(std::string& why) override;

 private:
  Script run();
  Script throttle();
  Script plan_moves();

  const std::vector<std::string> topics_;
  bool ended_ = false, lifted_ = false;
};

}  // namespace weir::sim
