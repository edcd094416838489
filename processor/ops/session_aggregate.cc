#include "processor/ops/session_aggregate.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "base/util/check.h"
#include "processor/ops/group_table.h"
#include "processor/ops/short_bytes.h"
#include "processor/plan/same.h"

namespace weir::processor {

namespace {

bool contains(const std::vector<ExprPtr>& exprs, const ExprPtr& e) {
  return std::any_of(exprs.begin(), exprs.end(), [&](const ExprPtr& x) { return same(x, e); });
}

}  // namespace

SessionAggregate::SessionAggregate(const WindowAggregateNode& node, int64_t state_bytes_max)
    : gap_ms_(node.window.size_ms),
      state_bytes_max_(state_bytes_max),
      keys_apart_(std::all_of(node.partition_by.begin(), node.partition_by.end(),
                              [&](const ExprPtr& e) { return contains(node.keys, e); })),
      one_group_(same(node.partition_by, node.keys)),
      aggregates_(node.aggregates),
      session_words_(one_group_ ? aggregates_.words() : sizeof(SessionGroups) / 8),
      input_(node),
      results_(aggregates_, input_.keys(), node.time),
      states_(kBatchRows) {}

SessionAggregate::~SessionAggregate() {
  keys_.each([&](SessionKey& key) {
    while (Session* s = key.first) {
      key.first = s->next;
      remove_session(key, s);
    }
    remove_key(&key);
  });
}

int64_t SessionAggregate::group_cost(std::string_view key) const {
  return static_cast<int64_t>(GroupTable::cost(aggregates_.words(), key.size()));
}

SessionKey* SessionAggregate::add_key(std::string_view name) {
  auto* key = new (pool_.take(SessionKey::bytes(session_words_, name.size()))) SessionKey;
  key->name_size = static_cast<uint32_t>(name.size());
  copy_bytes(key + 1, name.data(), name.size());
  return key;
}

/// Its sessions must have been removed.
void SessionAggregate::remove_key(SessionKey* key) {
  pool_.give_back(key, SessionKey::bytes(session_words_, key->name_size));
}

/// A session with an empty state, or without groups. It is not in the key's chain yet.
Session* SessionAggregate::add_session(SessionKey& key) {
  auto* session = new (key.room_taken ? pool_.take(Session::bytes(session_words_)) : key.room()) Session;
  key.room_taken = 1;
  table_bytes_ += session_cost(key.name());
  if (one_group_) {
    std::fill_n(session->words(), session_words_, 0);
    table_bytes_ += group_cost(key.name());
    ++groups_;
  } else {
    new (session->words()) SessionGroups;
  }
  return session;
}

/// The session must not be in the key's chain any more.
void SessionAggregate::remove_session(SessionKey& key, Session* session) {
  clear_reach(*session);
  table_bytes_ -= session_cost(key.name());
  if (one_group_) {
    aggregates_.release(session->words());
    table_bytes_ -= group_cost(key.name());
    --groups_;
  } else {
    while (SessionGroup* g = groups(*session).take()) remove_group(g);
    groups(*session).~SessionGroups();
  }
  if (session == key.room())
    key.room_taken = 0;
  else
    pool_.give_back(session, Session::bytes(session_words_));
}

SessionGroup* SessionAggregate::add_group(Session& session, std::string_view key) {
  const size_t words = aggregates_.words();
  auto* group = new (pool_.take(SessionGroup::bytes(words, key.size())))
      SessionGroup{nullptr, static_cast<uint32_t>(key.size()), static_cast<uint32_t>(words)};
  std::fill_n(group->state(), words, 0);
  copy_bytes(group->state() + words, key.data(), key.size());
  groups(session).add(group);
  table_bytes_ += group_cost(key);
  ++groups_;
  return group;
}

void SessionAggregate::remove_group(SessionGroup* group) {
  aggregates_.release(group->state());
  table_bytes_ -= group_cost(group->key());
  --groups_;
  pool_.give_back(group, SessionGroup::bytes(group->words, group->key_size));
}

/// Extends the session to a new start.
void SessionAggregate::add_reach(Session& session, int64_t start, int64_t watermark) {
  auto* earlier = new (pool_.take(sizeof(SessionReach))) SessionReach(session.reach);
  session.reach = {start, watermark, earlier};
}

void SessionAggregate::clear_reach(Session& session) {
  while (SessionReach* r = session.reach.earlier) {
    session.reach.earlier = r->earlier;
    pool_.give_back(r, sizeof(SessionReach));
  }
}

/// Aggregates the pending rows into their states.
void SessionAggregate::apply_rows(size_t count) {
  input_.update(aggregates_, states_.data());
  std::fill(states_.begin(), states_.begin() + static_cast<ptrdiff_t>(count), nullptr);
}

/// Moves the contents of one session into another of the same key, or of another one if sessions have several groups.
void SessionAggregate::absorb(Session& into, Session& from) {
  if (one_group_) return aggregates_.merge(into.words(), from.words());
  while (SessionGroup* group = groups(from).take()) {
    if (SessionGroup* have = groups(into).find(group->key())) {
      aggregates_.merge(have->state(), group->state());
      remove_group(group);
    } else {
      groups(into).add(group);
    }
  }
}

void SessionAggregate::batch(int /*port*/, const RowBatch& rows) {
  aggregates_.arrive(rows.lane, rows.size);
  std::fill(states_.begin(), states_.begin() + static_cast<ptrdiff_t>(rows.size), nullptr);
  uint64_t hashes[SessionKeys::kPrefetchedMax];
  for (size_t from = 0; from < rows.rows.count; from += std::size(hashes)) {
    const size_t n = std::min(std::size(hashes), rows.rows.count - from);
    auto row = [&](size_t k) { return rows.rows.rows ? rows.rows.rows[from + k] : from + k; };
    for (size_t k = 0; k < n; ++k) hashes[k] = input_.partition_hash(row(k));
    keys_.prefetch_keys(hashes, n);
    for (size_t k = 0; k < n; ++k) take_row(rows, row(k));
  }
  apply_rows(rows.size);
}

/// Finds or opens the session that the row belongs to.
void SessionAggregate::take_row(const RowBatch& rows, size_t row) {
  const uint64_t hash = input_.partition_hash(row);
  const int64_t time = input_.time(row), w = progress_.watermark_of(rows, row);
  const std::string_view name = input_.partition_key(row);
  Slot* slot = keys_.find(name, hash);
  Session* session = slot ? join(*slot->key, rows, time, w) : nullptr;
  if (!session) {
    if (time + gap_ms_ - 1 <= w) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(row));
      ++progress_.late_rows;
      return;
    }
    if (state_bytes() + session_cost(name) + group_cost({}) > state_bytes_max_) {
      ++progress_.refused_rows;
      return;
    }
    if (!slot) slot = &keys_.insert(add_key(name), hash);
    session = add_session(*slot->key);
    session->end = time + gap_ms_, session->lane = rows.lane, session->reach = {time, w, nullptr};
    session->next = std::exchange(slot->key->first, session);
  }
  expect(*slot, earliest_end(*slot->key, *session));
  states_[row] = one_group_ ? session->words() : group_in(*session, row);
  if (!states_[row]) ++progress_.refused_rows;
}

