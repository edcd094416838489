#pragma once
#include <cstdint>
#include <functional>
#include <map>

#include "base/cluster/resource_model.h"
#include "base/io/net.h"
#include "base/util/buffer.h"
#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::replication {

/// Requests to other nodes travel on lanes: Transport keeps one connection open per (node, lane) and reconnects with
/// back-off on use. Requests on a lane are answered in order, so long polls and quick calls use different lanes.
/// `quorum` carries votes; `quorum_fetch` the long poll of the metadata log, which must not hold a vote back. Transport
/// is used on shard 0's thread and implemented by broker/net/peer_client.
enum class Lane : uint8_t {
  quorum,
  controller,
  heartbeat,
  fetch,
  probe,
  quorum_fetch,
  read,
  append,
  view,
  scan,
  txn_verify,
  txn_markers,
  identity,
  share_state,
  repair,
  backup,
  call,
  schema_end,
  schema_write,
  session,
  echo,
  search  // by time, which may wait for the store
};

/// A node sends every Fetch on Lane::fetch with this version.
inline constexpr int16_t kReplicaFetchVersion = 17;

class Transport {
 public:
  virtual ~Transport() = default;
  /// Where a node listens for its peers. Set from the voters' config and from broker registrations.
  virtual void set_endpoint(BrokerId node, const io::Endpoint& endpoint) = 0;
  /// Sends the request frame made by `encode(correlation_id)` (wire::encode_request). `done` is called once, later,
  /// with the response body after its header, or with connection_failed, request_timed_out or cancelled. Only
  /// silence counts towards `timeout`: it begins again while the request is being sent, and when bytes of any response
  /// arrive on the lane.
  virtual void send(BrokerId to, Lane lane, int16_t api_key, int16_t version,
                    std::function<BufferChain(int32_t correlation_id)> encode, Duration timeout,
                    std::function<void(Result<Buffer>)> done) = 0;
  /// The model of the link on which that node's responses arrive. The transport measures its rate, and the fetcher its
  /// latency.
  ResourceModel& link(BrokerId from) { return links_.try_emplace(from, flow::kLink).first->second; }
  /// How much of `wanted` to ask for: a share of the link's window. On Lane::fetch, it is for all open requests.
  virtual int32_t request_bytes(BrokerId /*to*/, Lane /*lane*/, int32_t wanted) { return wanted; }
  /// Registers a callback that runs a few times a second while one long response is arriving on the lane. The peer
  /// cannot see that its bytes are being read, so it needs another sign of life.
  virtual void on_arriving(Lane /*lane*/, std::function<void(BrokerId)> /*heard*/) {}
  /// Registers a callback for broken connections: it runs as soon as an established connection to a node breaks,
  /// because its process died or the link did. A hint for failure detection.
  virtual void on_disconnect(std::function<void(BrokerId)> heard) = 0;
  /// Finds out whether the node accepts TCP connections, with a new connection and a short timeout. A refused
  /// connection means that the machine is up and the process is gone.
  virtual void probe(BrokerId node, Duration timeout, std::function<void(bool reachable)> done) = 0;

 private:
  std::map<BrokerId, ResourceModel> links_;
};

}  // namespace weir::replication
