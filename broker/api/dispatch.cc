#include "broker/api/dispatch.h"

#include <strings.h>

#include <algorithm>
#include <unordered_map>

#include <fmt/format.h>

#include "base/auth/quota.h"
#include "base/cluster/own_topics.h"
#include "base/text/diag.h"
#include "base/text/printable.h"
#include "base/wire/apis.h"
#include "base/wire/repeated_bytes.h"
#include "broker/api/guard.h"
#include "broker/api/listing.h"
#include "broker/api/metering.h"
#include "broker/api/tally.h"
#include "broker/diagnosis/refusals/client_table.h"
#include "broker/fetch/fetch_op.h"
#include "broker/net/peer_route.h"
#include "broker/security/authenticator.h"
#include "broker/security/rights/node_authority.h"
#include "broker/setup/listen_plan.h"
#include "replication/call.h"

namespace weir::broker {
namespace {

// Limit for the decoded arrays of one request. 100,000 topic names take 6 MiB, 100,000 partitions to fetch 9 MiB.
constexpr size_t kDecodedMax = 24 << 20;
// Limit for repeated_bytes(): room for 100,000 partitions of a topic with the longest name.
constexpr size_t kRepeatedMax = 32 << 20;

using Run = void (*)(const ApiRequest&, const Buffer& body, std::shared_ptr<ReplyTicket>);

void refuse_malformed(ReplyTicket& ticket, const ApiRequest& request, const Error& error) {
  ticket.refuse(RefusalCause::malformed_request,
                fmt::format("{} v{} cannot be read: {}", wire::find_api(request.header.api_key)->name,
                            request.version(), error.message()));
}

template <class Request>
Result<Request> decode_request(const Buffer& body, int16_t version) {
  auto message = wire::decode<Request>(body, version, kDecodedMax);
  if (message && wire::repeated_bytes(*message) > kRepeatedMax)
    return Error(ErrorCode::limit_reached, "request", "its names are too long for so many entries");
  return message;
}

template <class Response, class... Listed>
constexpr bool kIsOneOf = (std::is_same_v<Response, Listed> || ...);
template <class Response>
constexpr bool kIsListing = kIsOneOf<Response, wire::MetadataResponse, wire::DescribeConfigsResponse,
                                     wire::DescribeLogDirsResponse, wire::ListOffsetsResponse,
                                     wire::OffsetFetchResponse, wire::DescribeGroupsResponse,
                                     wire::ConsumerGroupDescribeResponse, wire::DescribeProducersResponse>;
constexpr size_t kEncodedOnLoopMax = 2000;  // entries of a listing

void encode_in_pool(Services& node, const std::shared_ptr<ReplyTicket>& ticket, std::function<BufferChain()> encode) {
  ticket->hold_others();
  const auto frame = std::make_shared<BufferChain>();
  node.request_work.run(
      ticket->connection(), [frame, encode = std::move(encode)] { *frame = encode(); },
      [frame, ticket] { ticket->reply(std::move(*frame)); });
}

/// Counts the response and sends it to the client.
template <class Response, class Request>
Reply<Response> sender(const ApiRequest& request, const Request& body, std::shared_ptr<ReplyTicket> ticket) {
  if constexpr (std::is_same_v<Request, wire::ProduceRequest>) {
    if (body.acks == 0) {  // there is no response, so an error closes the connection
      return [ticket = std::move(ticket), tally = Tally(request, body)](const Response& response) {
        tally.add(ticket->connection(), response);
        for (const auto& topic : response.responses) {
          for (const auto& partition : topic.partition_responses) {
            if (partition.error_code != 0) return ticket->close_connection(Closing::refusal_counted);
          }
        }
        ticket->skip();
      };
    }
  }
  return [ticket = std::move(ticket), tally = Tally(request, body), node = &request.node, version = request.version(),
          correlation = request.header.correlation_id](Response response) {
    tally.add(ticket->connection(), response);
    (void)node;
    if constexpr (kIsListing<Response>) {
      if (listed_entries(response) > kEncodedOnLoopMax)
        return encode_in_pool(*node, ticket, [=, whole = std::move(response)]() mutable {
          return wire::encode_response(whole, version, correlation);
        });
    }
    ticket->reply(wire::encode_response(response, version, correlation));
  };
}

/// The only way to a handler: it enforces the API's row of handlers.def.
template <class Request, class Response, void (*Handle)(const ApiRequest&, Request, Reply<Response>),
          auth::Operation kOperation, auth::ResourceType kResource, auth::Quota kQuota>
void run(const ApiRequest& request, const Buffer& body, std::shared_ptr<ReplyTicket> ticket) {
  Metering<kQuota> metering(request);
  auto message = decode_request<Request>(body, request.version());
  if (!message) return refuse_malformed(*ticket, request, message.error());
  Reply<Response> reply = sender<Response>(request, *message, std::move(ticket));
  metering.open(*message, body.size(), reply);
  if constexpr (kResource != auth::ResourceType::any) {
    if (!request.unlimited() && !guard(Access(request, kOperation, kResource), *message, reply)) return;
  }
  if (metering.admit(*message, reply)) Handle(request, std::move(*message), std::move(reply));
}

struct Served {
  Run run;
  ServedRange range;
  bool controllers_only = false;
};

const std::unordered_map<int16_t, Served>& table() {
  static const std::unordered_map<int16_t, Served> handlers = [] {
    std::unordered_map<int16_t, Served> t;
#define HANDLER(Name, snake, operation, resource, quota)                                                        \
  {                                                                                                             \
    const wire::ApiRow* row = wire::find_api(wire::Name##Request::kApiKey);                                     \
    t[row->key] = {&run<wire::Name##Request, wire::Name##Response, &handle_##snake, auth::Operation::operation, \
                        auth::ResourceType::resource, auth::Quota::quota>,                                      \
                   {row->min, row->max},                                                                        \
                   !(row->flags & (wire::kOnBroker | wire::kHidden))};                                          \
  }
#include "broker/api/handlers.def"
    // Produce is advertised from 0 for librdkafka's sake (KAFKA-18659) and served from 3.
    t[wire::ProduceRequest::kApiKey].range.min = wire::ProduceRequest::kMinVersion;
    return t;
  }();
  return handlers;
}

/// The principal says whether a connection may be a node's; without an authorizer, may_be_node() does. The client id
/// only tells a node's requests from those of commands and clients that have the same rights.
bool is_from_peer(const ApiRequest& request) {
  return request.header.client_id == replication::kPeerClientId && request.connection->session.authenticated &&
         (request.node.authority.enforces() || may_be_node(request)) &&
         request.node.authority.allows(request.connection->session.identity, auth::Operation::cluster_action,
                                       auth::ResourceType::cluster, auth::kCluster);
}

/// KIP-511: a client newer than this broker learns the range from a version 0 response; the connection stays open.
void answer_unsupported_api_versions(const wire::RequestHeader& header, ReplyTicket& ticket) {
  wire::ApiVersionsResponse response;
  response.error_code = static_cast<int16_t>(ErrorCode::unsupported_version);
  ServedRange range = served(wire::ApiVersionsRequest::kApiKey);
  response.api_keys.push_back({wire::ApiVersionsRequest::kApiKey, range.min, range.max});
  ticket.reply(wire::encode_response(response, 0, header.correlation_id));
}

}  // namespace

ServedRange served(int16_t api_key) {
  auto it = table().find(api_key);
  return it == table().end() ? ServedRange{} : it->second.range;
}

void Dispatcher::set_ready() {
  ready_ = true;
  auto held = std::move(held_);
  held_.clear();
  for (Held& h : held) dispatch(h.frame, std::move(h.ticket));
}

bool is_offered(const Services& node, const Connection& connection, int16_t api_key) {
  const wire::ApiRow* row = wire::find_api(api_key);
  return !row || (row->flags & wire::kOnController) || std::ranges::count(node.config.process_roles, "broker") > 0 ||
         connection.session.software_name == "weir";
}

/// What it takes to form the cluster, or to find out why it does not form, runs at once, and so does what is refused.
/// The ACLs are not known yet, so only super users get that far.
bool Dispatcher::may_run_early(const Buffer& frame, const Connection& connection) const {
  const wire::ApiRow* row = wire::find_api(load_be<int16_t>(frame.data()));
  if (!row || !is_offered(*node_, connection, row->key) || row->key == wire::ApiVersionsRequest::kApiKey ||
      row->key == wire::SaslHandshakeRequest::kApiKey || row->key == wire::SaslAuthenticateRequest::kApiKey)
    return true;
  if (!node_->authority.allows_all(connection.session.identity)) return false;  // KAFKA-13649
  if (!(row->flags & wire::kOnController)) return false;
  const bool on_controller_listener = std::ranges::count(node_->controller_listeners, connection.listener()) > 0;
  if (!(row->flags & wire::kOnBroker) || on_controller_listener || row->key == wire::FetchRequest::kApiKey ||
      row->key == wire::DescribeQuorumRequest::kApiKey)
    return true;
  const auto parsed = wire::parse_request(frame);
  return !parsed || parsed->header.client_id == replication::kPeerClientId;
}

/// An early request waits until the node is ready, instead of showing the client a cluster without brokers.
void Dispatcher::hold(Buffer frame, ReplyTicket ticket) {
  const Connection& connection = ticket.connection();
  if (!node_->authority.allows_all(connection.session.identity)) {
    if (const auto parsed = wire::parse_request(frame)) warn_of_node(parsed->header, connection);
  }
  if (held_.size() >= kHeldMax) {
    for (Held& h : held_)
      if (h.ticket.connection().client_left()) h.ticket.connection().close(Closing::client_left);
    std::erase_if(held_, [](Held& h) { return h.ticket.connection().closed(); });
  }
  if (held_.size() >= kHeldMax)
    return ticket.connection().refuse_quietly(RefusalCause::node_starting, "the node is starting");
  // If this one then has to wait for its turn, the next must not overtake it.
  if (connection.session.api_key == wire::ProduceRequest::kApiKey) ticket.hold_others();
  held_.push_back({std::move(frame), std::move(ticket)});
}

/// For a request without a node's rights. If it is a node's all the same, the cluster may not form, so the log says
/// why.
void Dispatcher::warn_of_node(const wire::RequestHeader& header, const Connection& connection) {
  const auth::Identity& who = connection.session.identity;
  if (header.client_id != replication::kPeerClientId || header.api_key == wire::ApiVersionsRequest::kApiKey ||
      node_->authority.allows(who, auth::Operation::cluster_action, auth::ResourceType::cluster, auth::kCluster) ||
      !node_warnings_.take(node_->runtime.now()))
    return;
  WEIR_WARN("a node's {} request from {} {}; {}", wire::find_api(header.api_key)->name, who.host,
            ready_ ? "lacks ClusterAction" : "has to wait for the ACLs",
            advice_for_node(who.principal, connection.listener()));
}

/// The requests of a connection take effect in their order. Two kinds keep that order among themselves, and clients
/// send many of them without waiting. A node's connection carries the requests of callers that do not know of each
/// other.
bool Dispatcher::may_overlap(const Connection& connection, const Buffer& frame) const {
  if (connection.is_peer()) return true;
  const int16_t open = connection.session.api_key;
  const bool keeps_order = open == wire::ProduceRequest::kApiKey || open == wire::OffsetCommitRequest::kApiKey;
  return keeps_order && frame.size() >= sizeof open && load_be<int16_t>(frame.data()) == open;
}

void Dispatcher::on_input_ended(Connection& connection) {
  if (const auto fetch = connection.session.fetch.lock()) fetch->hurry();
}

void Dispatcher::on_frame(Buffer frame, ReplyTicket ticket) {
  ClientSession& session = ticket.connection().session;
  session.api_key = frame.size() >= sizeof session.api_key ? load_be<int16_t>(frame.data()) : int16_t{-1};
  if (session.sasl && node_->authenticator->intercept(frame, ticket)) return;
  if (!session.authenticated && load_be<int16_t>(frame.data()) != wire::ApiVersionsRequest::kApiKey)
    return ticket.refuse(RefusalCause::login_failed, "it sent a request before it had logged in");
  if (!ready_ && !may_run_early(frame, ticket.connection())) return hold(std::move(frame), std::move(ticket));
  dispatch(frame, std::move(ticket));
}

void Dispatcher::dispatch(const Buffer& frame, ReplyTicket ticket) {
  ++requests_;
  // The API key and version come first in every version of the header.
  int16_t key = load_be<int16_t>(frame.data());
  int16_t version = load_be<int16_t>(frame.data() + 2);
  auto it = table().find(key);
  if (key == wire::ApiVersionsRequest::kApiKey && (version < it->second.range.min || version > it->second.range.max)) {
    wire::RequestHeader header{key, version, load_be<int32_t>(frame.data() + 4), std::nullopt};
    node_->clients->refused(nullptr, kafka_refusal(*wire::find_api(key), ErrorCode::unsupported_version),
                            node_->runtime.now());
    return answer_unsupported_api_versions(header, ticket);
  }
  // The header names the client also if the request is refused.
  auto parsed = wire::parse_request(frame);
  ApiRequest request{*node_, parsed ? std::move(parsed->header) : wire::RequestHeader(),
                     ticket.connection().shared_from_this()};
  request.from_peer = is_from_peer(request);
  if (parsed) tally_request(request);
  if (it == table().end() || version < it->second.range.min || version > it->second.range.max ||
      (it->second.controllers_only && !node_->takes_controller_apis(ticket.connection().listener()))) {
    ++refused_;
    const wire::ApiRow* row = wire::find_api(key);
    return ticket.refuse(RefusalCause::unsupported_request, fmt::format("{} (key {}) version {} is not served here",
                                                                        row ? row->name : "unknown API", key, version));
  }
  if (!is_offered(*node_, ticket.connection(), key)) {
    ++refused_;
    return ticket.refuse(
        RefusalCause::unsupported_request,
        fmt::format("{} is not served by a controller; clients connect to the brokers", wire::find_api(key)->name));
  }
  if (!parsed) {
    ++refused_;
    return ticket.refuse(RefusalCause::malformed_request, "the header of its request cannot be read");
  }
  if (!request.unlimited()) warn_of_node(request.header, *request.connection);
  if (request.from_peer)
    request.connection->count_as_peer();
  else if (key == wire::FetchRequest::kApiKey || key == wire::ShareFetchRequest::kApiKey)
    request.connection->hold_others_and_listen();
  auto shared_ticket = std::make_shared<ReplyTicket>(std::move(ticket));
  // A produce request takes its place in the order by itself, so that its check can begin now.
  if (key == wire::ProduceRequest::kApiKey || !node_->request_work.busy_with(*request.connection))
    return it->second.run(request, parsed->body, std::move(shared_ticket));
  node_->request_work.run(
      *request.connection, nullptr,
      [run = it->second.run, request, body = parsed->body, shared_ticket] { run(request, body, shared_ticket); });
}

void Dispatcher::on_refused(Connection& connection, RefusalCause cause, const std::string& why) {
  tally_refusal(*node_, connection, cause, why);
}

void Dispatcher::on_closed(Connection& connection) {
  connection.session.client.reset();
  node_->request_work.closed(connection);
  if (closed) closed(connection);
}

}  // namespace weir::broker
