#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/text/time_zone.h"
#include "processor/aggregates/call.h"
#include "processor/expr/expr.h"
#include "processor/table/table.h"

/// A compiled script: the output of sql/ and the input of ops/ and job/. Immutable.
namespace weir::processor {

enum class Dialect : uint8_t;  // sql/dialect.h

enum class WindowKind { tumble, hop, cumulate, session, rows, given, none };

/// Whether the time of a row alone decides which windows it is in.
inline bool is_aligned(WindowKind kind) {
  return kind == WindowKind::tumble || kind == WindowKind::hop || kind == WindowKind::cumulate;
}

/// Windows aligned to the epoch plus `offset_ms`. Rows are kept in slices of slice_ms; a window is a run of slices. For
/// a session, size_ms is the gap. `rows` stands for windows of a number of rows, `given` for rows that carry the window
/// they belong to, `none` for groups that never close.
struct WindowSpec {
  WindowKind kind = WindowKind::tumble;
  int64_t size_ms = 0;
  int64_t slice_ms = 0;  // tumble: the size; hop: the slide; cumulate: the step
  int64_t offset_ms = 0;
  int64_t size_rows = 0, slide_rows = 0;  // only for WindowKind::rows
};

/// A step of the plan, which turns the rows of its inputs into other rows.
struct ScanNode {  // gives the columns of the input's table
  int input = 0;
};
struct CalcNode {
  ExprPtr where;                 // none: every row passes
  std::vector<ExprPtr> columns;  // none: those of the input; a null one is read by nobody
};
/// Adds the job's clock as the last column: the time of windows over processing time. This node and all behind it live
/// by the clock, not by the event time.
struct ClockNode {};
/// Follows a scan, and gives its rows in step with the watermark: for windows over rows that change.
struct HoldNode {};
/// Turns records that replace each other into changes: gives the last row of each key, and takes back the one before.
struct LatestNode {
  std::vector<int> key;         // columns; none: change events take rows back by their values (ops/known_rows.h)
  std::vector<int> metadata{};  // the columns that tell of the record, not of the row
  /// Set by plan_changes(). The form of the state does not depend on it.
  struct Memory {
    bool keeps_rows = true;
    bool expires = true;            // 'table.exec.state.ttl' holds; never without a key
    bool passes_unseen = false;     // see ops/unseen_row.h
    bool events_repeat = false;     // the deletion of an unseen row may be a duplicate
    bool replaces_unseen = false;   // a new row may replace an unseen one that has passed a filter
    bool completes_rows = false;    // see ops/unavailable_values.h
    bool zeros_are_untold = false;  // a deletion with nothing but zeros and NULLs tells only the key
  };
  Memory memory{};
};
/// Two columns of a row that carries its window.
struct WindowColumns {
  int start = 0, end = 0;
};
/// A window function without GROUP BY. Gives the columns of the input, window_start, window_end and window_time. A row
/// appears once for each of its windows.
struct WindowAssignNode {
  ExprPtr time;
  std::string time_name;
  WindowSpec window;
};
/// CROSS JOIN UNNEST or, if `outer`, LEFT JOIN UNNEST. Gives the columns of the input, then the key if the collection
/// is a MAP, the element, and its position.
struct UnnestNode {
  ExprPtr collection;
  bool outer = false;  // a row without elements appears once
};
/// GROUP BY over windows. Gives window_start, window_end, window_time, the keys and the aggregates.
struct WindowAggregateNode {
  WindowColumns given;    // only for WindowKind::given
  ExprPtr time;           // null for WindowKind::given and none
  std::string time_name;  // as the query calls it
  WindowSpec window;
  ExprPtr row_number;                 // only for WindowKind::rows: in its partition, in the order of the event time
  std::vector<ExprPtr> partition_by;  // each value has its own windows; only for WindowKind::session and rows
  std::vector<ExprPtr> keys;
  std::vector<AggregateCall> aggregates;
  bool over_changes = false;  // the input takes rows back; the last aggregate is COUNT(*)
  bool early = false;         // also gives the present results of open windows, every early_fire_ms
  /// A row whose windows have closed no longer ago than this counts in the oldest open ones. 0: no row does.
  int64_t late_max_ms = 0;
};
enum class RankKind { row_number, rank, dense_rank };
/// ROW_NUMBER() within a window, or another rank. Gives the columns of the input and the number, and only rows up to
/// `limit`.
struct WindowRankNode {
  RankKind kind = RankKind::row_number;
  bool windowed = true;       // false: over all rows, so that the result changes with every record
  bool over_changes = false;  // the input takes rows back
  bool newest_first = false;  // among equal rows
  bool refuses_more = false;  // a row beyond the limit is an error, as in a subquery that is a value
  WindowColumns window;
  std::vector<ExprPtr> partition_by;
  struct SortKey {
    ExprPtr expr;
    bool descending = false, nulls_first = true;
  };
  std::vector<SortKey> order_by;
  int64_t limit = INT64_MAX;
};
/// Aggregates with OVER. Gives the columns of the input and the aggregates.
struct OverNode {
  ExprPtr time;
  std::vector<ExprPtr> partition_by;
  bool rows = false;       // ROWS, not RANGE
  int64_t preceding = -1;  // rows, or milliseconds; -1: UNBOUNDED
  std::vector<AggregateCall> aggregates;
  // ORDER BY, which has no aggregates: `partition_by` with the direction of each value. Empty: all are ascending.
  std::vector<WindowRankNode::SortKey> then_by{};
};
/// MATCH_RECOGNIZE: finds runs of consecutive rows in each partition, and gives the terms of each as a row.
struct MatchNode {
  static constexpr int kAllSteps = -1;
  /// A variable of the pattern, which takes `min` to `max` rows.
  struct Step {
    std::string name;
    int64_t min = 1, max = 1;
    bool greedy = false;  // the next step takes no first row that meets this one's condition
    ExprPtr condition{};  // over the terms; none: every row meets it
  };
  /// What conditions and measures know about the rows that a step has taken.
  struct Term {
    enum class Kind : uint8_t { first, last, aggregate, time /* when the match is found */ };
    Kind kind = Kind::last;
    int step = kAllSteps;
    int64_t offset = 0;         // first, last: rows from that end
    int value = 0;              // first, last: in `values`
    AggregateCall aggregate{};  // its argument is over `values`
  };
  /// Where the next match may begin.
  enum class Skip : uint8_t { past_last_row, to_next_row, to_first, to_last };

