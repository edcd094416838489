#pragma once
#include <functional>
#include <memory>
#include <string>

#include "processor/monitor/host/alert_api.h"
#include "processor/monitor/host/monitor.h"

namespace weir::processor::monitor {

/// Evaluates rules over the past, for `POST /v1/alerts/test/SECONDS` (docs/alerts.md). Takes turns with alerts and
/// queries. Lives on the monitor thread.
class RuleTests : public std::enable_shared_from_this<RuleTests> {
 public:
  static constexpr int kRunsMax = 2;  // at a time
  /// `monitor` must outlive this.
  explicit RuleTests(Monitor& monitor) : monitor_(monitor) {}

  using Done = std::function<void(processor::alert::ApiReply)>;
  /// Whether the call is such a request. If so, `done` is called later, but not after this is gone.
  bool take(const processor::alert::ApiCall& call, const Done& done);

 private:
  struct Run;
  void advance(const std::shared_ptr<Run>& run, const processor::SeriesSource& source);
  void schedule(const std::shared_ptr<Run>& run);
  Monitor& monitor_;
  int runs_ = 0;
};

}  // namespace weir::processor::monitor
