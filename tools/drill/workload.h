#pragma once
#include <atomic>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "tools/admin/client/client.h"
#include "tools/drill/ack_log.h"
#include "tools/drill/ledger.h"
#include "tools/drill/report.h"
#include "tools/drill/stopwatch.h"

namespace weir::drill {

/// The topic that a drill writes to, and how to reach it.
struct Target {
  std::vector<io::Endpoint> bootstrap;
  std::string topic, run;  // run: see text_of()
  int partitions = 0;
  std::vector<Offset> start;  // by partition: where this drill's records begin
  std::shared_ptr<const client::Security> security{};
};

/// The name of a drill's group and of its job.
inline std::string name_of_run(const std::string& run) { return "drill-" + run; }

/// Options of a client that moves on quickly from a node that does not respond, and gives up at once if `stop` is set.
client::ClientOptions client_options(const Target& target, const std::atomic<bool>& stop);

/// The load during a drill: one idempotent acks=all writer per partition, one reader of all partitions, and a group
/// that commits offsets. Each has its own thread and connections.
class Workload {
 public:
  static constexpr int kBatchRecords = 4;

  Workload(Target target, const Stopwatch& watch)
      : target_(std::move(target)), watch_(watch), acks_(target_.partitions), read_up_to_(target_.start) {}
  /// Ends the threads, whatever they are waiting for.
  ~Workload();
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  void start();
  /// Gives the writers a few seconds to finish their current batches, then ends all threads.
  void finish();

  const AckLog& acks() const { return acks_; }
  int64_t acknowledged() const { return acks_.count() * kBatchRecords; }
  /// By partition.
  std::vector<Offset> read_up_to() const;
  /// Errors that ended a thread early.
  std::vector<std::string> problems() const;
  /// After finish(): adds the records that were acknowledged and those that were read to the ledger.
  void account(Ledger& ledger) const;
  const CommitLedger& commits() const { return commits_; }
  /// After finish(): how long the writers and the group waited while these faults lasted.
  void account(std::span<const Round> rounds, Overload& out) const;

 private:
  struct Read {
    PartitionId partition;
    Offset offset;
    std::optional<int64_t> sequence;
  };

  void write(PartitionId partition);
  void read();
  void commit();
  Status commit_once(client::Client& client, const std::string& group, const std::vector<Offset>& offsets);
  Result<Offset> committed(client::Client& client, const std::string& group);
  void problem(const std::string& who, const Error& error);

  const Target target_;
  const Stopwatch& watch_;
  std::atomic<bool> writers_end_ = false, stop_ = false;
  std::atomic<int> writing_ = 0;  // writers that have not ended
  AckLog acks_, commit_acks_{1};
  mutable std::mutex mutex_;        // guards the next three
  std::vector<Offset> read_up_to_;  // by partition
  std::vector<Read> reads_;
  std::vector<std::string> problems_;
  CommitLedger commits_;  // used only by its thread until that has ended
  std::vector<std::thread> writer_threads_, other_threads_;
};

}  // namespace weir::drill
