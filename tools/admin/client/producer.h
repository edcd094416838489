#pragma once
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/wire/record_batch.h"
#include "tools/admin/client/client.h"

namespace weir::client {

/// A record to be written.
struct OutRecord {
  std::optional<std::string> key, value;
  WallMillis timestamp = 0;
  std::vector<std::pair<std::string, std::optional<std::string>>> headers;
};

struct ProducerOptions {
  /// -1: all in-sync replicas, and idempotent; 1: the leader; 0: no acknowledgement.
  int16_t acks = -1;
  wire::Compression compression = wire::Compression::none;
  /// For one batch, all attempts included.
  int delivery_timeout_ms = 120'000;
};

/// Writes batches in order, one per call. With acks -1 each is written exactly once, no matter how often a response
/// is lost.
class Producer {
 public:
  Producer(Client& client, ProducerOptions options) : client_(client), options_(options) {}

  /// Returns the offset of the first record; -1 with acks 0. The topic must exist (Client::topic can create it).
  Result<Offset> send(const TopicPartition& to, std::span<const OutRecord> records);
  /// The same for a batch whose producer id and sequence the caller has chosen.
  Result<Offset> send_batch(const TopicPartition& to, const Buffer& batch);
  /// Asks the cluster for one at the first call. Its epoch is 0.
  Result<ProducerId> id();
  /// The partition that Java's and librdkafka's (murmur2_random) producers choose for the key; without one, in turn.
  Result<PartitionId> partition_for(const std::string& topic, const std::optional<std::string>& key);

 private:
  Status init();
  Result<Offset> attempt(const TopicPartition& to, const Buffer& batch);

  Client& client_;
  ProducerOptions options_;
  ProducerId id_ = kNoProducerId;
  ProducerEpoch epoch_ = -1;
  std::map<TopicPartition, int32_t> sequences_;
  uint32_t turn_ = 0;
};

}  // namespace weir::client
