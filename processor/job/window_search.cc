#include "processor/job/window_search.h"

#include <algorithm>
#include <tuple>

#include "base/service/partitions.h"
#include "processor/formats/result_reader.h"
#include "processor/formats/schema_source.h"
#include "processor/functions/user_function.h"
#include "processor/job/piece_reader.h"
#include "processor/ops/calc.h"
#include "processor/plan/output_shape.h"
#include "processor/sql/parser.h"

namespace weir::processor {
namespace {

/// How the key and the time of an output's rows come from one input.
struct WindowTrace {
  int input = 0;
  std::vector<CalcNode> to_window{};  // from the input's columns to those that `time` reads
  ExprPtr time{};
  std::vector<CalcNode> to_key{};  // from there to the output's columns
  std::vector<bool> known{};       // by column of the output: whether `to_key` gives it
  std::vector<std::string> caveats{};
};

/// Adds the columns of a step that depend on the group's key alone.
void trace_keys(const CalcNode& calc, WindowTrace& trace) {
  CalcNode& step = trace.to_key.emplace_back();
  for (const ExprPtr& e : calc.columns) {
    std::vector<int> reads;
    if (e) collect_columns(*e, reads);
    const bool known = std::ranges::all_of(reads, [&](int c) { return trace.known[static_cast<size_t>(c)]; });
    step.columns.push_back(known ? e : nullptr);
  }
  trace.known.clear();
  for (const ExprPtr& e : step.columns) trace.known.push_back(e != nullptr);
}

/// Follows the steps from the scan to the sink. False unless they are one GROUP BY over windows in event time, with
/// nothing but expressions before it, and expressions and ranks behind it.
bool trace_steps(const std::vector<const PlanNode*>& path, WindowTrace& trace) {
  for (const PlanNode* node : path) {
    const auto* calc = node->as<CalcNode>();
    const auto* groups = node->as<WindowAggregateNode>();
    if (calc && !trace.time) {
      trace.to_window.push_back(*calc);
    } else if (groups && !trace.time && groups->time && groups->window.kind != WindowKind::rows) {
      trace.time = groups->time;
      std::vector<ExprPtr>& columns = trace.to_key.emplace_back().columns;
      columns.resize(node->types.size());
      std::ranges::copy(groups->keys, columns.begin() + kFirstKeyColumn);
      for (const ExprPtr& e : columns) trace.known.push_back(e != nullptr);
      if (groups->window.kind == WindowKind::session) trace.caveats = {"lateness"};
    } else if (calc) {
      if (!calc->columns.empty()) trace_keys(*calc, trace);
    } else if (node->as<WindowRankNode>() && trace.time) {
      trace.known.push_back(false);
    } else if (!node->as<ScanNode>() && !node->as<SinkNode>()) {
      return false;
    }
  }
  return trace.time != nullptr;
}

Result<WindowTrace> trace_window(const CompiledJob& job, const OutputPlan& output) {
  std::vector<const PlanNode*> path = {&job.nodes[static_cast<size_t>(output.node)]};
  while (!path.back()->inputs.empty()) path.push_back(&job.nodes[static_cast<size_t>(path.back()->inputs[0])]);
  std::ranges::reverse(path);
  WindowTrace trace{.input = path[0]->as<ScanNode>()->input};
  const Table& table = job.inputs[static_cast<size_t>(trace.input)].table;
  if (!table.time || !table.watermark ||
      std::ranges::any_of(path, [](const PlanNode* node) { return node->as<ClockNode>(); }))
    return Error(ErrorCode::unsupported, "window", "these windows are in processing time, which records do not hold");
  if (table.source.topics != TopicChoice::one)
    return Error(ErrorCode::unsupported, "window", "the job's table has several topics; search each of them by time");
  if (table.outside) return Error(ErrorCode::unsupported, "window", "the job's input is not a topic");
  if (table.generated) return Error(ErrorCode::unsupported, "window", "the job's input is generated, and not kept");
  const auto inserts = std::ranges::count(job.outputs, output.table.name, [](const auto& o) { return o.table.name; });
  // Each evaluation of a user's function would start a process.
  if (inserts > 1 || declares_functions(job.sql) || !trace_steps(path, trace))
    return WindowTrace{.input = trace.input, .time = table.time, .caveats = {"time_only"}};
  if (table.source.idle_timeout_ms > 0 || table.source.max_wait_ms > 0) trace.caveats = {"lateness"};
  if (table.source.startup != StartupMode::earliest || !table.source.group.empty())
    trace.caveats.emplace_back("job_start");
  return trace;
}

/// A CalcNode that leaves its rows with the caller.
class WindowStep {
 public:
  explicit WindowStep(const CalcNode& node) {
    if (node.where) where_.emplace(node.where);
    for (const ExprPtr& e : node.columns) e ? columns_.emplace_back(e) : columns_.emplace_back();
  }
  void apply(Columns& columns, Selection& rows, EvalContext& context) {
    if (where_ && !context.failed) rows = where_true(where_->eval(columns, rows, context), rows, passing_);
    if (columns_.empty() || context.failed) return;
    Columns out;
    for (auto& e : columns_) out.at.push_back(e ? &e->eval(columns, rows, context) : nullptr);
    columns = std::move(out);
  }

