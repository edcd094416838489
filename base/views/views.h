#pragma once
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/types.h"
#include "base/views/job_notes.h"
#include "base/views/job_progress.h"
#include "base/views/load.h"
#include "base/views/states.h"

/// What the dashboard shows, as plain structs. `fields()` names what goes over the wire: JsonWriter writes it, and the
/// page's types.ts is generated from it (tests/web/types_test.cc).
///
/// Views are cheap copies, taken on the shard that owns the data and then handed over. An unknown value is std::nullopt
/// and shown as "–": zero lag is not the same as no commit.
/// Times are WallMillis (UTC). Rates are per second.
namespace weir::service {

/// One of the names in NodeView::storage_problem. Nodes send it to each other, so it never changes.
inline constexpr const char* kDiskFull = "disk full";

/// Something that a node's writes wait for, as that node measures it.
struct LatencyView {
  enum class Of : int8_t { disk, link, follower, unqueued_write };  // nodes send these numbers to each other
  Of of = Of::disk;
  BrokerId peer = kNoBroker;
  std::optional<int64_t> high_ms;  // while it has been high for some time
  int64_t usual_ms = 0;
};

/// One node of the cluster, according to its registration, its heartbeats and its own counters.
struct NodeView {
  BrokerId id = kNoBroker;
  std::string host;  // advertised Kafka address
  int32_t port = 0;
  std::optional<std::string> http;  // base URL of its dashboard, "http://127.0.0.1:8081"
  std::optional<std::string> rack;
  bool alive = false;       // registered and heartbeating
  bool fenced = false;      // registered, but may not lead
  bool controller = false;  // it is the active controller
  bool voter = false;       // it votes in the metadata quorum
  bool broker = true;       // false: it is only a controller, and alive as long as it responds
  /// How long it has not responded to this node; nullopt while it responds. The metadata may still call it alive: a
  /// node that hangs is fenced only seconds later, and without a quorum no node can be fenced.
  std::optional<int64_t> silent_ms;
  std::optional<int64_t> rss_bytes;
  std::optional<double> cpu_ratio;        // of one core: 0.5 = half a core, 2.0 = two cores
  std::optional<std::string> io_backend;  // "io_uring", "posix", "sim"
  std::optional<std::string> version;
  std::optional<int64_t> uptime_ms;
  std::optional<int64_t> disk_used_bytes;  // by this node's logs
  std::optional<int64_t> disk_free_bytes;
  std::optional<int64_t> disk_total_bytes;
  std::optional<double> bytes_in_rate;   // record bytes produced to its leaders
  std::optional<double> bytes_out_rate;  // record bytes fetched by consumers
  std::optional<double> requests_rate;   // Kafka requests answered
  std::optional<double> produce_p99_ms;  // acknowledged produce requests
  std::optional<double> sync_p99_ms;     // journal write to durable
  std::optional<int32_t> connections;
  std::optional<int32_t> leaders;              // partitions it leads
  std::optional<int32_t> replicas;             // partitions it holds
  std::optional<std::string> storage_problem;  // why it cannot write now ("disk full"); others lead meanwhile
  std::optional<int32_t> damaged_replicas;     // with unreadable records that are not yet replaced by another replica's
  std::optional<int32_t> sole_damaged;         // of these, without another replica in sync to copy from
  bool safe_mode = false;
  bool outdated = false;                  // never set, because no node joins that reports too little for a diagnosis
  std::optional<int32_t> weir_version;    // the highest level that it accepts
  std::optional<int64_t> clock_ahead_ms;  // of the clock of the node that made this view; negative: behind
  std::optional<LoadView> load{};
  // Only for the diagnosis.
  bool holds_level = false;  // weir.version.max keeps its level below that of its release
  std::vector<LatencyView> latencies{};
  std::vector<BrokerId> unreachable{};  // the brokers to which it cannot connect

