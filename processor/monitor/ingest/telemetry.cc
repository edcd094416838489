#include "processor/monitor/ingest/telemetry.h"

#include "base/util/diag.h"
#include "processor/monitor/ingest/exposition_reader.h"

namespace weir::processor::monitor {

Telemetry::Telemetry(service::Node& node, io::Runtime& encoder, Duration interval, Page page)
    : runtime_(node.runtime),
      encoder_(encoder),
      interval_ms_(interval / std::chrono::milliseconds(1)),
      page_(std::move(page)),
      series_(std::make_shared<processor::TargetSeries>(processor::Labels{{"node", std::to_string(node.node_id())}})),
      writer_(node, encoder, kMetricsTopic),
      timer_([this] { tick(); }) {}

void Telemetry::start() {
  if (interval_ms_ > 0) arm();
}

void Telemetry::stop() {
  *alive_ = false;
  runtime_.disarm(timer_);
  writer_.stop();
}

/// All nodes take their samples at multiples of the interval, so sums over nodes add up values of the same time.
void Telemetry::arm() {
  const int64_t passed_ms = runtime_.wall_now() % interval_ms_;
  runtime_.arm_in(timer_, std::chrono::milliseconds(interval_ms_ - passed_ms));
}

void Telemetry::tick() {
  arm();
  if (busy_ || skip_-- > 0) return;
  busy_ = true;
  const WallMillis now = runtime_.wall_now(), time = now - now % interval_ms_;
  page_([this, alive = alive_, &encoder = encoder_, &shard = runtime_, series = series_, time](std::string page) {
    encoder.post([this, alive, &shard, series, time, page = std::move(page)] {
      auto samples = processor::parse_exposition(page, time);
      if (!samples) WEIR_ERROR("{} lacks metrics of this node: {}", kMetricsTopic, samples.error().message());
      shard.post([this, alive, metrics = series->update(samples ? std::move(*samples) : Metrics(), time)]() mutable {
        if (*alive) write(std::move(metrics));
      });
    });
  });
}

void Telemetry::write(Metrics metrics) {
  skip_ = static_cast<int64_t>(metrics.size()) * 1000 / kSamplesPerSecondMax / interval_ms_;
  writer_.write(std::move(metrics), [this, alive = alive_](Status) {
    if (*alive) busy_ = false;
  });
}

}  // namespace weir::processor::monitor
