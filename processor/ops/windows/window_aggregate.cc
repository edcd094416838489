#include "processor/ops/windows/window_aggregate.h"

#include <algorithm>
#include <utility>

#include "base/util/check.h"

namespace weir::processor {

WindowAggregate::WindowAggregate(const WindowAggregateNode& node, int64_t state_bytes_max, DiskState* disk)
    : disk_(disk),
      slices_{node.window},
      input_(node),
      groups_(node.aggregates, input_.keys(), state_bytes_max, disk),
      time_(node.time),
      results_(groups_.aggregates(), input_.keys(), time_),
      lanes_(groups_.aggregates().order_matters()),
      early_(node.early),
      over_changes_(node.over_changes),
      late_max_ms_(node.late_max_ms),
      states_(kBatchRows),
      placed_(kBatchRows) {}

WindowAggregate::~WindowAggregate() { clear(); }

void WindowAggregate::clear() {
  for (const Pane& p : panes_) groups_.drop(*p.groups);
  panes_.clear();
  groups_.aggregates().clear_dictionary();
  progress_ = {};
  next_end_ = kEndOfInput;
}

const WindowAggregate::Pane* WindowAggregate::pane_for(int64_t slice, int64_t first_end, int64_t lane) {
  Pane wanted{slice, first_end, lane};
  auto it = panes_.lower_bound(wanted);
  if (it == panes_.end() || wanted < *it) {
    wanted.groups = std::make_unique<GroupTable>(groups_.aggregates().words());
    it = panes_.insert(it, std::move(wanted));
    next_end_ = std::min(next_end_, over_changes_ ? next_end_of(*it) : first_end);
  }
  it->changed = true;
  return &*it;
}

void WindowAggregate::batch(int /*port*/, const RowBatch& rows) {
  std::fill(states_.begin(), states_.begin() + static_cast<ptrdiff_t>(rows.size), nullptr);
  groups_.aggregates().arrive(rows.lane, rows.size);
  const size_t n = place_rows(rows);
  // Large tables do not fit in the cache, so slots and states are prefetched a few rows ahead.
  constexpr size_t kAhead = 8;
  const bool large = groups_.groups() > GroupTable::kGroupsInCache;
  for (size_t k = 0; k < n; ++k) {
    if (large && k + 2 * kAhead < n) {
      const Placed &far = placed_[k + 2 * kAhead], &near = placed_[k + kAhead];
      far.table->expect(input_.hash(far.row));
      near.table->expect_state(input_.hash(near.row));
    }
    const size_t i = placed_[k].row;
    states_[i] = groups_.find_or_add(*placed_[k].table, input_.key(i), input_.hash(i));
    if (!states_[i]) ++progress_.refused_rows;
  }
  input_.update(groups_.aggregates(), states_.data());
  keep_to_budget();
}

size_t WindowAggregate::place_rows(const RowBatch& rows) {
  const int64_t lane = lanes_ ? rows.lane : 0, slice_ms = slices_.window.slice_ms;
  // Rows that are a little out of order alternate between two slices.
  struct Recent {
    int64_t slice = 0;
    GroupTable* table = nullptr;
  } recent[2];
  auto within = [slice_ms](const Recent& r, int64_t t) {
    return static_cast<uint64_t>(t) - static_cast<uint64_t>(r.slice) < static_cast<uint64_t>(slice_ms);
  };
  size_t n = 0;
  for (size_t k = 0; k < rows.rows.count; ++k) {
    const size_t i = rows.rows.rows ? rows.rows.rows[k] : k;
    const int64_t t = input_.time(i);
    // The windows that end at or before w + 1 have fired for this row.
    const int64_t w = progress_.watermark_of(rows, i);
    const Recent& last = recent[!within(recent[0], t)];
    if (last.table && within(last, t) && last.slice + slice_ms - 1 > w) [[likely]] {
      placed_[n++] = {last.table, i};
      continue;
    }
    const int64_t closed_at = slices_.last_end(slices_.slice_of(t)) - 1;
    const bool is_late = closed_at <= w;
    if (is_late && (late_max_ms_ == 0 || closed_at + late_max_ms_ < w)) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(i));
      if (!input_.is_taken_back(i)) ++progress_.late_rows;
      continue;
    }
    const int64_t slice = slices_.slice_of(is_late ? w + 1 : t);
    // A row is taken back from the pane that has it. Changes come when their watermark has fired (held_changes.h).
    const int64_t first_end = over_changes_ ? slice + slice_ms : slices_.first_end(slice, w);
    const Pane* pane = pane_for(slice, first_end, lane);
    pane->has_late |= is_late;
    if (is_late) input_.mark_late(i);
    placed_[n] = {pane->groups.get(), i};
    if (first_end == slice + slice_ms) recent[1] = std::exchange(recent[0], {slice, placed_[n].table});
    ++n;
  }
  return n;
}