  template <class V>
  void fields(V& v) const {
    v.field("id", id).field("host", host).field("port", port).field("http", http).field("rack", rack);
    v.field("alive", alive).field("fenced", fenced).field("controller", controller).field("voter", voter);
    v.field("silent_ms", silent_ms).field("rss_bytes", rss_bytes).field("cpu_ratio", cpu_ratio);
    v.field("io_backend", io_backend).field("version", version).field("uptime_ms", uptime_ms);
    v.field("disk_used_bytes", disk_used_bytes).field("disk_free_bytes", disk_free_bytes);
    v.field("disk_total_bytes", disk_total_bytes).field("bytes_in_rate", bytes_in_rate);
    v.field("bytes_out_rate", bytes_out_rate).field("requests_rate", requests_rate);
    v.field("produce_p99_ms", produce_p99_ms).field("sync_p99_ms", sync_p99_ms).field("connections", connections);
    v.field("leaders", leaders).field("replicas", replicas).field("storage_problem", storage_problem);
    v.field("damaged_replicas", damaged_replicas).field("sole_damaged", sole_damaged).field("broker", broker);
    v.field("safe_mode", safe_mode).field("outdated", outdated).field("weir_version", weir_version);
    v.field("clock_ahead_ms", clock_ahead_ms).field("load", load);
  }
};

struct QuorumVoterView {
  BrokerId id = kNoBroker;
  std::optional<Offset> log_end_offset;
  std::optional<int64_t> lag;  // records behind the quorum leader
  std::optional<WallMillis> last_caught_up_ms;
  bool observer = false;               // follows without a vote
  std::optional<std::string> problem;  // why this voter cannot vote, and the next step

  template <class V>
  void fields(V& v) const {
    v.field("id", id).field("log_end_offset", log_end_offset).field("lag", lag);
    v.field("last_caught_up_ms", last_caught_up_ms).field("observer", observer).field("problem", problem);
  }
};

struct QuorumView {
  std::optional<BrokerId> leader;  // nullopt: no leader known
  std::optional<LeaderEpoch> epoch;
  std::optional<Offset> high_watermark;
  std::optional<int64_t> leaderless_ms;  // how long no leader has been known; an election takes a moment
  std::vector<QuorumVoterView> voters;   // voters first, then observers
  std::optional<int32_t> weir_version;   // the level at which the cluster works

  template <class V>
  void fields(V& v) const {
    v.field("leader", leader).field("epoch", epoch).field("high_watermark", high_watermark);
    v.field("leaderless_ms", leaderless_ms).field("voters", voters).field("weir_version", weir_version);
  }
};

/// One replica of a partition as its leader knows it from follower fetches; without news from the leader, as the
/// replica itself reports.
struct ReplicaView {
  BrokerId broker = kNoBroker;
  std::optional<Offset> log_end;
  bool in_sync = false;
  std::optional<int64_t> lag;     // records behind the leader's log end
  std::optional<int64_t> lag_ms;  // since it was last caught up
  bool damaged = false;           // it has records that cannot be read; only for the diagnosis

  template <class V>
  void fields(V& v) const {
    v.field("broker", broker).field("log_end", log_end).field("in_sync", in_sync).field("lag", lag);
    v.field("lag_ms", lag_ms);
  }
};

/// A reassignment that is under way.
struct MoveView {
  std::vector<BrokerId> from, to;
  std::optional<double> progress;     // 0 to 1, of the new replica that has least
  std::optional<int64_t> bytes_left;  // estimated, for all new replicas

  template <class V>
  void fields(V& v) const {
    v.field("from", from).field("to", to).field("progress", progress).field("bytes_left", bytes_left);
  }
};

/// The diagnosis names a transaction that has held readers back for so long.
inline constexpr int64_t kLongTransactionMs = 7000;

struct OpenTransactionView {
  int64_t producer_id = -1;
  Offset first_offset = 0;
  WallMillis since_ms = 0;
  std::optional<std::string> transactional_id;  // none: no coordinator has named it
  // Only for the diagnosis.
  WallMillis wrote_ms = 0;  // when it last wrote to the partition; 0: unknown
  int64_t usual_ms = 0;     // how long committed transactions have lately held the partition

