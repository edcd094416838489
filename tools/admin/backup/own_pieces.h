#pragma once
#include <string>
#include <string_view>

#include "base/service/saved_state.h"
#include "base/util/codec.h"

namespace weir::backup {

inline std::string own_piece(const service::SavedEntries& entries) {
  StateWriter out;
  out.count(entries.size());
  for (const service::SavedEntry& entry : entries) {
    for (const std::string* text : {&entry.kind, &entry.key, &entry.value}) out.string(*text);
    out.count(entry.fields.size());
    for (const auto& [name, value] : entry.fields) {
      out.string(name);
      out.string(value);
    }
  }
  return std::string(as_string(out.bytes()));
}

/// Errors: malformed.
inline Result<service::SavedEntries> parse_own_piece(std::string_view piece) {
  StateReader in(as_bytes(piece));
  service::SavedEntries entries;
  for (uint64_t left = in.count(4); left > 0 && in.ok(); --left) {
    service::SavedEntry& entry = entries.emplace_back();
    for (std::string* text : {&entry.kind, &entry.key, &entry.value}) *text = in.string();
    for (uint64_t fields = in.count(2); fields > 0; --fields) {
      std::string& value = entry.fields[std::string(in.string())];
      value = in.string();
    }
  }
  if (!in.ok() || !in.at_end()) return Error(ErrorCode::malformed, "backup", "a piece of Weir's own state");
  return entries;
}

}  // namespace weir::backup
