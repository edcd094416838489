#pragma once
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/service/node.h"
#include "base/service/service.h"
#include "tests/sim/workload/scripted_client.h"

namespace weir::sim {

/// Gets the notifications of all nodes. It drops those whose id it knows, as docs/monitor/notifications.md advises.
struct AlertReceiver {
  std::set<std::string> ids;
  std::map<std::string, std::vector<std::string>> told;  // "firing" and "resolved", by the label `service`
};

/// The parts of a process that keep the series of the topic `metrics`, evaluate rules and notify. A notification takes
/// up to two seconds, and reaches the receiver at its beginning or its end.
std::unique_ptr<service::Service> make_alerting(service::Node& node, AlertReceiver& receiver);

/// Applies rules, and lets the error rates of some services rise and fall. Each change waits until the receiver has
/// been told of the one before, so the client settles only if every start and every end of an alert is notified. The
/// world fails if one is notified twice, or in spite of a silence.
class AlertLoad final : public ScriptedClient {
 public:
  static constexpr const char* kTopics[] = {"metrics", "__weir_metrics", "__weir_alerts"};
  /// After the faults have ended: for the notifications that are due, and for those that follow the end of the rules.
  static constexpr Duration kSettleMax = std::chrono::minutes(3);

  AlertLoad(SimWorld& world, Ledger& ledger, const std::string& name, int brokers, const AlertReceiver& receiver);
  bool settled(std::string& why) override;

 private:
  Script run();
  /// Repeats the call until a node responds with 200, or with `also`.
  Script call_api(std::string method, std::string path, std::string query, std::string body, int also = 200);
  Script feed();
  Script rise_and_fall(std::string service);
  /// Waits until the last thing that the receiver was told of the service is what its rate calls for.
  Script notified(std::string service);

  SimWorld& world_;
  const AlertReceiver& receiver_;
  std::map<std::string, bool> high_;  // by service
  std::set<std::string> awaited_;     // services whose notification is due
  int changing_ = 0;                  // services
  bool done_ = false;
};

}  // namespace weir::sim
