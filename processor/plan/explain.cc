#include "processor/plan/explain.h"

#include <algorithm>

#include "processor/expr/text.h"
#include "processor/plan/expr_text.h"
#include "processor/plan/whole_order.h"
#include "processor/table/refused_rows.h"
#include "processor/table/values.h"

namespace weir::processor {

namespace {

constexpr const char* kOpenWindows = "the groups of open windows";

std::string join(const std::vector<std::string>& parts, const char* separator = ", ") {
  std::string out;
  for (const std::string& p : parts) out += (out.empty() ? "" : separator) + p;
  return out;
}

std::string topic_text(const Table& t) {
  if (t.outside) return "(" + t.outside->connector + ")";
  if (t.generated) return "(datagen, " + std::to_string(t.generated->rows_per_second) + " rows a second)";
  return "(topic " + t.topic + ", " + format_name(t.format) + ")";
}

std::string refusal_text(const RefusedRows& refused) {
  if (refused.end_job) return {};
  return refused.topic.empty() ? "; rows that it refuses are left out"
                               : "; rows that it refuses go to " + refused.topic;
}

void add_field_names(const std::vector<TableColumn>& fields, const std::string& before, std::vector<std::string>& out) {
  for (const TableColumn& f : fields) {
    auto n = static_cast<size_t>(f.number);
    if (out.size() <= n) out.resize(n + 1);
    out[n] = before + f.name;
    add_field_names(f.fields, out[n] + ".", out);
  }
}

/// Of all values of a record, by number.
ExprNames names_of(const Table& t) {
  ExprNames out;
  for (const TableColumn& c : t.columns) {
    out.columns.push_back(c.name);
    if (c.computed) out.computed.emplace_back(c.computed, c.name);
  }
  for (const TableColumn& c : t.columns) add_field_names(c.fields, c.name + ".", out.columns);
  return out;
}

/// The numbers of the values that a record holds: columns, and of a ROW its innermost fields.
void add_values(const TableColumn& c, int number, std::vector<int>& out) {
  if (c.fields.empty()) return out.push_back(number);
  for (const TableColumn& f : c.fields) add_values(f, f.number, out);
}

std::string window_text(const WindowSpec& w, const std::string& time) {
  std::string out;
  switch (w.kind) {
    case WindowKind::tumble:
      out = "TUMBLE(" + time + ", " + span_text(w.size_ms);
      break;
    case WindowKind::hop:
      out = "HOP(" + time + ", " + span_text(w.slice_ms) + ", " + span_text(w.size_ms);
      break;
    case WindowKind::cumulate:
      out = "CUMULATE(" + time + ", " + span_text(w.slice_ms) + ", " + span_text(w.size_ms);
      break;
    case WindowKind::session:
      out = "SESSION(" + time + ", " + span_text(w.size_ms);
      break;
    case WindowKind::rows:
      out = w.slide_rows == w.size_rows ? "TUMBLE_ROWS(" + time + ", "
                                        : "HOP_ROWS(" + time + ", " + std::to_string(w.slide_rows) + ", ";
      return out + std::to_string(w.size_rows) + " rows)";
    case WindowKind::given:
      return "the window of the rows";
    case WindowKind::none:
      return "";
  }
  if (w.offset_ms != 0) out += ", " + span_text(w.offset_ms);
  return out + ")";
}

std::string aggregate_text(const AggregateCall& a, const ExprNames& names) {
  std::string out = a.function + "(" + (a.distinct || a.each_once ? "DISTINCT " : "");
  if (a.argument)
    out += expr_text(*a.argument, names);
  else if (a.function == "COUNT")
    out += "*";
  if (a.fraction > 0) out += ", ", append_double(out, a.fraction);
  if (a.filter) return out + ") FILTER (WHERE " + expr_text(*a.filter, names) + ")";
  return out + ")";
}

std::string term_text(const MatchNode::Term& t, const MatchNode& match, ExprNames values) {
  using Kind = MatchNode::Term::Kind;
  if (t.kind == Kind::time) return "MATCH_ROWTIME()";
  if (t.step != MatchNode::kAllSteps)
    for (std::string& v : values.columns) v = match.steps[static_cast<size_t>(t.step)].name + "." + v;
  if (t.kind == Kind::aggregate) return aggregate_text(t.aggregate, values);
  const std::string& value = values.columns[static_cast<size_t>(t.value)];
  if (t.kind == Kind::last && t.offset == 0) return value;
  return (t.kind == Kind::first ? "FIRST(" : "LAST(") + value + (t.offset ? ", " + std::to_string(t.offset) : "") + ")";
}

std::string quantifier_text(const MatchNode::Step& s) {
  if (s.min == s.max) return s.min == 1 ? "" : "{" + std::to_string(s.min) + "}";
  if (s.max == 1) return "?";
  const std::string most = s.max == INT64_MAX ? "" : std::to_string(s.max);
  return (most.empty() && s.min < 2 ? (s.min ? "+" : "*") : "{" + std::to_string(s.min) + "," + most + "}") +
         (s.greedy ? "" : "?");
}

/// Turns the nodes of a plan into words, in order.
class Explainer {
 public:
  explicit Explainer(const CompiledJob& job) : job_(job) {}

