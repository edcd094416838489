#include "processor/job/savepoints/state_match.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <span>

#include "processor/job/savepoints/state_meaning.h"
#include "processor/plan/explain.h"
#include "processor/sql/options/settings.h"
#include "processor/sql/stored_script.h"

namespace weir::processor {

namespace {

struct StateAspect {
  Meaning StateMeaning::*meaning;
  const char* complaint;
  bool acceptable;
};
constexpr StateAspect kStateAspects[] = {
    {&StateMeaning::definition, "has another definition", false},
    {&StateMeaning::zone, "has its windows in another time zone", false},
    {&StateMeaning::kept_types, "holds other columns", false},
    {&StateMeaning::formats, "reads a table with another format or other options", true},
    {&StateMeaning::watermarks, "reads a table with another WATERMARK", true},
    {&StateMeaning::rows, "gets other rows, because a condition or another step before it differs", true},
    {&StateMeaning::values, "takes its values from other fields or expressions", true},
};

std::string step_name(const PlanStep& step) {
  return "`" + step.title + (step.details.empty() ? "" : " " + step.details) + "`";
}

std::string other_inputs(const CompiledJob& from, const CompiledJob& to) {
  if (from.inputs.size() != to.inputs.size()) return "the script reads another number of tables";
  for (size_t i = 0; i < to.inputs.size(); ++i) {
    const Table &a = from.inputs[i].table, &b = to.inputs[i].table;
    if (a.topic != b.topic || a.source.topics != b.source.topics)
      return "table " + std::to_string(i + 1) + " that it reads is `" + b.topic + "`, not `" + a.topic + "`";
    if (a.source.bounded != b.source.bounded || a.source.bounded_offsets != b.source.bounded_offsets)
      return "`" + b.topic + "` is read up to another end";
  }
  return {};
}

/// A job that fails at an unreadable record has none in its state, so that state also suits a job that ignores them.
CompiledJob as_lenient_as(CompiledJob from, const CompiledJob& to) {
  for (size_t i = 0; i < from.inputs.size(); ++i) {
    if (!from.inputs[i].unreadable_topic.empty()) continue;
    auto follow = []<class A, class B>(A& a, const B& b) {
      if constexpr (std::is_same_v<A, B> && requires { a.ignore_parse_errors; })
        a.ignore_parse_errors = a.ignore_parse_errors || b.ignore_parse_errors;
    };
    Table& a = from.inputs[i].table;
    const Table& b = to.inputs[i].table;
    std::visit(follow, a.format, b.format);
    if (a.key_format && b.key_format) std::visit(follow, *a.key_format, *b.key_format);
  }
  return from;
}

/// The columns that choose the partition of a record without a key; none if the query does.
std::vector<std::string> partitioning_key(const CompiledJob& job, const OutputPlan& output) {
  const Table& table = output.table;
  const bool by_primary_key = job.nodes[static_cast<size_t>(output.node)].as<SinkNode>()->by_primary_key;
  if (!by_primary_key || table.key_format || table.partitioner == Partitioner::fixed) return {};
  return table.primary_key;
}

/// Compares two scripts with the same inputs.
class ScriptComparison {
 public:
  /// `by_place`: an aggregate over other values continues with the state of the one in its place.
  ScriptComparison(const CompiledJob& from, const CompiledJob& to, bool by_place)
      : from_(from),
        to_(to),
        by_place_(by_place),
        old_(meaning_of(as_lenient_as(from, to), dictionary_)),
        new_(meaning_of(to, dictionary_)),
        old_steps_(explain(from)),
        new_steps_(explain(to)) {}

  ScriptChanges changes() const {
    if (std::string why = other_parts(); !why.empty()) return {{{std::move(why)}}};
    ScriptChanges out;
    std::vector<StateMeaning> before = old_.states, now = new_.states;
    for (size_t s = 0; s < now.size(); ++s) {
      regroup(before[s], now[s], out);
      add_change_of_state(before[s], now[s], out.all);
      out.kept_steps.push_back(step_name(new_steps_[now[s].node]));
    }
    if (something_moved(before, now))
      out.all.push_back({"keys, aggregates or columns have changed places in the state"});
    for (const OutputMeaning& was : old_.outputs)
      for (const OutputMeaning& is : new_.outputs) add_change_of_table(was, is, out.all);
    return out;
  }

