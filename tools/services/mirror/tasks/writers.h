#pragma once
#include "tools/services/mirror/tasks/task_run.h"

/// Finds the producers that write to a cluster, as far as it tells (KIP-664), and the topics that belong together.
namespace weir::mirror {

struct Writer {
  /// Its epoch and last sequence.
  std::map<TopicPartition, std::pair<int32_t, int32_t>> partitions{};
  bool transactional = false;
  std::set<TopicPartition> open{};  // where it has an open transaction

  std::set<std::string> topics() const;
};
/// Only idempotent producers leave a trace.
using Writers = std::map<ProducerId, Writer>;

Writers find_writers(client::Client& side, const copy::Topics& topics);
/// What has been written between two findings.
Writers writes_between(const Writers& before, Writers after);
/// "producer 7", or "producer 7 (transactional id billing-1)".
std::map<ProducerId, std::string> writer_titles(client::Client& side, const Writers& writers);

/// The topics of each Kafka Streams application, which is known by its internal ones: these, those that its group
/// reads, and those that its transactions write.
std::map<std::string, std::set<std::string>> streams_applications(const copy::Topics& topics,
                                                                  const copy::Groups& groups, const Writers& writers);

}  // namespace weir::mirror
