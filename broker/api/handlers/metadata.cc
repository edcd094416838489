#include <algorithm>
#include <set>
#include <unordered_set>
#include <utility>

#include "broker/api/handlers.h"
#include "broker/api/handlers/authorized_operations.h"
#include "broker/api/listing.h"
#include "broker/context/suspects.h"
#include "broker/context/topic_creator.h"
#include "replication/controller/topics.h"

namespace weir::broker {
namespace {

using Response = wire::MetadataResponse;
using Topic = Response::MetadataResponseTopic;

constexpr Duration kAskedAgainDelay{2'000'000};
// Topics created for one request. Further names get LEADER_NOT_AVAILABLE and are created when the client retries.
constexpr size_t kMadeAtOnceMax = 1000;

/// A response being built. It is sent when the topics that had to be created exist.
struct Pending {
  ApiRequest request;
  std::vector<Topic> topics;  // in the order of the request
  std::vector<std::string> names;
  size_t open = 0;
  Reply<Response> reply;
  bool topic_operations, cluster_operations;  // the request asks for them
  std::unordered_set<std::string> seen{};     // a topic named twice is described once
  size_t to_make = 0;
};

std::vector<int32_t> offline(const replication::MetadataImage& image, const std::vector<BrokerId>& replicas) {
  std::vector<int32_t> out;
  std::copy_if(replicas.begin(), replicas.end(), std::back_inserter(out),
               [&](BrokerId id) { return !image.alive(id); });
  return out;
}

Topic describe(const replication::MetadataImage& image, const replication::TopicImage& topic) {
  Topic out;
  out.name = topic.name;
  out.topic_id = topic.id;
  out.is_internal = is_internal_topic(topic.name);
  out.partitions.reserve(topic.partitions.size());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const auto& p = topic.partitions[i];
    Response::MetadataResponsePartition part;
    part.partition_index = static_cast<int32_t>(i);
    bool led = p.leader != kNoBroker && image.alive(p.leader);
    part.error_code = led ? 0 : wire_code(ErrorCode::leader_not_available);
    part.leader_id = led ? p.leader : kNoBroker;
    part.leader_epoch = p.leader_epoch;
    part.replica_nodes = p.replicas;
    part.isr_nodes = p.isr;
    part.offline_replicas = offline(image, p.replicas);
    out.partitions.push_back(std::move(part));
  }
  return out;
}

/// The error for a name without a topic. Clients report an invalid name to the user, but retry a valid one, since the
/// topic may be created later.
ErrorCode why_unknown(const std::string& name) {
  ErrorCode code = replication::check_topic_name(name).code;
  return code == ErrorCode::none ? ErrorCode::unknown_topic_or_partition : code;
}

Topic failed(const std::optional<std::string>& name, const Uuid& id, ErrorCode code) {
  Topic out;
  out.name = name;
  out.topic_id = id;
  out.error_code = wire_code(code);
  out.is_internal = name && is_internal_topic(*name);
  return out;
}

void finish(const std::shared_ptr<Pending>& p) {
  const auto& image = p->request.image();
  Response response;
  // Topics that were created for this request are looked up now, which saves the client a retry. Kafka reports them as
  // unknown, and a client that has just deleted topics may rely on that to see that they are gone.
  const bool show_created = !std::exchange(p->request.connection->session.deleted_topics, false);
  for (size_t i = 0; i < p->topics.size(); ++i) {
    if (show_created && !p->names[i].empty()) {
      if (const auto* topic = image.topic(p->names[i])) p->topics[i] = describe(image, *topic);
    }
    if (p->topic_operations) p->topics[i].topic_authorized_operations = authorized_operations::kOnTopic;
  }
  if (p->cluster_operations) response.cluster_authorized_operations = authorized_operations::kOnCluster;
  for (const auto& [id, broker] : image.brokers) {
    auto endpoint = endpoint_for(p->request, id);
    if (!endpoint) continue;
    response.brokers.push_back({id, endpoint->host, endpoint->port, broker->rack});
  }
  response.cluster_id = image.cluster_id;
  // Clients send admin requests to "the controller". Any live broker will do, since all of them forward; naming the
  // quorum leader saves a hop.
  response.controller_id = image.alive(image.controller) ? image.controller
                           : response.brokers.empty()    ? -1
                                                         : response.brokers[0].node_id;
  response.topics = std::move(p->topics);
  p->reply(std::move(response));
}

/// Returns the number of its partitions.
size_t add_named(Pending* p, const wire::MetadataRequest::MetadataRequestTopic& asked, bool creates) {
  const ApiRequest& request = p->request;
  const auto& image = request.image();
  bool by_id = !asked.topic_id.is_zero();
  if (!p->seen.insert(by_id ? asked.topic_id.to_string() : "/" + asked.name.value_or("")).second) return 0;
  const auto* topic = by_id ? image.topic(asked.topic_id) : asked.name ? image.topic(*asked.name) : nullptr;
  p->names.emplace_back();
  if (topic) {
    p->topics.push_back(describe(image, *topic));
  } else if (by_id) {
    p->topics.push_back(failed(std::nullopt, asked.topic_id, ErrorCode::unknown_topic_id));
    if (request.version() < 12) p->topics.back().name = "";
  } else if (creates && !request.unlimited() &&
             !require_for_topic(request.rights(), auth::Operation::create, asked.name.value_or(""))) {
    p->topics.push_back(failed(asked.name.value_or(""), {}, ErrorCode::topic_authorization_failed));
  } else if (ErrorCode why = why_unknown(asked.name.value_or("")); why != ErrorCode::unknown_topic_or_partition) {
    p->topics.push_back(failed(asked.name.value_or(""), {}, why));
  } else if (creates) {
    const bool now = ++p->to_make <= kMadeAtOnceMax;
    p->topics.push_back(
        failed(asked.name, {}, now ? ErrorCode::unknown_topic_or_partition : ErrorCode::leader_not_available));
    if (now) p->names.back() = *asked.name;
  } else {
    p->topics.push_back(failed(asked.name, {}, why));
  }
  return p->topics.back().partitions.size();
}

void create_missing(const std::shared_ptr<Pending>& p) {
  for (size_t i = 0; i < p->names.size(); ++i) {
    if (p->names[i].empty()) continue;
    ++p->open;
    p->request.node.topics.ensure(p->names[i], [p, i](ErrorCode code) {
      if (code != ErrorCode::none) {
        // While the topic is being created the client should retry; errors that cannot go away are final.
        bool final = code == ErrorCode::invalid_topic_exception || code == ErrorCode::invalid_replication_factor ||
                     code == ErrorCode::policy_violation;
        p->topics[i].error_code = wire_code(final ? code : ErrorCode::leader_not_available);
      }
      if (--p->open == 0) finish(p);
    });
  }
  if (--p->open == 0) finish(p);
}

/// Builds the response from the current metadata image.
void describe_all(const ApiRequest& request, wire::MetadataRequest body, Reply<Response> reply) {
  auto p = std::make_shared<Pending>(Pending{request,
                                             {},
                                             {},
                                             1,
                                             std::move(reply),
                                             body.include_topic_authorized_operations,
                                             body.include_cluster_authorized_operations});
  const auto then = [p] { create_missing(p); };
  if (body.topics && (request.version() > 0 || !body.topics->empty())) {
    const size_t count = body.topics->size();
    const bool creates = body.allow_auto_topic_creation && request.node.config.auto_create_topics_enable;
    return list_in_slices(
        request, count,
        [p, creates, asked = std::move(*body.topics)](size_t i) { return add_named(p.get(), asked[i], creates); },
        then);
  }
  const replication::ImagePtr image = request.node.replicas.image();
  p->topics.reserve(image->topics.size());
  const auto add = [p, image, next = image->topics.begin()](size_t) mutable {
    p->names.emplace_back();
    p->topics.push_back(describe(*image, *next->second));
    return ++next, p->topics.back().partitions.size();
  };
  list_in_slices(request, image->topics.size(), add, then);
}

}  // namespace

