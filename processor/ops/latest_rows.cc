#include "processor/ops/latest_rows.h"

#include "processor/ops/group_table.h"
#include "processor/ops/key_ages.h"

namespace weir::processor {

namespace {

SortKeyEncoder encoder_of(const PlanNode& node) {
  std::vector<SortKeyEncoder::Part> parts;
  for (int c : node.as<LatestNode>()->key) parts.push_back({node.types[static_cast<size_t>(c)]});
  return SortKeyEncoder(std::move(parts));
}

}  // namespace

LatestRows::LatestRows(const PlanNode& node, int64_t state_bytes_max)
    : key_(node.as<LatestNode>()->key),
      takes_back_(node.takes_back),
      bytes_max_(state_bytes_max),
      key_encoder_(encoder_of(node)),
      kept_(node, 0, node.types.size()),
      codec_(kept_.types),
      out_(node.types, node.needed) {}

void LatestRows::batch(int /*port*/, const RowBatch& rows) {
  const std::vector<const Vector*> values = kept_.of(rows);
  std::vector<const Vector*> key_columns;
  for (int c : key_) key_columns.push_back(rows.columns.at[static_cast<size_t>(c)]);
  std::string key;
  rows.rows.each([&](size_t i) {
    key.clear();
    key_encoder_.append(key, key_columns, i);
    const bool deletes = rows.taken_back && rows.taken_back[i];
    auto known = rows_.find(key);
    const bool is_new = known == rows_.end();
    if (is_new && deletes) return;
    std::string_view next = deletes ? std::string_view() : codec_.encode(values, i, scratch_);
    if (is_new && bytes_ + cost(key, next) > bytes_max_) {
      ++refused_rows_;
      return;
    }
    auto [change, first] = changed_.try_emplace(key);
    if (first && !is_new) change->second = known->second;
    if (!is_new) bytes_ -= cost(key, known->second);
    if (deletes) {
      if (ages_) ages_->forget(key);
      rows_.erase(known);
      return;
    }
    if (ages_) ages_->touch(key);
    bytes_ += cost(key, next);
    if (is_new)
      rows_.emplace(key, next);
    else
      known->second = next;
  });
}

void LatestRows::flush(EvalContext& context) {
  if (changed_.empty()) return;
  for (const auto& [key, before] : changed_) {
    auto now = rows_.find(key);
    const bool gone = now == rows_.end();
    // With a TTL, an equal row is given again, so that it stays alive in the operators behind this one.
    if (gone ? !before : before == now->second && !ages_) continue;
    if (before && (gone || takes_back_)) give(key, *before, true, context);
    if (!gone) give(key, now->second, false, context);
  }
  out_.take([&](const RowBatch& rows) { emit(rows, context); });
  changed_.clear();
}

void LatestRows::give(const std::string& key, const std::string& values, bool taken_back, EvalContext& context) {
  codec_.decode(values, out_.columns(), 0, out_.size());
  if (out_.end_row(GroupTable::hash_of(key), taken_back)) out_.take([&](const RowBatch& rows) { emit(rows, context); });
}

void LatestRows::expire() {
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
    bytes_ += cost(key, values);
    rows_.emplace(std::move(key), values);
  }
  return in.ok();
}

}  // namespace weir::processor
