#pragma once
#include <functional>
#include <memory>
#include <string>

#include "base/wire/frame.h"
#include "broker/context/internal_topics.h"
#include "broker/context/services.h"
#include "broker/context/wire_error.h"
#include "broker/net/connection.h"

namespace weir::broker {

/// A request being handled: the node's services, its header and the connection it arrived on.
struct ApiRequest {
  Services& node;
  wire::RequestHeader header;
  ConnectionPtr connection;
  bool from_peer = false;  // sent by another node: served here or refused, never forwarded

  int16_t version() const { return header.api_version; }
  const replication::MetadataImage& image() const { return node.image(); }
  /// The client's. Another node has all rights: it has checked those of the client whose request it passes on.
  auth::Rights rights() const;
  /// The same as rights().unlimited(), without a copy of the identity.
  bool unlimited() const;
};

/// Declares a handler. It calls `reply` exactly once, immediately or later; dispatch.cc drops the response to a Produce
/// request with acks=0.
// NOLINTBEGIN(performance-unnecessary-value-param): all handlers have one signature, and many keep their arguments
#define WEIR_API(Name, snake) \
  void handle_##snake(const ApiRequest& request, wire::Name##Request body, Reply<wire::Name##Response> reply)
// NOLINTEND(performance-unnecessary-value-param)

/// Runs `serve` once this node's metadata has the coordinators' topic, or after a short wait. The node that created the
/// topic may name this one as coordinator a moment earlier, and a client that gets NOT_COORDINATOR waits for seconds
/// before it retries (librdkafka: 3 s).
void with_topic(const ApiRequest& request, const char* topic, std::function<void()> serve);

/// For a cluster without an authorizer: whether the connection may be another node's.
bool may_be_node(const ApiRequest& request);
/// The same, unless it has logged in as an ordinary user: nodes may share a listener with clients.
bool may_be_node_with_logins(const ApiRequest& request);
/// Whether Authorizer::withholds_logins_from() applies to the sender.
bool withholds_logins(const ApiRequest& request);
/// For a cluster without an authorizer: whether the sender has no login, is on another machine, and is neither a node
/// nor a backup. A stranger reads no secrets, and writes to none of Weir's own topics.
bool is_stranger(const ApiRequest& request);

/// The metadata log holds SCRAM keys and secret configs. Once anything is secured, only nodes get it and its snapshots.
/// Strangers get it only where Kafka serves it, too.
bool may_read_metadata_log(const ApiRequest& request);

/// The host and port under which a client should reach a broker, given the listener that the client connected to;
/// nullopt if the broker is unknown, fenced or without listeners.
std::optional<io::Endpoint> endpoint_for(const ApiRequest& request, BrokerId broker);

}  // namespace weir::broker
