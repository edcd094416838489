#include "processor/ops/rows/over_aggregate.h"

#include <algorithm>
#include <cstring>

#include "processor/keys/group_table.h"
#include "processor/keys/key_ages.h"

namespace weir::processor {

namespace {

/// The rows of a time that are released by a watermark.
WindowRows::Window slot_of(int64_t time, int64_t released) { return {released + 1, time}; }

void append_i64(std::string& out, int64_t v) { out.append(reinterpret_cast<const char*>(&v), sizeof v); }

size_t input_columns(const PlanNode& node) { return node.types.size() - node.as<OverNode>()->aggregates.size(); }

/// Of the rows that are held: the kept columns, then the arguments.
std::vector<Type> held_types(std::vector<Type> kept, const OverNode& over) {
  for (const AggregateCall& a : over.aggregates)
    if (a.argument) kept.push_back(a.argument->type);
  return kept;
}

}  // namespace

OverAggregate::OverAggregate(const PlanNode& node, int64_t state_bytes_max)
    : over_(*node.as<OverNode>()),
      time_(over_.time),
      partition_(over_.then_by.empty() ? RowKeys(over_.partition_by) : RowKeys(over_.then_by)),
      kept_(node, 0, input_columns(node)),
      kept_values_(kept_.types),
      results_(KeptColumns(node, input_columns(node), node.types.size()).at),
      budget_{0, state_bytes_max, 0},
      rows_(held_types(kept_.types, over_), budget_),
      timers_(over_.rows ? -1 : over_.preceding),
      aggregates_(over_.aggregates),
      out_(node.types, node.needed) {
  for (const AggregateCall& a : over_.aggregates)
    a.argument ? arguments_.emplace_back(a.argument) : arguments_.emplace_back();
  for (const size_t a : results_) result_.emplace_back(node.types[input_columns(node) + a], 1);
}

void OverAggregate::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  times_ = &time_.eval(rows.columns, rows.rows, context);
  rows.rows.each([&](size_t i) {
    if (times_->null[i]) context.fail(i, "the event time is null");
  });
  partition_.eval(rows, context);
  values_ = kept_.of(rows);
  for (auto& a : arguments_)
    if (a) values_.push_back(&a->eval(rows.columns, rows.rows, context));
}

void OverAggregate::batch(int /*port*/, const RowBatch& rows) {
  const bool full = budget_.bytes + aggregates_.external_bytes() > budget_.max;
  rows.rows.each([&](size_t i) {
    const int64_t w = progress_.watermark_of(rows, i), time = times_->ints[i];
    const std::string& key = partition_.encode(i);
    std::optional<int64_t> cleared = kNoWatermark;
    if (bounded()) {
      timers_key_ = key;
      append_i64(timers_key_, rows.lane);
      cleared = timers_.take(timers_key_, time, w);
    }
    const bool late = sorts() ? time < w : time <= w;
    if (!cleared || (late && (!bounded() || w == kEndOfInput))) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(i));
      ++progress_.late_rows;
      return;
    }
    if (ages_) ages_->touch(key);
    order_.clear();
    if (late) append_i64(order_, *cleared);
    const int64_t released = sorts() ? time + 1 : late ? w + 1 : time;
    if (full || !rows_.add(slot_of(time, released), key, order_, rows.lane, values_, i)) ++progress_.refused_rows;
  });
}

void OverAggregate::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  progress_.fired = w;
  while (!rows_.empty() && due() <= w && !context.failed) {
    const WindowRows::Window first = rows_.first();
    forget(first.end - 2);  // what a late row finds must not depend on where the watermark has stopped before
    take(first, context);
    flush_rows(context);
    rows_.drop(first);
  }
  forget(w);
}

std::vector<OwnedState> OverAggregate::states_of(const std::vector<Row>& rows) {
  std::vector<OwnedState> states;
  std::vector<Vector> values;
  std::vector<uint64_t*> into(std::min(rows.size(), kBatchRows));
  for (Type t : rows_.types()) values.emplace_back(t, into.size());
  for (size_t from = 0; from < rows.size(); from += kBatchRows) {
    size_t n = std::min(kBatchRows, rows.size() - from);
    for (size_t i = 0; i < n; ++i) {
      const Row& row = rows[from + i];
      rows_.decode(row, values, 0, i);
      bool same = !over_.rows && from + i > 0 && rows[from + i - 1].key == row.key;
      if (!same) states.emplace_back(aggregates_);
      into[i] = states.back().words();
    }
    aggregates_.arrive(0, n);  // the rows are in their final order
    size_t argument = kept_.at.size();
    for (size_t a = 0; a < aggregates_.size(); ++a)
      aggregates_.update(a, arguments_[a] ? &values[argument++] : nullptr, nullptr, into.data(), n);
  }
  return states;
}