  template <class V>
  void fields(V& v) const {
    v.field("producer_id", producer_id).field("first_offset", first_offset).field("since_ms", since_ms);
    v.field("transactional_id", transactional_id);
  }
};

/// The part of a partition that is in the store. It begins at the partition's log start.
struct TierView {
  Offset end = 0;
  int64_t size_bytes = 0;
  std::optional<Offset> local_start;      // the records from here on are on the leader's disk
  std::optional<int64_t> copy_lag_bytes;  // the records on the leader's disk that are not in the store yet

  template <class V>
  void fields(V& v) const {
    v.field("end", end).field("size_bytes", size_bytes).field("local_start", local_start);
    v.field("copy_lag_bytes", copy_lag_bytes);
  }
};

struct PartitionView {
  std::string topic;
  PartitionId partition = 0;
  std::optional<BrokerId> leader;  // nullopt: leaderless
  LeaderEpoch leader_epoch = kNoLeaderEpoch;
  std::vector<BrokerId> replicas;  // assignment, preferred leader first
  std::vector<BrokerId> isr;
  std::optional<Offset> log_start;
  std::optional<Offset> high_watermark;
  std::optional<Offset> log_end;            // of the leader
  std::vector<ReplicaView> replica_states;  // values are unknown until a node has reported them
  std::optional<double> bytes_in_rate;
  std::optional<double> bytes_out_rate;
  std::optional<double> records_in_rate;
  std::optional<int64_t> size_bytes;
  std::optional<Offset> last_stable;              // where read_committed readers stop
  std::vector<OpenTransactionView> transactions;  // those below the high watermark, oldest first
  std::optional<MoveView> move;
  std::optional<TierView> tier{};

  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("partition", partition).field("leader", leader).field("leader_epoch", leader_epoch);
    v.field("replicas", replicas).field("isr", isr).field("log_start", log_start);
    v.field("high_watermark", high_watermark).field("log_end", log_end).field("replica_states", replica_states);
    v.field("bytes_in_rate", bytes_in_rate).field("bytes_out_rate", bytes_out_rate);
    v.field("records_in_rate", records_in_rate).field("size_bytes", size_bytes).field("last_stable", last_stable);
    v.field("transactions", transactions).field("move", move).field("tier", tier);
  }
};

/// How a partition is doing, as one letter over the wire.
enum class PartitionState : char {
  in_sync = 'o',
  moving = 'v',
  under_replicated = 'u',
  under_min_isr = 'm',
  leaderless = 'l'
};
inline char letter_of(PartitionState state) { return static_cast<char>(state); }

/// A partition with its state, which PartitionJudge decides.
struct PartitionItem {
  const PartitionView& partition;
  PartitionState state;

  template <class V>
  void fields(V& v) const {
    partition.fields(v);
    v.field("state", state);
  }
};

struct TopicView {
  std::string name;
  std::string topic_id;  // base64 uuid, as Kafka's tools print it
  bool internal = false;
  int32_t partitions = 0;
  int32_t replication_factor = 0;
  std::optional<int64_t> retention_ms;        // -1: forever
  std::optional<int64_t> retention_bytes;     // -1: without limit
  std::optional<std::string> cleanup_policy;  // "delete", "compact", "compact,delete"
  std::optional<std::string> flush_policy;    // weir.flush: "ack", "interval", "os"
  std::optional<int32_t> min_insync_replicas;
  std::vector<std::string> denied{};  // the operations on it that the user lacks: "Read", "AlterConfigs", …
  std::optional<std::string> copy{};  // weir.copy, while it takes no writes: "mirror:NAME", "back:NAME", "restore:ID"
  // Only for the diagnosis.
  int32_t fewest_replicas = 0;  // that one of its partitions has, or will have after its move

  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("topic_id", topic_id).field("internal", internal).field("partitions", partitions);
    v.field("replication_factor", replication_factor).field("retention_ms", retention_ms);
    v.field("retention_bytes", retention_bytes).field("cleanup_policy", cleanup_policy);
    v.field("flush_policy", flush_policy).field("min_insync_replicas", min_insync_replicas).field("denied", denied);
    v.field("copy", copy);
  }
};