  ExprPtr time;
  std::vector<ExprPtr> partition_by;
  std::vector<WindowRankNode::SortKey> order_by;  // among rows of one time
  std::vector<ExprPtr> values;                    // what is kept of each row
  std::vector<Step> steps;
  std::vector<Term> terms;
  int64_t within_ms = 0;  // 0: no limit
  Skip skip = Skip::to_next_row;
  int skip_step = 0;  // of to_first and to_last
};
/// `semi` gives each row on the left that has a match, `anti` each that has none; the columns on the right are NULL.
enum class JoinKind { inner, left, right, full, semi, anti };
/// Whether the join gives rows of the input `port` that have no match.
inline bool is_outer(JoinKind kind, int port) {
  if (kind == JoinKind::anti) return port == 0;
  return kind == JoinKind::full || kind == (port == 0 ? JoinKind::left : JoinKind::right);
}
/// Whether the join gives a row for each match.
inline bool gives_pairs(JoinKind kind) { return kind != JoinKind::semi && kind != JoinKind::anti; }
/// Joins rows that belong to the same window and have equal keys. Gives the columns of both inputs.
struct WindowJoinNode {
  JoinKind kind = JoinKind::inner;
  size_t left_columns = 0;
  WindowColumns window[2];
  std::vector<ExprPtr> keys[2];
};
/// Joins rows with equal keys whose event times are close: left time - right time lies in [lower_ms, upper_ms]. Gives
/// the columns of both inputs.
struct IntervalJoinNode {
  JoinKind kind = JoinKind::inner;
  size_t left_columns = 0;
  std::vector<ExprPtr> keys[2];
  ExprPtr time[2];
  int64_t lower_ms = 0, upper_ms = 0;
  bool takes_late = true;  // false: drops rows at or behind the watermark, as jobs of release 0.1.1 do
};
/// Joins each row of the left input with the version of the right one's row that was valid at its time: the last row
/// with the key whose time is not later. Gives the columns of both inputs.
struct TemporalJoinNode {
  JoinKind kind = JoinKind::inner;  // or left
  size_t left_columns = 0;
  std::vector<ExprPtr> keys[2];
  ExprPtr time[2];
};
/// Joins all rows with equal keys, whenever they come. Gives the columns of both inputs, and changes. Without keys, all
/// rows meet.
struct TableJoinNode {
  JoinKind kind = JoinKind::inner;
  size_t left_columns = 0;
  std::vector<ExprPtr> keys[2];
  ExprPtr condition{};       // that a match fulfils, too, over the columns of both inputs; none for an inner join
  bool nulls_equal = false;  // NULL equals NULL
};
/// The error of a step that refuses more rows.
inline constexpr const char*
    kSeveralRows = "a subquery that is a value has several rows; aggregate them, as with MAX, or add LIMIT 1";
/// The first rows of each partition, none of which is ever taken back. Gives the columns of the input.
struct FirstRowsNode {
  std::vector<ExprPtr> partition_by;
  ExprPtr time;  // by event time, and only the first; null: as they come
  int64_t skipped = 0, count = 1;
  bool refuses_more = false;  // a further row is an error, as in a subquery that is a value
};
/// How a step treats the values that do not follow from the logs (job/format.md). Set by plan_journal().
struct ValueMemory {
  bool notes = false;        // in the journal
  bool by_contents = false;  // the order of its rows is not fixed
  bool keeps = false;        // until their rows are taken back
};
/// Gives the columns of the input, and those of a stamp (functions/stamped.h).
struct StampNode {
  ValueMemory memory{};
};
/// Joins each row with those that a database has for its key at the moment. Gives the columns of the input, the values
/// of the table, and whether there was a match.
struct LookupNode {
  std::shared_ptr<const Table> table;
  bool outer = false;  // a row without a match appears once
  size_t left_columns = 0;
  std::vector<ExprPtr> keys{};
  std::vector<size_t> key_columns{};        // of the table, with the types of the keys
  ExprPtr condition{};                      // that a match fulfils, too, over the columns that it gives
  int64_t retries = 0, retry_delay_ms = 0;  // for keys without rows
  ValueMemory memory{};
};
struct UnionNode {};  // UNION ALL: all inputs have the same columns
struct SinkNode {     // one column for each of the output's table
  int output = 0;
  bool merges = false;  // several changing rows may have one key of the table: the last of those that are left counts
  bool conflicts_fail = false;  // with `merges`: two rows with one key are an error
  bool keeps_equal = false;     // with `merges`: equal rows are rows of their own, told apart by a number in the key
  bool unordered = false;       // the order of the rows depends on how records arrived
  bool by_primary_key = false;  // change events: it is the key for `merges`, and chooses the partition
};
inline constexpr int kWindowStartColumn = 0, kWindowEndColumn = 1, kWindowTimeColumn = 2, kFirstKeyColumn = 3;

struct PlanNode {
  std::vector<int> inputs;  // smaller than the node's own index
  std::variant<ScanNode, CalcNode, ClockNode, LatestNode, WindowAssignNode, UnnestNode, WindowAggregateNode,
               WindowRankNode, OverNode, WindowJoinNode, IntervalJoinNode, TemporalJoinNode, TableJoinNode,
               FirstRowsNode, UnionNode, SinkNode, MatchNode, HoldNode, StampNode, LookupNode>
      step;
  std::vector<Type> types;     // of the columns that it gives
  std::vector<bool> needed{};  // by column: whether anything reads it; set by prune()
  bool takes_back = false;     // somebody needs to know the row that a changed one replaces; set by prune()

