#pragma once
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "processor/monitor/host/alert_api.h"
#include "processor/monitor/host/alert_figures.h"
#include "processor/monitor/host/alert_log.h"
#include "processor/monitor/host/monitor.h"
#include "processor/monitor/ingest/metric_writer.h"
#include "processor/monitor/notify/notification_sender.h"

namespace weir::main {

/// The alerts of the cluster. Each node follows `__weir_alerts` and can show them; the one that leads the topic
/// evaluates the rules, decides who is notified, and sends. It decides on the monitor thread, where the series are.
class AlertHost final : public AlertLog::Follower {
 public:
  /// `writer` gets the series of recording rules.
  AlertHost(broker::Services& node, Monitor& monitor, MetricWriter& writer, NotificationSender& sender);
  /// On the shard's thread, or after its runtime has stopped.
  ~AlertHost() override;

  /// On the shard's thread, when the node serves clients and before it stops.
  void start() { log_.start(); }
  void stop();

  /// Handles a request of the API. From any thread; `done` is called on any. Changes are answered when they are carried
  /// out.
  void call(processor::alert::ApiCall call, std::function<void(processor::alert::ApiReply)> done);

  /// Recent ones. On the shard's thread.
  const AlertFigures& figures() const { return figures_; }

  void on_reset() override;
  void on_records(std::vector<processor::alert::AlertRecord> records) override;
  void on_lead(uint64_t term) override;

 private:
  class Desk;
  /// Runs `task` on the monitor thread.
  void run(std::function<void(Desk&)> task);
  void wait_for_series();

  broker::Services& node_;
  Monitor& monitor_;
  MetricWriter& writer_;
  AlertLog log_;
  NotificationSender& sender_;
  uint64_t term_ = 0;  // as in on_lead(); 0: this node does not lead
  AlertFigures figures_;
  io::Timer series_wait_;
  MonoTime series_due_{};
  std::shared_ptr<Desk> desk_;  // belongs to the monitor thread
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::main
