#pragma once
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processor/keys/group_table.h"
#include "processor/ops/journal.h"

namespace weir::processor {

/// What a table had at the last checkpoint, for the keys that were written since (job/format.md).
class UndoNotes {
 public:
  using Value = std::optional<std::string_view>;  // none: the key had no row
  explicit UndoNotes(JournalTape& tape) : tape_(tape) {}

  /// This host is about to write the key. True: it has no note yet, and note() must follow.
  bool writes(std::string_view key);
  void note(std::string_view key, Value before);
  /// Passes the new notes to the journal, which must have them before their rows leave.
  void flush();

  /// Takes the notes of earlier hosts from the journal. `kept` gives the value where a note has none. False: they are
  /// damaged.
  bool load(const std::function<Value(std::string_view key)>& kept);
  /// Calls `write` for each key that only earlier hosts have written, and forgets all keys.
  void undo(const std::function<void(std::string_view key, Value before)>& write);

 private:
  /// The key's word (null: there is no room for it), and whether the key is new.
  std::pair<uint64_t*, bool> add(std::string_view key);

  JournalTape& tape_;
  GroupTable keys_{1};                              // that have a note; the word is 1 once this host has written it
  std::vector<std::optional<std::string>> loaded_;  // the values of the first keys
  size_t key_bytes_ = 0;                            // Counts the keys that this host has noted.
  StateWriter new_;
};

}  // namespace weir::processor
