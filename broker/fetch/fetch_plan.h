#pragma once
#include <array>
#include <optional>
#include <string>

#include <boost/intrusive/set.hpp>

#include "base/cluster/flow_limits.h"
#include "base/util/types.h"

namespace weir::broker {

/// Decides which partitions of a fetch session are read, how much of each, and when the response leaves. The same rules
/// serve followers and consumers. Pure: FetchOp does the reads, and tells it what came of them.
///
/// - A partition is owed until its reader has all that it may see. It keeps its place in the queue until it gets
///   records, and then goes to the back.
/// - The first partition that is owed in a queue gets its first batch whole, whatever the limits (KIP-74). All others
///   get what fits. Once a batch does not fit into the rest of the response, nothing behind it is read.
/// - Reads of the disk run side by side, up to kReadingBytesMax. They belong to the session, so a response need not
///   wait for them. While it does wait, records in memory do not take the room of those before them.
/// - A response that leaves records behind does not wait for min_bytes.
/// - A follower's partitions that have little to copy go first and whole, up to half of a response.
/// - A follower's backlog has a queue of its own. It gets what the partitions in sync leave, and at least one batch
///   once it has waited for kBacklogEvery responses.
///
/// A look goes through the queues once, and ends with a response or a wait. A fetch that waits begins another look.
class FetchPlan {
  using Hook = boost::intrusive::set_member_hook<boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

 public:
  static constexpr size_t kReadingBytesMax = 4 << 20;  // for each queue
  static constexpr int kBacklogEvery = 4;

  /// Records that producers or the reader wait for, few or more, and committed ones that a follower has yet to copy.
  enum class Kind : uint8_t { light, current, backlog };

  /// The plan's part of a partition. It may be destroyed between looks.
  class Entry {
    friend FetchPlan;
    Hook hook_;
    uint64_t turn_ = 0;       // its place in its queue
    uint64_t served_in_ = 0;  // the last look that took records of it
    Kind kind_ = Kind::current;
    bool visited_ = false;   // since it got its turn
    bool owed_ = false;      // its last visit found records for the reader
    bool deferred_ = false;  // its last visit found too many reads under way
    bool reading_ = false;
  };

  struct Limits {
    size_t bytes = 0;                 // 0: only the first batch
    size_t backlog_bytes = SIZE_MAX;  // the backlog's part of them; 0: none at all
    size_t min_bytes = 1;
    bool names_all = false;    // every partition is visited, also when the response is full
    bool may_be_empty = true;  // although reads are under way; a consumer would take that for the end of the log
    MonoTime wait_until{0};    // for min_bytes
    MonoTime read_until{0};    // for reads that are under way
  };
  /// A partition that has records for the reader.
  struct Offer {
    Kind kind = Kind::current;
    size_t max_bytes = 0;     // its own limit
    size_t stored_bytes = 0;  // how much a read of the disk can bring; 0: the records are at hand
    bool was_read = false;    // they are at hand, because its read has just ended
    bool held_back = false;   // by a quota, a throttle or the store
    bool alone = false;       // its read must not overlap others, because a throttle may refuse their records
  };
  struct Grant {
    size_t max_bytes = 0;
    bool whole_first = false;  // the first batch may exceed max_bytes
  };
  /// What a read that is under way has reserved.
  struct Reservation {
    Kind kind = Kind::current;
    size_t bytes = 0;
  };
  struct Taken {
    size_t bytes = 0;
    bool more = false;  // there are records behind these
    bool from_disk = false;
  };
  enum class Verdict : uint8_t { respond, read_on, wait };

  /// From now on, a partition that has changed is first visited as a light one.
  void serve_follower() { first_kind_ = Kind::light; }
  /// The partition may have changed.
  void touch(Entry& entry);
  /// The reader has named the partition, so it may no longer be a part of its backlog.
  void named(Entry& entry);

  void begin_look(const Limits& limits);
  /// Ends the time for waiting. With `reading`, also the time for all reads but the first.
  void hurry(bool reading);
  /// The partition to visit next; null if there is none for now. A visit may repeat within a look.
  Entry* next(MonoTime now);
  /// Whether the visited partition may offer its records as light ones.
  bool may_be_light(const Entry& entry) const;
  /// The visited partition has records. Without a grant, it stays owed. A grant is followed by took() or began_read().
  std::optional<Grant> offer(Entry& entry, const Offer& offer);
  void took(Entry& entry, const Offer& offer, const Grant& grant, const Taken& taken);
  Reservation began_read(Entry& entry, const Offer& offer, const Grant& grant);
  /// `entry` is visited again; null if it was destroyed.
  void read_ended(Entry* entry, const Reservation& reservation);
  /// Bytes of the response that are not records.
  void add_bytes(size_t bytes) { of(Kind::current).taken += bytes; }
  /// The reader knows all about the visited partition. Unless it is owed, it leaves the queue.
  void settle(Entry& entry);

  /// Call it when next() has returned null. `urgent`: the response has something that must not wait for more records.
  Verdict verdict(MonoTime now, bool urgent) const;
  /// When the verdict may change by itself.
  MonoTime wake_at(MonoTime now) const;
  /// The response names the partition. With `repeats`, so will the next one.
  void sent(Entry& entry, bool repeats);
  /// Ends the look with a response.
  void responded();

  size_t bytes() const { return queues_[0].taken + queues_[1].taken + queues_[2].taken; }
  bool is_full() const { return bytes() > 0 && bytes() >= limits_.bytes; }
  /// Empty if all invariants hold, otherwise what is broken.
  std::string check_invariants() const;

 private:
  struct TurnOf {
    using type = uint64_t;
    uint64_t operator()(const Entry& entry) const { return entry.turn_; }
  };
  struct Queue {
    boost::intrusive::set<Entry, boost::intrusive::member_hook<Entry, Hook, &Entry::hook_>,
                          boost::intrusive::key_of_value<TurnOf>, boost::intrusive::constant_time_size<false>>
        entries;
    size_t reading = 0;  // reserved by the reads that are under way

    // These belong to the look.
    uint64_t visited = 0;         // the turn up to which entries were visited
    uint64_t revisited = 0;       // likewise, for the deferred ones
    size_t deferred = 0;          // how many there are
    const Entry* head = nullptr;  // the first one that is owed
    size_t taken = 0;
    bool blocked = false;  // no further read begins before one has ended
    bool closed = false;   // the response has no room for more
  };

  Queue& of(Kind kind) { return queues_[static_cast<size_t>(kind)]; }
  const Queue& of(Kind kind) const { return queues_[static_cast<size_t>(kind)]; }
  void enqueue(Entry& entry, Kind kind);
  /// The entries behind that turn are visited again, and the first of them that is owed becomes the head.
  static void restart(Queue& queue, uint64_t behind_turn);
  Entry* next_of(Kind kind);
  Entry* visit(Entry& entry);
  size_t room(Kind kind) const;
  /// Whether the grant goes together with the reads that are under way.
  bool may_begin(const Offer& offer, const Grant& grant) const;
  /// Whether partitions in sync wait for room, or for the disk.
  bool is_crowded() const;

  std::array<Queue, 3> queues_;
  Kind first_kind_ = Kind::current;
  uint64_t turns_ = 0, looks_ = 0;
  int backlog_passed_ = 0;  // by so many responses in a row

  // These belong to the look.
  Limits limits_;
  Entry* arrived_ = nullptr;  // its read has just ended
  bool is_lagging_ = false;   // the response has records from the disk, or leaves some behind
  bool single_reads_ = false;
};

}  // namespace weir::broker
