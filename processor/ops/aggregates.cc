#include "processor/ops/aggregates.h"

#include <algorithm>
#include <array>

#include "base/util/long_step.h"
#include "processor/aggregates/distinct.h"

namespace weir::processor {

Aggregates::Aggregates(std::vector<AggregateCall> calls, bool texts_in_states)
    : calls_(std::move(calls)), texts_in_states_(texts_in_states) {
  for (const AggregateCall& c : calls_) {
    const AggregateKernel* kernel = parts_.emplace_back(part_of(c, words_)).kernel;
    words_ += kernel->words;
    counts_rows_ = counts_rows_ || kernel->order == RowOrder::arrival;
  }
}

Aggregates::Part Aggregates::part_of(const AggregateCall& c, size_t word) {
  const bool texts = c.distinct && c.argument->type.is_string();
  return {c.distinct ? &kDistinctKernel : c.kernel, word, {&c, &external_bytes_, &dictionary_}, texts};
}

bool Aggregates::order_matters() const {
  return std::any_of(parts_.begin(), parts_.end(), [](const Part& p) { return p.kernel->order == RowOrder::lanes; });
}

void Aggregates::arrive(int64_t lane, size_t n) {
  if (!counts_rows_) return;
  uint64_t& arrived = arrived_[lane];
  lane_ = lane, first_position_ = arrived;
  arrived += n;
}

void Aggregates::update(size_t i, const Vector* argument, const Vector* filter, uint64_t* const* states, size_t n) {
  stop_if_overdue();
  const Part& p = parts_[i];
  p.kernel->update(p.context, {argument, filter, states, n, p.word, lane_, first_position_});
}

void Aggregates::merge(uint64_t* into, const uint64_t* from) {
  stop_if_overdue();
  for (const Part& p : parts_) p.kernel->merge(p.context, into + p.word, from + p.word);
}

void Aggregates::take_back(uint64_t* into, const uint64_t* from) {
  for (const Part& p : parts_) p.kernel->take_back(p.context, into + p.word, from + p.word);
}

void Aggregates::merge(size_t i, uint64_t* into, const uint64_t* from) {
  const Part& p = parts_[i];
  p.kernel->merge(p.context, into + p.word, from + p.word);
}

void Aggregates::take_back(size_t i, uint64_t* into, const uint64_t* from) {
  const Part& p = parts_[i];
  p.kernel->take_back(p.context, into + p.word, from + p.word);
}

void Aggregates::release(uint64_t* state) {
  for (const Part& p : parts_)
    if (p.kernel->release) p.kernel->release(p.context, state + p.word);
}

void Aggregates::finish(size_t i, const uint64_t* state, Vector& out, size_t row) const {
  stop_if_overdue();
  const Part& p = parts_[i];
  out.null[row] = 1;
  p.kernel->finish(p.context, state + p.word, out, row);
}

void Aggregates::save(const uint64_t* state, StateWriter& out) const {
  stop_if_overdue();
  for (const Part& p : parts_) {
    if (p.texts && texts_in_states_)
      save_texts(p.context, state + p.word, out);
    else
      p.kernel->save(p.context, state + p.word, out);
  }
}

void Aggregates::expect_stored(StoredAggregates stored) { stored_ = std::move(stored); }

void Aggregates::load(const Part& p, uint64_t* words, StateReader& in, StateVersion version) {
  if (p.texts && texts_in_states_ && version != StateVersion::first)
    load_texts(p.context, words, in);
  else
    p.kernel->load(p.context, words, in);
}

bool Aggregates::load(uint64_t* state, StateReader& in, StateVersion version) {
  stop_if_overdue();
  for (size_t i = 0; i < (stored_ ? stored_->calls.size() : parts_.size()); ++i) {
    if (const std::optional<size_t> place = stored_ ? stored_->places[i] : i) {
      load(parts_[*place], state + parts_[*place].word, in, version);
      continue;
    }
    const Part removed = part_of(stored_->calls[i], 0);
    std::array<uint64_t, kAggregateWordsMax> words{};
    load(removed, words.data(), in, version);
    if (removed.kernel->release) removed.kernel->release(removed.context, words.data());
  }
  return in.ok();
}

void Aggregates::save_dictionary(StateWriter& out) const {
  size_t texts = texts_in_states_ ? 0 : dictionary_.size();
  out.count(texts);
  for (size_t id = 0; id < texts; ++id) {
    out.may_end_part();
    out.string(dictionary_.text(static_cast<uint32_t>(id)));
  }
  out.count(arrived_.size());
  for (auto [lane, rows] : arrived_) out.i64(lane), out.count(rows);
}

void Aggregates::load_dictionary(StateReader& in, StateVersion version) {
  uint64_t strings = in.count(1);
  for (uint64_t i = 0; i < strings && in.ok(); ++i)
    if (dictionary_.id_of(in.string()) != i) in.fail();
  swept_bytes_ = dictionary_.bytes();
  if (version == StateVersion::first) return;
  for (uint64_t lanes = in.count(9); lanes > 0 && in.ok(); --lanes) {
    int64_t lane = in.i64();
    arrived_[lane] = in.count(0);
  }
}

void Aggregates::take_texts(const Aggregates& other, const std::function<void(const Visit&)>& each) {
  const StringDictionary& texts = other.dictionary_;
  if (texts.size() == 0) return;
  std::vector<uint32_t> new_id(texts.size());
  for (size_t id = 0; id < new_id.size(); ++id) new_id[id] = dictionary_.id_of(texts.text(static_cast<uint32_t>(id)));
  each([&](uint64_t* state) {
    for (const Part& p : other.parts_)
      if (p.texts) renumber_texts(p.context, state + p.word, new_id);
  });
}

void Aggregates::clear_dictionary() {
  dictionary_.clear();
  swept_bytes_ = 0;
}

void Aggregates::sweep_dictionary(const std::function<void(const Visit&)>& each) {
  if (dictionary_.bytes() <= 2 * swept_bytes_ + (1 << 20)) return;
  std::vector<uint8_t> used(dictionary_.size());
  each([&](uint64_t* state) {
    for (const Part& p : parts_)
      if (p.texts) mark_texts(state + p.word, used);
  });
  StringDictionary next;
  std::vector<uint32_t> new_id(dictionary_.size());
  for (size_t id = 0; id < used.size(); ++id)
    if (used[id]) new_id[id] = next.id_of(dictionary_.text(static_cast<uint32_t>(id)));
  each([&](uint64_t* state) {
    for (const Part& p : parts_)
      if (p.texts) renumber_texts(p.context, state + p.word, new_id);
  });
  dictionary_.swap(next);
  swept_bytes_ = dictionary_.bytes();
}

}  // namespace weir::processor