 private:
  std::optional<Evaluator> where_;
  std::vector<std::optional<Evaluator>> columns_;
  std::vector<uint16_t> passing_;
};

class WindowSearch final : public TopicSearch {
 public:
  /// `output` is a table of the job, and `key_columns` are those of its columns that are compared.
  WindowSearch(std::shared_ptr<const CompiledJob> job, SoughtWindow window, const WindowTrace& trace,
               const Table& output, std::vector<size_t> key_columns)
      : TopicSearch(job->inputs[static_cast<size_t>(trace.input)].table.topic, window.start_ms),
        job_(std::move(job)),
        window_(std::move(window)),
        registry_(registry_of(job_->inputs[static_cast<size_t>(trace.input)].table.format)),
        reader_(trace.input, job_->inputs[static_cast<size_t>(trace.input)], job_->zone.get(), no_skips_,
                PieceReader::OnError::set_aside),
        input_time_(job_->inputs[static_cast<size_t>(trace.input)].table.time),
        time_(trace.time),
        output_(output),
        key_columns_(std::move(key_columns)),
        has_instants_(trace.time->type.is_instant()),
        local_start_(local_time(window_.start_ms)),
        local_end_(local_time(window_.end_ms)),
        caveats_(trace.caveats) {
    for (const CalcNode& calc : trace.to_window) to_window_.emplace_back(calc);
    for (const CalcNode& calc : trace.to_key) to_key_.emplace_back(calc);
    context_.zone = job_->zone.get();
    context_.watermark_before = watermark_before_.data();
  }

 private:
  static constexpr size_t kValueBytesMax = 500;
  struct Found {
    int64_t count = 0;
    std::map<std::tuple<WallMillis, PartitionId, Offset>, std::string> earliest;
  };

  int64_t local_time(WallMillis instant) const { return job_->zone ? job_->zone->to_local(instant) : instant; }
  WallMillis instant_of(int64_t event_time) const {
    return has_instants_ ? event_time : window_instant(job_->zone.get(), event_time);
  }
  bool is_inside(int64_t event_time) const {
    const int64_t local = has_instants_ ? local_time(event_time) : event_time;
    return local >= local_start_ && local < local_end_;
  }
  bool closes_window(int64_t watermark) const {
    const bool converts = has_instants_ && job_->zone && watermark != kNoWatermark;
    return (converts ? job_->zone->passed(watermark) : watermark) >= local_end_ - 1;
  }