/// Extends the session that the row belongs to and returns it; null if there is none.
Session* SessionAggregate::join(SessionKey& key, const RowBatch& rows, int64_t time, int64_t w) {
  Session* into = nullptr;
  bool several = false;
  for (Session* s = key.first; s; s = s->next) {
    if (s->lane != rows.lane || s->end - 1 <= w || s->start() > time + gap_ms_ || s->end < time) continue;
    several = several || into;
    if (!into || s->start() < into->start()) into = s;
  }
  if (!into) return nullptr;
  if (several) unite(key, *into, rows, time, w);
  if (time < into->start()) add_reach(*into, time, w);
  into->end = std::max(into->end, time + gap_ms_);
  return into;
}

/// Merges the other sessions that the row touches into the first of them.
void SessionAggregate::unite(SessionKey& key, Session& into, const RowBatch& rows, int64_t time, int64_t w) {
  apply_rows(rows.size);  // merging releases states
  std::vector<Session*> others;
  for (Session** at = &key.first; *at;) {
    Session* s = *at;
    if (s == &into || s->lane != rows.lane || s->end - 1 <= w || s->start() > time + gap_ms_ || s->end < time) {
      at = &s->next;
      continue;
    }
    *at = s->next;
    others.push_back(s);
  }
  std::sort(others.begin(), others.end(), [](const Session* a, const Session* b) { return a->start() < b->start(); });
  std::vector<std::pair<int64_t, int64_t>> reach;  // watermark, start
  auto add = [&](const Session& s) {
    for (const SessionReach* r = &s.reach; r; r = r->earlier) reach.emplace_back(r->watermark, r->start);
  };
  add(into);
  for (Session* s : others) {
    add(*s);
    into.end = std::max(into.end, s->end);
    absorb(into, *s);
    remove_session(key, s);
  }
  // Keep only starts below every start with an earlier watermark.
  std::sort(reach.begin(), reach.end());
  clear_reach(into);
  into.reach = {reach[0].second, reach[0].first, nullptr};
  for (auto [watermark, start] : reach)
    if (start < into.start()) add_reach(into, start, watermark);
}