/// Totals over the partitions of one topic. A total without any known value is unknown.
struct TopicSums {
  std::string states;  // a letter for each partition
  std::optional<double> bytes_in_rate, bytes_out_rate, records_in_rate;
  std::optional<int64_t> size_bytes, records;
  std::optional<int64_t> tier_bytes;

  template <class V>
  void fields(V& v) const {
    v.field("states", states).field("bytes_in_rate", bytes_in_rate).field("bytes_out_rate", bytes_out_rate);
    v.field("records_in_rate", records_in_rate).field("size_bytes", size_bytes).field("records", records);
    v.field("tier_bytes", tier_bytes);
  }
};

struct TopicItem {
  const TopicView& topic;
  const TopicSums& sums;

  template <class V>
  void fields(V& v) const {
    topic.fields(v);
    sums.fields(v);
  }
};

enum class EventKind : uint8_t {
  leader_change,
  isr_shrink,
  isr_expand,
  node_up,
  node_down,
  controller_change,
  topic_created,
  topic_deleted,
  job_state,
  log_dir_offline,
  replica_damaged,
  replica_moved,
  topic_changed,
  quorum_lost,
  problem,
  alert,
  drill,
  other,
};

std::string_view event_kind_name(EventKind kind);

/// What decides who may see a job (sight.h). Without any topic, its topics are not known.
struct JobScope {
  std::optional<std::string> owner{};
  std::vector<std::string> input_topics{}, output_topics{};

  template <class V>
  void fields(V& v) const {
    v.field("owner", owner).field("input_topics", input_topics).field("output_topics", output_topics);
  }
};

/// One line of the history (event_log.h). `seq` is unique in a view: the server uses it as the event's key. A line may
/// change while more partitions or topics make the same change. The fields say all that `text` does.
struct EventView {
  uint64_t seq = 0;
  WallMillis time_ms = 0;
  EventKind kind = EventKind::other;
  std::string text;                  // one plain sentence: "orders-3: leader 1 → 2"
  std::optional<std::string> topic;  // if there is only one
  std::optional<PartitionId> partition;
  std::optional<BrokerId> node;           // for leader_change, the new leader
  std::optional<BrokerId> former_node{};  // the leader before
  std::string state{};                    // tells the changes of one kind apart: "stopped", "failed", "added", …
  int32_t count = 1;                      // how many partitions or topics the line stands for; 0: not shown
  std::vector<std::string> topics{};      // up to 20, those of users first
  std::optional<int32_t> partitions{};    // of a topic that was created or has grown
  std::optional<std::string> job{};
  std::optional<std::string> reason{};    // why the job failed, or where it went; the message of a problem
  JobScope scope{};                       // of the job; stored, but not sent to pages
  std::optional<std::string> subject{};   // the incident's id, the alert's name or the drill's fault
  std::optional<std::string> severity{};  // of a problem or an alert

  template <class V>
  void fields(V& v) const {
    v.field("seq", seq).field("time_ms", time_ms).field("kind", event_kind_name(kind)).field("text", text);
    v.field("topic", topic).field("partition", partition).field("node", node).field("former_node", former_node);
    v.field("state", state).field("count", count).field("topics", topics).field("partitions", partitions);
    v.field("job", job).field("reason", reason).field("subject", subject).field("severity", severity);
  }
};

struct ClusterView {
  std::string cluster_id;
  BrokerId local_node = kNoBroker;  // the node that serves this page
  WallMillis time_ms = 0;           // when the view was taken
  std::vector<NodeView> nodes;
  QuorumView quorum;
  std::vector<TopicView> topics;
  std::vector<PartitionView> partitions;
  std::vector<EventView> events;  // newest last; the backend keeps a few hundred
};

