#pragma once
#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <stop_token>
#include <string>
#include <vector>

#include "base/text/time_zone.h"
#include "base/util/result.h"
#include "processor/sink.h"
#include "processor/sinks/file_access.h"
#include "processor/table/table.h"

namespace weir::processor {

/// Who writes to a target: one output of one job, on one host.
struct TargetWriter {
  std::string output;  // as in the header kJobHeader
  int64_t epoch = 0;   // grows with each host
  /// The rows replace each other, and how many there are depends on how records arrive. So the numbers of earlier
  /// hosts' rows mean nothing to this one.
  bool updating = false;
  bool repeats = false;    // an earlier host, or the job that this one replaces, may have written the first rows
  std::stop_token stop{};  // nobody waits for the target any more
  std::string note{};      // SinkNote::bytes of the checkpoint
};

inline constexpr size_t kTargetRowsMax = 1000;

/// The number of the last row that a target has, for each lane (OutputRow::lane).
using LastRows = std::map<int64_t, int64_t>;

/// A system outside the cluster that takes the rows of a job. Calls block for a limited time, so each target has a
/// thread of its own (target_thread.h).
///
/// Errors of all calls: connection_failed and other retriable ones if the system may answer later; the writer then
/// begins again with take_over(). invalid_producer_epoch: a newer host has taken over. invalid_record, only of write():
/// the system refuses at least one of the rows for good, but may take others. message_too_large: likewise, but
/// because of their size. Any other: it can take no rows at all.
class Target {
 public:
  virtual ~Target() = default;

  /// Connects, and keeps older hosts of this job from writing if the system can. The result is empty if it does not
  /// know which rows it has.
  virtual Result<LastRows> take_over(const TargetWriter& writer) = 0;
  /// Writes rows in order and, where the system can, their numbers in the same step: all of them or none. After
  /// invalid_record, the same rows come again in smaller parts.
  virtual Status write(std::span<const OutputRow> rows) = 0;

  /// See Sink. After a retriable error, take_over() and the same call follow.
  virtual Result<PreparedOutput> prepare(const SinkBarrier& /*barrier*/) { return PreparedOutput(); }
  /// False while the system may still lose rows from before prepare(). Later rows are written meanwhile.
  virtual bool is_prepared() const { return true; }
  /// While this holds and no rows come, watch() is called regularly, and retried like prepare().
  virtual bool needs_watching() const { return false; }
  virtual Status watch() { return {}; }
  virtual Status publish() { return {}; }
  virtual std::optional<FileFigures> file_figures() const { return std::nullopt; }
  /// What people should know although rows are written. It is logged, and shown with the job while it is not empty.
  virtual std::string warning() const { return {}; }
  /// CHECKs the target's state. Only tests call it, between the other calls.
  virtual void check_invariants() const {}

  /// Whether the system would meet any rows with `refusal`, the error of the last write. It may ask the system.
  virtual bool refuses_all(const Error& /*refusal*/) { return false; }
  /// Whether refuses_all() can be true of a system that takes other rows.
  virtual bool may_misjudge() const { return false; }

  /// The most rows of one write.
  virtual size_t rows_max() const { return kTargetRowsMax; }
  /// How long the system has asked to be left alone, after a write that failed.
  virtual std::chrono::seconds retry_after() const { return {}; }
  /// Turns a typed row (formats/typed_row.h) into JSON, for people and for the topic of refused rows.
  virtual void make_readable(OutputRow& /*row*/) {}

  /// The passwords of its table. Systems and their client libraries quote them in errors.
  std::vector<std::string> secrets;
};

/// What a target has to know of its job.
struct TargetJob {
  std::shared_ptr<const TimeZone> zone{};  // of TIMESTAMP values; null: UTC
  /// Release 0.1.1 has stored the job, so its keys and types have to match what that release wrote.
  bool released = false;
  std::string cluster_id{};
  std::string spool_dir{};  // for files on their way to S3; empty: the system's temporary folder
  bool skip_lost = false;
  bool local_windows = false;  // OutputRow::window_end_ms is a time in `zone`, and no instant
};

using MadeTarget = Result<std::unique_ptr<Target>>;
/// Errors: not_found, if a file with a secret cannot be read; invalid_config, if `access` forbids it; invalid_argument.
MadeTarget make_target(const Table& table, const FileAccess& access, const TargetJob& job = {});

/// What the target of each system is made from.
struct TargetSetup {
  const Table& table;
  const FileAccess& access;
  const TargetJob& job;
  std::string secret;  // the table's password or token; "" if it has none
  std::chrono::milliseconds timeout;

  const std::string& option(const std::string& name) const { return table.outside->option(name); }
  /// `secret`, and the passwords in the table's addresses.
  std::vector<std::string> secrets() const;
};
/// Errors: those of make_target().
Result<TargetSetup> target_setup(const Table& table, const FileAccess& access, const TargetJob& job);

#define WEIR_CONNECTOR(declare, make) MadeTarget make(const TargetSetup& setup);
#include "processor/sinks/connectors/connectors.def"
#undef WEIR_CONNECTOR

}  // namespace weir::processor
