#pragma once
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_set>

#include "base/util/lifetime.h"
#include "broker/local/local_node.h"

namespace weir::broker {

/// A topic of one partition to which every node appends and which every node reads: the events, or the audit log.
///
/// A node keeps an entry until it has read its key from the topic, so the entry outlasts a time in which nothing can be
/// written and, if other nodes have noted it too, the death of its writer. Only the first record with a key counts, so
/// writing again does no harm. Lives on the event loop.
class Chronicle {
 public:
  /// This many entries can wait for the topic; further ones displace the oldest.
  static constexpr size_t kPendingMax = 2000;
  static constexpr Duration kSyncTimeout = std::chrono::seconds(2);

  struct Entry {
    std::string key, value;
    WallMillis time_ms = 0;
    /// Other nodes note it, too, and so may this one after a restart. The topic's leader gets the time to write it.
    bool shared = false;
  };
  class Reader {
   public:
    virtual ~Reader() = default;
    /// Clients may write to the topic, so `value` can be anything.
    virtual void take(Offset offset, std::string_view value) = 0;
    /// The records before `first` no longer count.
    virtual void forget(Offset first) = 0;
  };

  /// The last `records_kept` records count. Without `stored`, there is no topic: for a node that keeps nothing.
  Chronicle(LocalNode& node, std::string topic, Offset records_kept, bool stored, Reader& reader);

  /// How many records must count for a reader that shows `shown`. Where there are users, it chooses among many more, so
  /// that one user's flood does not displace the rest.
  static Offset window_for(LocalNode& node, Offset shown);

  void start();
  void stop();
  /// May be called before start().
  void note(Entry entry);
  /// Calls `done(true)` when all that was noted is committed and all that was committed is read. Calls `done(false)`
  /// after kSyncTimeout, or at once while the topic is known to be out of reach.
  void sync(std::function<void(bool)> done);

  /// Calls `take` with the value of each entry that has not been read from the topic yet.
  void each_pending(const std::function<void(std::string_view)>& take) const;
  /// Grows whenever the pending entries or the reader's records change.
  uint64_t version() const { return version_; }

 private:
  struct Pending {
    Entry entry;
    size_t hash = 0;
    MonoTime noted_at;
    uint64_t round = 0;  // the first one that may write it
    Offset committed_below = INT64_MAX;
  };
  struct Known {
    Offset offset = 0;
    WallMillis written_ms = 0;
    size_t hash = 0;
  };
  struct Waiter {
    uint64_t round = 0;
    MonoTime deadline;
    std::function<void(bool)> done;
  };

  void tick();
  void follow_leader();
  void start_over();
  bool is_due(const Pending& pending) const;
  bool needs_round() const;
  /// A round reads to the end of the topic, and then writes what is still missing.
  void begin_round();
  void read_to(Offset end);
  void write();
  void end_round(bool succeeded);
  void take(std::string_view key, std::string_view value, Offset offset, WallMillis written_ms);
  void forget(Offset first);
  void drop_written();
  void release(const std::function<bool(const Waiter&)>& is_over, bool succeeded);

  LocalNode& node_;
  const TopicPartition tp_;
  const Offset records_kept_;
  const bool stored_;
  Reader& reader_;
  const WallMillis born_ms_;
  std::unique_ptr<service::Partitions> partitions_;
  Subscription metadata_;  // set from start() to stop()
  Uuid topic_id_;
  BrokerId leader_ = kNoBroker;

  std::deque<Pending> pending_;
  std::deque<Known> known_;
  std::unordered_set<size_t> hashes_;  // Holds the hash of each entry in `known_`.
  Offset first_ = 0, next_ = 0;
  uint64_t version_ = 1;

  Lifetime round_;  // ended between rounds
  uint64_t rounds_ = 0;
  std::deque<Waiter> waiters_;
  bool out_of_reach_ = false;
  MonoTime create_after_, write_after_;
  Duration write_pause_{};
  io::Timer timer_{[this] { tick(); }};
};

}  // namespace weir::broker
