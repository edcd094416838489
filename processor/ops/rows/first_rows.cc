#include "processor/ops/rows/first_rows.h"

#include <unordered_set>

#include "processor/keys/group_table.h"
#include "processor/keys/key_ages.h"

namespace weir::processor {

FirstRows::FirstRows(const PlanNode& node, int64_t state_bytes_max)
    : node_(*node.as<FirstRowsNode>()),
      bytes_max_(state_bytes_max),
      partition_(node_.partition_by),
      kept_(node, 0, node.types.size()),
      codec_(kept_.types),
      out_(node.types, node.needed) {
  if (node_.time) time_.emplace(node_.time);
}

void FirstRows::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  partition_.eval(rows, context);
  if (node_.refuses_more) {
    std::unordered_set<std::string> in_batch;
    rows.rows.each([&](size_t i) {
      const std::string& key = partition_.encode(i);
      if (keys_.contains(key) || !in_batch.insert(key).second) context.fail(i, kSeveralRows);
    });
  }
  if (!time_) return;
  times_ = &time_->eval(rows.columns, rows.rows, context);
  rows.rows.each([&](size_t i) {
    if (times_->null[i]) context.fail(i, "the event time is null");
  });
}

void FirstRows::batch(int /*port*/, const RowBatch& rows) {
  const std::vector<const Vector*> columns = kept_.of(rows);
  rows.rows.each([&](size_t i) {
    if (time_) return take_by_time(i, rows, columns);
    const std::string& key = partition_.encode(i);
    Seen* known = seen(key);
    if (!known || known->rows == node_.skipped + node_.count) return;
    if (ages_) ages_->touch(key);  // as in Flink, a row that is left out does not keep the key alive
    if (++known->rows > node_.skipped) ready_.emplace_back(key, codec_.encode(columns, i, scratch_));
  });
}

/// The state of a key; null if it is new and there is no room for it.
FirstRows::Seen* FirstRows::seen(const std::string& key) {
  if (auto known = keys_.find(key); known != keys_.end()) return &known->second;
  if (bytes_ + cost(key) > bytes_max_) {
    ++progress_.refused_rows;
    return nullptr;
  }
  bytes_ += cost(key);
  return &keys_[key];
}

void FirstRows::take_by_time(size_t i, const RowBatch& rows, const std::vector<const Vector*>& columns) {
  const int64_t time = times_->ints[i], w = progress_.watermark_of(rows, i);
  // Flink still takes a row whose time is that of the watermark.
  if (time < w || w == kEndOfInput) {
    if (rows.late) rows.late->push_back(static_cast<uint16_t>(i));
    ++progress_.late_rows;
    return;
  }
  const std::string& key = partition_.encode(i);
  Seen* known = seen(key);
  if (!known) return;
  if (known->rows > 0) {
    const auto first = waiting_.find({known->time, key});
    if (first == waiting_.end()) return;  // it was given
    if (std::pair(known->time, first->second.lane) <= std::pair(time, rows.lane)) return;
    bytes_ -= static_cast<int64_t>(first->second.values.size());
    waiting_.erase(first);
  }
  *known = {1, time};
  std::string values(codec_.encode(columns, i, scratch_));
  bytes_ += static_cast<int64_t>(values.size());
  waiting_.emplace(std::pair(time, key), Waiting{rows.lane, std::move(values)});
}

void FirstRows::flush(EvalContext& context) {
  for (const auto& [key, values] : ready_) give(key, values, context);
  ready_.clear();
  out_.take([&](const RowBatch& rows) { emit(rows, context); });
}

void FirstRows::watermark(int64_t w, EvalContext& context) {
  progress_.fired = std::max(progress_.fired, w);
  while (!waiting_.empty() && waiting_.begin()->first.first < w && !context.failed) {
    const auto first = waiting_.begin();
    give(first->first.second, first->second.values, context);
    if (ages_) ages_->touch(first->first.second);
    bytes_ -= static_cast<int64_t>(first->second.values.size());
    waiting_.erase(first);
  }
  if (!context.failed) out_.take([&](const RowBatch& rows) { emit(rows, context); });
}

void FirstRows::give(const std::string& key, const std::string& values, EvalContext& context) {
  codec_.decode(out_.arena().copy(values), out_.columns(), 0, out_.size());
  if (out_.end_row(GroupTable::hash_of(key), false)) out_.take([&](const RowBatch& rows) { emit(rows, context); });
}

void FirstRows::expire() {
  std::erase_if(keys_, [&](const auto& entry) {
    const auto& [key, known] = entry;
    if (waiting_.contains({known.time, key}) || !ages_->expired(key)) return false;
    bytes_ -= cost(key);
    return true;
  });
}

void FirstRows::checkpoint(StateWriter& out) const {
  progress_.save(out);
  out.count(keys_.size());
  for (const auto& [key, known] : keys_) out.string(key), out.i64(known.rows), out.i64(known.time), out.may_end_part();
  out.count(waiting_.size());
  for (const auto& [place, row] : waiting_) {
    out.i64(place.first), out.string(place.second), out.i64(row.lane), out.string(row.values);
    out.may_end_part();
  }
}

bool FirstRows::restore(StateReader& in) {
  progress_.load(in);
  for (uint64_t n = in.count(17); n > 0 && in.ok(); --n) {
    const std::string key(in.string());
    keys_[key].rows = in.i64();
    keys_[key].time = in.i64();
    bytes_ += cost(key);
  }
  for (uint64_t n = in.count(18); n > 0 && in.ok(); --n) {
    const int64_t time = in.i64();
    std::string key(in.string());
    const int64_t lane = in.i64();
    std::string values(in.string());
    if (!in.ok() || !codec_.valid(values)) return in.fail(), false;
    bytes_ += static_cast<int64_t>(values.size());
    waiting_.emplace(std::pair(time, std::move(key)), Waiting{lane, std::move(values)});
  }
  return in.ok();
}

}  // namespace weir::processor
