#pragma once
#include <functional>
#include <map>

#include "base/service/loop_routes.h"
#include "processor/monitor/host/monitor.h"

namespace weir::processor::monitor {

/// For each registered broker, whether it is fenced.
using FencedBrokers = std::function<std::map<BrokerId, bool>()>;

/// Lets other nodes copy this node's series (series/format.md). Lives on the event loop.
class HistoryRoutes {
 public:
  static service::Request note_request();
  static service::Request offer_request(BrokerId receiver);
  static service::Request part_request(const SeriesOffer::Part& part);

  HistoryRoutes(service::Node& node, Monitor& monitor, FencedBrokers brokers);
  /// A node that keeps no series on disk responds with 404.
  void add_routes(service::RouteTable& routes, bool keeps_series);
  void stop();

 private:
  Status respond_to(const service::Request& request, const service::Respond& respond);

  service::Node& node_;
  Monitor& monitor_;
  const FencedBrokers brokers_;
  io::Timer unused_;
  service::LoopRoutes routes_{node_, service::error_reply(ErrorCode::broker_not_available)};
};

}  // namespace weir::processor::monitor
