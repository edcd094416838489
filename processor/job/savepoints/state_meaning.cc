#include "processor/job/savepoints/state_meaning.h"

#include <algorithm>
#include <iterator>
#include <ranges>
#include <span>
#include <tuple>
#include <type_traits>
#include <utility>

#include "processor/functions/registry.h"
#include "processor/job/savepoints/with_fields.h"
#include "processor/ops/windows/session_clock.h"
#include "processor/sql/syntax/passwords.h"

namespace weir::processor {

namespace {

template <class T, class... Kinds>
constexpr bool kIsAmong = (std::is_same_v<T, Kinds> || ...);

/// Errs on the side of yes.
bool may_read_time_zone(const Expr& e) {
  auto zoned = [](Type t) { return t.is_instant() || t.element_type().is_instant(); };
  if (e.op != Op::cast && e.op != Op::try_cast && e.op != Op::call) return false;
  return zoned(e.type) || std::ranges::any_of(e.args, [&](const ExprPtr& a) { return zoned(a->type); }) ||
         std::ranges::any_of(time_functions(), [&](const Function& f) { return &f == e.function; });
}

/// Gives the meaning of any values of a plan.
class PartDescriber {
 public:
  /// What counts of an expression.
  enum class Detail : uint8_t { type, column_numbers, column_meanings };

  /// `columns` are those of all inputs of a step, of which the first `left` belong to the first input.
  PartDescriber(MeaningDictionary& dictionary, std::string_view zone, Detail detail,
                std::span<const Meaning> columns = {}, size_t left = 0)
      : dictionary_(dictionary), zone_(zone), detail_(detail), columns_(columns), left_(left) {}

  template <class... Parts>
  Meaning operator()(const Parts&... parts) const {
    std::string text;
    (add(text, parts), ...);
    return dictionary_.try_emplace(std::move(text), dictionary_.size() + 1).first->second;
  }

  /// 0 for none.
  Meaning expression(const ExprPtr& e) const {
    if (!e) return 0;
    if (detail_ == Detail::type) return (*this)(e->type);
    if (detail_ == Detail::column_meanings && e->op == Op::column) return columns_[static_cast<size_t>(e->column)];
    Expr own = *e;
    own.height = 0;
    own.parts = 0;
    return (*this)("expression", own, may_read_time_zone(own) ? zone_ : "");
  }

 private:
  template <class T>
  void add(std::string& text, const T& v) const {
    if constexpr (std::is_convertible_v<const T&, std::string_view>) {
      add(text, std::string_view(v).size());
      text += v;
    } else if constexpr (std::is_scalar_v<T> || std::is_same_v<T, __int128>) {  // pointers lead to constant tables
      text.append(reinterpret_cast<const char*>(&v), sizeof(T));                // NOLINT(bugprone-sizeof-expression)
    } else if constexpr (std::is_same_v<T, ExprPtr>) {
      add(text, expression(v));
    } else if constexpr (std::is_same_v<T, std::shared_ptr<const TimeZone>>) {
      add(text, v ? zone_ : "");
    } else if constexpr (std::is_same_v<T, RegistryOptions>) {
      add(text, url_identity(v.url));              // it decides the ids in rows that were written
    } else if constexpr (std::extent_v<T> == 2) {  // one for each side of a join
      add(text, v[0]);
      PartDescriber(dictionary_, zone_, detail_, columns_.subspan(left_)).add(text, v[1]);
    } else if constexpr (std::ranges::range<T>) {
      add(text, std::ranges::distance(v));
      for (const auto& element : v) add(text, element);
    } else if constexpr (requires { *v; }) {
      add(text, static_cast<bool>(v));
      if (v) add(text, *v);
    } else if constexpr (requires { v.valueless_by_exception(); }) {
      add(text, v.index());
      std::visit([&](const auto& held) { this->add(text, held); }, v);
    } else if constexpr (requires { std::tuple_size<T>::value; }) {
      std::apply([&](const auto&... parts) { (this->add(text, parts), ...); }, v);
    } else {
      with_fields(v, [&](const auto&... fields) { (this->add(text, fields), ...); });
    }
  }

