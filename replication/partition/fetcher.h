#pragma once
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <vector>

#include "base/io/runtime.h"
#include "base/util/fifo.h"
#include "base/util/lifetime.h"
#include "base/wire/messages/fetch.h"
#include "log/disk_counts.h"
#include "replication/partition/fetch_pace.h"
#include "replication/partition/replica.h"
#include "replication/transport.h"

namespace weir::replication {

struct FetcherOptions {
  BrokerId self = kNoBroker;
  BrokerId leader = kNoBroker;
  Duration wait_max{500'000'000};
  int32_t response_max_bytes = 10 << 20;
  int32_t partition_max_bytes = 1 << 20;
  std::function<log::DiskCounts()> disk_counts = [] { return log::DiskCounts(); };  // this node's
};

/// Fetches all partitions that this shard follows from one leader node, in one pipelined fetch session (KIP-227). Lives
/// on the shard's thread.
///
/// The fetch offset is the acknowledgment: everything below it is durable here. As soon as a group commit ends, a new
/// fetch names the partitions that it made durable, which also ends the wait of the pending fetch. An idle session is
/// one long poll, whatever the number of partitions. FetchPace decides when a fetch leaves, and FetchCredit how much it
/// asks for.
///
/// - A partition starts with nothing unwritten. It gets records once, and is left out until they are durable.
/// - A member of the ISR that has got records names its received offset, too. That starts a stream: the leader sends
///   each further record once, without waiting for acknowledgments.
/// - A stream only ever appends. Anything else ends it, and the partition starts again.
class Fetcher {
 public:
  Fetcher(io::Runtime& runtime, Transport& transport, ReplicaEnv& env, FetcherOptions options);
  ~Fetcher();
  Fetcher(const Fetcher&) = delete;

  /// Starts to fetch at the end of the replica's log; also after that log was emptied.
  void add(Replica& replica);
  void remove(Replica& replica);
  /// More of the replica's log is durable.
  void durable(Replica& replica);
  /// A long response is arriving. The leader has no fetch of this node meanwhile, and would take it for stopped.
  void show_life();
  bool empty() const { return followed_.empty(); }
  const ResourceModel& link() const { return link_; }
  size_t in_flight() const { return in_flight_; }

 private:
  enum class State : uint8_t {
    due,        // to be named in the next fetch
    asked,      // named in a fetch; records may arrive
    streaming,  // records may arrive, also while earlier ones are being written
    writing,    // waits until its records are durable
    resting,    // an error: out of the session until `rest_until`
  };
  /// The records of one response, until they are durable.
  struct Unwritten {
    Offset end_offset = 0;
    FetchCredit::Bytes bytes;
  };
  struct Followed {
    std::shared_ptr<Replica> replica;
    State state = State::due;
    bool queued = false;  // in due_
    bool in_session = false;
    Offset asked_from = 0;
    Offset credited = 0;  // the highest position that the leader may hold for this replica
    Offset said_log_start = 0;
    uint64_t asked_in = 0;  // the last request that set its position: responses to earlier ones are outdated
    MonoTime rest_until;
    Fifo<Unwritten> unwritten;
  };
  using Key = std::pair<Uuid, PartitionId>;
  struct KeyHash {
    size_t operator()(const Key& k) const noexcept {
      return std::hash<Uuid>()(k.first) + static_cast<size_t>(k.second) * 0x9E3779B97F4A7C15ull;
    }
  };

  void schedule();
  void pump();
  /// When the next fetch is due; max: not before something else happens.
  MonoTime next_fetch() const;
  FetchCredit::Limits limits() const;
  void send();
  bool name(const Key& key, Followed& f, std::map<Uuid, size_t>& topics, wire::FetchRequest& request);
  void answered(uint64_t number, MonoTime sent_at, Result<wire::FetchResponse> response);
  /// Returns whether records were appended.
  bool take(Followed& f, const Key& key, uint64_t number, const wire::FetchResponse::PartitionData& data);
  void continue_after_records(const Key& key, Followed& f);
  void make_due(const Key& key, Followed& f);
  void enqueue(const Key& key, Followed& f);
  void set_state(Followed& f, State state);
  /// Returns the credit of the records below that offset.
  void release(Followed& f, Offset end_offset);
  void rest(const Key& key, Followed& f, Duration duration);
  void end_rests(MonoTime now);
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
  ResourceModel& link_ = transport_.link(options_.leader);
  FetchPace pace_{link_};
  size_t writing_ = 0;
  size_t resting_ = 0;

  int32_t session_id_ = 0;
  int32_t stale_session_id_ = 0;  // to be closed by the next full fetch
  int32_t next_epoch_ = 0;
  size_t in_flight_ = 0;
  uint64_t requests_ = 0;
  uint64_t generation_ = 0;  // of the session: responses of an earlier one are ignored
  bool scheduled_ = false;
  Duration backing_{0};
  MonoTime paused_until_{0};
  io::Timer timer_;  // for the next fetch, or the end of a rest
  io::Timer writing_timer_{[this] { watch_writing(); }};
  uint64_t disk_bytes_ = 0;  // when it was armed
  Lifetime lifetime_;
};

}  // namespace weir::replication
