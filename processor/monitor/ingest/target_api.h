#pragma once
#include <memory>

#include "base/util/lifetime.h"
#include "processor/monitor/ingest/scraper.h"

namespace weir::processor::monitor {

/// Prometheus' GET /api/v1/targets, for which it asks the nodes that scrape them, and POST /v1/targets/resume. Lives on
/// the event loop.
class TargetApi {
 public:
  TargetApi(service::Node& node, Scraper& scraper) : node_(node), scraper_(scraper) {}
  void add_routes(service::RouteTable& routes);
  void stop() { lifetime_.end(); }

 private:
  void list(const service::Request& request, const service::Respond& respond);
  void list_own(const service::Request& request, const service::Respond& respond);
  void resume(const service::Request& request, const service::Respond& respond);

  service::Node& node_;
  Scraper& scraper_;
  Lifetime lifetime_;
};

}  // namespace weir::processor::monitor
