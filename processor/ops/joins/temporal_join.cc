#include "processor/ops/joins/temporal_join.h"

#include <algorithm>

#include "processor/keys/group_table.h"
#include "processor/keys/key_ages.h"
#include "processor/keys/ordered_bytes.h"
#include "processor/ops/unavailable_values.h"

namespace weir::processor {

namespace {

/// A held row's own time, which orders the rows of a key, and a mark: a version that deletes the key, or a row on the
/// left whose key is null.
std::string place_of(int64_t time, bool marked) {
  std::string out;
  append_ordered_bits(out, ordered_bits(time));
  out += static_cast<char>(marked);
  return out;
}
int64_t time_of(std::string_view place) { return ordered_int(ordered_bits_at(place)); }
bool is_marked(std::string_view place) { return place.back() != 0; }

constexpr size_t kPlaceBytes = 9;

}  // namespace

TemporalJoin::Side::Side(const PlanNode& node, int port, WindowRows::Budget& budget)
    : keys(node.as<TemporalJoinNode>()->keys[port]),
      time(node.as<TemporalJoinNode>()->time[port]),
      kept(KeptColumns::of_input(node, node.as<TemporalJoinNode>()->left_columns, port)),
      rows(kept.types, budget) {}

TemporalJoin::TemporalJoin(const PlanNode& node, int64_t state_bytes_max)
    : outer_(is_outer(node.as<TemporalJoinNode>()->kind, 0)),
      budget_{0, state_bytes_max, 0},
      sides_{Side(node, 0, budget_), Side(node, 1, budget_)},
      out_(node.types, node.needed) {}

void TemporalJoin::prepare(int port, const RowBatch& rows, EvalContext& context) {
  Side& side = sides_[port];
  side.keys.eval(rows, context);
  side.kept_columns = side.kept.of(rows);
  side.times = &side.time.eval(rows.columns, rows.rows, context);
  rows.rows.each([&](size_t i) {
    const bool deletes = rows.taken_back && rows.taken_back[i];  // its time may be in the missing value
    if (side.times->null[i] && !deletes) context.fail(i, "the event time is null");
    if (has_placeholders_ && port == 1 && !deletes &&
        std::ranges::any_of(side.kept_columns, [i](const Vector* v) { return is_unavailable(*v, i); }))
      context.fail(i,
                   "the change event lacks a large value that has not changed; give the table of PostgreSQL REPLICA "
                   "IDENTITY FULL");
  });
}

void TemporalJoin::batch(int port, const RowBatch& rows) {
  Side& side = sides_[port];
  std::string key;
  rows.rows.each([&](size_t i) {
    const bool null = side.keys.has_null(i);
    if (null && (port == 1 || !outer_)) return;  // it equals nothing
    key.clear();
    if (!null) key = side.keys.encode(i);
    if (ages_) ages_->touch(key);  // as in Flink, rows of both sides keep a version alive
    const int64_t w = progress_.watermark_of(rows, i);
    if (port == 1) return hold_version(rows, i, key, w);
    const int64_t time = side.times->ints[i], counts_at = std::max(time, w + 1);
    if (!side.rows.add({counts_at + 1, counts_at}, key, place_of(time, null), rows.lane, side.kept_columns, i))
      ++progress_.refused_rows;
  });
}

void TemporalJoin::hold_version(const RowBatch& rows, size_t i, const std::string& key, int64_t w) {
  Side& side = sides_[1];
  const bool deletes = rows.taken_back && rows.taken_back[i];
  auto known = versions_.find(key);
  if (known == versions_.end()) {
    if (deletes) return;
    known = versions_.try_emplace(key).first;
    budget_.bytes += cost(key, known->second);
  }
  Version& version = known->second;
  // A deletion without a time of its own ends the version before it.
  const bool untimed = side.times->null[i] || (has_placeholders_ && deletes && side.times->ints[i] == 0);
  const int64_t time = untimed ? version.last_time : side.times->ints[i];
  const int64_t counts_at = std::max(time, w + 1);
  if (!side.rows.add({counts_at + 1, counts_at}, key, place_of(time, deletes), rows.lane, side.kept_columns, i)) {
    ++progress_.refused_rows;
    if (version.exists || version.waiting > 0) return;
    budget_.bytes -= cost(key, version);
    versions_.erase(known);
    return;
  }
  if (!untimed && time < w && time > version.last_time) ++progress_.late_rows;
  version.last_time = time;
  ++version.waiting;
}

void TemporalJoin::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  WindowRows &left = sides_[0].rows, &right = sides_[1].rows;
  int64_t done = kNoWatermark;  // the end of the last window of `left` that was joined
  while (!context.failed) {
    const WindowRows::Window* row = left.after(done);
    const int64_t next_left = row && row->start <= w ? row->start : kEndOfInput;
    const int64_t next_right = !right.empty() && right.first().start <= w ? right.first().start : kEndOfInput;
    if (next_left == kEndOfInput && next_right == kEndOfInput) break;
    if (next_right <= next_left) {
      send(context);  // before a version changes
      done = kNoWatermark;
      take_versions(right.first());
      continue;
    }
    const WindowRows::Window at = *row;
    done = at.end;
    join(at, context);
    joined_.push_back(at);
  }
  send(context);
  progress_.fired = w;
}

