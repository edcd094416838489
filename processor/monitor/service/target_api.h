#pragma once
#include <memory>

#include "base/service/loop_routes.h"
#include "base/util/lifetime.h"
#include "processor/monitor/ingest/scraper.h"

namespace weir::processor::monitor {

/// Prometheus' GET /api/v1/targets, for which it asks the nodes that scrape them, and POST /v1/targets/resume. Lives on
/// the event loop.
class TargetApi {
 public:
  TargetApi(service::Node& node, Scraper& scraper);
  void add_routes(service::RouteTable& routes);
  void stop();

 private:
  Status list(const service::Request& request, const service::Respond& respond);
  Status list_own(const service::Request& request, const service::Respond& respond);
  Status resume(const service::Request& request, const service::Respond& respond);

  service::Node& node_;
  Scraper& scraper_;
  service::LoopRoutes routes_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
