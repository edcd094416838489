#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include "tools/admin/client/client.h"
#include "tools/loadgen/traffic.h"

namespace weir::loadgen {

struct Tally {
  uint64_t acknowledged = 0, failed = 0;
  double seconds = 0;
};

struct FeedOptions {
  TrafficOptions traffic;
  std::string topic = "requests";
  double seconds = 0;  // 0: until the client is stopped
  /// Called every ten seconds, if set.
  std::function<void(const Tally&)> progress;
};

/// A client that soon gives up on a frozen node, and stops retrying once `stop` is set. Errors: invalid_argument.
Result<client::Client> make_client(const std::string& brokers, const std::atomic<bool>& stop,
                                   const client::CommandConfig& config = {});

/// Creates a topic with the cluster's default replication factor, unless it exists.
Status create_topic(client::Client& client, const std::string& name, int partitions);

/// Sends the traffic in real time, idempotently and with acks=all; after an outage it catches up. `client` comes from
/// make_client. A batch that cannot be delivered in two minutes counts as failed. Errors: those that no retry can mend.
Result<Tally> feed(client::Client& client, const FeedOptions& options);

}  // namespace weir::loadgen