/// The state of the cluster in figures. Partitions and nodes that do not respond count as what they are known to be.
struct HealthView {
  int64_t nodes = 0, nodes_alive = 0, topics = 0, partitions = 0;
  int64_t under_replicated = 0, under_min_isr = 0, leaderless = 0, moving = 0;  // partitions
  int64_t replicas = 0, in_sync = 0;
  std::optional<double> bytes_in_rate, records_in_rate;

  template <class V>
  void fields(V& v) const {
    v.field("nodes", nodes).field("nodes_alive", nodes_alive).field("topics", topics).field("partitions", partitions);
    v.field("under_replicated", under_replicated).field("under_min_isr", under_min_isr);
    v.field("leaderless", leaderless).field("replicas", replicas).field("in_sync", in_sync);
    v.field("bytes_in_rate", bytes_in_rate).field("records_in_rate", records_in_rate).field("moving", moving);
  }
};

/// When a view was taken and, for the cluster, which one it is.
struct MetaView {
  WallMillis time_ms = 0;
  std::optional<std::string> cluster_id;
  std::optional<BrokerId> local_node;

  template <class V>
  void fields(V& v) const {
    v.field("time_ms", time_ms).field("cluster_id", cluster_id).field("local_node", local_node);
  }
};

struct GroupOffsetView {
  std::string topic;
  PartitionId partition = 0;
  std::optional<Offset> committed;  // nullopt: no commit. Of a share group: its start offset
  std::optional<Offset> log_end;
  std::optional<int64_t> lag;     // records
  std::optional<int64_t> lag_ms;  // age of the first record not yet consumed
  std::string member_id;          // empty: unassigned
  std::optional<Offset> log_start, last_stable;
  WallMillis committed_ms = 0;  // only for the coordinator's account of losses; 0: unknown
  bool copied = false;          // the topic is a copy, so the group's consumers may be in another cluster; only for the
                                // diagnosis
  std::optional<Offset> fetched{};  // the offset that its reader asks for; none: no such fetch is known
  // Only for the diagnosis.
  std::optional<Offset> fetched_from{};  // where that reader began
  bool fetches_known = false;            // the leader lists all its readers
  int64_t retention_ms = -1;

  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("partition", partition).field("committed", committed).field("log_end", log_end);
    v.field("lag", lag).field("lag_ms", lag_ms).field("member_id", member_id);
    v.field("log_start", log_start).field("last_stable", last_stable).field("fetched", fetched);
  }
};

struct GroupMemberView {
  std::string member_id;
  std::string client_id;
  std::string client_host;
  std::optional<std::string> instance_id;
  int32_t partitions = 0;

  template <class V>
  void fields(V& v) const {
    v.field("member_id", member_id).field("client_id", client_id).field("client_host", client_host);
    v.field("instance_id", instance_id).field("partitions", partitions);
  }
};

/// The verdict on a group that does not keep up (broker/diagnosis/health/backlog_watch.h).
struct BacklogView {
  struct Place {
    std::string topic;
    PartitionId partition = 0;
    Offset offset = 0;
  };
  BacklogKind kind = BacklogKind::behind;
  WallMillis since_ms = 0;
  int64_t age_ms = 0;  // of the oldest record
  BacklogCause cause = BacklogCause::none;
  // Only for the diagnosis.
  int64_t times = 0;                    // that members were replaced, or that a stuck reader went back
  int64_t records = 0, partitions = 0;  // that are overdue
  std::vector<Place> places{};          // the first of those partitions

  template <class V>
  void fields(V& v) const {
    v.field("kind", kind).field("since_ms", since_ms).field("age_ms", age_ms).field("cause", cause);
  }
};

/// How the last member went, or that a command has set the group's offsets since.
struct DepartureView {
  WallMillis time_ms = 0;
  bool timed_out = false;
  std::string reason{};
  // Only for the diagnosis.
  bool others_stayed = false;
  int32_t poll_interval_ms = 0;  // its max.poll.interval.ms, if it had stayed for that long

  template <class V>
  void fields(V& v) const {
    v.field("time_ms", time_ms).field("timed_out", timed_out).field("reason", reason);
  }
};