  MeaningDictionary& dictionary_;
  std::string_view zone_;
  Detail detail_;
  std::span<const Meaning> columns_;
  size_t left_;
};

/// The options of a table that decide what the bytes of a record mean.
Table record_options_of(Table table) {
  table.name.clear();
  table.topic.clear();
  table.columns.clear();
  table.time_column = -1;
  table.time = table.watermark = nullptr;
  table.source = {};
  table.outside.reset();
  if (auto* json = std::get_if<JsonFormat>(&table.format)) json->plain_events = json->schema_included = false;
  return table;
}

/// The same for an input, whose schemas may move to another registry.
Table input_options_of(Table table) {
  for (Format* format : {&table.format, table.key_format ? &*table.key_format : &table.format})
    if (RegistryOptions* registry = registry_of(*format)) *registry = {};
  return record_options_of(std::move(table));
}

/// Removes what depends on how the script is written. Returns the numbers of the input columns that the step named.
template <class Step>
std::vector<int> strip_numbers(Step& step) {
  std::vector<int> columns;
  auto take = [&](WindowColumns& window, size_t first) {
    for (int column : {window.start, window.end}) columns.push_back(static_cast<int>(first) + column);
    window = {};
  };
  if constexpr (std::is_same_v<Step, LatestNode>) {
    columns.swap(step.key);
    step.metadata.clear();  // a column's meaning tells whether it is one of these
    step.memory = {};
  }
  if constexpr (std::is_same_v<Step, WindowJoinNode>) {
    take(step.window[0], 0);
    take(step.window[1], step.left_columns);
  }
  if constexpr (std::is_same_v<Step, WindowRankNode>)
    if (step.windowed) take(step.window, 0);
  if constexpr (std::is_same_v<Step, WindowAggregateNode>) {
    if (step.window.kind == WindowKind::given) take(step.given, 0);
    step.early = false;  // these two leave no trace in the state
    step.late_max_ms = 0;
  }
  if constexpr (requires { step.left_columns; }) step.left_columns = 0;
  if constexpr (requires { step.time_name; }) step.time_name.clear();
  return columns;
}

bool follows_watermarks(const PlanNode& node) {
  if (const auto* group = node.as<WindowAggregateNode>()) return group->window.kind != WindowKind::none;
  if (const auto* rank = node.as<WindowRankNode>()) return rank->windowed;
  if (const auto* first = node.as<FirstRowsNode>()) return first->time != nullptr;
  return node.as<LatestNode>() == nullptr && node.as<TableJoinNode>() == nullptr && node.as<SinkNode>() == nullptr;
}

/// Follows the rows through a plan, node by node.
class PlanDescriber {
 public:
  PlanDescriber(const CompiledJob& job, MeaningDictionary& dictionary)
      : job_(job),
        dictionary_(dictionary),
        zone_(job.zone ? job.settings.at("table.local-time-zone") : ""),
        clocks_(window_clocks(job)),
        of_(dictionary, zone_, Detail::column_numbers),
        layout_of_(dictionary, zone_, Detail::type) {}

  JobMeaning run() {
    for (const PlanNode& node : job_.nodes) {
      Flow flow = meet(node);
      std::visit([&](const auto& step) { this->take(step, node, flow); }, node.step);
      flows_.push_back(std::move(flow));
    }
    out_.settings = of_(other_settings());
    return std::move(out_);
  }

 private:
  using Detail = PartDescriber::Detail;
  /// The rows that a node gives.
  struct Flow {
    Meaning formats = 0, watermarks = 0, rows = 0;
    std::vector<Meaning> columns;
  };

  /// The job without what is described elsewhere or has no bearing on the state.
  CompiledJob other_settings() const {
    CompiledJob rest = job_;
    rest.sql.clear();
    rest.name.clear();
    rest.settings.clear();
    rest.zone.reset();
    rest.inputs.clear();
    rest.nodes.clear();
    rest.outputs.clear();
    rest.checkpoint_interval_ms = rest.state_bytes_max = rest.early_fire_ms = 0;
    rest.dialect = {};  // NOLINT(bugprone-invalid-enum-default-initialization): no dialect is meant
    rest.released = false;
    rest.warnings.clear();
    return rest;
  }

  const Flow& flow_of(int node) const { return flows_[static_cast<size_t>(node)]; }
  const PlanNode& node_at(int node) const { return job_.nodes[static_cast<size_t>(node)]; }

  /// The rows of all inputs, with their columns side by side.
  Flow meet(const PlanNode& node) const {
    if (node.inputs.size() == 1) return flow_of(node.inputs[0]);
    Flow all;
    for (int input : node.inputs) {
      const Flow& one = flow_of(input);
      all.formats = of_(all.formats, one.formats);
      all.watermarks = of_(all.watermarks, one.watermarks);
      all.rows = of_(all.rows, one.rows);
      // The sides of a join may be the same table.
      const Meaning side = all.rows;
      for (Meaning column : one.columns) all.columns.push_back(of_("side", side, column));
    }
    return all;
  }

