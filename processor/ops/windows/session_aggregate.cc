#include "processor/ops/windows/session_aggregate.h"

#include <algorithm>
#include <numeric>
#include <tuple>
#include <utility>

#include "base/util/check.h"
#include "base/util/short_bytes.h"
#include "processor/keys/group_table.h"
#include "processor/plan/same.h"

namespace weir::processor {

namespace {

bool contains(const std::vector<ExprPtr>& exprs, const ExprPtr& e) {
  return std::any_of(exprs.begin(), exprs.end(), [&](const ExprPtr& x) { return same(x, e); });
}

constexpr size_t kFirstCapacity = 2;
constexpr size_t kSessionsToCompareMax = 64;  // for each row; a key with more is woken too early instead
constexpr int64_t kRemoved = INT64_MIN;       // the end of a session whose place in its key is about to be reused

bool is_removed(const Session& s) { return s.end == kRemoved; }

/// Whether a row at `time` joins the session.
bool takes(const Session& s, int64_t lane, int64_t time, int64_t gap_ms, int64_t w) {
  return (s.lane == lane) & (s.end - 1 > w) & (s.start() <= time + gap_ms) & (s.end >= time);
}

/// Whether two sessions will be one (merge_run), whatever else arrives: sessions and their reach only grow.
bool are_one(const Session& a, const Session& b) {
  const Session& first = a.end <= b.end ? a : b;
  const Session& second = a.end <= b.end ? b : a;
  return second.start() <= first.end && second.reach.watermark < first.end - 1;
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
      results_(aggregates_, input_.keys(), node.time) {}

SessionAggregate::~SessionAggregate() {
  keys_.each([&](SessionKey& key) {
    key.each([&](Session& s) { remove_session(key, s); });
    remove_key(&key);
  });
}

int64_t SessionAggregate::group_cost(std::string_view key) const {
  return static_cast<int64_t>(GroupTable::cost(aggregates_.words(), key.size()));
}

SessionAggregate::Slot& SessionAggregate::add_key(std::string_view name, uint32_t hash) {
  const SessionKey header{static_cast<uint32_t>(name.size()), static_cast<uint32_t>(Session::bytes(session_words_)), 0,
                          kFirstCapacity};
  auto* key = new (pool_.take(header.bytes(kFirstCapacity))) SessionKey(header);
  copy_bytes(key + 1, name.data(), name.size());
  return keys_.insert(key, hash);
}

/// Moves the key to a block with room for `capacity` sessions.
void SessionAggregate::move_key(Slot& slot, size_t capacity) {
  SessionKey* old = slot.key;
  const size_t used = old->bytes(old->count);
  slot.key = static_cast<SessionKey*>(std::memcpy(pool_.take(old->bytes(capacity)), old, used));
  slot.key->capacity = static_cast<uint32_t>(capacity);
  if (old->batch == batch_) {
    for (uint64_t*& state : states_)
      if (const uintptr_t at = reinterpret_cast<uintptr_t>(state) - reinterpret_cast<uintptr_t>(old); at <= used)
        state = reinterpret_cast<uint64_t*>(slot.key) + at / 8;
  }
  remove_key(old);
}

/// Its sessions must have been removed or moved.
void SessionAggregate::remove_key(SessionKey* key) { pool_.give_back(key, key->bytes(key->capacity)); }

/// A session with an empty state, or without groups. The key may move.
Session& SessionAggregate::add_session(Slot& slot) {
  if (slot.key->count == slot.key->capacity) move_key(slot, size_t{2} * slot.key->capacity);
  SessionKey& key = *slot.key;
  Session& session = *new (&key.at(key.count++)) Session;
  slot.bytes = static_cast<uint32_t>(key.bytes(key.count));
  table_bytes_ += session_cost(key.name());
  if (one_group_) {
    std::fill_n(session.words(), session_words_, 0);
    table_bytes_ += group_cost(key.name());
    ++groups_;
  } else {
    new (session.words()) SessionGroups;
  }
  return session;
}

/// Releases what the session holds. It keeps its place until SessionKey::erase_if(is_removed).
void SessionAggregate::remove_session(const SessionKey& key, Session& session) {
  clear_reach(session);
  release(key.name(), session.words());
  session.end = kRemoved;
}

void SessionAggregate::release(std::string_view name, uint64_t* words) {
  table_bytes_ -= session_cost(name);
  if (one_group_) {
    aggregates_.release(words);
    table_bytes_ -= group_cost(name);
    --groups_;
  } else {
    while (SessionGroup* g = groups(words).take()) remove_group(g);
  }
}

SessionGroup* SessionAggregate::add_group(Session& session, std::string_view key) {
  const size_t words = aggregates_.words();
  auto* group = new (pool_.take(SessionGroup::bytes(words, key.size())))
      SessionGroup{nullptr, static_cast<uint32_t>(key.size()), static_cast<uint32_t>(words)};
  std::fill_n(group->state(), words, 0);
  copy_bytes(group->state() + words, key.data(), key.size());
  groups(session.words()).add(group);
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
void SessionAggregate::apply_rows() {
  input_.update(aggregates_, states_.data());
  std::ranges::fill(states_, nullptr);
}

/// Moves the contents of one session into another of the same key, or of another one if sessions have several groups.
void SessionAggregate::absorb(uint64_t* into, uint64_t* from) {
  if (one_group_) return aggregates_.merge(into, from);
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
  ++batch_;
  states_.assign(rows.size, nullptr);
  auto row = [&](size_t k) { return rows.rows.rows ? rows.rows.rows[k] : k; };
  keys_.with_prefetch(
      rows.rows.count, kEndOfInput, [&](size_t k) { return static_cast<uint32_t>(input_.partition_hash(row(k))); },
      [&](size_t k) { take_row(rows, row(k)); });
  input_.update(aggregates_, states_.data());
  states_.clear();
}

/// Finds or opens the session that the row belongs to.
void SessionAggregate::take_row(const RowBatch& rows, size_t row) {
  const auto hash = static_cast<uint32_t>(input_.partition_hash(row));
  const int64_t time = input_.time(row), w = progress_.watermark_of(rows, row);
  const std::string_view name = input_.partition_key(row);
  Slot* slot = keys_.find(name, hash);
  Session* session = slot ? join(*slot->key, rows, time, w) : nullptr;
  const bool is_new = !session;
  if (is_new) {
    if (time + gap_ms_ - 1 <= w) {
      if (rows.late) rows.late->push_back(static_cast<uint16_t>(row));
      if (!input_.is_taken_back(row)) ++progress_.late_rows;
      return;
    }
    if (state_bytes() + session_cost(name) + group_cost({}) > state_bytes_max_) {
      ++progress_.refused_rows;
      return;
    }
    if (!slot) slot = &add_key(name, hash);
    session = &add_session(*slot);
    session->end = time + gap_ms_, session->lane = rows.lane, session->reach = {time, w, nullptr};
  }
  slot->key->batch = batch_;
  slot->key->note_end(*session);
  expect(*slot, earliest_end(*slot, *session, is_new));
  states_[row] = one_group_ ? session->words() : group_in(*session, row);
  if (!states_[row]) ++progress_.refused_rows;
}

/// Extends the session that the row belongs to and returns it; null if there is none.
Session* SessionAggregate::join(SessionKey& key, const RowBatch& rows, int64_t time, int64_t w) {
  Session* into = nullptr;
  bool several = false;
  for (size_t i = key.first_reaching(time); i < key.count; ++i) {
    stop_if_overdue();
    Session& s = key.at(i);
    if (!takes(s, rows.lane, time, gap_ms_, w)) continue;
    several = several || into;
    if (!into || s.start() < into->start()) into = &s;
  }
  if (!into) return nullptr;
  if (several) into = &unite(key, *into, rows, time, w);
  if (time < into->start()) add_reach(*into, time, w);
  into->end = std::max(into->end, time + gap_ms_);
  return into;
}

/// Merges the other sessions that the row touches into the first of them, and returns that one's new place.
Session& SessionAggregate::unite(SessionKey& key, Session& into, const RowBatch& rows, int64_t time, int64_t w) {
  apply_rows();  // merging releases and moves states
  std::vector<Session*> others;
  size_t place = 0;
  key.each([&](Session& s) {
    if (&s != &into && takes(s, rows.lane, time, gap_ms_, w))
      others.push_back(&s);
    else
      place += &s < &into;
  });
  std::sort(others.begin(), others.end(), [](const Session* a, const Session* b) { return a->start() < b->start(); });
  std::vector<std::pair<int64_t, int64_t>> reach;  // watermark, start
  auto add = [&](const Session& s) {
    for (const SessionReach* r = &s.reach; r; r = r->earlier) reach.emplace_back(r->watermark, r->start);
  };
  add(into);
  for (Session* s : others) {
    add(*s);
    into.end = std::max(into.end, s->end);
    absorb(into.words(), s->words());
    remove_session(key, *s);
  }
  // Keep only starts below every start with an earlier watermark.
  std::sort(reach.begin(), reach.end());
  clear_reach(into);
  into.reach = {reach[0].second, reach[0].first, nullptr};
  for (auto [watermark, start] : reach)
    if (start < into.start()) add_reach(into, start, watermark);
  key.erase_if(is_removed);
  return key.at(place);
}

/// The state of the row's group; null if it would be a new one and the memory budget is exhausted.
uint64_t* SessionAggregate::group_in(Session& session, size_t row) {
  const std::string_view key = input_.key(row);
  if (SessionGroup* have = groups(session.words()).find(key)) return have->state();
  // take_row() has already checked the budget for a session's first group.
  if (groups(session.words()).first() && state_bytes() + group_cost(key) > state_bytes_max_) return nullptr;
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

/// No session of the key is over before this. `changed` is the only one that has changed since the last time; a new one
/// is the key's last. Keeps SessionKey::united up to date.
int64_t SessionAggregate::earliest_end(const Slot& slot, const Session& changed, bool is_new) {
  SessionKey& key = *slot.key;
  if (key.count == 1) return key.united = true, changed.end;
  if (key.united) {
    bool reached = !is_new;
    for (size_t i = key.count - 1; !reached && i-- > 0;) reached = are_one(key.at(i), changed);
    key.united = reached;
    return reached ? std::max(slot.due, changed.end) : std::min(slot.due, changed.end);
  }
  // Only a new session can make the earliest end earlier.
  const int64_t known = is_new ? std::min(slot.due, changed.end) : slot.due;
  if (key.count > kSessionsToCompareMax) return known;
  int64_t united = changed.end, apart = kEndOfInput;
  key.each([&](const Session& s) {
    if (are_one(s, changed))
      united = std::max(united, s.end);
    else
      apart = std::min(apart, s.end);
  });
  return std::max(std::min(united, apart), known);
}

/// Takes the sessions that are over from the key. Returns when the next one may be.
int64_t SessionAggregate::collect_due(SessionKey& key, int64_t w) {
  if (!key.united) return collect_clusters(key, w);
  int64_t start = INT64_MAX, end = INT64_MIN;
  parts_.clear();
  key.each([&](Session& s) { start = std::min(start, s.start()), end = std::max(end, s.end), parts_.push_back(&s); });
  if (end - 1 > w) return end;
  finish(key, start, end);
  key.count = 0;
  return kEndOfInput;
}

int64_t SessionAggregate::collect_clusters(SessionKey& key, int64_t w) {
  int64_t due = kEndOfInput;
  size_t clusters_left = 0;
  // Only sessions that have started by now can be part of one that has ended by now.
  seen_.clear();
  key.each([&](Session& s) {
    if (s.start() - 1 <= w)
      seen_.emplace_back() = {&s, nullptr};
    else
      due = std::min(due, s.end), ++clusters_left;
  });
  std::sort(seen_.begin(), seen_.end(), [](const Part& x, const Part& y) {
    const Session &a = *x.session, &b = *y.session;
    return std::tie(a.reach.start, a.lane, a.end) < std::tie(b.reach.start, b.lane, b.end);
  });
  for (size_t i = 0; i < seen_.size();) {
    // A run of sessions that overlap or touch.
    run_.clear();
    int64_t run_end = seen_[i].session->end;
    for (; i < seen_.size() && seen_[i].session->start() <= run_end; ++i) {
      run_.emplace_back() = {seen_[i].session->start(), seen_[i].session->end, &seen_[i]};
      run_end = std::max(run_end, seen_[i].session->end);
    }
    merge_run();
    for (const Cluster& c : run_) {
      // A part may be over by itself, but the whole is not before its end.
      if (c.end - 1 > w) {
        due = std::min(due, c.end), ++clusters_left;
        continue;
      }
      parts_.clear();
      for (const Part* p = c.parts; p; p = p->next) parts_.push_back(p->session);
      finish(key, c.start, c.end);
    }
  }
  key.erase_if(is_removed);
  key.united = clusters_left == 1;
  return due;
}

/// Puts those of `run_` together that are one session.
void SessionAggregate::merge_run() {
  auto is_one = [](const Cluster& a, const Cluster& b) {
    stop_if_overdue();
    const Cluster& first = a.end <= b.end ? a : b;
    const Cluster& second = a.end <= b.end ? b : a;
    for (const Part* p = second.parts; p; p = p->next)
      for (const SessionReach* r = &p->session->reach; r; r = r->earlier)
        if (r->start <= first.end && r->watermark < first.end - 1) return true;
    return false;
  };
  size_t front = 0;  // Merging removes clusters near the front, so the gaps are collected there.
  for (size_t a = 0; a < run_.size();) {
    size_t b = front;
    while (b < run_.size() && (b == a || !is_one(run_[a], run_[b]))) ++b;
    if (b == run_.size()) {
      ++a;
      continue;
    }
    run_[a].start = std::min(run_[a].start, run_[b].start), run_[a].end = std::max(run_[a].end, run_[b].end);
    Part** last = &run_[b].parts;  // usually the shorter list
    while (*last) last = &(*last)->next;
    *last = std::exchange(run_[a].parts, run_[b].parts);
    for (; b > front; --b) run_[b] = run_[b - 1];
    a = ++front;  // a session that did not reach the parts may reach the merged one
  }
  run_.erase(run_.begin(), run_.begin() + static_cast<ptrdiff_t>(front));
}

/// Merges the sessions in `parts_`, and moves the result from the key to `due_`.
void SessionAggregate::finish(const SessionKey& key, int64_t start, int64_t end) {
  if (parts_.size() > 1) {
    std::sort(parts_.begin(), parts_.end(), [](const Session* a, const Session* b) {
      return std::tie(a->lane, a->reach.start, a->end) < std::tie(b->lane, b->reach.start, b->end);
    });
  }
  Session& whole = *parts_[0];
  for (size_t k = 1; k < parts_.size(); ++k) {
    absorb(whole.words(), parts_[k]->words());
    remove_session(key, *parts_[k]);
  }
  const size_t at = over_used_;
  over_used_ += session_words_ + key.name_size / 8 + 1;
  if (over_used_ > over_.size()) over_.resize(2 * over_used_);
  copy_bytes(&over_[at], whole.words(), session_words_ * 8);
  copy_bytes(&over_[at] + session_words_, key.name().data(), key.name_size);
  // With push_back(), Clang copies the fields through the stack, and waits there for all earlier stores.
  due_.emplace_back() = {end, start, at, key.name_size};
  clear_reach(whole);
  whole.end = kRemoved;
}

void SessionAggregate::watermark(int64_t w, EvalContext& context) {
  if (w <= progress_.fired) return;
  progress_.fired = w;
  awake_.clear();
  const int64_t due_max = w == kEndOfInput ? w : w + 1;
  schedule_.take_until(due_max, awake_);
  keys_.with_prefetch(
      awake_.size(), due_max, [&](size_t k) { return awake_[k].what; }, [&](size_t k) { wake(awake_[k], w); });
  if (due_.empty()) return;
  emit_due(context);
  aggregates_.sweep_dictionary([&](const auto& visit) {
    keys_.each([&](SessionKey& key) {
      key.each([&](Session& s) {
        each_group(key.name(), s.words(), [&](std::string_view, uint64_t* state) { visit(state); });
      });
    });
  });
}

/// Looks at the key of an entry of the schedule.
void SessionAggregate::wake(const WakeQueue<uint32_t>::Entry& entry, int64_t w) {
  stop_if_overdue();
  keys_.wake(entry.what, entry.time, [&](Slot& slot) {
    int64_t due = slot.due;
    if (due - 1 <= w) {
      due = collect_due(*slot.key, w);
      if (slot.key->count == 0) return remove_key(slot.key), false;
      if (slot.key->count < slot.key->capacity / 8) move_key(slot, size_t{2} * slot.key->count);
      slot.bytes = static_cast<uint32_t>(slot.key->bytes(slot.key->count));
    }
    CHECK(due - 1 > w, "a session that is over stays", due, w);
    slot.expected = kEndOfInput;
    expect(slot, due);
    return true;
  });
}

/// Sorts `due_` by the end of the session, then its start, then its key.
void SessionAggregate::sort_due() {
  auto before = [&](const Due& a, const Due& b) {
    return a.end != b.end ? a.end < b.end : a.start != b.start ? a.start < b.start : name_of(a) < name_of(b);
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
  sort_due();
  rows_.clear();
  for (size_t i = 0; i < due_.size();) {
    // Sessions of different keys with the same start and end are one window to GROUP BY.
    const Due& first = due_[i];
    const size_t from = rows_.size();
    size_t end = i + 1;
    for (; end < due_.size() && due_[end].end == first.end && due_[end].start == first.start; ++end)
      if (!keys_apart_) absorb(words_of(first), words_of(due_[end]));
    for (; i < end; ++i)
      each_group(name_of(due_[i]), words_of(due_[i]), [&](std::string_view key, const uint64_t* state) {
        rows_.emplace_back() = {first.start, first.end, {key, state}};
      });
    results_.sort(rows_.data() + from, rows_.size() - from);
  }
  results_.emit(rows_, [&](const RowBatch& batch) { emit(batch, context); });
  for (const Due& d : due_) release(name_of(d), words_of(d));
  due_.clear();
  over_used_ = 0;
}

int64_t SessionAggregate::oldest_session() const {
  int64_t oldest = kEndOfInput;
  keys_.each([&](SessionKey& key) { key.each([&](Session& s) { oldest = std::min(oldest, s.start()); }); });
  return oldest;
}

void SessionAggregate::checkpoint(StateWriter& out) const {
  progress_.save(out);
  aggregates_.save_dictionary(out);
  std::vector<SessionKey*> keys;
  keys_.each([&](SessionKey& key) { keys.push_back(&key); });
  std::sort(keys.begin(), keys.end(), [](const auto* a, const auto* b) { return a->name() < b->name(); });
  out.count(keys.size());
  for (SessionKey* key : keys) {
    out.may_end_part();
    out.string(key->name());
    std::vector<Session*> sessions;
    key->each([&](Session& s) { sessions.push_back(&s); });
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
      each_group(key->name(), s->words(),
                 [&](std::string_view group, const uint64_t* state) { groups.emplace_back(group, state); });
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
    const auto hash = static_cast<uint32_t>(GroupTable::hash_of(name));
    uint64_t sessions = in.count(26);
    if (!in.ok() || sessions == 0 || !input_.partition_keys().valid(name) || keys_.find(name, hash))
      return in.fail(), false;
    Slot& slot = add_key(name, hash);
    slot.key->united = sessions == 1;
    int64_t due = kEndOfInput;
    for (uint64_t n = 0; n < sessions && in.ok(); ++n) {
      Session& s = add_session(slot);
      const int64_t start = in.i64();
      s.end = in.i64(), s.lane = in.i64();
      const uint64_t starts = in.count(16);
      for (uint64_t r = 0; r < starts; ++r) {
        const int64_t at = in.i64(), watermark = in.i64();
        r == 0 ? void(s.reach = {at, watermark, nullptr}) : add_reach(s, at, watermark);
      }
      if (s.end <= start || starts == 0 || s.start() != start) return in.fail(), false;
      slot.key->note_end(s);
      due = std::min(due, s.end);
      const uint64_t count = in.count(1);
      if (one_group_ && count != 1) return in.fail(), false;
      for (uint64_t g = 0; g < count && in.ok(); ++g) {
        std::string_view group = in.string();
        if (!in.ok() || !input_.keys().valid(group)) return in.fail(), false;
        if (one_group_ ? group != name : groups(s.words()).find(group) != nullptr) return in.fail(), false;
        aggregates_.load(one_group_ ? s.words() : add_group(s, group)->state(), in);
      }
    }
    if (!in.ok()) return false;
    expect(slot, due);
  }
  return in.ok();
}

}  // namespace weir::processor