struct GroupView {
  std::string group_id;
  std::string type;      // "classic", "consumer", "share"
  std::string state;     // as Kafka prints it: "Stable", "Empty", "PreparingRebalance", …
  std::string protocol;  // assignor, empty if none
  std::optional<BrokerId> coordinator;
  std::optional<int32_t> generation;
  std::optional<int64_t> lag;     // sum over partitions that have a commit
  std::optional<int64_t> lag_ms;  // max over partitions
  std::vector<GroupMemberView> members;
  std::vector<GroupOffsetView> offsets;
  std::string rebalance_reason;  // of the last one; empty if it was before the coordinator took over
  std::optional<WallMillis> rebalance_ms;
  bool lag_partial = false;                         // `lag` leaves out partitions that may have unread records
  int64_t uncommitted_records = 0;                  // in partitions without a commit; any of them may be unread
  std::optional<WallMillis> committed_ms;           // its latest commit
  std::optional<BacklogView> backlog;               // none: it keeps up
  std::vector<std::string> denied{};                // the operations on it that the user lacks: "Read", "Delete"
  std::string dead_letter_topic{};                  // of a share group; empty if it has none
  std::optional<double> read_rate{}, write_rate{};  // records a second in its partitions; none at a node's first look
  std::string trend{};                              // of its lag: "growing", "shrinking", "steady"; empty without rates
  int32_t rebalances = 0;                           // since its coordinator took over
  std::optional<DepartureView> departure{};
  // Only for the diagnosis.
  int32_t rounds = 0;           // in which members were replaced
  bool has_committers = false;  // consumers commit for it without being members
  bool has_ended = false;       // nobody reads, and nothing suggests that somebody should

  template <class V>
  void fields(V& v) const {
    v.field("group_id", group_id).field("type", type).field("state", state).field("protocol", protocol);
    v.field("coordinator", coordinator).field("generation", generation).field("lag", lag).field("lag_ms", lag_ms);
    v.field("members", members).field("offsets", offsets);
    v.field("rebalance_reason", rebalance_reason).field("rebalance_ms", rebalance_ms);
    v.field("lag_partial", lag_partial).field("uncommitted_records", uncommitted_records);
    v.field("committed_ms", committed_ms).field("backlog", backlog).field("denied", denied);
    v.field("dead_letter_topic", dead_letter_topic).field("read_rate", read_rate).field("write_rate", write_rate);
    v.field("trend", trend).field("rebalances", rebalances).field("departure", departure);
  }
};

struct GroupsView {
  WallMillis time_ms = 0;
  std::vector<GroupView> groups;
};

struct JobInputView {
  std::string topic;
  PartitionId partition = 0;
  std::optional<Offset> position;          // next offset to read
  std::optional<int64_t> lag;              // records up to the high watermark
  std::optional<WallMillis> watermark_ms;  // event time
  bool idle = false;                       // has no new records, so the watermark does not wait for it
  std::optional<int64_t> lag_ms;           // age of the newest record read; 0 if there are no more
  std::optional<BrokerId> node;            // that reads the records: the partition's leader, or the job's own node
  /// The record with the latest event time lies from the first of these offsets to the last; only for the diagnosis.
  std::optional<Offset> latest_first{}, latest_last{};
  std::optional<Offset> broken_at{};  // the record that has failed the job, or the last one left out; only for the
                                      // diagnosis

  template <class V>
  void fields(V& v) const {
    v.field("topic", topic).field("partition", partition).field("position", position).field("lag", lag);
    v.field("watermark_ms", watermark_ms).field("idle", idle).field("lag_ms", lag_ms).field("node", node);
  }
};

/// A step of a job's plan in words.
struct JobStepView {
  std::string title;        // "GROUP BY"
  std::string details;      // "service, TUMBLE(et, 1 min): COUNT(*)"
  std::string keeps;        // what its state holds; empty: it has none
  std::vector<int> inputs;  // the steps whose rows it takes, by index
  std::string topic{};      // the nodes that read its partitions do this step; empty: the job's own node does

