#pragma once
#include <functional>
#include <memory>
#include <vector>

#include "base/service/backend.h"
#include "base/service/routes.h"

namespace weir::metrics {
class Exposition;
}

namespace weir::service {

/// A part of the process beside the broker: jobs, monitoring, alerts, events. tools/weir builds a list of them, starts
/// it, and stops it in reverse. Every function is called on the event loop.
class Service {
 public:
  virtual ~Service() = default;
  /// Called once, before the node starts.
  virtual void add_routes(RouteTable&) {}
  /// Called when the node serves clients.
  virtual void start() {}
  /// Called before the node stops, also if start() was not. Calls `done` once, now or later.
  virtual void stop(std::function<void()> done) = 0;
  /// CHECKs the service's state. Only the simulator calls it, between turns.
  virtual void check_invariants() const {}

  /// What the service adds to /metrics, the dashboard and the diagnosis.
  virtual void add_metrics(metrics::Exposition&) {}
  virtual void add_jobs(JobsView&) {}
  virtual void add_findings(Findings&) {}
  /// Called every few seconds.
  virtual void add_losses(std::vector<Loss>&) {}
  virtual void add_usage(std::vector<Usage>&) {}
  /// While a service wants it, its node diagnoses the cluster every five seconds, and hands it the result.
  virtual bool wants_diagnosis() const { return false; }
  virtual void on_diagnosis(const DiagnosisView&) {}
  /// Whether it needs all series of one of the node's own metrics, including those of quiet partitions.
  virtual bool uses_metric(std::string_view) const { return false; }
  /// See Backend::set_series_sink().
  virtual void set_series_sink(const std::shared_ptr<SeriesSink>&) {}
};

using ServiceList = std::vector<Service*>;

/// Stops the services one after the other, beginning with the last.
inline void stop_all(ServiceList services, std::function<void()> done) {
  if (services.empty()) return done();
  Service* last = services.back();
  services.pop_back();
  last->stop([rest = std::move(services), done = std::move(done)] { stop_all(rest, done); });
}

}  // namespace weir::service
