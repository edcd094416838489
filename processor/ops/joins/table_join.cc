#include "processor/ops/joins/table_join.h"

#include <algorithm>

#include "processor/keys/group_table.h"
#include "processor/keys/key_ages.h"

namespace weir::processor {

TableJoin::Side::Side(const PlanNode& node, int port)
    : keys(node.as<TableJoinNode>()->keys[port]),
      kept(KeptColumns::of_input(node, node.as<TableJoinNode>()->left_columns, port)),
      codec(kept.types),
      outer(is_outer(node.as<TableJoinNode>()->kind, port)),
      semi(port == 0 && node.as<TableJoinNode>()->kind == JoinKind::semi) {}

TableJoin::TableJoin(const PlanNode& node, int64_t state_bytes_max)
    : bytes_max_(state_bytes_max),
      left_columns_(node.as<TableJoinNode>()->left_columns),
      columns_(node.types.size()),
      gives_pairs_(gives_pairs(node.as<TableJoinNode>()->kind)),
      nulls_equal_(node.as<TableJoinNode>()->nulls_equal),
      sides_{Side(node, 0), Side(node, 1)},
      pairs_(node.types, node.needed),
      out_(node.types, node.needed) {
  if (const ExprPtr& condition = node.as<TableJoinNode>()->condition) condition_.emplace(condition);
}

void TableJoin::prepare(int port, const RowBatch& rows, EvalContext& context) { sides_[port].keys.eval(rows, context); }

void TableJoin::batch(int port, const RowBatch& rows) {
  Side& side = sides_[port];
  const std::vector<const Vector*> values = side.kept.of(rows);
  rows.rows.each([&](size_t i) {
    Change change{port, rows.taken_back && rows.taken_back[i], !nulls_equal_ && side.keys.has_null(i), {}, {}, 0};
    if (change.null_key && !side.outer) return;  // it equals nothing
    change.key = change_bytes_.copy(side.keys.encode(i));
    change.values = change_bytes_.copy(side.codec.encode(values, i, scratch_));
    change.hash = GroupTable::hash_of(change.key);
    changes_.push_back(change);
  });
}

/// No result has a key that is gone, whatever its partners were. The old row of an update says nothing of the kind.
void TableJoin::unseen(int port, const UnseenRow& row, EvalContext& context) {
  using Kind = UnseenRow::Kind;
  if ((row.kind != Kind::key && row.kind != Kind::joined_key) || (port == 1 && !gives_pairs_)) return;
  UnseenRow out{{std::vector<const Vector*>(columns_)}, row.key_hash, Kind::joined_key};
  for (const size_t c : sides_[port].kept.at) out.columns.at[(port == 0 ? 0 : left_columns_) + c] = row.columns.at[c];
  emit_unseen(out, context);
}

void TableJoin::flush(EvalContext& context) {
  if (changes_.empty()) return;
  for (size_t c = 0; c < changes_.size() && !context.failed; ++c) {
    stop_if_overdue();
    expect_partners(c);
    apply(changes_[c], context);
  }
  out_.take([&](const RowBatch& rows) { emit(rows, context); });
  changes_.clear();
  change_bytes_.clear();
  for (Side& side : sides_) side.groups.sweep();
}

/// Prefetches the slot, the group and the first row that later changes will look up, each once its address is known.
void TableJoin::expect_partners(size_t next) {
  constexpr size_t kAhead = 6;
  if (next + 3 * kAhead >= changes_.size()) return;
  const Change &far = changes_[next + 3 * kAhead], &middle = changes_[next + 2 * kAhead],
               &near = changes_[next + kAhead];
  sides_[1 - far.port].groups.table().expect(far.hash);
  sides_[1 - middle.port].groups.table().expect_state(middle.hash);
  if (const Group* group = sides_[1 - near.port].groups.find(near.key, near.hash); group && !group->empty())
    prefetch(&*group->rows.begin());
}

void TableJoin::apply(const Change& change, EvalContext& context) {
  const int port = change.port;
  const uint64_t hash = change.hash;
  Pair alone;
  alone[port] = change.values;
  if (change.null_key) return give(hash, alone, 1, change.taken_back, context);
  Side &side = sides_[port], &other = sides_[1 - port];
  Group unkept;
  Group* group = side.is_kept ? keep(side, change) : &unkept;
  if (!group) return;
  const int64_t step = change.taken_back ? -1 : 1;
  // Without a condition, a row of the other side is joined with every row of this one.
  const int64_t now = group->size, before = now - step;

  int64_t matches = 0;
  auto meet = [&](Rows::value_type& partner) {
    stop_if_overdue();
    Count& count = partner.second;
    matches += count.times;
    const int64_t had = condition_ ? count.matches : before, has = condition_ ? count.matches += step : now;
    if (!change.taken_back) count_matches(change, partner, had, has, context);
    if (gives_pairs_) {
      Pair pair;
      pair[port] = change.values, pair[1 - port] = partner.first;
      give(hash, pair, count.times, change.taken_back, context);
    }
    if (change.taken_back) count_matches(change, partner, had, has, context);
  };
  if (Group* partners = other.groups.find(change.key, hash)) {
    const bool matters = gives_pairs_ || (port == 1 && (before == 0 || now == 0));
    if (condition_) {
      for (Rows::value_type* partner : matches_of(change, partners->rows, context)) meet(*partner);
    } else if (matters) {
      for (Rows::value_type& partner : partners->rows) meet(partner);
    } else {
      matches = partners->size;
    }
  }
  if (matches > 0 ? side.semi : side.outer) give(hash, alone, 1, change.taken_back, context);
  if (condition_)
    if (auto own = group->rows.find(change.values); own != group->rows.end()) own->second.matches = matches;
  if (ages_) {
    const std::string aging = age_key(port, change.key, change.values);
    if (!group->rows.contains(change.values))
      ages_->forget(aging);
    else if (!change.taken_back)
      ages_->touch(aging);
  }
  if (side.is_kept && group->empty()) side.groups.note_emptied();
}

/// Gives or takes back a row of the other side that has got its first match or lost its last one.
void TableJoin::count_matches(const Change& change, const Rows::value_type& partner, int64_t before, int64_t now,
                              EvalContext& context) {
  const Side& side = sides_[1 - change.port];
  if ((before == 0) == (now == 0) || (!side.outer && !side.semi)) return;
  if (ages_ && ages_->is_marked(age_key(1 - change.port, change.key, partner.first))) return;
  Pair alone;
  alone[1 - change.port] = partner.first;
  give(change.hash, alone, partner.second.times, side.outer == (before == 0), context);
}

/// The rows of the other side that fulfil the condition together with this one.
std::vector<TableJoin::Rows::value_type*> TableJoin::matches_of(const Change& change, Rows& partners,
                                                                EvalContext& context) {
  std::vector<Rows::value_type*> out, asked;
  auto ask = [&] {
    const RowBatch pairs = pairs_.take();
    const Vector& holds = condition_->eval(pairs.columns, pairs.rows, context);
    for (size_t i = 0; i < asked.size() && !context.failed; ++i)
      if (!holds.null[i] && holds.ints[i]) out.push_back(asked[i]);
    asked.clear();
    context.arena.clear();
  };
  for (Rows::value_type& partner : partners) {
    stop_if_overdue();
    Pair pair;
    pair[change.port] = change.values, pair[1 - change.port] = partner.first;
    fill(pair, pairs_.columns(), pairs_.size());
    asked.push_back(&partner);
    if (pairs_.end_row(0, 0)) ask();
  }
  if (!asked.empty()) ask();
  return out;
}

/// Adds the row to its side, or removes it. Returns its group, which may be empty then; null if nothing has changed.
TableJoin::Group* TableJoin::keep(Side& side, const Change& change) {
  if (!change.taken_back) {
    if (bytes_ + cost(change.key, change.values) > bytes_max_) {
      ++refused_rows_;
      return nullptr;
    }
    Group& group = side.groups.find_or_add(change.key, change.hash);
    if (++group.rows[std::string(change.values)].times == 1) bytes_ += cost(change.key, change.values);
    ++group.size;
    ++held_rows_;
    return &group;
  }
  Group* group = side.groups.find(change.key, change.hash);
  if (!group) return nullptr;
  auto row = group->rows.find(change.values);
  if (row == group->rows.end()) return nullptr;  // it has expired
  --held_rows_;
  --group->size;
  if (--row->second.times > 0) return group;
  bytes_ -= cost(change.key, change.values);
  group->rows.erase(row);
  return group;
}

void TableJoin::fill(const Pair& rows, std::vector<Vector>& columns, size_t at, Arena* copies) const {
  size_t column = 0;
  for (int port : {0, 1}) {
    const size_t end = column + sides_[port].kept.types.size();
    if (rows[port])
      sides_[port].codec.decode(copies ? copies->copy(*rows[port]) : *rows[port], columns, column, at);
    else
      for (size_t c = column; c < end; ++c) columns[c].null[at] = 1;
    column = end;
  }
}

void TableJoin::give(uint64_t hash, const Pair& rows, int64_t times, bool taken_back, EvalContext& context) {
  for (; times > 0 && !context.failed; --times) {
    fill(rows, out_.columns(), out_.size(), &out_.arena());
    if (out_.end_row(hash, taken_back)) out_.take([&](const RowBatch& batch) { emit(batch, context); });
  }
}

void TableJoin::expire() {
  for (int port : {0, 1}) {
    auto& groups = sides_[port].groups;
    groups.each([&](std::string_view key, Group& group) {
      const size_t gone = std::erase_if(group.rows, [&](const Rows::value_type& row) {
        if (!ages_->expired(age_key(port, key, row.first))) return false;
        bytes_ -= cost(key, row.first);
        held_rows_ -= row.second.times;
        group.size -= row.second.times;
        return true;
      });
      if (gone > 0 && !condition_) mark_partners(1 - port, key);  // with a condition, each row counts its matches
      if (group.empty()) groups.note_emptied();
    });
    groups.sweep();
  }
}

void TableJoin::mark_partners(int port, std::string_view key) {
  Side& side = sides_[port];
  const Group* partners = side.groups.find(key, GroupTable::hash_of(key));
  if (!partners || (!side.outer && !side.semi)) return;
  for (const Rows::value_type& row : partners->rows) ages_->mark(age_key(port, key, row.first));
}

void TableJoin::checkpoint(StateWriter& out) const {
  out.i64(refused_rows_);
  for (const Side& side : sides_) {
    size_t keys = 0;
    side.groups.each([&](std::string_view, const Group&) { ++keys; });
    out.count(keys);
    side.groups.each([&](std::string_view key, const Group& group) {
      out.string(key);
      out.count(group.rows.size());
      for (const auto& [values, count] : group.rows) {
        out.string(values);
        out.count(static_cast<uint64_t>(count.times));
        if (condition_) out.count(static_cast<uint64_t>(count.matches));
        out.may_end_part();
      }
    });
  }
}

bool TableJoin::restore(StateReader& in) {
  refused_rows_ = in.i64();
  for (Side& side : sides_) {
    for (uint64_t n = in.count(2); n > 0 && in.ok(); --n) {
      const std::string key(in.string());
      for (uint64_t r = in.count(2); r > 0 && in.ok(); --r) {
        const std::string values(in.string());
        Count count{static_cast<int64_t>(in.count(0)), 0};
        if (condition_) count.matches = static_cast<int64_t>(in.count(0));
        if (!in.ok() || count.times <= 0 || count.matches < 0 || !side.codec.valid(values)) return in.fail(), false;
        Group& group = side.groups.find_or_add(key, GroupTable::hash_of(key));
        group.rows[values] = count;
        group.size += count.times;
        bytes_ += cost(key, values);
        held_rows_ += count.times;
      }
    }
  }
  return in.ok();
}

}  // namespace weir::processor