  template <class V>
  void fields(V& v) const {
    v.field("title", title).field("details", details).field("keeps", keeps).field("inputs", inputs);
    v.field("topic", topic);
  }
};

/// What only the course of a job's figures shows. Its host keeps it (processor/host/run/job_trends.h).
struct JobTrendsView {
  std::optional<WallMillis> waiting_since_ms;  // for something, without a break
  std::optional<WallMillis> lagging_since_ms;  // it has had records to read ever since
  std::optional<WallMillis> input_ms;          // when it last read any, or started
  std::optional<WallMillis> refused_ms;        // when a sink last refused a row
  /// The recent rows that it has dropped as late: since when, when it last did, and how many of how many by then.
  std::optional<WallMillis> late_since_ms, late_last_ms;
  int64_t late_rows = 0, late_of_rows = 0;
  /// The same for unreadable records.
  std::optional<WallMillis> skipped_since_ms, skipped_last_ms;
  int64_t skipped_rows = 0, skipped_of_rows = 0;

  template <class V>
  void fields(V& v) const {
    v.field("waiting_since_ms", waiting_since_ms).field("lagging_since_ms", lagging_since_ms);
    v.field("input_ms", input_ms).field("refused_ms", refused_ms).field("late_since_ms", late_since_ms);
    v.field("late_last_ms", late_last_ms).field("late_rows", late_rows).field("late_of_rows", late_of_rows);
    v.field("skipped_since_ms", skipped_since_ms).field("skipped_last_ms", skipped_last_ms);
    v.field("skipped_rows", skipped_rows).field("skipped_of_rows", skipped_of_rows);
  }
};
/// Such a stretch is over after so long without a lost row.
inline constexpr int64_t kLateStretchMs = 60'000;
/// A watermark may differ by so much from the clock, and from those of other partitions.
inline constexpr int64_t kWatermarkSkewMs = 60'000;

/// Where a job has gone.
struct JobHandoverView {
  std::string flink_url, flink_job;  // the SQL Gateway, and Flink's id of the job
  std::string group;                 // to which Flink commits its offsets
  WallMillis time_ms = 0;

  template <class V>
  void fields(V& v) const {
    v.field("flink_url", flink_url).field("flink_job", flink_job).field("group", group).field("time_ms", time_ms);
  }
};

/// The part files of all outputs of a job.
struct JobFilesView {
  int64_t published = 0, published_bytes = 0;  // since it began on this node
  int64_t open = 0;
  int64_t pending_rows = 0;        // that readers do not see yet
  int64_t waiting_partitions = 0;  // for their success file

  template <class V>
  void fields(V& v) const {
    v.field("published", published).field("published_bytes", published_bytes).field("open", open);
    v.field("pending_rows", pending_rows).field("waiting_partitions", waiting_partitions);
  }
};

/// What the rows that a job writes to one table become in charts, queries and alerts.
struct JobResultView {
  std::string table;
  std::vector<std::string> keys;      // the columns that are labels
  std::vector<std::string> columns;   // the columns that are numbers
  std::vector<std::string> metrics;   // the name of the metric of each of `columns`
  std::vector<std::string> left_out;  // a sentence for each column that is none of these, or for the whole table

  template <class V>
  void fields(V& v) const {
    v.field("table", table).field("keys", keys).field("columns", columns).field("metrics", metrics);
    v.field("left_out", left_out);
  }
};

