#pragma once
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/util/codec.h"

namespace weir::backup {

/// One thing of Weir's own state in a backup (format.md).
struct OwnEntry {
  std::string kind, key, value;
  std::map<std::string, std::string> fields{};
  bool operator==(const OwnEntry&) const = default;

  /// Empty if there is none.
  std::string field(const std::string& name) const { return fields.contains(name) ? fields.at(name) : ""; }
};
using OwnEntries = std::vector<OwnEntry>;

inline std::string own_piece(const OwnEntries& entries) {
  StateWriter out;
  out.count(entries.size());
  for (const OwnEntry& entry : entries) {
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
inline Result<OwnEntries> parse_own_piece(std::string_view piece) {
  StateReader in(as_bytes(piece));
  OwnEntries entries;
  for (uint64_t left = in.count(4); left > 0 && in.ok(); --left) {
    OwnEntry& entry = entries.emplace_back();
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