void TemporalJoin::take_versions(WindowRows::Window at) {
  WindowRows& rows = sides_[1].rows;
  for (const WindowRows::Row& row : rows.rows(at)) {
    stop_if_overdue();
    auto known = versions_.find(std::string(row.key));
    Version& version = known->second;
    budget_.bytes -= cost(known->first, version);
    --version.waiting;
    // The same whatever the order in which partitions come.
    const int64_t time = time_of(row.order);
    if (std::pair(time, row.lane) >= std::pair(version.time, version.lane)) {
      version.exists = !is_marked(row.order);
      version.time = time, version.lane = row.lane;
      version.values = version.exists ? row.values : std::string_view();
    }
    if (!version.exists && version.waiting == 0)
      versions_.erase(known);
    else
      budget_.bytes += cost(known->first, version);
  }
  rows.drop(at);
}

void TemporalJoin::join(WindowRows::Window at, EvalContext& context) {
  const size_t left_columns = sides_[0].kept.types.size();
  for (const WindowRows::Row& row : sides_[0].rows.sorted(at)) {
    stop_if_overdue();
    const bool null_key = is_marked(row.order);
    auto known = null_key ? versions_.end() : versions_.find(std::string(row.key));
    const bool found = known != versions_.end() && known->second.exists && known->second.time <= time_of(row.order);
    if (!found && !outer_) continue;
    sides_[0].rows.decode(row, out_.columns(), 0, out_.size());
    if (found) {
      WindowRows::Row version;
      version.values = known->second.values;
      sides_[1].rows.decode(version, out_.columns(), left_columns, out_.size());
    } else {
      for (size_t c = left_columns; c < out_.columns().size(); ++c) out_.columns()[c].null[out_.size()] = 1;
    }
    if (time_of(row.order) < at.start) late_.set(out_.size(), at.start - 1);
    if (out_.end_row(GroupTable::hash_of(row.key), at.start)) emit(late_.take(out_.take()), context);
  }
}

void TemporalJoin::send(EvalContext& context) {
  if (out_.size() && !context.failed) emit(late_.take(out_.take()), context);
  for (const WindowRows::Window& w : joined_) sides_[0].rows.drop(w);
  joined_.clear();
}

void TemporalJoin::expire() {
  for (const Side& side : sides_) side.rows.each([&](const WindowRows::Row& row) { ages_->touch(row.key); });
  std::erase_if(versions_, [&](const auto& version) {
    if (!ages_->expired(version.first)) return false;
    budget_.bytes -= cost(version.first, version.second);
    return true;
  });
}

void TemporalJoin::checkpoint(StateWriter& out) const {
  progress_.save(out);
  for (const Side& side : sides_) side.rows.checkpoint(out);
  out.count(versions_.size());
  for (const auto& [key, v] : versions_) {
    out.string(key);
    out.u8(v.exists);
    out.i64(v.time);
    out.i64(v.lane);
    out.string(v.values);
    out.i64(v.last_time);
    out.count(static_cast<uint64_t>(v.waiting));
    out.may_end_part();
  }
}

bool TemporalJoin::restore(StateReader& in) {
  progress_.load(in);
  for (Side& side : sides_) {
    if (!side.rows.restore(in)) return false;
    for (auto* w = side.rows.after(kNoWatermark); w; w = side.rows.after(w->end))
      for (const WindowRows::Row& row : side.rows.rows(*w))
        if (row.order.size() != kPlaceBytes) return in.fail(), false;
  }
  const GroupKeyCodec codec(sides_[1].kept.types);
  for (uint64_t n = in.count(28); n > 0 && in.ok(); --n) {
    std::string key(in.string());
    Version v;
    v.exists = in.u8();
    v.time = in.i64();
    v.lane = in.i64();
    v.values = in.string();
    v.last_time = in.i64();
    v.waiting = static_cast<int64_t>(in.count(0));
    if (v.exists && !codec.valid(v.values)) return in.fail(), false;
    budget_.bytes += cost(key, v);
    versions_.emplace(std::move(key), std::move(v));
  }
  // Every record that waits has an entry.
  WindowRows& right = sides_[1].rows;
  for (auto* w = right.after(kNoWatermark); w; w = right.after(w->end))
    for (const WindowRows::Row& row : right.rows(*w))
      if (!versions_.contains(std::string(row.key))) return in.fail(), false;
  return in.ok();
}

}  // namespace weir::processor