WEIR_API(Metadata, metadata) {
  // A client that requests metadata again has often just lost a leader. This node notices that at about the same time,
  // so the request waits for a moment.
  const bool again = std::exchange(request.connection->session.told_metadata, true) && !request.from_peer;
  request.node.suspects.when_clear(again ? kAskedAgainDelay : Duration{0},
                                   [request, body = std::move(body), reply = std::move(reply)]() mutable {
                                     describe_all(request, std::move(body), reply);
                                   });
}

WEIR_API(DescribeCluster, describe_cluster) {
  wire::DescribeClusterResponse response;
  const auto& image = request.image();
  constexpr int8_t kBrokers = 1, kControllers = 2;
  if (body.endpoint_type != kBrokers && body.endpoint_type != kControllers) {
    response.error_code = wire_code(ErrorCode::unsupported_endpoint_type);
    response.error_message = "endpoint type must be 1 (brokers) or 2 (controllers)";
    return reply(std::move(response));
  }
  if (body.endpoint_type == kControllers && !request.node.takes_controller_apis(request.connection->listener())) {
    response.error_code = wire_code(ErrorCode::mismatched_endpoint_type);
    response.error_message = "this is a broker's address: use it with --bootstrap-server";
    return reply(std::move(response));
  }
  response.cluster_id = image.cluster_id;
  response.controller_id = image.controller;
  response.endpoint_type = body.endpoint_type;
  if (body.include_cluster_authorized_operations)
    response.cluster_authorized_operations = authorized_operations::kOnCluster;
  if (body.endpoint_type == kControllers) {
    const replication::VoterSet voters = request.node.quorum.voters();
    for (const replication::Voter& v : voters.all())
      response.brokers.push_back({v.id, v.endpoint.host, v.endpoint.port, std::nullopt, false});
    return reply(std::move(response));
  }
  for (const auto& [id, broker] : image.brokers) {
    auto endpoint = endpoint_for(request, id);
    if (!endpoint && broker->fenced && body.include_fenced_brokers && !broker->listeners.empty())
      endpoint = broker->listeners.front().endpoint;
    if (endpoint) response.brokers.push_back({id, endpoint->host, endpoint->port, broker->rack, broker->fenced});
  }
  reply(std::move(response));
}

