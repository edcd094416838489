#pragma once
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/config/config.h"
#include "base/objects/remote_store.h"
#include "base/util/memory_budget.h"
#include "broker/context/services.h"
#include "broker/setup/log_dir.h"
#include "broker/setup/storage_watch.h"
#include "log/log_set.h"
#include "replication/tier/tier_limits.h"

namespace weir::broker {

struct NodeOptions {
  config::BrokerConfig config;
  std::string cluster_id;
  std::string log_dir;  // empty: memory only
  Uuid directory_id;
  std::vector<replication::Voter> voters;  // the initial ones; empty: this node alone, unless they are dynamic
  std::optional<MetaProperties> meta;      // of `log_dir`; if it is set, the node keeps its level up to date
  /// The voters can be changed (KIP-853). Without initial ones, the node joins through its bootstrap servers.
  bool dynamic_voters = false;
  int32_t quorum_fetch_bytes = 0;  // how much of the quorum's log a follower fetches at a time;
                                   // 0: the quorum's default
  uint64_t journal_bytes = 0;      // initial size of a new commit journal, which grows up to weir.journal.bytes;
                                   // 0: the log's default
  uint64_t large_batch_bytes = 0;  // from which records are checked in the pool and written through; 0: the defaults
  uint64_t reserve_bytes = 0;      // see LogSetOptions
  Duration shortage_every{0};      // likewise
  size_t logs_at_once = 0;         // likewise; 0: the default
  size_t descriptors_max = 0;      // of the process; 0: unknown
  std::shared_ptr<objects::RemoteStore> store;  // the one that weir.remote.storage names; null if it is not set
  replication::TierLimits tier_limits;
  /// One for each network thread. They outlive the node, and run only while it lasts.
  std::vector<io::Runtime*> network_runtimes;
  /// Called whenever another process holds the lock of the log directory: true tries again, false (or null) fails.
  std::function<bool()> retry_locked;
  std::function<void(const Error&)> on_storage_failed;  // the log directory has failed for good; may be null
  /// This node cannot take part in its cluster, and has logged why (QuorumDriverOptions); may be null.
  std::function<void(const Error&)> on_foreign_metadata;
  bool is_local = false;                    // see is_local_cluster()
  bool readmit_voter = false;               // `weir quorum admit`
  uint64_t machine_memory_bytes = 0;        // the default of weir.memory.bytes; 0: unknown
  std::function<int64_t()> resident_bytes;  // what the process holds, on any thread; null: it is not known
  std::function<void()> give_back_memory;   // returns freed memory to the system; called after much was freed
  std::function<std::string()> host_name;   // this machine's name for others; used where no host is configured
};

/// A complete node on top of a runtime: logs, quorum, replicas, coordinators, listeners. The simulator runs the same
/// code. Lives on one shard's thread.
class Node {
 public:
  /// Opens the logs, including recovery, and the listeners. Blocks until done. Errors: those of LogSet::open and of
  /// listen, with what to do in `detail`.
  static Result<std::unique_ptr<Node>> open(io::Runtime& runtime, NodeOptions options);
  virtual ~Node() = default;

  /// Joins the cluster. `ready` is called once, when this node serves clients or, without the broker role, has caught
  /// up with the quorum.
  virtual Status start(std::function<void()> ready) = 0;
  /// Hands leadership over, closes the connections and the logs. `done` is called once.
  virtual void stop(std::function<void(Status)> done) = 0;

  /// Sets the limits of the node's parts for a process that holds this much. Until then they are those of an empty one.
  /// See MemoryBudget::limits().
  virtual void follow_memory(int64_t resident_bytes, int64_t offered_bytes) = 0;
  /// What the parts hold that the event loop counts: requests, responses and the tail cache.
  virtual PartBytes memory_used() const = 0;

  virtual Services& services() = 0;
  virtual const log::RecoveryReport& recovery() const = 0;
  /// Name and address of each listener, with actual ports; the controller's come last.
  virtual std::vector<replication::ListenerImage> listeners() const = 0;
  virtual bool ready() const = 0;
  /// Why this node leaves leadership to others where it can; none: it takes part normally.
  virtual StorageProblem storage_problem() const = 0;
  virtual size_t connection_count() const = 0;
  virtual uint64_t requests() const = 0;
};

}  // namespace weir::broker