struct JobView {
  std::string name;
  JobState state = JobState::none;
  std::optional<std::string> error;  // why it failed
  std::string sql;
  std::string output_topic;
  std::vector<JobInputView> inputs;
  std::optional<WallMillis> watermark_ms;  // min over partitions that are not idle
  std::optional<WallMillis> created_ms;
  std::optional<WallMillis> started_ms;
  std::optional<int64_t> rows_in;
  std::optional<int64_t> rows_out;
  std::optional<double> rows_in_rate;
  std::optional<double> rows_out_rate;
  std::optional<int64_t> late_rows;
  std::optional<int64_t> dropped_rows;  // could not be parsed in the table's format
  std::optional<int64_t> refused_rows;  // by systems outside the cluster, and not the end of the job
  std::optional<int64_t> lookup_keys, lookup_cache_hits, lookup_misses, lookup_wait_ms;  // since it began on this node
  std::optional<int64_t> state_bytes;
  std::optional<int64_t> state_keys;
  std::optional<int64_t> checkpoints;
  std::optional<WallMillis> last_checkpoint_ms;
  std::optional<double> checkpoint_duration_ms;
  std::optional<double> emit_p50_ms;  // closing record read → row on the output topic
  std::optional<double> emit_p99_ms;
  std::optional<std::string> guarantee;  // "exactly_once", "at_least_once"
  std::optional<BrokerId> node;          // where it runs, if on one node
  std::optional<int64_t> workers;        // how many share its records
  std::optional<WallMillis> since_ms;    // in this state since then
  std::optional<int64_t> lag;            // records, of all inputs
  std::optional<int64_t> lag_ms;         // the longest of all inputs
  std::optional<JobWait> wait;
  std::vector<JobStepView> plan;  // empty: the script has an error
  std::string way_forward;        // after a failure: a sentence with the commands that get past it
  std::vector<JobWarning> warnings;
  JobTrendsView trends;
  std::optional<std::string> owner{};  // "User:alice"; none: the cluster
  /// All that its script reads and writes, also before it has started. Both are empty if they are not known.
  std::vector<std::string> input_topics{}, output_topics{};
  std::vector<std::string> left_out_topics{};  // the outputs that get its unreadable and late records
  std::vector<JobResultView> results{};
  std::optional<JobHandoverView> handover{};
  std::optional<JobFilesView> files{};
  bool held = false;  // it is paused for a handover; only for the diagnosis
  JobRemedy remedy = JobRemedy::none;
  // These two are only for the diagnosis.
  std::optional<WallMillis> due_ms{};  // the watermark at which it next gives rows
  JobProgressView progress{};

  JobScope scope() const { return {owner, input_topics, output_topics}; }
  template <class V>
  void fields(V& v) const {
    v.field("name", name).field("state", state).field("error", error).field("sql", sql);
    v.field("output_topic", output_topic).field("inputs", inputs).field("watermark_ms", watermark_ms);
    v.field("created_ms", created_ms).field("started_ms", started_ms).field("rows_in", rows_in);
    v.field("rows_out", rows_out).field("rows_in_rate", rows_in_rate).field("rows_out_rate", rows_out_rate);
    v.field("late_rows", late_rows).field("dropped_rows", dropped_rows).field("refused_rows", refused_rows);
    v.field("lookup_keys", lookup_keys).field("lookup_cache_hits", lookup_cache_hits);
    v.field("lookup_misses", lookup_misses).field("lookup_wait_ms", lookup_wait_ms);
    v.field("state_bytes", state_bytes);
    v.field("state_keys", state_keys).field("checkpoints", checkpoints);
    v.field("last_checkpoint_ms", last_checkpoint_ms).field("checkpoint_duration_ms", checkpoint_duration_ms);
    v.field("emit_p50_ms", emit_p50_ms).field("emit_p99_ms", emit_p99_ms).field("guarantee", guarantee);
    v.field("node", node).field("workers", workers).field("since_ms", since_ms).field("lag", lag);
    v.field("lag_ms", lag_ms).field("waiting_for", text_of(wait)).field("plan", plan).field("way_forward", way_forward);
    v.field("warnings", texts_of(warnings)).field("trends", trends).field("owner", owner);
    v.field("input_topics", input_topics).field("output_topics", output_topics);
    v.field("left_out_topics", left_out_topics).field("results", results);
    v.field("handover", handover).field("files", files);
    v.field("wait", wait).field("warning_details", warnings).field("remedy", name_of(remedy));
  }
};

struct JobsView {
  WallMillis time_ms = 0;
  std::vector<JobView> jobs;
  bool current = true;  // false: this node has not read the latest state of the jobs
};

}  // namespace weir::service
