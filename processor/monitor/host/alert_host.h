#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/service/service.h"
#include "processor/monitor/host/alert_api.h"
#include "processor/monitor/host/alert_figures.h"
#include "processor/monitor/host/monitor.h"
#include "processor/monitor/ingest/metric_writer.h"
#include "processor/monitor/notify/notification_sender.h"

namespace weir::processor::monitor {

inline constexpr const char* kAlertsTopic = "__weir_alerts";

/// The alerts of the cluster. Each node follows `__weir_alerts` and can show them; the one that leads the topic
/// evaluates the rules, decides who is notified, and sends. It decides on the monitor thread, where the series are.
class AlertHost final : public service::Service, private service::StateLog::Follower {
 public:
  /// `writer` gets the series of recording rules.
  AlertHost(service::Node& node, Monitor& monitor, MetricWriter& writer, NotificationSender& sender);
  /// On the shard's thread, or after its runtime has stopped.
  ~AlertHost() override;

  void add_routes(service::RouteTable& routes) override;
  void start() override { log_->start(); }
  void stop(std::function<void()> done) override;
  void add_metrics(metrics::Exposition& out) override;

  /// Handles a request of the API. From any thread; `done` is called on any. Changes are answered when they are carried
  /// out.
  void call(processor::alert::ApiCall call, std::function<void(processor::alert::ApiReply)> done);

  /// Recent ones. On the shard's thread.
  const AlertFigures& figures() const { return figures_; }

 private:
  class Desk;
  void on_reset() override;
  Status replay(const wire::RecordView& record, bool again) override;
  void on_replayed() override;
  void on_elected() override { on_reset(); }
  void on_lead() override;
  void on_resigned() override { log_->start_over(); }  // it may have decided what was never committed
  void write_state(std::function<void(Status)> done) override;
  /// Writes the records of the deciding node. If that fails, it starts over.
  void write(uint64_t term, const std::vector<processor::alert::AlertRecord>& records,
             std::function<void(Status)> done);
  /// Runs `task` on the monitor thread.
  void run(std::function<void(Desk&)> task);
  void wait_for_series();

  service::Node& node_;
  Monitor& monitor_;
  MetricWriter& writer_;
  const std::unique_ptr<service::StateLog> log_;
  std::vector<processor::alert::AlertRecord> replayed_;  // that the desk has not had yet
  std::map<std::string, Buffer> current_;                // the newest value of each key
  NotificationSender& sender_;
  uint64_t term_ = 0, terms_ = 0;  // the number of the present one, 0 if this node does not lead; how many there were
  AlertFigures figures_;
  io::Timer series_wait_;
  MonoTime series_due_{};
  std::shared_ptr<Desk> desk_;  // belongs to the monitor thread
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace weir::processor::monitor