/// The state of the row's group; null if it would be a new one and the memory budget is exhausted.
uint64_t* SessionAggregate::group_in(Session& session, size_t row) {
  const std::string_view key = input_.key(row);
  if (SessionGroup* have = groups(session).find(key)) return have->state();
  // take_row() has already checked the budget for a session's first group.
  if (groups(session).first() && state_bytes() + group_cost(key) > state_bytes_max_) return nullptr;
  return add_group(session, key)->state();
}

/// Sees to it that the key is looked at when its next session may be over. Later is cheaper, but costs an entry of the
/// schedule; so a key that was expected earlier is put off only then.
void SessionAggregate::expect(Slot& slot, int64_t due) {
  // Whatever is left was not over at the last watermark, even if a part of it was by itself.
  const int64_t fired = std::min(progress_.fired, kEndOfInput - 2);
  slot.due = std::max(due, fired + 2);
  if (slot.due >= slot.expected) return;
  slot.expected = slot.due;
  schedule_.add(slot.due, slot.hash);
}

/// No session of the key is over before this. `changed` is the only one that has changed since the last time. Whichever
/// it has reached will be one with it (merge_run), whatever else arrives: sessions and their reach only grow.
int64_t SessionAggregate::earliest_end(const SessionKey& key, const Session& changed) {
  int64_t united = changed.end, apart = kEndOfInput;
  for (const Session* s = key.first; s; s = s->next) {
    if (s == &changed) continue;
    const Session& first = s->end <= changed.end ? *s : changed;
    const Session& second = s->end <= changed.end ? changed : *s;
    if (second.start() <= first.end && second.reach.watermark < first.end - 1)
      united = std::max(united, s->end);
    else
      apart = std::min(apart, s->end);
  }
  return std::min(united, apart);
}

/// Takes the sessions that are over from the key. Returns when the next one may be.
int64_t SessionAggregate::collect_due(SessionKey& key, int64_t w) {
  int64_t due = kEndOfInput;
  auto keep = [&](Session* s, int64_t end) {
    s->next = std::exchange(key.first, s);
    due = std::min(due, end);
  };
  Session* all = std::exchange(key.first, nullptr);
  if (!all->next) {
    all->end - 1 > w ? keep(all, all->end) : finish(key, *all, all->start(), all->end);
    return due;
  }
  // Only sessions that have started by now can be part of one that has ended by now.
  seen_.clear();
  while (Session* s = all) {
    all = s->next;
    s->start() - 1 > w ? keep(s, s->end) : seen_.push_back(s);
  }
  std::sort(seen_.begin(), seen_.end(), [](const Session* a, const Session* b) {
    return std::tie(a->reach.start, a->lane, a->end) < std::tie(b->reach.start, b->lane, b->end);
  });
  for (size_t i = 0; i < seen_.size();) {
    // A run of sessions that overlap or touch.
    run_.clear();
    int64_t run_end = seen_[i]->end;
    for (; i < seen_.size() && seen_[i]->start() <= run_end; ++i) {
      seen_[i]->next = nullptr;
      run_.push_back({seen_[i]->start(), seen_[i]->end, seen_[i]});
      run_end = std::max(run_end, seen_[i]->end);
    }
    merge_run();
    for (const Cluster& c : run_) {
      if (c.end - 1 <= w) {
        finish(key, *merge_parts(key, c.parts), c.start, c.end);
        continue;
      }
      // A part may be over by itself, but the whole is not before its end.
      for (Session *s = c.parts, *next; s; s = next) {
        next = s->next;
        keep(s, c.end);
      }
    }
  }
  return due;
}

void SessionAggregate::finish(SessionKey& key, Session& s, int64_t start, int64_t end) {
  due_.push_back({end, start, &s, &key});
  ++key.over;
}

/// Puts those of `run_` together that are one session.
void SessionAggregate::merge_run() {
  auto is_one = [](const Cluster& a, const Cluster& b) {
    const Cluster& first = a.end <= b.end ? a : b;
    const Cluster& second = a.end <= b.end ? b : a;
    for (const Session* s = second.parts; s; s = s->next)
      for (const SessionReach* r = &s->reach; r; r = r->earlier)
        if (r->start <= first.end && r->watermark < first.end - 1) return true;
    return false;
  };
  for (size_t a = 0; a < run_.size();) {
    size_t b = 0;
    while (b < run_.size() && (b == a || !is_one(run_[a], run_[b]))) ++b;
    if (b == run_.size()) {
      ++a;
      continue;
    }
    run_[a].start = std::min(run_[a].start, run_[b].start), run_[a].end = std::max(run_[a].end, run_[b].end);
    Session** last = &run_[a].parts;
    while (*last) last = &(*last)->next;
    *last = run_[b].parts;
    run_.erase(run_.begin() + static_cast<ptrdiff_t>(b));
    a = 0;  // a session that did not reach the parts may reach the merged one
  }
}

