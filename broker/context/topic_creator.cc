#include "broker/context/topic_creator.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/diag.h"
#include "broker/context/internal_topics.h"

namespace weir::broker {
namespace {

constexpr Duration kImageTimeout{5'000'000'000};

bool has_leaders(const replication::MetadataImage& image, const std::string& name) {
  const replication::TopicImage* topic = image.topic(name);
  return topic && std::all_of(topic->partitions.begin(), topic->partitions.end(),
                              [](const auto& p) { return p.leader != kNoBroker; });
}

wire::CreateTopicsRequest::CreatableTopic describe(const std::string& name, const Services& node) {
  wire::CreateTopicsRequest::CreatableTopic topic;
  topic.name = name;
  // As in Kafka, the controller's defaults count unless this broker has its own.
  const config::BrokerConfig& c = node.config;
  topic.num_partitions = c.set.contains("num.partitions") ? c.num_partitions : -1;
  topic.replication_factor = static_cast<int16_t>(
      c.set.contains("default.replication.factor") ? c.default_replication_factor : -1);
  // A node that is away counts: it gets its replicas when it comes back. A default factor yields to a smaller
  // cluster, and the controller adds the other replicas as brokers join.
  const auto registered = static_cast<int64_t>(node.image().brokers.size());
  auto factor = [&](int32_t wanted) {
    return static_cast<int16_t>(std::max<int64_t>(1, std::min<int64_t>(wanted, registered)));
  };
  auto coordinated = [&](int32_t partitions, int32_t replicas, int32_t segment_bytes, std::optional<int32_t> min_isr) {
    topic.num_partitions = partitions;
    topic.replication_factor = factor(replicas);
    topic.configs = {{"cleanup.policy", "compact"},
                     {"compression.type", "producer"},
                     {"segment.bytes", std::to_string(segment_bytes)}};
    if (!min_isr) return;
    // A cluster that is smaller than the defaults assume must still be able to write.
    topic.configs.push_back(
        {"min.insync.replicas", std::to_string(std::min<int32_t>(*min_isr, topic.replication_factor))});
    topic.configs.push_back({"unclean.leader.election.enable", "false"});
  };
  if (name == kOffsetsTopic) {
    coordinated(c.offsets_topic_num_partitions, c.offsets_topic_replication_factor, c.offsets_topic_segment_bytes, {});
  } else if (name == kTransactionsTopic) {
    coordinated(c.transaction_state_log_num_partitions, c.transaction_state_log_replication_factor,
                c.transaction_state_log_segment_bytes, c.transaction_state_log_min_isr);
  } else if (name == kShareStateTopic) {
    coordinated(c.share_coordinator_state_topic_num_partitions, c.share_coordinator_state_topic_replication_factor,
                c.share_coordinator_state_topic_segment_bytes, c.share_coordinator_state_topic_min_isr);
  } else if (is_own_topic(name)) {
    topic.num_partitions = own_topic_partitions(name);
    topic.replication_factor = factor(3);
    for (const auto& [key, value] : own_topic_settings(name)) topic.configs.push_back({key, value});
  } else if (const auto& metrics = node.config.weir_series_topics;
             std::find(metrics.begin(), metrics.end(), name) != metrics.end()) {
    // Metrics are needed most when a node has failed.
    topic.replication_factor = factor(std::max(3, node.config.default_replication_factor));
  }
  return topic;
}

}  // namespace

Status require_for_topic(const auth::Rights& rights, auth::Operation operation, const std::string& topic) {
  if (!is_own_topic(topic) && rights.may(operation, auth::ResourceType::cluster, auth::kCluster)) return {};
  return rights.require(operation, auth::ResourceType::topic, topic);
}

Status TopicCreator::check_brokers(const std::string& topic) const {
  if (!is_coordinator_topic(topic) || node_->image().topic(topic)) return {};
  const config::BrokerConfig& c = node_->config;
  const auto [key, factor] = topic == kOffsetsTopic
                                 ? std::pair<std::string, int32_t>("offsets.topic", c.offsets_topic_replication_factor)
                             : topic == kTransactionsTopic
                                 ? std::pair<std::string, int32_t>("transaction.state.log",
                                                                   c.transaction_state_log_replication_factor)
                                 : std::pair<std::string, int32_t>("share.coordinator.state.topic",
                                                                   c.share_coordinator_state_topic_replication_factor);
  const size_t brokers = node_->image().brokers.size();
  if (!c.set.contains(key + ".replication.factor") || std::cmp_greater_equal(brokers, factor)) return {};
  return Error(
      ErrorCode::invalid_replication_factor, "internal topic",
      fmt::format("{} cannot be created yet: {}.replication.factor is {}, but the cluster has {} {}. Start more "
                  "brokers, or lower the setting and restart this node.",
                  topic, key, factor, brokers, brokers == 1 ? "broker" : "brokers"));
}

void TopicCreator::ensure(const std::string& topic, std::function<void(ErrorCode)> done,
                          const replication::ConfigMap& configs, int32_t partitions_min) {
  if (has_leaders(node_->image(), topic)) return done(ErrorCode::none);
  if (const Status enough = check_brokers(topic); !enough) {
    if (const auto it = next_warning_.find(topic); it == next_warning_.end() || runtime_.now() >= it->second) {
      next_warning_[topic] = runtime_.now() + std::chrono::minutes(1);
      WEIR_WARN("{}", enough.error().detail);
    }
    return done(enough.code());
  }
  wire::CreateTopicsRequest::CreatableTopic described = describe(topic, *node_);
  if (partitions_min > std::max(described.num_partitions, node_->config.num_partitions))
    described.num_partitions = partitions_min;
  for (const auto& [name, value] : configs) described.configs.push_back({name, value});
  ensure(std::move(described), [done = std::move(done)](const Status& status) { done(status.code()); });
}

void TopicCreator::ensure(wire::CreateTopicsRequest::CreatableTopic described,
                          std::function<void(const Status&)> done) {
  const std::string topic = described.name;
  auto& waiting = waiting_[topic];
  waiting.push_back(std::move(done));
  if (waiting.size() > 1) return;
  wire::CreateTopicsRequest request;
  request.topics.push_back(std::move(described));
  request.timeout_ms = static_cast<int32_t>(kControllerTimeout.count() / 1'000'000);
  node_->quorum.call(request, 7, kControllerTimeout, [this, topic](Result<wire::CreateTopicsResponse> response) {
    if (!response || response->topics.empty())
      return finish(topic, response ? ErrorCode::unknown_server_error : response.code());
    const auto code = static_cast<ErrorCode>(response->topics[0].error_code);
    if (code != ErrorCode::none && code != ErrorCode::topic_already_exists)
      return finish(topic, Error(code, "controller", response->topics[0].error_message.value_or("")));
    node_->metadata_waiter.wait(
        node_->replicas.image(), [topic](const replication::MetadataImage& image) { return has_leaders(image, topic); },
        kImageTimeout,
        [this, topic](bool there) { finish(topic, there ? ErrorCode::none : ErrorCode::leader_not_available); });
  });
}

void TopicCreator::finish(const std::string& topic, const Status& status) {
  auto waiting = std::move(waiting_[topic]);
  waiting_.erase(topic);
  for (auto& done : waiting) done(status);
}

void ProducerIds::next(std::function<void(Result<ProducerId>)> done) {
  if (next_ < end_ && next_ >= node_->image().producer_id_floor) return done(next_++);
  waiting_.push_back(std::move(done));
  if (!fetching_) fetch_block();
}

void ProducerIds::fetch_block() {
  fetching_ = true;
  node_->quorum.allocate_producer_ids(kControllerTimeout, [this](Result<wire::AllocateProducerIdsResponse> response) {
    fetching_ = false;
    ErrorCode code = response ? static_cast<ErrorCode>(response->error_code) : response.code();
    auto waiting = std::move(waiting_);
    waiting_.clear();
    if (code == ErrorCode::none) next_ = response->producer_id_start, end_ = next_ + response->producer_id_len;
    for (auto& done : waiting) {
      if (code != ErrorCode::none)
        done(Result<ProducerId>(code));
      else
        next(std::move(done));
    }
  });
}

}  // namespace weir::broker