  void read(PartitionId partition, const Buffer& batches, Partition& at) override {
    Piece piece{.partition = partition, .from = at.next, .end = at.end};
    piece.buffer_end = batches.data() + batches.size();
    wire::BatchIterator each(batches.bytes());
    while (const auto batch = each.next()) piece.batches.push_back(*batch);
    const int64_t found_before = counted_.count + late_.count;
    for (reader_.begin(piece); reader_.more();) {
      reader_.read(1);
      for (size_t i = 0; i < reader_.size(); ++i) take_rows(partition, reader_.rows(i), at);
    }
    if (reader_.failure() && std::ranges::count(caveats_, "unreadable") == 0) caveats_.emplace_back("unreadable");
    if (counted_.count + late_.count > found_before) copy_values(partition, batches);
  }

  void take_rows(PartitionId partition, const DecodedRows& decoded, Partition& at) {
    int64_t& watermark = watermarks_.try_emplace(partition, kNoWatermark).first->second;
    decoded.readable.each([&](size_t i) {
      watermark_before_[i] = watermark;
      if (decoded.watermark->null[i]) return;
      watermark = std::max(watermark, decoded.watermark->ints[i]);
      if (at.first_ms) return;
      const auto row = static_cast<uint16_t>(i);
      at.first_ms = instant_of(input_time_.eval({decoded.reader.columns()}, {&row, 1}, context_).ints[i]);
    });
    // The job has not counted a row on which an expression fails.
    Selection rows = decoded.readable;
    while (rows.count > 0 && !match(partition, decoded, rows) && context_.failed_row != kNoRow)
      rows = without(rows, context_.failed_row, readable_);
  }

  /// Notes the rows of the window and key. False if an expression has failed; nothing was noted then.
  bool match(PartitionId partition, const DecodedRows& decoded, Selection rows) {
    context_.arena.clear();
    context_.failed = false;
    Columns columns{decoded.reader.columns()};
    for (WindowStep& step : to_window_) step.apply(columns, rows, context_);
    if (context_.failed) return false;
    const Vector& time = time_.eval(columns, rows, context_);
    std::vector<uint16_t> inside;
    rows.each([&](size_t i) {
      if (!time.null[i] && is_inside(time.ints[i])) inside.push_back(static_cast<uint16_t>(i));
    });
    if (inside.empty()) return !context_.failed;
    rows = {inside.data(), inside.size()};
    for (WindowStep& step : to_key_) step.apply(columns, rows, context_);
    if (context_.failed) return false;
    for (const size_t i : inside) {
      if (!has_key(columns, i)) continue;
      Found& found = closes_window(watermark_before_[i]) ? late_ : counted_;
      ++found.count;
      found.earliest.try_emplace({instant_of(time.ints[i]), partition, decoded.offsets[i]});
      if (found.earliest.size() > window_.limit) found.earliest.erase(std::prev(found.earliest.end()));
    }
    return true;
  }

  bool has_key(const Columns& columns, size_t row) const {
    return std::ranges::all_of(key_columns_, [&](size_t c) {
      return window_.key.at(output_.columns[c].name) ==
             result_key_text(output_, c, *columns.at[c], row).value_or("NULL");
    });
  }

  /// As JSON, if a registry has its schema.
  std::string shown(std::string_view value) const {
    if (const auto id = schema::id_in_prefix(value); id && registry_)
      if (const auto written = registry_->source->by_id(*id))
        if (auto json = (*written)->to_json(value.substr(schema::kPrefixBytes))) return std::move(*json);
    return std::string(value);
  }

  void copy_values(PartitionId partition, const Buffer& batches) {
    std::multimap<Offset, std::string*> wanted;
    for (Found* found : {&counted_, &late_})
      for (auto& [place, value] : found->earliest)
        if (std::get<1>(place) == partition) wanted.emplace(std::get<2>(place), &value);
    const auto copy = [&](const wire::RecordView& record) {
      if (!wanted.contains(record.offset)) return;
      const std::string value = shown(record.value ? as_string(*record.value) : "");
      for (auto [it, end] = wanted.equal_range(record.offset); it != end; ++it)
        *it->second = value.substr(0, kValueBytesMax) + (value.size() > kValueBytesMax ? "…" : "");
    };
    service::each_record(batches.bytes(), 0, copy, [](const auto&, const Error&) {});
  }

