#include "processor/ops/given_values.h"

#include "base/util/rng.h"
#include "processor/keys/group_table.h"
#include "processor/keys/key_ages.h"
#include "processor/plan/journaled_steps.h"

namespace weir::processor {

GivenValues::GivenValues(const PlanNode& node, size_t inputs, JournalTape* tape, int64_t state_bytes_max)
    : memory_(*value_memory(node)),
      tape_(memory_.notes ? tape : nullptr),
      bytes_max_(state_bytes_max),
      columns_(node, 0, inputs),
      codec_(columns_.types),
      values_(kBatchRows),
      source_(kBatchRows),
      streams_(kBatchRows),
      contents_(memory_.by_contents ? kBatchRows : 0) {}

std::span<const uint16_t> GivenValues::find(const RowBatch& rows, std::span<const std::string> keys) {
  new_rows_.clear();
  if (tape_) tape_->rewind();
  const bool replays = tape_ && tape_->replays();
  const std::vector<const Vector*> columns = columns_.of(rows);
  const uint64_t lane = SplitMix64(static_cast<uint64_t>(rows.lane)).next();
  std::map<std::string_view, Pending> pending;
  rows.rows.each([&](size_t i) {
    source_[i] = static_cast<uint16_t>(i);
    if (memory_.by_contents) {
      stop_if_overdue();
      contents_[i] = codec_.encode(columns, i, scratch_);
      if (!keys.empty()) contents_[i] += keys[i];
      streams_[i] = GroupTable::hash_of(contents_[i]);
    } else {
      streams_[i] = keys.empty() ? lane : lane ^ GroupTable::hash_of(keys[i]);
    }
    if (memory_.keeps && rows.taken_back) {
      Pending& equal = pending[contents_[i]];
      if (!rows.taken_back[i]) equal.added.push_back(source_[i]);
      if (rows.taken_back[i] && find_old(i, equal)) return;
    }
    if (const auto noted = replays ? tape_->next(streams_[i]) : std::nullopt)
      values_[i] = *noted;
    else
      new_rows_.push_back(source_[i]);
  });
  return new_rows_;
}

/// False if the row has expired.
bool GivenValues::find_old(size_t row, Pending& pending) {
  if (!pending.added.empty()) {
    source_[row] = pending.added.back();
    pending.added.pop_back();
    return true;
  }
  const auto known = kept_.find(contents_[row]);
  if (known == kept_.end() || pending.taken_back == known->second.size()) return false;
  const Kept& kept = known->second[known->second.size() - ++pending.taken_back];
  values_[row] = {kept.value, kept.number};
  return true;
}

void GivenValues::note(bool numbered) {
  if (!tape_) return;
  for (const uint16_t row : new_rows_) tape_->note(streams_[row], values_[row], numbered);
}

void GivenValues::keep(const RowBatch& rows, KeyAges* ages) {
  (memory_.keeps ? rows.rows : Selection{}).each([&](size_t i) {
    stop_if_overdue();
    const std::string& row = contents_[i];
    std::vector<Kept>& equal = kept_[row];
    if (rows.taken_back && rows.taken_back[i]) {
      if (!equal.empty()) {
        bytes_ -= cost(row, equal.back());
        equal.pop_back();
      }
    } else if (bytes_ >= bytes_max_) {
      ++refused_rows_;
    } else {
      equal.push_back({std::string(values_[i].value), values_[i].number});
      bytes_ += cost(row, equal.back());
    }
    if (ages) equal.empty() ? ages->forget(row) : ages->touch(row);
    if (equal.empty()) kept_.erase(row);
  });
  if (tape_) tape_->use_up();
}

void GivenValues::expire(KeyAges& ages) {
  std::erase_if(kept_, [&](const auto& entry) {
    if (!ages.expired(entry.first)) return false;
    for (const Kept& kept : entry.second) bytes_ -= cost(entry.first, kept);
    return true;
  });
}

void GivenValues::save(StateWriter& out) const {
  if (!memory_.keeps) return;
  out.count(kept_.size());
  for (const auto& [row, equal] : kept_) {
    out.string(row);
    out.count(equal.size());
    for (const Kept& kept : equal) {
      out.string(kept.value);
      out.count(kept.number);
      out.may_end_part();
    }
  }
}

bool GivenValues::load(StateReader& in) {
  for (uint64_t rows = memory_.keeps ? in.count(2) : 0; rows > 0 && in.ok(); --rows) {
    auto& [row, equal] = *kept_.try_emplace(std::string(in.string())).first;
    for (uint64_t n = in.count(2); n > 0 && in.ok(); --n) {
      equal.push_back({std::string(in.string()), in.count(0)});
      bytes_ += cost(row, equal.back());
    }
  }
  return in.ok();
}

}  // namespace weir::processor
