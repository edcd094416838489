#pragma once
#include <new>
#include <string_view>
#include <vector>

#include "processor/keys/block_pool.h"
#include "processor/ops/aggregates.h"
#include "processor/ops/grouped_input.h"
#include "processor/ops/operator.h"
#include "processor/ops/result_rows.h"
#include "processor/ops/windows/session_store.h"
#include "processor/ops/windows/wake_queue.h"

namespace weir::processor {

/// GROUP BY over SESSION windows. A row spans [time, time + gap) and joins every open session of its PARTITION BY key
/// that it overlaps or touches; a session is open until the watermark reaches its last millisecond. A row is late if it
/// joins no session and its own span is already closed.
///
/// This depends on when a row arrives, so each input partition forms sessions of its own, under its own watermark. When
/// the input's watermark closes them, overlapping sessions are merged if the later one reached the earlier before its
/// partition's watermark had closed that one. With a single partition this never happens, and the sessions are Flink's;
/// with several they depend only on the logs, not on how the partitions interleave.
class SessionAggregate : public Operator {
 public:
  SessionAggregate(const WindowAggregateNode& node, int64_t state_bytes_max);
  ~SessionAggregate() override;

  void prepare(int /*port*/, const RowBatch& rows, EvalContext& context) override { input_.take(rows, context); }
  void batch(int port, const RowBatch& rows) override;
  int64_t due() const override { return schedule_.empty() ? kEndOfInput : schedule_.next() - 1; }
  void watermark(int64_t w, EvalContext& context) override;
  void rewind() override { progress_.fired = kNoWatermark; }
  Aggregates* aggregates() override { return &aggregates_; }
  void checkpoint(StateWriter& out) const override;
  bool restore(StateReader& in) override;
  int64_t fired() const override { return progress_.fired; }
  int64_t oldest_session() const override;
  OperatorStats stats() const override { return {progress_.late_rows, progress_.refused_rows, groups_, state_bytes()}; }

 private:
  using Slot = SessionKeys::Slot;
  /// A session that is over, with its span after merging. Its words and the name of its key are in `over_`.
  struct Due {
    int64_t end, start;
    size_t at;
    size_t name_size;
  };
  struct Part {
    Session* session;
    Part* next;
  };
  /// Sessions that are one.
  struct Cluster {
    int64_t start, end;
    Part* parts;
  };

  void take_row(const RowBatch& rows, size_t row);
  Session* join(SessionKey& key, const RowBatch& rows, int64_t time, int64_t w);
  Session& unite(SessionKey& key, Session& into, const RowBatch& rows, int64_t time, int64_t w);
  uint64_t* group_in(Session& session, size_t row);
  void apply_rows();
  void absorb(uint64_t* into, uint64_t* from);
  void wake(const WakeQueue<uint32_t>::Entry& entry, int64_t w);
  void expect(Slot& slot, int64_t due);
  static int64_t earliest_end(const Slot& slot, const Session& changed, bool is_new);
  int64_t collect_due(SessionKey& key, int64_t w);
  int64_t collect_clusters(SessionKey& key, int64_t w);
  void merge_run();
  void finish(const SessionKey& key, int64_t start, int64_t end);
  void sort_due();
  void emit_due(EvalContext& context);
  uint64_t* words_of(const Due& due) { return &over_[due.at]; }
  std::string_view name_of(const Due& due) const {
    return {reinterpret_cast<const char*>(&over_[due.at] + session_words_), due.name_size};
  }

  // What the operator is made of, in blocks of `pool_`.
  Slot& add_key(std::string_view name, uint32_t hash);
  void move_key(Slot& slot, size_t capacity);
  void remove_key(SessionKey* key);
  Session& add_session(Slot& slot);
  void remove_session(const SessionKey& key, Session& session);
  void release(std::string_view name, uint64_t* words);
  SessionGroup* add_group(Session& session, std::string_view key);
  void remove_group(SessionGroup* group);
  void add_reach(Session& session, int64_t start, int64_t watermark);
  void clear_reach(Session& session);

  static SessionGroups& groups(uint64_t* words) { return *std::launder(reinterpret_cast<SessionGroups*>(words)); }
  /// Calls `f` with the key and the state of each group of a session.
  template <class F>
  void each_group(std::string_view name, uint64_t* words, F&& f) const {
    if (one_group_) return f(name, words);
    for (SessionGroup* g = groups(words).first(); g; g = g->next) f(g->key(), g->state());
  }
  int64_t session_cost(std::string_view key) const { return 160 + static_cast<int64_t>(key.size()); }
  int64_t group_cost(std::string_view key) const;
  int64_t state_bytes() const { return table_bytes_ + aggregates_.external_bytes(); }

  int64_t gap_ms_;
  int64_t state_bytes_max_;
  bool keys_apart_;  // rows of different PARTITION BY keys never have the same GROUP BY key
  bool one_group_;   // GROUP BY has the keys of PARTITION BY, so each session has one group, whose state is its own
  Aggregates aggregates_;
  size_t session_words_;
  GroupedInput input_;
  ResultRows results_;

  BlockPool pool_;
  SessionKeys keys_;
  WakeQueue<uint32_t> schedule_;  // hashes of keys; an entry counts if a slot is expected at its time
  EventTimeProgress progress_;
  int64_t groups_ = 0, table_bytes_ = 0;

  uint32_t batch_ = 0;             // counts them; may wrap around
  std::vector<uint64_t*> states_;  // of the batch's rows that are not aggregated yet; empty between batches
  std::vector<WakeQueue<uint32_t>::Entry> awake_;
  std::vector<Due> due_, sorted_;
  std::vector<uint64_t> over_;
  size_t over_used_ = 0;
  std::vector<ResultRows::WindowGroup> rows_;
  std::vector<Part> seen_;  // of the key in collect_due()
  std::vector<Session*> parts_;
  std::vector<Cluster> run_;
};

}  // namespace weir::processor
