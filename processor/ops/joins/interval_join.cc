#include "processor/ops/joins/interval_join.h"

#include <algorithm>

#include "base/util/check.h"

namespace weir::processor {

using State = TimedRows::State;

constexpr int64_t kPairedBytes = 120;  // about what an entry of Side::paired takes

IntervalJoin::Side::Side(const PlanNode& node, int port, WindowRows::Budget& budget)
    : input(make_side(node, *node.as<IntervalJoinNode>(), port)),
      time(node.as<IntervalJoinNode>()->time[port]),
      rows(budget) {
  const auto& join = *node.as<IntervalJoinNode>();
  reach_ms = port == 0 ? -join.lower_ms : join.upper_ms;
  wait_ms = std::max<int64_t>(0, reach_ms) + (join.takes_late ? 1 : 0);
}

void IntervalJoin::Side::watch(uint64_t place) {
  const Row& row = rows.at(place);
  if (row.late && row.state != State::ended) late_ends.emplace(end_of(row), place);
}

int64_t IntervalJoin::Side::first_end() const {
  if (rows.first() == taken) return kEndOfInput;
  return std::min(rows.at(rows.first()).time + wait_ms, late_ends.empty() ? kEndOfInput : late_ends.begin()->first);
}

int64_t IntervalJoin::Side::next_end() const { return input.outer() ? first_end() : kEndOfInput; }

IntervalJoin::IntervalJoin(const PlanNode& node, int64_t state_bytes_max)
    : lower_ms_(node.as<IntervalJoinNode>()->lower_ms),
      upper_ms_(node.as<IntervalJoinNode>()->upper_ms),
      takes_late_(node.as<IntervalJoinNode>()->takes_late),
      budget_{0, state_bytes_max, 0},
      sides_{Side(node, 0, budget_), Side(node, 1, budget_)},
      out_(node, sides_[0].input, sides_[1].input) {}

void IntervalJoin::prepare(int port, const RowBatch& rows, EvalContext& context) {
  Side& side = sides_[port];
  side.input.prepare(rows, context);
  side.times = &side.time.eval(rows.columns, rows.rows, context);
  rows.rows.each([&](size_t i) {
    if (side.times->null[i]) context.fail(i, "the event time is null");
  });
}

void IntervalJoin::batch(int port, const RowBatch& rows) {
  Side& side = sides_[port];
  side.values.encode(side.input.codec(), side.input.kept(), rows.rows);
  rows.rows.each([&](size_t i) {
    const int64_t time = side.times->ints[i];
    const int64_t w = progress_.watermark_of(rows, i);
    const bool partners_gone = time + side.reach_ms + sides_[1 - port].wait_ms <= w;
    if (time <= w && (!takes_late_ || w == kEndOfInput || (partners_gone && !side.input.outer()))) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(i));
      ++progress_.late_rows;
      return;
    }
    const bool null = side.input.has_null(i);
    if (null && !side.input.outer()) return;
    if (!side.rows.add({.event = time, .counts = std::max(time, w + 1)}, rows.lane,
                       null ? State::no_match : State::open, side.input.key(i), side.values.of(i)))
      ++progress_.refused_rows;
  });
}

int64_t IntervalJoin::due() const {
  if (progress_.fired == kEndOfInput) return kEndOfInput;
  int64_t next = kEndOfInput;
  for (const Side& side : sides_)
    next = std::min({next, side.rows.next_ahead(), std::max(side.next_end(), progress_.fired + 1)});
  return next;
}

void IntervalJoin::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  progress_.fired = w;
  for (Side& side : sides_) side.rows.pass(w);
  auto next = [&](const Side& side) {
    return side.taken < side.rows.end() ? side.rows.at(side.taken).time : kEndOfInput;
  };
  for (int64_t left, right; !context.failed;) {
    stop_if_overdue();
    left = next(sides_[0]), right = next(sides_[1]);
    if (left == kEndOfInput && right == kEndOfInput) break;
    end_rows(std::min(left, right) - 1, context);
    take(left <= right ? 0 : 1, context);
  }
  end_rows(w, context);
  if (!out_.empty()) send(context);
  for (Side& side : sides_) side.rows.free_bytes();
}

/// Joins the next row of one side with those of the other side that came before it.
void IntervalJoin::take(int port, EvalContext& context) {
  Side &side = sides_[port], &other = sides_[1 - port];
  side.watch(side.taken);
  Row& row = side.rows.at(side.taken++);
  if (row.state == State::no_match) return;
  if (row.state == State::paired) return forget_paired(side, row);
  const int64_t high = row.event_time() + side.reach_ms;
  // Only a late row can happen before `high` and count after it.
  const int64_t until = other.late_ends.empty() ? high : kEndOfInput;
  other.rows.find(row.hash, row.key(), other.rows.end_of(until, other.taken), [&](Row& partner) {
    stop_if_overdue();
    if (partner.state == State::ended || !match(port, row, partner)) return;
    row.state = partner.state = State::matched;
    give_pair(port, row, partner, context);
  });
  if (!other.paired.empty()) join_with_paired(port, row, context);
}

