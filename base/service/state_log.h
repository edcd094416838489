#pragma once
#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/util/buffer.h"
#include "base/util/result.h"
#include "base/util/types.h"
#include "base/wire/record_batch.h"

namespace weir::service {

struct StateRecord {
  std::string key;
  std::optional<Buffer> value;  // none: the key is deleted
  std::vector<std::pair<std::string, std::string>> headers{};
};

/// The replicated state of a service: a partition of a compacted topic. Every node follows it, and the node that
/// leads it decides. Clients may write to it, too, so a record can hold anything. Lives on the event loop.
class StateLog {
 public:
  using Done = std::function<void(Status)>;

  /// Gets the committed records, in order, including those that this node wrote.
  class Follower {
   public:
    virtual ~Follower() = default;
    /// Everything replayed so far is void, and the records follow from the beginning.
    virtual void on_reset() = 0;
    /// A record that gives an error or throws is reported and skipped. `again`: it was replayed before on_elected().
    virtual Status replay(const wire::RecordView& record, bool again) = 0;
    /// Follows each run of records.
    virtual void on_replayed() {}
    /// This node has become the leader. The log is replayed once more, and then on_lead() follows.
    virtual void on_elected() {}
    virtual void on_lead() {}
    /// Ends what on_elected() began.
    virtual void on_resigned() {}
    /// Writes every record that still counts once more. After that, the log before them is deleted.
    virtual void write_state(Done done) = 0;
    virtual void on_shrunk() {}
  };

  virtual ~StateLog() = default;
  virtual void start() = 0;
  /// The follower is not called again.
  virtual void stop() = 0;
  /// Resets the follower and, after a pause, replays the log: for a leader whose state may rest on a failed write.
  virtual void start_over() = 0;

  /// Appends the leader's records in the order of the calls; `done` is called when they are committed. Records of up to
  /// 512 KiB in all are written atomically. Errors: not_leader_or_follower, and those of a produce request.
  virtual void write(const std::vector<StateRecord>& records, Done done,
                     wire::Compression compression = wire::Compression::zstd) = 0;
  /// Appends a record from any node, and creates the topic if necessary.
  void request(StateRecord record, Done done) { request_all({std::move(record)}, std::move(done)); }
  /// The same for several, in one batch.
  virtual void request_all(std::vector<StateRecord> records, Done done) = 0;
  /// Calls `done` when the follower has had all that was committed before this call. That is at once if the log is
  /// started and has no topic. Errors: leader_not_available if no leader has told the end of the log within `timeout`,
  /// request_timed_out if one has, and broker_not_available after stop().
  virtual void catch_up(Duration timeout, Done done) = 0;
  /// Reads the value of one record on the leader. Errors: not_leader_or_follower, also if the record has been deleted.
  virtual void read(Offset offset, std::function<void(Result<Buffer>)> done) = 0;
  /// Has the follower write its state, unless records are in flight. A large log does that by itself.
  /// The old records stay for `grace`, so that a follower that is a little behind is not reset.
  virtual void shrink(Duration grace = {}) = 0;

  /// The follower has had every record before this offset.
  virtual Offset replayed_offset() const = 0;
  /// True from on_lead() to on_resigned().
  virtual bool leads() const = 0;
  /// Precondition: leads().
  virtual Offset log_start_offset() const = 0;
};

}  // namespace weir::service
