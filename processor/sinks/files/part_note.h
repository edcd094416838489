#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/objects/store.h"
#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::processor {

/// The names of one output's folders of drafts, and of its part files, begin with these and the output's tag.
inline constexpr const char *kDraftFolderStart = ".weir-", *kPartFileStart = "part-";

/// A part file that readers cannot see yet. Its paths are relative to the table's 'path'.
struct PartDraft : objects::Draft {
  WallMillis opened_ms = 0;
  int64_t rows = 0;
  bool noted = false;  // a checkpoint may name it; like `durable_bytes`, this is not kept in notes

  std::string partition() const { return name.substr(0, name.rfind('/') + 1); }
};

/// What a checkpoint keeps of an output with part files; state/format.md has its bytes.
struct PartNote {
  std::string folder{}, machine{};  // These say where the host keeps its drafts.
  std::string last_file{};
  std::vector<PartDraft> drafts{};
  std::map<std::string, WallMillis> waiting{};  // partitions without their success file, and since when
  std::vector<std::string> committed{};         // partitions that get it with this checkpoint

  std::string encode() const;
  /// No bytes are an empty note. Errors: malformed.
  static Result<PartNote> decode(const std::string& bytes);
};

}  // namespace weir::processor