  std::vector<PlanStep> run() {
    for (const PlanNode& n : job_.nodes) {
      PlanStep step;
      step.inputs = n.inputs;
      ExprNames names;
      std::visit([&](const auto& s) { names = take(s, n, step); }, n.step);
      step.columns = names.columns.size();
      names_.push_back(std::move(names));
      steps_.push_back(std::move(step));
    }
    return std::move(steps_);
  }

 private:
  const ExprNames& input(const PlanNode& n, size_t port = 0) const {
    return names_[static_cast<size_t>(n.inputs[port])];
  }
  /// The columns that anything reads.
  std::vector<std::string> texts(const std::vector<ExprPtr>& exprs, const ExprNames& names) const {
    std::vector<std::string> out;
    for (const ExprPtr& e : exprs)
      if (e) out.push_back(expr_text(*e, names));
    return out;
  }
  /// The columns of a node that adds aggregates to others.
  static void add(const std::vector<AggregateCall>& aggregates, const ExprNames& names, std::vector<std::string>& out) {
    for (const AggregateCall& a : aggregates) out.push_back(aggregate_text(a, names));
  }

  ExprNames take(const ScanNode& scan, const PlanNode&, PlanStep& out) const {
    const InputPlan& in = job_.inputs[static_cast<size_t>(scan.input)];
    ExprNames names = names_of(in.table);
    std::vector<std::string> read, skipped;
    for (int c : in.columns) read.push_back(names.columns.at(static_cast<size_t>(c)));
    std::vector<int> values;
    for (const RecordField& f : in.table.value_fields()) add_values(*f.column, f.number, values);
    for (int v : values)
      if (std::find(in.columns.begin(), in.columns.end(), v) == in.columns.end())
        skipped.push_back(names.columns.at(static_cast<size_t>(v)));
    out.title = "FROM " + in.table.name;
    if (in.table.topic == kValuesTopic) {
      out.details = "(one row, for those of the script)";
      return names;
    }
    out.details = topic_text(in.table);
    if (!read.empty()) out.details += " reads " + join(read);
    if (!skipped.empty() && !in.table.generated) out.details += ", skips " + join(skipped);
    if (in.table.source.delay_ms > 0)
      out.details += "; records are read when they are " + span_text(in.table.source.delay_ms) + " old (not in Flink)";
    if (!in.unreadable_topic.empty()) out.details += "; records that cannot be read go to " + in.unreadable_topic;
    if (!in.late_topic.empty()) out.details += "; late records go to " + in.late_topic;
    return names;
  }

  ExprNames take(const CalcNode& calc, const PlanNode& n, PlanStep& out) const {
    const ExprNames& names = input(n);
    const std::string where = calc.where ? expr_text(*calc.where, names) : "";
    if (calc.columns.empty()) {
      out.title = "WHERE";
      out.details = where;
      return names;
    }
    out.title = "SELECT";
    out.details = join(texts(calc.columns, names)) + (where.empty() ? "" : " WHERE " + where);
    ExprNames given;
    for (const ExprPtr& e : calc.columns) given.columns.push_back(e ? expr_text(*e, names) : "");
    return given;
  }

  ExprNames take(const ClockNode&, const PlanNode& n, PlanStep& out) const {
    out.title = "PROCTIME()";
    out.details = "adds the time at which a row is read";
    ExprNames given{input(n).columns};
    given.columns.push_back("PROCTIME()");
    return given;
  }

  ExprNames take(const HoldNode&, const PlanNode& n, PlanStep& out) const {
    out.title = "IN STEP";
    out.details = "with the watermark, for a window over rows that change";
    out.keeps = "the records that are ahead";
    return input(n);
  }