 private:
  std::string other_parts() const {
    if (old_.outputs.size() != new_.outputs.size()) return "the script has another number of INSERTs";
    if (uses_rocksdb(from_) != uses_rocksdb(to_))
      return std::string("the state was kept with 'state.backend.type' = ") +
             (uses_rocksdb(from_) ? "'rocksdb'" : "'hashmap'");
    if (merging(from_, old_) != merging(to_, new_)) return "a PRIMARY KEY tells something else about the rows";
    if (old_.states.size() != new_.states.size())
      return "the script has " + std::to_string(new_.states.size()) + " steps with state, not " +
             std::to_string(old_.states.size());
    if (std::ranges::count(old_.order, 'c') != std::ranges::count(new_.order, 'c'))
      return "the script uses the processing time in another way";
    if (old_.order != new_.order) return "the INSERTs use the steps with state in another order";
    if (!new_.states.empty() && old_.settings != new_.settings)
      return "a setting that holds for the state, such as 'table.exec.state.ttl', has another value";
    return {};
  }

  /// How many outputs hold rows, because several may have one key.
  static ptrdiff_t merging(const CompiledJob& job, const JobMeaning& meaning) {
    return std::ranges::count_if(meaning.states,
                                 [&](const StateMeaning& s) { return job.nodes[s.node].as<SinkNode>() != nullptr; });
  }

  /// Whether a later step keeps the node's columns, which it knows only by their places.
  bool feeds_state(size_t node) const {
    std::vector<bool> reached(to_.nodes.size());
    reached[node] = true;
    for (size_t n = node + 1; n < reached.size(); ++n)
      reached[n] = std::ranges::any_of(to_.nodes[n].inputs,
                                       [&](int i) -> bool { return reached[static_cast<size_t>(i)]; });
    return std::ranges::any_of(new_.states, [&](const StateMeaning& s) { return s.node != node && reached[s.node]; });
  }

  /// Lets a GROUP BY continue with those of its aggregates that stay, and takes them out of the comparison. A new one
  /// needs windows that end, in which it is NULL.
  void regroup(StateMeaning& before, StateMeaning& now, ScriptChanges& out) const {
    const bool has_same_layout = before.definition == now.definition;
    if (now.definition_of_groups == 0 || before.definition_of_groups != now.definition_of_groups) return;
    const auto &was = *from_.nodes[before.node].as<WindowAggregateNode>(),
               &is = *to_.nodes[now.node].as<WindowAggregateNode>();
    const std::span<const Meaning> old_ones = std::span(before.places).last(was.aggregates.size());
    const std::span<const Meaning> new_ones = std::span(now.places).last(is.aggregates.size());
    if (has_same_layout && (by_place_ || std::ranges::equal(old_ones, new_ones))) return;
    StoredAggregates stored{was.aggregates, std::vector<std::optional<size_t>>(old_ones.size())};
    std::string added;
    for (size_t a = 0; a < new_ones.size(); ++a) {
      const auto same = static_cast<size_t>(std::ranges::find(old_ones, new_ones[a]) - old_ones.begin());
      if (same < old_ones.size() && !stored.places[same])
        stored.places[same] = a;
      else
        added += (added.empty() ? "" : ", ") + is.aggregates[a].function;
    }
    const std::string new_aggregate = "the new aggregate " + added + " of the step " + step_name(new_steps_[now.node]);
    const bool can_add = is_aligned(is.window.kind) && !is.over_changes;
    if (uses_rocksdb(to_) || feeds_state(now.node) || (!added.empty() && !can_add)) {
      if (has_same_layout && !added.empty())
        out.all.push_back({new_aggregate + " would continue with the state of another one, which needs SET '" +
                           kAcceptChanges + "' = 'true'"});
      else if (!added.empty() && !can_add)
        out.all.push_back(
            {new_aggregate + " would lack the earlier records; only TUMBLE, HOP and CUMULATE can get one"});
      return;
    }
    if (!added.empty()) out.all.push_back({new_aggregate + " is NULL in the windows that are open", true});
    out.regrouped.emplace(now.node, std::move(stored));
    before.places.resize(before.places.size() - was.aggregates.size());
    now.places.resize(now.places.size() - is.aggregates.size());
    for (StateMeaning* state : {&before, &now}) {
      state->definition = state->definition_of_groups;
      state->values = state->values_of_groups;
    }
  }

  /// Whether a value has left its place for another, where it would continue with the state of a different value.
  static bool something_moved(const std::vector<StateMeaning>& old_states,
                              const std::vector<StateMeaning>& new_states) {
    std::set<Meaning> left, came;
    for (size_t s = 0; s < new_states.size(); ++s) {
      const std::vector<Meaning>&before = old_states[s].places, &now = new_states[s].places;
      for (size_t p = 0; p < std::min(before.size(), now.size()); ++p)
        if (before[p] != now[p]) left.insert(before[p]), came.insert(now[p]);
    }
    return std::ranges::any_of(came, [&](Meaning m) { return left.contains(m); });
  }

