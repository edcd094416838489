#pragma once
#include <vector>

#include "base/service/service.h"
#include "broker/context/services.h"
#include "broker/diagnosis/health/resource_trends.h"
#include "broker/diagnosis/status/tier_watch.h"

namespace weir::broker {

/// What only the course of time shows about this node: its resources, its store, its hold-ups, and its logged errors.
class NodeTrends final : public service::Service {
 public:
  /// `services` may still grow until the node starts.
  NodeTrends(Services& node, const service::ServiceList& services) : node_(node), services_(services) {}

  void start() override;
  void stop(std::function<void()> done) override;
  void add_usage(std::vector<service::Usage>& out) override;
  void add_findings(service::Findings& out) override;
  void add_metrics(metrics::Exposition& out) override;

 private:
  void look();
  void add_tier_findings(std::vector<service::Finding>& out);

  Services& node_;
  const service::ServiceList& services_;
  health::ResourceTrends resources_;
  TierWatch tiers_;
  int64_t errors_ = 0, looks_with_errors_ = 0, lenient_looks_ = 0;
  io::Timer timer_{[this] { look(); }};
};

}  // namespace weir::broker