/// Puts the groups of all parts into one of them, and removes the others.
Session* SessionAggregate::merge_parts(SessionKey& key, Session* parts) {
  if (!parts->next) return parts;
  parts_.clear();
  for (Session* s = parts; s; s = s->next) parts_.push_back(s);
  std::sort(parts_.begin(), parts_.end(), [](const Session* a, const Session* b) {
    return std::tie(a->lane, a->reach.start, a->end) < std::tie(b->lane, b->reach.start, b->end);
  });
  for (size_t k = 1; k < parts_.size(); ++k) {
    absorb(*parts_[0], *parts_[k]);
    remove_session(key, parts_[k]);
  }
  return parts_[0];
}

void SessionAggregate::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  progress_.fired = w;
  awake_.clear();
  schedule_.take_until(w == kEndOfInput ? w : w + 1, awake_);
  uint64_t hashes[SessionKeys::kPrefetchedMax];
  for (size_t from = 0; from < awake_.size(); from += std::size(hashes)) {
    const size_t n = std::min(std::size(hashes), awake_.size() - from);
    for (size_t k = 0; k < n; ++k) hashes[k] = awake_[from + k].what;
    keys_.prefetch_keys(hashes, n, w == kEndOfInput ? w : w + 1);
    for (size_t k = 0; k < n; ++k) wake(awake_[from + k], w);
  }
  if (due_.empty()) return;
  emit_due(context);
  aggregates_.sweep_dictionary([&](const auto& visit) {
    keys_.each([&](const SessionKey& key) {
      for (Session* s = key.first; s; s = s->next)
        each_group(key, *s, [&](std::string_view, uint64_t* state) { visit(state); });
    });
  });
}

/// Looks at the key of an entry of the schedule.
void SessionAggregate::wake(const WakeQueue<uint64_t>::Entry& entry, int64_t w) {
  keys_.wake(entry.what, entry.time, [&](Slot& slot) {
    const int64_t due = slot.due - 1 > w ? slot.due : collect_due(*slot.key, w);
    if (!slot.key->first) return false;
    CHECK(due - 1 > w, "a session that is over stays", due, w);
    slot.expected = kEndOfInput;
    expect(slot, due);
    return true;
  });
}

/// Sorts `due_` by the end of the session, then its start, then its key.
void SessionAggregate::sort_due() {
  auto before = [](const Due& a, const Due& b) {
    return a.end != b.end ? a.end < b.end : a.start != b.start ? a.start < b.start : a.key->name() < b.key->name();
  };
  const auto [first, last] = std::ranges::minmax(due_, {}, &Due::end);
  const auto span = static_cast<size_t>(last.end - first.end) + 1;
  if (span > 8 * due_.size()) return std::sort(due_.begin(), due_.end(), before);
  // Many sessions end within a few milliseconds, so a counting sort is much faster.
  std::vector<uint32_t> places(span + 1);
  for (const Due& d : due_) ++places[static_cast<size_t>(d.end - first.end) + 1];
  std::partial_sum(places.begin(), places.end(), places.begin());
  sorted_.resize(due_.size());
  for (const Due& d : due_) sorted_[places[static_cast<size_t>(d.end - first.end)]++] = d;
  due_.swap(sorted_);
  for (size_t end = 0, from = 0; end < span; from = places[end++])
    if (places[end] > from + 1)
      std::sort(due_.begin() + static_cast<ptrdiff_t>(from), due_.begin() + places[end], before);
}