  void add_change_of_state(const StateMeaning& before, const StateMeaning& now, std::vector<ScriptChange>& out) const {
    for (const StateAspect& aspect : kStateAspects) {
      if (before.*aspect.meaning == now.*aspect.meaning) continue;
      const std::string was = step_name(old_steps_[before.node]), is = step_name(new_steps_[now.node]);
      out.push_back({"the step " + is + " " + aspect.complaint + (was == is ? "" : " (it was " + was + ")"),
                     aspect.acceptable && !now.looks_rows_up});
      return;
    }
  }

  /// A table of changing rows is a state, too: the job has to be able to replace and delete the rows that are there.
  void add_change_of_table(const OutputMeaning& before, const OutputMeaning& now,
                           std::vector<ScriptChange>& out) const {
    const OutputPlan &a = from_.outputs[before.output], &b = to_.outputs[now.output];
    if (a.table.topic != b.table.topic || !(a.updating || b.updating)) return;
    // Without the choice to consent, a job of an older dialect is continued in that dialect.
    if (partitioning_key(from_, a) != partitioning_key(to_, b))
      out.push_back(
          {"the change events of `" + b.table.name + "` would go to other partitions", from_.dialect == to_.dialect});
    if (before.rows == now.rows && before.key == now.key) return;
    out.push_back({"`" + b.table.name + "` would keep rows that the script does not give, because " +
                       (before.rows == now.rows ? "their key differs" : "a condition or the query differs"),
                   true});
  }

  const CompiledJob &from_, &to_;
  const bool by_place_;
  MeaningDictionary dictionary_;
  const JobMeaning old_, new_;
  const std::vector<PlanStep> old_steps_, new_steps_;
};

ScriptChanges compare_scripts(const CompiledJob& from, const CompiledJob& to, bool by_place) {
  if (std::string why = other_inputs(from, to); !why.empty()) return {{{std::move(why)}}};
  return ScriptComparison(from, to, by_place).changes();
}

}  // namespace

ScriptChanges changes_between(const CompiledJob& from, const CompiledJob& to) {
  return compare_scripts(from, to, has_setting(to, kAcceptChanges, "true"));
}

Result<ScriptReplacement> describe_replacement(const CompiledJob& from, const CompiledJob& to) {
  const ScriptChanges changes = changes_between(from, to);
  ScriptReplacement out{{"The job reads on where it stands, and writes no row again."}};
  for (const ScriptChange& change : changes.all) {
    if (!change.acceptable)
      return Error(ErrorCode::invalid_argument, "job",
                   change.what + ". Undo that change, or start the script as a new job");
    out.changes.push_back("From now on, " + change.what + ".");
  }
  for (const auto& [before, now] : std::views::zip(from.outputs, to.outputs))
    if (before.table.topic != now.table.topic && !now.table.outside && !before.table.outside)
      out.changes.push_back("New rows go to `" + now.table.topic + "`, and earlier ones stay in `" +
                            before.table.topic + "`.");
  for (const std::string& step : changes.kept_steps) out.stays.push_back("The step " + step + " keeps its state.");
  for (const auto& [node, stored] : changes.regrouped)
    for (size_t a = 0; a < stored.calls.size(); ++a)
      if (!stored.places[a])
        out.changes.push_back("The state of the aggregate " + stored.calls[a].function + " is removed.");
  return out;
}

std::string state_mismatch(const CompiledJob& from, const CompiledJob& to) {
  const std::string undo = ". Undo that change, or start the script without the savepoint";
  const std::vector<ScriptChange> changes = compare_scripts(from, to, true).all;
  if (const auto fatal = std::ranges::find(changes, false, &ScriptChange::acceptable); fatal != changes.end())
    return fatal->what + undo;
  if (changes.empty() || has_setting(to, kAcceptChanges, "true")) return {};
  return changes[0].what + ". To apply the change to new records only, add SET '" + kAcceptChanges + "' = 'true'";
}

std::optional<CompiledJob> as_released_job(const CompiledJob& from, const CompiledJob& to) {
  if (from.dialect >= to.dialect || state_mismatch(from, to).empty()) return std::nullopt;
  Result<CompiledJob> older = compile_stored(script_as_written(to.sql), from.dialect);
  if (!older || older->warnings != from.warnings || !state_mismatch(from, *older).empty()) return std::nullopt;
  return std::move(*older);
}

}  // namespace weir::processor
