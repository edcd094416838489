#pragma once
#include <memory>

#include "base/service/node.h"
#include "broker/context/services.h"

namespace weir::broker {

/// This node, as its services see it. Created before the node starts, and destroyed after its event loop has stopped.
class LocalNode final : public service::Node, private replication::MetadataListener {
 public:
  explicit LocalNode(Services& node, bool safe = false);

  /// Filled by the services before the node starts.
  service::RouteTable routes;
  /// For the services that are part of the broker.
  Services& services() const { return node_; }

  std::optional<service::Topic> topic(const std::string& name) const override;
  size_t batch_bytes_max(const std::string& topic) const override;
  WeirVersion weir_version() const override;
  std::set<std::string> topic_names() const override;
  service::BrokerCount brokers() const override;
  bool is_compacted(const std::string& topic) const override;
  std::string cluster_id() const override { return node_.image().cluster_id; }
  BrokerId leader(const TopicPartition& tp) const override;
  Subscription on_metadata(std::function<void()> changed) override { return listeners_->add(std::move(changed)); }
  void ensure_topic(const std::string& name, std::function<void(ErrorCode)> done, int32_t partitions_min = 1) override;
  void next_producer_id(std::function<void(Result<ProducerId>)> done) override;
  std::unique_ptr<service::Partitions> partitions(service::PartitionsOptions options = {}) override;
  std::unique_ptr<service::StateLog> state_log(std::string topic, service::StateLog::Follower& follower,
                                               uint64_t shrink_bytes) override;
  std::unique_ptr<service::StateLog> leaders_log(TopicPartition tp, service::StateLog::Follower& follower,
                                                 uint64_t shrink_bytes) override;
  void call(BrokerId node, service::Request request, Duration timeout,
            std::function<void(Result<service::Reply>)> done) override;
  void call_on(replication::Lane lane, BrokerId node, service::Request request, Duration timeout,
               std::function<void(Result<service::Reply>)> done);
  void scan(BrokerId node, wire::WeirScanRequest request, Duration timeout,
            std::function<void(Result<wire::WeirScanResponse>)> done) override;
  void serve_scans(service::ScanService* scans) override { node_.scans = scans; }
  void fence_flink(std::function<bool(std::string_view)> may_write) override {
    node_.flink_may_write = std::move(may_write);
  }

 private:
  void on_metadata(const replication::ImagePtr& image, const replication::MetadataDelta& delta) override;
  /// `respond` is called on the event loop.
  void call_route(service::Request request, service::Respond respond);

  Services& node_;
  const std::shared_ptr<Listeners> listeners_ = std::make_shared<Listeners>();
};

}  // namespace weir::broker
