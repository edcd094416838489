#include "processor/job/search/window_search.h"

#include <algorithm>
#include <map>

#include "base/service/partitions.h"
#include "processor/formats/schema_source.h"
#include "processor/formats/tables/result_reader.h"
#include "processor/functions/user_function.h"
#include "processor/job/scan/piece_reader.h"
#include "processor/job/search/arrival_order.h"
#include "processor/job/search/found_records.h"
#include "processor/job/search/watermark_replay.h"
#include "processor/job/search/window_trace.h"
#include "processor/ops/calc.h"
#include "processor/plan/output_shape.h"

namespace weir::processor {
namespace {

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
               const Table& output, std::vector<size_t> key_columns, std::optional<ColumnCause> cause)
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
        cause_(std::move(cause)),
        has_instants_(trace.time->type.is_instant()),
        local_start_(local_time(window_.start_ms)),
        local_end_(local_time(window_.end_ms)),
        caveats_(trace.caveats),
        arrivals_(window_.job_created_ms),
        replay_(*job_, trace, window_.job_created_ms),
        counted_(window_.limit),
        late_(window_.limit),
        selected_(window_.limit, cause_ ? cause_->order() : ColumnCause::Order::earliest) {
    for (const CalcNode& calc : trace.to_window) to_window_.emplace_back(calc);
    for (const CalcNode& calc : trace.to_key) to_key_.emplace_back(calc);
    context_.zone = job_->zone.get();
    context_.watermark_before = watermark_before_.data();
  }

  bool wants(PartitionId partition) const override { return !arrivals_.holds(partition); }

 private:
  int64_t local_time(WallMillis instant) const { return job_->zone ? job_->zone->to_local(instant) : instant; }
  WallMillis instant_of(int64_t event_time) const {
    return has_instants_ ? event_time : window_instant(job_->zone.get(), event_time);
  }
  bool is_inside(int64_t local) const { return local >= local_start_ && local < local_end_; }
  bool closes_window(int64_t watermark) const { return replay_.local_watermark(watermark) >= local_end_ - 1; }

  void on_begin() override { replay_.set_partitions(partitions().size()); }

  void read(PartitionId partition, const Buffer& batches, Partition& at) override {
    if (!replay_.needs_time()) return read_batches(partition, batches, at.next);
    arrivals_.add(partition, batches, at.next);
  }

  /// Reads runs in the order of their arrival, for as long as no partition can have an earlier one.
  void on_taken() override {
    const auto is_awaited = [&](PartitionId p) { return !partition_at(p).done() && !arrivals_.holds(p); };
    for (PartitionId p = 0; p < std::ssize(partitions()); ++p)
      if (is_awaited(p)) return;
    while (!arrivals_.empty())
      if (is_awaited(read_next_run())) return;
  }

  /// Returns the run's partition.
  PartitionId read_next_run() {
    const ArrivalOrder::Run run = arrivals_.pop();
    replay_.pass_time(run.arrival_ms);
    read_batches(run.partition, run.batches, run.from);
    return run.partition;
  }

  void read_batches(PartitionId partition, const Buffer& batches, Offset from) {
    Partition& at = partition_at(partition);
    Piece piece{.partition = partition, .from = from, .end = at.end};
    piece.buffer_end = batches.data() + batches.size();
    wire::BatchIterator each(batches.bytes());
    while (const auto batch = each.next()) piece.batches.push_back(*batch);
    const int64_t found_before = counted_.count() + late_.count();
    for (reader_.begin(piece, first_lines_[partition]); reader_.more();) {
      reader_.read(1);
      for (size_t i = 0; i < reader_.size(); ++i) take_rows(partition, reader_.rows(i), at);
    }
    if (reader_.failure()) add_caveat("unreadable");
    if (counted_.count() + late_.count() > found_before) copy_values(partition, batches);
    // A job that takes late records drops only very old ones, which are not worth a long search.
    if (replay_.takes_late() && at.end - at.next > kLookBack) at.enough = closes_window(replay_.watermark(partition));
  }