  ExprNames take(const StampNode& stamp, const PlanNode& n, PlanStep& out) const {
    out.title = "STAMP";
    out.details = "adds the time and a seed for random numbers";
    if (stamp.memory.keeps) out.keeps = "these for each row, for ever";
    ExprNames given = input(n);
    given.columns.insert(given.columns.end(), {"NOW()", "seed", "row number"});
    return given;
  }

  ExprNames take(const LookupNode& lookup, const PlanNode& n, PlanStep& out) const {
    ExprNames given{input(n).columns};
    for (const std::string& name : names_of(*lookup.table).columns)
      given.columns.push_back(lookup.table->name + "." + name);
    given.columns.emplace_back("found");
    std::vector<std::string> on = texts(lookup.keys, input(n));
    for (size_t k = 0; k < on.size(); ++k) on[k] += " = " + given.columns[lookup.left_columns + lookup.key_columns[k]];
    if (lookup.condition) on.push_back(expr_text(*lookup.condition, given));
    out.title = lookup.outer ? "LEFT LOOKUP JOIN" : "LOOKUP JOIN";
    out.details = join(on, " AND ") + " (" + lookup.table->outside->connector +
                  (lookup_cache_options(*lookup.table->outside) ? ", cached)" : ")");
    if (lookup.memory.keeps) out.keeps = "the matches of each row, for ever";
    return given;
  }

  ExprNames take(const LatestNode& latest, const PlanNode& n, PlanStep& out) const {
    const ExprNames& names = input(n);
    std::vector<std::string> key;
    for (int c : latest.key) key.push_back(names.columns.at(static_cast<size_t>(c)));
    out.title = key.empty() ? "PRESENT ROWS" : "LAST ROW";
    out.details = key.empty() ? "of the change events" : "of each " + join(key);
    if (latest.memory.keeps_rows) out.keeps = "these rows";
    return names;
  }

  ExprNames take(const WindowAssignNode& assign, const PlanNode& n, PlanStep& out) const {
    out.title = window_text(assign.window, assign.time_name);
    out.details = "adds window_start, window_end, window_time";
    ExprNames given{input(n).columns};
    for (const char* name : {"window_start", "window_end", "window_time"}) given.columns.push_back(name);
    return given;
  }

  ExprNames take(const UnnestNode& unnest, const PlanNode& n, PlanStep& out) const {
    const std::string collection = expr_text(*unnest.collection, input(n));
    out.title = unnest.outer ? "LEFT JOIN UNNEST" : "CROSS JOIN UNNEST";
    out.details = "of " + collection;
    ExprNames given{input(n).columns};
    for (const char* part : {"key of ", "element of ", "position in "}) given.columns.push_back(part + collection);
    return given;
  }

  ExprNames take(const WindowAggregateNode& group, const PlanNode& n, PlanStep& out) const {
    const ExprNames& names = input(n);
    std::vector<std::string> by = texts(group.keys, names), aggregates;
    add(group.aggregates, names, aggregates);
    ExprNames given{{"window_start", "window_end", "window_time"}};
    given.columns.insert(given.columns.end(), by.begin(), by.end());
    given.columns.insert(given.columns.end(), aggregates.begin(), aggregates.end());
    if (group.over_changes) aggregates.pop_back();  // it only tells when a group is empty
    if (const std::string window = window_text(group.window, group.time_name); !window.empty())
      by.insert(by.begin(), window);
    out.title = "GROUP BY";
    out.details = join(by) + (aggregates.empty() ? "" : ": " + join(aggregates));
    out.keeps = group.window.kind == WindowKind::none ? "every group, for ever" : kOpenWindows;
    return given;
  }

  ExprNames take(const WindowRankNode& rank, const PlanNode& n, PlanStep& out) const {
    const ExprNames& names = input(n);
    std::vector<std::string> order;
    for (const auto& k : rank.order_by) order.push_back(expr_text(*k.expr, names) + (k.descending ? " DESC" : ""));
    constexpr const char* kKinds[] = {"ROW_NUMBER", "RANK", "DENSE_RANK"};
    out.title = kKinds[static_cast<size_t>(rank.kind)];
    std::vector<std::string> of = texts(rank.partition_by, names);
    if (rank.windowed) of.insert(of.begin(), "window");
    if (!of.empty()) out.details = "of each " + join(of, " and ") + ", ";
    out.details += "ORDER BY " + join(order);
    if (rank.limit < kAllRanks) out.details += ", the first " + std::to_string(rank.limit);
    out.keeps = rank.limit == INT64_MAX ? "the rows of open windows" : "the first rows of open windows";
    if (!rank.windowed) out.keeps = rank.over_changes || rank.limit == kAllRanks ? "all rows" : "the first rows";
    ExprNames given{names.columns};
    given.columns.push_back(out.title + "()");
    return given;
  }

