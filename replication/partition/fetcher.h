#pragma once
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/lifetime.h"
#include "base/wire/messages/fetch.h"
#include "replication/partition/replica.h"
#include "replication/transport.h"

namespace weir::replication {

struct FetcherOptions {
  BrokerId self = kNoBroker;
  BrokerId leader = kNoBroker;
  Duration wait_max{500'000'000};
  int32_t response_max_bytes = 10 << 20;
  int32_t partition_max_bytes = 1 << 20;
  std::function<uint64_t()> disk_bytes = [] { return uint64_t{0}; };  // that this node has read and written
};

/// Fetches all partitions that this shard follows from one leader node, in one pipelined fetch session (KIP-227). Lives
/// on the shard's thread.
///
/// The fetch offset is the acknowledgment: everything below it is durable here. So a partition that received records is
/// left out until they are durable, while the others continue to be fetched. As soon as a group commit ends, a new
/// fetch names the partitions that it made durable, which also ends the wait of the pending fetch. An idle session is
/// one long poll, whatever the number of partitions. FetchCredit decides how much a fetch asks for.
class Fetcher {
 public:
  Fetcher(io::Runtime& runtime, Transport& transport, ReplicaEnv& env, FetcherOptions options);
  ~Fetcher();
  Fetcher(const Fetcher&) = delete;

  /// Starts to fetch at the end of the replica's log; also after that log was emptied.
  void add(Replica& replica);
  void remove(Replica& replica);
  /// The replica's log is now durable up to its end.
  void durable(Replica& replica);
  /// A long response is arriving. The leader has no fetch of this node meanwhile, and would take it for stopped.
  void show_life();
  bool empty() const { return followed_.empty(); }
  size_t in_flight() const { return in_flight_; }

 private:
  enum class State : uint8_t {
    due,      // to be named in the next fetch
    asked,    // named in a fetch; records may arrive
    writing,  // got records that are not durable yet
    resting,  // an error: out of the session until `rest_until`
  };
  struct Followed {
    std::shared_ptr<Replica> replica;
    State state = State::due;
    bool queued = false;  // in due_
    bool in_session = false;
    Offset asked_from = 0;
    Offset credited = 0;  // the highest position that the leader may hold for this replica
    Offset said_log_start = 0;
    uint64_t asked_in = 0;  // number of the last request that named it: responses to earlier ones are outdated
    MonoTime rest_until;
    FetchCredit::Bytes unwritten;  // while it is writing
    MonoTime received_at;
  };
  using Key = std::pair<Uuid, PartitionId>;
  struct KeyHash {
    size_t operator()(const Key& k) const noexcept {
      return std::hash<Uuid>()(k.first) + static_cast<size_t>(k.second) * 0x9E3779B97F4A7C15ull;
    }
  };

  void schedule();
  void pump();
  bool may_send() const;
  FetchCredit::Limits limits() const;
  void send();
  bool name(const Key& key, Followed& f, std::map<Uuid, size_t>& topics, wire::FetchRequest& request);
  void answered(uint64_t number, Result<wire::FetchResponse> response);
  void take(Followed& f, const Key& key, uint64_t number, const wire::FetchResponse::PartitionData& data);
  void make_due(const Key& key, Followed& f);
  void set_state(Followed& f, State state);
  void rest(const Key& key, Followed& f, Duration duration);
  void woke();
  void watch_writing();
  void reset_session(Duration pause);

  io::Runtime& runtime_;
  Transport& transport_;
  ReplicaEnv& env_;
  const FetcherOptions options_;
  std::unordered_map<Key, Followed, KeyHash> followed_;
  std::deque<Key> due_;
  std::vector<Key> forgotten_;
  std::set<std::pair<MonoTime, Key>> rests_;  // by their ends; some may have ended early
  FetchCredit credit_;
  size_t writing_ = 0;
  size_t resting_ = 0;

  int32_t session_id_ = 0;
  int32_t stale_session_id_ = 0;  // to be closed by the next full fetch
  int32_t next_epoch_ = 0;
  size_t in_flight_ = 0;
  uint64_t requests_ = 0;
  uint64_t generation_ = 0;  // of the session: responses of an earlier one are ignored
  bool leader_owes_ = true;  // see FetchResponse::owes_the_rest
  bool scheduled_ = false;
  bool grace_over_ = true;  // the next fetch no longer waits for partitions that are being written
  Duration backing_{0};
  MonoTime paused_until_{0};
  io::Timer timer_;  // grace, rests and pauses
  MonoTime grace_until_{0};
  io::Timer writing_timer_{[this] { watch_writing(); }};
  uint64_t disk_bytes_ = 0;  // when it was armed
  Lifetime lifetime_;
};

}  // namespace weir::replication