  template <class Step>
  const Step* as() const {
    return std::get_if<Step>(&step);
  }
};

/// One INSERT, or a topic for records that the job cannot use.
struct OutputPlan {
  Table table;            // without computed columns
  bool updating = false;  // a row replaces the one before it with the same key
  int node = 0;           // -1: takes records as they are, see InputPlan

  bool is_insert() const { return node >= 0; }
};

struct InputPlan {
  Table table;
  std::vector<int> columns;  // the fields that the job reads, by index in the table
  // Outputs of the job that take records which cannot be read, and those that are too late; empty: none.
  std::string unreadable_topic{}, late_topic{};
};

/// What a script asks for: a job, the plan of one (EXPLAIN), or rows (a SELECT by itself).
enum class ScriptPurpose : uint8_t { job, plan, rows };

/// A compiled script.
struct CompiledJob {
  std::string sql;
  ScriptPurpose purpose = ScriptPurpose::job;
  std::string name;                             // SET 'pipeline.name', otherwise the names of the sinks
  std::map<std::string, std::string> settings;  // SET
  std::vector<InputPlan> inputs;
  std::vector<PlanNode> nodes;  // each after its inputs
  std::vector<OutputPlan> outputs;
  std::shared_ptr<const TimeZone> zone;  // SET 'table.local-time-zone'; null: UTC
  int64_t checkpoint_interval_ms = 0;    // SET 'execution.checkpointing.interval'; 0: the default
  int64_t state_bytes_max = 0;           // SET 'weir.job.state.bytes.max'; 0: the default
  int64_t early_fire_ms = 0;             // SET 'table.exec.emit.early-fire.delay'; 0: no early rows
  std::optional<int64_t> rows_max{};     // LIMIT of a SELECT by itself, after which it ends
  int64_t state_ttl_ms = 0;              // SET 'table.exec.state.ttl'; 0: the state is kept for ever
  Dialect dialect{};                     // in which the script was compiled
  bool released = false;                 // it is the first one, in which some operators and sinks differ, too
  std::vector<std::string> warnings{};   // for the job's user, as sentences

  /// True if every source ends, so that the job finishes.
  bool bounded() const {
    for (const InputPlan& i : inputs)
      if (i.table.source.bounded == BoundedMode::unbounded) return false;
    return true;
  }
};

}  // namespace weir::processor