  ExprNames take(const OverNode& over, const PlanNode& n, PlanStep& out) const {
    const ExprNames& names = input(n);
    if (over.aggregates.empty()) {
      std::vector<std::string> order = texts(over.partition_by, names);
      for (size_t k = 0; k < over.then_by.size(); ++k) order[k] += over.then_by[k].descending ? " DESC" : "";
      order.insert(order.begin(), expr_text(*over.time, names));
      out.title = "ORDER BY";
      out.details = join(order);
      out.keeps = "rows until the watermark";
      return names;
    }
    std::vector<std::string> aggregates;
    add(over.aggregates, names, aggregates);
    std::string frame = "all rows before";
    if (over.preceding >= 0)
      frame = over.rows ? std::to_string(over.preceding) + " rows before" : span_text(over.preceding) + " before";
    out.title = "OVER";
    out.details = join(aggregates);
    if (!over.partition_by.empty()) out.details += " PARTITION BY " + join(texts(over.partition_by, names));
    out.details += " ORDER BY " + expr_text(*over.time, names) + ", " + frame;
    out.keeps = over.preceding < 0 ? "the aggregates of every partition, for ever" : "the rows of each frame";
    ExprNames given{names.columns};
    given.columns.insert(given.columns.end(), aggregates.begin(), aggregates.end());
    return given;
  }

  ExprNames take(const MatchNode& match, const PlanNode& n, PlanStep& out) const {
    const ExprNames values{texts(match.values, input(n))};
    ExprNames given;
    for (const MatchNode::Term& t : match.terms) given.columns.push_back(term_text(t, match, values));
    std::vector<std::string> steps, conditions;
    for (const MatchNode::Step& s : match.steps) {
      steps.push_back(s.name + quantifier_text(s));
      if (s.condition) conditions.push_back(s.name + " AS " + expr_text(*s.condition, given));
    }
    out.title = "MATCH_RECOGNIZE";
    out.details = "(" + join(steps, " ") + ")";
    if (match.within_ms > 0) out.details += " WITHIN " + span_text(match.within_ms);
    if (!match.partition_by.empty()) out.details += " PARTITION BY " + join(texts(match.partition_by, input(n)));
    out.details += " ORDER BY " + expr_text(*match.time, input(n));
    if (!conditions.empty()) out.details += " DEFINE " + join(conditions);
    out.keeps = match.within_ms > 0 ? "the rows of open matches" : "the rows of open matches, however old";
    return given;
  }