std::map<std::string, OverAggregate::Partition, std::less<>>::iterator OverAggregate::partition_of(const Row& row) {
  auto at = frames_.find(row.key);
  if (at != frames_.end() && row.order.size() == sizeof(int64_t)) {
    int64_t cleared;
    std::memcpy(&cleared, row.order.data(), sizeof cleared);
    if (at->second.released <= cleared) frames_.erase(at), at = frames_.end();
  }
  return at != frames_.end() ? at : frames_.try_emplace(std::string(row.key), aggregates_).first;
}

void OverAggregate::take(WindowRows::Window slot, EvalContext& context) {
  const int64_t time = slot.start;
  released_ = slot.end - 1;
  const std::vector<Row>& rows = rows_.sorted(slot);
  if (sorts()) {
    for (size_t i = 0; i < rows.size() && !context.failed; ++i) give(rows[i], time, context);
    return;
  }
  std::vector<OwnedState> states = states_of(rows);
  size_t next = 0;
  for (size_t i = 0; i < rows.size() && !context.failed;) {
    auto partition = partition_of(rows[i]);
    partition->second.released = released_;
    Frame& f = partition->second.frame;
    f.push(time, std::move(states[next++]), bounded());
    if (bounded()) narrow(f, time, context);
    if (bounded() && !over_.rows) idle_at_.emplace(silent_at(time), partition->first);
    result_texts_.clear();
    f.finish(results_, result_, result_texts_);
    do give(rows[i++], time, context);
    while (!over_.rows && i < rows.size() && rows[i].key == partition->first && !context.failed);
  }
}

void OverAggregate::narrow(Frame& frame, int64_t time, EvalContext& context) {
  while (over_.rows ? frame.size() > static_cast<size_t>(over_.preceding) + 1
                    : frame.oldest_time() < time - over_.preceding) {
    if (frame.pop_oldest(budget_.max)) continue;
    ++progress_.refused_rows;
    return context.fail(0, "OVER needs more memory than 'weir.job.state.bytes.max'; raise that, or look at fewer rows");
  }
}

void OverAggregate::give(const Row& row, int64_t time, EvalContext& context) {
  constexpr size_t kBatchTextBytesMax = 16 << 20;
  std::vector<Vector>& columns = out_.columns();
  const size_t at_row = out_.size();
  kept_values_.decode(row.values, columns, 0, at_row);
  for (size_t r = 0; r < results_.size(); ++r)
    copy_value(result_[r], 0, columns[kept_.at.size() + r], at_row, out_texts_);
  if (!row.order.empty()) late_.set(at_row, released_ - 1);
  uint64_t hash = GroupTable::hash_of(row.key);
  if (out_.end_row(hash, time) || out_texts_.used() > kBatchTextBytesMax) flush_rows(context);
}

void OverAggregate::flush_rows(EvalContext& context) {
  if (out_.size() && !context.failed) emit(late_.take(out_.take()), context);
  out_texts_.clear();
}

/// Drops the frames that no later row can look at.
void OverAggregate::forget(int64_t w) {
  while (!idle_at_.empty() && idle_at_.begin()->first < w) {
    auto frame = frames_.find(idle_at_.begin()->second);
    if (frame != frames_.end() && silent_at(frame->second.frame.newest_time()) < w) frames_.erase(frame);
    idle_at_.erase(idle_at_.begin());
  }
  timers_.forget(w);
}

void OverAggregate::expire() {
  rows_.each([&](const Row& row) { ages_->touch(row.key); });  // rows that wait keep their partitions alive
  std::erase_if(frames_, [&](const auto& frame) {
    if (!ages_->expired(frame.first)) return false;
    timers_.drop(frame.first);
    return true;
  });
}

OperatorStats OverAggregate::stats() const {
  return {progress_.late_rows, progress_.refused_rows, budget_.rows + static_cast<int64_t>(frames_.size()),
          budget_.bytes + aggregates_.external_bytes()};
}

void OverAggregate::checkpoint(StateWriter& out) const {
  progress_.save(out);
  rows_.checkpoint(out);
  aggregates_.save_dictionary(out);
  out.count(frames_.size());
  for (const auto& [key, partition] : frames_) {
    out.may_end_part();
    out.string(key);
    out.i64(partition.released);
    partition.frame.save(out);
  }
  timers_.save(out);
}

bool OverAggregate::restore(StateReader& in) {
  progress_.load(in);
  if (!rows_.restore(in)) return false;
  aggregates_.load_dictionary(in);
  for (uint64_t n = in.count(3); n > 0 && in.ok(); --n) {
    auto added = frames_.try_emplace(std::string(in.string()), aggregates_);
    Partition& partition = added.first->second;
    partition.released = in.i64();
    if (!added.second || !partition.frame.load(in)) return in.fail(), false;
    if (!bounded() || over_.rows) continue;
    if (partition.frame.size() == 0) return in.fail(), false;
    idle_at_.emplace(silent_at(partition.frame.newest_time()), added.first->first);
  }
  return timers_.load(in);
}

}  // namespace weir::processor