  PartDescriber over(const Flow& flow, size_t left = 0) const {
    return {dictionary_, zone_, Detail::column_meanings, flow.columns, left};
  }
  std::string_view zone_of_windows() const { return clocks_[flows_.size()] ? std::string_view(zone_) : ""; }

  /// Only JSON and formats with a registry find a field by its name alone.
  void name_fields(const std::vector<TableColumn>& fields, Meaning parent, bool by_name, Flow& flow) const {
    size_t position = 0;
    for (size_t f = 0; f < fields.size(); ++f) {
      TableColumn own = fields[f];
      if (own.computed) continue;
      const size_t number = parent == 0 ? f : static_cast<size_t>(own.number);
      const bool in_record = own.metadata == Metadata::none;
      own.fields.clear();
      own.number = -1;
      flow.columns[number] = of_("field", parent, own, by_name || !in_record ? 0 : ++position);
      name_fields(fields[f].fields, flow.columns[number], by_name, flow);
    }
  }

  void take(const ScanNode& scan, const PlanNode& node, Flow& flow) {
    const Table& table = job_.inputs[static_cast<size_t>(scan.input)].table;
    flow.columns.resize(node.types.size());
    name_fields(table.columns, 0, std::holds_alternative<JsonFormat>(table.format) || registry_of(table.format), flow);
    flow.formats = of_(input_options_of(table));
    flow.watermarks = over(flow)(table.time, table.watermark);
    flow.rows = of_("input", scan);
  }

  void take(const CalcNode& calc, const PlanNode& /*node*/, Flow& flow) {
    if (calc.where) flow.rows = over(flow)("where", flow.rows, calc.where);
    if (calc.columns.empty()) return;
    std::vector<Meaning> columns(calc.columns.size());
    std::ranges::transform(calc.columns, columns.begin(), [&](const ExprPtr& e) { return over(flow).expression(e); });
    flow.columns = std::move(columns);
  }

  void take(const UnionNode& /*step*/, const PlanNode& node, Flow& flow) {
    flow.columns.assign(node.types.size(), 0);
    for (int input : node.inputs)
      for (size_t c = 0; c < flow.columns.size(); ++c)
        flow.columns[c] = of_("union", flow.columns[c], flow_of(input).columns[c]);
  }

  void take(const ClockNode& /*step*/, const PlanNode& /*node*/, Flow& flow) {
    out_.order += 'c';
    flow.watermarks = 0;
    flow.columns.push_back(of_("clock"));
  }

  void take(const StampNode& stamp, const PlanNode& node, Flow& flow) {
    if (stamp.memory.keeps) return take_known(stamp, node, flow);
    for (size_t added = 0; flow.columns.size() < node.types.size(); ++added)
      flow.columns.push_back(of_("stamp", added));
  }

  /// The database may move, and be asked in another way.
  void take(LookupNode lookup, const PlanNode& node, Flow& flow) {
    const std::shared_ptr<const Table> table = std::exchange(lookup.table, nullptr);
    Flow found{.columns = std::vector<Meaning>(node.types.size() - std::exchange(lookup.left_columns, 0))};
    name_fields(table->columns, 0, true, found);
    for (const Meaning column : found.columns)
      flow.columns.push_back(of_("found", table->outside->option("table-name"), column));
    for (size_t& column : lookup.key_columns) column = found.columns[column];
    lookup.retries = lookup.retry_delay_ms = 0;
    if (lookup.memory.keeps) return take_known(std::move(lookup), node, flow);
    flow.rows = over(flow)("lookup", flow.rows, lookup);
  }

  void take(SinkNode sink, const PlanNode& node, Flow& flow) {
    const auto output = static_cast<size_t>(std::exchange(sink.output, 0));
    const Table& table = job_.outputs[output].table;
    std::vector<Meaning> key;
    for (const RecordField& f : table.key_fields()) key.push_back(flow.columns[static_cast<size_t>(f.number)]);
    out_.outputs.push_back(
        {output, flow.rows,
         of_(key.empty() ? flow.columns : key, table.key_columns, table.key_prefix, table.key_format)});
    if (sink.merges) {  // it holds rows as they are written
      const Table written = record_options_of(table);
      keep(node, {.definition = of_(sink, written, table.columns), .values = of_(flow.columns), .looks_rows_up = true},
           flow);
    }
    out_.order += 'o';
  }

  /// Its conditions name its own columns; only these parts name those of its input.
  void take(MatchNode match, const PlanNode& node, Flow& flow) {
    const Meaning values = over(flow)(std::exchange(match.time, nullptr), std::exchange(match.partition_by, {}),
                                      std::exchange(match.order_by, {}), std::exchange(match.values, {}));
    keep(node, {.definition = of_(match), .values = values, .looks_rows_up = true}, flow);
    for (size_t c = 0; c < node.types.size(); ++c) flow.columns.push_back(of_("kept", flow.rows, c));
  }

