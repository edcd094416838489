#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/util/types.h"

/// The document of GET /v1/clients lists the cluster's clients. Rates are per second.
namespace weir::service {

struct ClientTopicView {
  std::string topic;
  double bytes_in_rate = 0, bytes_out_rate = 0;  // written and read by the client
  bool writes = false, reads = false;
  std::vector<PartitionId> partitions{};  // that it has fetched; only kept for the clients of a handover to Flink

  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("bytes_in_rate", bytes_in_rate).field("bytes_out_rate", bytes_out_rate);
    v.field("writes", writes).field("reads", reads).field("partitions", partitions);
  }
};

struct ClientErrorView {
  std::string api;    // "Produce", "POST /api/v1/write", "Connect"
  std::string error;  // "MESSAGE_TOO_LARGE", "429"
  std::optional<std::string> topic;
  std::string message;  // the cause and what to do about it; may be empty
  int64_t count = 0;
  WallMillis last_ms = 0;
  bool lasting = false;  // it is a problem of the diagnosis

  template <class V>
  void fields(V& v) const {
    v.field("api", api).field("error", error).field("topic", topic).field("message", message).field("count", count);
    v.field("last_ms", last_ms).field("lasting", lasting);
  }
};

/// All connections with one client id, user and host.
struct ClientView {
  std::string client_id, user, host;
  std::string library;  // "librdkafka 2.0.2"; empty if the client does not say
  int32_t connections = 0;
  WallMillis last_ms = 0;  // its latest request
  double requests_rate = 0, bytes_in_rate = 0, bytes_out_rate = 0;
  std::vector<ClientTopicView> topics;
  std::vector<std::string> groups;
  std::vector<ClientErrorView> errors;  // lasting ones first

  template <class V>
  void fields(V& v) const {
    v.field("client_id", client_id).field("user", user).field("host", host).field("library", library);
    v.field("connections", connections).field("last_ms", last_ms).field("requests_rate", requests_rate);
    v.field("bytes_in_rate", bytes_in_rate).field("bytes_out_rate", bytes_out_rate).field("topics", topics);
    v.field("groups", groups).field("errors", errors);
  }
};

struct ClientsView {
  WallMillis time_ms = 0;
  std::vector<ClientView> clients;      // those with lasting errors first, then the busiest
  int64_t left_out = 0;                 // clients beyond the limit of the list
  std::vector<BrokerId> missing_nodes;  // they did not respond, so their clients are not listed

  template <class V>
  void fields(V& v) const {
    v.field("time_ms", time_ms).field("clients", clients).field("left_out", left_out);
    v.field("missing_nodes", missing_nodes);
  }
};

}  // namespace weir::service