/// Sends the groups of sessions that are over, in the order of sort_due().
void SessionAggregate::emit_due(EvalContext& context) {
  constexpr size_t kAhead = 8;
  sort_due();
  std::vector<ResultRows::WindowGroup> rows;
  rows.reserve(due_.size());
  for (size_t i = 0; i < due_.size();) {
    if (i + kAhead < due_.size()) prefetch(due_[i + kAhead].key);
    // Sessions of different keys with the same start and end are one window to GROUP BY.
    const Due& first = due_[i];
    const size_t from = rows.size();
    size_t end = i + 1;
    for (; end < due_.size() && due_[end].end == first.end && due_[end].start == first.start; ++end)
      if (!keys_apart_) absorb(*first.session, *due_[end].session);
    for (; i < end; ++i)
      each_group(*due_[i].key, *due_[i].session, [&](std::string_view key, const uint64_t* state) {
        rows.push_back({first.start, first.end, {key, state}});
      });
    results_.sort(rows.data() + from, rows.size() - from);
  }
  results_.emit(rows, [&](const RowBatch& batch) { emit(batch, context); });
  for (size_t i = 0; i < due_.size(); ++i) {
    if (i + kAhead < due_.size()) prefetch(due_[i + kAhead].key), prefetch(due_[i + kAhead].session);
    const Due& d = due_[i];
    remove_session(*d.key, d.session);
    if (--d.key->over == 0 && !d.key->first) remove_key(d.key);
  }
  due_.clear();
}

void SessionAggregate::checkpoint(StateWriter& out) const {
  progress_.save(out);
  aggregates_.save_dictionary(out);
  std::vector<const SessionKey*> keys;
  keys_.each([&](const SessionKey& key) { keys.push_back(&key); });
  std::sort(keys.begin(), keys.end(), [](const auto* a, const auto* b) { return a->name() < b->name(); });
  out.count(keys.size());
  for (const SessionKey* key : keys) {
    out.may_end_part();
    out.string(key->name());
    std::vector<Session*> sessions;
    for (Session* s = key->first; s; s = s->next) sessions.push_back(s);
    std::sort(sessions.begin(), sessions.end(), [](const Session* a, const Session* b) {
      return std::tie(a->reach.start, a->lane, a->end) < std::tie(b->reach.start, b->lane, b->end);
    });
    out.count(sessions.size());
    for (Session* s : sessions) {
      out.i64(s->start());
      out.i64(s->end);
      out.i64(s->lane);
      std::vector<const SessionReach*> reach;
      for (const SessionReach* r = &s->reach; r; r = r->earlier) reach.push_back(r);
      out.count(reach.size());
      for (size_t r = reach.size(); r-- > 0;) out.i64(reach[r]->start), out.i64(reach[r]->watermark);
      std::vector<std::pair<std::string_view, const uint64_t*>> groups;
      each_group(*key, *s, [&](std::string_view group, const uint64_t* state) { groups.emplace_back(group, state); });
      std::sort(groups.begin(), groups.end());
      out.count(groups.size());
      for (const auto& [group, state] : groups) {
        out.may_end_part();
        out.string(group);
        aggregates_.save(state, out);
      }
    }
  }
}

bool SessionAggregate::restore(StateReader& in) {
  CHECK(schedule_.empty(), "restore into an operator in use");
  progress_.load(in);
  aggregates_.load_dictionary(in);
  uint64_t keys = in.count(2);
  for (uint64_t k = 0; k < keys && in.ok(); ++k) {
    std::string_view name = in.string();
    const uint64_t hash = GroupTable::hash_of(name);
    uint64_t sessions = in.count(26);
    if (!in.ok() || sessions == 0 || !input_.partition_keys().valid(name) || keys_.find(name, hash))
      return in.fail(), false;
    Slot& slot = keys_.insert(add_key(name), hash);
    int64_t due = kEndOfInput;
    for (uint64_t n = 0; n < sessions && in.ok(); ++n) {
      Session& s = *add_session(*slot.key);
      s.next = std::exchange(slot.key->first, &s);
      const int64_t start = in.i64();
      s.end = in.i64(), s.lane = in.i64();
      const uint64_t starts = in.count(16);
      for (uint64_t r = 0; r < starts; ++r) {
        const int64_t at = in.i64(), watermark = in.i64();
        r == 0 ? void(s.reach = {at, watermark, nullptr}) : add_reach(s, at, watermark);
      }
      if (s.end <= start || starts == 0 || s.start() != start) return in.fail(), false;
      due = std::min(due, s.end);
      const uint64_t count = in.count(1);
      if (one_group_ && count != 1) return in.fail(), false;
      for (uint64_t g = 0; g < count && in.ok(); ++g) {
        std::string_view group = in.string();
        if (!in.ok() || !input_.keys().valid(group)) return in.fail(), false;
        if (one_group_ ? group != name : groups(s).find(group) != nullptr) return in.fail(), false;
        aggregates_.load(one_group_ ? s.words() : add_group(s, group)->state(), in);
      }
    }
    if (!in.ok()) return false;
    expect(slot, due);
  }
  return in.ok();
}

}  // namespace weir::processor