void WindowAggregate::merge(WindowAggregate& part, int64_t watermark_before) {
  Aggregates& aggregates = groups_.aggregates();
  aggregates.take_texts(part.groups_.aggregates(), [&](const auto& visit) {
    for (const Pane& p : part.panes_)
      for (size_t g = 0; g < p.groups->size(); ++g) visit(p.groups->state(g));
  });
  progress_.late_rows += part.progress_.late_rows;
  const int64_t w = std::max(watermark_before, progress_.fired);
  const size_t count_word = part.groups_.aggregates().words() - 1;
  for (const Pane& from : part.panes_) {
    const bool late = slices_.last_end(from.slice) - 1 <= w;
    const Pane* pane = late ? nullptr
                            : pane_for(from.slice, std::max(from.first_end, slices_.first_end(from.slice, w)), 0);
    for (size_t g = 0; g < from.groups->size(); ++g) {
      const uint64_t* state = from.groups->state(g);
      uint64_t* into = late ? nullptr : groups_.find_or_add(*pane->groups, from.groups->key(state));
      if (into)
        aggregates.merge(into, state);
      else
        (late ? progress_.late_rows : progress_.refused_rows) += static_cast<int64_t>(state[count_word]);
    }
  }
  keep_to_budget();
}

int64_t WindowAggregate::late_window_ms() const {
  for (auto p = panes_.begin(); late_max_ms_ > 0 && p != panes_.end() && p->slice < next_end_; ++p)
    if (p->has_late) return slices_.window.slice_ms;
  return 0;
}

void WindowAggregate::keep_to_budget() {
  if (!groups_.over_budget()) return;
  std::vector<GroupTable*> all;
  for (const Pane& p : panes_) all.push_back(p.groups.get());
  groups_.evict(all);
}

void WindowAggregate::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  if (next_end_ == kEndOfInput || next_end_ - 1 > w) {
    progress_.fired = w;
    return;
  }
  std::vector<Window> due;
  for (const Pane& p : panes_) {
    stop_if_overdue();
    if (p.slice > w) break;
    const int64_t last = slices_.last_end(p.slice);
    for (int64_t end = next_end_of(p); end <= last && end - 1 <= w; end += slices_.window.slice_ms)
      due.push_back({end, slices_.window_start(p.slice, end)});
  }
  std::sort(due.begin(), due.end());
  due_.assign(due.begin(), std::unique(due.begin(), due.end()));
  watermark_ = w;
  resume(context);
}

void WindowAggregate::resume(EvalContext& context) {
  while (stored_ || !due_.empty()) {
    if (!stored_) {
      Window next = due_.front();
      due_.pop_front();
      fire(next, context);
      continue;
    }
    if (stored_->next([&](const RowBatch& rows) { emit(rows, context); })) return;
    stored_.reset();
  }
  end_watermark();
}

void WindowAggregate::end_watermark() {
  const int64_t w = watermark_;
  progress_.fired = w;
  for (auto p = panes_.begin(); p != panes_.end() && slices_.last_end(p->slice) - 1 <= w; p = panes_.erase(p))
    groups_.drop(*p->groups);
  while (!gaps_.empty() && slices_.last_end(gaps_.begin()->first) - 1 <= w) gaps_.erase(gaps_.begin());
  if (slices_.window.kind == WindowKind::cumulate && !disk_ && !over_changes_) fold_fired_panes();
  plan_next_fire();
  groups_.aggregates().sweep_dictionary([&](const auto& visit) {
    for (const Pane& p : panes_)
      for (size_t g = 0; g < p.groups->size(); ++g) visit(p.groups->state(g));
  });
}

/// The panes that a window of CUMULATE has had count for all that follow. They become one pane, or each window would
/// take longer than the one before it.
void WindowAggregate::fold_fired_panes() {
  constexpr size_t kFiredPanesMax = 128;
  std::vector<std::set<Pane>::iterator> fired;
  for (auto p = panes_.begin(); p != panes_.end() && p->slice <= progress_.fired; ++p)
    if (p->first_end - 1 <= progress_.fired) fired.push_back(p);
  if (fired.size() <= kFiredPanesMax) return;
  const Pane& first = *fired.front();
  CHECK(slices_.last_end(first.slice) == slices_.last_end(fired.back()->slice), "panes of different windows");
  for (size_t i = 1; i < fired.size(); ++i) {
    groups_.absorb(*first.groups, *fired[i]->groups);
    first.changed = first.changed || fired[i]->changed;
    panes_.erase(fired[i]);
  }
}

