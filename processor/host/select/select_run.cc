#include "processor/host/select/select_run.h"

#include <algorithm>

#include <fmt/format.h>

#include "base/cluster/own_topics.h"
#include "base/text/json_text.h"
#include "base/text/json_writer.h"
#include "base/util/long_step.h"
#include "processor/aggregates/function.h"
#include "processor/functions/registry.h"
#include "processor/job/input_topics.h"
#include "processor/outside_wait.h"
#include "processor/plan/output_shape.h"
#include "processor/plan/touches.h"
#include "processor/sql/session.h"
#include "processor/sql/stored_script.h"
#include "processor/sql/syntax/parser.h"
#include "processor/sql/syntax/script_limits.h"
#include "processor/table/values.h"

namespace weir::processor::host {

using processor::BoundedMode;
using processor::StartupMode;

namespace {

constexpr size_t kFetchBytes = 1 << 20;
constexpr Duration kStallTime = std::chrono::seconds(8);  // by then, the diagnosis names an open transaction

std::string columns_json(const std::vector<processor::TableColumn>& columns) {
  std::string out;
  for (const processor::TableColumn& c : columns) {
    out += fmt::format("{}{{\"name\":{},\"type\":{}}}", out.empty() ? "" : ",", json_text(c.name),
                       json_text(processor::type_name(c.type)));
  }
  return "[" + out + "]";
}

}  // namespace

void read_history(processor::Table& table, WallMillis since_ms) {
  if (table.topic == processor::kValuesTopic || table.generated || table.outside) return;
  processor::SourceOptions& source = table.source;
  if (source.bounded == BoundedMode::unbounded) source.bounded = BoundedMode::latest;
  if (source.startup == StartupMode::latest) source.startup = StartupMode::earliest;
  source.group.clear(), source.needs_commit = false;
  source.idle_timeout_ms = 0;  // a partition that is slow to read is not idle
  // The rows of an upsert table may be older than its last changes.
  if (since_ms <= 0 || table.upsert || source.startup != StartupMode::earliest) return;
  source.startup = StartupMode::timestamp;
  source.startup_timestamp_ms = since_ms;
}

std::string listing_json(const TableListing& listing) {
  JsonWriter w;
  w.begin_object().key("columns").begin_array();
  for (const std::string& title : listing.titles)
    w.begin_object().field("name", title).field("type", "STRING").end_object();
  w.end_array().key("rows").begin_array();
  for (size_t r = 0; r < listing.rows.size(); ++r) w.raw(listing.row_json(r));
  return w.end_array().field("records", 0).field("complete", true).end_object().take();
}

std::string select_names(const std::vector<std::string>& scripts, const std::set<std::string>& topics,
                         const std::vector<OthersJob>& others) {
  const JobTables session(scripts, others, topics);
  std::string tables, functions;
  for (const std::string& name : session.names()) {
    tables += fmt::format("{}{{\"name\":{},\"columns\":{}}}", tables.empty() ? "" : ",", json_text(name),
                          columns_json(session.columns_of(name)));
  }
  auto add = [&](const std::string& name) { functions += (functions.empty() ? "" : ",") + json_text(name); };
  for (const std::string& name : processor::aggregate_names()) add(name);
  for (const processor::FunctionFamily& family : processor::function_families())
    for (const processor::Function& f : family.functions) add(f.name);
  std::vector<std::string> own;
  std::ranges::copy_if(topics, std::back_inserter(own), [](const std::string& t) { return !is_unlisted_topic(t); });
  return fmt::format(R"({{"tables":[{}],"topics":{},"functions":[{}]}})", tables, JsonWriter().value(own).take(),
                     functions);
}

namespace {

/// Whether a step may give many rows for each of its input. One record could then keep the thread for minutes.
bool multiplies(const processor::PlanNode& node) {
  if (const auto* join = node.as<processor::TableJoinNode>())
    return processor::gives_pairs(join->kind) || join->keys[0].empty() || join->condition;
  if (const auto* lookup = node.as<processor::LookupNode>()) return lookup->retries > 0;  // or by its pauses
  return node.as<processor::WindowJoinNode>() || node.as<processor::IntervalJoinNode>();
}

}  // namespace

Result<processor::CompiledJob> compile_select(const ClusterTables& script, WallMillis since_ms,
                                              const ScriptTrial& trial) {
  TRY(processor::check_script(script.sql));
  const std::string whole = script.script().text;
  if (processor::declares_functions(whole))
    return Error(ErrorCode::unsupported, "sql", "functions of your own need a job, or `weir sql`");
  const Error no_select(ErrorCode::unsupported, "sql",
                        "only a SELECT can run here; the page Jobs and `weir sql` run jobs and explain them");
  if (script.writes) return no_select;
  TRY(trial.run(processor::script_to_store(whole)));
  auto query = script.compile();
  if (!query) return query;
  if (query->purpose != processor::ScriptPurpose::rows) return no_select;
  if (std::any_of(query->nodes.begin(), query->nodes.end(), multiplies))
    return Error(ErrorCode::unsupported, "sql", "joins can take long; run them with `weir sql`");
  // Scripts and receivers hold passwords, which every other route hides.
  for (const std::string& topic : touches_of(*query).topics_read)
    if (is_secret_topic(topic))
      return Error(ErrorCode::unsupported, "sql",
                   "topic `" + topic + "` may hold passwords; read it with `weir consume`");
  for (processor::InputPlan& input : query->inputs) read_history(input.table, since_ms);
  if (!query->bounded())
    return Error(ErrorCode::unsupported, "sql",
                 "a generated table needs an end here; set 'number-of-rows', or use `weir sql`");
  LeftOut::set_aside(script, *query);
  return query;
}

SelectRun::SelectRun(BridgeEnds ends, std::shared_ptr<const processor::CompiledJob> query,
                     processor::JobCoreOptions options, SelectLimits limits, Done done)
    : runtime_(ends.worker),
      query_(std::move(query)),
      limits_(limits),
      done_(std::move(done)),
      topics_source_(ends),
      source_(ends.worker, topics_source_, *query_),
      select_(query_, SelectCore::Changes::kept_by_arrival, std::move(options)),
      topics_(query_->inputs.size()),
      timeout_([this] {
        finish(
            Error(ErrorCode::request_timed_out, "sql",
                  fmt::format("{} records were read in {} s, and there are more; take a shorter `range`, or let `weir "
                              "sql` do it",
                              core_.stats().rows_in, limits_.time / std::chrono::seconds(1))));
      }) {}

void SelectRun::start(TableCopier copier) {
  source_.copies.copier = std::move(copier);
  runtime_.arm_in(timeout_, limits_.time);
  for (size_t i = 0; i < topics_.size(); ++i) {
    const processor::Table& table = query_->inputs[i].table;
    const bool several = table.source.topics != TopicChoice::one;
    describe_table(several ? static_cast<Source&>(topics_source_) : source_, table, true,
                   [this, i](Result<processor::TopicBounds> topic) {
                     if (!topic) return finish(topic.error());
                     topics_[i] = std::move(*topic);
                     if (++described_ == topics_.size()) begin();
                   });
  }
}

void SelectRun::begin() {
  start_ms_ = runtime_.wall_now();
  const Status begun = select_.begin(topics_, start_ms_);
  working_ = true;
  for (size_t i = 0; begun && i < topics_.size(); ++i)
    for (size_t p = 0; p < topics_[i].partitions.size(); ++p) ask_for_turn({i, static_cast<PartitionId>(p)});
  step(begun);
}

void SelectRun::ask_for_turn(Partition at) {
  const FetchTurns::Key key{at.input, static_cast<size_t>(at.number)};
  turns_.count(key, 0);
  if (core_.partitions(static_cast<int>(at.input))[key.second].status != PartitionStatus::ended) turns_.add(key);
  while (const auto turn = turns_.next(kFetchBytes, read_ahead_allowance()))
    fetch({turn->first, static_cast<PartitionId>(turn->second)});
}

void SelectRun::fetch(Partition at) {
  const auto& progress = core_.partitions(static_cast<int>(at.input))[static_cast<size_t>(at.number)];
  const PartitionOrigin from = origin_or(progress.origin, query_->inputs[at.input].table.topic, at.number,
                                         topics_[at.input].id);
  source_.fetch(from.topic, from.id, from.partition, progress.next_offset, kFetchBytes,
                [this, at](Result<processor::Source::Batches> batches) {
                  if (!batches) return finish(batches.error());
                  Arrival arrival{at, {}};
                  for (const Buffer& b : batches->buffers)
                    arrival.batches.push_back({static_cast<int>(at.input), at.number, b});
                  arrivals_.push_back(std::move(arrival));
                  if (!working_) take_next();
                });
}

void SelectRun::take_next() {
  working_ = !arrivals_.empty();
  if (!working_) return runtime_.arm_in(stall_, kStallTime);
  runtime_.disarm(stall_);
  const Arrival next = std::move(arrivals_.front());
  arrivals_.pop_front();
  const Status taken = unless_unanswered([&] { return core_.add(next.batches); });
  if (taken) ask_for_turn(next.at);
  step(taken);
}

void SelectRun::fail_as_stalled() {
  finish(Error(ErrorCode::request_timed_out, "sql",
               "the last records cannot be read, because a transaction is open or a partition has no leader; `weir "
               "health` says which, and `weir sql` reads up to a transaction"));
}

/// Takes the rows of the last step and decides on the next one.
void SelectRun::step(const Status& last) {
  auto rows = last ? unless_unanswered([&] { return select_.step(start_ms_); })
                   : Result<std::vector<processor::OutputRow>>(last.error());
  report_memory(core_.stats().state_bytes + static_cast<int64_t>(bytes_ + select_.kept_bytes() + turns_.bytes()));
  stop_if_overdue();  // see OutputWriter::emit()
  if (!rows && !core_.is_full()) return finish(rows.error());
  if (rows && !add(std::move(*rows))) return finish(result());
  if (core_.is_full() || bytes_ + select_.kept_bytes() > static_cast<size_t>(limits_.state_bytes)) {
    return finish(Error(ErrorCode::limit_reached, "sql",
                        fmt::format("the query needs more than {} MiB of memory; group by fewer keys, take a shorter "
                                    "`range`, or let `weir sql` do it",
                                    limits_.state_bytes >> 20)));
  }
  if (core_.busy()) return later([this] { step({}); });
  if (core_.finished()) return finish(result());
  later([this] { take_next(); });
}

void SelectRun::later(std::function<void()> next) {
  runtime_.post(lifetime_.guard([this, next = std::move(next)] {
    if (done_) next();
  }));
}

bool SelectRun::add(std::vector<processor::OutputRow> rows) {
  const size_t rows_max = std::min(limits_.rows, static_cast<size_t>(query_->rows_max.value_or(INT64_MAX)));
  for (processor::OutputRow& row : rows) {
    if (full_) break;
    bytes_ += row.value.size();
    rows_.push_back(std::move(row));
    full_ = rows_.size() >= rows_max || bytes_ >= limits_.bytes;
  }
  return !full_;
}

Result<std::string> SelectRun::result() {
  if (select_.keeps_rows()) {
    TRY_ASSIGN(rows_, select_.take_final_rows());
  }
  std::string out = "{\"columns\":" + columns_json(query_->outputs[0].table.columns);
  if (const processor::OutputShape shape = shape_of(*query_, 0); shape.windowed && is_aligned(shape.window.kind))
    out += fmt::format(R"(,"window_ms":{})", shape.window.size_ms);
  out += ",\"rows\":[";
  size_t shown = 0, bytes = 0;
  bool complete = !full_ || rows_.size() == static_cast<size_t>(query_->rows_max.value_or(-1));
  for (const processor::OutputRow& row : rows_) {
    bytes += row.value.size();
    if (shown == limits_.rows || bytes > limits_.bytes) {
      complete = false;
      break;
    }
    out += (shown++ > 0 ? "," : "") + row.value;
  }
  const processor::JobStats stats = core_.stats();
  return out + fmt::format(R"(],"skipped":{},"first_skipped":{},"misfits":{},"late":{},"records":{},"complete":{}}})",
                           stats.rows_skipped, json_text(select_.first_left_out()),
                           json_text(LeftOut::misfits_note(core_)), stats.rows_late, stats.rows_in, complete);
}

void SelectRun::finish(Result<std::string> result) {
  if (!done_) return;
  source_.close();
  runtime_.disarm(timeout_);
  runtime_.disarm(stall_);
  // Not from within the core, which `done` may destroy.
  runtime_.post([done = std::exchange(done_, nullptr), result = std::move(result)] { done(result); });
}

}  // namespace weir::processor::host