  void write(JsonWriter& out, std::vector<std::string>& caveats) override {
    for (const auto& [name, found] : {std::pair("counted", &counted_), std::pair("late", &late_)}) {
      out.key(name).begin_object().field("count", found->count).key("records").begin_array();
      for (const auto& [place, value] : found->earliest) {
        const auto [time_ms, partition, offset] = place;
        out.begin_object().field("partition", partition).field("offset", offset);
        out.field("event_time_ms", time_ms).field("value", value).end_object();
      }
      out.end_array().end_object();
    }
    // Behind a partition's watermark, only late records can follow.
    bool closed = true;
    for (size_t p = 0; p < partitions().size(); ++p) {
      const auto watermark = watermarks_.find(static_cast<PartitionId>(p));
      closed &= partitions()[p].done() || (watermark != watermarks_.end() && closes_window(watermark->second));
    }
    if (closed) std::ranges::replace(caveats, std::string("end"), std::string("late_end"));
    if (std::ranges::any_of(partitions(), [](const Partition& p) { return p.begin > p.log_start; }))
      caveats.emplace_back("watermark");
    caveats.insert(caveats.end(), caveats_.begin(), caveats_.end());
  }

  const std::shared_ptr<const CompiledJob> job_;
  const SoughtWindow window_;
  const RegistryOptions* const registry_;
  const std::vector<RecordRange> no_skips_;
  PieceReader reader_;
  std::vector<WindowStep> to_window_, to_key_;
  Evaluator input_time_, time_;  // before and behind to_window_
  const Table& output_;
  const std::vector<size_t> key_columns_;
  const bool has_instants_;                // the event time is a TIMESTAMP_LTZ
  const int64_t local_start_, local_end_;  // Windows follow the clock of the job's zone.
  std::vector<std::string> caveats_;
  EvalContext context_;
  std::map<PartitionId, int64_t> watermarks_;
  std::vector<int64_t> watermark_before_ = std::vector<int64_t>(kBatchRows);  // by row
  std::vector<uint16_t> readable_;
  Found counted_, late_;
};

}  // namespace

Result<std::unique_ptr<TopicSearch>> search_window(std::shared_ptr<const CompiledJob> job, const SoughtWindow& window) {
  const auto output = std::ranges::find_if(
      job->outputs, [&](const OutputPlan& o) { return o.is_insert() && o.table.name == window.table; });
  const OutputShape shape = output == job->outputs.end()
                                ? OutputShape()
                                : shape_of(*job, static_cast<size_t>(output - job->outputs.begin()));
  if (!shape.windowed)
    return Error(ErrorCode::not_found, "window", "the job writes no windows to a table `" + window.table + "`");
  TRY_ASSIGN(WindowTrace trace, trace_window(*job, *output));

  std::vector<size_t> key_columns;
  const std::vector<TableColumn>& columns = output->table.columns;
  for (const auto& [name, value] : window.key) {
    const auto c = static_cast<size_t>(std::ranges::find(columns, name, &TableColumn::name) - columns.begin());
    if (std::ranges::count(shape.keys, c) == 0)
      return Error(ErrorCode::invalid_argument, "window", "`" + window.table + "` has no key column `" + name + "`");
    if (c >= trace.known.size() || !trace.known[c]) continue;
    key_columns.push_back(c);
  }
  if (!trace.known.empty() && key_columns.size() < window.key.size()) trace.caveats.emplace_back("key");
  return std::unique_ptr<TopicSearch>(
      std::make_unique<WindowSearch>(std::move(job), window, trace, output->table, std::move(key_columns)));
}

}  // namespace weir::processor
