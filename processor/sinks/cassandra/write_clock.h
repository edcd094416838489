#pragma once
#include "processor/sinks/cassandra/connection.h"

namespace weir::processor::cassandra {

/// Gives out the timestamps of an output's writes. They alone decide which write Cassandra keeps, so each is higher
/// than all before it, also than those of the job's earlier hosts.
///
/// They come from Cassandra's clock, so the clocks of Weir's nodes do not matter, and later writes of other clients
/// win. The table weir_outputs has a row for each host of the output, with the highest timestamp that it has taken. A
/// host reads the clock, then checks that there is no newer host, and only then writes. A new host enters its row, and
/// then reads the clock. So whenever a deposed host's write arrives, its timestamp is from before the takeover.
class WriteClock {
 public:
  explicit WriteClock(uint16_t consistency) : consistency_(consistency) {}

  /// For each new connection. Errors of all calls: those of the connection; invalid_producer_epoch.
  Status take_over(Connection& node, const std::string& keyspace, const TargetWriter& writer);
  /// Reads the clock.
  Status read(Connection& node);
  /// The first of `count` consecutive timestamps after the last reading.
  Result<int64_t> reserve(Connection& node, size_t count);
  /// Differs between Cassandra's nodes, and after a restart.
  const std::string& process() const { return process_; }
  /// Empty if weir_outputs can be used.
  const std::string& warning() const { return warning_; }

 private:
  Status claim_or_warn(Connection& node);
  Status claim(Connection& node);
  Request note() const;
  /// Reads the rows of the newest hosts, beside the other requests.
  Status check(Connection& node, std::vector<Request> requests = {});

  const uint16_t consistency_;
  std::string output_;  // as a value
  int64_t epoch_ = 0;
  int64_t last_us_ = 0;
  int64_t tried_us_ = 0;  // The last claim tried this timestamp.
  std::string table_, process_, warning_;
  Prepared clock_, newest_, note_;
};

}  // namespace weir::processor::cassandra
