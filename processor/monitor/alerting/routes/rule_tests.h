#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/alerting/desk/metric_catalog.h"
#include "processor/monitor/alerting/routes/alert_api.h"
#include "processor/monitor/host/monitor.h"

namespace weir::processor::monitor {

/// The requests that evaluate rules over the past: `POST /v1/alerts/test/SECONDS` and `GET
/// /v1/alerts/bands/RULE/SECONDS` (docs/reference/http.md). They run as queries, so they delay no alert. Lives on the
/// monitor thread.
class RuleTests {
 public:
  static constexpr int kRunsMax = 2;  // tests at a time
  /// The arguments must outlive this.
  RuleTests(Monitor& monitor, const JobMetrics& jobs) : monitor_(monitor), jobs_(jobs) {}

  using Done = std::function<void(processor::alert::ApiReply)>;
  static bool is_for(const processor::alert::ApiCall& call);
  /// Precondition: is_for(call). `done` is called on any thread.
  void handle(const processor::alert::ApiCall& call, const processor::alert::AlertDesk& desk, const Done& done);

 private:
  void test(const processor::alert::ApiCall& call, const processor::alert::AlertDesk& desk, const Done& done);
  void bands(const processor::alert::ApiCall& call, const processor::alert::AlertDesk& desk, const Done& done);

  Monitor& monitor_;
  const JobMetrics& jobs_;
  std::vector<std::weak_ptr<const std::string>> runs_;  // each run owns the name of its user
};

}  // namespace weir::processor::monitor