namespace {

constexpr int32_t kDescribedPartitionsMax = 2000;  // max.request.partition.size.limit

using TopicPartitions = wire::DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponseTopic;

TopicPartitions describe_partitions(const replication::MetadataImage& image, const replication::TopicImage& topic,
                                    size_t first, size_t end) {
  TopicPartitions out;
  out.name = topic.name;
  out.topic_id = topic.id;
  out.is_internal = is_internal_topic(topic.name);
  for (size_t i = first; i < end; ++i) {
    const auto& p = topic.partitions[i];
    wire::DescribeTopicPartitionsResponse::DescribeTopicPartitionsResponsePartition part;
    part.partition_index = static_cast<int32_t>(i);
    part.leader_id = image.alive(p.leader) ? p.leader : kNoBroker;
    part.error_code = part.leader_id == kNoBroker ? wire_code(ErrorCode::leader_not_available) : int16_t{0};
    part.leader_epoch = p.leader_epoch;
    part.replica_nodes = p.replicas;
    part.isr_nodes = p.isr;
    part.eligible_leader_replicas = p.elr;
    part.last_known_elr = p.last_known_elr;
    part.offline_replicas = offline(image, p.replicas);
    out.partitions.push_back(std::move(part));
  }
  return out;
}

/// The requested topic names, or else more than a response takes, from the cursor on.
std::set<std::string> names_from_cursor(const replication::MetadataImage& image,
                                        const wire::DescribeTopicPartitionsRequest& body) {
  std::set<std::string> names;
  for (const auto& t : body.topics) names.insert(t.name);
  if (body.topics.empty()) {
    size_t partitions = 0;  // not counting the first topic, which the cursor may be within
    for (auto at = image.topics.lower_bound(body.cursor ? body.cursor->topic_name : "");
         at != image.topics.end() && partitions <= size_t{kDescribedPartitionsMax}; ++at) {
      partitions += names.empty() ? 0 : at->second->partitions.size();
      names.insert(names.end(), at->first);
    }
  }
  if (body.cursor) names.erase(names.begin(), names.lower_bound(body.cursor->topic_name));
  return names;
}

}  // namespace

WEIR_API(DescribeTopicPartitions, describe_topic_partitions) {
  wire::DescribeTopicPartitionsResponse response;
  const auto& image = request.image();
  const std::set<std::string> names = names_from_cursor(image, body);
  const bool bad_cursor = body.cursor && (body.cursor->partition_index < 0 ||
                                          (!body.topics.empty() && !names.contains(body.cursor->topic_name)));
  auto fail = [&](const std::string& name, ErrorCode code) {
    TopicPartitions out;
    out.name = name;
    out.error_code = wire_code(code);
    response.topics.push_back(std::move(out));
  };
  if (bad_cursor) {
    for (const auto& t : body.topics) fail(t.name, ErrorCode::invalid_request);
    return reply(std::move(response));
  }
  auto left = static_cast<size_t>(std::clamp(body.response_partition_limit, 1, kDescribedPartitionsMax));
  auto stop_at = [&](const std::string& name, size_t partition) {
    response.next_cursor = wire::DescribeTopicPartitionsResponse::Cursor{name, static_cast<int32_t>(partition)};
  };
  for (const std::string& name : names) {
    if (left == 0) {
      stop_at(name, 0);
      break;
    }
    const auto* topic = image.topic(name);
    if (!topic) {
      fail(name, why_unknown(name));
      continue;
    }
    const bool resumed = body.cursor && body.cursor->topic_name == name;
    const size_t count = topic->partitions.size();
    const size_t first = resumed ? std::min(static_cast<size_t>(body.cursor->partition_index), count) : 0;
    const size_t end = std::min(count, first + left);
    response.topics.push_back(describe_partitions(image, *topic, first, end));
    left -= end - first;
    if (end < count) {
      stop_at(name, end);
      break;
    }
  }
  for (TopicPartitions& topic : response.topics) topic.topic_authorized_operations = authorized_operations::kOnTopic;
  reply(std::move(response));
}

}  // namespace weir::broker