/// Whether two rows with equal keys are close enough, and neither has ended when the other one counts.
bool IntervalJoin::match(int port, const Row& row, const Row& partner) const {
  const Side &side = sides_[port], &other = sides_[1 - port];
  const int64_t later_ms = partner.event_time() - row.event_time();
  return later_ms <= side.reach_ms && -later_ms <= other.reach_ms && side.end_of(row) >= partner.time &&
         other.end_of(partner) >= row.time;
}

void IntervalJoin::give_pair(int port, const Row& row, const Row& partner, EvalContext& context) {
  const int64_t time = std::max(row.time, partner.time);
  port == 0 ? give(&row, &partner, time, context) : give(&partner, &row, time, context);
}

void IntervalJoin::join_with_paired(int port, const Row& row, EvalContext& context) {
  const Side &side = sides_[port], &other = sides_[1 - port];
  const auto end = other.paired.upper_bound({row.hash, side.end_of(row), UINT32_MAX});
  for (auto one = other.paired.lower_bound({row.hash, row.time - other.wait_ms, 0}); one != end; ++one) {
    stop_if_overdue();
    const Row& partner = one->second;
    if (partner.key() == row.key() && match(port, row, partner)) give_pair(port, row, partner, context);
  }
}

void IntervalJoin::keep_paired(Side& side, const Row& row) {
  side.paired.emplace(std::tuple(row.hash, row.time, row.arrival), row);
  budget_.bytes += kPairedBytes;
}

void IntervalJoin::forget_paired(Side& side, const Row& row) {
  const size_t erased = side.paired.erase({row.hash, row.time, row.arrival});
  CHECK(erased == 1, "a paired row is missing", row.time);
  budget_.bytes -= kPairedBytes;
}

/// A pair is given when the second of its rows is taken or paired.
void IntervalJoin::pair_ahead(EvalContext& context) {
  for (const int port : {0, 1}) {
    Side &side = sides_[port], &other = sides_[1 - port];
    side.rows.each_new_ahead([&](Row& row) {
      stop_if_overdue();
      if (row.state != State::open) return;
      other.rows.find(row.hash, row.key(), other.taken, [&](const Row& partner) {
        stop_if_overdue();
        if (match(port, row, partner)) give_pair(port, row, partner, context);
      });
      join_with_paired(port, row, context);
      row.state = State::paired;
      keep_paired(side, row);
    });
  }
  if (!out_.empty()) send(context);
}

/// Ends the rows that nothing after the watermark `w` can match, in the order of their ends.
void IntervalJoin::end_rows(int64_t w, EvalContext& context) {
  while (!context.failed) {
    const int64_t left = sides_[0].first_end(), right = sides_[1].first_end(), end = std::min(left, right);
    if (end > w || end == kEndOfInput) return;
    const int port = left <= right ? 0 : 1;
    Side& side = sides_[port];
    const bool late = !side.late_ends.empty() && side.late_ends.begin()->first == end;
    Row& row = side.rows.at(late ? side.late_ends.begin()->second : side.rows.first());
    if (side.input.outer() && row.state != State::matched && row.state != State::ended)
      port == 0 ? give(&row, nullptr, end, context) : give(nullptr, &row, end, context);
    row.state = State::ended;
    if (late)
      side.late_ends.erase(side.late_ends.begin());
    else
      side.rows.drop_first();
  }
}

void IntervalJoin::give(const Row* left, const Row* right, int64_t time, EvalContext& context) {
  const std::string_view values[] = {left ? left->values() : std::string_view(),
                                     right ? right->values() : std::string_view()};
  // The watermark behind this operator is held back by the longer wait.
  if ((left && left->late) || (right && right->late))
    late_.set(out_.size(), time - 1 - std::max(sides_[0].wait_ms, sides_[1].wait_ms));
  const bool full = out_.add((left ? left : right)->hash, left ? &values[0] : nullptr, right ? &values[1] : nullptr,
                             time);
  if (full) send(context);
}

void IntervalJoin::send(EvalContext& context) { emit(late_.take(out_.take()), context); }

void IntervalJoin::checkpoint(StateWriter& out) const {
  progress_.save(out);
  for (const Side& side : sides_) side.rows.checkpoint(out);
}

bool IntervalJoin::restore(StateReader& in) {
  progress_.load(in);
  for (Side& side : sides_) {
    if (!side.rows.restore(in, progress_.fired, [&](std::string_view v) { return side.input.codec().valid(v); }))
      return false;
    side.taken = side.rows.end();
    for (uint64_t place = side.rows.first(); place < side.taken; ++place) side.watch(place);
    side.rows.each_ahead([&](const Row& row) {
      if (row.state == State::paired) keep_paired(side, row);
    });
  }
  return in.ok();
}

}  // namespace weir::processor
