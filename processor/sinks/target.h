#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "processor/plan/table.h"
#include "processor/sink.h"
#include "processor/sinks/file_access.h"

namespace weir::processor {

/// Who writes to a target: one output of one job, on one host.
struct TargetWriter {
  std::string output;  // as in the header kJobHeader
  int64_t epoch = 0;   // grows with each host
  /// The rows replace each other, and how many there are depends on how records arrive. So the numbers of earlier
  /// hosts' rows mean nothing to this one.
  bool updating = false;
};

/// The number of the last row that a target has, for each lane (OutputRow::lane).
using LastRows = std::map<int64_t, int64_t>;

/// A system outside the cluster that takes the rows of a job. Calls may block for some seconds, so each target has a
/// thread of its own (target_thread.h).
///
/// Errors of all calls: connection_failed and other retriable ones if the system may answer later; the writer then
/// begins again with take_over(). invalid_producer_epoch: a newer host has taken over. invalid_record, only of write():
/// the system refuses at least one of the rows for good, but may take others. Any other: it can take no rows at all.
class Target {
 public:
  virtual ~Target() = default;

  /// Connects, and keeps older hosts of this job from writing if the system can. The result is empty if it does not
  /// know which rows it has.
  virtual Result<LastRows> take_over(const TargetWriter& writer) = 0;
  /// Writes rows in order and, where the system can, their numbers in the same step: all of them or none. After
  /// invalid_record, the same rows come again in smaller parts.
  virtual Status write(std::span<const OutputRow> rows) = 0;
};

/// Errors: not_found, if a file with a secret cannot be read; invalid_config, if `access` forbids it; invalid_argument.
Result<std::unique_ptr<Target>> make_target(const Table& table, const FileAccess& access);

// One for each system. `secret` is the contents of the file that the table names; "" if it names none.
using MadeTarget = Result<std::unique_ptr<Target>>;
MadeTarget make_postgres_target(const Table& table, const std::string& secret, const FileAccess& access);
MadeTarget make_redis_target(const Table& table, const std::string& secret);
MadeTarget make_http_target(const Table& table, const std::string& secret);
MadeTarget make_influx_target(const Table& table, const std::string& secret);
MadeTarget make_prometheus_target(const Table& table, const std::string& secret);
MadeTarget make_file_target(const Table& table, const FileAccess& access);

}  // namespace weir::processor
