#pragma once
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "base/service/node.h"

namespace weir::broker {

/// Tells services that the cluster is at `level`, and leaves all else to `node`. A new simulated cluster is always at
/// the newest level.
class NodeAtLevel final : public service::Node {
 public:
  NodeAtLevel(service::Node& node, const WeirVersion& level)
      : service::Node(node.runtime, node.config, node.authority, node.memory, node.safe_mode),
        node_(node),
        level_(level) {}

  WeirVersion weir_version() const override { return level_; }

  std::optional<service::Topic> topic(const std::string& name) const override { return node_.topic(name); }
  size_t batch_bytes_max(const std::string& topic) const override { return node_.batch_bytes_max(topic); }
  std::set<std::string> topic_names() const override { return node_.topic_names(); }
  service::BrokerCount brokers() const override { return node_.brokers(); }
  bool is_compacted(const std::string& topic) const override { return node_.is_compacted(topic); }
  std::string cluster_id() const override { return node_.cluster_id(); }
  BrokerId leader(const TopicPartition& tp) const override { return node_.leader(tp); }
  Subscription on_metadata(std::function<void()> changed) override { return node_.on_metadata(std::move(changed)); }
  void ensure_topic(const std::string& name, std::function<void(ErrorCode)> done, int32_t partitions_min) override {
    node_.ensure_topic(name, std::move(done), partitions_min);
  }
  void next_producer_id(std::function<void(Result<ProducerId>)> done) override {
    node_.next_producer_id(std::move(done));
  }
  std::unique_ptr<service::Partitions> partitions(service::PartitionsOptions options) override {
    return node_.partitions(options);
  }
  std::unique_ptr<service::StateLog> state_log(std::string topic, service::StateLog::Follower& follower,
                                               uint64_t shrink_bytes) override {
    return node_.state_log(std::move(topic), follower, shrink_bytes);
  }
  std::unique_ptr<service::StateLog> leaders_log(TopicPartition tp, service::StateLog::Follower& follower,
                                                 uint64_t shrink_bytes) override {
    return node_.leaders_log(std::move(tp), follower, shrink_bytes);
  }
  void call(BrokerId node, service::Request request, Duration timeout,
            std::function<void(Result<service::Reply>)> done) override {
    node_.call(node, std::move(request), timeout, std::move(done));
  }
  void scan(BrokerId node, wire::WeirScanRequest request, Duration timeout,
            std::function<void(Result<wire::WeirScanResponse>)> done) override {
    node_.scan(node, std::move(request), timeout, std::move(done));
  }
  void serve_scans(service::ScanService* scans) override { node_.serve_scans(scans); }
  void fence_flink(std::function<bool(std::string_view)> may_write) override {
    node_.fence_flink(std::move(may_write));
  }

 private:
  service::Node& node_;
  const WeirVersion& level_;
};

}  // namespace weir::broker
