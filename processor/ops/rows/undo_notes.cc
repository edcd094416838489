#include "processor/ops/rows/undo_notes.h"

#include "base/util/long_step.h"

namespace weir::processor {

constexpr uint64_t kUndoStream = 1;
constexpr size_t kUndoKeyBytesMax = 64 << 20;  // further keys are noted each time: only the first note counts

std::pair<uint64_t*, bool> UndoNotes::add(std::string_view key) {
  const ConstBytes bytes = as_bytes(key);
  const uint64_t hash = GroupTable::hash_of(key);
  if (uint64_t* word = keys_.find(bytes.data(), bytes.size(), hash)) return {word, false};
  return {key_bytes_ < kUndoKeyBytesMax ? keys_.insert(bytes.data(), bytes.size(), hash) : nullptr, true};
}

bool UndoNotes::writes(std::string_view key) {
  const auto [written, is_new] = add(key);
  if (written) *written = 1;
  if (is_new) key_bytes_ += GroupTable::cost(1, key.size());
  return is_new;
}

void UndoNotes::note(std::string_view key, Value before) {
  new_.string(key);
  new_.u8(before ? 1 : 0);
  if (before) new_.string(*before);
}

void UndoNotes::flush() {
  if (!new_.bytes().empty()) tape_.note(kUndoStream, {as_string(new_.bytes())});
  new_.clear();
}

bool UndoNotes::load(const std::function<Value(std::string_view)>& kept) {
  while (const auto notes = tape_.next(kUndoStream)) {
    stop_if_overdue();
    for (StateReader in(as_bytes(notes->value)); !in.at_end();) {
      const std::string_view key = in.string();
      const Value before = in.u8() ? in.string() : kept(key);
      if (!in.ok()) return false;
      if (add(key).second) loaded_.emplace_back(before);
    }
  }
  tape_.use_up();
  return true;
}

void UndoNotes::undo(const std::function<void(std::string_view, Value)>& write) {
  for (size_t k = 0; k < loaded_.size(); ++k) {
    stop_if_overdue();
    if (*keys_.state(k) == 0) write(keys_.key(keys_.state(k)), loaded_[k]);
  }
  loaded_.clear();
  loaded_.shrink_to_fit();
  keys_.clear();
  key_bytes_ = 0;
}

}  // namespace weir::processor
