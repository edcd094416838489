#include "processor/ops/rows/latest_rows.h"

#include <algorithm>

#include "processor/expr/decimal.h"
#include "processor/formats/debezium_rule.h"
#include "processor/keys/group_table.h"
#include "processor/keys/key_ages.h"
#include "processor/ops/unavailable_values.h"

namespace weir::processor {

namespace {

SortKeyEncoder encoder_of(const PlanNode& node) {
  std::vector<SortKeyEncoder::Part> parts;
  for (int c : node.as<LatestNode>()->key) parts.push_back({node.types[static_cast<size_t>(c)]});
  return SortKeyEncoder(std::move(parts));
}

/// What Debezium puts into the NOT NULL columns of a deleted row of which PostgreSQL has logged only the key.
bool is_zero_or_empty(const Vector& v) {
  if (v.type.is_decimal() || v.type.is_fine_timestamp()) return load_decimal(v.strings[0]) == 0;
  if (v.type.is_string()) return v.strings[0].empty() || v.strings[0] == "[]" || v.strings[0] == "{}";
  return v.type.is_float() ? v.reals[0] == 0 : v.ints[0] == 0;
}

}  // namespace

LatestRows::LatestRows(const PlanNode& node, int64_t state_bytes_max)
    : key_(node.as<LatestNode>()->key),
      metadata_(node.as<LatestNode>()->metadata),
      memory_(node.as<LatestNode>()->memory),
      takes_back_(node.takes_back),
      bytes_max_(memory_.keeps_rows ? state_bytes_max : INT64_MAX),
      key_encoder_(encoder_of(node)),
      kept_(node, 0, node.types.size()),
      codec_(kept_.types),
      out_(node.types, node.needed) {}

std::vector<const Vector*> LatestRows::key_of(const RowBatch& rows) const {
  std::vector<const Vector*> columns;
  for (int c : key_) columns.push_back(rows.columns.at[static_cast<size_t>(c)]);
  return columns;
}

bool LatestRows::lacks_values(const std::vector<const Vector*>& values, size_t row) const {
  return memory_.completes_rows &&
         std::ranges::any_of(values, [row](const Vector* v) { return is_unavailable(*v, row); });
}

void LatestRows::prepare(int /*port*/, const RowBatch& rows, EvalContext& context) {
  if (!memory_.completes_rows) return;
  const std::vector<const Vector*> values = kept_.of(rows), key_columns = key_of(rows);
  bool any = false;
  rows.rows.each([&](size_t i) { any = any || lacks_values(values, i); });
  if (!any) return;
  std::unordered_map<std::string, bool> known;  // by key: whether it has a row at this point of the batch
  rows.rows.each([&](size_t i) {
    if (context.failed && context.failed_row <= i) return;
    std::string key;
    key_encoder_.append(key, key_columns, i);
    bool& has_row = known.try_emplace(key, rows_.contains(key)).first->second;
    const bool deletes = rows.taken_back && rows.taken_back[i] == 1;
    if (!deletes && !(has_row && memory_.keeps_rows) && lacks_values(values, i))
      context.fail(i, std::string("the change event lacks a large value that has not changed, and the job does not "
                                  "have the old row; give the table of PostgreSQL REPLICA IDENTITY FULL") +
                          (memory_.keeps_rows ? ""
                                              : ", or start a job that keeps the rows, with SET "
                                                "'table.exec.source.cdc-events-duplicate' = 'true'"));
    has_row = !deletes;
  });
}

std::string_view LatestRows::completed(const std::string& next, const std::string& old) {
  std::vector<Vector> both;
  for (const Type type : kept_.types) both.emplace_back(type, 2);
  codec_.decode(next, both, 0, 0);
  codec_.decode(old, both, 0, 1);
  std::vector<const Vector*> values;
  for (Vector& v : both) {
    if (is_unavailable(v, 0)) v.strings[0] = v.strings[1], v.null[0] = v.null[1];
    values.push_back(&v);
  }
  return codec_.encode(values, 0, scratch_);
}

void LatestRows::batch(int /*port*/, const RowBatch& rows) {
  const std::vector<const Vector*> values = kept_.of(rows);
  const std::vector<const Vector*> key_columns = key_of(rows);
  std::string key;
  rows.rows.each([&](size_t i) {
    key.clear();
    key_encoder_.append(key, key_columns, i);
    const bool deletes = rows.taken_back && rows.taken_back[i] == 1;
    auto known = rows_.find(key);
    const bool is_new = known == rows_.end();
    if (is_new && deletes && !memory_.passes_unseen) return;
    std::string_view next = deletes ? std::string_view() : codec_.encode(values, i, scratch_);
    if (!is_new && !deletes && lacks_values(values, i)) next = completed(std::string(next), known->second);
    if (is_new && !deletes && bytes_ + cost(key, next) > bytes_max_) {
      ++refused_rows_;
      return;
    }
    const auto [entry, first] = changed_.try_emplace(key);
    Change& change = entry->second;
    if (first) change.began_with_deletion = deletes;
    if (first && is_new && rows.taken_back && rows.taken_back[i] == kReplacesUntold)
      change = {.unseen = std::string(next), .began_with_deletion = true, .tells_only_key = true};
    if (first && !is_new) change.before = known->second;
    if (!is_new) bytes_ -= cost(key, known->second);
    if (deletes) {
      if (!change.before && !change.unseen) change.unseen = codec_.encode(values, i, scratch_);
      if (ages_) ages_->forget(key);
      if (!is_new) rows_.erase(known);
      return;
    }
    if (ages_ && memory_.expires) ages_->touch(key);
    bytes_ += cost(key, next);
    if (is_new)
      rows_.emplace(key, next);
    else
      known->second = next;
  });
}

void LatestRows::flush(EvalContext& context) {
  if (changed_.empty()) return;
  if (memory_.passes_unseen) flush_unseen(context);
  for (const auto& [key, change] : changed_) {
    const std::optional<std::string>& before = change.before;
    auto now = rows_.find(key);
    const bool gone = now == rows_.end();
    // With a TTL, an equal row is given again, so that it stays alive in the operators behind this one.
    if (gone ? !before : before == now->second && !ages_) continue;
    if (before && (gone || takes_back_)) give(key, *before, true, context);
    if (!gone) give(key, now->second, false, context);
  }
  out_.take([&](const RowBatch& rows) { emit(rows, context); });
  changed_.clear();
  if (!memory_.keeps_rows) rows_.clear(), bytes_ = 0;
}

void LatestRows::flush_unseen(EvalContext& context) {
  using Kind = UnseenRow::Kind;
  for (const auto& [key, change] : changed_) {
    // If the new row reaches the sink, it takes the place of this deletion.
    if (memory_.replaces_unseen && !change.before && rows_.contains(key))
      give_unseen(key, rows_.at(key), Kind::replaced, context);
    // A join may have forgotten a row that is still known here.
    if (!change.unseen && !(change.before && ages_)) continue;
    const bool gone = !rows_.contains(key);
    if (gone) give_unseen(key, change.unseen ? *change.unseen : *change.before, Kind::key, context);
    if (!change.unseen) continue;
    // A row that came and went at once may have replaced an unseen one, or have been written before a restart.
    if (gone || change.began_with_deletion)
      give_unseen(key, *change.unseen,
                  change.began_with_deletion && !memory_.events_repeat ? Kind::row : Kind::repeatable, context,
                  change.tells_only_key);
  }
}

void LatestRows::give_unseen(const std::string& key, const std::string& values, UnseenRow::Kind kind,
                             EvalContext& context, bool only_key) {
  codec_.decode(values, out_.columns(), 0, 0);
  UnseenRow row = out_.take_unseen(GroupTable::hash_of(key), kind);
  const auto is_among = [](const std::vector<int>& columns, size_t c) {
    return std::ranges::count(columns, static_cast<int>(c)) > 0;
  };
  // A tombstone holds only the key, and so does `before` unless the database logs whole rows.
  only_key = only_key || kind == UnseenRow::Kind::key || kind == UnseenRow::Kind::replaced ||
             std::ranges::all_of(kept_.at, [&](size_t c) {
               return row.columns.at[c]->null[0] || is_among(key_, c) || is_among(metadata_, c) ||
                      (memory_.zeros_are_untold && is_zero_or_empty(*row.columns.at[c]));
             });
  for (const size_t c : kept_.at)
    if (only_key && !is_among(key_, c)) row.columns.at[c] = nullptr;
  emit_unseen(row, context);
}

void LatestRows::give(const std::string& key, const std::string& values, bool taken_back, EvalContext& context) {
  codec_.decode(values, out_.columns(), 0, out_.size());
  if (out_.end_row(GroupTable::hash_of(key), taken_back)) out_.take([&](const RowBatch& rows) { emit(rows, context); });
}

void LatestRows::expire() {
  if (!memory_.expires) return;
  std::erase_if(rows_, [&](const auto& row) {
    if (!ages_->expired(row.first)) return false;
    bytes_ -= cost(row.first, row.second);
    return true;
  });
}

void LatestRows::checkpoint(StateWriter& out) const {
  out.i64(refused_rows_);
  out.count(rows_.size());
  for (const auto& [key, values] : rows_) out.string(key), out.string(values), out.may_end_part();
}

bool LatestRows::restore(StateReader& in) {
  refused_rows_ = in.i64();
  for (uint64_t n = in.count(2); n > 0 && in.ok(); --n) {
    std::string key(in.string());
    std::string_view values = in.string();
    if (!in.ok() || !codec_.valid(values)) return in.fail(), false;
    if (!memory_.keeps_rows) continue;
    bytes_ += cost(key, values);
    rows_.emplace(std::move(key), values);
  }
  return in.ok();
}

}  // namespace weir::processor