  template <class Step>
  void take(Step step, const PlanNode& node, Flow& flow) {
    if constexpr (kIsAmong<Step, WindowAssignNode, UnnestNode>) {
      strip_numbers(step);
      flow.rows = over(flow)(node.step.index(), flow.rows, step, zone_of_windows());
      for (size_t added = 0; flow.columns.size() < node.types.size(); ++added)
        flow.columns.push_back(of_("added", flow.rows, added));
    } else {
      static_assert(kIsAmong<Step, HoldNode, LatestNode, WindowAggregateNode, WindowRankNode, OverNode, WindowJoinNode,
                             IntervalJoinNode, TemporalJoinNode, TableJoinNode, FirstRowsNode>,
                    "say what the state of this step means");
      take_known(std::move(step), node, flow);
    }
  }

  /// GROUP BY gives columns of its own. The others pass on those of their inputs, hold the ones that are read behind
  /// them (ops/kept_columns.h), and may add more.
  template <class Step>
  void take_known(Step step, const PlanNode& node, Flow& flow) {
    constexpr bool kGroups = std::is_same_v<Step, WindowAggregateNode>;
    const size_t left = flow_of(node.inputs[0]).columns.size(), passed = kGroups ? 0 : flow.columns.size();
    std::vector<Meaning> named, kept;
    for (int column : strip_numbers(step)) named.push_back(flow.columns[static_cast<size_t>(column)]);
    std::vector<std::pair<bool, Type>> kept_types;
    for (size_t c = 0; c < passed; ++c) {
      if (node.needed[c]) {
        kept.push_back(flow.columns[c]);
        kept_types.emplace_back(c < left, node.types[c]);
      }
    }
    // Groups that never close stay in memory if their old results are needed.
    const bool off_disk = kGroups && !follows_watermarks(node) && uses_rocksdb(job_) && node.takes_back;
    StateMeaning state{.definition = layout_of_(node.step.index(), step, named.size(), off_disk),
                       .kept_types = of_(kept_types),
                       .values = over(flow, left)(step, named, kept),
                       .looks_rows_up = kIsAmong<Step, TableJoinNode, StampNode, LookupNode>};
    if constexpr (kGroups) {
      Step groups = step;
      groups.aggregates.clear();
      state.definition_of_groups = layout_of_(groups, named.size(), off_disk);
      state.values_of_groups = over(flow, left)(groups, named);
    }
    state.places = kept;
    auto add_places = [&](const auto& parts) {
      for (const auto& part : parts) state.places.push_back(over(flow, left)(part));
    };
    if constexpr (kGroups) add_places(step.keys);
    if constexpr (requires { step.partition_by; }) add_places(step.partition_by);
    if constexpr (requires { step.aggregates; }) add_places(step.aggregates);
    if constexpr (requires { step.over_changes; }) state.looks_rows_up = step.over_changes;
    if constexpr (std::is_same_v<Step, LatestNode>) state.looks_rows_up = named.empty();
    keep(node, std::move(state), flow);
    size_t next = 0;
    for (size_t c = 0; c < node.types.size(); ++c)
      flow.columns.push_back(c >= passed || node.needed[c] ? of_("kept", flow.rows, next++) : 0);
  }

  /// Notes a state. Later steps refer to it by its number, since each state is compared by itself.
  void keep(const PlanNode& node, StateMeaning state, Flow& flow) {
    state.node = flows_.size();
    state.zone = of_(zone_of_windows());
    state.formats = flow.formats;
    state.rows = flow.rows;
    state.watermarks = follows_watermarks(node) ? flow.watermarks : 0;
    flow = {0, follows_watermarks(node) ? 0 : flow.watermarks, of_("state", out_.states.size()), {}};
    out_.states.push_back(std::move(state));
    out_.order += 's';
  }

  const CompiledJob& job_;
  MeaningDictionary& dictionary_;
  const std::string zone_;
  const std::vector<const TimeZone*> clocks_;
  const PartDescriber of_, layout_of_;
  std::vector<Flow> flows_;  // by node, up to the one that is being described
  JobMeaning out_;
};

}  // namespace

JobMeaning meaning_of(const CompiledJob& job, MeaningDictionary& dictionary) {
  return PlanDescriber(job, dictionary).run();
}

bool uses_rocksdb(const CompiledJob& job) {
  const auto backend = job.settings.find("state.backend.type");
  return backend != job.settings.end() && backend->second == "rocksdb";
}

}  // namespace weir::processor
