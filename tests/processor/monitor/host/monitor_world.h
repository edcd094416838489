#pragma once
#include <memory>
#include <string>
#include <vector>

#include "broker/local/local_node.h"
#include "processor/monitor/results/job_results.h"
#include "tests/broker/node_world.h"

namespace weir::processor::monitor {

/// A monitor thread that is the shard's: everything happens on simulated time.
class ShardThread final : public service::ServiceThread {
 public:
  explicit ShardThread(io::Runtime& runtime) : runtime_(runtime) {}
  io::Runtime& runtime() override { return runtime_; }
  void call(const std::function<void()>& task) override { task(); }

 private:
  io::Runtime& runtime_;
};

/// A simulated node with a monitor that follows the topic `metrics`.
class MonitorWorld {
 public:
  /// `directory`: for the copy of the series; empty: there is none.
  explicit MonitorWorld(std::vector<std::string> topics = {"metrics"}, std::string directory = {},
                        processor::SeriesLimits limits = {})
      : topics_(std::move(topics)), directory_(std::move(directory)), limits_(limits) {
    local = std::make_unique<broker::LocalNode>(nodes.node().services());
    start();
  }

  void start() {
    results.reset();
    service::Node& node = *local;
    monitor = std::make_unique<Monitor>(node, std::make_unique<ShardThread>(node.runtime),
                                        Monitor::Options{topics_, limits_, directory_});
    results = std::make_unique<JobResults>(node, *monitor);
    monitor->start();
  }
  void stop() {
    results.reset();
    monitor.reset();
  }
  void restart() {
    stop();
    nodes.restart();
    local = std::make_unique<broker::LocalNode>(nodes.node().services());
    start();
  }
  void produce(const std::string& topic, const std::vector<std::string>& records, PartitionId partition = 0) {
    wire::RecordBatchBuilder batch({.compression = wire::Compression::lz4});
    for (const std::string& r : records) batch.append(nodes.node_wall_now(), std::nullopt, as_bytes(r));
    produce_batch(topic, batch.build(), partition);
  }
  void produce_batch(const std::string& topic, Buffer batch, PartitionId partition = 0) {
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 5000;
    auto& data = request.topic_data.emplace_back();
    data.name = topic;
    data.partition_data.push_back({partition, BufferChain{std::move(batch)}});
    auto response = nodes.call<wire::ProduceResponse>(request, 9);
    EXPECT_EQ(response.responses.at(0).partition_responses.at(0).error_code, 0);
  }
  /// The values of the series with this name, series after series. None if they cannot be read.
  std::vector<double> values(const std::string& name) {
    std::vector<double> out;
    bool done = false;
    monitor->run([&](const processor::SeriesSource& series) {
      const processor::LabelMatcher is{processor::kMetricName, processor::LabelMatcher::Kind::equal, name};
      const auto found = series.select({is}, 0, INT64_MAX, 100'000);
      for (const processor::Series& s : found ? *found : std::vector<processor::Series>())
        for (const processor::Sample& sample : s.samples) out.push_back(sample.value);
      done = true;
    });
    EXPECT_TRUE(nodes.world.run_until([&] { return done; }));
    return out;
  }
  bool wait_for(const std::string& name, const std::vector<double>& want) {
    for (int i = 0; i < 300; ++i) {
      if (values(name) == want) return true;
      nodes.world.run_for(100ms);
    }
    return false;
  }

  std::unique_ptr<broker::LocalNode> local;
  broker::NodeWorld nodes{broker::Settings{{"weir.delete.state.topics.enable", "true"}}};
  std::unique_ptr<Monitor> monitor;
  std::unique_ptr<JobResults> results;

 private:
  const std::vector<std::string> topics_;
  const std::string directory_;
  const processor::SeriesLimits limits_;
};

}  // namespace weir::processor::monitor
