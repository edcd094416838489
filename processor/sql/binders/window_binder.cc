#include "processor/sql/binders/window_binder.h"

#include "processor/expr/text.h"

namespace weir::processor {

namespace {

using ast::ExprKind;

Result<int64_t> interval(const ast::WindowCall& w, const char* name, size_t position, bool optional) {
  const ast::Expr* found = nullptr;
  for (size_t i = 0; i < w.intervals.size(); ++i) {
    const std::string& n = w.intervals[i].first;
    if (n == name || (n.empty() && i == position)) found = w.intervals[i].second.get();
  }
  if (!found) {
    if (optional) return int64_t{0};
    return sql_error(w.function.at, w.function.text + " needs its " + name + ", such as INTERVAL '1' MINUTE");
  }
  bool negative = found->kind == ExprKind::unary && found->text == "-" && found->args[0]->kind == ExprKind::interval;
  if (negative) found = found->args[0].get();
  if (found->kind != ExprKind::interval) {
    const bool number = found->kind == ExprKind::integer && (w.function.text == "TUMBLE" || w.function.text == "HOP");
    return sql_error(found->at, "the " + std::string(name) + " of " + w.function.text +
                                    " is written INTERVAL '1' MINUTE" +
                                    (number ? "; " + w.function.text + "_ROWS counts rows" : ""));
  }
  if (found->number <= 0 && !optional)
    return sql_error(found->at, "the " + std::string(name) + " of " + w.function.text + " must be positive");
  return negative ? -found->number : found->number;
}

constexpr int64_t kRowsMax = 1'000'000'000, kPanesMax = 10'000;

/// TUMBLE_ROWS(TABLE t, DESCRIPTOR(et), size) and HOP_ROWS(TABLE t, DESCRIPTOR(et), slide, size)
Result<WindowSpec> bind_row_window(const ast::WindowCall& w) {
  const std::string& f = w.function.text;
  const std::vector<std::string> names = f == "TUMBLE_ROWS" ? std::vector<std::string>{"SIZE"}
                                                            : std::vector<std::string>{"SLIDE", "SIZE"};
  if (w.intervals.size() > names.size())
    return sql_error(w.intervals[names.size()].second->at,
                     f + " takes " + (names.size() == 1 ? "one number, its size" : "two numbers, its slide and size"));
  std::vector<int64_t> counts;
  for (size_t position = 0; position < names.size(); ++position) {
    const ast::Expr* found = nullptr;
    for (size_t i = 0; i < w.intervals.size(); ++i)
      if (w.intervals[i].first == names[position] || (w.intervals[i].first.empty() && i == position))
        found = w.intervals[i].second.get();
    if (!found) return sql_error(w.function.at, f + " needs its " + names[position] + ", a number of rows such as 100");
    const auto rows = found->kind == ExprKind::integer ? parse_int(found->text) : std::nullopt;
    if (!rows || *rows < 1 || *rows > kRowsMax)
      return sql_error(found->at, "the " + names[position] + " of " + f + " is a number of rows, such as 100");
    counts.push_back(*rows);
  }
  WindowSpec out;
  out.kind = WindowKind::rows;
  out.slide_rows = counts.front(), out.size_rows = counts.back();
  if (out.size_rows % out.slide_rows != 0)
    return sql_error(w.function.at,
                     "HOP_ROWS needs a size that is a multiple of the slide; the order is HOP_ROWS(…, slide, size)");
  if (out.size_rows / out.slide_rows > kPanesMax) return sql_error(w.function.at, "more than 10,000 windows per row");
  return out;
}

}  // namespace

Result<WindowSpec> bind_window(const ast::WindowCall& w) {
  WindowSpec out;
  const std::string& f = w.function.text;
  if (f.ends_with("_ROWS")) return bind_row_window(w);
  if (f == "SESSION") {
    if (w.intervals.size() > 1) return sql_error(w.intervals[1].second->at, "SESSION takes one interval, its GAP");
    out.kind = WindowKind::session;
    TRY_ASSIGN(out.size_ms, interval(w, "GAP", 0, false));
    return out;
  }
  if (!w.partition_by.empty())
    return sql_error(w.partition_by[0].at,
                     "PARTITION BY belongs to SESSION windows; " + f + " takes none: use GROUP BY");
  size_t most = f == "TUMBLE" ? 2 : 3;
  if (w.intervals.size() > most)
    return sql_error(w.intervals[most].second->at, f + " takes at most " + std::to_string(most) + " intervals");
  if (f == "TUMBLE") {
    TRY_ASSIGN(out.size_ms, interval(w, "SIZE", 0, false));
    TRY_ASSIGN(out.offset_ms, interval(w, "OFFSET", 1, true));
    out.slice_ms = out.size_ms;
    return out;
  }
  bool hop = f == "HOP";
  out.kind = hop ? WindowKind::hop : WindowKind::cumulate;
  TRY_ASSIGN(out.slice_ms, interval(w, hop ? "SLIDE" : "STEP", 0, false));
  TRY_ASSIGN(out.size_ms, interval(w, "SIZE", 1, false));
  TRY_ASSIGN(out.offset_ms, interval(w, "OFFSET", 2, true));
  if (out.size_ms % out.slice_ms != 0)
    return sql_error(
        w.function.at,
        hop ? "HOP needs a size that is a multiple of the slide; the order is HOP(…, slide, size)"
            : "CUMULATE needs a max size that is a multiple of the step; the order is CUMULATE(…, step, max size)");
  if (out.size_ms / out.slice_ms > 10'000) return sql_error(w.function.at, "more than 10,000 windows per record");
  return out;
}

Result<WindowSpec> bind_group_window(const ast::Expr& call) {
  const std::string& f = call.text;
  const bool hop = f == "HOP";
  if (call.args.size() != (hop ? 3 : 2))
    return sql_error(call.at, f + (hop ? " in GROUP BY takes a time, its slide and its size"
                                       : " in GROUP BY takes a time and one interval"));
  std::vector<int64_t> lengths;
  for (size_t a = 1; a < call.args.size(); ++a) {
    const ast::Expr& length = *call.args[a];
    if (length.kind != ExprKind::interval || length.number <= 0)
      return sql_error(length.at, "the length of " + f + " is written INTERVAL '1' MINUTE");
    lengths.push_back(length.number);
  }
  WindowSpec out;
  out.kind = hop ? WindowKind::hop : f == "SESSION" ? WindowKind::session : WindowKind::tumble;
  out.size_ms = lengths.back();
  if (out.kind != WindowKind::session) out.slice_ms = lengths.front();
  if (hop && (out.size_ms % out.slice_ms != 0 || out.size_ms / out.slice_ms > kPanesMax))
    return sql_error(call.at, "HOP needs a size that is a multiple of the slide; the order is HOP(time, slide, size)");
  return out;
}

Status check_time(const ast::Name& name, const Relation::Column* time, const Relation& in, Catalog& catalog) {
  if (time->role == Relation::Role::time || time->role == Relation::Role::processing_time) return {};
  if (in.updating && in.table >= 0 && catalog.table(in.table).time && !in.with(Relation::Role::time))
    return sql_error(name.at,
                     "these rows no longer have an event time; select it, and apply DISTINCT after the window");
  if (in.table < 0)
    return sql_error(name.at,
                     "`" + name.text + "` is not an event time; the time of a window's results is window_time");
  const Table& source = catalog.table(in.table);
  return sql_error(name.at,
                   "`" + name.text + "` is not the time column of `" + source.name + "`" +
                       (source.time_column < 0
                            ? "; add WATERMARK FOR " + name.text + " AS " + name.text + " - INTERVAL '5' SECOND"
                            : "; that is `" + source.columns[static_cast<size_t>(source.time_column)].name + "`"));
}

Result<const Relation::Column*> time_column(const ast::Name& name, const Relation& in, Catalog& catalog) {
  const Relation::Column* time = nullptr;
  for (const Relation::Column& c : in.columns)
    if (c.name == name.text) time = &c;
  if (!time) return unknown_column_error(name.at, name.text, name_hint(name.text, in.names()));
  TRY(check_time(name, time, in, catalog));
  return time;
}

ExprPtr window_time(const Relation::Column& time, Relation& in, Catalog& catalog) {
  if (time.role != Relation::Role::processing_time) return time.expr;
  std::vector<Type> types = catalog.node(in.node).types;
  types.push_back(kTimestampLtz3);
  const int column = static_cast<int>(types.size()) - 1;
  in.node = catalog.add({{in.node}, ClockNode{}, std::move(types)});
  return make_column(column, kTimestampLtz3);
}

void hold_changes(Relation& in, Catalog& catalog) {
  if (!in.updating || lives_by_clock(catalog, in.node)) return;
  // Other queries may read the same steps, and must not wait.
  std::vector<int> steps = nodes_up_to(catalog, in.node);
  std::ranges::sort(steps);
  std::map<int, int> copies;
  for (const int step : steps) {
    PlanNode copy = catalog.node(step);
    for (int& input : copy.inputs) input = copies.at(input);
    if (copy.as<ScanNode>()) copy = {{step}, HoldNode{}, copy.types};
    copies[step] = catalog.node(step).as<HoldNode>() ? copy.inputs[0] : catalog.add(std::move(copy));
  }
  in.node = copies.at(in.node);
}

bool assigns_windows(const ast::WindowCall& w) {
  return w.function.text != "SESSION" && !w.function.text.ends_with("_ROWS");
}

Result<Relation> assign_windows(const ast::WindowCall& w, Relation in, Catalog& catalog) {
  WindowAssignNode node;
  TRY_ASSIGN(node.window, bind_window(w));
  if (!assigns_windows(w))
    return sql_error(w.function.at,
                     w.function.text + " without GROUP BY window_start, window_end is not supported yet");
  materialize(in, catalog);
  TRY_ASSIGN(const Relation::Column* time, time_column(w.time_column, in, catalog));
  const Relation::Role time_role = time->role;
  if (in.updating && time_role == Relation::Role::processing_time)
    return sql_error(w.time_column.at,
                     "the rows of this table change, and a row would be taken back in another window than its own; "
                     "use an event time, or add GROUP BY window_start, window_end");
  if (node.window.kind != WindowKind::tumble) in.keys.clear();  // a row appears in several windows
  node.time_name = time->name;
  node.time = window_time(*time, in, catalog);
  Type time_type{node.time->type.kind, 3};
  for (Relation::Column& c : in.columns)
    if (c.role != Relation::Role::processing_time) c.role = Relation::Role::plain;
  std::vector<Type> types = catalog.node(in.node).types;
  auto add = [&](const char* name, Type type, Relation::Role role) {
    in.columns.push_back({name, make_column(static_cast<int>(types.size()), type), role});
    types.push_back(type);
  };
  add("window_start", kTimestamp3, Relation::Role::window_start);
  add("window_end", kTimestamp3, Relation::Role::window_end);
  add("window_time", time_type, time_role);
  in.node = catalog.add({{in.node}, std::move(node), std::move(types)});
  in.table = -1;
  return in;
}

}  // namespace weir::processor
