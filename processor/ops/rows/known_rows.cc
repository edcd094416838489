#include "processor/ops/rows/known_rows.h"

#include <algorithm>

namespace weir::processor {

namespace {

std::vector<size_t> compared_columns(const PlanNode& node, std::vector<size_t> kept) {
  const std::vector<int>& metadata = node.as<LatestNode>()->metadata;
  std::erase_if(kept, [&](size_t c) { return std::ranges::count(metadata, static_cast<int>(c)) > 0; });
  return kept;
}

SortKeyEncoder encoder_of_columns(const PlanNode& node, const std::vector<size_t>& columns) {
  std::vector<SortKeyEncoder::Part> parts(columns.size());
  for (size_t c = 0; c < columns.size(); ++c) parts[c].type = node.types[columns[c]];
  return SortKeyEncoder(std::move(parts));
}

}  // namespace

KnownRows::KnownRows(const PlanNode& node, int64_t state_bytes_max)
    : memory_(node.as<LatestNode>()->memory),
      bytes_max_(state_bytes_max),
      kept_(node, 0, node.types.size()),
      compared_(compared_columns(node, kept_.at)),
      key_encoder_(encoder_of_columns(node, compared_)),
      codec_(kept_.types),
      out_(node.types, node.needed) {}

void KnownRows::batch(int /*port*/, const RowBatch& rows) {
  const std::vector<const Vector*> values = kept_.of(rows);
  std::vector<const Vector*> compared(compared_.size());
  for (size_t c = 0; c < compared.size(); ++c) compared[c] = rows.columns.at[compared_[c]];
  std::string key;
  rows.rows.each([&](size_t i) {
    const bool deletes = rows.taken_back && rows.taken_back[i];
    const auto pass_on = [&](bool unseen) {
      changes_.push_back({std::string(codec_.encode(values, i, scratch_)), rows.lane, deletes, unseen});
    };
    if (!memory_.keeps_rows) return pass_on(false);
    key.clear();
    key_encoder_.append(key, compared, i);
    if (deletes) {
      const auto equal = rows_.find(key);
      if (equal == rows_.end()) {
        if (memory_.passes_unseen) pass_on(true);
        return;
      }
      bytes_ -= cost(key, equal->second.back());
      changes_.push_back({std::move(equal->second.back()), rows.lane, true});
      equal->second.pop_back();
      if (equal->second.empty()) rows_.erase(equal);
      return;
    }
    const std::string_view row = codec_.encode(values, i, scratch_);
    if (bytes_ + cost(key, row) > bytes_max_) {
      ++refused_rows_;
      return;
    }
    bytes_ += cost(key, row);
    changes_.push_back({rows_[key].emplace_back(row), rows.lane, false});
  });
}

void KnownRows::flush(EvalContext& context) {
  auto send = [&](const RowBatch& rows) { emit(rows, context); };
  for (const Change& change : changes_) {
    if (change.unseen) out_.take(send);
    codec_.decode(change.values, out_.columns(), 0, out_.size());
    // The changes of an input partition stay in one partition of an output, and so in order.
    const auto hash = static_cast<uint32_t>(change.lane);
    if (change.unseen)
      emit_unseen(out_.take_unseen(hash, UnseenRow::Kind::row), context);
    else if (out_.end_row(hash, change.taken_back))
      out_.take(send);
  }
  out_.take(send);
  changes_.clear();
}

void KnownRows::checkpoint(StateWriter& out) const {
  out.i64(refused_rows_);
  out.count(rows_.size());
  for (const auto& [key, equal] : rows_) {
    out.string(key);
    out.count(equal.size());
    for (const std::string& values : equal) {
      out.string(values);
      out.may_end_part();
    }
  }
}

bool KnownRows::restore(StateReader& in) {
  refused_rows_ = in.i64();
  for (uint64_t keys = in.count(2); keys > 0 && in.ok(); --keys) {
    const std::string key(in.string());
    for (uint64_t equal = in.count(1); equal > 0 && in.ok(); --equal) {
      const std::string_view values = in.string();
      if (!in.ok() || !codec_.valid(values)) {
        in.fail();
        return false;
      }
      if (!memory_.keeps_rows) continue;
      bytes_ += cost(key, values);
      rows_[key].emplace_back(values);
    }
  }
  return in.ok();
}

}  // namespace weir::processor