  ExprNames take_join(JoinKind kind, const std::vector<ExprPtr> (&keys)[2], const PlanNode& n, PlanStep& out) const {
    constexpr const char* kKinds[] = {"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "SEMI JOIN", "ANTI JOIN"};
    out.title = kKinds[static_cast<size_t>(kind)];
    std::vector<std::string> equal;
    for (size_t k = 0; k < keys[0].size(); ++k)
      equal.push_back(expr_text(*keys[0][k], input(n, 0)) + " = " + expr_text(*keys[1][k], input(n, 1)));
    out.details = join(equal, " AND ");
    ExprNames given{input(n, 0).columns};
    const std::vector<std::string>& right = input(n, 1).columns;
    given.columns.insert(given.columns.end(), right.begin(), right.end());
    return given;
  }
  ExprNames take(const WindowJoinNode& j, const PlanNode& n, PlanStep& out) const {
    ExprNames given = take_join(j.kind, j.keys, n, out);
    out.details += out.details.empty() ? "of the same window" : " in the same window";
    out.keeps = "the rows of open windows";
    return given;
  }
  ExprNames take(const IntervalJoinNode& j, const PlanNode& n, PlanStep& out) const {
    ExprNames given = take_join(j.kind, j.keys, n, out);
    constexpr int64_t kYears = int64_t{365} * 86'400'000 * 1000;  // such a bound is none
    const bool low = j.lower_ms > -kYears, high = j.upper_ms < kYears;
    const std::string distance = expr_text(*j.time[0], input(n, 0)) + " - " + expr_text(*j.time[1], input(n, 1));
    if (low || high) {
      out.details += out.details.empty() ? "" : " AND ";
      if (low) out.details += span_text(j.lower_ms) + " <= ";
      out.details += distance;
      if (high) out.details += " <= " + span_text(j.upper_ms);
    }
    out.keeps = low && high ? "rows that may still have a match" : "the rows of both sides, for ever";
    return given;
  }

  ExprNames take(const TemporalJoinNode& j, const PlanNode& n, PlanStep& out) const {
    ExprNames given = take_join(j.kind, j.keys, n, out);
    out.details += " AS OF " + expr_text(*j.time[0], input(n, 0));
    out.keeps = "one version of each key, and rows until the watermark";
    return given;
  }
  ExprNames take(const TableJoinNode& j, const PlanNode& n, PlanStep& out) const {
    ExprNames given = take_join(j.kind, j.keys, n, out);
    if (j.condition) out.details += (out.details.empty() ? "" : " AND ") + expr_text(*j.condition, given);
    if (out.details.empty()) out.details = "of all rows";
    out.keeps = "the rows of both sides, for ever";
    return given;
  }

  ExprNames take(const FirstRowsNode& first, const PlanNode& n, PlanStep& out) const {
    const ExprNames& names = input(n);
    out.title = first.partition_by.empty() ? "LIMIT" : "FIRST ROW";
    if (!first.partition_by.empty()) {
      if (first.count > 1) out.title = "FIRST " + std::to_string(first.count) + " ROWS";
      out.details = "of each " + join(texts(first.partition_by, names), " and ");
    } else {
      out.details = std::to_string(first.count);
    }
    if (first.skipped > 0) out.details += " OFFSET " + std::to_string(first.skipped);
    if (first.time) out.details += ", ORDER BY " + expr_text(*first.time, names);
    if (!first.partition_by.empty()) out.keeps = "every key, for ever";
    return names;
  }

  ExprNames take(const UnionNode&, const PlanNode& n, PlanStep& out) const {
    out.title = "UNION ALL";
    return {input(n).columns};
  }

  ExprNames take(const SinkNode& sink, const PlanNode&, PlanStep& out) const {
    const OutputPlan& output = job_.outputs[static_cast<size_t>(sink.output)];
    if (output.table.topic.empty()) {
      out.title = "RESULT";
      return {};
    }
    out.title = "INSERT INTO " + output.table.name;
    out.details = topic_text(output.table);
    if (output.table.outside) out.details += refusal_text(refused_rows(*output.table.outside));
    if (output.updating)
      out.details += output.table.upsert ? ", a row replaces the one before it with the same key" : ", each change";
    return {};
  }

  const CompiledJob& job_;
  std::vector<ExprNames> names_;  // of the columns that each node gives
  std::vector<PlanStep> steps_;
};

/// Steps that several others read are written once and referred to by number.
class Tree {
 public:
  explicit Tree(const std::vector<PlanStep>& steps) : steps_(steps), readers_(steps.size()), number_(steps.size()) {
    for (const PlanStep& s : steps)
      for (int i : s.inputs) ++readers_[static_cast<size_t>(i)];
  }

  std::string run() {
    for (size_t s = 0; s < steps_.size(); ++s)
      if (readers_[s] == 0) write(s, "", "");
    return std::move(out_);
  }

 private:
  void write(size_t s, const std::string& lead, const std::string& below) {
    const PlanStep& step = steps_[s];
    out_ += lead;
    if (number_[s] > 0) {
      out_ += "the rows of (" + std::to_string(number_[s]) + ")\n";
      return;
    }
    if (readers_[s] > 1) {
      number_[s] = ++last_number_;
      out_ += "(" + std::to_string(number_[s]) + ") ";
    }
    out_ += step.title + (step.details.empty() ? "" : " " + step.details);
    out_ += step.keeps.empty() ? "\n" : "  [keeps " + step.keeps + "]\n";
    for (size_t i = 0; i < step.inputs.size(); ++i) {
      const bool last = i + 1 == step.inputs.size();
      write(static_cast<size_t>(step.inputs[i]), below + (last ? "└─ " : "├─ "), below + (last ? "   " : "│  "));
    }
  }

  const std::vector<PlanStep>& steps_;
  std::vector<int> readers_, number_;
  int last_number_ = 0;
  std::string out_;
};

}  // namespace

std::vector<PlanStep> explain(const CompiledJob& job) {
  constexpr std::string_view kForEver = "for ever";
  std::vector<PlanStep> steps = Explainer(job).run();
  for (PlanStep& step : steps)
    if (job.state_ttl_ms > 0 && step.keeps.ends_with(kForEver))
      step.keeps.replace(step.keeps.size() - kForEver.size(), kForEver.size(),
                         "with a TTL of " + span_text(job.state_ttl_ms));
  return steps;
}

std::string plan_text(const std::vector<PlanStep>& steps) { return Tree(steps).run(); }

}  // namespace weir::processor
