#pragma once
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "base/util/result.h"
#include "base/util/types.h"

namespace weir::processor {

/// A part file that readers cannot see yet. Its paths are relative to the table's 'path'.
struct PartDraft {
  enum class State : uint8_t {
    open,
    closed,      // no bytes follow
    sealed,      // closed and durable
    publishing,  // an attempt may have succeeded
    published,
    missing  // neither the draft nor the published file exists
  };
  std::string path;  // hidden
  std::string name;  // once it is published
  State state = State::open;
  int64_t bytes = 0, rows = 0;
  WallMillis opened_ms = 0;
  std::string upload_id{};  // in S3
  std::vector<std::string> etags{};
  // Notes do not keep these.
  int64_t durable_bytes = 0;
  bool noted = false;  // a checkpoint may name it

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
