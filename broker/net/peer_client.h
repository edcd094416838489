#pragma once
#include <deque>
#include <map>
#include <memory>
#include <unordered_map>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "broker/net/peer_route.h"
#include "replication/transport.h"

namespace weir::broker {

class NetworkThreads;

/// Connections to the other nodes: one per (node, lane), opened on first use. Responses come in the order of requests.
class PeerClient : public replication::Transport {
 public:
  explicit PeerClient(io::Runtime& runtime);
  ~PeerClient() override;

  /// From now on, connections are secured as `ways` says, which is asked once for each address of a node.
  using Ways = std::function<std::vector<PeerWay>(BrokerId node, const io::Endpoint& at)>;
  void set_security(Ways ways) { ways_ = std::move(ways); }
  /// The peers are nodes of this cluster, whose names may move to other addresses, as those of pods do. From now on, a
  /// name is looked up again while its address is silent or leads to another node.
  void follow_names(std::string cluster_id) { cluster_id_ = std::move(cluster_id); }
  /// They serve the sockets of the lanes that carry records. Call it first, and only for a node's own cluster.
  void set_threads(NetworkThreads& threads) { threads_ = &threads; }

  void set_endpoint(BrokerId node, const io::Endpoint& endpoint) override;
  /// Where the lanes that carry records reach the node; without it, at its endpoint like the others.
  void set_records_endpoint(BrokerId node, const io::Endpoint& endpoint);
  void send(BrokerId to, replication::Lane lane, int16_t api_key, int16_t version,
            std::function<BufferChain(int32_t correlation_id)> encode, Duration timeout,
            std::function<void(Result<Buffer>)> done) override;
  int32_t request_bytes(BrokerId to, replication::Lane lane, int32_t wanted) override;
  void on_arriving(replication::Lane lane, std::function<void(BrokerId)> heard) override;
  void on_disconnect(std::function<void(BrokerId)> heard) override { heard_.push_back(std::move(heard)); }
  void probe(BrokerId node, Duration timeout, std::function<void(bool reachable)> done) override;
  /// The nodes with which TLS or the login keeps failing: see PeerRoute::failure().
  std::vector<std::string> failures() const;
  /// Fails all pending requests with `cancelled`; nothing is sent afterwards.
  void close();

 private:
  class Channel;
  class Probe;
  std::shared_ptr<Channel> channel(BrokerId node, replication::Lane lane);
  void drop_channels(BrokerId node, bool only_of_records);
  void disconnected(BrokerId node);
  void received(BrokerId node, size_t bytes);
  void arriving(BrokerId node, replication::Lane lane);

  io::Runtime& runtime_;
  std::unordered_map<BrokerId, io::Endpoint> endpoints_, records_endpoints_;
  Ways ways_;
  NetworkThreads* threads_ = nullptr;
  std::string cluster_id_;
  std::map<std::pair<BrokerId, bool>, std::shared_ptr<PeerRoute>> routes_;  // true: to its endpoint for records
  std::map<std::pair<BrokerId, replication::Lane>, std::shared_ptr<Channel>> channels_;
  std::vector<std::function<void(BrokerId)>> heard_;
  std::map<replication::Lane, std::function<void(BrokerId)>> arriving_heard_;
  bool closed_ = false;
  Lifetime lifetime_;
};

}  // namespace weir::broker