  void take_rows(PartitionId partition, const DecodedRows& decoded, Partition& at) {
    first_lines_[partition] = decoded.first_line;
    decoded.readable.each([&](size_t i) {
      watermark_before_[i] = replay_.watermark(partition);
      if (decoded.watermark->null[i]) return;
      replay_.offer(partition, decoded.watermark->ints[i]);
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
    if (context_.failed) return false;
    const std::vector<uint16_t> inside = rows_inside(time, rows);
    if (inside.empty()) return true;
    rows = {inside.data(), inside.size()};
    if (cause_) cause_->evaluate(columns, rows, moved_, context_);
    for (WindowStep& step : to_key_) step.apply(columns, rows, context_);
    if (context_.failed) return false;
    for (const size_t i : inside)
      if (has_key(columns, i))
        note(i, {.time_ms = instant_of(time.ints[i]), .partition = partition, .offset = decoded.offsets[i]});
    return true;
  }

  /// The rows that count for the window's time. Sets `moved_` for them.
  std::vector<uint16_t> rows_inside(const Vector& time, Selection rows) {
    std::vector<uint16_t> inside;
    rows.each([&](size_t i) {
      if (time.null[i]) return;
      const int64_t own = replay_.local_time(time.ints[i]);
      const int64_t placed = replay_.place(own, replay_.local_watermark(watermark_before_[i]));
      moved_[i] = placed != own;
      if (is_inside(placed)) inside.push_back(static_cast<uint16_t>(i));
      const bool was_late = is_inside(own) ? closes_window(watermark_before_[i]) : is_inside(placed);
      if (was_late && replay_.follows_clock()) add_caveat("clock");
    });
    return inside;
  }

  void note(size_t row, FoundRecords::Record record) {
    if (closes_window(watermark_before_[row])) return late_.add(record);
    record.late = moved_[row];
    counted_.add(record);
    if (!cause_ || !cause_->has(row)) return;
    if (cause_->order() != ColumnCause::Order::earliest) record.ranked = cause_->ranked_value(row);
    selected_.add(record);
  }

  void add_caveat(const char* caveat) {
    if (std::ranges::count(caveats_, caveat) == 0) caveats_.emplace_back(caveat);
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
    // The fields that a column selects by may lie far into a line.
    const size_t bytes_max = cause_ ? 2000 : 500;
    std::multimap<Offset, std::string*> wanted;
    for (FoundRecords* found : {&counted_, &late_, &selected_}) found->add_missing_values(partition, wanted);
    if (wanted.empty()) return;
    const auto copy = [&](const wire::RecordView& record) {
      if (!wanted.contains(record.offset)) return;
      const std::string value = shown(record.value ? as_string(*record.value) : "");
      for (auto [it, end] = wanted.equal_range(record.offset); it != end; ++it)
        *it->second = value.substr(0, bytes_max) + (value.size() > bytes_max ? "…" : "");
    };
    service::each_record(batches.bytes(), 0, copy, [](const auto&, const Error&) {});
  }

  void write(JsonWriter& out, std::vector<std::string>& caveats) override {
    while (!arrivals_.empty()) read_next_run();
    out.field("counted", counted_).field("late", late_);
    if (replay_.takes_late()) out.field("counts_late", true);
    if (cause_) {
      out.key("selected").begin_object().field("column", window_.column);
      out.field("filter", cause_->filter()).field("order", cause_->order());
      selected_.fields(out);
      out.end_object();
    }
    // Behind a partition's watermark, only late records can follow.
    bool closed = true;
    for (PartitionId p = 0; p < std::ssize(partitions()); ++p)
      closed &= partition_at(p).done() || closes_window(replay_.watermark(p));
    if (closed) std::ranges::replace(caveats, std::string("end"), std::string("late_end"));
    // A record from the future does not move a watermark that follows the clock.
    if (!replay_.follows_clock() &&
        std::ranges::any_of(partitions(), [](const Partition& p) { return p.begin > p.log_start; }))
      caveats.emplace_back("watermark");
    caveats.insert(caveats.end(), caveats_.begin(), caveats_.end());
  }

  const std::shared_ptr<const CompiledJob> job_;
  const SoughtWindow window_;
  const RegistryOptions* const registry_;
  const std::vector<RecordRange> no_skips_;
  PieceReader reader_;
  std::map<PartitionId, std::string> first_lines_;  // see PartitionProgress
  std::vector<WindowStep> to_window_, to_key_;
  Evaluator input_time_, time_;  // before and behind to_window_
  const Table& output_;
  const std::vector<size_t> key_columns_;
  std::optional<ColumnCause> cause_;
  const bool has_instants_;                // the event time is a TIMESTAMP_LTZ
  const int64_t local_start_, local_end_;  // Windows follow the clock of the job's zone.
  std::vector<std::string> caveats_;
  EvalContext context_;
  ArrivalOrder arrivals_;
  WatermarkReplay replay_;
  std::vector<int64_t> watermark_before_ = std::vector<int64_t>(kBatchRows);  // by row
  std::vector<bool> moved_ = std::vector<bool>(kBatchRows);  // by row: it was late, and counts in a later window
  std::vector<uint16_t> readable_;
  FoundRecords counted_, late_, selected_;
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
  const auto column_named = [&](const std::string& name) {
    return static_cast<size_t>(std::ranges::find(columns, name, &TableColumn::name) - columns.begin());
  };
  for (const auto& [name, value] : window.key) {
    const size_t c = column_named(name);
    if (std::ranges::count(shape.keys, c) == 0)
      return Error(ErrorCode::invalid_argument, "window", "`" + window.table + "` has no key column `" + name + "`");
    if (c >= trace.known.size() || !trace.known[c]) continue;
    key_columns.push_back(c);
  }
  if (!trace.known.empty() && key_columns.size() < window.key.size()) trace.caveats.emplace_back("key");

  std::optional<ColumnCause> cause;
  if (!window.column.empty()) {
    const size_t c = column_named(window.column);
    if (c == columns.size())
      return Error(ErrorCode::invalid_argument, "window",
                   "`" + window.table + "` has no column `" + window.column + "`");
    cause = trace.groups ? ColumnCause(trace.terms[c], trace.groups->aggregates) : ColumnCause({}, {});
  }
  return std::unique_ptr<TopicSearch>(std::make_unique<WindowSearch>(std::move(job), window, trace, output->table,
                                                                     std::move(key_columns), std::move(cause)));
}

}  // namespace weir::processor