/// Of the windows that a slice belongs to, CUMULATE may have very many: the next one tells enough.
void WindowAggregate::early(EvalContext& context) {
  if (!early_) return;
  std::set<Window> open;
  int64_t listed_from = kEndOfInput, listed_to = kNoWatermark;  // ends that are in `open`: neighbours share most
  for (const Pane& p : panes_) {
    if (!std::exchange(p.changed, false)) continue;
    const int64_t first = next_end_of(p), step = slices_.window.slice_ms;
    const int64_t last = slices_.window.kind == WindowKind::cumulate ? first : slices_.last_end(p.slice);
    if (first < listed_from || first > listed_to) listed_from = listed_to = first;
    for (; listed_to <= last; listed_to += step) {
      stop_if_overdue();
      open.insert({listed_to, slices_.window_start(p.slice, listed_to)});
    }
  }
  for (const Window& w : open) fire(w, context);
}

void WindowAggregate::plan_next_fire() {
  next_end_ = kEndOfInput;
  for (const Pane& p : panes_) {
    if (p.slice >= next_end_) return;
    const int64_t end = next_end_of(p);
    if (end <= slices_.last_end(p.slice)) next_end_ = std::min(next_end_, end);
  }
}

void WindowAggregate::fire(const Window& w, EvalContext& context) {
  const auto first = panes_.lower_bound({w.start, INT64_MIN}), end = panes_.lower_bound({w.end, INT64_MIN});
  std::vector<const GroupTable*> parts;
  for (auto p = first; p != end; ++p)
    if (p->first_end <= w.end) parts.push_back(p->groups.get());
  if (parts.empty()) return;
  if (std::any_of(parts.begin(), parts.end(), [](const GroupTable* t) { return t->on_disk.groups > 0; })) {
    std::vector<GroupTable::OnDisk> tables;
    for (auto p = first; p != end; ++p) {
      if (p->first_end > w.end) continue;
      groups_.write_back(*p->groups);
      tables.push_back(p->groups->on_disk);
    }
    stored_ = std::make_unique<StoredGroups>(groups_.aggregates().calls(), input_.keys(), *disk_, tables, w.start,
                                             w.end, time_);
    return;
  }
  if (parts.size() == 1) return emit_window(w, *parts[0], context);
  GroupTable merged = groups_.merged(parts);
  emit_window(w, merged, context);
  groups_.release(merged);
}

void WindowAggregate::emit_window(const Window& w, const GroupTable& groups, EvalContext& context) {
  std::vector<ResultRows::Group> closed;
  for (size_t g = 0; g < groups.size(); ++g) closed.push_back({groups.key(groups.state(g)), groups.state(g)});
  std::set<size_t> unknown;
  for (auto gap = gaps_.lower_bound({w.start, 0}); gap != gaps_.end() && gap->first < w.end; ++gap)
    unknown.insert(gap->second);
  results_.set_unknown({unknown.begin(), unknown.end()});
  results_.emit(w.start, w.end, std::move(closed), [&](const RowBatch& rows) { emit(rows, context); });
}

void WindowAggregate::checkpoint(StateWriter& out) const {
  progress_.save(out);
  groups_.aggregates().save_dictionary(out);
  out.count(panes_.size());
  for (const Pane& p : panes_) {
    out.i64(p.slice);
    out.i64(p.first_end);
    out.i64(p.lane);
    groups_.save(*p.groups, out);
  }
}

void WindowAggregate::save_gaps(StateWriter& out) const {
  out.count(gaps_.size());
  for (const auto& [slice, aggregate] : gaps_) {
    out.i64(slice);
    out.count(aggregate);
  }
}

void WindowAggregate::load_gaps(StateReader* in, const StoredAggregates* stored) {
  const size_t count = groups_.aggregates().size();
  for (uint64_t left = in ? in->count(9) : 0; left > 0; --left) {
    const int64_t slice = in->i64();
    const size_t aggregate = in->count(0);
    if (slices_.slice_of(slice) != slice || aggregate >= (stored ? stored->places.size() : count)) return in->fail();
    if (const std::optional<size_t> place = stored ? stored->places[aggregate] : aggregate)
      gaps_.emplace(slice, *place);
  }
  for (size_t a = 0; stored && a < count; ++a) {
    if (std::ranges::contains(stored->places, std::optional(a))) continue;
    for (const Pane& p : panes_) gaps_.emplace(p.slice, a);
  }
}

bool WindowAggregate::load(StateReader& in, StateVersion version) {
  CHECK(panes_.empty(), "restore into an operator in use");
  progress_.load(in);
  groups_.aggregates().load_dictionary(in, version);
  uint64_t panes = in.count(24);
  for (uint64_t i = 0; i < panes && in.ok(); ++i) {
    int64_t slice = in.i64(), first_end = in.i64(), lane = in.i64();
    if (slices_.slice_of(slice) != slice || first_end <= slice || first_end > slices_.last_end(slice)) in.fail();
    if (!in.ok()) break;
    if (!groups_.load(*pane_for(slice, first_end, lane)->groups, in, version)) return false;
  }
  plan_next_fire();
  return in.ok();
}

}  // namespace weir::processor
