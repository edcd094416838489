#include "broker/local/local_node.h"

#include "base/service/registry_form.h"
#include "base/wire/messages/weir_call.h"
#include "broker/context/topic_creator.h"
#include "broker/context/topic_settings.h"
#include "broker/local/local_state_log.h"
#include "broker/local/partition_client.h"
#include "broker/security/rights/node_authority.h"
#include "replication/call.h"

namespace weir::broker {

LocalNode::LocalNode(Services& node, bool safe)
    : service::Node(node.runtime, node.config, node.authority, *node.memory, safe), node_(node) {
  node.quorum.add_listener(*this);
  node.call_route = std::bind_front(&LocalNode::call_route, this);
  node.open_partitions = [&node] { return std::make_unique<PartitionClient>(node); };
}

void LocalNode::on_metadata(const replication::ImagePtr&, const replication::MetadataDelta&) {
  // Deferred, because other parts of the node may not know the change yet.
  runtime.defer([weak = std::weak_ptr(listeners_)] {
    if (const auto listeners = weak.lock()) listeners->call();
  });
}

std::optional<service::Topic> LocalNode::topic(const std::string& name) const {
  const replication::TopicImage* found = node_.image().topic(name);
  return found ? std::optional(service::Topic{found->id, found->partitions.size()}) : std::nullopt;
}

size_t LocalNode::batch_bytes_max(const std::string& topic) const {
  const log::LogConfig limits = topic_settings(node_.image(), node_.config, topic).log;
  return std::min<size_t>(limits.max_message_bytes, limits.segment_bytes);
}

WeirVersion LocalNode::weir_version() const { return finalized_level(*node_.quorum.image()); }

std::set<std::string> LocalNode::topic_names() const {
  std::set<std::string> out;
  for (const auto& [name, topic] : node_.image().topics) out.insert(out.end(), name);
  return out;
}

service::BrokerCount LocalNode::brokers() const {
  service::BrokerCount count{node_.image().brokers.size()};
  for (const auto& [id, broker] : node_.image().brokers) count.up += !broker->fenced;
  return count;
}

bool LocalNode::is_compacted(const std::string& topic) const {
  return topic_settings(node_.image(), node_.config, topic).log.cleanup_compact;
}

BrokerId LocalNode::leader(const TopicPartition& tp) const {
  const replication::PartitionImage* found = node_.image().partition(tp);
  return found ? found->leader : kNoBroker;
}

void LocalNode::ensure_topic(const std::string& name, std::function<void(ErrorCode)> done, int32_t partitions_min) {
  node_.topics.ensure(name, std::move(done), {}, partitions_min);
}

void LocalNode::next_producer_id(std::function<void(Result<ProducerId>)> done) {
  node_.producer_ids.next(std::move(done));
}

std::unique_ptr<service::Partitions> LocalNode::partitions(service::PartitionsOptions options) {
  return std::make_unique<PartitionClient>(node_, options);
}

std::unique_ptr<service::StateLog> LocalNode::state_log(std::string topic, service::StateLog::Follower& follower,
                                                        uint64_t shrink_bytes) {
  return std::make_unique<LocalStateLog>(node_, *this, TopicPartition{std::move(topic), 0}, follower, shrink_bytes,
                                         LocalStateLog::Readers::all);
}

std::unique_ptr<service::StateLog> LocalNode::leaders_log(TopicPartition tp, service::StateLog::Follower& follower,
                                                          uint64_t shrink_bytes) {
  return std::make_unique<LocalStateLog>(node_, *this, std::move(tp), follower, shrink_bytes,
                                         LocalStateLog::Readers::leader);
}

void LocalNode::call_route(service::Request request, service::Respond respond) {
  const service::Route* route = request.path.starts_with('/') ? routes.find(request.method, request.path) : nullptr;
  if (!route || !route->for_commands)
    return respond(service::error_reply(404, "not_found", "this node has no such route for commands"));
  routes.call(std::move(request), [&loop = runtime, route, respond = std::move(respond)](service::Reply reply) {
    if (service::is_registry_path(route->path)) service::put_in_registry_form(reply);
    loop.post([respond, reply = std::move(reply)] { respond(reply); });
  });
}

void LocalNode::call(BrokerId node, service::Request request, Duration timeout,
                     std::function<void(Result<service::Reply>)> done) {
  // A change of a schema may take seconds, and would hold up the calls behind it.
  const auto lane = service::is_registry_path(request.path) ? replication::Lane::schema_write : replication::Lane::call;
  call_on(lane, node, std::move(request), timeout, std::move(done));
}

void LocalNode::call_on(replication::Lane lane, BrokerId node, service::Request request, Duration timeout,
                        std::function<void(Result<service::Reply>)> done) {
  if (node == node_id()) return call_route(std::move(request), std::move(done));
  wire::WeirCallRequest sent{std::move(request.method),
                             std::move(request.path),
                             std::move(request.query),
                             std::move(request.content_type),
                             {request.body.begin(), request.body.end()}};
  if (!request.rights.of_node()) {
    sent.principal = request.rights.who().principal;
    sent.host = request.rights.who().host;
  }
  replication::call<wire::WeirCallResponse>(
      node_.peers, node, lane, std::move(sent), 0, timeout, [done = std::move(done)](Result<wire::WeirCallResponse> r) {
        if (!r) return done(r.error());
        done(service::Reply{r->status, std::string(r->body.begin(), r->body.end())});
      });
}

void LocalNode::scan(BrokerId node, wire::WeirScanRequest request, Duration timeout,
                     std::function<void(Result<wire::WeirScanResponse>)> done) {
  request.max_bytes = node_.peers.request_bytes(node, replication::Lane::scan, request.max_bytes);
  replication::call<wire::WeirScanResponse>(node_.peers, node, replication::Lane::scan, std::move(request), 0, timeout,
                                            std::move(done));
}

}  // namespace weir::broker
